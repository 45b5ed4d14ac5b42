"""Runs rounds of faults. A program subclasses Rounds to state its cluster, faults and checks.

The driver provides the options, the seed, the loop, the logs and the summary. Progress goes to
stderr and results go to stdout. The exit code is 1 if any check failed.
"""

import argparse
import collections
import itertools
import math
import os
import random
import sys
import threading
import time
import unittest

from . import faults, harness, processes, skips


def comma_separated(text):
    return text.split(",")


def numbers(text):
    return [int(it) for it in text.split(",")]


def parser(docstring, *paths, rounds=None, seed=True, choose_faults=False):
    """The common options. `paths` follow the program, and `rounds` is the default for --rounds."""
    made = argparse.ArgumentParser(description=docstring.splitlines()[0])
    made.set_defaults(rounds=1, seed=1, faults=None, logs=None)
    for name in "program", *paths:
        made.add_argument(name, type=os.path.abspath)
    made.add_argument("--all-faults", action="store_true",
                      help="fail if the run ends before it has played every fault")
    if rounds:
        made.add_argument("--rounds", type=int, default=rounds)
    if seed:
        made.add_argument("--seed", type=int)
    if choose_faults:
        made.add_argument("--faults", type=comma_separated, help="comma-separated (default: all)")
    return made


def longest(seconds):
    return f"{max(seconds):.2f} s"


def print_row(*cells):
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def print_heading(*titles):
    print_row(*titles)
    print("|---" * len(titles) + "|")


class Session:
    """The state that all clusters of one run share."""

    def __init__(self, options, fault_names):
        self.options, self.chance = options, random.Random(options.seed)
        self.deck = faults.deck(self.chance, options.faults or fault_names)
        self.unplayed = set(options.faults or fault_names)
        self.played = self.wrong = 0
        self.rows = collections.defaultdict(list)
        self.totals = collections.Counter()

    def print_summary(self, title, columns):
        if columns:
            print_heading("fault", "rounds", *columns)
        for label, rows in sorted(self.rows.items()):
            print_row(label.replace("_", " "), len(rows),
                      *(combine(values) for combine, values in zip(columns.values(), zip(*rows))))
        print(f"{title}: {self.played} rounds from seed {self.options.seed}",
              *(f"{count} {name}" for name, count in self.totals.items()),
              f"{self.wrong} wrong", sep=", ")


class Rounds(harness.ClusterTest):
    """The rounds on one cluster. setUp() starts the cluster, and calls observe()."""

    fault_names = ()
    rounds_per_cluster = sys.maxsize
    patience_s = faults.PATIENCE_S  # How long the cluster can take to settle.
    columns = {}  # Maps each heading of the table to the function that combines its values.

    def __init__(self, session, index=0):
        super().__init__()
        self.session, self.index, self.observers = session, index, []
        self.options, self.chance, self.totals = session.options, session.chance, session.totals
        self.began = time.monotonic()  # When the current round began.
        self.victims = set()  # The nodes and runners that this round's fault can cause to exit.
        self._restarting = threading.Lock()  # Several threads can be in until().

    @classmethod
    def clusters(cls, session):
        count = math.ceil(session.options.rounds / cls.rounds_per_cluster)
        return [cls(session, index) for index in range(count)]

    def begin(self):
        """Makes the initial checks, once the cluster has settled."""

    def schedule(self):
        """The faults for this cluster."""
        left = self.options.rounds - self.session.played
        return itertools.islice(self.session.deck, min(left, self.rounds_per_cluster))

    def inject(self, fault):
        """Adds to `victims`, then injects a fault. Can return details for the log."""
        raise NotImplementedError

    def is_settled(self):
        """Whether the cluster has recovered."""
        return True

    def check(self, _fault):
        """Returns what went wrong in this round, once the cluster has settled."""
        return self.violations()

    def finish(self):
        """Makes the final checks, and adds to `totals`."""

    def logs(self):
        return "\n".join(f"--- {it.log}: {it.status(1)}\n{it.words()[-4000:]}"
                         for it in self.nodes if it.log.exists())

    def observe(self, observer):
        self.observers.append(self.enterContext(observer))
        return observer

    def violations(self):
        return [it for observer in self.observers for it in observer.new_violations()]

    def record(self, label, *values):
        """Adds this round to the table, with one value for each of `columns`."""
        self.session.rows[label].append(values)

    def restart_hung_bystanders(self):
        """Fails if any of `nodes` has exited, unless it is a victim or was killed as hung.

        On a busy machine, a keeper can kill a stalled node at any time. Unless that node is
        restarted, as systemd would, the round's fault costs the quorum.
        """
        with self._restarting:
            for it in self.nodes:
                if it in self.victims or it.runs():
                    continue
                if not it.was_killed_as_hung():
                    self.fail(f"expected only victims and hung nodes to exit, but {it.address} "
                              f"exited with code {it.wait()}\n--- all of {it.log}\n{it.words()}")
                self.totals["hung bystanders restarted"] += 1
                it.start()

    def until(self, what, check, show=None):
        """Like harness.until(), but watches the observers and the bystanders while it waits."""
        def checked():
            for it in self.observers:
                it.assert_alive()
            self.restart_hung_bystanders()
            return check()
        return harness.until(what, checked, self.patience_s, show)

    def settle(self, after):
        """Restarts the victims and waits for the cluster to recover. They are then bystanders."""
        since = time.monotonic()

        def blind():
            return [it.name for it in self.observers if not it.is_seeing(since)]

        def has_recovered():
            for it in self.nodes:
                if it in self.victims and not it.runs():
                    it.start()
            return self.is_settled() and not blind() and all(it.runs() for it in self.victims)
        self.until(f"the cluster has settled after {after} and all observers see something running",
                   has_recovered,
                   lambda: {"settled": bool(self.is_settled()), "seeing nothing": blind(),
                            "silent sources": [source for it in self.observers
                                               for source in it.silent_sources(since)]})
        self.victims.clear()

    def until_nothing_is_left(self):
        def left():
            return {pid: processes.words_of(f"/proc/{pid}/cmdline")
                    for pid in processes.marked(self.folder)}
        harness.until("all processes have exited", lambda: not left())

    def setUp(self):
        super().setUp()
        if self.options.logs:
            # Use a link, because end_all() kills every process that mentions `folder`.
            os.makedirs(self.options.logs, exist_ok=True)
            self.folder = os.path.join(self.folder, "logs")
            os.symlink(os.path.abspath(self.options.logs), self.folder)

    def runTest(self):
        try:
            self.settle("the start")
            self.begin()
            for fault in self.schedule():
                self._play(fault)
            self.finish()
            self._report("after the last round", self.violations())
        except Exception:
            print(self.logs(), file=sys.stderr)
            raise

    def _play(self, fault):
        label = f"round {self.session.played}, {fault}"
        print(label, end=": ", file=sys.stderr, flush=True)
        self.began = time.monotonic()
        details = self.inject(fault)
        self.settle(label)
        print(f"{time.monotonic() - self.began:.1f} s", details or "", file=sys.stderr)
        self.session.played += 1
        self.session.unplayed.discard(fault)
        self._report(label, self.check(fault))

    def _report(self, label, problems):
        if problems:
            self.session.wrong += len(problems)
            print(*(f"{label}: {it}" for it in problems[:20]), sep="\n", flush=True)
            print(self.logs(), file=sys.stderr)

    def collect_logs(self):
        """Collects no logs, because a failure has already printed them."""

    def end_all(self):
        for node in self.nodes:
            node.kill()
        processes.kill_all(lambda: processes.marked(self.folder))


def main(title, kind, options):
    """Runs the rounds of the Rounds subclass `kind`, prints the summary and exits."""
    session, result = Session(options, kind.fault_names), unittest.TestResult()
    result.failfast = True
    with harness.testing(options.program):
        unittest.TestSuite(kind.clusters(session)).run(result)
    for _, reason in result.skipped:
        skips.skip_all(reason)
    session.wrong += not result.wasSuccessful()
    if options.all_faults and session.unplayed and result.wasSuccessful():
        session.wrong += 1
        print(f"expected every fault to be played, but the run missed {sorted(session.unplayed)}")
    session.print_summary(title, kind.columns)
    sys.exit(1 if session.wrong else 0)
