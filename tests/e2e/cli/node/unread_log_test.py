"""A log that is not being read, as after Ctrl-S or with a hung log driver, must not affect the
node.
"""

import array
import fcntl
import os
import signal
import subprocess
import termios

from tests.support import harness

ROOM = 4096  # The minimum capacity of a pipe.
NEARLY_FULL = ROOM - 600  # Above this many bytes, the next log lines do not fit in the pipe.


class Unread(harness.Node):
    """A node that shares a small stderr pipe with its keeper. Only read() drains the pipe."""

    def start_as(self, command, restore_signals=True, **variables):
        self.out, log = os.pipe()
        fcntl.fcntl(log, fcntl.F_SETPIPE_SZ, ROOM)
        self.process = subprocess.Popen(command, env=harness.environment(**variables), stderr=log,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        os.close(log)
        return self

    def is_nearly_full(self):
        waiting = array.array("i", [0])
        fcntl.ioctl(self.out, termios.FIONREAD, waiting)
        return waiting[0] > NEARLY_FULL

    def read(self):
        """Reads the log until both node and keeper have exited."""
        with open(self.out, errors="replace", encoding="utf-8") as out:
            return out.read()


class UnreadLog(harness.ClusterTest):
    def begin(self):
        """Starts a goose whose log pipe is full, and two ducks."""
        self.goose = self.node(Unread).start(DUCK_LOG_LEVEL="debug")
        harness.until("the first node is the goose", self.goose.is_goose)
        self.ducks = [self.joined(self.goose) for _ in range(2)]
        self.until_voters([self.goose, *self.ducks], 3)
        while not self.goose.is_nearly_full():
            self.hand_over_and_back()

    def hand_over_and_back(self):
        for to in (self.ducks[0], self.goose):
            self.hand_over_to(to, self.ducks[1])

    def test_does_not_block_the_goose(self):
        self.begin()
        before = self.goose.status()
        for _ in range(3):
            self.hand_over_and_back()
        self.assertEqual(self.goose.status()["starts"], before["starts"])
        self.assertEqual(self.goose.status()["id"], before["id"])
        self.goose.signal(signal.SIGTERM)
        words = self.goose.read()
        self.assertEqual(self.goose.wait(), 0)
        handovers = words.count("event=goose ")
        self.assertGreater(handovers, 2 * 3, words)

    def test_does_not_block_the_keeper(self):
        self.begin()
        node = self.goose.pid()
        os.kill(node, signal.SIGKILL)
        self.until_one_goose(self.ducks)
        self.assertEqual(self.goose.wait(), 128 + signal.SIGKILL)


if __name__ == "__main__":
    harness.main()
