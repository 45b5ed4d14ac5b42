"""Checks that two machines never respond on the goose's virtual IP, and measures its downtime.

usage: address_rounds.py PROGRAM [--rounds N] [--seed N] [--busy N] [--late SECONDS]
                         [--earlier PROGRAM] [--faults NAME,...]; needs root

Three hosts share an IPv4 and an IPv6 virtual IP. Each round injects a fault, usually on the host
that has them. --busy starts N processes that spin on the CPU. With --earlier, one or two hosts run
an older build. The output ends with a table. The exit code is 1 if two hosts responded at the same
time, or if no host responded for longer than the promise plus --late.
"""

import argparse
import collections
import os
import random
import signal
import subprocess
import sys
import time

from tests.faults.cluster import Cluster, Host, restart_exited
from tests.support import faults, harness, namespaces, scratch, vip_probe

ADDRESSES = ("10.0.0.100", "fd00::100")
ROUNDS_OF_ONE = 20  # Rounds per cluster. Each new cluster picks a promise at random.
ALONE_S = 3  # The longest extra delay before a host's node is restarted.


def has_rules(host: Host) -> bool:
    tables = subprocess.check_output(
        ["nsenter", f"--net=/run/netns/{host.link}", "nft", "list", "tables"], text=True)
    return all(it.replace(":", "_") in tables for it in ADDRESSES)


class AddressFaults(faults.Faults):
    def parted(self, victim: Host) -> None:
        """Partitions the host from the other hosts. Its clients can still reach it."""
        namespaces.do(f"ip link set {victim.link} master away")
        self._wait(4)
        namespaces.do(f"ip link set {victim.link} master net0")

    def cable_cut(self, victim: Host) -> None:
        namespaces.do(f"ip link set {victim.link} down")
        self._wait(4)
        namespaces.do(f"ip link set {victim.link} up")

    def power_cut(self, victim: Host) -> None:
        namespaces.do(f"ip link set {victim.link} down")
        victim.kill()
        self._wait(4)
        # A machine that loses power also loses its addresses.
        for it in ADDRESSES:
            namespaces.do(f"ip -n {victim.link} address flush dev net0 to {it}")
        namespaces.do(f"ip link set {victim.link} up")

    def rules_flushed(self, victim: Host) -> None:
        """Simulates a firewall reload. The next fault usually hits the same host."""
        namespaces.do(f"nsenter --net=/run/netns/{victim.link} nft flush ruleset")


class VipCluster(Cluster):
    def __init__(self, folder: str, chance: random.Random, promise_ms: int,
                 earlier: str | None) -> None:
        super().__init__(folder, promise_ms)
        self.faults = AddressFaults(chance, self.promise_ms / 1000)
        self.earlier = set(chance.sample((1, 2, 3), chance.choice((1, 2)))) if earlier else set()
        for host in self.hosts:
            if host.number in self.earlier:
                host.program = earlier
        self.bootstrap(DUCK_VIP=",".join(f"{it}@net0" for it in ADDRESSES))
        self.watch = vip_probe.Watch(ADDRESSES)

    def holder(self) -> Host | None:
        """The host that responds on the virtual IPs, or None if several or none do."""
        return next((it for it in self.hosts if self.watch.now() == {frozenset([it.number])}), None)

    def is_settled(self) -> bool:
        restart_exited(self.hosts)
        is_whole, holder = self.is_whole(), self.holder()
        return is_whole and holder is not None and holder.is_goose()

    def until_settled(self) -> None:
        harness.until("three voters, and the goose alone answers", self.is_settled,
                      faults.PATIENCE_S)

    def play(self, fault: str, chance: random.Random) -> tuple[float, list[str]]:
        """Injects a fault. Returns the longest downtime in seconds, and any duplicate responses."""
        begin = time.monotonic()
        holder = harness.until("a host answers", self.holder, faults.PATIENCE_S)
        victim = holder if chance.random() < 0.9 else chance.choice(self.hosts)
        if fault in ("both_killed_at_once", "both_stopped") and victim.number not in self.earlier:
            # Losing both the node and the keeper right after a firewall flush is a known
            # limitation; see docs/safety.md.
            harness.until("the goose has its firewall rules",
                          lambda: not victim.is_goose() or has_rules(victim), faults.PATIENCE_S)
        getattr(self.faults, fault)(victim)
        if chance.random() < 0.7:  # Usually, leave the node down for a while.
            harness.until("a host answers", self.holder, faults.PATIENCE_S)
            time.sleep(chance.random() * ALONE_S)
        self.until_settled()
        silent_s = max((seconds for _, seconds, machines in self.watch.spans(begin)
                        if not machines), default=0)
        return silent_s, self.watch.doubles(begin)

    def end(self) -> None:
        self.watch.end()
        super().end()
        for host in self.hosts:
            self.faults.rules_flushed(host)  # An older binary would not clean up these rules.


def play(options: argparse.Namespace) -> int:
    """Runs all rounds and prints the table. Returns the number of failed rounds."""
    chance = random.Random(options.seed)
    deck = faults.deck(chance, options.faults.split(",") if options.faults
                       else faults.names(AddressFaults))
    rows = collections.defaultdict(list)
    wrong = 0
    for first in range(0, options.rounds, ROUNDS_OF_ONE):
        with scratch.folder() as folder:
            promise_ms = chance.choice([int(it) for it in options.promises.split(",")])
            cluster = VipCluster(folder, chance, promise_ms, options.earlier)
            try:
                cluster.until_settled()
                for number, fault in zip(range(first, min(first + ROUNDS_OF_ONE, options.rounds)),
                                         deck):
                    silent_s, doubles = cluster.play(fault, chance)
                    is_late = silent_s > cluster.promise_ms / 1000 + options.late
                    rows[fault, cluster.promise_ms].append((silent_s, bool(doubles)))
                    wrong += bool(doubles) or is_late
                    for it in doubles + [f"no answer for {silent_s:.2f} s"] * is_late:
                        print(f"round {number}, {fault}, promise {cluster.promise_ms} ms, earlier "
                              f"{sorted(cluster.earlier)}: {it}", flush=True)
            except AssertionError:
                cluster.print_logs()
                raise
            finally:
                cluster.end()
    print("| fault | promise | rounds | no answer for at most | rounds with two answers |\n"
          "|---|---|---|---|---|")
    for (fault, promise_ms), found in sorted(rows.items()):
        print(f"| {fault.replace('_', ' ')} | {promise_ms} ms | {len(found)} | "
              f"{max(it for it, _ in found):.2f} s | {sum(it for _, it in found)} |")
    print(f"addresses: {options.rounds} rounds from seed {options.seed}, {wrong} wrong")
    return wrong


def main() -> int:
    parser = harness.parser(__doc__)
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--promises", default="250,1000", help="milliseconds")
    parser.add_argument("--busy", type=int, default=0)
    parser.add_argument("--late", type=float, default=0.35)
    parser.add_argument("--earlier", type=os.path.abspath)
    parser.add_argument("--faults", help="methods of AddressFaults, with commas between; else all")
    options = parser.parse_args()
    namespaces.enter()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill child processes.
    busy = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(options.busy)]
    try:
        return 1 if play(options) else 0
    finally:
        for it in busy:
            it.kill()


if __name__ == "__main__":
    sys.exit(main())
