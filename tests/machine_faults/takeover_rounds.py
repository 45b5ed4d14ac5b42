"""Checks that a service that is slow to stop never runs on two machines.

usage: takeover_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]
                          [--services NAME,...]

Three machines with systemd (see machines.py) run three services with DUCK_TAKEOVER_DELAY: a
database that takes 5 s to stop, a group of two units, and a oneshot unit whose container takes 3 s.
Each round moves all three to one machine and injects a fault from takeover_faults.py there. An
independent observer watches the processes. The output ends with a summary table.

The exit code is 1 if a service ran on two machines or did not recover, or if a partition or a
handover killed a program before it had finished shutting down.

A second test sets a delay that is too short for the container, and expects the observer to see the
container on two machines.
"""

import collections
import time

from tests.machine_faults import takeover_faults, takeover_services
from tests.packaging import machines, observers
from tests.support import driver, faults

# The takeover delay. The --on-duck hook gets a quarter of it, which leaves the database 2.5 s more
# than it needs to stop.
DELAY_S = 10


class TakeoverRounds(machines.Rounds):
    fault_names = faults.names(takeover_faults.Faults)
    columns = {"overlaps": sum, "database killed": sum, "well after": driver.longest}
    delay = f"{DELAY_S}s"

    @classmethod
    def clusters(cls, session):
        return [cls(session), DelayTooShort(session)]

    def setUp(self):
        super().setUp()
        self.services = [it for it in takeover_services.SERVICES
                         if it.name in self.options.services]
        # `cache` on a and `shop` on b at the same time is also an overlap.
        self.scanner = self.observe(observers.Scanner(
            self.machines.values(), {it.name: "|".join(it.programs) for it in self.services}))
        self.on_each(takeover_services.set_up(self.services, self.delay))
        self.faults = takeover_faults.Faults(self.chance, self.scanner.machines, self.services,
                                             DELAY_S)

    def home(self, service):
        return takeover_services.home(service, self.machines.values())

    def is_settled(self):
        time.sleep(0.2)  # Each check starts processes, so polling faster would keep a core busy.
        return (all(self.home(it) in self.scanner.places(it.name) for it in self.services)
                and self.machines["a"].is_healthy())

    def gather(self):
        """Moves all services to one machine, and returns that machine."""
        def is_gathered():
            victim = self.home(self.services[0])
            away = [it for it in self.services if self.home(it) is not victim]
            if victim:
                takeover_faults.at_once(lambda it: victim.call(
                    f"duckduckgoose handover --name {it.name} --to {victim.name}"), away)
            return self.is_settled() and not away and victim
        return self.until("one machine runs all services and the cluster is healthy", is_gathered)

    def unfinished(self):
        """Counts, for each program, the starts that have no matching clean shutdown."""
        counts = collections.Counter()
        for line in (self.shared / "notes").read_text().splitlines():
            program, event, _ = line.split()
            counts[program] += 1 if event == "started" else -1
        return counts

    def inject(self, fault):
        victim = self.gather()
        self.began, self.unfinished_before = time.monotonic(), self.unfinished()
        getattr(self.faults, fault)(victim)
        return f"on {victim.name}"

    def killed(self):
        return sorted(self.unfinished() - self.unfinished_before)

    def check(self, fault):
        problems, killed = self.violations(), self.killed()
        self.record(fault, bool(problems), "database" in killed, time.monotonic() - self.began)
        if killed and fault in takeover_faults.GENTLE:
            problems.append(f"expected a clean shutdown, but {killed} were killed")
        return problems


class DelayTooShort(TakeoverRounds):
    delay = "100ms"

    def schedule(self):
        return ["cut_without_the_goose"]

    def check(self, _fault):
        self.scanner.stop()
        twice, killed = {it.service for it in self.violations()}, self.killed()
        self.assertEqual("oneshot" in twice, "oneshot" in self.options.services,
                         f"expected the short delay to make oneshot overlap; overlaps: {[*twice]}")
        self.assertEqual("database" in killed, "db" in self.options.services,
                         f"expected the short delay to get the database killed; killed: {killed}")
        return []


if __name__ == "__main__":
    parser = driver.parser(__doc__, rounds=50, choose_faults=True)
    parser.add_argument("--services", type=driver.comma_separated, default="db,group,oneshot")
    options = parser.parse_args()
    machines.prepare(TakeoverRounds)
    driver.main("takeover", TakeoverRounds, options)
