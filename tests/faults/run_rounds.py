"""Checks that all processes with an older token are dead before a newer token's command starts.

usage: run_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--contain LEVEL] [--apart]
                     [--store] [--faults NAME,...]

Each round kills, freezes or hands over a node while the goose runs a command.

PROGRAM is duckduckgoose, or etcdctl for comparison. With etcdctl, the faults hit three clients that
compete for one lock. The output ends with a table. The exit code is 1 if a documented
guarantee was violated.
"""

import collections
import dataclasses
import os
import random
import signal
import subprocess
import sys
import time

from tests.faults import apart_runs, commands, locks, runs, stores
from tests.support import faults, harness, namespaces, processes, scratch, skips

ROUNDS_OF_ONE = 25  # Rounds per cluster. Each new cluster picks a promise at random.


@dataclasses.dataclass
class Row:
    """The results for one fault."""
    claimed: bool | None  # Whether the docs rule out overlaps and leaks. None if undocumented.
    rounds: int = 0
    overlaps: int = 0  # Rounds with processes of two tokens at the same time.
    leaks: int = 0     # Rounds after which a process with an older token was still alive.


class Table:
    def __init__(self):
        self.rows = collections.defaultdict(dict)

    def add(self, fault, claimed, overlaps, leaks):
        row = self.rows[fault].setdefault(claimed, Row(claimed))
        row.rounds += 1
        row.overlaps += bool(overlaps)
        row.leaks += bool(leaks)

    def __str__(self):
        lines = ["| fault | rounds | overlaps | leaks |", "|---|---|---|---|"]
        for fault in sorted(self.rows):
            for row in self.rows[fault].values():
                name = fault.replace("_", " ") + (" (not claimed)" if row.claimed is False else "")
                lines.append(f"| {name} | {row.rounds} | {row.overlaps} | {row.leaks} |")
        return "\n".join(lines)


class Rounds:
    """Several rounds with one cluster."""

    def __init__(self, folder, system, options, chance):
        self.folder = folder
        self.commands = commands.Commands(folder, options.worker)
        self.system = system(folder, self.commands, chance, options.contain)
        self.chance = chance
        self.wrong = 0

    def play(self, number, fault, word, table):
        """Injects one fault. The next command to start has the behaviour `word`."""
        try:
            self.system.until_settled()
            self.commands.be(word)
            now = self.commands.word
            self.system.play(fault, self.chance)
            self.system.until_settled()
        except (AssertionError, subprocess.TimeoutExpired):
            print(f"round {number}, {self.system.about}, {fault}:\n{self.system.words()}")
            raise
        outlived, overlaps = self.commands.outlived(), self.commands.contradictions()
        claimed = self.system.is_claimed(fault, now)
        table.add(fault, claimed, overlaps, outlived)
        for it in [*overlaps, *(f"a leak: process {pid} of token {token}"
                                for pid, token in outlived.items())]:
            self.wrong += bool(claimed)
            print(f"round {number}, {self.system.about}, {fault} while a command runs that is "
                  f"{now}: {it}", flush=True)
        if claimed and (overlaps or outlived):
            print(self.system.words())
        self.commands.kill_up_to(self.commands.newest - 1)

    def end(self):
        """Stops everything, and counts any surviving process as a leak."""
        self.system.stop()
        try:
            harness.until("nothing is left", lambda: not any(processes.marked(self.folder)))
        except AssertionError:
            for pid in processes.marked(self.folder):
                print(f"left: {pid} {processes.words_of(f'/proc/{pid}/cmdline')}")
                self.wrong += 1
            processes.kill_all(lambda: processes.marked(self.folder))


def system_of(options):
    if os.path.basename(harness.PROGRAM) == "etcdctl":
        return locks.Locks
    if options.store:
        return stores.StoreRuns
    return apart_runs.ApartRuns if options.apart else runs.Runs


def play(options, table):
    """Runs all rounds. Returns the numbers of starts, heartbeats and violations."""
    chance = random.Random(options.seed)
    system = system_of(options)
    names = options.faults.split(",") if options.faults else system.fault_names()
    hands = list(zip(range(options.rounds), faults.deck(chance, names),
                     faults.deck(chance, commands.BEHAVIOURS)))
    starts = beats = wrong = 0
    for first in range(0, options.rounds, ROUNDS_OF_ONE):
        with scratch.folder() as folder:
            try:
                rounds = Rounds(folder, system, options, chance)
                for hand in hands[first:first + ROUNDS_OF_ONE]:
                    rounds.play(*hand, table)
                rounds.end()
            finally:
                processes.kill_all(lambda folder=folder: processes.marked(folder))
                system.give_back(folder)
        starts += rounds.commands.starts
        beats += rounds.commands.beats
        wrong += rounds.wrong
    return starts, beats, wrong


def main():
    parser = harness.parser(__doc__)
    parser.add_argument("worker", type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--contain", choices=("pidns", "cgroup", "pid1", "sweep"))
    parser.add_argument("--faults", help="of faults.py, with commas between; else all")
    parser.add_argument("--apart", action="store_true", help="see apart_runs.py; needs root")
    parser.add_argument("--store", action="store_true", help="see stores.py; needs root")
    options = parser.parse_args()
    if options.apart:
        namespaces.enter()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill the nodes.
    table, begun = Table(), time.monotonic()
    try:
        starts, beats, wrong = play(options, table)
    except runs.NotHere as why:
        skips.skip_all(why)
    print(table)
    print(f"commands{f' in {options.contain}' if options.contain else ''}: {options.rounds} rounds "
          f"from seed {options.seed} in {time.monotonic() - begun:.0f} s, {starts} starts, "
          f"{beats} beats, {wrong} wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
