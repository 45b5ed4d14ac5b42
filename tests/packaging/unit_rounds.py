"""Does a service of systemd that belongs to a name ever run on two machines?

usage: unit_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]

Three machines with systemd (see machines.py) share Debian's nginx and PostgreSQL as UNIT=. Each
service has N rounds. In each of them one fault hits the machine that runs the service. The last
lines are a table. Exit code 1: a service ran on two machines, or a machine without the name has
something left of it.
"""

import argparse
import collections
import os
import pathlib
import random
import re
import signal
import sys
import threading
import time

PARSER = argparse.ArgumentParser(description=__doc__.splitlines()[0])
PARSER.add_argument("folder")
PARSER.add_argument("--rounds", type=int, default=50)
PARSER.add_argument("--seed", type=int, default=1)
PARSER.add_argument("--faults", help="names of faults, with commas between; else all")
OPTIONS = PARSER.parse_args()
sys.argv[1:] = [OPTIONS.folder]

from tests.packaging import machines  # noqa: E402
from tests.support import faults, harness, namespaces, pages  # noqa: E402

# The name, its unit, the folder of its control group, and the name of its processes.
Service = collections.namedtuple("Service", "name unit group process")
SERVICES = [
    Service("web", "nginx.service", "system.slice/nginx.service", "nginx"),
    Service("db", "postgresql@15-main.service",
            "system.slice/system-postgresql.slice/postgresql@15-main.service", "postgres")]
UNITS = " ".join(it.unit for it in SERVICES)
RUNNERS = " ".join(f"duckduckgoose@{it.name}" for it in SERVICES)
LEFT_S = 10  # A service may move, or start, while this looks at it.
PATIENCE_S = 120  # A machine where a service has failed three times gets it again after a minute.


class Watch(threading.Thread):
    """Looks at the processes of the services on all machines, again and again."""

    def __init__(self, all_machines):
        super().__init__(daemon=True)
        self.machines, self.overlaps, self.looks = all_machines, [], 0

    @staticmethod
    def processes(machine, service, wanted=None):
        """The living processes of a service on a machine, but not those that systemd prepares."""
        try:
            path = machine.groups_of_systemd / service.group / "cgroup.procs"
            found = set()
            for pid in path.read_text().split():
                _, name, fields = pathlib.Path(f"/proc/{pid}/stat").read_text().replace(
                    ")", "(").split("(", 2)
                if name == (wanted or service.process) and fields.split()[0] not in "ZX":
                    found.add(pid)
            return found
        except OSError:  # it ends just now
            return set()

    def places(self, service):
        """The machines on which the same process lived before and after a look at all others."""
        first, second = ([self.processes(it, service) for it in self.machines] for _ in range(2))
        return [it for it, a, b in zip(self.machines, first, second) if a & b]

    def run(self):
        while True:
            for service in SERVICES:
                found = self.places(service)
                if len(found) > 1:
                    self.overlaps.append((service.name, [it.name for it in found]))
            self.looks += 1
            time.sleep(0.005)


class Faults:
    """Each public method is one fault on the machine that runs the service."""

    def __init__(self, chance, all_machines):
        self._chance, self._machines = chance, all_machines

    def _wait(self, seconds):
        """It waits for no event: the fault should come at a random moment."""
        time.sleep(self._chance.random() * seconds)

    def _start_elsewhere(self, victim, service):
        for it in self._machines:
            if it is not victim:
                it.call(f"systemctl --no-block start {service.unit}")

    def _move(self, victim, service):
        """The service loses this machine, in one way or another."""
        ways = self.handover, self.link_cut, self.node_stopped
        self._chance.choice(ways)(victim, service)

    def handover(self, victim, service):
        victim.call(f"duckduckgoose handover --name {service.name}")

    def runner_killed(self, victim, service):
        victim.call(f"pkill --signal KILL --full 'ddg-runner run --name {service.name}'")

    def keeper_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL --kill-whom=main duckduckgoose@{service.name}")

    def runner_and_keeper_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL duckduckgoose@{service.name}")

    def node_killed(self, victim, _):
        victim.call("systemctl kill --signal=KILL duckduckgoose")

    def node_stopped(self, victim, _):
        victim.call("pkill --signal STOP ddg-node")
        self._wait(5)
        victim.call("pkill --signal CONT ddg-node")

    def link_cut(self, victim, _):
        namespaces.do(f"ip link set {victim.link} down")
        self._wait(5)
        namespaces.do(f"ip link set {victim.link} up")

    def service_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL {service.unit}")

    def service_restarted(self, victim, service):
        victim.call(f"systemctl --no-block restart {service.unit}")
        self._wait(0.3)
        self._move(victim, service)

    def jobs_everywhere(self, victim, service):
        self._start_elsewhere(victim, service)
        self._move(victim, service)
        self._start_elsewhere(None, service)

    def systemd_hangs(self, victim, service):
        os.kill(victim.first_process(), signal.SIGSTOP)
        self._wait(2)
        self._move(victim, service)
        self._wait(5)
        os.kill(victim.first_process(), signal.SIGCONT)

    def systemd_hangs_in_a_start(self, victim, service):
        """It has been told that the name is here, and goes on when the name is elsewhere."""
        def is_asking():
            """The question takes a few milliseconds, so this may miss it."""
            victim.call(f"systemctl --no-block restart {service.unit}")
            end = time.monotonic() + 2
            while time.monotonic() < end:
                if Watch.processes(victim, service, "duckduckgoose"):
                    return True
            return False
        harness.until("systemd asks", is_asking)
        os.kill(victim.first_process(), signal.SIGSTOP)
        self.handover(victim, service)
        os.kill(victim.first_process(), signal.SIGCONT)

    def late_job(self, victim, service):
        """systemd reads the job when the service is on another machine."""
        os.kill(victim.first_process(), signal.SIGSTOP)
        victim.call(f"timeout 1 systemctl --no-block restart {service.unit}")
        self._move(victim, service)
        os.kill(victim.first_process(), signal.SIGCONT)

    def reboot(self, victim, _):
        victim.cut_power()
        self._wait(3)
        victim.start()
        victim.until_up()
        find_groups(victim)


def find_groups(machine):
    mounted = next(it for it in machines.GROUPS if (it / "cgroup.controllers").exists())
    line = next(it for it in pathlib.Path(f"/proc/{machine.first_process()}/cgroup").read_text()
                .splitlines() if it.startswith("0::"))
    machine.groups_of_systemd = mounted / line.removeprefix("0::/").removesuffix("/init.scope")


class Rounds(machines.MachinesTest):
    programs = "nginx", "postgresql"  # They stay enabled, so each boot tries to start them.

    def setUp(self):
        super().setUp()
        self.follow(pages.section("install.md", "Three machines"))
        for it in self.machines.values():
            find_groups(it)
            for service in SERVICES:
                it.run(f"echo UNIT={service.unit} >/etc/duckduckgoose/names.d/{service.name}")
            it.run(f"systemctl enable --now {RUNNERS}")
        self.watch = Watch(list(self.machines.values()))
        self.watch.start()

    def settle(self, after):
        """Waits until all is well. Returns what is left on machines without the name."""
        try:
            harness.until("all is well", self.is_settled, PATIENCE_S)
        except AssertionError:
            print(f"not well after {after}", *self.on_each(
                f"systemctl --no-pager --full status {UNITS} {RUNNERS} || true; "
                "systemctl list-jobs; duckduckgoose status"), sep="\n")
            raise
        end = time.monotonic() + LEFT_S
        while (left := self.leftovers()) and time.monotonic() < end:
            pass
        return left

    def leftovers(self):
        """What the machines without a name have of its service."""
        return [f"{service.unit} is {state} on {machine.name}"
                for service in SERVICES for machine in self.machines.values()
                if machine not in self.watch.places(service)
                for state in [machine.call(f"systemctl is-active {service.unit}")[1].strip()]
                if state not in ("inactive", "failed")]

    def is_settled(self):
        """All machines can take each service, and one has it."""
        known = self.machines["a"].call("duckduckgoose status")[1]
        return ("3 of 3 voters" in known
                and all(re.search(f"(?m)^ *{it.name} .* 3$", known) for it in SERVICES)
                and all(len(self.watch.places(it)) == 1 for it in SERVICES))

    def test_never_run_on_two_machines(self):
        chance = random.Random(OPTIONS.seed)
        all_faults = Faults(chance, list(self.machines.values()))
        names = OPTIONS.faults.split(",") if OPTIONS.faults else [
            it for it in vars(Faults) if not it.startswith("_")]
        rows = collections.defaultdict(lambda: [0, 0, 0])
        deck = faults.deck(chance, names)
        self.settle("the start")
        for number in range(OPTIONS.rounds * len(SERVICES)):
            service, fault = SERVICES[number % len(SERVICES)], next(deck)
            # That of a killed runner has only ended when its next runner has killed it.
            victim, *_ = harness.until("it runs", lambda it=service: self.watch.places(it),
                                       PATIENCE_S)
            begun, before = time.time(), len(self.watch.overlaps)
            getattr(all_faults, fault)(victim, service)
            left = self.settle(f"{number} {fault} of {service.name} on {victim.name}")
            overlaps = self.watch.overlaps[before:]
            for column, value in enumerate((1, bool(overlaps), bool(left))):
                rows[fault][column] += value
            print(f"{number} {fault} of {service.name} on {victim.name}: "
                  f"{time.time() - begun:.1f} s {overlaps[:3]} {left}", flush=True)
            if overlaps or left:
                print("\n".join(self.on_each(f"journalctl --since=@{begun:.0f} -o short-precise")))
        print("| fault | rounds | overlaps | left behind |", "|---|---|---|---|", sep="\n")
        for fault, row in sorted(rows.items()):
            print(f"| {fault.replace('_', ' ')} |", " | ".join(map(str, row)), "|")
        print(f"{self.watch.looks} looks at all machines")
        self.on_each(f"systemctl stop {RUNNERS}")
        self.assertFalse(any(self.watch.places(it) for it in SERVICES), "nothing is left")
        self.assertEqual(self.watch.overlaps, [], "also between the rounds")
        self.assertFalse([it for it in rows.values() if it[2]], "something was left behind")


if __name__ == "__main__":
    machines.main(Rounds)
