"""Tests how services move when their virtual IP's interface is down on one machine.

usage: link_state.py PROGRAM; needs root
"""

import json
import re
import sys

from tests.faults import neighbours
from tests.faults.cluster import Cluster, Host, start_runner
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
            self.nodes.append(start_runner(self.folder, host, words))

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

    def test_a_forced_move_fails_and_the_service_returns_to_the_working_link(self) -> None:
        code, out, error = self.c.command("handover", "--name", "web", "--to", self.b.address)
        self.assertEqual(code, 1, error)
        self.assertIn(self.b.address, out)
        self.assertIn("warning: the network interface", error)
        self.assertIn(f"web failed on {self.b.address}: side is down", error)
        self.until_all("are back on machine a",
                       lambda it: (it.get("goose") or {}).get("address") == self.a.address)
        cause = "the network interface for its virtual IP was down"
        harness.until(f"the history of the service web says {cause!r}", lambda: cause in json.dumps(
            self.ask(self.c, "/names/web/history")))


class OwnAddress(neighbours.AddressTest):
    """One host, whose interface `side` has carrier but at first no address."""

    def setUp(self) -> None:
        super().setUp()
        namespaces.do("ip link add side up type veth peer side netns duck1")
        self.addCleanup(namespaces.do, "ip link del side")
        namespaces.do("ip -n duck1 link set side up")
        self.host = self.first_alone()

    def run_service(self, name: str, vips: str, *words: str) -> Host:
        if "--" not in words:
            words += "--", "sleep", "1000"
        runner = Host(self.folder, 1, name, ("run", "--name", name, "--vip", vips, *words))
        self.nodes.append(runner.start())
        return runner

    def remarks(self, kind: str) -> str:
        return " ".join(it["what"] for it in self.host.survey()[kind])

    def services_with_link_down(self) -> set[str]:
        return {it["name"] for it in self.ask(self.host, "/names")["names"] if it.get("link_down")}

    def test_spare_that_has_never_had_an_address_publishes_only_a_note(self) -> None:
        self.run_service("web", "10.9.0.5@side", "--ready", "false")
        harness.until("there is a note", lambda: "side has no address" in self.remarks("notes"))
        self.assertNotIn("side has no address", self.remarks("findings"))
        namespaces.do("ip -n duck1 address add 10.9.0.1/24 dev side")
        harness.until("the note is gone", lambda: "side has no" not in self.remarks("notes"))

    def test_link_counts_as_down_while_its_address_is_missing_unless_there_is_a_hook(self) -> None:
        namespaces.do("ip -n duck1 address add 10.9.0.1/24 dev side")
        hooked = self.run_service("hooked", "10.9.0.6@side", "--on-goose", "true")
        web = self.run_service("web", "10.9.0.5@side")
        for runner in hooked, web:
            self.assert_says(runner, "starting the command")
        namespaces.do("ip -n duck1 address del 10.9.0.1/24 dev side")
        self.assert_says(web, "side has no address of its own, so 10.9.0.5 is unreachable")
        harness.until("the service with the hook has noticed",
                      lambda: "cannot reach 10.9.0.6" in self.remarks("findings"))
        harness.until("only web's link is down", lambda: self.services_with_link_down() == {"web"})
        namespaces.do("ip -n duck1 address add 10.9.0.1/24 dev side")
        harness.until("no link is down", lambda: not self.services_with_link_down())

    def test_route_of_another_vip_does_not_count_as_an_address_that_was_lost(self) -> None:
        web = self.run_service("web", "10.9.0.5/24@side,10.9.0.6@side")
        self.assert_says(web, "starting the command")
        harness.until("the runner has seen the route", lambda: self.unusable_vips() == [None])
        self.assertEqual(self.host.command("disable", "web")[0], 0)
        harness.until("the runner has seen that the route is gone",
                      lambda: "no route" in self.remarks("notes") or "unreachable" in web.words())
        self.assertNotIn("unreachable", web.words())

    def unusable_vips(self) -> list[str | None]:
        return [it.get("vip_unusable") for it in self.ask(self.host, "/names")["names"]
                if it.get("state") == "running" and it["state_ms"] >= 1000]

    def test_vip_is_unusable_without_a_route_or_a_link_but_not_outside_the_subnet(self) -> None:
        self.run_service("web", "10.9.0.5@side")
        harness.until("the VIP has no route", lambda: "no route" in str(self.unusable_vips()))
        namespaces.do("ip -n duck1 address add 10.8.0.1/24 dev side")
        harness.until("the VIP counts as usable", lambda: self.unusable_vips() == [None])
        namespaces.do("ip link set side down")
        harness.until("the link is down", lambda: "side is down" in str(self.unusable_vips()))

    def test_vips_return_after_the_interface_was_set_down_and_up(self) -> None:
        for address in "10.9.0.9/24 dev side", "fd09::9/64 dev side nodad":
            namespaces.do(f"ip address add {address}")
        self.serve(self.host)
        runner = self.run_service("web", "10.9.0.5/24@side,fd09::5/64@side")
        self.until_reached("fd09::5")
        namespaces.do("ip -n duck1 link set side down")
        namespaces.do("ip -n duck1 address flush dev side")
        self.assert_says(runner, "side is down")
        namespaces.do("ip -n duck1 link set side up")
        for vip in "10.9.0.5", "fd09::5":
            self.until_reached(vip)
        self.assert_says(runner, "starting the command", times=1)

    def test_command_can_bind_its_vip_on_a_bridge_without_carrier_or_address(self) -> None:
        namespaces.do("ip link set side down")
        namespaces.do("ip -n duck1 link add br0 type bridge")
        self.addCleanup(namespaces.do, "ip -n duck1 link del br0")
        namespaces.do("ip -n duck1 link set side master br0")
        namespaces.do("ip -n duck1 link set br0 addrgenmode none up")
        harness.until("the bridge has no carrier",
                      lambda: "NO-CARRIER" in neighbours.text_of("ip -n duck1 link show br0"))
        bind = "import socket; socket.create_server(('10.9.0.5', 80)); print('it is', 'bound')"
        runner = self.run_service("web", "10.9.0.5@br0", "--", sys.executable, "-c", bind)
        self.assert_says(runner, "it is bound")


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
