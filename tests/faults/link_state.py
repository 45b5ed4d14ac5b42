"""Tests how services move when their virtual IP's interface is down on one machine.

usage: link_state.py PROGRAM; needs root
"""

import json
import re

from tests.faults.cluster import Cluster, Host
from tests.support import harness, namespaces

SERVICES = {"web": "10.9.0.5/24@side", "mail": "10.9.0.6/24@side"}


class LinkState(harness.ClusterTest):
    """The hosts a and b have a second interface, `side`. Both services start on a."""

    def setUp(self) -> None:
        super().setUp()
        cluster = Cluster(self.folder, 3000)
        self.a, self.b, self.c = cluster.hosts
        self.nodes = list(cluster.hosts)
        cluster.bootstrap()
        harness.until("the cluster is complete", cluster.is_whole)
        for host in self.a, self.b:
            namespaces.do(f"ip link add side{host.number} type veth peer side netns {host.link}")
            self.addCleanup(namespaces.do, f"ip link del side{host.number}")
            namespaces.do(f"ip -n {host.link} link set side up")
        self.set_link(self.a, "up")
        self.start_runners(self.a)
        self.until_all("are running", lambda it: it.get("state") == "running")
        self.start_runners(self.b)
        self.until_all("report that the link of spare b is down",
                       lambda it: [spare.get("link_down") for spare in it["waiting"]] == [True])

    @staticmethod
    def set_link(host: Host, state: str) -> None:
        namespaces.do(f"ip link set side{host.number} {state}")

    def start_runners(self, host: Host) -> None:
        for name, vip in SERVICES.items():
            words = "run", "--name", name, "--vip", vip, "--", "sleep", "1000"
            # The hosts share /run, where a runner locks a directory named after its service.
            runner = Host(self.folder, host.number, name, words, host.port)
            runner.wrapper += ("unshare", "--mount", "sh", "-c",
                               'mount -t tmpfs none /run/duckduckgoose-names && exec "$0" "$@"')
            self.nodes.append(runner.start_as([harness.PROGRAM, *words], DUCK_PORT=host.port))

    def services(self) -> dict:
        return {it["name"]: it for it in self.ask(self.c, "/names")["names"]}

    def until_all(self, what: str, holds) -> None:
        harness.until(f"both services {what}",
                      lambda: sum(map(holds, self.services().values())) == len(SERVICES))

    def test_planned_moves_avoid_a_machine_whose_vip_interface_is_down(self) -> None:
        tokens = [it["token"] for it in self.services().values()]
        self.assert_refused(self.c.command("handover", "--name", "web"), 1,
                            "virtual IP is down on every spare")
        self.assertEqual(self.c.command("spread")[0], 0)
        code, _, error = self.c.command("cordon", self.a.address, "--timeout", "10m")
        self.assertEqual(code, 1, error)
        self.assertIn("side is down", error)
        self.assertEqual([it["token"] for it in self.services().values()], tokens)
        self.set_link(self.b, "up")
        self.until_all("have moved from the cordoned machine a to b",
                       lambda it: (it.get("goose") or {}).get("address") == self.b.address)

    def test_link_down_on_the_active_machine_is_reported_in_logs_and_status(self) -> None:
        self.set_link(self.a, "down")
        harness.until("`status --all` reports vip_trouble on machine a", lambda: any(
            it["code"] == "vip_trouble" and it["nodes"] == [self.a.address]
            for it in self.c.survey()["findings"]))
        for runner in self.nodes[3:]:
            harness.until(f"{runner.log.name} has a warning that the interface `side` is down",
                          lambda it=runner: re.search("level=warn.*side is down", it.words()))
        out = self.c.command("status", "--name", "web")[1]
        self.assertIn("it is unreachable", out)
        self.assertIn(f"{self.b.address} (link down)", out)

    def test_a_forced_move_warns_and_the_service_returns_to_the_working_link(self) -> None:
        code, out, error = self.c.command("handover", "--name", "web", "--to", self.b.address)
        self.assertEqual(code, 0, error)
        self.assertIn(self.b.address, out)
        self.assertIn("warning", error)
        self.until_all("are back on machine a",
                       lambda it: (it.get("goose") or {}).get("address") == self.a.address)
        cause = "the network interface for its virtual IP was down"
        harness.until(f"the history of the service web says {cause!r}", lambda: cause in json.dumps(
            self.ask(self.c, "/names/web/history")))


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
