"""Fixtures for the tests that start `duckduckgoose run --name`."""

import contextlib
import json
import pathlib
import shutil
import signal

from . import harness, processes, status_client
from .processes import alive, kill
from .run_fixture import RunTest


class Runner(harness.Node):
    """A runner that uses the node on `port`. `process` is its keeper, whose child is the runner."""

    def start_for(self, name, *words, **variables):
        return self.start_as([harness.PROGRAM, "run", "--name", name, "--port", str(self.port),
                              *map(str, words)], **variables)

    def pid(self):
        return processes.child_named(self.process.pid, "ddg-runner") if self.runs() else None

    def kill(self):
        """Kills the runner and its keeper. The command's children survive; see crash()."""
        if not self.runs():
            return
        child = self.pid()
        # Suspend the keeper first, so that it does not see its child die.
        with contextlib.suppress(ProcessLookupError):
            self.signal(signal.SIGSTOP)
        with processes.never_resumed(self.process.pid):
            for pid in (child, self.process.pid):
                if pid is not None:
                    kill(pid)
        self.process.wait()

    def crash(self):
        """Kills the runner, its keeper and everything that they started, like a power failure."""
        if not self.runs():
            return
        # A suspended keeper cannot start anything, but still adopts orphans.
        self.signal(signal.SIGSTOP)
        with processes.never_resumed(self.process.pid):
            processes.kill_all(lambda: filter(alive, processes.descendants(self.process.pid)))
            self.kill()


class RunnersTest(RunTest):
    def setUp(self):
        super().setUp()
        self.name = f"mail-{harness.free_port()}"
        self.addCleanup(self.remove_notes)

    def remove_notes(self):
        """Removes the runners' state, which is outside the test's directory when run as root."""
        shutil.rmtree(f"/run/duckduckgoose-names/{self.name}", ignore_errors=True)

    def run_at(self, port, *words, cmd=None, **variables):
        """Starts a runner that uses the node on this port."""
        runner = self.node(Runner, port)
        runner.log = pathlib.Path(self.folder, f"runner-{len(self.nodes)}.log")
        return runner.start_for(self.name, *words, "--", *(cmd or self.stays()), **variables)

    @staticmethod
    def until_dead(*pids):
        for pid in pids:
            harness.until(f"process {pid} has exited", lambda it=pid: not alive(it))


class ServiceTest(RunnersTest):
    """A test of one service in a cluster of three nodes: a, b and c.

    The first goose is a, but that can change, so call goose() to get the current one.
    """

    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.cluster_for_services()
        self.switch = pathlib.Path(self.folder, "switch")

    def goose(self):
        return self.goose_of([self.a, self.b, self.c])

    def entry(self):
        """Returns the service's entry in GET /names, from a node that has no runner."""
        return next((it for it in self.ask(self.c, "/names")["names"] if it["name"] == self.name),
                    {})

    def until_state(self, state, why=""):
        harness.until(f"the service's state is {state!r}" + (why and f" with {why!r} as a reason"),
                      lambda: (it := self.entry()).get("state") == state
                      and why in it.get("why", ""))

    def until_machines(self, *states):
        harness.until(f"the states of the service's machines are {list(states)}", lambda: (
            sorted(states) == sorted(it["state"] for it in self.entry().get("machines", []))))

    def until_findings(self, *codes):
        """Waits for exactly these service findings, and returns the output of `status --all`."""
        def survey():
            found = self.c.survey()
            ours = {it for it in status_client.problem_codes(found)
                    if it.startswith(("name", "runner"))}
            return ours == set(codes) and json.dumps(found)
        return harness.until(f"the service findings of `status --all` are {list(codes)}", survey,
                             show=lambda: self.c.survey()["findings"])
