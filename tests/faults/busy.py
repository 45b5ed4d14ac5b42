"""Checks that a healthy goose keeps its role on a permanently overloaded machine.

usage: busy.py PROGRAM [--seconds N] [--memory PERCENT]

Three nodes with the default promise run alongside ten CPU-bound processes per core, processes that
repeatedly fill the memory, and others that write to the nodes' disk. The nodes are healthy, so none
must be killed and the goose must not change. The last line of output is a summary. The exit code is
1 if a node was killed or the goose changed. Needs stress-ng.
"""

import os
import subprocess
import tempfile

from tests.support import driver, status_client

PROCESSES_PER_CORE = 10


def stress(folder, seconds, memory):
    """The command that keeps the whole machine busy."""
    busy = PROCESSES_PER_CORE * os.cpu_count()
    return ["stress-ng", "--quiet", "--timeout", f"{seconds}s", "--temp-path", folder,
            "--cpu", str(busy),
            "--vm", "2", "--vm-bytes", f"{memory}%", "--vm-method", "write64",
            "--hdd", "2", "--hdd-bytes", "1g", "--hdd-opts", "wr-seq,fsync"]


class Busy(driver.Rounds):
    fault_names = ["overload"]
    patience_s = 120

    def setUp(self):
        super().setUp()
        self.goose, *_ = self.cluster(3, DUCK_PROMISE="1s")
        self.token, self.pids = self.goose.status()["token"], [it.pid() for it in self.nodes]

    def is_settled(self):
        self.assertEqual([it.pid() for it in self.nodes], self.pids, "expected no node to exit")
        return all(it.status(status_client.ATTEMPT_S) for it in self.nodes)

    def inject(self, _fault):
        with tempfile.TemporaryDirectory(prefix="ddg-stress-", dir=self.folder) as folder:
            subprocess.run(stress(folder, self.options.seconds, self.options.memory), check=True)

    def finish(self):
        self.assertEqual(self.goose.status()["token"], self.token, "expected no change of goose")
        self.totals.update(seconds=self.options.seconds)


if __name__ == "__main__":
    parser = driver.parser(__doc__, seed=False)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--memory", type=int, default=90, help="percent of what is free")
    driver.main("busy", Busy, parser.parse_args())
