"""Checks that C++ and Python programs can use the library from its Debian packages.

usage: library_test.py FOLDER-OF-THE-PACKAGES
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT

EXAMPLES = ROOT / "examples/library"
IN_PYTHON = """
import duckduckgoose
with duckduckgoose.join("mail", "memory") as mail, mail.wait(10) as turn:
    assert turn.goes_on()
"""


class Packages(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ddg-test-")))
        for package in PACKAGES:
            subprocess.run(["dpkg-deb", "--extract", package, self.root], check=True)
        self.library, = self.root.glob("usr/lib/*-linux-gnu*")
        self.environment = os.environ | {
            "LD_LIBRARY_PATH": str(self.library), "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONPATH": str(self.root / "usr/lib/python3/dist-packages")}

    def run_it(self, *command):
        subprocess.run([str(it) for it in command], env=self.environment, check=True)

    def test_cpp_program_can_use_the_packaged_library(self):
        program = self.root / "program"
        self.run_it("g++", "-std=c++17", f"-I{self.root / 'usr/include'}", f"-L{self.library}",
                    EXAMPLES / "lost_name.cpp", "-lduckduckgoose", "-o", program)
        self.run_it(program)

    def test_python_program_can_use_the_packaged_library(self):
        self.run_it("/usr/bin/python3", "-c", IN_PYTHON)


if __name__ == "__main__":
    PACKAGES = sorted(pathlib.Path(sys.argv.pop(1), "library").glob("*.deb"))
    unittest.main(verbosity=2)
