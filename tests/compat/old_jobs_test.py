"""Tests jobs in a cluster with nodes of a release that does not support them.

usage: old_jobs_test.py PROGRAM [CLASS]
"""

import sys

from tests.e2e.cli.jobs import job_test
from tests.released import building
from tests.support import ROOT, harness


class OldNodes(job_test.JobTest):
    def old_node(self, goose: harness.Node) -> harness.Node:
        program = building.packaged_program(building.RELEASE_0_1_0)
        node = self.node()
        return node.start_as([program], DUCK_PORT=node.port, DUCK_DATA=node.data,
                             DUCK_JOIN=goose.address)

    def upgrade(self, node: harness.Node, goose: harness.Node) -> harness.Node:
        node.stop()
        return node.start()

    def until_joined(self, nodes: list[harness.Node]) -> None:
        self.until_voters(nodes, 3)

    def test_jobs_run_after_an_upgrade_and_do_not_hang_under_an_old_goose(self) -> None:
        goose = self.first()
        upgraded, old = self.old_node(goose), self.old_node(goose)
        self.until_joined([goose, upgraded, old])
        term = goose.status()["term"]
        self.assert_refused(self.call(goose), harness.CONFIGURATION, "older version")
        self.until_joined([goose, self.upgrade(upgraded, goose), old])
        harness.until("`only --job` succeeds", lambda: self.call(goose, options="--now")[0] == 0)
        self.assertEqual(goose.status()["term"], term, "expected no election after the upgrade")
        invocation = self.running(goose)
        self.hand_over_to(old, goose)
        self.finish()
        self.assert_ends(invocation, 0, "its result was not saved")


class ExampleNodes(OldNodes):
    """The example node does not support jobs either, and unlike 0.1.0 it needs no build."""

    def old_node(self, goose: harness.Node) -> harness.Node:
        node = self.node()
        self.addCleanup(node.kill)
        duck = ROOT / "examples/python-node/duck.py"
        return node.start_as([sys.executable, "-B", duck, "--voter", "--port",
                              str(node.port), "--data", node.data, "--join", goose.address])

    def until_joined(self, nodes: list[harness.Node]) -> None:
        """Asks only the goose, because the example does not report the number of voters."""
        self.until_voters(nodes[:1], 3)

    def upgrade(self, node: harness.Node, goose: harness.Node) -> harness.Node:
        """Replaces the node, because the binary cannot read the example's state file."""
        new, old_id = self.joined(goose), node.status()["id"]
        harness.until(f"`remove` succeeds for the example node {node.address}",
                      lambda: goose.command("remove", old_id, "--confirm", "default")[0] == 0)
        node.kill()
        return new


if __name__ == "__main__":
    harness.main()
