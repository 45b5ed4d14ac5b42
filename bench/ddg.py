"""A duckduckgoose cluster. Each node has a keeper, or none has."""

import contextlib
import os
import subprocess
import tempfile
from pathlib import Path

from cluster import (KILL, KILL_BOTH, KILL_KEEPER, STOP, STOP_BOTH, TERM, Asker, Cluster, Member,
                     Setting, free_ports, http_json, is_alive, wait_for)

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = ROOT / "build" / "release" / "duckduckgoose"


@contextlib.contextmanager
def secret():
    """Inside this block all nodes and commands share a secret, so their links use TLS."""
    with tempfile.TemporaryDirectory(prefix="duckduckgoose-bench-") as folder:
        file = f"{folder}/secret"
        subprocess.run([PROGRAM, "secret", file], check=True, stdout=subprocess.DEVNULL)
        os.environ["DUCK_SECRET_FILE"] = file
        try:
            yield
        finally:
            del os.environ["DUCK_SECRET_FILE"]


class Node(Member):
    def __init__(self, port, folder, arguments, program=PROGRAM):
        self.port = port
        super().__init__(
            str(port),
            [program, "--port", str(port), "--data", str(Path(folder, str(port))), *arguments],
            env={**os.environ, "DUCK_JOIN": ""})
        self._status = self.asker()
        self._node = self.process.pid

    def asker(self, path="/status"):
        question = f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
        return Asker(self.port, question, http_json)

    def claimers(self):
        return [self.asker("/status"), self.asker("/goose")]

    def claims(self, answer):
        return answer.get("mode") == "goose"

    def named(self, answer):
        goose = answer["goose"]
        return goose["address"].rsplit(":", 1)[1] if goose else None

    def status(self):
        """The status of the node. None: it does not answer."""
        return self._status.ask()

    @property
    def processes(self):
        keeper = self.process.pid
        if self.process.poll() is None:
            children = Path(f"/proc/{keeper}/task/{keeper}/children").read_text().split()
            self._node = int(children[0]) if children else self._node
        return {"node": [self._node]} | ({"keeper": [keeper]} if keeper != self._node else {})

    def end(self):
        self._status.close()
        super().end()
        wait_for(lambda: not is_alive(self._node))
        with contextlib.suppress(OSError):  # A killed node cannot remove its own socket.
            os.unlink(f"/run/duckduckgoose/{self.port}.sock")


class DdgCluster(Cluster):
    NEEDS = {str(PROGRAM): "the release build"}
    RESTS_AFTER_S = 3

    def __init__(self, size, *arguments, program=PROGRAM):
        super().__init__(size, *arguments)
        self.program = program

    def start(self):
        ports = free_ports(self.size)
        join = []
        for port in ports:
            self.members.append(Node(port, self.folder, join + self.arguments, self.program))
            wait_for(lambda: self.agreed(self.members[:1]))
            join = ["--join", f"localhost:{ports[0]}"]

    def is_whole(self):
        answers = [node.status() for node in self.members]
        return all(it and it["voters"] == self.size for it in answers)


class Secured(DdgCluster):
    """All nodes share a secret, so their links use TLS."""

    def start(self):
        file = f"{self.folder}/secret"
        subprocess.run([self.program, "secret", file], check=True, stdout=subprocess.DEVNULL)
        self.arguments += ["--secret-file", file]
        super().start()


class Founders(DdgCluster):
    """All nodes start at once with the same settings."""

    def start(self):
        ports = free_ports(self.size)
        slots = ",".join(f"localhost:{port}" for port in ports)
        words = ["--expect", str(self.size), "--join", slots, *self.arguments]
        self.members = [Node(port, self.folder, words) for port in ports]


OURS, TUNED = "duckduckgoose", "duckduckgoose, promise 100 ms"
KINDS = (KILL, KILL_KEEPER, KILL_BOTH, STOP, TERM)
HOW_STOPPED = (STOP, STOP_BOTH)
SECURED = Setting("duckduckgoose, with a secret", Secured)
SETTINGS = [
    Setting(OURS, DdgCluster, (), KINDS, HOW_STOPPED),
    Setting(TUNED, DdgCluster, ("--promise", "100ms"), KINDS, HOW_STOPPED),
    SECURED,
    Setting("duckduckgoose, no keeper", DdgCluster, ("--no-keeper",)),
]
AIMS = {
    (OURS, KILL): "<= 4 ms",
    (OURS, KILL_BOTH): "<= 1,200 ms",
    (OURS, STOP): "<= 270 ms",
    (OURS, TERM): "<= 3 ms",
    (TUNED, KILL_BOTH): "<= 130 ms",
    (TUNED, STOP): "<= 35 ms",
}
