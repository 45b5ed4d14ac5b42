"""Tests three hosts that share only a network. They create and join a cluster, change their
addresses, lose their disks and fail to resolve names.

usage: hosts.py PROGRAM; needs root
"""

import os
import pathlib
import shutil
import signal
import socket

from tests.faults.cluster import Host
from tests.support import harness, namespaces


class SecureHost(Host):
    """A host with a shared secret and its own /etc/hosts."""

    def __init__(self, folder, number, *more):
        super().__init__(folder, number, *more)
        self.hosts = pathlib.Path(folder, f"hosts-{number}")
        self.hosts.write_text("127.0.0.1 localhost\n", encoding="ascii")
        self.wrapper += ("unshare", "--mount", "sh", "-c",
                         f"mount --bind '{self.hosts}' /etc/hosts && exec \"$0\" \"$@\"")
        self.secret = pathlib.Path(folder, "secret")

    def start(self, *words, **variables):
        return super().start(*words, **{"DUCK_SECRET_FILE": self.secret} | variables)

    def command(self, *words):
        return super().command(*words, "--secret-file", self.secret)

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.data)


class HostsTest(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.nodes = [SecureHost(self.folder, number) for number in (1, 2, 3)]
        self.assertEqual(harness.call("secret", self.nodes[0].secret)[0], 0)

    def first_alone(self, **variables):
        """Starts the first host as the goose of a new single-node cluster."""
        first = self.nodes[0]
        env = harness.environment(DUCK_DATA=first.data, DUCK_PROMISE=harness.PROMISE)
        code, _, err = harness.call("init", "--listen", "0.0.0.0", "--secret-file", first.secret,
                                    "--advertise", variables.get("DUCK_ADVERTISE", first.address),
                                    env=env)
        self.assertEqual(code, 0, err)
        first.start(DUCK_LISTEN="0.0.0.0", **variables)
        harness.until("the first host is the goose", first.is_goose)
        return first

    def start_cluster(self, **variables):
        """Starts all hosts with the same settings, and waits until they are connected voters."""
        bootstrap = {"DUCK_JOIN": ",".join(it.address for it in self.nodes), "DUCK_EXPECT": 3}
        for host in self.nodes:
            host.start(**bootstrap | variables)
        self.until_voters(self.nodes, 3)

    def add_ipv6_address(self, host):
        address = f"fd00::{host.number}/64 dev net0"
        namespaces.do(f"ip -n {host.link} address add {address} nodad")
        self.addCleanup(namespaces.do, f"ip -n {host.link} address del {address}")

    def enable_sysctl(self, host, key):
        sysctl = f"nsenter --net=/run/netns/{host.link} sysctl -qw {key}"
        namespaces.do(f"{sysctl}=1")
        self.addCleanup(namespaces.do, f"{sysctl}=0")

    def addresses(self):
        """The addresses in the goose's member list."""
        goose = self.until_one_goose(self.nodes)
        return {it["address"] for it in goose.status()["members"]}

    def until_waits(self, host, *parts):
        harness.until(f"host {host.number} logs each of {list(parts)}", lambda: all(
               part in host.words() for part in parts))


class Hosts(HostsTest):
    def test_form_one_cluster_from_identical_settings_and_rejoin_after_disk_loss(self):
        hosts = self.nodes
        environment = {"DUCK_JOIN": ",".join(it.address for it in hosts), "DUCK_EXPECT": 3}
        for host in hosts:
            host.start(**environment)
        self.until_voters(hosts, 3)
        self.assertEqual([it.status()["address"] for it in hosts], [it.address for it in hosts])
        cluster = hosts[0].status()["cluster_id"]
        for lost in hosts:
            lost.lose_disk()
            lost.start(**environment)
            self.until_voters(hosts, 3)
        self.assertEqual({it.status()["cluster_id"] for it in hosts}, {cluster})

    def test_form_one_cluster_with_ip_nonlocal_bind(self):
        """Former keepalived users often have net.ipv4.ip_nonlocal_bind enabled."""
        for host in self.nodes:
            self.enable_sysctl(host, "net.ipv4.ip_nonlocal_bind")
        self.start_cluster()

    def test_form_one_cluster_if_each_host_resolves_its_own_name_to_loopback(self):
        """The Debian installer maps the machine's own name to 127.0.1.1 in /etc/hosts."""
        for host in self.nodes:
            host.hosts.write_text("127.0.0.1 localhost\n" + "".join(
                f"{'127.0.1.1' if it is host else it.ip} {it.link}\n" for it in self.nodes))
        join = ",".join(f"{it.link}:{it.port}" for it in self.nodes)
        self.start_cluster(DUCK_JOIN=join)
        self.assertEqual(self.addresses(), set(join.split(",")))

    def test_form_one_cluster_with_ipv6_only_hostnames(self):
        names = "".join(f"fd00::{it.number} {it.link}\n" for it in self.nodes)
        for host in self.nodes:
            self.add_ipv6_address(host)
            host.hosts.write_text("127.0.0.1 localhost\n" + names)
        join = ",".join(f"{it.link}:{it.port}" for it in self.nodes)
        self.start_cluster(DUCK_JOIN=join)

    def test_limit_the_tcp_segment_size_to_fit_through_tunnels(self):
        """Some tunnels silently drop packets of more than 1280 bytes."""
        host, fits = self.nodes[0], 1280
        with socket.create_server(("10.0.0.254", 0)) as listener:
            listener.settimeout(harness.LIMIT)
            host.start(DUCK_JOIN=f"10.0.0.254:{listener.getsockname()[1]}")
            dialled, _ = listener.accept()
        with dialled, socket.create_connection((host.ip, host.port), harness.LIMIT) as taken:
            for connection in dialled, taken:
                self.assertLess(connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG), fits)


class Joining(HostsTest):
    def test_node_with_only_duck_join_set_advertises_a_reachable_address(self):
        first = self.first_alone()
        for host in self.nodes[1:]:
            host.start(DUCK_JOIN=first.address)
        self.until_voters(self.nodes, 3)
        self.assertEqual(self.addresses(), {it.address for it in self.nodes})
        for host in self.nodes[1:]:  # A restarted node finds its cluster without DUCK_JOIN.
            host.kill()
            host.start()
            self.until_voters(self.nodes, 3)
        self.assertEqual(self.addresses(), {it.address for it in self.nodes})

    def test_node_without_a_secret_refuses_to_join_a_remote_host(self):
        host = self.nodes[1].start(DUCK_JOIN=self.nodes[0].address, DUCK_SECRET_FILE="")
        self.assert_ends(host, harness.CONFIGURATION, self.nodes[0].address,
                         "duckduckgoose secret ")

    def test_node_with_a_loopback_address_is_refused(self):
        first, second, third = self.nodes
        self.first_alone()
        second.start(DUCK_JOIN=first.address, DUCK_LISTEN="localhost")
        self.until_waits(second, "this node is listening on localhost", "add --listen ::")
        third.start(DUCK_JOIN=first.address, DUCK_ADVERTISE="localhost:4001")
        self.until_waits(third, "this node's address is localhost:4001", "add --advertise")
        self.assertEqual(first.status()["members"][1:], [])

    def test_is_refused_if_the_goose_advertises_a_loopback_address(self):
        first = self.first_alone(DUCK_ADVERTISE="localhost:4001")
        second = self.nodes[1].start(DUCK_JOIN=first.address)
        self.until_waits(second, "the peer's address is localhost:4001", "add --advertise")
        self.assertEqual(first.status()["members"][1:], [])

    def test_logs_why_no_cluster_forms_if_all_nodes_listen_on_loopback(self):
        join = ",".join(it.address for it in self.nodes)
        for host in self.nodes:
            host.start(DUCK_JOIN=join, DUCK_EXPECT=3, DUCK_LISTEN="localhost")
        for host in self.nodes:
            self.until_waits(host, "is waiting for all 3 nodes to create cluster",
                             "this node is listening on localhost, which other "
                             "machines cannot reach; add --listen ::")


class Asking(HostsTest):
    def test_status_all_names_the_machine_with_a_different_secret(self):
        self.start_cluster()
        first, _, odd = self.nodes
        odd.stop()
        odd.secret = pathlib.Path(self.folder, "other")
        self.assertEqual(harness.call("secret", odd.secret)[0], 0)
        odd.start()
        differs = "has a different shared secret from this machine"
        for asked, words in ((first, f"{odd.address} {differs}; copy the local secret"),
                             (odd, f"{differs}; copy that node's secret")):
            harness.until(f"the status says {words!r}", lambda: words in " ".join(  # noqa: B023
                   asked.command("status", "--all")[1].split()))  # noqa: B023


class Pages(HostsTest):
    def test_dns_rebinding_gives_a_web_page_only_read_access(self):
        first = self.first_alone()
        name = {"Host": f"elsewhere.example:{namespaces.PORT}", "Content_Type": "application/json"}
        page = name | {"Origin": f"http://elsewhere.example:{namespaces.PORT}"}
        self.assertEqual(harness.code_of(first, "GET", "/status", **name), 200)
        for target in "/status?hold=400", "/status?confirm=quorum":
            self.assertEqual(harness.code_of(first, "GET", target, **name), 421, target)
        self.assertEqual(harness.code_of(first, "POST", "/hold", '{"ms":400}', **page), 421)
        self.assertEqual(harness.code_of(first, "POST", "/hold", '{"ms":400}', **name), 403,
                         "expected 403 (no secret) for a non-browser client with an unknown Host")


class CutOff(HostsTest):
    def part(self, host, other):
        """Partitions two hosts by giving each a wrong MAC address for the other. All interfaces
        stay up.
        """
        for one, another in (host, other), (other, host):
            namespaces.do(f"ip -n {one.link} neighbour replace {another.ip} dev net0 "
                          "lladdr 02:00:00:00:00:01 nud permanent")
            self.addCleanup(namespaces.do, f"ip -n {one.link} neighbour del {another.ip} dev net0")

    def test_status_all_reports_a_broken_connection(self):
        self.start_cluster()
        goose = self.until_one_goose(self.nodes)
        duck, other = (it for it in self.nodes if it is not goose)

        def until_found(code):
            harness.until(f"`status --all` on a duck reports the finding {code}", lambda: (
                   f'"code":"{code}"' in other.command("status", "--all", "--json")[1]))

        self.part(duck, other)
        until_found("cut_off")
        self.part(duck, goose)
        until_found("disagrees")

    def test_duck_reports_no_goose_only_once_no_peer_can_reach_one(self):
        book = pathlib.Path(self.folder, "book")
        self.start_cluster(DUCK_ON_CHANGE=f'echo "${{DUCK_GOOSE:-none}}" >>{book}')
        goose = self.until_one_goose(self.nodes)
        duck, other = (it for it in self.nodes if it is not goose)
        self.part(duck, goose)
        self.until_waits(duck, "no goose for", f"{other.address} can still reach a goose")
        other.signal(signal.SIGSTOP)
        os.kill(other.pid(), signal.SIGSTOP)  # The goose now loses its quorum.
        harness.until("an on-change hook reports that there is no goose",
                      lambda: "none" in book.read_text().splitlines())
        for pid in other.pid(), other.process.pid:
            os.kill(pid, signal.SIGCONT)


class Removed(HostsTest):
    def test_node_logs_its_removal_when_restarted(self):
        first = self.first_alone()
        gone = self.nodes[1].start(DUCK_JOIN=first.address)
        harness.until("the second node sees a goose", lambda: (gone.status() or {}).get("goose"))
        self.assertEqual(first.command("remove", gone.address)[0], 0)
        gone.kill()
        gone.log.unlink()
        gone.start(DUCK_LISTEN="0.0.0.0")
        self.until_waits(gone, "this node was removed", "duckduckgoose reset")


class Addresses(HostsTest):
    def test_changed_address_is_propagated_to_the_cluster(self):
        first = self.first_alone()
        for host in self.nodes[1:]:
            host.start(DUCK_JOIN=first.address)
        self.until_voters(self.nodes, 3)
        moved = self.nodes[2]
        moved.kill()
        for what, ip in (("del", moved.ip), ("add", "10.0.0.33")):
            namespaces.do(f"ip -n {moved.link} address {what} {ip}/24 dev net0")
        self.addCleanup(namespaces.do, f"ip -n {moved.link} address add {moved.ip}/24 dev net0")
        self.addCleanup(namespaces.do, f"ip -n {moved.link} address del 10.0.0.33/24 dev net0")
        moved.be_at("10.0.0.33")
        moved.start()
        self.until_voters(self.nodes, 3)
        harness.until(f"the goose lists {moved.address}", lambda: moved.address in self.addresses())

    def test_host_without_name_resolution_can_join_and_reach_the_goose(self):
        """The host joins through a duck that knows the goose's address."""
        goose, duck, newcomer = self.nodes
        for host in (goose, duck):
            host.hosts.write_text("".join(f"{it.ip} {it.link}\n" for it in (goose, duck)))
        self.first_alone(DUCK_ADVERTISE=f"{goose.link}:4001")
        duck.start(DUCK_JOIN=f"{goose.link}:4001")
        harness.until("the duck sees a goose", lambda: (duck.status() or {}).get("goose"))
        newcomer.start(DUCK_JOIN=duck.address)
        harness.until("the newcomer sees a goose", lambda: (newcomer.status() or {}).get("goose"))
        code, out, err = newcomer.command("set", "promise", "900ms")
        self.assertEqual(code, 0, out + err)


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
