"""Uses readelf(1) to check that the released binaries and library are hardened.

Also checks that the only executable files in the package are programs.

usage: hardening_test.py STATIC-PROGRAM FOLDER-OF-THE-PACKAGES
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest


def readelf(path):
    words = "readelf", "--wide", "--program-headers", "--dynamic", "--symbols", "--file-header"
    return subprocess.run([*words, path], check=True, stdout=subprocess.PIPE, text=True).stdout


class Hardening(unittest.TestCase):
    def unpacked(self, package):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        package, = PACKAGES.rglob(package)
        subprocess.run(["dpkg-deb", "--extract", package, folder], check=True)
        return folder

    def check(self, path):
        found = readelf(path)
        for what, pattern in {
                "position-independent code": r"Type: +DYN",
                "read-only relocations": "GNU_RELRO",
                "immediate binding (BIND_NOW)": "BIND_NOW",
                "a non-executable stack": r"GNU_STACK.* RW ",
                "the stack protector": "__stack_chk_fail",
                "_FORTIFY_SOURCE": r"__(v?snprintf|memcpy|read|poll)_chk"}.items():
            with self.subTest(what):
                self.assertRegex(found, pattern, f"expected {path.name} to have {what}")

    def check_program(self, path):
        self.check(path)
        # The binary contains this string only if the assertions in std::optional are enabled.
        self.assertTrue(b"this->_M_is_engaged()" in path.read_bytes(),
                        "expected a build with _GLIBCXX_ASSERTIONS")

    def test_packaged_binary_is_hardened_and_loads_only_libc_and_openssl(self):
        program = self.unpacked("duckduckgoose_*.deb") / "usr/bin/duckduckgoose"
        self.check_program(program)
        needed = re.findall(r"Shared library: \[lib(\w+)", readelf(program))
        self.assertEqual(sorted(needed), ["c", "crypto", "ssl"],
                         f"expected the binary to need exactly libc and OpenSSL, not {needed}")

    def test_static_binary_is_hardened(self):
        self.check_program(STATIC)

    def test_packaged_library_is_hardened(self):
        unpacked = self.unpacked("libduckduckgoose0_*.deb")
        self.check(next(unpacked.glob("usr/lib/*/libduckduckgoose.so.0")))

    def test_only_programs_are_executable(self):
        unpacked = self.unpacked("duckduckgoose_*.deb")
        executable = [it for it in unpacked.rglob("*") if it.is_file() and os.access(it, os.X_OK)]
        self.assertIn(unpacked / "usr/bin/duckduckgoose", executable)
        self.assertEqual([it.name for it in executable
                          if not it.read_bytes().startswith((b"#!", b"\x7fELF"))], [])


if __name__ == "__main__":
    STATIC, PACKAGES = (pathlib.Path(sys.argv.pop(1)) for _ in range(2))
    unittest.TestCase.longMessage = False
    unittest.main()
