"""A node in a user namespace, as in a container, where all of the host's users appear as one."""

import os
import pathlib
import subprocess
import unittest

from tests.support import fake_runner, harness, secret_fixture


class Contained(harness.Node):
    wrapper = ("unshare", "--user", "--map-root-user")


class AwaitsItsMaps(harness.Node):
    """Starts in a new user namespace, once its input has ended."""

    wrapper = ("unshare", "--user", "sh", "-c", 'echo unshared; read -r _; exec "$@"', "sh")
    input = subprocess.PIPE


class UnknownUser(secret_fixture.SecretTest):
    def require_all_ids(self):
        if pathlib.Path("/proc/self/uid_map").read_text().split()[2] != str(2**32 - 1):
            self.skipTest("this user namespace leaves IDs unmapped")

    @unittest.skipIf(os.geteuid() != 0, "only root can call as another user")
    def test_cannot_run_a_service_if_the_node_has_a_shared_secret(self):
        """There is no service file, so the node cannot authorise the user as its owner either."""
        node = self.node(Contained).start(DUCK_SECRET_FILE=self.secret)
        harness.until("the node becomes the goose or exits",
                      lambda: "event=goose" in node.words() or not node.runs())
        if not node.runs():
            self.skipTest(node.words())
        answer = fake_runner.hello(node, 12345)
        self.assertIn("cannot identify the runner's user",
                      answer.get("refused", "(the node accepted the runner)"))

    @unittest.skipIf(os.geteuid() != 0, "only root can call as another user")
    def test_nobody_is_an_ordinary_user_outside_a_user_namespace(self):
        self.require_all_ids()
        node = self.node().start(DUCK_SECRET_FILE=self.secret)
        self.assert_says(node, "event=goose")
        self.assertIn("user 65534 is not allowed", fake_runner.hello(node, 65534)["refused"])

    @unittest.skipIf(os.geteuid() != 0, "only root can call as another user")
    def test_is_not_taken_for_nobody_in_a_namespace_that_maps_nobody(self):
        """A rootless container usually has 65536 IDs."""
        self.require_all_ids()
        node = self.node(AwaitsItsMaps).start(DUCK_SECRET_FILE=self.secret)
        with node.process.stdin:
            harness.until("the namespace exists or has been refused", node.words)
            if "unshared" not in node.words():
                self.skipTest(node.words())
            for name in "uid_map", "gid_map":
                pathlib.Path(f"/proc/{node.process.pid}/{name}").write_text("0 0 65536")
        self.assert_says(node, "event=goose")
        self.assertIn("cannot identify the runner's user",
                      fake_runner.hello(node, 100_000)["refused"])


if __name__ == "__main__":
    harness.main()
