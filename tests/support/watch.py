"""Measures availability by polling all running nodes in turn to find the goose."""

import random
import time

from . import history, pollers
from .observer import Observer

PAUSE_S = 0.002  # The interval between two polling rounds.
HOLD_MS = 40     # The longest hold that a request asks for.
HOLDS = 0.03     # The fraction of requests with a hold. A hold delays a keeper's death report.


class Watch(Observer):
    """Polls the nodes in `living()` in rounds. Records goose responses and gaps without a goose.

    If a round finds no goose, the gap lasts from the last response from a goose before that round
    to the first one after it. A client cannot measure it more precisely.
    """

    interval_s = PAUSE_S

    def __init__(self, living, seed):
        super().__init__()
        self.living, self.random = living, random.Random(seed)
        self.answers = []     # The responses from geese, for history.check().
        self.gaps = []        # (start, end) in seconds, on the same clock as the responses.
        self.asked = 0
        self.longest_round_s = 0
        self.longest_pause_s = 0  # If far above PAUSE_S, this machine was overloaded.
        self._clients = {}
        self._paused_at = None
        self._began = self._seen = None  # The times of the first and last response from a goose.
        self._missed = False  # True if a round has found no goose since `_seen`.

    def sources(self):
        return [it.address for it in self.living() if it.runs()]

    def look(self):
        began, nodes = time.monotonic(), self.living()
        self.longest_pause_s = max(self.longest_pause_s, began - (self._paused_at or began))
        for node in set(self._clients) - set(nodes):
            self._clients.pop(node).connection.close()
        heard = [at for at in map(self.ask, nodes) if at is not None]
        if self._seen is not None and not heard:
            self._missed = True
        elif heard:
            if self._missed:
                self.gaps.append((self._seen, heard[0]))
            self._began = self._began or heard[0]
            self._seen, self._missed = heard[-1], False
        self._paused_at = time.monotonic()
        self.longest_round_s = max(self.longest_round_s, self._paused_at - began)
        return bool(heard)

    def ask(self, node):
        """Polls one node. Returns the time of the response if it is the goose, otherwise None."""
        hold = self.random.randrange(HOLD_MS) if self.random.random() < HOLDS else 0
        if node not in self._clients:
            self._clients[node] = pollers.Client(node)
        if not (answer := self._clients[node].ask(hold)):
            return None
        self.asked += 1
        self.heard_from(node.address, answer.sent)
        if answer.is_goose or answer.held:
            self.answers.append(answer)
        return answer.heard if answer.is_goose else None

    def stop(self):
        """Stops polling. If there is currently no goose, the last gap ends now."""
        super().stop()
        now = time.monotonic()
        if self._missed:
            self.gaps.append((self._seen, now))
        self._seen, self._missed = now, False
        for it in self._clients.values():
            it.connection.close()

    def watched_s(self):
        return self._seen - self._began if self._began else 0

    def share(self):
        """Returns the fraction of the time with a goose, counted from the first goose seen."""
        if not self._began:
            return 0
        return 1 - sum(to - since for since, to in self.gaps) / self.watched_s()

    def longest_gap_s(self):
        return max((to - since for since, to in self.gaps), default=0)

    def __str__(self):
        return (f"a goose for {100 * self.share():.2f} % of {self.watched_s():.0f} s, the longest "
                f"gap {1000 * self.longest_gap_s():.0f} ms; {self.asked} answers, {self.tenures()} "
                f"tenures, the longest round {1000 * self.longest_round_s:.0f} ms, the longest "
                f"pause of {1000 * PAUSE_S:.0f} ms {1000 * self.longest_pause_s:.0f} ms")

    def tenures(self):
        return len({it.token for it in self.answers})

    def violations(self):
        return history.check(list(self.answers))
