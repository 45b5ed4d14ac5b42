"""Tests jobs in a cluster with the Python example node, which does not support them.

usage: no_jobs_test.py PROGRAM
"""

import sys

from tests.e2e.cli.jobs import job_test
from tests.support import ROOT, harness


class ExampleNodes(job_test.JobTest):
    def example_node(self, goose: harness.Node) -> harness.Node:
        node = self.node()
        self.addCleanup(node.kill)
        duck = ROOT / "examples/python-node/duck.py"
        return node.start_as([sys.executable, "-B", duck, "--voter", "--port",
                              str(node.port), "--data", node.data, "--join", goose.address])

    def replace(self, node: harness.Node, goose: harness.Node) -> None:
        self.joined(goose)
        old_id = node.status()["id"]
        harness.until(f"`remove` succeeds for the example node {node.address}",
                      lambda: goose.command("remove", old_id, "--confirm", "default")[0] == 0)
        node.kill()

    def test_jobs_need_a_quorum_that_supports_them_and_do_not_hang_under_another_goose(
            self) -> None:
        goose = self.first()
        replaced, example = self.example_node(goose), self.example_node(goose)
        # Ask only the goose, because the example does not report the number of voters.
        self.until_voters([goose], 3)
        term = goose.status()["term"]
        self.assert_refused(self.call(goose), harness.CONFIGURATION, "do not support jobs")
        self.replace(replaced, goose)
        self.until_voters([goose], 3)
        harness.until("`only --job` succeeds", lambda: self.call(goose, options="--now")[0] == 0)
        self.assertEqual(goose.status()["term"], term, "expected no election after the change")
        invocation = self.running(goose)
        self.hand_over_to(example, goose)
        self.finish()
        self.assert_ends(invocation, 0, "its result was not saved")


if __name__ == "__main__":
    harness.main()
