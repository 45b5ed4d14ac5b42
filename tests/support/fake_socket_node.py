"""The end of a node's local socket, for tests of a runner: it speaks docs/protocol.md, section 12,
and does what the test says. So it also does what a real node shows rarely.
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
    """One runner, or the keeper of a dead one."""

    def __init__(self, node, connection):
        self.node, self.connection = node, connection
        self.heard = []  # All that it has said, as objects.

    def say(self, **line):
        with contextlib.suppress(OSError):
            self.connection.sendall(json.dumps(line).encode() + b"\n")

    def read(self):
        with contextlib.suppress(OSError):
            for text in self.connection.makefile():
                self.node.hear(self, json.loads(text))

    def close(self):
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
        self.connection.close()


class FakeSocketNode:
    """Gives its name to the runner that asks, while `token` is set."""

    def __init__(self, path, token=None, **hello):
        self.path = pathlib.Path(path)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.unlink(missing_ok=True)
        self.hello = HELLO | hello
        self.lines = []
        self.token = token  # The name is on this machine, with this token.
        self.more = {}  # More keys of each answer.
        self.lasts_us = 4_000_000
        self.answers = True  # False: this node hears the questions, and says nothing.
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
        """Gives the name to the runner, and calls it."""
        self.token, self.more = token, more
        self.call()

    def call(self):
        for line in list(self.lines):
            line.say(type="call")

    def asks(self):
        """All questions so far, of all lines."""
        return [it for line in list(self.lines) for it in list(line.heard) if it["type"] == "ask"]

    def close(self):
        """Like a node that ends."""
        self.listener.close()
        self.path.unlink(missing_ok=True)
        for line in list(self.lines):
            line.close()
