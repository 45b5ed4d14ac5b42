"""Fixtures for the tests of `duckduckgoose run`, whose commands log their actions to a file."""

import itertools
import pathlib
import re

from . import harness
from .observer import Observer
from .processes import kill

# Records any process of an earlier command that is still alive when this one starts. Zombies have a
# size of 0, and are ignored.
NO_OTHER = """
    for pid in $(sed -n 's/^start [0-9]* //p; s/^daemon //p' $BOOK); do
      read -r size _ 2>/dev/null </proc/$pid/statm && [ "$size" != 0 ] &&
        echo "overlap $pid" >>$BOOK
    done"""


class Starts(Observer):
    """Reads the book of commands that look for their predecessors, as NO_OTHER does."""

    def __init__(self, book):
        super().__init__()
        self.book = book

    def look(self):
        """Returns the token of each start."""
        return [int(it) for it in re.findall(r"(?m)^start (\d+) ", self.book.read_text())]

    def violations(self):
        return re.findall(r"(?m)^overlap.*", self.book.read_text()) + [
            f"token {new} started after token {old}"
            for old, new in itertools.pairwise(self.look()) if new < old]


class BookTest(harness.ClusterTest):
    """A test whose commands and hooks log their actions to the file `book`."""

    def setUp(self):
        super().setUp()
        self.book = pathlib.Path(self.folder, "book")
        self.book.touch()

    def script(self, text):
        """Returns the argv of a command that runs this shell script with $BOOK set."""
        return ["sh", "-c", f"BOOK={self.book}\n{text}"]


class RunTest(BookTest):
    def end_all(self):
        """Kills only the nodes and runners, so that each keeper kills what it has started and then
        exits. If a keeper were killed too, the daemons would survive.
        """
        def have_exited():
            running = [node for node in self.nodes if node.runs()]
            for node in running:
                # A keeper that has just started has no child yet, so look again each time.
                if (pid := node.pid()) not in (None, node.process.pid):
                    kill(pid)
            return not running
        harness.until("all keepers have exited", have_exited)

    @staticmethod
    def code_of(node):
        return (node.status() or {}).get("cause_code")

    def lines(self):
        return self.book.read_text().splitlines()

    def until_line(self, start):
        """Waits for a line that begins with `start`, and returns it."""
        return harness.until(f"a command or hook logs a line starting with {start!r}", lambda: next(
            (line for line in self.lines() if line.startswith(start)), None))

    def hook(self, text):
        return f"BOOK={self.book}; {text}"

    def as_former_goose(self, text):
        """Returns an --on-duck hook that runs `text` when the goose steps down, not at startup."""
        return self.hook(f'[ -z "$DUCK_TOKEN" ] || {{ {text}; }}')

    def stays(self, more=""):
        """Returns a long-running command that starts a daemon and logs both PIDs."""
        return self.script(f"""{more}
            setsid sh -c 'sleep 1000 & echo "daemon $!" >>'$BOOK
            echo "start $DUCK_TOKEN $$" >>$BOOK
            while :; do sleep 1000 & wait $!; done""")

    def started(self, times=1):
        """Waits until the command has started `times` times. Returns its PID and its daemon's."""
        harness.until(f"the command has started {times} time(s)",
                      lambda: sum(x.startswith("start ") for x in self.lines()) >= times)
        start = [line for line in self.lines() if line.startswith("start ")][times - 1]
        daemon = [line for line in self.lines() if line.startswith("daemon ")][times - 1]
        return int(start.split()[-1]), int(daemon.split()[1])

    def run_one(self, *options, cmd=None, **variables):
        return self.node().start("run", *options, "--", *(cmd or self.stays()), **variables)

    def need(self, level):
        """Skips the test if this containment level is not available on this machine."""
        code, _, err = harness.call("run", "--contain", level, "--once", "--port", "0", "--data",
                                    pathlib.Path(self.folder, f"try-{level}"), "--", "true")
        if code == harness.CONFIGURATION:
            self.skipTest(err.strip())
        self.assertEqual(code, 0, err)

    def cluster_of_three(self, *options, cmd=None, **variables):
        """Starts three nodes that run CMD. The first one is the goose."""
        cmd = cmd or self.stays()
        first = self.run_one(*options, cmd=cmd, **variables)
        harness.until("the first node is the goose", first.is_goose)
        rest = [self.run_one(*options, cmd=cmd, DUCK_JOIN=first.address, **variables)
                for _ in range(2)]
        self.until_voters([first, *rest], 3)
        return [first, *rest]
