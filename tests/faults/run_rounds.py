"""Checks that all processes with an older token are dead before a newer token's command starts.

usage: run_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--contain LEVEL] [--apart]
                     [--store] [--faults NAME,...]

Each round kills, freezes or hands over a node while the goose runs a command.

The output ends with a table. The exit code is 1 if a documented guarantee was violated.
"""

from tests.faults import apart_runs, commands, runs, stores
from tests.support import driver, faults, namespaces


def system_of(options):
    if options.store:
        return stores.StoreRuns
    return apart_runs.ApartRuns if options.apart else runs.Runs


class RunRounds(driver.Rounds):
    rounds_per_cluster = 25  # Each cluster picks a promise at random.
    columns = {"overlaps": sum, "leaks": sum}

    def setUp(self):
        super().setUp()
        self.commands = self.observe(commands.Commands(self.folder, self.options.worker))
        self.behaviours = faults.deck(self.chance, commands.BEHAVIOURS)
        self.system = system_of(self.options)(self, self.commands, self.options.contain)
        self.nodes = self.system.nodes

    def is_settled(self):
        return self.system.is_settled()

    def inject(self, fault):
        self.until("the cluster has settled and is running the command",
                   self.is_settled)  # Killing leaks takes a while.
        self.behaviour = self.commands.word
        self.commands.be(next(self.behaviours))
        self.system.play(fault, self.chance, self.victims)
        return f"with the behaviour {self.behaviour}, {self.system.about}"

    def check(self, fault):
        leaks, overlaps = self.commands.kill_leaks(), self.violations()
        is_claimed = self.system.is_claimed(fault, self.behaviour)
        label = fault if is_claimed else f"{fault} (not claimed)"
        self.record(label, bool(overlaps), bool(leaks))
        return overlaps + leaks if is_claimed else []

    def finish(self):
        self.system.stop()
        self.until_nothing_is_left()
        self.totals.update(starts=self.commands.starts, beats=self.commands.beats)

    def end_all(self):
        super().end_all()
        system_of(self.options).give_back(self.folder)


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker", rounds=50, choose_faults=True)
    parser.add_argument("--contain", choices=runs.LEVELS)
    parser.add_argument("--apart", action="store_true", help="see apart_runs.py; needs root")
    parser.add_argument("--store", action="store_true", help="see stores.py; needs root")
    options = parser.parse_args()
    options.faults = options.faults or system_of(options).fault_names()
    if options.apart:
        namespaces.enter()
    driver.main(f"commands in {options.contain}" if options.contain else "commands", RunRounds,
                options)
