"""A node in a user namespace, as in a container, where all of the host's users appear as one."""

import os
import pathlib
import unittest

from tests.support import fake_runner, harness, secret_fixture


class Contained(harness.Node):
    wrapper = ("unshare", "--user", "--map-root-user")


class UnknownUser(secret_fixture.SecretTest):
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
        if pathlib.Path("/proc/self/uid_map").read_text().split()[2] != str(2**32 - 1):
            self.skipTest("this user namespace leaves IDs unmapped")
        node = self.node().start(DUCK_SECRET_FILE=self.secret)
        self.assert_says(node, "event=goose")
        self.assertIn("user 65534 is not allowed", fake_runner.hello(node, 65534)["refused"])


if __name__ == "__main__":
    harness.main()
