"""Tests nodes that have no protocol version in common with the rest of the cluster.

The cluster must reject such a node, and both sides must report which node to upgrade first.
"""

from tests.support import harness
from tests.support.release_fixture import AFTER_NEXT, NEXT, NOW, ReleasesTest

BRIDGE = "to a release that supports both 2 and 3"


def version():
    return harness.call("version")[1].split()[1]


def newer():
    return (f"the peer (next) speaks 3 to 4, this node ({version()}) speaks 1 to 2; "
            f"first upgrade this node {BRIDGE}")


def older():
    """The simulated release reports its version as "next" only to its peers."""
    return (f"the peer ({version()}) speaks 1 to 2, this node ({version()}) speaks 3 to 4; "
            f"first upgrade the peer {BRIDGE}")


def says(sentence, node):
    """Returns the node's status if its cause contains `sentence`, otherwise None."""
    status = node.status()
    return status if status and sentence in status["cause"] else None


class Strange(ReleasesTest):
    def test_incompatible_voter_is_rejected_until_it_runs_a_compatible_release(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        goose = self.until_one_goose(nodes)
        voter, other = [it for it in nodes if it is not goose]
        token = goose.status()["token"]
        self.ask_all_the_time(nodes)
        voter.stop()
        voter.restart_as(AFTER_NEXT)
        status = harness.until("the voter's status says to upgrade its peer",
                               lambda: says(older(), voter))
        self.assertEqual((status["mode"], status["cause_code"]), ("duck", "no_majority"))
        self.assertIn("2 of 3 voters are unreachable", status["cause"])
        for node in (goose, other):
            self.assert_says(node, newer())
            self.assert_says(voter, f"{node.address}: no common protocol version: {older()}")
        self.assertEqual(goose.status()["voters_connected"], 2)
        self.assertTrue(voter.runs(), "expected the incompatible voter to keep running")
        voter.stop()
        voter.restart_as(NEXT)
        self.until_voters(nodes, 3)
        self.assertEqual(self.tokens_told(), [token], "expected no change of goose")

    def test_last_node_on_an_incompatible_old_release_reports_that_it_needs_an_upgrade(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        goose = self.until_one_goose(nodes)
        self.ask_all_the_time(nodes)
        new = [it for it in nodes if it is not goose]
        for node in new:
            node.stop()
            node.restart_as(AFTER_NEXT)
        self.assertIn(self.until_one_goose(new), new)
        status = harness.until("the old goose's status says to upgrade this node",
                               lambda: says(newer(), goose))
        self.assertEqual(status["mode"], "duck")
        goose.stop()
        goose.restart_as(AFTER_NEXT)
        self.until_voters(nodes, 3)
        self.assertGreater(len(self.tokens_told()), 1)

    def test_incompatible_new_node_exits_with_a_protocol_error(self):
        for there, comes, sentence in ((NOW, AFTER_NEXT, older()), (AFTER_NEXT, NOW, newer())):
            with self.subTest(comes=comes):
                first = self.machine(there).start()
                harness.until(f"{first.address} is the goose", first.is_goose)
                fresh = self.machine(comes).start(DUCK_JOIN=first.address)
                self.assert_ends(fresh, harness.PROTOCOL, first.address, sentence)
                other = newer() if sentence == older() else older()
                self.assert_says(first, other)
                self.assertEqual(first.status()["observers"], 0)

    def test_incompatible_new_node_keeps_waiting_while_a_join_target_is_down(self):
        first = self.machine(NOW).start()
        harness.until(f"{first.address} is the goose", first.is_goose)
        silent = self.machine(AFTER_NEXT)
        fresh = self.machine(AFTER_NEXT).start(DUCK_JOIN=f"{first.address},{silent.address}")
        status = harness.until("the new node's status says to upgrade its peer",
                               lambda: says(older(), fresh))
        self.assertEqual(status["role"], "waiting")
        silent.start()  # This node bootstraps a cluster that is compatible with `fresh`.
        harness.until("the new node sees a goose", lambda: (s := fresh.status()) and s["goose"])


if __name__ == "__main__":
    harness.main()
