"""Counts what the nodes do for a program that leads many services.

usage: many_names_test.py PROGRAM LIBRARY
"""

import json
import pathlib
import re
import sys

from tests.support import harness, processes
from tests.support.library_fixture import WorkersTest

COUNT = 60
WORKER = f"""
import duckduckgoose, os, signal
for number in range({COUNT}):
    duckduckgoose.lead(f"shard{{number}}", lambda _: os.write(1, b"turn\\n"), 1000)
signal.pause()
"""


def bytes_received(node):
    sockets = processes.output_of("ss", "-HOtnip").splitlines()
    return sum(int(count) for it in sockets if f"pid={node.pid()}," in it
               for count in re.findall(r"bytes_received:(\d+)", it))


def reads(node):
    return int(re.search(r"syscr: (\d+)", pathlib.Path(f"/proc/{node.pid()}/io").read_text())[1])


class ManyNames(WorkersTest):
    def setUp(self):
        super().setUp()
        self.goose, self.holder, self.other = self.cluster_for_services()
        self.active = self.start(self.holder)
        self.active.until_line("turn", COUNT)

    def start(self, node):
        return self.worker(node, sys.executable, "-B", "-c", WORKER)

    def test_lookup_of_one_service_does_not_fetch_the_others(self):
        everything = len(json.dumps(self.ask(self.other, "/names")))
        before = bytes_received(self.other)
        for number in range(20):
            status = self.ask(self.other, f"/names/shard{number}/status")
            self.assertEqual(status["goose"]["address"], self.holder.address)
        self.assertLess(bytes_received(self.other) - before, 20 * everything / 3)

    def test_death_does_not_make_the_node_search_for_processes(self):
        spare = self.start(self.other)
        before = reads(self.holder)
        self.active.kill()
        spare.until_line("turn", COUNT)
        self.assertLess(reads(self.holder) - before, 2 * COUNT)


if __name__ == "__main__":
    harness.main()
