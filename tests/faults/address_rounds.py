"""Checks that two machines never respond on the goose's virtual IP, and measures its downtime.

usage: address_rounds.py PROGRAM [--rounds N] [--seed N] [--busy N] [--late SECONDS]
                         [--earlier PROGRAM] [--faults NAME,...]; needs root

Three hosts share an IPv4 and an IPv6 virtual IP. Each round injects a fault, usually on the host
that has them. --busy starts N processes that spin on the CPU. With --earlier, one or two hosts run
that binary. The output ends with a table. The exit code is 1 if two hosts responded at the same
time, or if no host responded for longer than the promise plus --late.
"""

import os
import subprocess
import time

from tests.faults.cluster import Cluster, Host
from tests.support import driver, faults, namespaces, vip_probe

ADDRESSES = ("10.0.0.100", "fd00::100")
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


class AddressRounds(driver.Rounds):
    fault_names = faults.names(AddressFaults)
    rounds_per_cluster = 20  # Each cluster picks a promise at random.
    columns = {"no answer for at most": driver.longest, "rounds with two answers": sum}

    def setUp(self) -> None:
        super().setUp()
        for _ in range(self.options.busy):
            spinner = self.enterContext(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
            self.addCleanup(spinner.kill)
        self.promise_ms = self.chance.choice(self.options.promises)
        self.faults = AddressFaults(self, self.promise_ms / 1000)
        self.system = Cluster(self.folder, self.promise_ms)
        self.nodes = self.system.hosts
        count = self.chance.choice((1, 2)) if self.options.earlier else 0
        self.earlier = self.chance.sample((1, 2, 3), count)
        for host in self.nodes:
            self.faults.rules_flushed(host)  # Discard the last cluster's rules.
            if host.number in self.earlier:
                host.program = self.options.earlier
        self.system.bootstrap(DUCK_VIP=",".join(f"{it}@net0" for it in ADDRESSES))
        self.probe = self.observe(vip_probe.Probe(ADDRESSES))

    def holder(self) -> Host | None:
        return self.probe.holder(self.nodes)

    def is_settled(self) -> bool:
        return self.system.is_whole() and (holder := self.holder()) and holder.is_goose()

    def until_held(self) -> Host:
        return self.until("exactly one host responds on the VIPs", self.holder, self.probe.now)

    def inject(self, fault: str) -> str:
        holder = self.until_held()
        victim = holder if self.chance.random() < 0.9 else self.chance.choice(self.nodes)
        if fault in ("both_killed_at_once", "both_stopped"):
            # Losing both the node and the keeper right after a firewall flush is a known
            # limitation; see docs/internals/safety.md.
            self.until(f"host {victim.number} has its firewall rules or is not the goose",
                       lambda: not victim.is_goose() or has_rules(victim))
        self.victims.add(victim)
        getattr(self.faults, fault)(victim)
        if self.chance.random() < 0.7:  # Usually, leave the node down for a while.
            self.until_held()
            time.sleep(self.chance.random() * ALONE_S)
        return f"on host {victim.number}, promise {self.promise_ms} ms, earlier {self.earlier}"

    def check(self, fault: str) -> list[str]:
        problems = self.violations()
        silent_s = max((seconds for _, seconds, machines in self.probe.spans(self.began)
                        if not machines), default=0)
        self.record(f"{fault}, promise {self.promise_ms} ms", silent_s, bool(problems))
        if silent_s > (limit_s := self.promise_ms / 1000 + self.options.late):
            problems.append(f"expected at most {limit_s} s of VIP downtime, got {silent_s:.2f} s")
        return problems


if __name__ == "__main__":
    parser = driver.parser(__doc__, rounds=50, choose_faults=True)
    parser.add_argument("--promises", type=driver.numbers, default=[250, 1000], help="milliseconds")
    parser.add_argument("--busy", type=int, default=0)
    parser.add_argument("--late", type=float, default=0.35)
    parser.add_argument("--earlier", type=os.path.abspath)
    namespaces.enter()
    driver.main("addresses", AddressRounds, parser.parse_args())
