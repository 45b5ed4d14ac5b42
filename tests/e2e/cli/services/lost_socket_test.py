"""The node recreates the socket that local runners connect to, whether it was removed by a logout,
a cleanup of /run or another program.
"""

import os
import pathlib
import shutil
import socket
import subprocess

from tests.support import harness, sandbox
from tests.support.runner_fixture import Runner, RunnersTest

FOLDER = pathlib.Path("/run/duckduckgoose")


class LostSocketTest(RunnersTest):
    def setUp(self):
        super().setUp()
        self.machine = self.first_for_services()
        self.path = FOLDER / f"{self.machine.port}.sock"

    def assert_found(self, name):
        """Asserts that a new runner can reach the node and start this service."""
        runner = self.node(Runner, self.machine.port)
        runner.log = pathlib.Path(self.folder, f"{name}.log")
        runner.start_for(name, "--", *self.script(f"echo {name} >>$BOOK; exec sleep 1000"),
                         DUCK_DATA=self.machine.data)
        self.until_line(name)

    def replace(self, listens):
        """Replaces the socket atomically, because the node would reclaim a briefly free path."""
        other = socket.socket(socket.AF_UNIX)
        other.bind(str(FOLDER / "other"))
        if listens:
            other.listen()
            self.addCleanup(other.close)
        else:
            other.close()
        (FOLDER / "other").rename(self.path)

    def test_socket_is_recreated_after_it_is_removed(self):
        self.assertTrue(self.path.is_socket())
        for name, remove in (
                ("file", self.path.unlink),
                ("folder", lambda: shutil.rmtree(FOLDER)),
                ("new-folder", lambda: (shutil.rmtree(FOLDER), FOLDER.mkdir())),
                ("new-run", lambda: subprocess.run(["mount", "-t", "tmpfs", "none", "/run"],
                                                   check=True)),
                ("replaced", lambda: self.replace(listens=False))):
            with self.subTest(name):
                remove()
                harness.until("the node recreates its socket", lambda: self.path.is_socket())
                self.assert_found(name)

    def test_socket_moves_to_the_data_directory_while_another_program_uses_its_path(self):
        self.replace(listens=True)
        elsewhere = self.machine.data / "runners.sock"
        harness.until("the socket has moved to the data directory", elsewhere.is_socket)
        self.assert_found("mail")
        os.unlink(self.path)
        harness.until("the socket is back at its usual path", self.path.is_socket)
        harness.until("the socket in the data directory is removed", lambda: not elsewhere.exists())
        self.assert_found("web")


if __name__ == "__main__":
    sandbox.main()
