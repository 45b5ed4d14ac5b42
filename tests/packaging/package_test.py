"""Installs the Debian package in a root that has only its dependencies and a shell.

usage: package_test.py PROGRAM FOLDER-OF-THE-PACKAGE; needs root
"""

import os
import pathlib
import subprocess

from tests.support import harness
from tests.support.processes import output_of


class Package(harness.ClusterTest):
    def setUp(self):
        """Builds the root from the host's copies of those packages and their dpkg status."""
        super().setUp()
        if os.geteuid() != 0:
            self.skipTest("needs root")
        self.root = pathlib.Path(self.folder, "root")
        for name in "bin", "lib", "lib64", "sbin":
            (self.root / "usr" / name).mkdir(parents=True)
        needed = output_of("dpkg-deb", "--field", PACKAGE, "Depends").split(",")
        others = [it.split()[0] for it in needed] + ["dash", "coreutils"]
        output_of("sh", "-c", f"dpkg --listfiles {' '.join(others)} | grep ^/ | sort -u | "
                  f"tar -C / -c --no-recursion -T - 2>/dev/null | tar -C {self.root} -x")
        database = self.root / "var/lib/dpkg"
        for name in "info", "updates":
            (database / name).mkdir(parents=True)
        (database / "status").write_text(output_of("dpkg-query", "--status", *others))

    def dpkg(self, *words):
        done = subprocess.run(["dpkg", f"--root={self.root}", *words], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_installs_runs_and_purges_cleanly(self):
        files_before = set(self.root.rglob("*"))
        self.dpkg("--install", PACKAGE)
        node = self.node()
        node.wrapper = "chroot", str(self.root)
        node.start_as(["duckduckgoose"], DUCK_PORT=node.port, DUCK_DATA="/data")
        harness.until("the node is the goose", node.is_goose)
        node.kill()
        self.dpkg("--purge", "duckduckgoose")
        files = {it for it in self.root.rglob("*") if "duckduckgoose" in it.name}
        self.assertEqual(files - files_before, set())


if __name__ == "__main__":
    PACKAGE, = pathlib.Path(harness.path_argument(2)).glob("*.deb")
    harness.main()
