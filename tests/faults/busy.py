"""Checks that a healthy goose keeps its role on a permanently overloaded machine.

usage: busy.py PROGRAM [--seconds N] [--memory PERCENT]

Three nodes with the default promise run alongside ten CPU-bound processes per core, processes that
repeatedly fill the memory, and others that write to the nodes' disk. The nodes are healthy, so none
must be killed and the goose must not change. The last line of output is a summary. The exit code is
1 if a node was killed or the goose changed. Needs stress-ng.
"""

import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from tests.support import harness

PROCESSES_PER_CORE = 10
SETTLE_S = 120  # The time allowed for all nodes to respond again once the load has stopped.


def stress(folder, seconds, memory):
    """The command that keeps the whole machine busy."""
    busy = PROCESSES_PER_CORE * os.cpu_count()
    return ["stress-ng", "--quiet", "--timeout", f"{seconds}s", "--temp-path", folder,
            "--cpu", str(busy),
            "--vm", "2", "--vm-bytes", f"{memory}%", "--vm-method", "write64",
            "--hdd", "2", "--hdd-bytes", "1g", "--hdd-opts", "wr-seq,fsync"]


class Busy(harness.ClusterTest):
    """Uses ClusterTest to run the nodes, and to print their logs after a failure."""

    options = None

    def runTest(self):  # pylint: disable=invalid-name
        nodes = self.cluster(3, DUCK_PROMISE="1s")
        before = {node: (node.status(), node.pid()) for node in nodes}
        goose = next(node for node, (status, _) in before.items() if status["mode"] == "goose")
        began = time.monotonic()
        with tempfile.TemporaryDirectory(prefix="ddg-stress-", dir=self.folder) as folder:
            subprocess.run(stress(folder, self.options.seconds, self.options.memory), check=True)
        took = time.monotonic() - began
        killed = [node.address for node in nodes if node.pid() != before[node][1]]
        self.assertEqual(killed, [], "these were killed, or ended")
        harness.until("all answer", lambda: all(node.status() for node in nodes), SETTLE_S)
        tokens = [status["token"] for status in (before[goose][0], goose.status())]
        self.assertEqual(tokens[0], tokens[1], "the goose has changed")
        print(f"busy: one goose and no kill in {took:.0f} s")


def main():
    parser = harness.parser(__doc__)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--memory", type=int, default=90, help="percent of what is free")
    Busy.options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill the nodes.
    return 0 if unittest.TextTestRunner(verbosity=0).run(Busy()).wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
