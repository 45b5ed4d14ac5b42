"""Repeatedly kills, freezes or hands over a node while clients request holds.

usage: rounds.py PROGRAM [--rounds N] [--seed N]

There are three nodes with their keepers, and a promise of 100 to 300 ms. Each round injects a fault
on the goose or another node, and then restarts that node if it exited. One thread per node
requests holds continuously. The last line of output is a summary. The exit code is 1 if the
responses contradict each other.
"""

from tests.faults.cluster import three_local_nodes
from tests.support import driver, faults, pollers, status_client


class HoldRounds(driver.Rounds):
    fault_names = faults.names(faults.Faults)
    rounds_per_cluster = 20  # Each cluster has a different promise.

    def setUp(self):
        super().setUp()
        self.promise_ms = self.chance.randrange(100, 301)
        self.faults = faults.Faults(self, self.promise_ms / 1000)
        self.nodes = three_local_nodes(self.folder, self.promise_ms)

    def begin(self):
        self.pollers = self.observe(
            pollers.Pollers(self.nodes, self.promise_ms, self.chance.random()))

    def is_settled(self):
        return status_client.are_connected(it.status() for it in self.nodes)

    def inject(self, fault):
        geese = [it for it in self.nodes if it.is_goose()]
        victim = self.chance.choice(geese if geese and self.chance.random() < 0.8 else self.nodes)
        self.victims.add(victim)
        getattr(self.faults, fault)(victim)
        return f"on {victim.address}, promise {self.promise_ms} ms"

    def finish(self):
        answers = self.pollers.answers
        self.until("a poller has been granted a hold", self.pollers.has_held)
        self.totals.update(answers=len(answers), holds=sum(it.held > 0 for it in answers),
                           tenures=len(self.pollers.tokens()))


if __name__ == "__main__":
    driver.main("outside", HoldRounds, driver.parser(__doc__, rounds=100).parse_args())
