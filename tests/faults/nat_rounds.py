"""Runs "Two machines and a witness" through NAT, with a service and a virtual IP, under faults.

usage: nat_rounds.py PROGRAM WORKER --behind witness|pair [--rounds N] [--seed N]
       [--promise-ms N] [--delay-ms N] [--away-s N]; needs root

The nodes start in a random order. The first rounds inject each fault once, and the rest pick them
at random. With --away-s, the last round cuts off the witness for that long. The test fails if the
service overlaps, if a fault of the witness or the router interrupts it, or if `status --all` is
wrong on any machine.
"""

import argparse
import concurrent.futures
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import time
from typing import Any

from tests.faults import nat
from tests.faults.cluster import Host, restart_exited
from tests.faults.service_address_rounds import ServiceCluster
from tests.support import faults, harness, namespaces, processes, scratch

# The HARMLESS faults must not interrupt the service.
HARMLESS = ("table_lost", "witness_killed", "address_changed", "uplink_down", "witness_reinstalled")
ALL_FAULTS = (*HARMLESS, "pair_separated", "power_cut", "partition", "table_lost_and_power_cut",
              "cold_start")
# These findings are ignored, because a busy test machine or the uplink's delay can cause them.
SLOWNESS = {"busy", "slow_disk", "slow_answers", "short_lease"}
WITH_NAMES = 'mount --bind "$0" /etc/hosts && mount --bind /dev/null /etc/resolv.conf && exec "$@"'


def hosts_file(behind: str, number: int) -> str:
    """The host's /etc/hosts. A witness on the public side cannot resolve its own name."""
    known = {"localhost": "127.0.0.1", "a": "10.0.0.1", "b": "10.0.0.2"}
    if behind == "pair" and number != 3:
        known["c"] = nat.WITNESS_IP
    if behind == "witness" and number == 3:
        known["c"] = "127.0.1.1"
    return "".join(f"{ip} {name}\n" for name, ip in known.items())


class NatCluster(ServiceCluster):
    def __init__(self, folder: str, chance: random.Random, options: argparse.Namespace) -> None:
        self.options = options
        self.router = nat.Nat(options.behind, options.delay_ms / 1000)
        super().__init__(folder, chance, options)
        self.witness = self.hosts[2]

    def bootstrap(self, **variables: object) -> None:
        """Starts the nodes with the settings from the manual."""
        secret = pathlib.Path(self.folder, "secret")
        assert harness.call("secret", secret)[0] == 0
        del self.runners[2]
        for it in self.runners:  # The IPv6 virtual IP is in fd00::/64.
            namespaces.do(f"ip -n {it.link} address add fd00::{it.number}/64 dev net0 nodad")
        for host in self.hosts:
            names = pathlib.Path(self.folder, f"hosts-{host.number}")
            names.write_text(hosts_file(self.options.behind, host.number))
            host.wrapper += ("unshare", "--mount", "sh", "-c", WITH_NAMES, str(names))
            host.variables = {"DUCK_JOIN": "a:4001,b:4002,c:4003", "DUCK_EXPECT": 3,
                              "DUCK_WITNESS": "yes" if host.number == 3 else "no",
                              "DUCK_SECRET_FILE": secret,
                              "DUCK_PROMISE": f"{self.options.promise_ms}ms"}
        self.start_in_any_order()

    def start_in_any_order(self) -> None:
        for host in self.chance.sample(self.hosts, 3):
            host.start()
            time.sleep(self.chance.uniform(0, 2))

    @staticmethod
    def ask(host: Host, *words: str) -> dict[str, Any]:
        """What `status --json` prints on the host."""
        variables = harness.environment(DUCK_PORT=host.port, DUCK_DATA=host.data, **host.variables)
        done = subprocess.run([*host.wrapper, host.program, "status", "--json", *words],
                              env=variables, capture_output=True, timeout=harness.LIMIT)
        answer: dict[str, Any] = json.loads(done.stdout or "{}")
        return answer

    def is_whole(self) -> bool:
        ids = set()
        for host in self.hosts:
            status = self.ask(host)
            if not status.get("goose") or status.get("voters_connected") != 3:
                return False
            ids.add(status["cluster_id"])
        assert len(ids) == 1, f"there are several clusters: {ids}"
        return True

    def repair(self) -> Host:
        """Waits for three voters, an active machine and a spare. Returns the active machine."""
        def repaired() -> Host | None:
            restart_exited(self.hosts + self.runners)
            time.sleep(0.3)  # Each poll starts several processes.
            if not self.is_whole():
                return None
            names = harness.ClusterTest.ask(self.hosts[0], "/names")["names"]
            has_spare = any(it.get("waiting") for it in names)
            return self.active() if has_spare and self.commands.owners() else None
        active: Host = harness.until("the cluster is whole", repaired, faults.PATIENCE_S)
        return active

    def expect_findings(self, hosts: list[Host], expected: set[str]) -> None:
        def expect_on(host: Host) -> None:
            deadline = time.monotonic() + faults.PATIENCE_S
            while True:
                findings = self.ask(host, "--all")["findings"]
                if {it["code"] for it in findings} - SLOWNESS == expected:
                    return
                assert time.monotonic() < deadline, f"host {host.number} reports {findings}"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(expect_on, hosts))

    def links_of_witness(self) -> set[str]:
        """The addresses and ports of the connections between the witness's node and the pair."""
        lines = subprocess.check_output(
            [*self.witness.wrapper, "ss", "-Htn", "state", "established",
             "dst 10.0.0.0/24 or dst 192.168.1.0/24"], text=True).splitlines()
        return {" ".join(line.split()[2:]) for line in lines}

    def until_links_are_replaced(self, old: set[str]) -> None:
        assert old
        harness.until("the witness drops its half-open connections",
                      lambda: not old & self.links_of_witness(), faults.PATIENCE_S)

    def table_lost(self, _active: Host) -> None:
        old = self.links_of_witness()
        self.router.forget(is_strict=self.chance.random() < 0.5)
        self.until_links_are_replaced(old)

    def address_changed(self, _active: Host) -> None:
        old = self.links_of_witness()
        self.router.change_address()
        self.until_links_are_replaced(old)

    def uplink_down(self, _active: Host, seconds: float = 0) -> None:
        self.router.uplink.is_up = False
        time.sleep(seconds or self.chance.uniform(0, 5))
        self.router.uplink.is_up = True

    def witness_killed(self, _active: Host) -> None:
        self.witness.kill()
        self.expect_findings(self.hosts[:2], {"unreachable"})

    def witness_reinstalled(self, _active: Host) -> None:
        self.witness.kill()
        shutil.rmtree(self.witness.data)

    def pair_separated(self, _active: Host) -> None:
        """Host a cannot send to b, but both can still reach the witness."""
        namespaces.do("ip -n duck1 route add blackhole 10.0.0.2")

        def is_reported() -> bool:
            findings = self.ask(self.witness, "--all")["findings"]
            return any(it["code"] in ("cut_off", "disagrees") for it in findings)
        harness.until("the witness reports the lost connection", is_reported, faults.PATIENCE_S)
        namespaces.do("ip -n duck1 route delete blackhole 10.0.0.2")

    def power_cut(self, active: Host) -> None:
        self.fail(active, "power cut")

    def partition(self, active: Host) -> None:
        self.fail(active, "partition")

    def table_lost_and_power_cut(self, active: Host) -> None:
        self.router.forget(is_strict=True)
        self.fail(active, "power cut")

    def cold_start(self, _active: Host) -> None:
        processes.kill_at_once([pid for it in self.hosts
                                for pid in processes.inside("net", f"/run/netns/{it.link}")])
        for it in self.hosts + self.runners:
            it.wait()
        for host in self.hosts:
            self.wipe(host)
        self.router.change_address()
        self.start_in_any_order()

    def play(self, fault: str, *arguments: float) -> None:
        begin = time.monotonic()
        active = self.repair()
        owners = self.commands.owners()
        getattr(self, fault)(active, *arguments)
        self.repair()
        assert not (found := self.violations(begin)), found
        if fault in HARMLESS:
            assert self.commands.owners() == owners, f"{fault} interrupted the service"
        print(f"{fault}: {time.monotonic() - begin:.1f} s", file=sys.stderr)


def play(cluster: NatCluster, options: argparse.Namespace) -> None:
    cluster.repair()
    cluster.expect_findings(cluster.hosts, set())
    relayed = f"/peers/{cluster.ask(cluster.witness)['id']}/status?node=a:4001"
    assert harness.code_of(cluster.hosts[0], "GET", relayed) == 403, "a stranger used the relay"
    deck = itertools.chain(ALL_FAULTS, faults.deck(cluster.chance, ALL_FAULTS))
    for fault in itertools.islice(deck, options.rounds):
        cluster.play(fault)
    if options.away_s:
        cluster.play("uplink_down", options.away_s)
    cluster.expect_findings(cluster.hosts, set())


def main() -> None:
    parser = harness.parser(__doc__)
    parser.add_argument("worker", type=os.path.abspath)
    parser.add_argument("--behind", choices=("witness", "pair"), required=True)
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--promise-ms", type=int, default=1000)
    parser.add_argument("--delay-ms", type=int, default=50, help="in each direction")
    parser.add_argument("--away-s", type=int, default=0)
    parser.set_defaults(earlier=None)
    options = parser.parse_args()
    namespaces.enter(4)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Stops the nodes and runners, too.
    with scratch.folder() as folder:
        cluster = NatCluster(folder, random.Random(options.seed), options)
        try:
            play(cluster, options)
        except AssertionError:
            cluster.print_logs()
            raise
        finally:
            cluster.end()
    print(f"{options.behind} behind NAT: {options.rounds} rounds from seed {options.seed}, 0 wrong")


if __name__ == "__main__":
    main()
