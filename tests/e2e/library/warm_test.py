"""Runs the worker from examples/library under `run --warm` on three machines. Whatever happens to
the active worker, it must never do any work after its successor has started.
"""

import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess

from tests.support import ROOT, harness, processes
from tests.support.processes import alive, kill
from tests.support.runner_fixture import RunnersTest


class Warm(RunnersTest):
    def setUp(self):
        super().setUp()
        self.name = "mail"  # The name that the example uses.
        self.program = pathlib.Path(self.folder, "worker")
        subprocess.run(["g++", f"-I{ROOT / 'library'}", ROOT / "examples/library/worker.cpp", "-x",
                        "c", ROOT / "library/duckduckgoose.c", "-o", self.program], check=True)
        self.machines = self.cluster_for_services()
        self.runners = [self.start_runner(it.port) for it in self.machines]
        self.until_all_wait()

    def tearDown(self):
        super().tearDown()
        self.assertEqual(self.tokens(), sorted(self.tokens()))

    def remove_notes(self):
        """Removes only this test's files, because other tests might use the same service name."""
        notes = pathlib.Path("/run/duckduckgoose-names/mail")
        for it in self.nodes:
            shutil.rmtree(notes / str(it.port), ignore_errors=True)
        with contextlib.suppress(OSError):
            notes.rmdir()

    def start_runner(self, port):
        return self.run_at(port, "--warm", cmd=["sh", "-c", f"exec {self.program} >>{self.book}"])

    def mail(self):
        names = self.ask(self.machines[0], "/names")["names"]
        return next((it for it in names if it["name"] == "mail"), {})

    def until_all_wait(self):
        harness.until("the service has three runners", lambda: self.mail().get("runners") == 3)

    def tokens(self):
        return [int(it.split()[-1]) for it in self.lines()]

    def turn(self, after=0):
        """Waits for a token above `after`. Returns the token, its runner and the worker's PID."""
        harness.until(f"a worker logs a token above {after}",
                      lambda: max(self.tokens(), default=0) > after)
        port = int(self.mail()["goose"]["address"].split(":")[-1])
        runner = next(it for it in self.runners if it.port == port)
        return max(self.tokens()), runner, processes.child_named(runner.process.pid, "worker")

    def test_handover_does_not_restart_the_previously_active_program(self):
        token, first, worker = self.turn()
        for _ in range(2):
            self.assertEqual(self.machines[0].command("handover", "--name", "mail")[0], 0)
            token, runner, _ = self.turn(token)
        self.assertEqual(processes.child_named(first.process.pid, "worker"), worker)
        self.until_all_wait()

    def test_hook_message_is_not_parsed_past_the_end_of_its_line(self):
        _, _, worker = self.turn()
        variables = pathlib.Path(f"/proc/{worker}/environ").read_text().split("\0")
        with socket.socket(socket.AF_UNIX) as hook:
            hook.settimeout(harness.LIMIT)
            hook.connect(dict(it.partition("=")[::2] for it in variables)["DUCK_LINE"])
            hook.sendall(b"begin \n77")
            self.assertEqual(hook.recv(100), b"")

    def test_fails_over_when_the_program_is_killed_or_frozen(self):
        token, runner, worker = self.turn()
        for number in signal.SIGKILL, signal.SIGSTOP:
            os.kill(worker, number)
            self.until_dead(worker)
            token, next_runner, worker = self.turn(token)
            self.assertIsNot(next_runner, runner)
            runner = next_runner
            self.until_all_wait()  # The runner restarts the command.

    def test_fails_over_when_the_runner_stops_dies_or_freezes(self):
        token, runner, worker = self.turn()
        self.assertEqual(runner.stop(), 0, runner.words())
        self.assertFalse(alive(worker))
        token, runner, worker = self.turn(token)
        kill(runner.pid())
        runner.wait()
        self.assertFalse(alive(worker))
        token, runner, worker = self.turn(token)
        os.kill(runner.pid(), signal.SIGSTOP)
        self.until_dead(worker)


if __name__ == "__main__":
    harness.main()
