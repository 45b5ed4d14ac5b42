"""A client that asks all running nodes in turn, all the time, which one is the goose."""

import http.client
import json
import random
import threading
import time

from . import history

PAUSE_S = 0.002  # Between two rounds of questions.
HOLD_MS = 40     # The longest hold that it asks for now and then.
HOLDS = 0.03     # The share of requests with a hold. A keeper reports a death only after the hold.


class Watch(threading.Thread):
    """Asks `living()` in rounds. Keeps the answers of geese, and the times without any goose.

    If no node of a round is the goose, the gap lasts from the last answer of a goose before that
    round to the first one after it. The client cannot know it more exactly.
    """

    def __init__(self, living, seed):
        super().__init__(daemon=True)
        self.living, self.random = living, random.Random(seed)
        self.answers = []     # The answers of geese, for history.check().
        self.gaps = []        # (from, to) in seconds, by the same clock as the answers.
        self.rounds = self.asked = 0
        self.longest_round_s = 0
        self.longest_pause_s = 0  # Far above PAUSE_S: this machine was too busy.
        self.wrong = []       # Errors of this thread. There should be none.
        self._connections = {}
        self._is_over = threading.Event()
        self._began = self._seen = None  # The first and the last answer of a goose.
        self._missed = False  # There was a round without a goose since then.

    def run(self):
        try:
            while not self._is_over.is_set():
                self.ask_all()
                paused = time.monotonic()
                time.sleep(PAUSE_S)
                self.longest_pause_s = max(self.longest_pause_s, time.monotonic() - paused)
        except Exception as why:  # pylint: disable=broad-except
            self.wrong.append(repr(why))
            raise

    def ask_all(self):
        began, nodes = time.monotonic(), self.living()
        for node in set(self._connections) - set(nodes):
            self._connections.pop(node).close()
        heard = [at for at in map(self.ask, nodes) if at is not None]
        if self._seen is not None and not heard:
            self._missed = True
        elif heard:
            if self._missed:
                self.gaps.append((self._seen, heard[0]))
            self._began = self._began or heard[0]
            self._seen, self._missed = heard[-1], False
        self.rounds += 1
        self.longest_round_s = max(self.longest_round_s, time.monotonic() - began)

    def ask(self, node):
        """Asks one node. Returns when the answer was heard if the node is the goose, and None
        otherwise.
        """
        hold = self.random.randrange(HOLD_MS) if self.random.random() < HOLDS else 0
        try:
            if node not in self._connections:
                self._connections[node] = http.client.HTTPConnection("127.0.0.1", node.port,
                                                                     timeout=2)
            connection = self._connections[node]
            sent = time.monotonic()
            connection.request("GET", f"/status?hold={hold}")
            status = json.loads(connection.getresponse().read())
            heard = time.monotonic()
        except (OSError, ValueError, http.client.HTTPException):
            self._connections.pop(node).close()
            return None
        self.asked += 1
        answer = history.Answer(status["id"], sent, heard, status["mode"] == "goose",
                                status.get("token", 0), status["held_for_ms"] / 1000)
        if answer.is_goose or answer.held:
            self.answers.append(answer)
        return heard if answer.is_goose else None

    def end(self):
        """Stops asking. If there is no goose now, the last gap lasts until now."""
        if self._is_over.is_set():
            return
        self._is_over.set()
        if self.is_alive():
            self.join(30)
        now = time.monotonic()
        if self._missed:
            self.gaps.append((self._seen, now))
        self._seen = now
        for connection in self._connections.values():
            connection.close()

    def watched_s(self):
        return self._seen - self._began if self._began else 0

    def share(self):
        """The share of the time with a goose, counted from the first goose: from 0 to 1."""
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

    def contradictions(self):
        return [*history.check(self.answers), *self.wrong]
