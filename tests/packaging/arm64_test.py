"""The programs for arm64 of `scripts/package arm64`, by an emulator: does the goose alone run the
command, also after a kill -9?

usage: arm64_test.py BUILD-FOLDER; needs qemu-user
"""

import os
import pathlib
import signal
import subprocess

from tests.support import harness

BUILD = pathlib.Path(harness.PROGRAM).resolve()  # The first argument is a folder in this test.
# Debian's libc and OpenSSL for arm64 lie where the package of the program would find them.
EMULATOR = f"""#!/bin/sh
exec qemu-aarch64 -L '{BUILD}/sysroot' '%s' "$@"
"""


class Arm64(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        harness.PROGRAM = f"{self.folder}/emulated"

    def unpack(self, pattern, command):
        """Unpacks a file of scripts/package, and makes its program the one of the test."""
        file, = (BUILD / "package").glob(pattern)
        subprocess.run(command.format(file), shell=True, check=True, cwd=self.folder)
        program, = (it for it in pathlib.Path(self.folder).rglob("duckduckgoose")
                    if it.is_file() and not it.is_symlink() and os.access(it, os.X_OK))
        emulated = pathlib.Path(harness.PROGRAM)
        emulated.write_text(EMULATOR % program)
        emulated.chmod(0o755)

    def check(self):
        told = f"{self.folder}/told"
        job = "run", "--", "sh", "-c", f"echo $DUCK_TOKEN >>{told}; exec sleep infinity"
        first = self.node().start(*job)
        harness.until("there is a goose", first.is_goose)
        nodes = [first, *(self.node().start(*job, DUCK_JOIN=first.address) for _ in range(2))]
        self.until_voters(nodes, 3)

        def tokens():
            return pathlib.Path(told).read_text(encoding="utf-8").split()

        harness.until("the goose runs the command", lambda: os.path.exists(told) and tokens())
        code, out, err = nodes[1].command("status")
        self.assertEqual(code, 0, err)
        self.assertIn("3 of 3 voters, survives 1 failure", out)

        os.kill(first.pid(), signal.SIGKILL)
        goose = self.until_one_goose(nodes[1:])
        harness.until("the next goose runs it", lambda: len(tokens()) == 2)
        self.assertEqual(int(tokens()[1]), goose.status()["token"])

    def test_program_of_the_package_runs_a_command_on_the_goose(self):
        self.unpack("*.deb", "dpkg-deb --extract '{}' .")
        self.check()

    def test_static_program_runs_a_command_on_the_goose(self):
        self.unpack("*.tar.gz", "tar -xzf '{}'")
        self.check()


if __name__ == "__main__":
    harness.main()
