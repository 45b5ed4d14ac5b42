"""Checks `duckduckgoose only` across repeated failovers, calling it on each node every 100 ms.

usage: only_rounds.py PROGRAM WORKER [--failovers N] [--seed N]

There are three nodes. For each one, a thread acts like cron and repeatedly starts `duckduckgoose
only -- WORKER`. The job must run only on the goose, must never overlap with itself, and must run
again after each failover. The last line of output is a summary. The exit code is 1 if any of these
rules was broken.
"""

import os
import random
import signal
import subprocess
import sys
import threading
import time

from tests.faults import commands
from tests.support import faults, harness, processes, scratch

PERIOD_S = 0.1
PROMISE_S = 0.3


class Cron(threading.Thread):
    """Starts one node's job once per period, but never before the previous run has exited."""

    def __init__(self, node, words):
        super().__init__(daemon=True)
        self.node, self.words = node, words
        self.asked, self.words_of_code = 0, {}
        self.is_over = threading.Event()

    def run(self):
        begun = time.monotonic()
        while not self.is_over.is_set():
            self.asked += 1
            job = subprocess.Popen(
                [harness.PROGRAM, "only", "--node", self.node.address, "--", *self.words],
                env=harness.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE, text=True)
            words = job.communicate()[1].strip()
            self.words_of_code.setdefault(job.returncode, set()).add(words)
            self.is_over.wait(PERIOD_S - (time.monotonic() - begun) % PERIOD_S)


class Failovers:
    def __init__(self, folder, worker, chance):
        self.chance = chance
        self.commands = commands.Commands(folder, worker)
        self.commands.be("job")
        self.faults = faults.Faults(chance, PROMISE_S)
        self.tenures = {}  # Maps each token to the ID of its goose.
        self.nodes = [faults.Kept(folder, harness.free_port()) for _ in range(3)]
        first, *others = self.nodes
        first.start(DUCK_PROMISE=f"{PROMISE_S * 1000:.0f}ms")
        for node in others:
            node.start(DUCK_JOIN=first.address)
        self.crons = [Cron(node, self.commands.words) for node in self.nodes]
        for cron in self.crons:
            cron.start()

    def goose(self):
        """Returns the goose if all nodes are connected and agree on it, and its job has run.
        Restarts nodes that have exited.
        """
        for node in self.nodes:
            if not node.runs():
                node.start()
        statuses = [node.status() for node in self.nodes]
        geese = [it for it in statuses if it and it["mode"] == "goose"]
        for it in geese:
            self.tenures[it["token"]] = it["id"]
        if not all(it and it["goose"] and it.get("voters_connected") == 3 for it in statuses):
            return None
        if len(geese) != 1 or {it["goose"]["id"] for it in statuses} != {geese[0]["id"]}:
            return None
        self.commands.read()
        has_run = self.commands.newest == geese[0]["token"]
        return self.nodes[statuses.index(geese[0])] if has_run else None

    def await_goose(self):
        return harness.until("the job runs on the goose", self.goose, faults.PATIENCE_S)

    def play(self, number, fault):
        """Injects one fault. Returns whether it caused a failover (not every fault does), and the
        number of contradictions found.
        """
        old, token = self.await_goose(), self.commands.newest
        time.sleep(self.chance.random() * 2 * PERIOD_S)  # Hits the job at a random point.
        getattr(self.faults, fault)(old)
        self.await_goose()
        wrong = self.commands.contradictions()
        for it in wrong:
            print(f"{number}, {fault}: {it}", flush=True)
        return self.commands.newest > token, len(wrong)

    def strangers(self):
        """Jobs that ran on a node other than the goose of their token."""
        for token, owner in self.commands.owners():
            if self.tenures.get(token, owner) != owner:
                yield f"token {token} is of {self.tenures[token]}, its job ran on {owner}"

    def end(self):
        for cron in self.crons:
            cron.is_over.set()
        for cron in self.crons:
            cron.join(faults.PATIENCE_S)
        for node in self.nodes:
            node.kill()
        return [f"left: process {pid}" for pid in processes.marked(str(self.commands.log))]


def main():
    parser = harness.parser(__doc__)
    parser.add_argument("worker", type=os.path.abspath)
    parser.add_argument("--failovers", type=int, default=50)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill the nodes.
    chance = random.Random(options.seed)
    done = wrong = 0
    with scratch.folder() as folder:
        try:
            failovers = Failovers(folder, options.worker, chance)
            for fault in faults.deck(chance, faults.names(faults.Faults)):
                is_failover, found = failovers.play(done, fault)
                done, wrong = done + is_failover, wrong + found
                if done == options.failovers:
                    break
            last = [*failovers.end(), *failovers.strangers()]
        finally:
            processes.kill_all(lambda: processes.marked(folder))
    for it in last:
        print(it)
    wrong += len(last)
    asked = sum(cron.asked for cron in failovers.crons)
    codes = sorted(set().union(*(cron.words_of_code for cron in failovers.crons)))
    print(f"only: {done} failovers, asked {asked} times, {failovers.commands.starts} jobs of "
          f"{len(failovers.tenures)} tenures, exit codes {codes}, {wrong} wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
