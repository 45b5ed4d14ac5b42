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
import random
import time

from tests.packaging import round_options

PARSER = round_options.parser(__doc__)
PARSER.add_argument("--services", default="db,group,oneshot", help="with commas between")
OPTIONS = round_options.parse(PARSER)

from tests.packaging import machines, takeover_faults, takeover_services, unit_faults  # noqa: E402
from tests.support import faults, harness, pages  # noqa: E402

# The takeover delay. The --on-duck hook gets a quarter of it, which leaves the database 2.5 s more
# than it needs to stop.
DELAY_S = 10
SERVICES = [it for it in takeover_services.SERVICES if it.name in OPTIONS.services.split(",")]
Result = collections.namedtuple("Result", "overlaps killed seconds")


class Rounds(machines.MachinesTest):
    def share(self, services, delay):
        self.follow(pages.section("install.md", "Set up three machines"))
        for it in self.machines.values():
            unit_faults.find_groups(it)
        self.watch = takeover_services.Watch(list(self.machines.values()), services)
        self.watch.start()
        self.on_each(takeover_services.set_up(services, delay))
        self.chance = random.Random(OPTIONS.seed)
        self.faults = takeover_faults.Faults(self.chance, self.watch, DELAY_S)
        self.until_well("the start")

    def is_well(self):
        time.sleep(0.2)  # Each check starts processes, so polling faster would keep a core busy.
        return (all(map(self.watch.home, self.watch.services))
                and self.machines["a"].call("duckduckgoose status --all")[0] == 0)

    def until_well(self, after):
        try:
            harness.until(f"all is well after {after}", self.is_well, takeover_faults.PATIENCE_S)
        except AssertionError:
            print(*self.on_each("systemctl list-jobs; duckduckgoose status --all || true"))
            raise

    def gather(self):
        """Moves all services to one machine, and returns that machine."""
        def is_gathered():
            victim = self.watch.home(self.watch.services[0])
            away = [it for it in self.watch.services if self.watch.home(it) is not victim]
            if victim:
                takeover_faults.at_once(lambda it: victim.call(
                    f"duckduckgoose handover --name {it.name} --to {victim.name}"), away)
            return self.is_well() and not away and victim
        return harness.until("one machine has all", is_gathered, takeover_faults.PATIENCE_S)

    def unfinished(self):
        """Counts, for each program, the starts that have no matching clean shutdown."""
        counts = collections.Counter()
        for line in (self.shared / "notes").read_text().splitlines():
            program, event, _ = line.split()
            counts[program] += 1 if event == "started" else -1
        return counts

    def play(self, fault):
        victim = self.gather()
        begun, seen, unfinished = time.time(), len(self.watch.overlaps), self.unfinished()
        getattr(self.faults, fault)(victim)
        self.until_well(f"{fault} on {victim.name}")
        result = Result(sorted({name for name, _ in self.watch.overlaps[seen:]}),
                        sorted(self.unfinished() - unfinished), time.time() - begun)
        print(f"{fault} on {victim.name}: well after {result.seconds:.1f} s, twice: "
              f"{result.overlaps}, killed: {result.killed}", flush=True)
        return result, begun

    def test_slow_stopping_services_never_run_on_two_machines(self):
        self.share(SERVICES, f"{DELAY_S}s")
        deck = faults.deck(self.chance, OPTIONS.faults.split(",") if OPTIONS.faults
                           else takeover_faults.NAMES)
        rows, wrong = collections.defaultdict(list), []
        for _ in range(OPTIONS.rounds):
            fault = next(deck)
            result, begun = self.play(fault)
            rows[fault].append(result)
            if result.overlaps or (result.killed and fault in takeover_faults.GENTLE):
                wrong.append((fault, result))
                print(*self.on_each(f"journalctl --since=@{begun - 1:.0f} -o short-precise"))
        print("| fault | rounds | overlaps | database killed | well after |",
              "|---|---|---|---|---|", sep="\n")
        for fault, results in sorted(rows.items()):
            print(f"| {fault.replace('_', ' ')} | {len(results)} "
                  f"| {sum(bool(it.overlaps) for it in results)} "
                  f"| {sum('database' in it.killed for it in results)} "
                  f"| {max(it.seconds for it in results):.0f} s |")
        print(f"{self.watch.looks} looks at all machines", flush=True)
        self.assertEqual(wrong, [])
        self.assertFalse(self.watch.overlaps[:1], "also between the rounds")

    def test_observer_detects_the_overlap_if_the_delay_is_too_short(self):
        self.share(SERVICES, "100ms")
        result, _ = self.play("cut_without_the_goose")
        names = [it.name for it in SERVICES]
        self.assertEqual("oneshot" in result.overlaps, "oneshot" in names)
        self.assertEqual("database" in result.killed, "db" in names)


if __name__ == "__main__":
    machines.main(Rounds)
