"""Polls nodes continuously for their status, and records the responses."""

import http.client
import json
import random
import threading
import time

from . import history

PAUSE_S = 0.004  # The interval between two requests to the same node.


class Poller(threading.Thread):
    """Polls one node. A third of the requests ask for a hold shorter than `hold_ms_max`."""

    def __init__(self, node, hold_ms_max, seed):
        super().__init__(daemon=True)
        self.node, self.hold_ms_max = node, hold_ms_max
        self.random = random.Random(seed)
        self.answers = []
        self.is_over = threading.Event()

    def run(self):
        connection = None
        while not self.is_over.wait(PAUSE_S):
            try:
                if connection is None:
                    connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=2)
                self.ask(connection)
            except (OSError, ValueError, http.client.HTTPException):
                connection.close()
                connection = None
        if connection is not None:
            connection.close()

    def ask(self, connection):
        # If all requests asked for a hold, the goose could hardly ever hand over.
        wanted = self.random.choice((0, 0, self.random.randrange(self.hold_ms_max)))
        sent = time.monotonic()
        connection.request("GET", f"/status?hold={wanted}")
        status = json.loads(connection.getresponse().read())
        heard = time.monotonic()
        self.answers.append(history.Answer(
            status["id"], sent, heard, status["mode"] == "goose", status.get("token") or 0,
            status["held_for_ms"] / 1000))


class Pollers:
    """Runs one Poller per node. end() stops them and returns all responses."""

    def __init__(self, nodes, hold_ms_max, seed=1):
        self.all = [Poller(node, hold_ms_max, seed + i) for i, node in enumerate(nodes)]
        for poller in self.all:
            poller.start()

    def end(self):
        for poller in self.all:
            poller.is_over.set()
        for poller in self.all:
            poller.join(5)
        return [answer for poller in self.all for answer in poller.answers]
