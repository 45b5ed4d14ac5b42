"""Checks that a systemd unit managed with UNIT= never runs on two machines.

usage: unit_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]

Three machines with systemd (see machines.py) run Debian's nginx and PostgreSQL as services. Each
service gets N rounds, and each round injects one fault into its active machine. The output ends
with a summary table. The exit code is 1 if a service ran on two machines, or if its unit was not
fully stopped on a spare.
"""

import collections
import random
import re
import time

from tests.packaging import round_options

OPTIONS = round_options.parse(round_options.parser(__doc__))

from tests.packaging import machines  # noqa: E402
from tests.packaging.unit_faults import Faults, Service, Watch, find_groups  # noqa: E402
from tests.support import faults, harness, pages  # noqa: E402

SERVICES = [
    Service("web", "nginx.service", "system.slice/nginx.service", "nginx"),
    Service("db", "postgresql@15-main.service",
            "system.slice/system-postgresql.slice/postgresql@15-main.service", "postgres")]
UNITS = " ".join(it.unit for it in SERVICES)
RUNNERS = " ".join(f"duckduckgoose@{it.name}" for it in SERVICES)
LEFT_S = 10  # How long a spare's unit can take to stop, because a service might still be moving.
PATIENCE_S = 120  # After three failures on a machine, a service is retried there a minute later.


class Rounds(machines.MachinesTest):
    programs = "nginx", "postgresql"  # Their units stay enabled, so each boot tries to start them.

    def setUp(self):
        super().setUp()
        self.follow(pages.section("install.md", "Set up three machines"))
        for it in self.machines.values():
            find_groups(it)
            for service in SERVICES:
                it.run(f"echo UNIT={service.unit} >/etc/duckduckgoose/names.d/{service.name}")
            it.run(f"systemctl enable --now {RUNNERS}")
        self.watch = Watch(list(self.machines.values()), SERVICES)
        self.watch.start()

    def settle(self, after):
        """Waits until the cluster is healthy. Returns the units that are not stopped on spares."""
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
        """Describes each unit that is neither inactive nor failed on a spare."""
        return [f"{service.unit} is {state} on {machine.name}"
                for service in SERVICES for machine in self.machines.values()
                if machine not in self.watch.places(service)
                for state in [machine.call(f"systemctl is-active {service.unit}")[1].strip()]
                if state not in ("inactive", "failed")]

    def is_settled(self):
        """True if each service runs on exactly one machine, and all three are able to run it."""
        known = self.machines["a"].call("duckduckgoose status")[1]
        return ("3 of 3 voters" in known
                and all(re.search(f"(?m)^ *{it.name} .* 3$", known) for it in SERVICES)
                and all(len(self.watch.places(it)) == 1 for it in SERVICES))

    def test_units_never_run_on_two_machines(self):
        chance = random.Random(OPTIONS.seed)
        all_faults = Faults(chance, list(self.machines.values()))
        names = OPTIONS.faults.split(",") if OPTIONS.faults else [
            it for it in vars(Faults) if not it.startswith("_")]
        rows = collections.defaultdict(lambda: [0, 0, 0])
        deck = faults.deck(chance, names)
        self.settle("the start")
        for number in range(OPTIONS.rounds * len(SERVICES)):
            service, fault = SERVICES[number % len(SERVICES)], next(deck)
            # If a runner was killed, its unit keeps running until the next runner kills it.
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
