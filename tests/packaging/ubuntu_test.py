"""Checks that the Debian packages need no libraries newer than those of the original Ubuntu 22.04.

usage: ubuntu_test.py FOLDER-OF-THE-PACKAGES, which were built on Debian 12 for any architecture
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from tests.support.processes import output_of

PACKAGE_VERSIONS = {"libc6": "2.35", "libssl3": "3.0.2"}
SYMBOL_VERSIONS = {"GLIBC": "2.35", "OPENSSL": "3.0.2"}
BINARIES = {"duckduckgoose": "usr/bin/duckduckgoose",
            "libduckduckgoose0": "usr/lib/*/libduckduckgoose.so.0"}


def is_at_most(version, limit):
    return subprocess.call(["dpkg", "--compare-versions", version, "le", limit]) == 0


class Ubuntu2204(unittest.TestCase):
    def test_satisfies_every_dependency_of_the_packages(self):
        for name in BINARIES:
            package, = PACKAGES.rglob(f"{name}_*.deb")
            for it in output_of("dpkg-deb", "--field", package, "Depends").split(","):
                with self.subTest(f"{name} depends on {it.strip()}"):
                    needed, version = re.fullmatch(r"(\S+) \(>= (\S+)\)", it.strip()).groups()
                    self.assertIn(needed, PACKAGE_VERSIONS)
                    self.assertTrue(is_at_most(version, PACKAGE_VERSIONS[needed]))

    def test_provides_every_symbol_version_that_the_binaries_need(self):
        for name, path in BINARIES.items():
            package, = PACKAGES.rglob(f"{name}_*.deb")
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            subprocess.run(["dpkg-deb", "--extract", package, folder], check=True)
            binary, = folder.glob(path)
            text = output_of("readelf", "--wide", "--dyn-syms", "--version-info", binary)
            # The loader checks this list of required versions, even entries that no symbol uses.
            needed = re.findall(r"Name: (\S+) +Flags", text)
            self.assertTrue(needed)
            for it in needed:
                with self.subTest(f"{name} needs {it}"):
                    library, _, version = it.rpartition("_")
                    self.assertIn(library, SYMBOL_VERSIONS)
                    self.assertTrue(is_at_most(version, SYMBOL_VERSIONS[library]),
                                    re.findall(rf"(\w+)@{re.escape(it)} ", text))


if __name__ == "__main__":
    PACKAGES = pathlib.Path(sys.argv.pop(1))
    unittest.main()
