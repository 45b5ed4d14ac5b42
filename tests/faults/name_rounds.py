"""Checks that a service never runs two commands at the same time.

usage: name_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--names N] [--contain LEVEL]
                      [--faults NAME,...]

Three hosts in network namespaces each run a node, and a runner for each service. In each round, a
command, runner, node or whole host is killed, frozen, handed over or partitioned. Every process of
a command logs its token and the time to a file for its service. The exit code is 1 if commands with
different tokens overlapped, if two hosts had the same token, if a process was left behind, or if a
service did not come back. Needs root.
"""

import argparse
import os
import pathlib
import random
import signal
import sys
import time
from collections.abc import Callable

from tests.faults import commands, runs
from tests.faults.cluster import Cluster, Host, restart_exited, three_hosts
from tests.support import faults, harness, namespaces, processes, scratch

PROMISE_S = 1
BEHAVIOURS = ("plain", "ignores_term", "forks", "daemonizes", "new_group", "executes")
NAMES = ("mail", "web", "report", "backup", "search", "billing", "clock", "sync")


class Service:
    """A service with a runner on each host, and the log of its commands."""

    def __init__(self, folder: str, name: str, worker: str, contain: list[str]) -> None:
        own = pathlib.Path(folder, name)
        own.mkdir()
        self.name = name
        self.commands = commands.Commands(own, worker)
        words = ["run", "--name", name, *contain, "--stop-timeout", "200ms", "--",
                 *self.commands.words]
        self.runners = three_hosts(own, 1000 * PROMISE_S, "runner", words)
        for runner in self.runners:
            runner.child_name = "ddg-runner"

    def holder(self) -> Host | None:
        """The runner whose command has the newest token."""
        for pid in self.commands.pids()[:1]:
            for runner in self.runners:
                ours = {runner.keeper(), *processes.children(runner.keeper() or 0)}
                if processes.stat(pid) and int(processes.stat(pid)[1]) in ours:
                    return runner
        return None


class Hosts:
    """Each public method is one fault, except for the HELPERS."""

    HELPERS = ("all", "services", "is_settled", "words", "stop")

    def __init__(self, folder: str, options: argparse.Namespace, chance: random.Random) -> None:
        self._chance = chance
        self._cluster = Cluster(folder, 1000 * PROMISE_S)
        self._nodes = self._cluster.hosts
        self._services = self._make_services(folder, options)
        first, *others = self._nodes
        env = harness.environment(DUCK_PORT=first.port, DUCK_DATA=first.data, **first.variables)
        code, _, error = harness.call("init", env=env)
        assert code == 0, error
        for node in others:
            node.variables["DUCK_JOIN"] = first.address
        for node in self._nodes:
            node.start()
        self.is_claimed = True
        self._level = options.contain

    def _make_services(self, folder: str, options: argparse.Namespace) -> list[Service]:
        contain = ["--contain", options.contain] if options.contain else []
        return [Service(folder, name, options.worker, contain) for name in NAMES[:options.names]]

    def all(self) -> list[Host]:
        return self._nodes + [it for service in self._services for it in service.runners]

    def services(self) -> list[Service]:
        return self._services

    def is_settled(self) -> bool:
        restart_exited(self.all())
        return self._cluster.is_whole() and all(it.commands.pids() for it in self._services)

    def _runner(self) -> Host:
        """Picks a runner, usually one that is running its command."""
        service = self._chance.choice(self._services)
        has_it = service.holder() if self._chance.random() < 0.8 else None
        return has_it or self._chance.choice(service.runners)

    def _node(self) -> Host:
        geese = [node for node in self._nodes if node.is_goose()]
        return geese[0] if geese and self._chance.random() < 0.5 else self._chance.choice(
            self._nodes)

    def _wait(self, promises: float) -> None:
        time.sleep(self._chance.random() * promises * PROMISE_S)

    def _stop_for_a_while(self, *pids: int | None) -> None:
        for pid in pids:
            processes.send(pid, signal.SIGSTOP)
        self._wait(4)
        for pid in pids:
            processes.send(pid, signal.SIGCONT)

    def command_killed(self) -> None:
        for pid in self._chance.choice(self._services).commands.pids()[:1]:
            processes.send(pid, signal.SIGKILL)

    def runner_killed(self) -> None:
        processes.send(self._runner().pid(), signal.SIGKILL)

    def runner_keeper_killed(self) -> None:
        processes.send(self._runner().keeper(), signal.SIGKILL)

    def runner_and_keeper_killed(self) -> None:
        """The kernel kills the command only at the containment levels in KERNEL_KILLS."""
        self.is_claimed = self._level in runs.KERNEL_KILLS
        self._runner().kill()

    def runner_stopped(self) -> None:
        self._stop_for_a_while(self._runner().pid())

    def runner_keeper_stopped(self) -> None:
        self._stop_for_a_while(self._runner().keeper())

    def runner_terminated(self) -> None:
        victim = self._runner()
        processes.send(victim.keeper(), signal.SIGTERM)
        victim.wait(faults.PATIENCE_S)

    def name_handed_over(self) -> None:
        service, node = self._chance.choice(self._services), self._chance.choice(self._nodes)
        harness.call("handover", "--name", service.name, "--node", node.address)

    def goose_handed_over(self) -> None:
        harness.call("handover", "--node", self._node().address)

    def node_killed(self) -> None:
        processes.send(self._node().pid(), signal.SIGKILL)
        self._wait(2)

    def node_and_keeper_killed(self) -> None:
        self._node().kill()
        self._wait(3)

    def node_stopped(self) -> None:
        self._stop_for_a_while(self._node().pid())

    def node_terminated(self) -> None:
        victim = self._node()
        processes.send(victim.keeper(), signal.SIGTERM)
        victim.wait(faults.PATIENCE_S)
        self._wait(2)

    def link_cut(self) -> None:
        link = self._node().link
        namespaces.do(f"ip link set {link} down")
        self._wait(5)
        namespaces.do(f"ip link set {link} up")

    def host_died(self) -> None:
        """Kills all processes of a host simultaneously, as in a power cut."""
        link = self._node().link
        processes.kill_at_once(list(processes.inside("net", f"/run/netns/{link}")))
        for process in self.all():
            if process.link == link:
                process.wait(faults.PATIENCE_S)
        self._wait(4)

    def words(self) -> str:
        return "\n".join(f"--- {it.log}\n{it.words()[-3000:]}" for it in self.all()
                         if it.log.exists())

    def stop(self) -> None:
        """Stops everything as an operator would, the runners first."""
        for process in reversed(self.all()):
            if process.runs():
                processes.send(process.keeper(), signal.SIGTERM)


def play_one(hosts: Hosts, fault: str, word: str) -> list[str]:
    """Injects one fault and returns the violations found."""
    for service in hosts.services():
        service.commands.be(word)
    hosts.is_claimed = True
    getattr(hosts, fault)()
    harness.until("each name has a command", hosts.is_settled, faults.PATIENCE_S)
    wrong = []
    for service in hosts.services():
        outlived = service.commands.outlived()
        found = [str(it) for it in service.commands.contradictions()]
        found += [f"left behind: {pid} of token {token}" for pid, token in outlived.items()]
        wrong += [f"{service.name}: {it}" for it in found]
        service.commands.kill_up_to(service.commands.newest - 1)
    return wrong


def play(options: argparse.Namespace, folder: str) -> int:
    """Runs all rounds. Returns the number of violations of documented guarantees."""
    chance = random.Random(options.seed)
    hosts = Hosts(folder, options, chance)
    all_faults = [it for it in faults.names(Hosts) if it not in Hosts.HELPERS]
    deck = faults.deck(chance, options.faults.split(",") if options.faults else all_faults)
    wrong = 0
    try:
        harness.until("each name has a command", hosts.is_settled, faults.PATIENCE_S)
        for number, fault in zip(range(options.rounds), deck):
            word = chance.choice(BEHAVIOURS)
            found = play_one(hosts, fault, word)
            for it in found:
                print(f"round {number}, {fault}, {word}"
                      f"{'' if hosts.is_claimed else ' (not claimed)'}: {it}", flush=True)
            wrong += len(found) if hosts.is_claimed else 0
            if found and hosts.is_claimed:
                print(hosts.words())
        hosts.stop()
        harness.until("nothing is left", lambda: not any(processes.marked(folder)))
    except AssertionError:
        print(hosts.words())
        raise
    starts = sum(it.commands.starts for it in hosts.services())
    print(f"names: {options.rounds} rounds from seed {options.seed} with {options.names} names, "
          f"{starts} starts, {wrong} wrong")
    return wrong


def play_as_told(parser: argparse.ArgumentParser,
                 play_all: Callable[[argparse.Namespace, str], int]) -> int:
    """Parses the common options and runs `play_all` in namespaces. Returns the exit code."""
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--faults", help="methods of Hosts, with commas between; else all")
    options = parser.parse_args()
    namespaces.enter()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill child processes.
    with scratch.folder() as folder:
        try:
            return 1 if play_all(options, folder) else 0
        finally:
            processes.kill_all(lambda: processes.marked(folder))


def main() -> int:
    parser = harness.parser(__doc__)
    parser.add_argument("worker", type=os.path.abspath)
    parser.add_argument("--names", type=int, default=len(NAMES))
    parser.add_argument("--contain", choices=("pidns", "cgroup", "pid1", "sweep"))
    return play_as_told(parser, play)


if __name__ == "__main__":
    sys.exit(main())
