"""Checks that the current binary and an earlier release form a cluster in any combination.

    released_test.py PROGRAM RELEASED

tests/released/with_programs.py builds the released binaries and runs this test with each.
"""

import json

from tests.support import harness, probes, status_client
from tests.support.release_fixture import EARLIER, NOW, ReleasesTest
from tests.support.runner_fixture import Runner


class Released(ReleasesTest):
    def live_together(self, *releases):
        nodes = self.cluster_of(*releases)
        self.ask_all_the_time(nodes)
        self.hand_over_between_all_pairs(nodes)
        self.change_a_setting_through_each(nodes)
        self.end_each_as_goose(nodes)
        self.assertGreater(len(self.tokens_told()), 3 * len(nodes))

    def test_old_node_works_in_a_cluster_of_new_nodes(self):
        self.live_together(NOW, NOW, EARLIER)

    def test_new_node_works_in_a_cluster_of_old_nodes(self):
        self.live_together(EARLIER, EARLIER, NOW)

    def test_old_and_new_nodes_can_bootstrap_a_cluster_together(self):
        for releases in (NOW, EARLIER, NOW), (EARLIER, NOW, EARLIER):
            for in_capitals in [], [NOW], [EARLIER]:
                with self.subTest(releases=releases, in_capitals=in_capitals):
                    nodes = [self.machine(release) for release in releases]
                    join = ",".join(it.address for it in nodes)
                    for node in nodes:
                        is_so = node.release in in_capitals
                        node.start(DUCK_JOIN=join.upper() if is_so else join, DUCK_EXPECT="3",
                                   DUCK_LISTEN="localhost")  # LOCALHOST used to count as remote.
                    self.until_voters(nodes, 3)
                    self.end_all()

    def test_cluster_can_be_upgraded_and_rolled_back(self):
        nodes = self.cluster_of(EARLIER, EARLIER, EARLIER)
        ids = [node.status()["id"] for node in nodes]
        old = nodes[0].status()["version"]
        self.ask_all_the_time(nodes)
        self.replace_all(nodes, NOW, harness.call("version")[1].split()[1])
        self.replace_all(nodes, EARLIER, old)
        self.assertEqual([node.status()["id"] for node in nodes], ids)
        self.assertEqual(len(self.tokens_told()), 3)

    def test_status_all_queries_both_old_and_new_nodes(self):
        nodes = self.cluster_of(NOW, EARLIER, NOW)
        harness.until("every node sees a goose and three connected voters",
                      lambda: status_client.are_connected(it.status() for it in nodes))
        for node in nodes:
            _, out, err = harness.call("status", "--all", "--json", "--node", node.address)
            answer = json.loads(out)
            self.assertLessEqual(status_client.problem_codes(answer), {"other_version"})
            self.assertEqual(sorted(it["status"]["id"] for it in answer["nodes"]),
                             sorted(it.status()["id"] for it in nodes), err)

    def test_findings_say_what_is_unchecked_without_calling_an_old_nodes_service_down(self):
        new, old, other = nodes = self.cluster_of(NOW, EARLIER, NOW)
        for node in old, new:
            self.node(Runner, node.port).start_for("mail", "--", "sleep", "1d")
            harness.until("the runner is listed", lambda it=node: any(
                machine["address"] == it.address for service in self.ask(new, "/names")["names"]
                if service.get("state") == "running" for machine in service["machines"]))

        def problems():
            findings = json.loads(probes.probe(other, "/findings")[1]).get("findings", [])
            return [(it["code"], it["nodes"]) for it in findings if it["code"] != "other_version"]
        for goose in new, old:
            self.hand_over(nodes, goose, goose)
            harness.until("the old node is the only problem",
                          lambda: problems() == [("unchecked", [old.address])])


if __name__ == "__main__":
    harness.main()
