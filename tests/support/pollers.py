"""Polls nodes continuously for their status, and records the responses."""

import functools
import http.client
import json
import random
import time

from . import history
from .observer import Observer


class Client:
    """Requests the status of one node over a persistent connection."""

    def __init__(self, node):
        self.node = node
        ip = getattr(node, "ip", "127.0.0.1")  # Only a node in a network namespace has its own.
        self.connection = http.client.HTTPConnection(ip, node.port, timeout=2)

    def ask(self, hold_ms):
        """Returns a history.Answer, or None if the node does not respond."""
        try:
            sent = time.monotonic()
            self.connection.request("GET", f"/status?hold={hold_ms}")
            status = json.loads(self.connection.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException):
            self.connection.close()  # The next request reconnects.
            return None
        return history.Answer(status["id"], sent, time.monotonic(), status["mode"] == "goose",
                              status.get("token") or 0, status["held_for_ms"] / 1000)


class Pollers(Observer):
    """Polls all nodes in parallel, and looks for two geese."""

    interval_s = 0.004

    def __init__(self, nodes, hold_ms_max, seed=1):
        super().__init__()
        self.nodes = list(nodes)
        self.clients, self.answers = [Client(it) for it in self.nodes], []
        self.hold_ms_max, self.random = hold_ms_max, random.Random(seed)

    def sources(self):
        return [it.address for it in self.nodes if it.runs()]

    def tasks(self):
        return [functools.partial(self.look, it) for it in self.clients]

    def look(self, client):
        # If all requests asked for a hold, the goose could hardly ever hand over.
        answer = client.ask(self.random.choice((0, 0, self.random.randrange(self.hold_ms_max))))
        if answer:
            self.answers.append(answer)
            self.heard_from(client.node.address, answer.sent)
        return answer and answer.is_goose

    def violations(self):
        return history.check(list(self.answers))

    def has_held(self):
        """Whether any response has granted a hold. Otherwise, no hold has been checked."""
        return any(it.held for it in self.answers)

    def tokens(self):
        return sorted({it.token for it in self.answers if it.is_goose})

    def stop(self):
        super().stop()
        for it in self.clients:
            it.connection.close()
