"""The package and the archive have the scripts of examples/electors/, ready to run.

usage: packaged_test.py FOLDER, with the files of scripts/package
"""

import io
import pathlib
import subprocess
import sys
import tarfile
import unittest

from tests.support import ROOT

PACKAGES = pathlib.Path(sys.argv.pop(1))
SCRIPTS = ROOT / "examples/electors"


class Packaged(unittest.TestCase):
    def check(self, files, folder):
        for name in "etcd.sh", "postgresql.sh", "s3.sh":
            member = files.getmember(f"{folder}/{name}")
            self.assertEqual(member.mode, 0o755, name)
            self.assertEqual(files.extractfile(member).read(), (SCRIPTS / name).read_bytes())

    def test_package_has_the_scripts(self):
        package, = PACKAGES.glob("*.deb")
        contents = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
        with tarfile.open(fileobj=io.BytesIO(contents)) as files:
            self.check(files, "./usr/share/duckduckgoose/electors")

    def test_archive_has_the_scripts(self):
        archive, = PACKAGES.glob("duckduckgoose-*-linux-*.tar.gz")
        with tarfile.open(archive) as files:
            self.check(files, archive.name.removesuffix(".tar.gz") + "/electors")


if __name__ == "__main__":
    unittest.main()
