"""Builds a third-party project with the library, in each way that docs/library.md describes.

usage: project_test.py LIBRARY
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT

FUNCTIONS = ["close", "defer_sigterm", "fd", "goes_on", "goose", "join", "leave", "left_ms",
             "memory_lose", "memory_move", "report_crash", "report_problem", "sleep", "sleep_fd",
             "stopped", "wait", "wake", "why"]
PROJECT = """
cmake_minimum_required(VERSION 3.18)
project(mailer LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
{how}
add_executable(mailer main.cpp)
target_link_libraries(mailer PRIVATE duckduckgoose::duckduckgoose)
"""


def run(*command, **more):
    done = subprocess.run([str(it) for it in command], text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **more)
    if done.returncode:
        raise AssertionError(f"expected {command} to succeed:\n{done.stdout}")
    return done.stdout


class Project(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="ddg-test-"))
        self.folder = pathlib.Path(folder)
        self.source = self.folder / "mailer"
        self.source.mkdir()
        shutil.copy(ROOT / "examples/library/lost_name.cpp", self.source / "main.cpp")

    def check(self, how, *settings, compilers=("g++", "clang++-19")):
        """Builds and runs the program, and checks that none of our compiler flags leak into it."""
        (self.source / "CMakeLists.txt").write_text(PROJECT.format(how=how))
        for compiler in compilers:
            build = self.folder / compiler
            run("cmake", "-S", self.source, "-B", build, f"-DCMAKE_CXX_COMPILER={compiler}",
                "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Wpedantic -Werror", *settings)
            run("cmake", "--build", build)
            run(build / "mailer")
            main = next(it["command"] for it in
                        json.loads((build / "compile_commands.json").read_text())
                        if it["file"].endswith("main.cpp"))
            options = [it for it in main.split()[1:] if re.match("-[^Ii]", it)]
            self.assertEqual(options, ["-Wall", "-Wextra", "-Wpedantic", "-Werror", "-std=c++17",
                                       "-o", "-c"])

    def install(self, shared):
        prefix, build = self.folder / "prefix", self.folder / "library"
        run("cmake", "-S", ROOT / "library", "-B", build, f"-DBUILD_SHARED_LIBS={shared}",
            f"-DCMAKE_INSTALL_PREFIX={prefix}", "-DCMAKE_INSTALL_LIBDIR=lib")
        run("cmake", "--build", build, "--target", "install")
        return prefix

    def test_cmake_and_pkg_config_find_the_installed_library(self):
        for shared in "ON", "OFF":
            prefix = self.install(shared)
            self.check("find_package(duckduckgoose 0.1 REQUIRED)", f"-DCMAKE_PREFIX_PATH={prefix}")
            options = run("pkg-config", "--cflags", "--libs", "--static", "duckduckgoose",
                          env={"PKG_CONFIG_PATH": prefix / "lib/pkgconfig"}).split()
            run("g++", "-std=c++17", self.source / "main.cpp", "-o", self.folder / "main", *options)
            run(self.folder / "main", env={"LD_LIBRARY_PATH": prefix / "lib"})
            shutil.rmtree(prefix)

    def test_builds_with_fetchcontent_from_git(self):
        clone = self.folder / "clone"
        shutil.copytree(ROOT / "library", clone / "library")
        git = "git", "-C", clone, "-c", "user.name=a", "-c", "user.email=a@b"
        run("git", "init", "--initial-branch=main", clone)
        run(*git, "add", ".")
        run(*git, "commit", "--message=all")
        self.check(f"""
include(FetchContent)
FetchContent_Declare(duckduckgoose GIT_REPOSITORY file://{clone} GIT_TAG main
  SOURCE_SUBDIR library)
FetchContent_MakeAvailable(duckduckgoose)""", compilers=["g++"])

    def test_builds_with_a_vendored_copy(self):
        shutil.copytree(ROOT / "library", self.source / "third_party/duckduckgoose")
        self.check("add_subdirectory(third_party/duckduckgoose)")

    def test_shared_library_exports_only_the_public_functions(self):
        lines = run("nm", "--dynamic", "--defined-only", LIBRARY).splitlines()
        self.assertEqual([it.split()[-1] for it in lines], [f"ddg_{it}" for it in FUNCTIONS])
        self.assertIn("[libduckduckgoose.so.0]", run("readelf", "--dynamic", LIBRARY))
        self.assertIn("NODELETE", run("readelf", "--dynamic", LIBRARY))


if __name__ == "__main__":
    LIBRARY = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main(verbosity=2)
