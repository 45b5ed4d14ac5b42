"""Runs the binaries from `scripts/package arm64` under an emulator.

Checks that only the goose runs the command, both before and after a kill -9.

usage: arm64_test.py BUILD-FOLDER; needs qemu-user
"""

import os
import pathlib
import signal
import subprocess

from tests.support import harness

# The sysroot has Debian's arm64 libc and OpenSSL at the paths where the packaged binary expects
# them.
EMULATOR = """#!/bin/sh
exec qemu-aarch64 -L '%s/sysroot' '%s' "$@"
"""


class Arm64(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        harness.PROGRAM = f"{self.folder}/emulated"

    def unpack(self, pattern, command):
        """Unpacks a file that scripts/package has built, and makes the test use its binary."""
        file, = (BUILD / "package").glob(pattern)
        subprocess.run(command.format(file), shell=True, check=True, cwd=self.folder)
        program, = (it for it in pathlib.Path(self.folder).rglob("duckduckgoose")
                    if it.is_file() and not it.is_symlink() and os.access(it, os.X_OK))
        emulated = pathlib.Path(harness.PROGRAM)
        emulated.write_text(EMULATOR % (BUILD, program))
        emulated.chmod(0o755)

    def check(self):
        told = f"{self.folder}/told"
        job = "run", "--", "sh", "-c", f"echo $DUCK_TOKEN >>{told}; exec sleep infinity"
        first = self.node().start(*job)
        harness.until("the first node is the goose", first.is_goose)
        nodes = [first, *(self.node().start(*job, DUCK_JOIN=first.address) for _ in range(2))]
        self.until_voters(nodes, 3)

        def tokens():
            return pathlib.Path(told).read_text(encoding="utf-8").split()

        harness.until("the command logs its token", lambda: os.path.exists(told) and tokens())
        code, out, err = nodes[1].command("status")
        self.assertEqual(code, 0, err)
        self.assertIn("3 of 3 voters, survives 1 failure", out)

        os.kill(first.pid(), signal.SIGKILL)
        goose = self.until_one_goose(nodes[1:])
        harness.until("the command has started exactly twice", lambda: len(tokens()) == 2)
        self.assertEqual(int(tokens()[1]), goose.status()["token"])

    def test_packaged_binary_runs_a_command_on_the_goose(self):
        self.unpack("*.deb", "dpkg-deb --extract '{}' .")
        self.check()

    def test_static_binary_runs_a_command_on_the_goose(self):
        self.unpack("*.tar.gz", "tar -xzf '{}'")
        self.check()


if __name__ == "__main__":
    BUILD = pathlib.Path(harness.path_argument(1)).resolve()
    harness.main()
