"""Checks that tests see a worker's output in whole lines."""

import os
import subprocess
import sys
import unittest

from tests.support import ROOT, harness, scratch, skips
from tests.support.library_fixture import Worker


class WorkerOutput(unittest.TestCase):
    def test_line_is_ignored_until_it_is_complete(self):
        worker = Worker(self.enterContext(scratch.folder()), 0)
        worker.log.write_text("child 17\nchild 4")
        self.assertEqual(worker.lines("child"), ["child 17"])
        worker.log.write_text("child 17\nchild 42\n")
        self.assertEqual(worker.lines("child"), ["child 17", "child 42"])

    def test_workers_do_not_inherit_unbuffered_output(self):
        program = "from tests.support import harness; print(*harness.environment())"
        inherited = subprocess.check_output(
            [sys.executable, "-B", "-c", program], cwd=ROOT, text=True, timeout=harness.LIMIT,
            env=os.environ | {"PYTHONUNBUFFERED": "1"})
        self.assertNotIn("PYTHONUNBUFFERED", inherited.split())


if __name__ == "__main__":
    skips.main()
