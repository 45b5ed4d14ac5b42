"""Hostnames whose address changes, and name servers that do not respond. Needs root.

Each node sees its own hosts file or resolv.conf. Addresses in 127.0.0.0/8 stand in for machines.
"""

import contextlib
import itertools
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
import unittest

from tests.support import harness

GIVEN_UP_AFTER_S = 20  # How long a lookup blocks if the name server does not respond.


def can_mount():
    return os.geteuid() == 0 and subprocess.run(
        ["unshare", "--mount", "true"], check=False, stderr=subprocess.DEVNULL).returncode == 0


def seeing(**files):
    """Returns a command prefix that privately mounts these files over /etc/hosts or
    /etc/resolv.conf.
    """
    binds = "".join(f"mount --bind '{file}' /etc/{name.replace('_', '.')} && "
                    for name, file in files.items())
    return ("unshare", "--mount", "sh", "-c", f'{binds} exec "$0" "$@"')


def silent_name_server(test):
    """Returns a resolv.conf for a name server that never responds, and that server's socket, from
    which the test can read the queries.
    """
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    test.addCleanup(server.close)
    ip = f"127.77.{os.getpid() >> 7 & 255}.{os.getpid() % 128 + 1}"  # unique to this test
    server.bind((ip, 53))
    server.settimeout(harness.LIMIT)
    resolv_conf = pathlib.Path(test.folder, "resolv.conf")
    resolv_conf.write_text(f"nameserver {ip}\noptions timeout:{GIVEN_UP_AFTER_S} attempts:1\n",
                           encoding="ascii")
    return resolv_conf, server


class NamedHost(harness.Node):
    """A node that the others reach by hostname, and whose address can change."""

    def __init__(self, folder, number, port):
        super().__init__(folder, port)
        self.name, self.hosts = f"duck{number}", pathlib.Path(folder, f"hosts-{number}")
        self.data, self.log = (pathlib.Path(folder, f"{kind}-{number}") for kind in ("data", "log"))
        self.wrapper = seeing(hosts=self.hosts)
        self.be_at(f"127.0.0.{10 + number}")

    def be_at(self, ip):
        self.ip, self.address = ip, f"{ip}:{self.port}"

    def start(self, **variables):
        place = {"DUCK_LISTEN": self.ip, "DUCK_ADVERTISE": f"{self.name}:{self.port}"}
        return super().start(**place | variables)

    def knows(self, *machines):
        """Rewrites the hosts file in place, because the bind mount would not see a new file."""
        lines = ["127.0.0.1 localhost", *(f"{it.ip} {it.name}" for it in machines)]
        self.hosts.write_text("\n".join(lines) + "\n", encoding="ascii")


@unittest.skipUnless(can_mount(), "needs root and mount namespaces")
class Names(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        port = harness.free_port()
        self.nodes += (NamedHost(self.folder, number, port) for number in (1, 2, 3))
        for node in self.nodes:
            node.knows(*self.nodes)

    def together(self, **variables):
        first, *others = self.nodes
        first.start(**variables)
        harness.until("the first node is the goose", first.is_goose)
        for node in others:
            node.start(DUCK_JOIN=f"{first.name}:{first.port}", **variables)
        self.until_voters(self.nodes, 3)

    def move(self, node, ip):
        node.be_at(ip)
        node.knows()  # With an empty hosts file, the moved node must be found by the others.
        node.start()
        for other in self.nodes:
            if other is not node:
                other.knows(*self.nodes)
        self.until_voters(self.nodes, 3)

    def test_nodes_follow_a_hostname_to_its_new_address(self):
        self.together()
        first, second, moved = self.nodes
        for which, ip in ((moved, "127.0.0.23"), (first, "127.0.0.21")):
            with self.subTest(moved=which.name):
                which.kill()
                self.move(which, ip)
        self.assertEqual(second.status()["starts"], 1, "expected the second node not to restart")
        # The keepers must find the new address too. Without a proof of death, the failover would
        # wait for the election timeout.
        self.hand_over_to(second, second)
        os.kill(second.pid(), signal.SIGKILL)
        heir = self.until_one_goose([first, moved])
        self.assertEqual(heir.status()["cause_code"], "proof_of_death")

    def test_keeper_reaches_the_voters_even_if_their_hostnames_resolve_to_old_addresses(self):
        """The other nodes have connected to the goose, but it cannot connect to them by name. Their
        connections even come from 127.0.0.1 rather than from their listen addresses.
        """
        self.together()
        first, second, third = self.nodes
        for node, ip in ((third, "127.0.0.23"), (first, "127.0.0.21")):
            node.kill()
            node.be_at(ip)
            node.knows(*self.nodes)
            node.start()
            self.until_voters(self.nodes, 3)
        self.hand_over_to(second, second)
        os.kill(second.pid(), signal.SIGKILL)
        heir = self.until_one_goose([first, third])
        self.assertEqual(heir.status()["cause_code"], "proof_of_death")

    def test_new_address_is_found_while_many_other_lookups_hang(self):
        resolv_conf, server = silent_name_server(self)
        for node in self.nodes:
            node.wrapper = seeing(hosts=node.hosts, resolv_conf=resolv_conf)
        self.together()
        first, second, moved = self.nodes
        for node in (first, second):
            node.kill()
            node.start(DUCK_JOIN=",".join(f"duck{i}.example:4001" for i in range(20)))
        self.until_voters(self.nodes, 3)
        moved.kill()
        for _ in range(2 * 2 * 20):  # Two nodes send A and AAAA queries for 20 names.
            server.recv(512)
        self.move(moved, "127.0.0.23")

    def test_node_joins_through_a_hostname_with_several_addresses(self):
        first, *others = self.nodes
        for node in self.nodes:  # Each node's own address comes first.
            places = sorted(self.nodes, key=lambda it, me=node: it is not me)
            node.hosts.write_text("".join(f"{it.ip} {it.name} ducks\n" for it in places))
        first.start(DUCK_ALLOWED_HOSTS="ducks")
        for node in others:
            node.start(DUCK_JOIN=f"ducks:{node.port}", DUCK_ALLOWED_HOSTS="ducks")
        self.until_voters(self.nodes, 3)
        self.assertEqual({it["address"] for it in first.status()["members"]},
                         {f"{it.name}:{it.port}" for it in self.nodes})

    def test_commands_accept_either_the_hostname_or_the_ip_address_of_a_member(self):
        self.together()
        first, second, third = self.nodes
        third.kill()
        third.start(DUCK_ADVERTISE=third.address)
        self.until_voters(self.nodes, 3)
        harness.until("the third node is listed by its IP address", lambda: any(
               it["address"] == third.address for it in first.status()["members"]))

        def call(*words):
            done = subprocess.run([*first.wrapper, harness.PROGRAM, *words, "--node",
                                   first.address],
                                  env=harness.environment(), text=True, capture_output=True,
                                  timeout=harness.LIMIT, check=False)
            return done.returncode, done.stdout + done.stderr
        code, words = call("cordon", third.name)
        self.assertEqual(code, 0, words)
        self.assertIn(f"{third.address} is cordoned", words)
        code, words = call("cordon", second.ip)
        self.assertEqual(code, 0, words)
        self.assertIn(f"{second.name}:{second.port} is cordoned", words)

    def test_last_known_address_is_used_if_a_hostname_no_longer_resolves(self):
        self.together()

        def has_written_down(node, other):
            return f'"{other.ip}:{other.port}"' in harness.call("record", "--data", node.data)[1]
        # All connections come from 127.0.0.1, so in each pair only the node that connected knows
        # the other's address.
        for one, other in itertools.combinations(self.nodes, 2):
            harness.until(f"{one.name} or {other.name} has saved the other's address",
                          lambda a=one, b=other: has_written_down(a, b) or has_written_down(b, a))
        for node in self.nodes:
            node.knows()  # An empty hosts file has the same effect as a dead name server.
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start()
        self.until_voters(self.nodes, 3)

    def test_status_all_suggests_getent_only_where_it_is_installed(self):
        self.together()
        first, second, third = self.nodes
        third.kill()
        first.knows(first, second)

        def report(path):
            return subprocess.run(
                [*first.wrapper, "env", f"PATH={path}", harness.PROGRAM, "status", "--all",
                 "--node", first.address], env=harness.environment(), text=True,
                capture_output=True, timeout=harness.LIMIT, check=False).stdout
        harness.until("`status --all` suggests getent",
                      lambda: "getent" in report(os.environ["PATH"]))
        text = harness.until("`status --all` suggests checking the name server",
                             lambda: "name server" in (it := report(self.folder)) and it)
        self.assertNotIn("getent", text)

    def test_hostname_that_does_not_resolve_yet_is_retried(self):
        first, second, _ = self.nodes
        first.start()
        harness.until("the first node is the goose", first.is_goose)
        second.knows(second)
        second.start(DUCK_JOIN=f"{first.name}:{first.port}")
        sentence = re.compile("host name not found|DNS lookup timed out")
        harness.until("the second node logs the failed lookup",
                      lambda: sentence.search(second.words()))
        second.knows(first, second)
        harness.until("the second node sees a goose", lambda: (second.status() or {}).get("goose"))


@unittest.skipUnless(can_mount(), "needs root and mount namespaces")
class DeadNameServer(harness.ClusterTest):
    NAMES = ",".join(f"duck{number}.example:4001" for number in range(4))

    def setUp(self):
        super().setUp()
        resolv_conf, self.server = silent_name_server(self)
        self.wrapper = seeing(resolv_conf=resolv_conf)

    def node(self, kind=harness.Node, port=None):
        node = super().node(kind, port)
        node.wrapper, node.address = self.wrapper, f"127.0.0.1:{node.port}"
        return node

    def joined(self, to, **variables):
        return self.node().start(DUCK_JOIN=f"{to.address},{self.NAMES}", **variables)

    def until_asked(self, times):
        """Waits for this many new DNS queries."""
        self.server.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while self.server.recv(512):
                pass
        self.server.settimeout(harness.LIMIT)
        for _ in range(times):
            self.server.recv(512)

    def assert_answers(self, nodes, seconds):
        """Asserts that the nodes keep responding, faster than a DNS lookup times out."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for node in nodes:
                self.assertIsNotNone(node.status(GIVEN_UP_AFTER_S))

    def assert_stops(self, node):
        began = time.monotonic()
        self.assertEqual(node.stop(), 0, node.words())
        self.assertLess(time.monotonic() - began, GIVEN_UP_AFTER_S)

    def test_new_node_stays_responsive_while_all_join_lookups_hang(self):
        node = self.node().start(DUCK_JOIN=self.NAMES, DUCK_LISTEN="127.0.0.1")
        self.until_asked(4)
        self.assert_says(node, "is waiting to join cluster")
        self.assert_answers([node], 3)
        self.assert_stops(node)

    def test_hanging_join_lookups_do_not_delay_an_election(self):
        goose, missing, *left = self.cluster(5, DUCK_LISTEN="127.0.0.1", DUCK_PROMISE=harness.LONG)
        missing.kill()  # The others look for it by resolving every name in --join.
        self.until_asked(16)
        os.kill(goose.pid(), signal.SIGKILL)
        heir = self.until_one_goose(left)
        self.assertEqual(heir.status()["cause_code"], "proof_of_death")
        self.assert_answers(left, 3)
        self.until_asked(2)
        self.assertTrue(heir.is_goose())
        for node in left:
            self.assert_stops(node)


if __name__ == "__main__":
    harness.main()
