"""Fixtures for the tests of the client library. Their arguments are PROGRAM LIBRARY."""

import json
import pathlib
import signal
import sys

from . import ROOT, harness, overlap

SOURCES = ROOT / "tests/e2e/library"


def library_folder():
    return pathlib.Path(harness.path_argument(2)).resolve().parent


class Worker(harness.Node):
    """A program that uses the library to talk to a local node. `process` is that program."""

    def start_at(self, node, *command, wrapper=()):
        self.wrapper = wrapper
        return self.start_as([str(it) for it in command], DUCK_PORT=node.port, DUCK_DATA=node.data,
                             LD_LIBRARY_PATH=library_folder(), PYTHONPATH=ROOT / "library")

    def lines(self, start):
        """Returns the lines that begin with `start`, except one that is still being written."""
        *complete, _ = self.words().split("\n")
        return [it for it in complete if it.startswith(start)]

    def until_line(self, start, times=1):
        """Waits until `times` lines begin with `start`, and returns the last such line."""
        return harness.until(f"{times} line(s) of the output start with {start!r}", lambda: (
            len(self.lines(start)) >= times and self.lines(start)), show=self.words)[-1]

    def kill(self):
        if self.runs():
            self.process.kill()
            self.process.wait()


class WorkersTest(harness.ClusterTest):
    def worker(self, node, *command, **options):
        """Starts `command` as a client of `node`."""
        worker = self.node(Worker, node.port)
        worker.log = pathlib.Path(self.folder, f"worker-{len(self.nodes)}.log")
        return worker.start_at(node, *command, **options)


class SlowWorkersTest(WorkersTest):
    """Runs slow_worker.py, and fails if work for the service "mail" has overlapped."""

    def tearDown(self):
        super().tearDown()
        self.assertEqual([str(it) for it in self.overlaps("mail")], [])

    def book(self, name):
        book = pathlib.Path(self.folder, f"{name}.book")
        book.touch()
        return book

    def overlaps(self, name):
        return overlap.check(overlap.parse(self.book(name).read_text()))

    def start(self, node, name="mail", **options):
        worker = self.worker(node, sys.executable, "-B", SOURCES / "slow_worker.py",
                             self.book(name), json.dumps({"name": name} | options),
                             wrapper=node.wrapper)
        worker.until_line("waits")
        return worker

    def until_service(self, node, key, name="mail"):
        """Waits until `key` is set in the service's status, and returns that status."""
        return harness.until(f"the status of {name} has {key!r}", lambda: next(
            (it for it in self.ask(node, "/names")["names"] if it["name"] == name and it.get(key)),
            None))

    @staticmethod
    def finish(worker):
        """Lets the worker finish its current piece of work, once its turn is ending."""
        pieces = len(worker.lines("begin"))
        worker.until_line("turn is ending", pieces)
        worker.signal(signal.SIGUSR1)
        worker.until_line("sent", pieces)
