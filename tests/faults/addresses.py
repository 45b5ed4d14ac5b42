"""Tests --vip on three hosts: clients, mismatched settings, other programs and invalid values.
Fault injection is in address_rounds.py.

usage: addresses.py PROGRAM; needs root
"""

import contextlib
import pathlib
import selectors
import socket
import threading

from tests.faults import hosts
from tests.faults.neighbours import PORT, PORT_OF_BOTH, SHARED, AddressTest, text_of
from tests.faults.neighbours import Neighbours  # noqa: F401  # Its tests run with these.
from tests.support import harness, namespaces, probes, vip_probe


def first_packets_lost():
    """The number of SYN retransmissions in this namespace. Each delays a connection by 1 s."""
    names, values = (line.split() for line in pathlib.Path("/proc/net/netstat").read_text()
                     .splitlines() if line.startswith("TcpExt:"))
    return int(values[names.index("TCPSynRetrans")])


class Client(threading.Thread):
    """Sends requests to the virtual IP in a loop, and reconnects as soon as it is disconnected."""

    def __init__(self):
        super().__init__()
        self.answers, self.is_over, self.trouble = 0, False, None
        self.start()

    def run(self):
        while not self.is_over and self.trouble is None:
            with contextlib.suppress(OSError), \
                    socket.create_connection((SHARED[0], PORT), harness.LIMIT) as server:
                self.ask(server)

    def ask(self, server):
        server.settimeout(harness.LIMIT / 2)
        try:
            while not self.is_over:
                server.sendall(b"?")
                if not server.recv(1):
                    return
                self.answers += 1
        except TimeoutError:
            self.trouble = f"the connection hung without closing after {self.answers} responses"

    def end(self):
        self.is_over = True
        self.join()


class Addresses(AddressTest):
    def setUp(self):
        super().setUp()
        self.probe = self.enterContext(vip_probe.Probe(SHARED))
        self.start_cluster(DUCK_VIP=f"{SHARED[0]}@net0,{SHARED[1]}/64@net0")

    def tearDown(self):
        super().tearDown()
        self.probe.verify()

    def until_held_by_goose(self, other_than=None):
        """Waits until only the goose responds on the virtual IPs, and returns the goose."""
        return harness.until(
            f"only {'a new' if other_than else 'the'} goose responds on the VIPs",
            lambda: next((it for it in self.nodes if it is not other_than
                          and it is self.probe.holder(self.nodes) and it.is_goose()), None))

    def test_handover_does_not_leave_a_busy_client_hanging(self):
        """When the virtual IP moves, connected clients must see their connections close."""
        for host in self.nodes:
            self.serve(host)
        clients = [Client() for _ in range(16)]
        for it in clients:
            self.addCleanup(it.end)
        lost = []
        for _ in range(8):
            goose = self.until_held_by_goose()
            lost.append(first_packets_lost())
            self.assertEqual(goose.command("handover")[0], 0)
            self.until_held_by_goose(other_than=goose)
            before = [it.answers for it in clients]
            harness.until("each client gets a new response or times out", lambda before=before: all(
                   it.trouble or it.answers > count
                   for it, count in zip(clients, before, strict=True)),
                   show=lambda it=before: {"responses before": it,
                                           "now": [client.answers for client in clients]})
            self.assertEqual([it.trouble for it in clients], [None] * len(clients))
        lost.append(first_packets_lost())
        # Allow a few retransmissions: on a busy machine, the old goose might reset its connections
        # before the election has finished.
        slow = [first for first, then in zip(lost, lost[1:], strict=False) if then > first]
        self.assertLess(len(slow), 4, "expected fewer than 4 handovers to cause SYN "
                        f"retransmissions; the counter before and after each one: {lost}")

    def test_handover_disconnects_a_thousand_idle_clients(self):
        """The clients only wait for data, which the server never sends."""
        for host in self.nodes:
            self.serve(host)
        goose = self.until_held_by_goose()
        for ip in SHARED:
            self.until_reached(ip)
        with contextlib.ExitStack() as all_of_them, selectors.DefaultSelector() as waiting:
            for number in range(1000):
                address = SHARED[number % len(SHARED)]
                port = (PORT, PORT_OF_BOTH)[number // len(SHARED) % 2]
                client = all_of_them.enter_context(
                    socket.create_connection((address, port), harness.LIMIT))
                waiting.register(client, selectors.EVENT_READ)
            self.assertEqual(goose.command("handover")[0], 0)

            def are_told():
                for key, _ in waiting.select(0):
                    waiting.unregister(key.fileobj)
                return not waiting.get_map()
            harness.until("each client sees its connection close", are_told)


class Settings(hosts.HostsTest):
    def test_vip_mismatch_on_one_host_is_reported_by_all_hosts(self):
        def start(host, address):
            host.start(DUCK_JOIN=",".join(it.address for it in self.nodes), DUCK_EXPECT=3,
                       DUCK_VIP=f"{address}@net0")
        old, *others = self.nodes
        start(old, "10.0.0.99")
        for host in others:
            start(host, SHARED[0])
        self.until_voters(self.nodes, 3)
        for host in self.nodes:
            for part in f"{old.address} has --vip 10.0.0.99", f"has --vip {SHARED[0]}":
                harness.until(f"the status of {host.address} contains {part!r}",
                              lambda it=host, part=part: part in it.command("status")[1])
            self.assertIn("\nduckduckgoose_vip_trouble 1\n", probes.probe(host, "/metrics")[1])
        self.assertEqual(old.stop(), 0)
        start(old, SHARED[0])
        self.until_voters(self.nodes, 3)
        for host in self.nodes:
            harness.until(f"{host.address} no longer reports vip_trouble", lambda it=host:
                          "vip_trouble" not in it.status())


class OtherPrograms(hosts.HostsTest):
    """An address without a lifetime was set by another program, such as keepalived."""

    def set_address(self, host):
        namespaces.do(f"ip -n {host.link} address replace 10.0.0.100/32 dev net0")
        self.addCleanup(namespaces.attempt, f"ip -n {host.link} address del 10.0.0.100/32 dev net0")

    def check(self, host):
        lines = text_of(f"ip -n {host.link} address show dev net0")
        self.assertRegex(lines, r"inet 10\.0\.0\.100/32 scope global net0\n *valid_lft forever")

    def duck_that_cannot_have_it(self):
        """Hands over to a duck on which another program has already configured the virtual IP.
        Returns that duck and the previous goose.
        """
        self.start_cluster(DUCK_VIP="10.0.0.100@net0")
        goose = self.until_one_goose(self.nodes)
        duck = next(it for it in self.nodes if it is not goose)
        self.set_address(duck)

        def has_led():
            # The duck steps down so quickly that `handover` can miss its term and exit with 75.
            code, out, err = goose.command("handover", "--to", duck.status()["id"])
            self.assertIn(code, (0, harness.TRY_AGAIN), out + err)
            return code == 0 or "this node is the goose" in duck.words()
        harness.until("the duck has been the goose", has_led)
        return duck, goose

    def test_keep_their_address_because_a_node_with_the_same_vip_refuses_to_start(self):
        host = self.nodes[0]
        self.set_address(host)
        host.start(DUCK_VIP="10.0.0.100@net0")
        self.assert_ends(host, harness.CONFIGURATION, "10.0.0.100/32 is already configured",
                         "stop keepalived first")
        self.check(host)

    def test_keep_their_address_when_the_node_becomes_the_goose_and_when_it_stops(self):
        duck, _ = self.duck_that_cannot_have_it()
        self.assert_says(duck, "10.0.0.100/32 is already configured")
        harness.until("the node with the address conflict steps down", lambda: not duck.is_goose())
        self.check(duck)
        self.assertEqual(duck.stop(), 0)
        self.check(duck)

    def test_node_becomes_healthy_once_the_conflicting_address_is_removed(self):
        duck, goose = self.duck_that_cannot_have_it()
        harness.until("the node with the address conflict steps down", lambda: not duck.is_goose())
        status = duck.status()
        self.assertFalse(status["healthy"])
        self.assertIn("10.0.0.100/32 is already configured", status["vip_trouble"])
        namespaces.do(f"ip -n {duck.link} address del 10.0.0.100/32 dev net0")
        harness.until("the node is healthy again", lambda: duck.status()["healthy"])
        self.assertNotIn("vip_trouble", duck.status())
        self.hand_over_to(duck, goose)
        harness.until("the recovered node has the VIP", lambda: duck.status()["has_vip"])


class Refusals(hosts.HostsTest):
    def test_invalid_vip_error_names_the_setting_and_the_problem(self):
        for value, code, rule in (
                ("10.0.0.100", harness.USAGE, "expected ADDRESS@INTERFACE, such as 10.0.0.5@eth0"),
                ("a/24@net0", harness.USAGE, "has an invalid address before the @"),
                ("10.0.0.100/33@net0", harness.USAGE, "has an invalid prefix length"),
                ("10.0.0.100@", harness.USAGE, "needs a valid interface name after the @"),
                ("0.0.0.0@net0", harness.USAGE, "needs a unicast address before the @"),
                ("224.0.0.5@net0", harness.USAGE, "needs a unicast address before the @"),
                ("ff02::5@net0", harness.USAGE, "needs a unicast address before the @"),
                ("10.0.0.255@net0", harness.CONFIGURATION,
                 "network or broadcast address of its subnet"),
                ("10.9.0.0/24@net0", harness.CONFIGURATION, "broadcast address of its subnet"),
                ("10.0.0.100@eth7", harness.TRY_AGAIN, "this machine has no interface named eth7"),
                ("10.0.0.1@net0", harness.CONFIGURATION, "10.0.0.1/24 is already configured")):
            host = self.nodes[0].start(DUCK_VIP=value)
            self.assert_ends(host, code, "DUCK_VIP", value, rule)

    def test_goose_takes_16_addresses_and_a_service_64(self):
        def vips(count):
            return ",".join(f"10.0.0.{100 + it}@net0" for it in range(count))
        self.assert_ends(self.nodes[0].start(DUCK_VIP=vips(17)), harness.USAGE,
                         "17 given, but the maximum is 16; use a service, which can have 64")
        runner = self.nodes[1].start("run", "--name", "web", "--vip", vips(65), "--", "true")
        self.assert_ends(runner, harness.USAGE, "65 given, but the maximum is 64")

    def test_node_stops_cleanly_after_the_kernel_refuses_the_address(self):
        """The node is root in a user namespace that does not own its network namespace."""
        host = self.nodes[0]
        host.wrapper = (*host.wrapper[:2], "unshare", "--user", "--map-root-user")
        self.first_alone(DUCK_VIP="10.0.0.100@net0")
        self.assert_says(host, "cannot add 10.0.0.100 to net0")
        self.assertEqual(host.stop(), 0)

    def test_error_names_the_missing_capability(self):
        host = self.nodes[0]
        host.wrapper = (*host.wrapper[:2], "setpriv", "--bounding-set", "-net_admin",
                        "--inh-caps", "-net_admin")
        host.start(DUCK_VIP="10.0.0.100@net0")
        self.assert_ends(host, harness.CONFIGURATION, "DUCK_VIP", "CAP_NET_ADMIN")


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
