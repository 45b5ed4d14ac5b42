"""The node's end of the local socket (docs/protocol.md, section 12), for testing a runner.

A test controls this fake node, and so can produce situations that are rare with a real node.
"""

import contextlib
import json
import pathlib
import socket
import threading

CLUSTER = "5b0e4c1d77aa9e20"
HELLO = {"type": "node", "protocol": [1, 1], "version": "0.2.0", "cluster": "default",
         "id": "9f3c1a7be204d856"}


class Connection:
    """A connection from a runner, or from the keeper of a dead runner."""

    def __init__(self, node, connection):
        self.node, self.connection = node, connection
        self.heard = []  # Every message received, parsed from JSON.
        self.has_ended = False

    def say(self, **line):
        with contextlib.suppress(OSError):
            self.connection.sendall(json.dumps(line).encode() + b"\n")

    def read(self):
        with contextlib.suppress(OSError):
            for text in self.connection.makefile():
                self.node.hear(self, json.loads(text))
        self.has_ended = True

    def close(self):
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
        self.connection.close()


class FakeSocketNode:
    """Grants the service to any runner that requests it, as long as `token` is set."""

    def __init__(self, path, token=None, **hello):
        self.path = pathlib.Path(path)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.unlink(missing_ok=True)
        self.hello = HELLO | hello
        self.lines = []
        self.token = token  # If set, the service is granted to this machine with this token.
        self.more = {}  # Extra fields for each grant.
        self.lasts_us = 4_000_000
        self.answers = True  # If false, the node records `ask` messages but does not respond.
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(str(self.path))
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                self.lines.append(Connection(self, connection))
                threading.Thread(target=self.lines[-1].read, daemon=True).start()

    def hear(self, line, said):
        line.heard.append(said)
        if said["type"] == "runner":
            line.say(**self.hello)
        elif said["type"] == "ask" and self.answers:
            line.say(**self.answer_to(said))

    def answer_to(self, ask):
        answer = {"type": "answer", "number": ask["number"]}
        has_name = ask["is"] in ("runs", "leaves") and ask["token"] == self.token
        is_free = ask["is"] == "waits" and ask.get("token") != self.token
        if self.token and (has_name or is_free):
            answer |= {"token": self.token, "lasts_us": self.lasts_us, "cluster_id": CLUSTER,
                       "promise_us": self.lasts_us // 2}
            answer |= self.more
        return answer

    def give(self, token, **more):
        """Grants the service with this token, and prompts the runners to ask for it."""
        self.token, self.more = token, more
        self.call()

    def call(self):
        for line in list(self.lines):
            line.say(type="call")

    def asks(self):
        """Returns all `ask` messages received so far, on any connection."""
        return [it for line in list(self.lines) for it in list(line.heard) if it["type"] == "ask"]

    def close(self):
        """Imitates the exit of the node."""
        self.listener.close()
        self.path.unlink(missing_ok=True)
        for line in list(self.lines):
            line.close()
