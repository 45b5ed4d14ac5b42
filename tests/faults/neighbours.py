"""Tests --vip as seen by other machines on a host's network. addresses.py runs these tests."""

import contextlib
import socket
import ssl
import subprocess
import sys
import urllib.request

from tests.faults import hosts
from tests.support import harness, namespaces, probes

SHARED = ("10.0.0.100", "fd00::100")
PORT, PORT_OF_BOTH = 7000, 7001
# An echo server for each host, with a short delay. On the second port, one socket serves both IPv4
# and IPv6.
SERVE = f"""
import asyncio, contextlib, resource, socket
resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
async def serve(reader, writer):
    with contextlib.suppress(ConnectionError):
        while byte := await reader.read(1):
            await asyncio.sleep(0.002)
            writer.write(byte)
async def main():
    both = socket.create_server(("", {PORT_OF_BOTH}), family=socket.AF_INET6, dualstack_ipv6=True)
    await asyncio.start_server(serve, sock=both, backlog=1000)
    await (await asyncio.start_server(serve, port={PORT}, backlog=1000)).serve_forever()
asyncio.run(main())
"""


def start_in(host, code, *words, **options):
    return subprocess.Popen(
        ["nsenter", f"--net=/run/netns/{host.link}", sys.executable, "-c", code, *words],
        **options)


def text_of(line):
    return subprocess.run(line.split(), check=True, capture_output=True, text=True).stdout


class AddressTest(hosts.HostsTest):
    def serve(self, host):
        server = start_in(host, SERVE)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

    @staticmethod
    def until_reached(ip):
        def is_reached():
            with contextlib.suppress(OSError), \
                    socket.create_connection((ip, PORT), harness.LIMIT / 10):
                return True
        harness.until(f"{ip} accepts connections on port {PORT}", is_reached)


class Neighbours(AddressTest):
    """The test acts as a neighbour of one host, whose node is the goose."""

    def add_side(self, *addresses):
        """Adds a second network to the first host. Only the test's end gets `addresses`."""
        namespaces.do("ip link add side type veth peer name side netns duck1")
        self.addCleanup(namespaces.do, "ip link del side")
        namespaces.do("ip link set side up")
        namespaces.do("ip -n duck1 link set side up")
        for it in addresses:
            namespaces.do(f"ip address add {it} dev side" + " nodad" * (":" in it))

    def test_reach_a_vip_that_is_the_only_address_on_its_interface(self):
        self.add_side("10.9.0.9/24", "fd09::9/64")
        host = self.first_alone(DUCK_VIP="10.9.0.5/24@side,fd09::5/64@side")
        self.serve(host)
        for ip in "10.9.0.5", "fd09::5":
            self.until_reached(ip)
        self.assertNotIn("no route", host.words())
        nft = "nsenter --net=/run/netns/duck1 nft"
        rules = text_of(f"{nft} list ruleset")
        self.assertIn("fd09::5", rules)
        # An operator might save the rules and load them again.
        subprocess.run(f"{nft} --check --file -".split(), input=rules, text=True, check=True)
        # The route needs an expiry time, so that the kernel removes it even if the node and its
        # keeper are killed.
        self.assertRegex(text_of("ip -n duck1 -6 route show dev side"), r"fd09::/64 .*expires \d")
        self.assertEqual(host.stop(), 0)
        self.assertNotIn("fd09::5", text_of(f"{nft} list ruleset"))
        self.assertEqual(text_of("ip -n duck1 route show dev side"), "")
        self.assertNotIn("fd09::", text_of("ip -n duck1 -6 route show dev side"))

    def test_log_asks_for_a_prefix_length_if_the_vip_has_no_subnet_route(self):
        self.add_side("10.9.0.9/24")
        self.first_alone(DUCK_VIP="10.9.0.5@side,10.0.0.100@net0")
        self.assert_says(self.nodes[0], "10.0.0.100")
        self.assert_says(self.nodes[0], "add the network's prefix length, as in --vip "
                                        "10.9.0.5/24@side", times=1)
        self.assertNotIn("cannot reach 10.0.0.100", self.nodes[0].words())
        self.assertIn("add the network's prefix", self.nodes[0].status()["vip_trouble"])
        namespaces.do("ip -n duck1 address add 10.9.0.8/24 dev side")
        harness.until("vip_trouble is cleared", lambda: "vip_trouble" not in self.nodes[0].status())

    def test_log_explains_how_to_fix_a_vip_on_lo_or_outside_the_subnet(self):
        namespaces.do("ip -n duck1 route add default via 10.0.0.254")  # Also covers 10.9.0.5.
        self.addCleanup(namespaces.do, "ip -n duck1 route del default")
        self.add_ipv6_address(self.nodes[0])
        host = self.first_alone(DUCK_VIP="10.0.0.100@lo,10.9.0.5@net0,10.0.0.101/32@lo,"
                                         "10.9.0.6/32@net0,fd09::5@net0")
        self.assert_says(host, "as in --vip 10.0.0.100@eth0; if a router forwards the address "
                               "to this machine, use 10.0.0.100/32@lo", times=1)
        self.assert_says(host, "outside the subnet of net0, so other machines probably cannot "
                               "reach it; choose an address in that subnet, or use "
                               "10.9.0.5/32@net0 if a router or cloud provider", times=1)
        self.assert_says(host, "or use fd09::5/128@net0 if a router or cloud provider", times=1)
        self.assertNotIn("10.9.0.6 is outside", host.words())
        self.assertNotIn("cannot reach 10.0.0.101", host.words())
        self.assertIn("lo is a loopback interface", host.status()["vip_trouble"])

    def test_link_local_vip_is_announced_with_the_correct_router_flag(self):
        """If a gateway cleared the router flag, its hosts would drop their default route."""
        self.add_side()
        self.enable_sysctl(self.nodes[0], "net.ipv6.conf.net0.forwarding")
        places = "fe80::100 dev net0", "fe80::101 dev side"
        for place in places:
            namespaces.do(f"ip neighbour replace {place} lladdr 02:00:00:00:00:01 nud reachable")
            self.addCleanup(namespaces.attempt, f"ip neighbour del {place}")
        self.first_alone(DUCK_VIP="fe80::100@net0,fe80::101@side")
        for place, is_router in zip(places, (True, False), strict=True):
            def heard(place=place):
                seen = text_of(f"ip neighbour show {place}")
                return "02:00:00:00:00:01" not in seen and seen
            seen = harness.until("the neighbour cache has the VIP's new MAC address", heard)
            self.assertEqual("router" in seen, is_router, seen)

    def test_tls_certificate_is_valid_for_the_vip(self):
        host = self.first_alone(DUCK_VIP=f"{SHARED[0]}@net0")
        harness.until("the host has the VIP", lambda: host.status()["has_vip"])
        code, certificates, err = harness.call("secret", "--for", "operator", "--secret-file",
                                               host.secret)
        self.assertEqual(code, 0, err)
        trust = ssl.create_default_context(cadata=certificates)
        with urllib.request.urlopen(f"https://{SHARED[0]}:{host.port}/status", context=trust,
                                    timeout=harness.LIMIT) as answer:
            self.assertEqual(answer.status, 200)

    def test_machine_address_is_preferred_to_the_vip_as_source_even_if_added_later(self):
        self.add_side()
        host = self.first_alone(DUCK_VIP="10.9.0.5/24@side")
        harness.until("the host has the VIP", lambda: host.status()["has_vip"])
        namespaces.do("ip -n duck1 route add 10.8.0.0/16 dev side")

        def way():
            return text_of("ip -n duck1 route get 10.8.0.1")
        self.assertIn("src 10.9.0.5", way(), "expected the VIP, the only address, as the source")
        namespaces.do("ip -n duck1 address add 10.9.0.8/24 dev side")
        harness.until("the route's source address is 10.9.0.8", lambda: "src 10.9.0.8" in way())
        self.assertTrue(host.status()["has_vip"])

    def test_address_conflict_is_reported_until_it_is_resolved(self):
        for address in "10.0.0.100/24", "fd00::100/64":
            namespaces.do(f"ip address add {address} dev net0" + " nodad" * (":" in address))
            self.addCleanup(namespaces.attempt, f"ip address del {address} dev net0")
        # The host also answers for the address on a second interface in the same network.
        namespaces.do("ip link add twin type veth peer name twin netns duck1")
        self.addCleanup(namespaces.do, "ip link del twin")
        namespaces.do("ip link set twin master net0 up")
        namespaces.do("ip -n duck1 link set twin up")
        same = {"DUCK_VIP": f"{SHARED[0]}@net0,{SHARED[1]}/64@net0"}
        host = self.first_alone(**same)

        def hardware(where):
            return text_of(f"ip {where}").partition("link/ether ")[2].split()[0]
        warning = f"(MAC address {hardware('-o link show dev net0')}) is also using {SHARED[0]}"
        self.assert_says(host, warning)
        self.assertNotIn(hardware("-n duck1 -o link show dev twin"), host.words())

        def trouble():
            return host.status().get("vip_trouble", "")
        self.assertIn(warning, trouble())
        self.assertIn(warning, host.command("status")[1])
        self.assertIn("\nduckduckgoose_vip_trouble 1\n", probes.probe(host, "/metrics")[1])
        duck = self.nodes[1].start(DUCK_JOIN=host.address, **same)
        harness.until("a duck shows the VIP conflict", lambda: f"{host.address}: another machine" in
                      duck.command("status")[1])
        watcher = self.nodes[2].start(DUCK_JOIN=host.address)
        harness.until("a duck without --vip also shows the VIP conflict",
                      lambda: f"{host.address}: another machine"
                      in watcher.command("status")[1])
        for address in SHARED:
            harness.until(f"vip_trouble mentions {address}", lambda it=address: it in trouble())
            namespaces.do(f"ip address del {address}/{64 if ':' in address else 24} dev net0")
        harness.until("vip_trouble is cleared", lambda: not trouble())
        self.assertNotIn("another machine", host.command("status")[1])
        self.assertIn("\nduckduckgoose_vip_trouble 0\n", probes.probe(host, "/metrics")[1])
