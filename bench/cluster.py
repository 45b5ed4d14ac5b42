"""The common part of all measured systems: members that are processes, one of which leads."""

import contextlib
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent))

from tests.support.processes import never_resumed  # noqa: E402

LIMIT_S = 60.0
PAUSE_S = 0.0002  # between two questions, because these need the cores of the members
SOMEBODY = "somebody"  # the answer of a member that follows a leader but does not name it


@dataclass(frozen=True)
class Kind:
    """A fault of the leader: which of its processes get which signal."""

    title: str
    whom: str  # "node", "keeper", "both", or "main": the process that operators see
    how: signal.Signals


KILL = Kind("kill -9 of the node", "node", signal.SIGKILL)
KILL_KEEPER = Kind("kill -9 of the keeper", "keeper", signal.SIGKILL)
KILL_BOTH = Kind("kill -9 of both", "both", signal.SIGKILL)
STOP = Kind("SIGSTOP of the node", "node", signal.SIGSTOP)
STOP_BOTH = Kind("SIGSTOP of both", "both", signal.SIGSTOP)
TERM = Kind("SIGTERM", "main", signal.SIGTERM)


@dataclass(frozen=True)
class Setting:
    """One system, with its settings for the measurements."""

    name: str
    make: type  # a Cluster
    arguments: tuple = ()
    kinds: tuple = (KILL, STOP, TERM)
    stale: tuple = (STOP,)  # the faults after which it is asked if it still leads
    size_max: int = 1000  # the largest number of members

    def missing(self):
        """Why the system cannot be measured here, in words. None: it can."""
        for program, package in self.make.NEEDS.items():
            if not shutil.which(program) and not Path(program).exists():
                return f"{package} is not installed"
        return "it takes root" if self.make.NEEDS_ROOT and os.geteuid() != 0 else None

    def start(self, size):
        return self.make(size, *self.arguments)


class Asker:
    """Sends one question to one port, again and again over the same connection."""

    def __init__(self, port, question, read, keeps=True):
        self.port, self.question, self.read, self.keeps = port, question, read, keeps
        self.socket = self.file = None

    def send(self):
        try:
            if self.socket is None:
                self.socket = socket.create_connection(("127.0.0.1", self.port), timeout=1)
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.file = self.socket.makefile("rb")
            self.socket.sendall(self.question)
        except OSError:
            self.close()

    def receive(self):
        """The answer as `read` returns it. None: there is no answer."""
        try:
            answer = self.file and self.read(self.file)
        except (OSError, ValueError):
            answer = None
        if answer is None or not self.keeps:
            self.close()
        return answer

    def ask(self):
        self.send()
        return self.receive()

    def close(self):
        if self.file is not None:
            self.file.close()
        if self.socket is not None:
            self.socket.close()
        self.socket = self.file = None


def http_json(file):
    """Reads the JSON of one HTTP answer."""
    length = None
    for line in iter(file.readline, b"\r\n"):
        if not line:
            raise OSError("closed")
        if line.lower().startswith(b"content-length:"):
            length = int(line.split(b":")[1])
    return json.loads(file.read(length))


class Member:
    """One member: a process, or two processes of which one watches the other."""

    def __init__(self, name, command, **how):
        self.name = name  # as other members name it
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL,
                                        stderr=subprocess.DEVNULL, **how)
        self._asker = None

    # Each system implements these.
    def asker(self):
        """A new Asker for the question which member leads."""
        raise NotImplementedError

    def named(self, answer):
        """The leader in that answer: a name, SOMEBODY or None."""
        raise NotImplementedError

    @property
    def processes(self):
        """{kind of process: its pids}. The first kind is the node. If there is a second, it is the
        keeper.
        """
        return {"node": [self.process.pid]}

    def claimers(self):
        """New Askers for all questions that tell if this member itself leads."""
        return [self.asker()]

    def claims(self, answer):
        """True: an answer to one of them says that this member leads."""
        return self.named(answer) == self.name

    # The same for all systems.
    def leader(self):
        """The leader that this member names now."""
        self._asker = self._asker or self.asker()
        answer = self._asker.ask()
        return None if answer is None else self.named(answer)

    def pids(self, whom):
        node, *keeper = self.processes.values()
        if whom == "both":
            return [pid for pids in self.processes.values() for pid in pids]
        if whom == "main":
            return [self.process.pid]
        return keeper[0] if whom == "keeper" else node

    def signal(self, kind):
        """Sends the signal of `kind`. Returns when it was sent."""
        pids = self.pids(kind.whom)
        # Both are stopped first: neither may see the other die.
        stopped = pids if kind.whom == "both" else []
        with never_resumed(*stopped):
            begin = time.monotonic()
            for pid in reversed(stopped):
                kill(pid, signal.SIGSTOP)
            for pid in pids:
                kill(pid, kind.how)
        return begin

    def end(self):
        if self._asker:
            self._asker.close()
        for pid in self.pids("both"):
            kill(pid)
        self.process.wait(LIMIT_S)


class Cluster:
    """`size` members on loopback that agree on a leader. Leaves nothing behind."""

    NEEDS = {}  # {program or file: its Debian package}
    NEEDS_ROOT = False
    RESTS_AFTER_S = 0  # It writes to its disk for so long, which would disturb.

    def __init__(self, size, *arguments):
        self.size, self.arguments, self.members = size, list(arguments), []

    def start(self):
        """Fills `members`."""
        raise NotImplementedError

    def is_whole(self):
        """True: all members have found each other."""
        return True

    def __enter__(self):
        with contextlib.ExitStack() as undo:
            self.folder = undo.enter_context(
                tempfile.TemporaryDirectory(prefix="duckduckgoose-bench-"))
            undo.callback(self.end)
            self.start()
            started = time.monotonic()
            wait_for(lambda: self.agreed(self.members) is not None)
            self.agreed_after = time.monotonic() - started
            wait_for(self.is_whole)
            self._rested_at = time.monotonic() + self.RESTS_AFTER_S
            self._undo = undo.pop_all()
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Ends all members. Does nothing the second time."""
        self._undo.close()

    def end(self):
        for member in self.members:
            member.end()

    @staticmethod
    def agreed(members, other_than=None):
        """The leader that all of them name, if it is not `other_than`. None: they do not agree.

        After the first member that does not agree, the others are not asked, because questions take
        computing time from the election.
        """
        named = set()
        for member in members:
            named.add(member.leader())
            if named & {None, other_than}:
                return None
        leaders = named - {SOMEBODY}
        return leaders.pop() if len(leaders) == 1 else None

    def leader(self):
        """The member that leads now, and the other members."""
        wait_for(lambda: self.agreed(self.members) is not None)
        name = self.agreed(self.members)
        leader = next(it for it in self.members if it.name == name)
        return leader, [it for it in self.members if it is not leader]

    def await_other(self, others, old):
        """Waits until all `others` name the same leader and it is not `old`."""
        wait_for(lambda: self.agreed(others, old.name) is not None)

    def fail(self, kind):
        """How many seconds after the signal to the leader all others name the same new leader."""
        leader, others = self.leader()
        rests = max(0, self._rested_at - time.monotonic())
        time.sleep(rests + random.uniform(0.05, 1.05))  # at any moment
        begin = leader.signal(kind)
        self.await_other(others, leader)
        return time.monotonic() - begin


def free_ports(count):
    """Ports that are free now, on both loopback families."""
    taken = []
    try:
        while len(taken) < count:
            probe = socket.socket(socket.AF_INET6)
            probe.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
            probe.bind(("::", 0))
            taken.append(probe)
        return [probe.getsockname()[1] for probe in taken]
    finally:
        for probe in taken:
            probe.close()


def kill(pid, how=signal.SIGKILL):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, how)


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] not in "ZX"
    except (FileNotFoundError, ProcessLookupError):
        return False


def wait_for(condition):
    end = time.monotonic() + LIMIT_S
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"not within {LIMIT_S:.0f} s")
        time.sleep(PAUSE_S)
