"""--kill-mode selects which of a command's processes receive SIGTERM."""

import pathlib
import shutil
import sys

from tests.support import harness
from tests.support.processes import alive
from tests.support.runner_fixture import RunnersTest

# On SIGTERM, the main process asks its worker to finish, as Celery does, but ignores an idle child.
POOL = """
import os, signal, sys
def note(text):
    print(text, file=open(sys.argv[1], "a"), flush=True)
signals = {signal.SIGTERM, signal.SIGUSR1}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
if (worker := os.fork()) == 0:
    signal.sigwait({signal.SIGUSR1})
    note("worker was hit" if signal.SIGTERM in signal.sigpending() else "worker has finished")
    os._exit(0)
if os.fork() == 0:
    note("idle " + os.readlink("/proc/self"))
    signal.pause()
signal.sigwait({signal.SIGTERM})
os.kill(worker, signal.SIGUSR1)
os.waitpid(worker, 0)
"""
# Like PostgreSQL, this gives its worker a process group of its own.
SUPERVISOR = """
import os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM, signal.SIGUSR1})
if (worker := os.fork()) == 0:
    signal.sigwait({signal.SIGUSR1})
    was_hit = signal.SIGTERM in signal.sigpending()
    print("worker was hit" if was_hit else "worker has finished", file=open(sys.argv[1], "a"))
    sys.exit()
os.setpgid(worker, worker)
print("idle", file=open(sys.argv[1], "a"), flush=True)
signal.sigwait({signal.SIGTERM})
os.kill(worker, signal.SIGUSR1)
os.waitpid(worker, 0)
"""
# This worker needs a moment after SIGTERM, in which it would notice a second one.
WORKER = """
import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
print("idle", file=open(sys.argv[1], "a"), flush=True)
signal.sigwait({signal.SIGTERM})
again = signal.sigtimedwait({signal.SIGTERM}, 0.3)
print("worker was hit" if again else "worker has finished", file=open(sys.argv[1], "a"), flush=True)
"""


class KillMode(RunnersTest):
    def setUp(self):
        super().setUp()
        self.pool = pathlib.Path(self.folder, "pool.py")
        self.pool.write_text(POOL)
        self.line = f"{sys.executable} {self.pool} {self.book}"

    def stop(self, process):
        """Stops the process, and returns the worker's report of how it exited."""
        self.until_line("idle")
        self.assertEqual(process.stop(), 0)
        said = self.until_line("worker")
        self.book.write_text("")
        return said

    def test_default_mode_sends_sigterm_to_all_processes(self):
        node = self.run_one("--stop-timeout", "2s", cmd=self.line.split())
        self.assertEqual(self.stop(node), "worker was hit")

    def stop_with(self, level, script):
        """Runs and stops a shell script, in which {} stands for the command line of `pool`."""
        self.need(level)
        return self.stop(self.run_one("--contain", level, "--stop-timeout", harness.LONG,
                                      cmd=["sh", "-c", script.format(self.line)]))

    def test_default_mode_sends_one_sigterm_to_a_process_that_has_left_the_group(self):
        self.pool.write_text(WORKER)
        for level in "sweep", "pidns":
            for script in ("setsid {}; true", "trap : TERM; setsid {}; true",
                           "setsid --fork {}; exec sleep 1000"):
                with self.subTest(level=level, script=script):
                    self.assertEqual(self.stop_with(level, script), "worker has finished")

    def test_default_mode_recognises_a_shell_that_an_upgrade_has_replaced(self):
        self.pool.write_text(WORKER)
        shell = pathlib.Path(shutil.copy("/bin/sh", self.folder))
        node = self.run_one("--stop-timeout", harness.LONG,
                            cmd=[str(shell), "-c", f"trap : TERM; setsid {self.line}; true"])
        self.until_line("idle")
        shell.unlink()
        self.assertEqual(self.stop(node), "worker has finished")

    def test_default_mode_lets_a_supervisor_stop_the_children_in_its_other_groups(self):
        self.pool.write_text(SUPERVISOR)
        for level in "sweep", "pidns":
            with self.subTest(level):
                self.assertEqual(self.stop_with(level, "{}; true"), "worker has finished")

    def test_mixed_mode_kills_a_process_that_has_left_the_group(self):
        self.pool.write_text(WORKER)
        for level in "sweep", "pidns":
            with self.subTest(level):
                self.need(level)
                node = self.run_one("--contain", level, "--kill-mode", "mixed",
                                    cmd=["sh", "-c", f"setsid {self.line}; true"])
                self.until_line("idle")
                self.assertEqual((node.stop(), self.book.read_text()), (0, "idle\n"))
                self.book.write_text("")

    def test_mixed_mode_sends_sigterm_only_to_the_main_process_and_then_kills_the_rest(self):
        for level in "sweep", "pidns":
            with self.subTest(level):
                self.need(level)
                node = self.run_one("--contain", level, "--stop-timeout", harness.LONG,
                                    cmd=self.line.split(), DUCK_KILL_MODE="Mixed")
                idle = self.until_line("idle").split()[1]
                self.assertEqual(self.stop(node), "worker has finished")
                self.assertFalse(level == "sweep" and alive(idle))

    def test_mixed_mode_also_applies_to_a_warm_command(self):
        runner = self.run_at(self.first().port, "--warm", "--on-goose", "true", "--on-duck", "true",
                             "--kill-mode", "mixed", cmd=self.line.split())
        self.assertEqual(self.stop(runner), "worker has finished")

    def test_mixed_mode_warns_only_if_the_main_process_is_a_shell(self):
        node = self.first()
        for text in self.line, f"cd / && exec {self.line}":
            runner = self.run_at(node.port, "--kill-mode", "mixed", cmd=["/bin/sh", "-c", text])
            self.assertEqual(self.stop(runner), "worker has finished")
            self.assertNotIn("`exec`", runner.words())
        runner = self.run_at(node.port, "--kill-mode", "mixed",
                             cmd=["/bin/sh", "-c", f"cd / && {self.line}; true"])
        self.until_line("idle")
        self.assert_says(runner, "put `exec` before")
        harness.until("the goose reports the service as running",
                      lambda: self.ask(node, "/names")["names"][0].get("state") == "running")
        code, out, _ = node.command("status", "--all")
        self.assertEqual(code, 0, out)
        self.assertIn("nothing is wrong\n"
                      f"note: {node.address} reports for service {self.name}: with", out)
        note, = node.survey()["notes"]
        self.assertEqual((note["code"], note["nodes"]), ("settings", [node.address]))
        self.assertIn("put `exec` before", note["what"])

    def test_nodes_warning_about_a_shell_in_mixed_mode_appears_as_a_status_note(self):
        node = self.run_one("--kill-mode", "mixed", cmd=["/bin/sh", "-c", "sleep 1000; true"])
        harness.until("the node is the goose", node.is_goose)
        self.assertIn(f"note: {node.address} reports: with", node.command("status", "--all")[1])

    def test_unknown_mode_is_refused(self):
        self.assert_ends(self.run_one("--kill-mode", "process"), harness.USAGE, "control-group or")


if __name__ == "__main__":
    harness.main()
