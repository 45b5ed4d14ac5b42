"""Runs `cmake --install` into an empty directory outside the clone.

Checks that it installs the same files as the package, and that the installed binary works.

usage: install_test.py BUILD-FOLDER FOLDER-OF-THE-PACKAGE
"""

import gzip
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT

DOC = "share/doc/duckduckgoose"
ONLY_IN_THE_PACKAGE = {f"{DOC}/changelog.gz", "share/zsh/vendor-completions/_duckduckgoose"}
ONLY_INSTALLED = {"share/zsh/site-functions/_duckduckgoose"}


def run(*words, **more):
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **more)
    assert done.returncode == 0, f"expected {words} to succeed:\n{done.stdout}"
    return done.stdout


def files_below(folder):
    return {str(it.relative_to(folder)) for it in folder.rglob("*") if it.is_file()}


class Install(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ddg-test-"))
        cls.folder = pathlib.Path(folder)
        cls.prefix = cls.folder / "my programs"
        run("cmake", "--install", BUILD, "--prefix", cls.prefix.name, cwd=cls.folder)

    def test_installs_the_same_files_as_the_package(self):
        package, = PACKAGES.glob("*.deb")
        run("dpkg-deb", "--extract", package, self.folder / "package")
        self.assertEqual(files_below(self.prefix) - ONLY_INSTALLED,
                         files_below(self.folder / "package/usr") - ONLY_IN_THE_PACKAGE)

    def test_installed_files_refer_to_the_install_prefix(self):
        for name in "lib/systemd/system/duckduckgoose.service", f"{DOC}/examples/run.conf":
            text = (self.prefix / name).read_text(encoding="utf-8")
            program = str(self.prefix / "bin/duckduckgoose").replace(" ", r"\x20")
            self.assertIn(f"\nExecStart={program}", text)
            self.assertIn(str(self.prefix / DOC), text)
        manual = gzip.decompress((self.prefix / "share/man/man1/duckduckgoose.1.gz").read_bytes())
        self.assertIn(b"leader election and automatic failover for Linux", manual)

    def test_installed_binary_passes_the_basic_end_to_end_tests(self):
        run(sys.executable, "-B", "-m", "tests.e2e.cli.cluster.failover_test",
            self.prefix / "bin/duckduckgoose", cwd=self.prefix,
            env=os.environ | {"PYTHONPATH": str(ROOT)})


if __name__ == "__main__":
    BUILD, PACKAGES = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
    unittest.main(verbosity=2)
