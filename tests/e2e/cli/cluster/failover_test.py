"""The core scenario: three nodes elect a goose, lose it and elect another. The old goose rejoins as
a duck, new nodes join, and the cluster survives a full restart.
"""

from tests.support import harness


class MainJob(harness.ClusterTest):
    def test_cluster_fails_over_grows_to_five_voters_and_survives_a_full_restart(self):
        nodes = self.three_as_in_the_readme()
        old = self.lose_the_goose_and_take_it_back(nodes)
        nodes = self.take_newcomers_in(nodes)
        self.assertFalse(old.is_goose())
        self.restart_all_without_join(nodes)

    def three_as_in_the_readme(self):
        first = self.node().start()
        # The first node becomes the goose immediately, without waiting for others.
        self.assertEqual(first.command("wait", "--goose", "--timeout", "40s")[0], 0)
        # A node can join through any member: the third joins through the second.
        second = self.joined(first)
        third = self.joined(second)
        nodes = [first, second, third]
        self.until_voters(nodes, 3)
        self.assertIs(self.until_one_goose(nodes), first)
        status = first.status()
        self.assertEqual(status["mode"], "goose")
        self.assertCountEqual(status["peers"], [second.address, third.address])
        self.assertEqual(second.status()["mode"], "duck")
        return nodes

    def lose_the_goose_and_take_it_back(self, nodes):
        old = self.until_one_goose(nodes)
        before = old.status()
        others = [node for node in nodes if node is not old]
        old.kill()
        new = self.goose_of(others)
        self.assertIs(self.until_one_goose(others), new)
        after = new.status()
        self.assertGreater(after["term"], before["term"])
        self.assertGreater(after["token"], before["token"])
        self.assertIn(after["cause_code"], ["promise_ran_out", "lost_majority"])
        self.assertTrue(after["cause"])
        # The old goose restarts from its data, without DUCK_JOIN, and must not depose the new one.
        old.start()
        self.assertIs(self.until_one_goose(nodes), new)
        self.assertEqual(new.status()["term"], after["term"])
        self.assertEqual(old.status()["id"], before["id"])
        self.assertEqual(old.status()["mode"], "duck")
        return old

    def take_newcomers_in(self, nodes):
        goose = self.until_one_goose(nodes)
        term = goose.status()["term"]
        fourth = self.joined(nodes[1])
        harness.until("the goose lists three peers", lambda: len(goose.status()["peers"]) == 3)
        fifth = self.joined(fourth)
        nodes = nodes + [fourth, fifth]
        self.until_voters(nodes, 5)
        self.assertIs(self.until_one_goose(nodes), goose)
        self.assertEqual(goose.status()["term"], term, "expected no election when new members join")
        self.assertEqual(goose.status()["tolerates"], 2)
        return nodes

    def restart_all_without_join(self, nodes):
        before = self.until_one_goose(nodes).status()
        ids = [node.status()["id"] for node in nodes]
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.until_voters(nodes, 5)
        after = self.until_one_goose(nodes).status()
        self.assertEqual([node.status()["id"] for node in nodes], ids)
        self.assertEqual(after["cluster_id"], before["cluster_id"])
        self.assertGreater(after["token"], before["token"])

    def test_goose_steps_down_without_a_quorum_and_reports_why(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        for node in nodes:
            if node is not goose:
                node.kill()
        harness.until("the goose without a quorum steps down", lambda: not goose.is_goose())
        status = harness.until(
            "the former goose reports the cause `no_majority`",
            lambda: (s := goose.status()) and s["cause_code"] == "no_majority" and s)
        self.assertIsNone(status["goose"])
        self.assertIn("2 of 3 voters", status["cause"])
        code, _, err = goose.command("wait", "--timeout", harness.SHORT_PROMISE)
        self.assertEqual(code, harness.TRY_AGAIN)
        self.assertIn(f"no goose after {harness.SHORT_PROMISE}: 2 of 3 voters", err)


if __name__ == "__main__":
    harness.main()
