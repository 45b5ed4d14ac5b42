"""Common parts of the tests that start `duckduckgoose run --name`."""

import contextlib
import pathlib
import shutil
import signal

from . import harness, processes
from .processes import alive, kill
from .run_fixture import RunTest


class Runner(harness.Node):
    """One runner at the node with this port. Its keeper is `process`, and the child of that speaks
    to the node.
    """

    def start_for(self, name, *words, **variables):
        return self.start_as([harness.PROGRAM, "run", "--name", name, "--port", str(self.port),
                              *map(str, words)], **variables)

    def pid(self):
        return processes.child_named(self.process.pid, "ddg-runner") if self.runs() else None

    def kill(self):
        """Kills both processes at once, as when their machine crashes."""
        if not self.runs():
            return
        child = self.pid()
        # The keeper is stopped first, so that it does not see its child die.
        with contextlib.suppress(ProcessLookupError):
            self.signal(signal.SIGSTOP)
        for pid in (child, self.process.pid):
            if pid is not None:
                kill(pid)
        self.process.wait()


class RunnersTest(RunTest):
    def setUp(self):
        super().setUp()
        self.name = f"mail-{harness.free_port()}"
        self.addCleanup(self.remove_notes)

    def remove_notes(self):
        """Those of root lie outside the folder of the test."""
        notes = pathlib.Path("/run/duckduckgoose-names", self.name)
        shutil.rmtree(notes, ignore_errors=True)
        with contextlib.suppress(OSError):
            notes.parent.rmdir()

    def run_at(self, port, *words, cmd=None, **variables):
        """Starts a runner at the node with this port."""
        runner = Runner(self.folder, port)
        runner.log = pathlib.Path(self.folder, f"runner-{len(self.nodes)}.log")
        self.nodes.append(runner)
        return runner.start_for(self.name, *words, "--", *(cmd or self.stays()), **variables)

    @staticmethod
    def until_dead(*pids):
        for pid in pids:
            harness.until(f"{pid} is dead", lambda it=pid: not alive(it))
