"""`only` as the condition that a systemd unit checks before each start.

The on-goose hook starts the unit, so the condition must already hold while the hook is running.
"""

from tests.support import harness
from tests.support.runner_fixture import RunnersTest

NO = 1


class Condition(RunnersTest):
    def asks(self, *more):
        """Returns an on-goose hook that succeeds only if the condition holds."""
        return self.hook(" ".join([harness.PROGRAM, "only", *more, f"-E {NO} -- true &&",
                                   "echo up >>$BOOK"]))

    def test_is_true_while_the_on_goose_hook_runs(self):
        first = self.node().start("--on-goose", self.asks())
        self.until_line("up")
        second = self.node().start("--on-goose", self.asks(), DUCK_JOIN=first.address)
        self.until_voters([first], 1)
        harness.until("the second node sees a goose", lambda: (second.status() or {}).get("goose"))
        self.assert_no(second)
        self.assertNotIn("hook failed", first.words())

    def test_is_true_for_a_service_while_its_on_goose_hook_runs(self):
        first, second, _ = self.cluster(3)
        question = ["--name", self.name]
        runner = self.run_at(first.port, "--on-goose", self.asks(*question), DUCK_PORT=first.port)
        self.until_line("up")
        self.started()
        self.assertNotIn("hook failed", runner.words())
        self.assert_no(second, *question)

    def assert_no(self, node, *more):
        code, out, err = harness.call("only", *more, "-E", NO, "--node", node.address, "--", "true")
        self.assertEqual(code, NO, out + err)


if __name__ == "__main__":
    harness.main()
