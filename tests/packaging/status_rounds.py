"""Checks that `status --all` is never green while a service runs twice or not at all.

usage: status_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]

Three machines with systemd (see machines.py) run two services: Debian's nginx with a virtual IP,
and a plain command. Each round injects one fault from status_faults.py and repairs it. An
independent observer looks for the processes and sends requests to the virtual IP, while another
thread runs `status --all` repeatedly. The output ends with a summary table.

The exit code is 1 if the status was green although the observer had seen a service run twice or not
at all for 5 s, or if it was not green 90 s after a repair.
"""

import argparse
import collections
import contextlib
import pathlib
import random
import sys
import threading
import time
import urllib.request

PARSER = argparse.ArgumentParser(description=__doc__.splitlines()[0])
PARSER.add_argument("folder")
PARSER.add_argument("--rounds", type=int, default=100)
PARSER.add_argument("--seed", type=int, default=1)
PARSER.add_argument("--faults", help="names of faults, with commas between; else all")
OPTIONS = PARSER.parse_args()
sys.argv[1:] = [OPTIONS.folder]

from tests.packaging import machines, status_faults  # noqa: E402
from tests.support import faults, harness, pages  # noqa: E402

NOTICE_S, REPAIR_S = 5, 90
Answer = collections.namedtuple("Answer", "asked answered is_green text")


class Observer(threading.Thread):
    """Records the periods in which a service runs twice or not at all."""

    def __init__(self, all_machines):
        super().__init__(daemon=True)
        self.machines, self.spans, self.lasting = all_machines, [], {}

    def places(self, program):
        """Returns the machines that are running a process with this name."""
        found = []
        for machine in self.machines:
            with contextlib.suppress(OSError):
                its_proc = pathlib.Path("/proc", str(machine.first_process()), "root", "proc")
                for it in its_proc.iterdir():
                    with contextlib.suppress(OSError):
                        if it.name.isdigit() and (it / "comm").read_text() == program + "\n":
                            found.append(machine)
                            break
        return found

    @staticmethod
    def is_served():
        try:
            with urllib.request.urlopen(f"http://{status_faults.ADDRESS}/", timeout=0.3):
                return True
        except OSError:
            return False

    def run(self):
        while True:
            before = time.monotonic()
            counts = {it: len(self.places(it)) for it in ("nginx", "mailer")}
            wrong = {f"{it} {'twice' if n else 'nowhere'}" for it, n in counts.items() if n != 1}
            if not self.is_served():
                wrong.add("no answer at the address")
            now = time.monotonic()
            for what in wrong - self.lasting.keys():
                self.spans.append([what, now, now])
            self.lasting = {it[0]: it for it in self.spans if it[0] in wrong}
            for span in self.lasting.values():
                span[2] = max(span[1], before)
            time.sleep(0.1)


class Operator(threading.Thread):
    """Runs `status --all` on each machine in turn, continuously."""

    def __init__(self, all_machines):
        super().__init__(daemon=True)
        self.machines, self.answers = all_machines, []

    def ask(self, machine):
        asked = time.monotonic()
        code, text = machine.call("duckduckgoose status --all")
        self.answers.append(Answer(asked, time.monotonic(), code == 0, text))
        return self.answers[-1]

    def run(self):
        while True:
            for machine in self.machines:
                with contextlib.suppress(OSError):  # The test has finished.
                    self.ask(machine)
                time.sleep(0.4)


class Rounds(machines.MachinesTest):
    programs = "nginx", "postgresql"  # Reuses the cached Debian root of unit_rounds.py.

    def setUp(self):
        super().setUp()
        self.follow(pages.section("install.md", "Set up three machines"))
        self.on_each(status_faults.SET_UP)
        self.observer = Observer(list(self.machines.values()))
        self.operator = Operator(list(self.machines.values()))
        self.observer.start()
        self.operator.start()

    def is_well(self):
        time.sleep(0.5)
        return not self.observer.lasting and all(
            self.operator.ask(it).is_green for it in self.machines.values())

    def until_well(self):
        """Waits for healthy services and a green status. Returns the seconds taken, or None."""
        begun = time.monotonic()
        try:
            harness.until("all is green", self.is_well, REPAIR_S)
        except AssertionError:
            print(*self.observer.lasting, self.operator.answers[-1].text, sep="\n")
            return None
        return time.monotonic() - begun

    def false_greens(self, since):
        return [(what, it.text) for it in self.operator.answers if it.is_green and it.asked > since
                for what, begun, ended in self.observer.spans
                if begun + NOTICE_S < it.asked and it.answered < ended]

    def play(self, all_faults, name):
        """Runs one round, and returns its row for the summary table."""
        begun = time.monotonic()
        fault = getattr(all_faults, name)()
        expected = next(fault)
        is_told = True
        if expected is not None:
            code, text = all_faults.a_healthy_machine().call("duckduckgoose status --all")
            is_told = (code == 0) == (expected == status_faults.GREEN) and expected in " ".join(
                text.split())
            if not is_told:
                print(f"expected {expected!r}:\n{text}")
        next(fault, None)
        took = self.until_well()
        wrong = self.false_greens(begun)
        longest = max((end - start for _, start, end in self.observer.spans if start > begun),
                      default=0)
        print(f"{name}: wrong for {longest:.1f} s, green after {took or -1:.1f} s", *wrong[:1],
              flush=True)
        return longest, len(wrong) + (not is_told), took

    def test_status_is_green_only_when_all_services_are_healthy(self):
        chance = random.Random(OPTIONS.seed)
        all_faults = status_faults.Faults(chance, list(self.machines.values()), self.observer)
        deck = faults.deck(chance, OPTIONS.faults.split(",") if OPTIONS.faults
                           else status_faults.NAMES)
        self.assertIsNotNone(self.until_well())
        rows = collections.defaultdict(list)
        for _ in range(OPTIONS.rounds):
            name = next(deck)
            rows[name].append(self.play(all_faults, name))
        print("| fault | rounds | longest twice or nowhere | false answers | green after |",
              "|---|---|---|---|---|", sep="\n")
        for name, results in sorted(rows.items()):
            spans, wrong, times = zip(*results)
            green = "never" if None in times else f"{max(times):.0f} s"
            print(f"| {name.replace('_', ' ')} | {len(results)} | {max(spans):.1f} s "
                  f"| {sum(wrong)} | {green} |")
        print(f"{len(self.operator.answers)} answers of status --all")
        self.assertFalse([name for name, results in rows.items()
                          if any(wrong or took is None for _, wrong, took in results)])


if __name__ == "__main__":
    machines.main(Rounds)
