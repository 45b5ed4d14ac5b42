"""Installs the Python library into a virtual environment with pip, following docs/library.md."""

import pathlib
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
        shutil.copytree(LIBRARY, self.folder / "clone/library")
        # Use the system's setuptools, so that no package index is needed.
        self.output_of(sys.executable, "-m", "venv", "--without-pip", "--system-site-packages",
                       "env")
        self.python = self.folder / "env/bin/python"

    def output_of(self, *words, code=0):
        done = subprocess.run(words, cwd=self.folder, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def install_and_use(self, source):
        self.output_of(self.python, "-m", "pip", "install", "--no-index", "--no-cache-dir",
                       "--no-build-isolation", "--ignore-installed", source)
        shutil.rmtree(self.folder / "clone")
        self.assertRegex(self.output_of(self.python, "-c", PROGRAM), f"^True {self.folder}/env/")

    def test_installs_from_a_directory_with_type_hints(self):
        self.install_and_use("./clone/library")
        said = self.output_of("mypy", "--cache-dir=/dev/null", "--python-executable", self.python,
                              "-c", "import duckduckgoose; duckduckgoose.join(7)", code=1)
        self.assertIn('incompatible type "int"', said)

    def test_installs_from_a_git_url(self):
        git = "git", "-C", "clone", "-c", "user.name=a", "-c", "user.email=a@b"
        for words in ("init",), ("add", "."), ("commit", "--message", "all"):
            self.output_of(*git, *words)
        self.install_and_use(f"git+file://{self.folder}/clone#subdirectory=library")


if __name__ == "__main__":
    unittest.main()
