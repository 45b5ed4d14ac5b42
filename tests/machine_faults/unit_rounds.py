"""Checks that a systemd unit managed with UNIT= never runs on two machines.

usage: unit_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]

Three machines with systemd (see machines.py) run Debian's nginx and PostgreSQL as services. Each
service gets N rounds, and each round injects one fault into its active machine. The output ends
with a summary table. The exit code is 1 if a service ran on two machines, or if its unit was not
fully stopped on a spare.
"""

import itertools
import re
import time

from tests.machine_faults.unit_faults import Faults, Service
from tests.packaging import machines, observers
from tests.support import driver, faults

SERVICES = [Service("web", "nginx.service", "nginx"),
            Service("db", "postgresql@15-main.service", "postgres")]
RUNNERS = " ".join(f"duckduckgoose@{it.name}" for it in SERVICES)
LEFT_S = 10  # How long a spare's unit can take to stop, because a service might still be moving.


class UnitRounds(machines.Rounds):
    programs = "nginx", "postgresql"  # Their units stay enabled, so each boot tries to start them.
    fault_names = faults.names(Faults)
    columns = {"overlaps": sum, "left behind": sum}

    def setUp(self):
        super().setUp()
        for it in self.machines.values():
            for service in SERVICES:
                it.run(f"echo UNIT={service.unit} >/etc/duckduckgoose/names.d/{service.name}")
            it.run(f"systemctl enable --now {RUNNERS}")
        self.scanner = self.observe(
            observers.Scanner(self.machines.values(), {it.name: it.process for it in SERVICES}))
        self.faults = Faults(self.chance, self.scanner.machines)
        self.services = itertools.cycle(SERVICES)

    def leftovers(self):
        """Describes each unit that is neither inactive nor failed on a spare."""
        return [f"expected {service.unit} to stop on {machine.name}, but it is {state}"
                for service in SERVICES for machine in self.machines.values()
                if machine not in self.scanner.places(service.name)
                for state in [machine.call(f"systemctl is-active {service.unit}")[1].strip()]
                if state not in ("inactive", "failed")]

    def is_settled(self):
        """True if each service runs on exactly one machine, and all three are able to run it."""
        known = self.machines["a"].call("duckduckgoose status")[1]
        return ("3 of 3 voters" in known
                and all(re.search(f"(?m)^ *{it.name} .* 3$", known) for it in SERVICES)
                and all(len(self.scanner.places(it.name)) == 1 for it in SERVICES))

    def schedule(self):
        return itertools.islice(self.session.deck, self.options.rounds * len(SERVICES))

    def inject(self, fault):
        service = next(self.services)
        # If a runner was killed, its unit keeps running until the next runner kills it.
        victim, *_ = self.until(f"a process of {service.unit} is running",
                                lambda: self.scanner.places(service.name))
        getattr(self.faults, fault)(victim, service)
        return f"for {service.name} on {victim.name}"

    def check(self, fault):
        end = time.monotonic() + LEFT_S
        while (left := self.leftovers()) and time.monotonic() < end:
            pass
        overlaps = self.violations()
        self.record(fault, bool(overlaps), bool(left))
        return left + overlaps

    def finish(self):
        self.on_each(f"systemctl stop {RUNNERS}")
        self.assertEqual([it.name for it in SERVICES if self.scanner.places(it.name)], [],
                         "expected all services to stop with their runners")
        self.totals.update(scans=self.scanner.looks)


if __name__ == "__main__":
    options = driver.parser(__doc__, rounds=50, choose_faults=True).parse_args()
    machines.prepare(UnitRounds)
    driver.main("units", UnitRounds, options)
