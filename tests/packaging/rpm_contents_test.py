"""Compares the RPM with the Debian package and the static binary, and runs rpmlint on it.

It must have the package's files and scripts, and the archive's binary. rpm_test.py installs it.

usage: rpm_contents_test.py FOLDER-OF-THE-PACKAGES, for any architecture; needs rpm and rpmlint
"""

import hashlib
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT
from tests.support.processes import output_of

CPUS = {"amd64": ("x86_64", "X86-64"), "arm64": ("aarch64", "AArch64")}


def query(form):
    return output_of("rpm", "--query", "--package", "--queryformat", form, RPM)


def entry(path):
    """Returns a file's mode, followed by its digest or, for a symlink, its target."""
    if path.is_symlink():
        return f"{path.lstat().st_mode:o} {path.readlink()}"
    return f"{path.stat().st_mode:o} {hashlib.sha256(path.read_bytes()).hexdigest()}"


class Contents(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.debian, cls.archive = folder / "debian", folder / ARCHIVE.name.removesuffix(".tar.gz")
        subprocess.run(["dpkg-deb", "--raw-extract", DEB, cls.debian], check=True)
        subprocess.run(["tar", "-xpf", ARCHIVE, "-C", folder], check=True)

    def test_matches_the_debian_package_except_for_the_static_binary(self):
        expected = {f"/{it.relative_to(self.debian)}".replace(
                        "zsh/vendor-completions", "zsh/site-functions"): entry(it)
                    for it in self.debian.glob("[eu]*/**/*") if not it.is_dir()}
        for it in "changelog.gz", "copyright":
            del expected[f"/usr/share/doc/duckduckgoose/{it}"]
        expected["/usr/bin/duckduckgoose"] = entry(self.archive / "duckduckgoose")
        for it in self.archive / "LICENSE", *self.archive.glob("licences/*"):
            expected[f"/usr/share/licenses/duckduckgoose/{it.name}"] = entry(it)
        files = query("[%{FILENAMES} %{FILEMODES:octal} %{FILEDIGESTS}%{FILELINKTOS}\n]")
        self.assertEqual(dict(re.findall(r"(?m)^(\S+) (1\d+ \S+)$", files)), expected)
        self.assertEqual(set(query("[%{FILEUSERNAME}:%{FILEGROUPNAME} ]").split()), {"root:root"})

    def test_has_the_maintainer_scripts_verbatim(self):
        """rpmbuild would expand any unescaped % in the scripts."""
        for tag, script in ("POSTIN", "postinst"), ("PREUN", "prerm"), ("POSTUN", "postrm"):
            self.assertIn((self.debian / "DEBIAN" / script).read_text().strip(),
                          query(f"%{{{tag}}}"))

    def test_has_the_version_and_architecture_of_the_debian_package(self):
        version, architecture = output_of(
            "dpkg-deb", "--show", "--showformat=${Version} ${Architecture}", DEB).split()
        cpu, machine = CPUS[architecture]
        self.assertEqual(query("%{VERSION} %{OS} %{ARCH}").split(), [version, "linux", cpu])
        self.assertIn(machine, output_of("readelf", "-h", self.archive / "duckduckgoose"))

    def test_depends_only_on_a_shell(self):
        needed = query("[%{REQUIRENAME}\n]").split()
        self.assertEqual({it for it in needed if not it.startswith(("rpmlib(", "config("))},
                         {"/bin/sh"})

    def test_passes_rpmlint(self):
        subprocess.run(["rpmlint", "--strict", "--config", ROOT / "packaging/rpm/rpmlint.toml",
                        RPM], check=True, timeout=600)


if __name__ == "__main__":
    PACKAGES = pathlib.Path(sys.argv.pop(1))
    RPM, = PACKAGES.glob("*.rpm")
    DEB, = PACKAGES.glob("*.deb")
    ARCHIVE, = PACKAGES.glob("*.tar.gz")
    unittest.main()
