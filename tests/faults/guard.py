"""Tests the nftables rules that block a virtual IP unless they are refreshed regularly.

usage: guard.py PROGRAM; needs root
"""

import contextlib
import os
import re
import signal
import socket
import subprocess

from tests.faults.cluster import Host
from tests.faults.neighbours import PORT, SHARED, AddressTest, start_in, text_of
from tests.support import harness, namespaces

NFT = "nsenter --net=/run/netns/duck1 nft"
BOTH = ",".join(f"{it}@net0" for it in SHARED)


def nft(text, program=NFT):
    subprocess.run([*program.split(), "--file", "-"], input=text, text=True, check=True)


def connects(ip, interface="net0"):
    with contextlib.suppress(OSError), socket.socket(socket.getaddrinfo(ip, PORT)[0][0]) as line:
        line.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode())
        line.settimeout(0.3)
        line.connect((ip, PORT))
        return True
    return False


class Guard(AddressTest):
    def setUp(self):
        super().setUp()
        for host in self.nodes[:2]:
            self.add_ipv6_address(host)
            namespaces.do(f"nsenter --net=/run/netns/{host.link} nft flush ruleset")

    def holder(self, addresses=BOTH):
        host = self.first_alone(DUCK_VIP=addresses)
        harness.until("the host has the VIPs", lambda: host.status()["has_vip"])
        self.assertTrue(host.status()["frees_vip"])
        self.serve(host)
        return host

    def freeze(self, host):
        """Freezes the node and its keeper, and simulates a kernel that fails to expire the VIPs."""
        for pid in host.pid(), host.process.pid:
            os.kill(pid, signal.SIGSTOP)
        for it in SHARED:
            namespaces.do(f"ip -n duck1 address replace {it} dev net0" + " nodad" * (":" in it))
            self.addCleanup(namespaces.attempt, f"ip -n duck1 address del {it} dev net0")

    def assert_closes(self, host, ways):
        """Checks that a freeze blocks `ways`, a list of (address, local interface) pairs."""
        for way in ways:
            harness.until(f"{way[0]} is reachable via {way[1]}", lambda it=way: connects(*it))
        self.freeze(host)
        for way in ways:
            harness.until(f"{way[0]} is blocked via {way[1]}", lambda it=way: not connects(*it))
        for ip, interface in ways:
            namespaces.do(f"ip neighbour flush {ip} dev {interface}")
            self.assertFalse(connects(ip, interface))
            self.assertNotIn("lladdr", text_of(f"ip neighbour show {ip} dev {interface}"))

    def test_blocks_the_vip_on_an_interface_added_later_and_eventually_unblocks_it(self):
        host = self.holder()
        namespaces.do("ip link add side type veth peer name side netns duck1")
        self.addCleanup(namespaces.do, "ip link del side")
        for where, own in ("", 9), ("-n duck1", 1):
            namespaces.do(f"ip {where} address add 10.9.0.{own}/24 dev side")
            namespaces.do(f"ip {where} link set side up")
        self.assert_closes(host, [(SHARED[0], "net0"), (SHARED[1], "net0"), (SHARED[0], "side")])
        for it in SHARED:
            harness.until(f"{it} is unblocked and accepts connections", lambda ip=it: connects(ip))

    def test_vip_of_a_frozen_node_is_blocked_on_a_host_with_300_interfaces(self):
        subprocess.run("ip -n duck1 -batch -".split(), text=True, check=True, input="".join(
            f"link add v{i} group 7 type veth peer name w{i}\n" for i in range(150)))
        self.addCleanup(namespaces.do, "ip -n duck1 link del group 7")
        self.assert_closes(self.holder(), [(SHARED[0], "net0")])

    def test_blocks_a_vip_even_if_it_is_forwarded_to_a_container(self):
        nft(f"""table ip docker {{ chain in {{ type nat hook prerouting priority -100
                ip daddr {SHARED[0]} dnat to 10.0.0.1; }}; }}""")
        self.assert_closes(self.holder(), [(SHARED[0], "net0")])

    def own_table(self, name):
        """Creates a table owned by another process, which the node can neither replace nor remove.
        It is an ARP table, so the node's batch fails only in its second half.
        """
        owner = subprocess.Popen([*NFT.split(), "--interactive"], stdin=subprocess.PIPE,
                                 stdout=subprocess.DEVNULL, text=True)
        self.addCleanup(owner.communicate)
        print(f"add table arp duckduckgoose_{name} {{ flags owner; }}", file=owner.stdin,
              flush=True)
        harness.until(f"nft lists the {name} table", lambda: name in text_of(f"{NFT} list tables"))

    def test_is_reported_as_unavailable_if_the_kernel_rejects_the_trial_rules(self):
        self.own_table("trial")
        host = self.first_alone(DUCK_VIP=f"{SHARED[0]}@net0")
        self.assertFalse(host.status()["frees_vip"])
        self.assert_says(host, "nftables is unavailable")

    def test_is_reported_as_unavailable_if_only_the_second_vip_is_on_the_loopback_interface(self):
        host = self.first_alone(DUCK_VIP=f"{SHARED[0]}@net0,10.9.9.9/32@lo")
        self.assertFalse(host.status()["frees_vip"])
        self.assert_says(host, "the address is on the loopback interface")

    def test_vip_is_not_added_if_the_kernel_rejects_its_rules(self):
        self.own_table(SHARED[0])
        host = self.first_alone(DUCK_VIP=f"{SHARED[0]}@net0")
        self.assert_says(host, f"cannot install the nftables rules for the virtual IP {SHARED[0]}")
        self.assertNotIn(SHARED[0], text_of("ip -n duck1 address"))

    def fill_hook(self, free):
        """Adds chains to the hook that the VIPs use, until only `free` more fit."""
        chain = "chain c{} {{ type filter hook prerouting priority 0; }}\n"
        nft("table ip other {\n" + "".join(map(chain.format, range(1024 - free))) + "}")
        self.addCleanup(nft, "delete table ip other")

    def test_names_the_kernels_limit_if_it_refuses_the_trial_rules(self):
        self.fill_hook(free=0)
        host = self.first_alone(DUCK_VIP=f"{SHARED[0]}@net0")
        self.assertFalse(host.status()["frees_vip"])
        self.assert_says(host, "limit of 1024 nftables chains")

    def test_spare_reports_that_the_kernel_refuses_further_rules(self):
        self.fill_hook(free=1)
        host = self.first_alone()
        vips = "10.0.0.100@net0,10.0.0.101@net0"
        runner = Host(self.folder, 1, "runner", ("run", "--name", "web", "--vip", vips,
                                                 "--ready", "false", "--", "sleep", "1000"))
        self.nodes.append(runner.start())
        self.assert_says(runner, "cannot install the nftables rules for the virtual IP 10.0.0.101")
        harness.until("`status --all` names the limit", lambda: "limit of 1024 nftables chains"
                      in " ".join(host.command("status", "--all")[1].split()))
        harness.until("the runner reports that its VIP is unusable", lambda: any(
            "nftables" in it.get("vip_unusable", "")
            for it in self.ask(host, "/status?figures")["figures"]["runners"]))

    def test_lets_a_duck_reach_the_vip_on_another_machine(self):
        first = self.holder()
        duck = self.nodes[1].start(DUCK_JOIN=first.address, DUCK_VIP=BOTH)
        harness.until("the duck has its firewall rules and responds", lambda: text_of(
               "nsenter --net=/run/netns/duck2 nft list tables").count("duckduckgoose_") >= 2
               and duck.status())
        places = [f"{it} dev net0" for it in SHARED]
        for place in places:
            namespaces.do(f"ip -n duck2 neighbour replace {place} lladdr 02:00:00:00:00:09 "
                          "nud reachable")
        self.addCleanup(namespaces.do, "ip -n duck2 neighbour flush dev net0")
        first.stop()
        first.start(DUCK_LISTEN="0.0.0.0", DUCK_VIP=BOTH)
        harness.until("the restarted node has the VIPs again",
                      lambda: (first.status() or {}).get("has_vip"))
        for place, ip in zip(places, SHARED, strict=True):
            harness.until(f"the duck maps {ip} to the goose's MAC address", lambda it=place: (
                "0a:00:00:01" in text_of(f"ip -n duck2 neighbour show {it}")))
            dial = f"import socket; socket.create_connection(('{ip}', {PORT}), {harness.LIMIT})"
            self.assertEqual(start_in(duck, dial).wait(), 0)

    def test_blocks_no_traffic_on_a_duck(self):
        """The duck might use proxy ARP, or have the same address on another interface."""
        first = self.holder()
        duck = self.nodes[1].start(DUCK_JOIN=first.address, DUCK_VIP=BOTH)
        rules = "nsenter --net=/run/netns/duck2 nft list ruleset"
        harness.until("the duck has its firewall rules and responds",
                      lambda: "table ip6" in text_of(rules) and duck.status())
        self.assertNotIn("elements", text_of(rules), "expected empty nftables sets on the duck")

    def test_is_reported_as_unavailable_for_ipv6_if_lo_has_no_ipv6(self):
        self.enable_sysctl(self.nodes[0], "net.ipv6.conf.lo.disable_ipv6")
        host = self.first_alone(DUCK_VIP=f"{SHARED[1]}@net0")
        self.assertFalse(host.status()["frees_vip"])

    def test_restored_rules_with_an_old_timeout_do_not_prevent_blocking_the_vip(self):
        host = self.holder()
        saved = text_of(f"{NFT} list ruleset")
        self.assertEqual(host.command("set", "promise", "8s")[0], 0)
        self.assertIn("in_2000ms", saved)
        self.assertIn("timeout 2s", saved)
        harness.until("the firewall rules with the old 2 s timeout are gone",
                      lambda: "in_2000ms" not in text_of(f"{NFT} list ruleset"))
        first = re.sub(r"(?s)(chain in_.*?priority) -500", r"\1 -501", saved)
        nft(first.replace("timeout 2s", "timeout 1h") + """table ip watch { chain in {
            type filter hook prerouting priority -502; ip protocol 254 counter; }; }""")
        harness.until("nftables has counted two firewall renewal packets", lambda: not re.search(
               "counter packets [01] ", text_of(f"{NFT} list table ip watch")))
        self.assert_closes(host, [(it, "net0") for it in SHARED])

    def test_saved_rules_can_be_loaded_at_boot_and_the_node_replaces_them(self):
        host = self.holder()
        saved = text_of(f"{NFT} list ruleset")
        self.assertNotIn('"net0"', saved)
        nft(saved, "unshare --net nft")
        nft("flush ruleset\n" + saved.replace("in_", "in_9"))
        harness.until("the restored firewall rules are gone",
                      lambda: "in_9" not in text_of(f"{NFT} list ruleset"))
        self.assert_closes(host, [(it, "net0") for it in SHARED])


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
