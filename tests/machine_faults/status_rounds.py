"""Checks that `status --all` is never green while a service runs twice or not at all.

usage: status_rounds.py FOLDER-OF-THE-PACKAGE [--rounds N] [--seed N] [--faults NAME,...]

Three machines with systemd (see machines.py) run two services: Debian's nginx with a virtual IP,
and a plain command. Each round injects one fault from status_faults.py and repairs it. An
independent observer looks for the processes and sends requests to the virtual IP, while another
thread runs `status --all` repeatedly. The output ends with a summary table.

The exit code is 1 if the status was green although the observer had seen a service run twice or not
at all for 5 s, or if it was not green 90 s after a repair.
"""

import collections
import itertools
import time
import urllib.request

from tests.machine_faults import status_faults
from tests.packaging import machines, observers
from tests.support import driver
from tests.support.observer import Observer

NOTICE_S, REPAIR_S = 5, 90
Answer = collections.namedtuple("Answer", "asked answered is_green text")


class Outages(observers.Scanner):
    """Records the periods in which a service runs twice or not at all."""

    interval_s = 0.1

    def __init__(self, all_machines):
        super().__init__(all_machines, {"nginx": "nginx", "mailer": "mailer"})
        self.spans, self.lasting = [], {}

    @staticmethod
    def is_served():
        try:
            with urllib.request.urlopen(f"http://{status_faults.ADDRESS}/", timeout=0.3):
                return True
        except OSError:
            return False

    def look(self):
        before = time.monotonic()
        counts = {it: len(self.places(it)) for it in self.services}
        wrong = {f"{it} {'twice' if n else 'nowhere'}" for it, n in counts.items() if n != 1}
        if not self.is_served():
            wrong.add("no answer at the address")
        now = time.monotonic()
        for what in wrong - self.lasting.keys():
            self.spans.append([what, now, now])
        self.lasting = {it[0]: it for it in self.spans if it[0] in wrong}
        for span in self.lasting.values():
            span[2] = max(span[1], before)
        return all(counts.values())


class Operator(Observer):
    """Runs `status --all` on each machine in turn, continuously."""

    interval_s = 0.4

    def __init__(self, outages):
        super().__init__()
        self.outages, self.machines, self.answers = outages, itertools.cycle(outages.machines), []

    def ask(self, machine):
        asked = time.monotonic()
        code, text = machine.call("duckduckgoose status --all")
        self.answers.append(Answer(asked, time.monotonic(), code == 0, text))
        return self.answers[-1]

    def look(self):
        return self.ask(next(self.machines)).is_green

    def violations(self):
        return [f"expected a finding for {what!r} [{it.asked:.1f}], but the status was:\n{it.text}"
                for what, start, end in self.outages.spans if start + NOTICE_S < end
                for it in self.answers
                if it.is_green and start + NOTICE_S < it.asked and it.answered < end]


class StatusRounds(machines.Rounds):
    programs = "nginx", "postgresql"  # Reuses the cached Debian root of unit_rounds.py.
    fault_names = status_faults.NAMES
    patience_s = REPAIR_S
    columns = {"longest twice or nowhere": driver.longest, "false answers": sum,
               "green after": driver.longest}

    def setUp(self):
        super().setUp()
        self.on_each(status_faults.SET_UP)
        self.outages = self.observe(Outages(self.machines.values()))
        self.operator = self.observe(Operator(self.outages))
        self.faults = status_faults.Faults(self.chance, self.outages.machines, self.outages)

    def is_settled(self):
        time.sleep(0.5)
        return not self.outages.lasting and all(
            self.operator.ask(it).is_green for it in self.machines.values())

    def inject(self, fault):
        steps, self.wrong = getattr(self.faults, fault)(), []
        if expected := next(steps):
            answer = self.operator.ask(self.faults.a_healthy_machine())
            if (answer.is_green != (expected == status_faults.GREEN)
                    or expected not in " ".join(answer.text.split())):
                self.wrong.append(f"expected {expected!r}, but the status was:\n{answer.text}")
        next(steps, None)
        self.repaired_at = time.monotonic()

    def check(self, fault):
        self.wrong += self.violations()
        longest_s = max((end - start for _, start, end in self.outages.spans if start > self.began),
                        default=0)
        self.record(fault, longest_s, len(self.wrong), time.monotonic() - self.repaired_at)
        return self.wrong

    def finish(self):
        self.totals.update(answers=len(self.operator.answers))


if __name__ == "__main__":
    options = driver.parser(__doc__, rounds=100, choose_faults=True).parse_args()
    machines.prepare(StatusRounds)
    driver.main("status", StatusRounds, options)
