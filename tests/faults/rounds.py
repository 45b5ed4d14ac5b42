"""Repeatedly kills, freezes or hands over a node while clients request holds.

usage: rounds.py PROGRAM [--rounds N] [--seed N]

There are three nodes with their keepers, and a promise of 100 to 300 ms. Each round injects a fault
on the goose or another node, and then restarts any node that has exited. One thread per node
requests holds continuously. The last line of output is a summary. The exit code is 1 if the
responses contradict each other.
"""

import random
import sys

from tests.support import faults, harness, history, pollers, scratch

PATIENCE_S = 60  # The time allowed for all nodes to reconnect.


class Rounds:
    def __init__(self, folder, seed):
        self.random = random.Random(seed)
        self.promise_ms = self.random.randrange(100, 301)
        self.faults = faults.Faults(self.random, self.promise_ms / 1000)
        first = self.node(folder).start(DUCK_PROMISE=f"{self.promise_ms}ms")
        others = [self.node(folder).start(DUCK_JOIN=first.address) for _ in range(2)]
        self.nodes = [first, *others]
        try:
            self.until_whole()
        except BaseException:
            self.kill_all()  # The caller has no object to clean up yet.
            raise
        self.pollers = pollers.Pollers(self.nodes, self.promise_ms, seed)

    @staticmethod
    def node(folder):
        return faults.Kept(folder, harness.free_port())

    def until_whole(self):
        def is_whole():
            for it in self.nodes:
                if not it.runs():
                    it.start()  # as its service manager would
            statuses = [node.status() for node in self.nodes]
            return all(it and it["goose"] and it.get("voters_connected") == 3 for it in statuses)
        try:
            harness.until("three voters, linked, that know a goose", is_whole, PATIENCE_S)
        except AssertionError:
            for node in self.nodes:
                print(f"--- {node.address}: {node.status()}\n{node.words()[-4000:]}")
            raise

    def play(self):
        geese = [node for node in self.nodes if node.is_goose()]
        is_goose = bool(geese) and self.random.random() < 0.8
        victim = geese[0] if is_goose else self.random.choice(self.nodes)
        getattr(self.faults, self.random.choice(faults.names(self.faults)))(victim)
        self.until_whole()

    def kill_all(self):
        for node in self.nodes:
            node.kill()


def main():
    parser = harness.parser(__doc__)
    parser.add_argument("--rounds", type=int, default=100)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    # Start a new cluster regularly, to vary the promise.
    rounds_of_one = 20
    answers, wrong, played = 0, [], 0
    holds = geese = 0
    while played < options.rounds and not wrong:
        seed = options.seed + played
        with scratch.folder() as folder:
            rounds = Rounds(folder, seed)
            try:
                for _ in range(min(rounds_of_one, options.rounds - played)):
                    rounds.play()
                    played += 1
            finally:
                heard = rounds.pollers.end()
                rounds.kill_all()
        answers += len(heard)
        holds += sum(1 for it in heard if it.held)
        geese += len({it.token for it in heard if it.is_goose})
        wrong = history.check(heard)
    for it in wrong[:20]:
        print(f"seed {seed}, promise {rounds.promise_ms} ms: {it}")
    print(f"outside: {played} rounds, {answers} answers, {holds} holds, {geese} tenures, "
          f"{len(wrong)} contradictions")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
