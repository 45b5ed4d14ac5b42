"""Hundreds of ducks: real nodes, many in one process, that report when they know a new goose."""

import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from cluster import LIMIT_S, wait_for
from ddg import PROGRAM, ROOT, DdgCluster, Node

FLOCK = ROOT / "build" / "release" / "duckduckgoose-flock"
MEMORY = Path("/dev/shm")
VOTERS = 3
REST_S = 2.5  # between two rounds, until no node writes to its disk any more
ASK_EACH_S = 0.005
PROCESSES = 2  # that share the ducks


class Host:
    """One process with many ducks, and its last reports. It notifies `news` after each report."""

    def __init__(self, count, folder, join, news):
        self.whole_ns = 0  # when all of them last knew the same goose and had all links
        self.geese = {}  # token: (when the first duck knew it, when the last one did)
        self.process = subprocess.Popen([FLOCK, str(count), str(folder), join, str(VOTERS)],
                                        stdout=subprocess.PIPE, text=True)
        self._reader = threading.Thread(target=self._read, args=[news], daemon=True)
        self._reader.start()

    def _read(self, news):
        for line in self.process.stdout:
            what, *numbers = line.split()
            with news:
                if what == "whole":
                    self.whole_ns = int(numbers[0])
                else:
                    token, first, last = map(int, numbers)
                    self.geese[token] = first, last
                news.notify()

    def end(self):
        self.process.kill()
        self.process.wait(LIMIT_S)
        self._reader.join(LIMIT_S)


class Flock(DdgCluster):
    """Three voters with their keepers, and `ducks` that only watch."""

    NEEDS = DdgCluster.NEEDS | {str(FLOCK): "the release build"}

    def __init__(self, ducks, *arguments, program=PROGRAM):
        super().__init__(VOTERS, *arguments, program=program)
        self.ducks = ducks
        self.hosts = []
        self._news = threading.Condition()

    def start(self):
        super().start()
        wait_for(self.is_whole)
        # No duck may become a voter.
        subprocess.run([self.program, "set", "voters", str(VOTERS), "--node", self.address],
                       check=True, stdout=subprocess.DEVNULL)

    @property
    def address(self):
        return f"localhost:{self.members[0].port}"

    def hatch(self):
        """Starts all ducks. Returns the seconds until the last one has joined."""
        # In memory, because a thousand ducks on one disk would wait for each other.
        folder = tempfile.TemporaryDirectory(prefix="duckduckgoose-bench-",
                                             dir=MEMORY if MEMORY.is_dir() else None)
        self._undo.callback(folder.cleanup)
        begin = time.monotonic_ns()
        rest = self.ducks
        for number in range(PROCESSES, 0, -1):
            share = rest // number
            rest -= share
            if share:
                self.hosts.append(Host(share, Path(folder.name, str(number)), self.address,
                                       self._news))
                self._undo.callback(self.hosts[-1].end)
        self.await_whole(begin)
        return (max(host.whole_ns for host in self.hosts) - begin) / 1e9

    def wait(self, condition):
        """Waits for reports of the ducks that make `condition` true. Asking the ducks would take
        their time.
        """
        with self._news:
            if not self._news.wait_for(condition, LIMIT_S):
                raise TimeoutError(f"not within {LIMIT_S:.0f} s")

    def await_whole(self, since_ns):
        """Waits until every duck knows the same goose and has a link to each voter, at a time after
        `since_ns`.
        """
        self.wait(lambda: all(host.whole_ns > since_ns for host in self.hosts))

    def cut_links(self):
        """Cuts the links of all ducks at once. Returns the seconds until they are back, and the
        shortest lease of the goose in that time, in milliseconds. 0: the goose lost it.
        """
        goose, _ = self.leader()
        token, leases = goose.status()["token"], []
        begin_ns = time.monotonic_ns()
        for host in self.hosts:
            host.process.send_signal(signal.SIGUSR1)

        def are_back():
            time.sleep(ASK_EACH_S)
            it = goose.status()
            if it:  # A busy goose may answer late, and still have its lease.
                is_kept = it["mode"] == "goose" and it["token"] == token
                leases.append(it["lease_ms"] if is_kept else 0)
            return it and all(host.whole_ns > begin_ns for host in self.hosts)
        wait_for(are_back)
        return (max(host.whole_ns for host in self.hosts) - begin_ns) / 1e9, min(leases)

    def first_and_last(self, token, begin_ns):
        """The milliseconds until the first and until the last duck knew the next goose. That is the
        first goose after the one of `token` that all ducks have known.
        """
        def common():
            return {it for it in set.intersection(*(set(host.geese) for host in self.hosts))
                    if it > token}
        self.wait(common)
        heard = [host.geese[min(common())] for host in self.hosts]
        return ((min(first for first, _ in heard) - begin_ns) / 1e6,
                (max(last for _, last in heard) - begin_ns) / 1e6)

    def lose_goose(self, kind):
        """Sends the signal to the goose, and waits until the node is back as a duck. Returns
        first_and_last().
        """
        goose, _ = self.leader()
        token = goose.status()["token"]
        begin_ns = int(1e9 * goose.signal(kind))
        told = self.first_and_last(token, begin_ns)
        goose.process.wait(LIMIT_S)
        goose.end()
        self.members[self.members.index(goose)] = Node(goose.port, self.folder, self.arguments,
                                                       self.program)
        wait_for(lambda: self.agreed(self.members) is not None and self.is_whole())
        self.await_whole(begin_ns)
        time.sleep(REST_S)
        return told

    def is_whole(self):
        answers = [node.status() for node in self.members]
        def is_there(it):  # a node that has just started may not vote yet
            return it and it["voters_connected"] == VOTERS and it["role"] != "restarting"
        return super().is_whole() and all(map(is_there, answers))
