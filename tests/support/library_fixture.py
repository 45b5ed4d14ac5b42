"""Fixtures for the tests of the client library. Their arguments are PROGRAM LIBRARY."""

import pathlib

from . import ROOT, harness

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
        return [it for it in self.words().splitlines() if it.startswith(start)]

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
