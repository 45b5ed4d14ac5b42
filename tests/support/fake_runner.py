"""A fake runner that follows docs/protocol.md.

It requests a service from its local node, and pretends to run a command while it has the grant. A
Book checks that no service is ever active on two runners.
"""

import contextlib
import json
import os
import pathlib
import selectors
import socket
import threading
import time

from . import harness
from .observer import Observer

QUESTIONS_IN_GRANT = 8


def sockets_of(node):
    """Returns the possible paths of the node's runner socket, the most likely first."""
    name = pathlib.Path("duckduckgoose", f"{node.port}.sock")
    own = os.environ.get("XDG_RUNTIME_DIR")
    return ["/run" / name, *([own / name] if own else []), node.data / "runners.sock"]


def connect_to(node):
    """Connects to the node's runner socket. Returns None if the node is not listening."""
    for path in sockets_of(node):
        line = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError):
            line.connect(str(path))
            return line
        line.close()
    return None


def hello(node, user, **more):
    """Connects as this user's runner for the service `mail`, and returns the node's response."""
    os.seteuid(user)
    try:
        line = connect_to(node)
    finally:
        os.seteuid(0)
    with line, line.makefile() as answers:
        FakeRunner.say(line, type="runner", protocol=[1, 1], run="0" * 32, priority=100,
                       **{"version": "test", "name": "mail"} | more)
        return json.loads(answers.readline())


class Book(Observer):
    """Records each start of a service on a runner, and detects overlaps and stale tokens."""

    interval_s = 0.05

    def __init__(self):
        super().__init__()
        self.lock = threading.Lock()
        self.turns = []  # (service, token, runner), in chronological order.
        self.running = {}  # Maps each service to the runner that started it last.
        self.errors = []

    def look(self):
        return bool(self.turns)

    def violations(self):
        return list(self.errors)

    def begin(self, runner, token):
        with self.lock:
            other = self.running.get(runner.name)
            if other and other is not runner and other.is_holder():
                self.errors.append(f"{runner.name} started on {runner.node.address} while it was "
                                   f"still running on {other.node.address}")
            if any(name == runner.name and token <= last for name, last, _ in self.turns):
                self.errors.append(f"{runner.name} started with the stale token {token}")
            self.turns.append((runner.name, token, runner))
            self.running[runner.name] = runner

    def holder(self, name):
        with self.lock:
            runner = self.running.get(name)
            return runner if runner and runner.is_holder() else None


class FakeRunner(threading.Thread):
    def __init__(self, book, node, name, priority=100, **more):
        super().__init__(daemon=True)
        self.more = more  # Further keys of the runner's hello.
        self.book, self.node, self.name, self.priority = book, node, name, priority
        self.hello = {}  # The hello message that the node has sent.
        self.token = self.cluster = self.until = None
        self.number, self.asked_at, self.ask_at = 0, 0.0, None
        self.is_over = self.is_killed = False
        self.wakes, self.waker = socket.socketpair()
        self.start()

    def is_holder(self):
        until = self.until
        return until is not None and time.monotonic() < until

    def end(self):
        """Imitates the exit of a `--once` command, which releases the service immediately."""
        self.is_over = True
        self.wake()

    def kill(self):
        """Imitates a power failure: the command dies, and the runner sends nothing."""
        self.is_killed = True
        self.wake()

    def wake(self):
        with contextlib.suppress(OSError):  # The thread might already have exited.
            self.waker.send(b"x")
        self.join(harness.LIMIT)

    def run(self):
        with self.book.reporting_errors():  # A dead runner could never cause an overlap.
            while not (self.is_over or self.is_killed):
                line = connect_to(self.node)
                if line is None:
                    self.lapse()
                    time.sleep(harness.PAUSE)
                    continue
                with line, contextlib.suppress(OSError):
                    self.talk(line)
        self.until = None
        self.wakes.close()
        self.waker.close()

    def talk(self, line):
        self.say(line, type="runner", protocol=[1, 1], version="test", run="0" * 32,
                 name=self.name, priority=self.priority, **self.more)
        text = b""
        with selectors.DefaultSelector() as selector:
            selector.register(line, selectors.EVENT_READ)
            selector.register(self.wakes, selectors.EVENT_READ)
            while not self.is_killed:
                if self.is_over:
                    self.until = None
                    self.ask(line, "over")
                    return
                if self.lapse() or (self.ask_at and time.monotonic() >= self.ask_at):
                    self.ask(line)
                ready = {key.fileobj for key, _ in selector.select(self.pause())}
                if line not in ready:
                    continue
                new = line.recv(65536)
                if not new:
                    return
                *lines, text = (text + new).split(b"\n")
                for it in lines:
                    self.hear(line, json.loads(it))

    def pause(self):
        times = [it for it in (self.until, self.ask_at) if it is not None]
        return max(0.0, min(times) - time.monotonic()) if times else None

    def lapse(self):
        """Stops the fake command if the grant has just expired. Returns True if so."""
        if self.until is None or self.is_holder():
            return False
        self.until = self.ask_at = None
        return True

    @staticmethod
    def say(line, **words):
        line.sendall(json.dumps(words, separators=(",", ":")).encode() + b"\n")

    def ask(self, line, state=None):
        self.number += 1
        self.asked_at = time.monotonic()
        words = {"is": state or ("runs" if self.until else "waits")}
        if self.token:
            words |= {"token": self.token, "cluster_id": self.cluster}
        if self.until:
            left = max(0.0, self.until - self.asked_at)
            words["left_us"] = int(left * 1e6)
            self.ask_at = self.asked_at + max(0.01, left / QUESTIONS_IN_GRANT)
        self.say(line, type="ask", number=self.number, **words)

    def hear(self, line, said):
        if said["type"] == "node":
            self.hello = said
            if "refused" not in said:
                self.ask(line)
        elif said["type"] == "call":
            self.ask(line)
        elif said["type"] == "answer" and said["number"] == self.number and "token" in said:
            until = self.asked_at + said["lasts_us"] / 1e6 * 99 / 101 - 0.001
            if self.until is None and said["token"] > (self.token or 0):
                self.token, self.cluster, self.until = said["token"], said["cluster_id"], until
                self.ask_at = self.asked_at + said["lasts_us"] / 1e6 / QUESTIONS_IN_GRANT
                self.book.begin(self, self.token)
            elif self.is_holder() and said["token"] == self.token:
                self.until = max(self.until, until)
            if said.get("end") and self.until:
                self.until = self.ask_at = None  # The fake command stops immediately.
                self.ask(line)


class FakeRunnersTest(harness.ClusterTest):
    """A test with fake runners. It fails if a service was ever active on two at once."""

    def setUp(self):
        super().setUp()
        self.book = self.enterContext(Book())
        self.runners = []

    def tearDown(self):
        for it in self.runners:
            it.kill()
        super().tearDown()
        if self.runners or self.book.turns:
            self.book.verify()
