"""The package and the archive contain the shell scripts from examples/, ready to run.

usage: packaged_test.py FOLDER, which holds the output of scripts/package
"""

import io
import pathlib
import subprocess
import sys
import tarfile
import unittest

from tests.support import ROOT

SCRIPTS = ROOT / "examples"
NAMES = "electors/etcd.sh", "electors/postgresql.sh", "electors/s3.sh", "floating-ip.sh"


class Packaged(unittest.TestCase):
    def check(self, files, directory):
        for name in NAMES:
            member = files.getmember(f"{directory}/{name}")
            self.assertEqual(member.mode, 0o755, name)
            self.assertEqual(files.extractfile(member).read(), (SCRIPTS / name).read_bytes())

    def test_debian_package_contains_the_example_scripts_as_executables(self):
        package, = PACKAGES.glob("*.deb")
        contents = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
        with tarfile.open(fileobj=io.BytesIO(contents)) as files:
            self.check(files, "./usr/share/duckduckgoose")

    def test_archive_contains_the_example_scripts_as_executables(self):
        archive, = PACKAGES.glob("duckduckgoose-*-linux-*.tar.gz")
        with tarfile.open(archive) as files:
            self.check(files, archive.name.removesuffix(".tar.gz"))


if __name__ == "__main__":
    PACKAGES = pathlib.Path(sys.argv.pop(1))
    unittest.main()
