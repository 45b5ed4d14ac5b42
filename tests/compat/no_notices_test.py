"""Tests a runner whose local node, as the protocol allows, never says whether it sees a goose.

usage: no_notices_test.py PROGRAM
"""

from tests.e2e.cli.services import runner_test
from tests.support import harness


class WithoutNotices(runner_test.RunnerTest):
    def spare(self, label, **hello):
        """Starts a spare with its own fake node, and returns that node."""
        self.port = harness.free_port()
        self.path = self.path.with_stem(str(self.port))
        node = self.fake_node(**hello)
        self.runner("--on-change", self.hook(f"echo {label} $DUCK_STATE >>$BOOK"))
        self.until_asked(node)
        return node

    def test_healthy_spare_is_not_reported_as_unready(self):
        silent = self.spare("silent")
        # The second spare really has no goose. Once it says so, the first has had time to as well.
        self.spare("current", notices=True)
        self.until_line("current unready")
        silent.give(7)
        self.until_line("silent running")
        self.assertEqual([it for it in self.lines() if it.startswith("silent")], ["silent running"],
                         "expected the on-change hook to report nothing before the takeover")


if __name__ == "__main__":
    harness.main()
