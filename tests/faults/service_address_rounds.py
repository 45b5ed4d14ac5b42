"""Cuts off the active machine of a service with a virtual IP, and checks for split brain.

usage: service_address_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--earlier PROGRAM];
       needs root

Three hosts each have a node and a runner. In each round the active machine fails, and in half of
the rounds it is also the goose. Most faults come within seconds of another event (PRELUDES). With
--earlier, some nodes and runners run an older build. The output lists the downtimes. The exit code
is 1 if two commands overlapped, if two hosts answered the same packet, or if no host took over.
"""

import argparse
import collections
import itertools
import os
import random
import shutil
import signal
import statistics
import sys
import time

from tests.faults import commands
from tests.faults.address_rounds import ADDRESSES, ROUNDS_OF_ONE
from tests.faults.cluster import Cluster, Host, restart_exited, three_hosts
from tests.support import faults, harness, namespaces, processes, scratch, vip_probe

NAME = "web"
PROMISE_MS = 1000
# Killing all processes leaves the virtual IP in the kernel of a host that is still connected.
FAILURES = ("power cut", "partition") * 2 + ("all processes killed",)
PRELUDES = ("idle time", "a handover of the goose", "a voter restart", "the previous fault")
PRELUDE_S = 2  # The longest time from a handover or a restart to the fault.
IDLE_S = 3


class ServiceCluster(Cluster):
    def __init__(self, folder: str, chance: random.Random, options: argparse.Namespace) -> None:
        super().__init__(folder, PROMISE_MS)
        self.folder, self.chance = folder, chance
        self.commands = commands.Commands(folder, options.worker)
        self.commands.be("ignores_term")  # The command then runs until its lease expires.
        self.runners = three_hosts(folder, PROMISE_MS, "runner", [
            "run", "--name", NAME, "--vip", ",".join(f"{it}@net0" for it in ADDRESSES),
            "--stop-timeout", "200ms", "--", *self.commands.words])
        if options.earlier:
            for group in self.hosts, self.runners:
                for it in chance.sample(group, chance.choice((1, 2))):
                    it.program = options.earlier
        self.bootstrap()
        self.watch = vip_probe.Watch(ADDRESSES)

    def active(self) -> Host | None:
        """The host that responds on the virtual IPs, or None if several or none do."""
        return next((it for it in self.hosts if self.watch.now() == {frozenset([it.number])}), None)

    def goose(self) -> Host | None:
        return next((it for it in self.hosts if it.is_goose()), None)

    def place(self, on_goose: bool) -> tuple[Host, Host]:
        """Repairs the cluster and moves the service. Returns the active host and the goose."""
        def placed() -> tuple[Host, Host] | None:
            restart_exited(self.hosts + self.runners)
            time.sleep(0.1)  # Polling faster would keep a core busy.
            active, goose = self.active(), self.goose()
            if not (active and goose and self.is_whole()):
                return None
            if (active is goose) == on_goose:
                return active, goose
            to = self.chance.choice([it for it in self.hosts if (it is goose) == on_goose])
            goose.command("handover", "--name", NAME, "--to", to.address)
            return None
        return harness.until("the service is in place", placed, faults.PATIENCE_S)

    def prepare(self, prelude: str, on_goose: bool) -> Host | None:
        """Runs the prelude and returns the victim, or None if the roles have changed meanwhile."""
        if prelude == "a handover of the goose":
            active, goose = self.place(not on_goose and self.chance.random() < 0.5)
            others = [it for it in self.hosts if it not in (active, goose)]
            to = active if on_goose else self.chance.choice(others)
            if goose.command("handover", "--to", to.address)[0] != 0:
                return None
            time.sleep(self.chance.uniform(0, PRELUDE_S))
        elif prelude == "a voter restart":
            _, goose = self.place(on_goose)
            voter = self.chance.choice([it for it in self.hosts if it is not goose])
            voter.kill()
            voter.start()
            time.sleep(self.chance.uniform(0, PRELUDE_S))
        else:
            self.place(on_goose)
            time.sleep(self.chance.random() + (IDLE_S if prelude == "idle time" else 0))
        active = self.active()
        return active if active and active.is_goose() == on_goose else None

    def fail(self, victim: Host, fault: str) -> float:
        """Returns the seconds until another host has the virtual IPs, and reconnects `victim`."""
        pids = list(processes.inside("net", f"/run/netns/{victim.link}"))
        token = self.commands.owners()[-1][0]
        if fault != "all processes killed":
            change = "master away" if fault == "partition" else "down"
            namespaces.do(f"ip link set {victim.link} {change}")
        begin = time.monotonic()
        if fault != "partition":
            processes.kill_at_once(pids)
        harness.until("another host takes over", lambda: self.active() not in (None, victim),
                      faults.PATIENCE_S)
        downtime_s = time.monotonic() - begin
        harness.until("its command runs", lambda: self.commands.owners()[-1][0] > token,
                      faults.PATIENCE_S)
        time.sleep(self.chance.random())
        if fault == "power cut":
            self.wipe(victim)
        namespaces.do(f"ip link set {victim.link} master net0 up")
        return downtime_s

    @staticmethod
    def wipe(host: Host) -> None:
        """Removes what a reboot would: addresses, firewall rules and the runner's markers."""
        for it in ADDRESSES:
            namespaces.do(f"ip -n {host.link} address flush dev net0 to {it}")
        namespaces.do(f"nsenter --net=/run/netns/{host.link} nft flush ruleset")
        shutil.rmtree(f"/run/duckduckgoose-names/{NAME}/{host.port}", ignore_errors=True)

    def violations(self, since: float) -> list[str]:
        self.commands.read()
        return [*map(str, self.commands.contradictions()), *self.watch.doubles(since)]

    def print_logs(self) -> None:
        for it in self.hosts + self.runners:
            print(f"--- {it.log.name}, {it.program}\n{it.words()[-4000:]}")

    def end(self) -> None:
        self.watch.end()
        processes.kill_all(lambda: processes.marked(self.folder))
        for it in self.hosts + self.runners:
            it.wait()
        for host in self.hosts:
            self.wipe(host)


def play(options: argparse.Namespace) -> int:
    """Runs all rounds and prints the table. Returns the number of rounds with a violation."""
    chance = random.Random(options.seed)
    cases = faults.deck(chance, list(itertools.product(FAILURES, (True, False))))
    preludes = faults.deck(chance, PRELUDES)
    downtimes = collections.defaultdict(list)
    wrong = 0
    for first in range(0, options.rounds, ROUNDS_OF_ONE):
        with scratch.folder() as folder:
            cluster = ServiceCluster(folder, chance, options)
            try:
                for number in range(first, min(first + ROUNDS_OF_ONE, options.rounds)):
                    (fault, on_goose), prelude = next(cases), next(preludes)
                    begin = time.monotonic()
                    victim = harness.until(prelude, lambda: cluster.prepare(prelude, on_goose),
                                           faults.PATIENCE_S)
                    downtimes[fault, on_goose].append(cluster.fail(victim, fault))
                    found = cluster.violations(begin)
                    print(f"round {number}, {fault}, {'goose' if on_goose else 'duck'}, after "
                          f"{prelude}: {downtimes[fault, on_goose][-1]:.2f} s", *found, sep="\n",
                          file=sys.stderr)
                    if found:
                        wrong += 1
                        cluster.print_logs()
            except AssertionError:
                cluster.print_logs()
                raise
            finally:
                cluster.end()
    print("| fault | the active machine was | rounds | median downtime | worst |\n"
          "|---|---|---|---|---|")
    for (fault, on_goose), times in sorted(downtimes.items()):
        print(f"| {fault} | {'the goose' if on_goose else 'a duck'} | {len(times)} | "
              f"{statistics.median(times):.2f} s | {max(times):.2f} s |")
    print(f"service addresses: {options.rounds} rounds from seed {options.seed}, {wrong} wrong")
    return wrong


def main() -> int:
    parser = harness.parser(__doc__)
    parser.add_argument("worker", type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--earlier", type=os.path.abspath)
    options = parser.parse_args()
    namespaces.enter()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Stops the nodes and runners, too.
    return 1 if play(options) else 0


if __name__ == "__main__":
    sys.exit(main())
