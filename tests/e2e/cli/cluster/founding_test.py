"""Nodes with identical settings bootstrap exactly one cluster (docs/internals/membership.md)."""

import shutil
import time

from tests.support import harness


class Founding(harness.ClusterTest):
    def slots(self, count):
        """Returns unstarted nodes, and stores their bootstrap variables in `self.setting`."""
        nodes = [self.node() for _ in range(count)]
        self.setting = {"DUCK_JOIN": ",".join(it.address for it in nodes), "DUCK_EXPECT": count}
        return nodes

    def start(self, *nodes, **variables):
        for node in nodes:
            node.start(**(self.setting | variables))

    def founded(self, count=3, **variables):
        nodes = self.slots(count)
        self.start(*nodes, **variables)
        self.until_voters(nodes, count)
        return nodes

    def until_waits(self, node, *parts):
        harness.until(f"the log of {node.address} contains all of {parts}",
                      lambda: all(str(part) in node.words() for part in parts))

    def cluster_ids(self, nodes):
        return {node.status()["cluster_id"] for node in nodes}

    def test_three_nodes_started_together_create_one_cluster(self):
        nodes = self.founded()
        self.assertEqual(len(self.cluster_ids(nodes)), 1)
        goose = self.until_one_goose(nodes)
        self.assertEqual(goose.status()["cause_code"], "founded")
        self.assertEqual(set(goose.status()["peers"]),
                         {it.address for it in nodes if it is not goose})

    def test_cluster_can_be_bootstrapped_with_one_or_five_nodes(self):
        for count in (1, 5):
            with self.subTest(nodes=count):
                self.founded(count)
                self.end_all()

    def test_completes_soon_after_the_last_node_starts(self):
        for _ in range(5):  # On a busy machine, one attempt might take too long.
            first, second, last = nodes = self.slots(3)
            self.start(first, second)
            self.until_waits(first, "waiting for all 3 nodes to create cluster default",
                             last.address)
            time.sleep(7)  # Let the retry backoff of the two waiting nodes grow to 4 s.
            self.assertFalse(any(it.status()["goose"] for it in (first, second)))
            self.start(last)
            harness.until("the last node responds", last.status)
            began = time.monotonic()
            self.until_one_goose(nodes)
            if time.monotonic() - began < 3:
                return
            self.end_all()
        self.fail("expected a goose within 3 s of the last node's start in one of five attempts")

    def test_hostnames_are_case_insensitive(self):
        nodes = self.slots(3)
        self.start(*nodes[:2])
        self.start(nodes[2], DUCK_JOIN=self.setting["DUCK_JOIN"].upper())
        self.until_voters(nodes, 3)
        self.assertEqual(len(self.cluster_ids(nodes)), 1)
        duck = next(it for it in nodes if not it.is_goose())
        code, out, err = duck.command("remove", duck.address.upper(), "--confirm", "default")
        self.assertEqual(code, 0, out + err)

    def test_cluster_can_be_bootstrapped_with_witnesses(self):
        leader, *witnesses = nodes = self.slots(3)
        self.start(leader)
        self.start(*witnesses, DUCK_WITNESS=1)
        self.until_voters(nodes, 3)
        self.assertIs(self.until_one_goose(nodes), leader)

    def test_waits_while_one_node_has_different_settings(self):
        for variables, why in (({"DUCK_EXPECT": ""}, "started without --expect 3"),
                               ({"DUCK_PROMISE": harness.SHORT_PROMISE}, "different --promise")):
            with self.subTest(told=variables):
                first, second, odd = self.slots(3)
                self.start(first, second)
                self.start(odd, **variables)
                wanted = f"{odd.address} ({why}); found: {second.address}"
                harness.until(f"the cause in the first node's status includes {wanted!r}",
                              lambda: wanted in (first.status() or {}).get("cause", ""))
                self.until_waits(first, wanted)
                self.assertIsNone(first.status()["goose"])
                self.end_all()

    def test_node_missing_from_the_join_list_becomes_an_observer(self):
        slots = self.slots(3)
        stranger = self.node()
        self.start(stranger, *slots[:2])
        self.start(slots[2])
        self.until_voters(slots, 3)
        harness.until("the node that is not in the join list sees a goose",
                      lambda: stranger.status() and stranger.status()["goose"] is not None)
        self.assertEqual(self.cluster_ids([*slots, stranger]), self.cluster_ids(slots[:1]))
        self.assertEqual(stranger.status()["role"], "observer")

    def test_cluster_survives_a_restart_of_all_nodes(self):
        nodes = self.founded()
        ids, token = self.cluster_ids(nodes), self.until_one_goose(nodes).status()["token"]
        self.end_all()
        self.start(*nodes)
        self.until_voters(nodes, 3)
        self.assertEqual(self.cluster_ids(nodes), ids)
        self.assertGreater(self.until_one_goose(nodes).status()["token"], token)

    def test_node_that_lost_its_disk_rejoins_instead_of_creating_a_cluster(self):
        nodes = self.founded()
        ids, lost = self.cluster_ids(nodes), nodes[0]
        before = lost.status()["id"]
        lost.kill()
        shutil.rmtree(lost.data)
        self.start(lost)
        harness.until("the node that lost its disk sees a goose",
                      lambda: lost.status() and lost.status()["goose"])
        self.assertNotEqual(lost.status()["id"], before)
        self.assertEqual(self.cluster_ids(nodes), ids)
        # The node gets its vote back immediately, without the 30 s wait for an unreachable voter.
        harness.until("the node that lost its disk is a voter again, with the role `follower`",
                      lambda: lost.status()["role"] == "follower")
        self.until_voters(nodes, 3)

    def test_stopped_nodes_keep_their_identity_after_all_voters_are_replaced(self):
        """Covers two stopped nodes: an observer, and a node that an operator has removed."""
        nodes = self.founded()
        self.assertEqual(nodes[0].command("set", "voters", 3)[0], 0)
        duck, removed = self.node(), self.node()
        self.start(duck, removed, DUCK_EXPECT="")
        ids = [harness.until("the new node has joined as an observer",
                             lambda: (it.status() or {}).get("role") == "observer"
                             and it.status()["id"]) for it in (duck, removed)]
        self.assertEqual(nodes[0].command("remove", ids[1])[0], 0)
        harness.until("the removed node reports the role `removed`",
                      lambda: removed.status()["role"] == "removed")
        self.assert_refused(removed.command("wait"), 1, "removed from the cluster by an operator")
        for it in (duck, removed):
            it.kill()
        for lost in nodes:
            lost.kill()
            shutil.rmtree(lost.data)
            self.start(lost)
            self.until_voters(nodes, 3)
        self.start(duck, removed, DUCK_EXPECT="")
        harness.until("the restarted observer sees a goose",
                      lambda: duck.status() and duck.status()["goose"])
        harness.until("the removed node reports the role `removed` after its restart",
                      lambda: (removed.status() or {}).get("role") == "removed")
        self.assertEqual([it.status()["id"] for it in (duck, removed)], ids)

    def test_cluster_name_can_change_until_the_cluster_exists(self):
        nodes = self.slots(3)
        self.start(*nodes[:2])
        self.until_waits(nodes[0], "waiting for all 3 nodes to create cluster default")
        self.end_all()
        self.start(*nodes, DUCK_CLUSTER="prod")
        self.until_voters(nodes, 3)
        self.assertEqual({it.status()["cluster"] for it in nodes}, {"prod"})

    def test_new_cluster_issues_higher_tokens_after_all_disks_are_lost(self):
        nodes = self.founded()
        ids, token = self.cluster_ids(nodes), self.until_one_goose(nodes).status()["token"]
        self.end_all()
        for node in nodes:
            shutil.rmtree(node.data)
        self.start(*nodes)
        self.until_voters(nodes, 3)
        self.assertNotEqual(self.cluster_ids(nodes), ids)
        self.assertGreater(self.until_one_goose(nodes).status()["token"], token)

    def test_creates_a_new_cluster_after_the_nodes_lose_their_disks_in_turn(self):
        nodes = self.founded(DUCK_PROMISE=harness.SHORT_PROMISE)
        ids, last = self.cluster_ids(nodes), self.until_one_goose(nodes)
        token = last.status()["token"]
        others = [node for node in nodes if node is not last]
        self.end_all()
        for node in others:
            shutil.rmtree(node.data)
        self.start(*nodes, DUCK_PROMISE=harness.SHORT_PROMISE)
        harness.until("both nodes that lost their disks report the old cluster ID", lambda: all(
               (it.status() or {}).get("cluster_id") in ids for it in others))
        last.kill()
        shutil.rmtree(last.data)
        self.start(last, DUCK_PROMISE=harness.SHORT_PROMISE)
        self.until_voters(nodes, 3)
        self.assertNotEqual(self.cluster_ids(nodes), ids)
        self.assertGreater(self.until_one_goose(nodes).status()["token"], token)

    def test_is_refused_if_expect_is_invalid_or_contradicts_join(self):
        for join, expect, parts in (
                ("localhost:1,localhost:2", "3", ("--expect 3", "all 3", "lists 2")),
                ("", "3", ("--expect 3", "all 3", "lists none")),
                ("a:1,b:1", "2", ("DUCK_EXPECT", "2", "1, 3 or 5")),
                ("a:1,b:1", "7", ("DUCK_EXPECT", "7", "1, 3 or 5")),
                ("a:1,b:1", "three", ("DUCK_EXPECT", "three", "1, 3 or 5"))):
            with self.subTest(join=join, expect=expect):
                node = self.node().start(DUCK_JOIN=join, DUCK_EXPECT=expect)
                self.assert_ends(node, harness.USAGE, *parts)
                self.assertFalse((node.data / "record").exists())

    def test_node_recognises_its_own_address_in_the_join_list(self):
        nodes = self.slots(3)
        for node in nodes:
            node.start("--listen", "0.0.0.0", "--insecure", **self.setting)
        self.until_voters(nodes, 3)
        self.assertEqual({it.status()["address"] for it in nodes}, {it.address for it in nodes})
        self.assertEqual(self.nodes[0].stop(), 0)
        nodes[0].start("--listen", "0.0.0.0", "--insecure", **self.setting)
        self.until_voters(nodes, 3)
        self.assertEqual(nodes[0].status()["address"], nodes[0].address)

    # The node is no longer a voter, but its address in --join is still its own.
    def test_demoted_node_keeps_its_address_from_the_join_list_after_a_restart(self):
        nodes = self.slots(3)
        for node in nodes:
            node.start("--listen", "0.0.0.0", "--insecure", **self.setting)
        self.until_voters(nodes, 3)
        code, _, err = nodes[0].command("set", "voters", 1)
        self.assertEqual(code, 0, err)
        self.until_voters(nodes, 1)
        duck = next(it for it in nodes if not it.is_goose())
        harness.until("the demoted node is an observer",
                      lambda: duck.status()["role"] == "observer")
        self.assertEqual(duck.stop(), 0)
        duck.start("--listen", "0.0.0.0", "--insecure", **self.setting)
        back = harness.until("the restarted node reports a cluster ID",
                             lambda: (duck.status() or {}).get("cluster_id") and duck.status())
        self.assertEqual((back["role"], back["address"]), ("observer", duck.address))


if __name__ == "__main__":
    harness.main()
