"""Installs the Python library into a virtual environment with pip, following docs/library.md."""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT

LIBRARY = ROOT / "library"
PROGRAM = """
import duckduckgoose
mail = duckduckgoose.join("mail", where="memory")
for turn in mail:
    print(turn.goes_on(), [it for it in open("/proc/self/maps") if "libduck" in it][0].split()[-1])
    break
"""


class Pip(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(LIBRARY, self.folder / "clone/library",
                        ignore=shutil.ignore_patterns("build"))
        # Use the system's setuptools, so that no package index is needed.
        self.output_of(sys.executable, "-m", "venv", "--without-pip", "--system-site-packages",
                       "env")
        self.python = self.folder / "env/bin/python"

    def output_of(self, *words, code=0):
        done = subprocess.run(words, cwd=self.folder, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def install(self, *arguments):
        self.output_of(self.python, "-m", "pip", "install", "--no-index", "--no-cache-dir",
                       "--no-build-isolation", "--ignore-installed", *arguments)

    def install_and_use(self, source):
        self.install(source)
        shutil.rmtree(self.folder / "clone")
        self.assertRegex(self.output_of(self.python, "-c", PROGRAM), f"^True {self.folder}/env/")

    def check_type_hints(self):
        said = self.output_of("mypy", "--cache-dir=/dev/null", "--python-executable", self.python,
                              "-c", "import duckduckgoose; duckduckgoose.join(7)", code=1)
        self.assertIn('incompatible type "int"', said)

    def test_installs_from_a_directory_with_type_hints(self):
        self.install_and_use("./clone/library")
        self.check_type_hints()

    def test_editable_installation_follows_changes_to_the_module(self):
        module = self.folder / "clone/library/duckduckgoose.py"
        for mode in "strict", "lenient":
            self.install(f"--config-settings=editable_mode={mode}", "-e", "./clone/library")
            module.write_text(f"{module.read_text()}print({mode!r})\n")
            self.assertRegex(self.output_of(self.python, "-c", PROGRAM),
                             f"{mode}\nTrue {self.folder}/clone/")
        self.check_type_hints()

    def test_source_distribution_installs_with_its_licence_readme_and_version(self):
        self.output_of("env", "--chdir=clone/library", self.python, "-c",
                       "from setuptools import build_meta; build_meta.build_sdist('../..')")
        self.install_and_use(*self.folder.glob("*.tar.gz"))
        info, = self.folder.glob("env/lib/*/site-packages/duckduckgoose-*.dist-info")
        self.assertEqual([it.read_text() for it in info.rglob("LICENSE")],
                         [(ROOT / "LICENSE").read_text()])
        version = re.search(r"duckduckgoose VERSION (\S+)",
                            (ROOT / "CMakeLists.txt").read_text())[1]
        for text in f"\nVersion: {version}\n", "\nLicense: Apache-2.0\n", "duckduckgoose.lead(":
            self.assertIn(text, (info / "METADATA").read_text())
        program = "import duckduckgoose; print(duckduckgoose.__version__)"
        self.assertEqual(self.output_of(self.python, "-c", program).strip(), version)

    def test_installs_from_a_git_url(self):
        git = "git", "-C", "clone", "-c", "user.name=a", "-c", "user.email=a@b"
        for words in ("init",), ("add", "."), ("commit", "--message", "all"):
            self.output_of(*git, *words)
        self.install_and_use(f"git+file://{self.folder}/clone#subdirectory=library")


if __name__ == "__main__":
    unittest.main()
