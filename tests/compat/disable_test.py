"""Tests `disable` in a cluster with nodes that speak only protocol version 1.

    disable_test.py PROGRAM NEXT_RELEASE
"""

from tests.support import harness, status_client
from tests.support.release_fixture import NOW, PREVIOUS, ReleasesTest
from tests.support.runner_fixture import RunnersTest


class Version1Nodes(ReleasesTest, RunnersTest):
    def test_a_version_1_voter_prevents_disable_even_while_it_is_down(self):
        first, _, version_1 = self.cluster_of(NOW, NOW, PREVIOUS, promise=harness.PROMISE)
        self.run_at(first.port)
        self.started()
        self.assert_refused(first.command("disable", self.name), 1, "Upgrade", version_1.address)
        version_1.kill()
        self.assert_refused(first.command("disable", self.name), 1, "Upgrade", version_1.address)

    def test_a_version_1_voter_that_missed_a_disable_does_not_add_fault_tolerance(self):
        first, second, late = self.cluster_of(NOW, NOW, NOW, promise=harness.PROMISE)
        self.run_at(first.port)
        self.started()
        late.kill()
        self.assertEqual(first.command("disable", self.name)[0], 0)
        late.restart_as(PREVIOUS)
        harness.until(f"the first node's status says to upgrade {late.address}",
                      lambda: f"upgrade {late.address}" in first.status()["cause"])
        harness.until("the first node sees a goose and three connected voters",
                      lambda: status_client.are_connected([first.status()]))
        self.assertEqual(first.status()["tolerates"], 0)
        self.assertEqual(second.command("enable", self.name)[0], 0)
        harness.until("the cluster tolerates one failure", lambda: first.status()["tolerates"] == 1)

    def test_a_version_1_node_gets_no_service(self):
        first = self.first_for_services()
        version_1 = self.machine(PREVIOUS).start(DUCK_JOIN=first.address)
        harness.until("the node sees a goose", lambda: (version_1.status() or {}).get("goose"))
        self.assert_says(self.run_at(version_1.port), "waiting as a spare")
        self.run_at(first.port)
        self.started()
        service, = self.ask(first, "/names")["names"]
        self.assertEqual((service["goose"]["address"], service["runners"]), (first.address, 1))

    def test_a_version_1_node_cannot_join_or_get_updates_while_a_service_is_disabled(self):
        first, observer = self.first_for_services(), self.machine(PREVIOUS)
        self.run_at(first.port)
        self.started()
        observer.start(DUCK_JOIN=first.address)
        harness.until("the observer sees a goose", lambda: (observer.status() or {}).get("goose"))
        self.assertEqual(first.command("disable", self.name)[0], 0)
        newcomer = self.machine(PREVIOUS).start(DUCK_JOIN=first.address)
        self.assert_says(newcomer, "cannot join while a service is disabled; upgrade this node")
        self.assertLess(observer.status()["config"]["version"], first.status()["config"]["version"])
        self.assertEqual(first.command("enable", self.name)[0], 0)
        self.until_voters([first, observer, newcomer], 3)


if __name__ == "__main__":
    harness.main()
