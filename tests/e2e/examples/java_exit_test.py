"""Checks that System.exit() in the work of Worker.java does not deadlock with its shutdown hook.

usage: java_exit_test.py PROGRAM
"""

import pathlib
import shutil
import unittest

from tests.support import ROOT, harness
from tests.support.library_fixture import Worker


@unittest.skipUnless(shutil.which("javac"), "there is no JDK")
class JavaExit(harness.ClusterTest):
    def test_replica_exits_if_its_work_calls_exit(self):
        source = pathlib.Path(self.folder, "Worker.java")
        source.write_text(
            (ROOT / "examples/http/Worker.java").read_text()
            .replace("permit = askToWork()", "permit = Optional.of(new Permit(1, 0))")
            .replace("Worker::sendOneMail", "permit -> System.exit(3)"))
        replica = self.node(Worker)
        replica.start_as(["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", source],
                         PORT=replica.port, WORK_MS=100)
        self.assertEqual(replica.wait(2 * harness.LIMIT), 3)


if __name__ == "__main__":
    harness.main()
