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
import pathlib
import signal
import time

from tests.faults import commands, runs
from tests.faults.cluster import Cluster, Host, three_hosts
from tests.support import driver, faults, harness, namespaces, processes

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

    HELPERS = ("all", "services", "is_settled", "stop")

    def __init__(self, rounds: driver.Rounds) -> None:
        self._rounds, self._chance = rounds, rounds.chance
        self._cluster = Cluster(rounds.folder, 1000 * PROMISE_S)
        self._nodes = self._cluster.hosts
        self._services = self._make_services(rounds.folder, rounds.options)
        first, *others = self._nodes
        env = harness.environment(DUCK_PORT=first.port, DUCK_DATA=first.data, **first.variables)
        code, _, error = harness.call("init", env=env)
        assert code == 0, error
        for node in others:
            node.variables["DUCK_JOIN"] = first.address
        for process in self.all():
            process.start()

    def _make_services(self, folder: str, options: argparse.Namespace) -> list[Service]:
        contain = ["--contain", options.contain] if options.contain else []
        return [Service(folder, name, options.worker, contain) for name in NAMES[:options.names]]

    def all(self) -> list[Host]:
        return self._nodes + [it for service in self._services for it in service.runners]

    def services(self) -> list[Service]:
        return self._services

    def is_settled(self) -> bool:
        return self._cluster.is_whole() and all(it.commands.pids() for it in self._services)

    def _victim(self, process: Host) -> Host:
        self._rounds.victims.add(process)
        return process

    def _runner(self) -> Host:
        """Picks a runner as the victim, usually one that is running its command."""
        service = self._chance.choice(self._services)
        has_it = service.holder() if self._chance.random() < 0.8 else None
        return self._victim(has_it or self._chance.choice(service.runners))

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

    def _kill(self, victim: Host, pid: int | None) -> None:
        """Waits for the exit, which the next round would otherwise take for an unplanned one."""
        if pid:
            processes.send(pid, signal.SIGKILL)
            self._rounds.until(f"the keeper of {victim.log} exits", lambda: not victim.runs())

    def command_killed(self) -> None:
        for pid in self._chance.choice(self._services).commands.pids()[:1]:
            processes.send(pid, signal.SIGKILL)

    def runner_killed(self) -> None:
        victim = self._runner()
        self._kill(victim, victim.pid())

    def runner_keeper_killed(self) -> None:
        victim = self._runner()
        self._kill(victim, victim.keeper())

    def runner_and_keeper_killed(self) -> None:
        """The node must kill the command's processes, unless the kernel does."""
        victim = self._runner()
        held = [(it.commands, it.commands.newest) for it in self._services if it.holder() is victim]
        victim.kill()
        # Restarting the runner any sooner would kill a surviving command before it could overlap.
        for log, token in held:
            self._rounds.until(f"a command starts with a token higher than {token}",
                               lambda: log.owners()[-1][0] > token)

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
        harness.call("handover", "--name", service.name, "--no-verify", "--node", node.address)

    def goose_handed_over(self) -> None:
        harness.call("handover", "--node", self._node().address)

    def node_killed(self) -> None:
        victim = self._victim(self._node())
        self._kill(victim, victim.pid())
        self._wait(2)

    def node_and_keeper_killed(self) -> None:
        self._victim(self._node()).kill()
        self._wait(3)

    def node_stopped(self) -> None:
        self._stop_for_a_while(self._victim(self._node()).pid())

    def node_terminated(self) -> None:
        victim = self._victim(self._node())
        processes.send(victim.keeper(), signal.SIGTERM)
        victim.wait(faults.PATIENCE_S)
        self._wait(2)

    def link_cut(self) -> None:
        link = self._node().link
        namespaces.do(f"ip link set {link} down")
        self._wait(5)
        namespaces.do(f"ip link set {link} up")

    def _kill_host(self, link: str) -> None:
        """Kills all processes of a host simultaneously, as in a power cut."""
        processes.kill_at_once(list(processes.inside("net", f"/run/netns/{link}")))
        for process in self.all():
            if process.link == link:
                self._victim(process).wait(faults.PATIENCE_S)

    def host_died(self) -> None:
        self._kill_host(self._node().link)
        self._wait(4)

    def stop(self) -> None:
        """Stops everything as an operator would, the runners first."""
        for process in reversed(self.all()):
            if process.runs():
                processes.send(process.keeper(), signal.SIGTERM)


class NameRounds(driver.Rounds):
    fault_names = [it for it in faults.names(Hosts) if it not in Hosts.HELPERS]

    def make_hosts(self) -> Hosts:
        return Hosts(self)

    def setUp(self) -> None:
        super().setUp()
        self.hosts = self.make_hosts()
        self.nodes = self.hosts.all()
        self.commands = {it.name: self.observe(it.commands) for it in self.hosts.services()}

    def is_settled(self) -> bool:
        return self.hosts.is_settled()

    def inject(self, fault: str) -> str:
        behaviour = self.chance.choice(BEHAVIOURS)
        for it in self.commands.values():
            it.be(behaviour)
        getattr(self.hosts, fault)()
        return f"with the next behaviour {behaviour}"

    def check(self, _fault: str) -> list[str]:
        return [f"{name}: {problem}" for name, it in self.commands.items()
                for problem in it.kill_leaks() + it.new_violations()]

    def finish(self) -> None:
        self.hosts.stop()
        self.until_nothing_is_left()
        self.totals.update(services=len(self.commands),
                           starts=sum(it.starts for it in self.commands.values()))


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker", rounds=50, choose_faults=True)
    parser.add_argument("--names", type=int, default=len(NAMES))
    parser.add_argument("--contain", choices=runs.LEVELS)
    namespaces.enter()
    driver.main("names", NameRounds, parser.parse_args())
