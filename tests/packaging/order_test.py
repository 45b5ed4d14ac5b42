"""Checks that the scripts work in any order, whatever an earlier command has configured.

usage: order_test.py ROOT-OF-THE-REPOSITORY

The clone has the real scripts, presets and CMake functions, but tiny programs and tests, so a full
`scripts/test --all` takes seconds. tests/packaging/bare.py does the same with the real sources, on
a machine with only the base system.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.support import skips

COPIED = ("scripts", "cmake", "library", "packaging", "docs", ".clang-tidy", "CMakeLists.txt",
          "CMakePresets.json", "LICENSE", "README.md", "CHANGELOG.md", "SECURITY.md", "examples")
TINY = {
    "bench/CMakeLists.txt": "",
    "simulator/CMakeLists.txt": "",
    "src/CMakeLists.txt": """
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
foreach(name duckduckgoose duckduckgoose-static duckduckgoose-sim)
  add_executable(${name} main.cpp)
endforeach()
""",
    "src/main.cpp": """
#include <cstdio>
#ifdef LEFT_BEHIND
#error "this variable was set by an earlier command"
#endif
int main(int /*count*/, char** words) {
  if (words[1][0] == '-' && words[1][1] == 'h') std::puts("Commands:\\n  run  Run a command");
  return std::printf("duckduckgoose 0.1.0 %s\\n", words[1]) < 0 ? 1 : 0;
}
""",
    "tests/__init__.py": "",
    "tests/released/building.py": "",
    "tests/CMakeLists.txt": """
find_package(GTest 1.12 REQUIRED)
add_test(NAME whole COMMAND duckduckgoose whole)
if(DDG_ALL_TESTS AND NOT DDG_SANITIZE STREQUAL "thread")
  foreach(label process timed)
    add_test(NAME ${label} COMMAND duckduckgoose ${label})
    set_tests_properties(${label} PROPERTIES LABELS "slow;${label}")
  endforeach()
endif()
if(DDG_UNIT_TESTS)
  add_test(NAME part COMMAND duckduckgoose part)
endif()
foreach(name library_tests net_tests real_node_tests os_tests trust_tests)
  add_custom_target(${name} DEPENDS duckduckgoose)
endforeach()
""",
}
# The total consists of ten steps (bootstrap, earlier-package, clang-tidy, chaos, four kinds of
# nodes, stores and leftovers), three builds, and the tests of the dev, release and tsan presets.
ALL_PASSED = f"{10 + 3 + (4 + 3 + 2)} passed, 0 failed"
# The total consists of two steps (bootstrap and leftovers), one build and two tests.
QUICK_PASSED = f"{2 + 1 + 2} passed, 0 failed"
SKIPPING = """
add_test(NAME some COMMAND echo "SKIPPED Clients.test_go: needs Go")
add_test(NAME none COMMAND sh -c "echo 'SKIPPED *: needs root' && exit 77")
add_test(NAME silent COMMAND sh -c "exit 77")
set_tests_properties(none silent PROPERTIES SKIP_RETURN_CODE 77)
"""
OTHER_SETTINGS = ("-DDDG_TESTS=OFF", "-DDDG_UNIT_TESTS=ON", "-DDDG_SANITIZE=address",
                  "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS=-DLEFT_BEHIND")


class Clone(unittest.TestCase):
    def setUp(self):
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="order-"))
        self.root = pathlib.Path(scratch, "a clone")
        self.root.mkdir()
        for name in COPIED:
            copy = shutil.copytree if (ROOT / name).is_dir() else shutil.copy
            copy(ROOT / name, self.root / name)
        for name, text in TINY.items():
            (self.root / name).parent.mkdir(exist_ok=True, parents=True)
            (self.root / name).write_text(text)

    def call(self, *words, **more):
        environment = os.environ | {"CHAOS_SEEDS": "1"}
        return subprocess.run(words, cwd=self.root, env=environment, text=True, check=False,
                              stdin=subprocess.DEVNULL, capture_output=True, **more)

    def run_it(self, *words, **more):
        """Runs a command that must succeed, and returns the last line of its output."""
        done = self.call(*words, **more)
        self.assertEqual(done.returncode, 0,
                         f"expected {words} to succeed:\n{done.stdout}{done.stderr}")
        return done.stdout.strip().rpartition("\n")[2]

    def run_demo(self):
        self.assertEqual(self.run_it("scripts/demo", "--once"), "duckduckgoose 0.1.0 demo")

    def run_quick_tests(self):
        self.assertEqual(self.run_it("scripts/test"), QUICK_PASSED)

    def run_tests(self):
        self.assertEqual(self.run_it("scripts/test", "--all"), ALL_PASSED)

    def make_package(self):
        shutil.rmtree(self.root / "build/release/package", ignore_errors=True)
        self.run_it("scripts/package")
        made = self.root.glob("build/release/package/duckduckgoose*.*")
        self.assertEqual(sorted(it.suffix for it in made if it.is_file()), [".deb", ".gz"])

    def build(self):
        self.run_it("scripts/build")
        self.assertIn("out of 3\n", self.call("ctest", "--preset", "release").stdout)

    def configure_by_hand(self):
        """Leaves a CMake cache that would break any script that reused it."""
        shutil.rmtree(self.root / "build/release", ignore_errors=True)
        self.run_it("cmake", "-S", ".", "-B", "build/release", "-G", "Unix Makefiles",
                    *OTHER_SETTINGS)

    def test_scripts_work_in_any_order(self):
        for step in (self.run_demo, self.run_quick_tests, self.run_tests, self.make_package,
                     self.run_quick_tests, self.run_demo,
                     self.make_package, self.run_tests, self.run_demo):
            step()

    def test_scripts_ignore_a_manual_cmake_configuration(self):
        for step in self.run_demo, self.make_package, self.build:
            self.configure_by_hand()
            step()

    def test_presets_reset_variables_set_by_an_earlier_command(self):
        self.run_demo()
        self.run_it("cmake", "--preset", "release", "-DDDG_UNIT_TESTS=ON", "-DDDG_SANITIZE=address")
        self.run_it("cmake", "--preset", "release")
        self.run_it("cmake", "--build", "--preset", "release")
        self.assertIn("out of 3\n", self.call("ctest", "--preset", "release").stdout)

    def test_compiler_warning_fails_only_the_developer_build(self):
        with open(self.root / "src/main.cpp", "a", encoding="ascii") as source:
            source.write("static int unused;\n")
        self.run_demo()
        self.run_quick_tests()
        self.make_package()
        self.assertIn("-Werror=unused-variable", self.call("scripts/build").stdout)

    def test_plain_cmake_build_works_and_honours_distribution_flags(self):
        flags = "env", "CXXFLAGS=-DLEFT_BEHIND", "LDFLAGS=-Wl,-z,origin"
        self.run_it(*flags, "cmake", "-B", "flags")
        self.assertIn("set by an earlier command", self.call("cmake", "--build", "flags").stderr)
        self.assertIn("-z,origin", next(self.root.glob("flags/src/**/link.txt")).read_text())
        self.run_it("cmake", "-B", "plain")
        self.run_it("cmake", "-B", "plain", "-DBUILD_TESTING=ON")
        self.run_it("cmake", "--build", "plain")
        self.assertIn("0 tests failed out of 2", self.call("ctest", "--test-dir", "plain").stdout)
        self.run_it("cmake", "--install", "plain", "--prefix", "there")
        self.assertEqual(self.run_it("there/bin/duckduckgoose", "hi"), "duckduckgoose 0.1.0 hi")

    def test_scripts_on_other_distributions_build_or_list_the_missing_packages(self):
        (self.root / "os-release").write_text("ID=fedora\nVERSION_ID=43\n")
        elsewhere = "env", "DDG_OS_RELEASE=./os-release", "CXX=c++ -pipe"
        self.assertEqual(self.run_it(*elsewhere, "scripts/test"), QUICK_PASSED)
        (self.root / "hide.cmake").write_text("set(CMAKE_DISABLE_FIND_PACKAGE_CLI11 ON)\n")
        done = self.call(*elsewhere, f"CMAKE_TOOLCHAIN_FILE={self.root}/hide.cmake", "scripts/demo")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "or too old: CLI11 2.1.\n.*install cli11-devel\n.*-S cli11\n")

    def test_still_builds_after_being_moved(self):
        self.run_demo()
        self.root = self.root.rename(self.root.with_name("another folder"))
        self.run_demo()

    def test_skips_are_reported_and_strict_mode_fails_on_unlisted_ones(self):
        with open(self.root / "tests/CMakeLists.txt", "a", encoding="ascii") as tests:
            tests.write(SKIPPING)
        done = self.call("scripts/test")
        self.assertEqual((done.returncode, done.stdout), (0, "6 passed, 0 failed, 3 skipped\n"))
        self.assertIn("skipped: none *: needs root\n", done.stderr)
        (self.root / "tests/allowed_skips.txt").write_text("# A comment.\nsome *: needs Go\n")
        done = self.call("scripts/test", "--strict")
        self.assertEqual((done.returncode, done.stdout), (1, "6 passed, 2 failed, 1 skipped\n"))

    def test_output_ends_with_the_cause_of_a_failure(self):
        with open(self.root / "tests/CMakeLists.txt", "a", encoding="ascii") as tests:
            tests.write('add_test(NAME red COMMAND sh -c "echo AssertionError: 2 geese; false")\n')
        done = self.call("scripts/test")
        self.assertEqual(done.stdout, "5 passed, 1 failed\n")
        self.assertRegex(done.stderr, r"red \.+\*+Failed .*\n.*: AssertionError: 2 geese\n\Z")

    def test_running_a_build_that_has_no_tests_counts_as_one_failure(self):
        self.run_demo()
        done = self.call("bash", "-c", "source scripts/lib.sh && source scripts/steps.sh && "
                                       "tests release && conclude", "test")
        self.assertEqual(done.stdout, "0 passed, 1 failed\n", done.stderr)

    @unittest.skipIf(os.geteuid() != 0, "needs root")
    def test_user_can_build_and_install_after_root_has_installed(self):
        self.run_demo()
        self.root.parent.chmod(0o755)
        self.run_it("chown", "-R", "nobody", ".")
        install = "cmake", "--install", "build/release", "--prefix"
        self.run_it(*install, "by root")
        for words in ("scripts/demo", "--once"), (*install, "by nobody"):
            self.run_it(*words, user=65534, group=65534, extra_groups=[])

    @unittest.skipIf(os.geteuid() != 0, "needs root")
    def test_error_names_the_owner_of_an_unwritable_build_directory(self):
        self.root.parent.chmod(0o755)
        (self.root / "build/logs").mkdir(parents=True)
        done = self.call("scripts/demo", "--once", user=65534, group=65534, extra_groups=[])
        self.assertEqual(done.returncode, 1)
        self.assertIn("build belongs to root; run: sudo chown -R nobody", done.stderr)


if __name__ == "__main__":
    ROOT = pathlib.Path(sys.argv.pop(1)).resolve()
    skips.main()
