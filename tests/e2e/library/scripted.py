"""A fixture for short Python programs that use the library beside a fake node."""

import pathlib
import sys

from tests.support.fake_socket_node import FakeSocketNode
from tests.support.library_fixture import WorkersTest
from tests.support.waiting import LIMIT

PRELUDE = """if True:
            import ctypes, duckduckgoose, os, resource, signal, subprocess, sys, threading
            os.environ["DUCK_PORT"] = sys.argv[1]

            def say(*words):
                os.write(1, " ".join(map(str, words)).encode() + b"\\n")

            def await_test():
                signal.sigwait([signal.SIGUSR1])

            def stay():
                threading.Event().wait()

            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
"""


class ScriptedTest(WorkersTest):
    """The node grants every service with a lease that outlasts the test."""

    def setUp(self):
        super().setUp()
        self.fake = FakeSocketNode(pathlib.Path(self.folder, "node.sock"), token=7, delays=True)
        self.fake.lasts_us = 10 * LIMIT * 1_000_000
        self.addCleanup(self.fake.close)

    def python(self, program, **options):
        """In the program, await_test() returns when the test sends SIGUSR1."""
        return self.worker(self.node(), sys.executable, "-B", "-Wignore", "-c", PRELUDE + program,
                           self.fake.path, **options)
