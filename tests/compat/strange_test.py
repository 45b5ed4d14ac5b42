"""If a node has no protocol version in common with the others, they refuse it, and all say which
node must be upgraded first.
"""

from tests.support import harness
from tests.support.release_fixture import AFTER_NEXT, NEXT, NOW, ReleasesTest

BRIDGE = "to a release that supports both 2 and 3"
VERSION = harness.call("version")[1].split()[1]
NEWER = (f"the peer (next) speaks 3 to 4, this node ({VERSION}) speaks 1 to 2; "
         f"first upgrade this node {BRIDGE}")
# Only the other nodes are told that this version is the next one.
OLDER = (f"the peer ({VERSION}) speaks 1 to 2, this node ({VERSION}) speaks 3 to 4; "
         f"first upgrade the peer {BRIDGE}")


def says(sentence, node):
    """The node's status if its cause is this sentence, otherwise None."""
    status = node.status()
    return status if status and sentence in status["cause"] else None


class Strange(ReleasesTest):
    def test_a_voter_is_refused_and_returns_with_a_release_between(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        goose = self.until_one_goose(nodes)
        voter, other = [it for it in nodes if it is not goose]
        token = goose.status()["token"]
        self.ask_all_the_time(nodes)
        voter.stop()
        voter.restart_as(AFTER_NEXT)
        status = harness.until("it says why", lambda: says(OLDER, voter))
        self.assertEqual((status["mode"], status["cause_code"]), ("duck", "no_majority"))
        self.assertIn("2 of 3 voters are unreachable", status["cause"])
        for node in (goose, other):
            harness.until(f"{node.address} says why", lambda it=node: NEWER in it.words())
            why = f"{node.address}: no common protocol version: {OLDER}"
            harness.until(f"{voter.address} says why", lambda it=why: it in voter.words())
        self.assertEqual(goose.status()["voters_connected"], 2)
        self.assertTrue(voter.runs(), "a node with a record does not end for what others say")
        voter.stop()
        voter.restart_as(NEXT)
        self.until_voters(nodes, 3)
        self.assertEqual(self.tokens_told(), [token], "nobody was deposed")

    def test_the_last_node_of_the_old_release_is_told_to_upgrade(self):
        nodes = self.cluster_of(NOW, NOW, NOW)
        goose = self.until_one_goose(nodes)
        self.ask_all_the_time(nodes)
        new = [it for it in nodes if it is not goose]
        for node in new:
            node.stop()
            node.restart_as(AFTER_NEXT)
        self.assertIn(self.until_one_goose(new), new)
        status = harness.until("it says why", lambda: says(NEWER, goose))
        self.assertEqual(status["mode"], "duck")
        goose.stop()
        goose.restart_as(AFTER_NEXT)
        self.until_voters(nodes, 3)
        self.assertGreater(len(self.tokens_told()), 1)

    def test_a_fresh_node_ends(self):
        for there, comes, sentence in ((NOW, AFTER_NEXT, OLDER), (AFTER_NEXT, NOW, NEWER)):
            with self.subTest(comes=comes):
                first = self.machine(there).start()
                harness.until(f"{first.address} is the goose", first.is_goose)
                fresh = self.machine(comes).start(DUCK_JOIN=first.address)
                self.assert_ends(fresh, harness.PROTOCOL, first.address, sentence)
                other = NEWER if sentence is OLDER else OLDER
                harness.until("the other one says why",
                              lambda it=first, why=other: why in it.words())
                self.assertEqual(first.status()["observers"], 0)

    def test_a_fresh_node_waits_for_a_target_that_is_silent(self):
        first = self.machine(NOW).start()
        harness.until(f"{first.address} is the goose", first.is_goose)
        silent = self.machine(AFTER_NEXT)
        fresh = self.machine(AFTER_NEXT).start(DUCK_JOIN=f"{first.address},{silent.address}")
        status = harness.until("it says why", lambda: says(OLDER, fresh))
        self.assertEqual(status["role"], "waiting")
        silent.start()  # it founds a cluster, and speaks the protocol of the fresh node
        harness.until("it has joined", lambda: (s := fresh.status()) and s["goose"])


if __name__ == "__main__":
    harness.main()
