"""Checks `duckduckgoose only` across repeated failovers, calling it on each node every 100 ms.

usage: only_rounds.py PROGRAM WORKER [--failovers N] [--seed N]

There are three nodes. For each one, a thread acts like cron and repeatedly starts `duckduckgoose
only -- WORKER`. The job must run only on the goose, must never overlap with itself, and must run
again after each failover. The last line of output is a summary. The exit code is 1 if any of these
rules was broken.
"""

import functools
import re
import time

from tests.faults import commands
from tests.faults.cluster import three_local_nodes
from tests.support import driver, faults, harness, processes, status_client
from tests.support.observer import Observer

PERIOD_S = 0.1
PROMISE_MS = 300


class Cron(Observer):
    """Starts each node's job once per period, but never before its previous run has exited."""

    interval_s = 0

    def __init__(self, nodes, words):
        super().__init__()
        self.nodes, self.words, self.exit_codes = nodes, words, []

    def sources(self):
        return [f"`only` on {it.address}" for it in self.nodes]

    def tasks(self):
        return [functools.partial(self.look, it) for it in self.nodes]

    def look(self, node):
        time.sleep(PERIOD_S - time.monotonic() % PERIOD_S)
        began = time.monotonic()
        code, _, _ = harness.call("only", "--node", node.address, "--", *self.words)
        self.exit_codes.append(code)
        if code == 0:  # The job has run, or the node has responded that it is a duck.
            self.heard_from(f"`only` on {node.address}", began)
        return True


class OnlyRounds(driver.Rounds):
    fault_names = faults.names(faults.Faults)

    def setUp(self):
        super().setUp()
        self.commands = self.observe(commands.Commands(self.folder, self.options.worker))
        self.commands.be("job")
        self.faults = faults.Faults(self, PROMISE_MS / 1000)
        self.nodes = three_local_nodes(self.folder, PROMISE_MS)
        self.cron = self.observe(Cron(self.nodes, self.commands.words))

    def is_settled(self):
        """Whether all nodes are connected and agree on the goose, and its job has run."""
        statuses = [it.status() for it in self.nodes]
        goose = status_client.agreed_goose(statuses)
        if not goose or not status_client.are_connected(statuses):
            return False
        self.goose = self.nodes[statuses.index(goose)]
        self.commands.look()
        return self.commands.newest == goose["token"]

    def schedule(self):
        """Counts failovers instead of rounds, because not every fault causes one."""
        while self.totals["failovers"] < self.options.failovers:
            token = self.commands.newest
            yield next(self.session.deck)
            self.totals["failovers"] += self.commands.newest > token

    def inject(self, fault):
        time.sleep(self.chance.random() * 2 * PERIOD_S)  # Hits the job at a random point.
        self.victims.add(self.goose)
        getattr(self.faults, fault)(self.goose)

    def geese_of(self, token):
        """The IDs that the nodes have logged for this token. Polling would miss a short tenure."""
        pattern = rf"event=goose .* goose=(\w+) token={token}\b"
        return {goose for it in self.nodes for goose in re.findall(pattern, it.words())}

    def finish(self):
        self.cron.stop()
        self.assertEqual(list(processes.marked(str(self.commands.log))), [],
                         "expected no process to outlive `only`")
        owners = self.commands.owners()
        for token, owner in owners:
            geese = self.until(f"a node has logged the goose of token {token}",
                               functools.partial(self.geese_of, token))
            self.assertEqual({owner}, geese,
                             f"expected the job with token {token} to run on its goose")
        self.totals.update(jobs=self.commands.starts, tenures=len(owners))
        self.totals.update(f"calls with exit code {it}" for it in sorted(self.cron.exit_codes))


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker")
    parser.add_argument("--failovers", type=int, default=50)
    driver.main("only", OnlyRounds, parser.parse_args())
