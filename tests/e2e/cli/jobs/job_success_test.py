"""`only --job` reports a plain success only if the job has done its work."""

import os
import pathlib
import shlex
import signal
import subprocess
import sys
import unittest
import urllib.request

from tests.e2e.cli.jobs import job_idioms, job_idioms_test
from tests.e2e.cli.jobs.job_retry_test import ServiceJobTest
from tests.e2e.cli.jobs.job_test import UNTIL_DONE
from tests.support import ROOT, harness, processes
from tests.support.fake_socket_node import Connection, FakeSocketNode
from tests.support.runner_fixture import Runner

# This erases our marks as `su -` does. `--contain sweep` stands in for leaving the control group.
UNMARKED_WORK = "env -i setsid bash -c 'ulimit -Sx hard; echo $$ >pid; exec sleep 1000'"
# Its arguments are a number of threads, and a command that the last of them runs.
WITH_THREADS = """
import subprocess, sys, threading
for _ in range(1, int(sys.argv[1])):
    threading.Thread(target=threading.Event().wait).start()
threading.Thread(target=subprocess.run, args=[sys.argv[2:]]).start()
"""
# The keeper would undo a SIGSTOP. If the system forbids ptrace, the process just keeps running.
STALL_UNTIL_CTRL_C = """
import ctypes, signal, sys
PTRACE_ATTACH = 16
ctypes.CDLL(None).ptrace(PTRACE_ATTACH, int(sys.argv[1]), None, None)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
print("working")
signal.sigwait([signal.SIGINT])
"""
# A traced process cannot be reaped until its tracer exits, which this one does at the end of input.
DELAY_REAPING = ("import ctypes, sys; PTRACE_SEIZE = 0x4206; "
                 "ctypes.CDLL(None).ptrace(PTRACE_SEIZE, int(input()), None, None); "
                 'open("done", "w"); sys.stdin.read()')


def proc_field(pid: int, file: str, key: str) -> int:
    words = pathlib.Path(f"/proc/{pid}/{file}").read_text().split()
    return int(words[words.index(f"{key}:") + 1])


def sleeps_of(pid: int) -> int:
    return proc_field(pid, "status", "voluntary_ctxt_switches")


def await_scans(job: Runner, count: int = 10) -> int:
    """Waits until the job's watchdog has scanned for new processes, and returns its PID."""
    watchdog = harness.until("the job's watchdog process (ddg-standby) has started",
                             lambda: processes.child_named(job.process.pid, "ddg-standby"))
    # It sleeps after each scan, and occasionally on a lock in the kernel.
    enough = sleeps_of(watchdog) + count
    harness.until(f"the job's watchdog has slept {count} more times",
                  lambda: sleeps_of(watchdog) >= enough)
    return watchdog


def server_of(service: Runner) -> int:
    """A service counts as running slightly before its process has the command's name."""
    return harness.until("the service's command (sleep) has started",
                         lambda: processes.child_named(service.process.pid, "sleep"))


class UnsteadyNode(FakeSocketNode):
    """Fails to save a job's notes the first time, as during a change of goose."""

    notes_heard = 0

    def hear(self, line: Connection, said: dict) -> None:
        super().hear(line, said)
        if said["type"] != "job":
            return
        verdict = "finished" if "exit_code" in said else "start" if "token" in said else "waiting"
        self.notes_heard += "killed" in said
        line.say(type="run", number=said["number"], clock_us=1, run=1, attempt=1, age_us=0, why="",
                 verdict="unconfirmed" if self.notes_heard == 1 else verdict)


class Success(ServiceJobTest):
    def in_terminal(self, script: str, *dialogue: tuple[str, str], line: str = "guard ./job",
                    options: str = "") -> job_idioms_test.Result:
        options = options or f"--job {self.name} --every 1h"
        only = [harness.PROGRAM, "only", *options.split(), "--node", self.a.address, "--"]
        idiom = job_idioms.interactive(script, "", *dialogue, line=line)
        return job_idioms_test.Invocation(self.home / "terminal", idiom, only,
                                          os.environ.get("XDG_RUNTIME_DIR", "")).from_terminal()

    def assert_cancelled(self) -> None:
        record = self.record()
        self.assertEqual((record["exit_code"], record.get("last_success")), (130, None))

    def test_a_cancelled_job_that_exits_with_zero_has_failed(self) -> None:
        job = self.invoke(self.a, f"trap 'exit 0' INT; echo $$ >pid; {UNTIL_DONE}")
        self.noted_pid()
        job.signal(signal.SIGINT)
        self.assertEqual(job.wait(), 0)
        self.assert_cancelled()

    def test_ctrl_c_cancels_a_job_that_owns_the_terminal(self) -> None:
        result = self.in_terminal(f"trap 'exit 0' INT; {job_idioms.WORK}",
                                  ("working", job_idioms.CTRL_C))
        self.assertEqual(result.codes, [0])
        self.assert_cancelled()

    def test_ctrl_c_cancels_a_job_that_exits_before_our_helper_gets_to_run(self) -> None:
        self.in_terminal("until helper=$(pgrep -g 0 ddg-terminal); do sleep 0.05; done; "
                         f"exec {sys.executable} -c '{STALL_UNTIL_CTRL_C}' $helper",
                         ("working", job_idioms.CTRL_C))
        self.assert_cancelled()

    def test_a_job_finishes_without_waiting_for_our_helper_to_exit(self) -> None:
        self.in_terminal(f"until pgrep -g 0 ddg-terminal; do sleep 0.05; done; {UNTIL_DONE}",
                         line=f"guard ./job | {sys.executable} -c '{DELAY_REAPING}'")
        self.assertEqual((self.record()["state"], self.notes()), ("succeeded", []))

    def test_ctrl_z_does_not_hang_a_job_if_it_stops_only_a_child_process(self) -> None:
        self.in_terminal("trap : TSTP; sh -c 'echo working; read -r key'; true",
                         ("working", job_idioms.CTRL_Z), ("^Z", "q\n"))
        self.assertEqual(self.record()["state"], "succeeded")

    def test_a_job_that_survives_ctrl_c_stays_cancelled_and_survives_ctrl_z(self) -> None:
        self.in_terminal("trap : INT TSTP; echo working | cat - /dev/tty; "
                         "sh -c 'echo cleaning; read -r key'; kill -INT 0; "
                         "sh -c 'echo finishing; read -r key'; true",
                         ("working", job_idioms.CTRL_C),
                         ("cleaning", job_idioms.CTRL_Z), ("^Z", "q\n"), ("finishing", "q\n"))
        self.assert_cancelled()

    def assert_survives_ctrl_z(self, options: str = "", guard: str = "guard") -> None:
        pager = "{ head -1; read -r key </dev/tty; touch done; cat; }"
        result = self.in_terminal(f"echo working; {UNTIL_DONE}; echo finished",
                                  ("working", job_idioms.CTRL_Z), ("^Z", "q\n"),
                                  options=options, line=f"{guard} ./job | {pager}")
        self.assertIn("finished", result.output)

    def test_ctrl_z_does_not_hang_a_pipeline(self) -> None:
        self.assert_survives_ctrl_z()

    @unittest.skipIf(os.geteuid() != 0, "sudo without a password needs root")
    def test_ctrl_z_does_not_hang_a_pipeline_under_sudo(self) -> None:
        self.assert_survives_ctrl_z(guard="sudo -E ~/guard")

    def test_ctrl_z_does_not_hang_a_pipeline_without_a_job(self) -> None:
        self.service_on(self.a)
        self.assert_survives_ctrl_z(f"--name {self.name}.db")

    def test_ctrl_z_does_not_hang_a_pipeline_if_the_calling_script_traps_it(self) -> None:
        self.assert_survives_ctrl_z(guard="sh -c 'trap : TSTP; guard $0; true'")

    def assert_ctrl_z_holds_the_calling_script(self, options: str = "") -> None:
        wait = "touch done; until [ -e ended ]; do sleep 0.1; done; sleep 1"
        result = self.in_terminal(f"echo working; {UNTIL_DONE}; touch ended",
                                  ("working", job_idioms.CTRL_Z),
                                  (job_idioms.Until.SHELL, f"{wait}; ls second; fg\n"),
                                  options=options, line="sh -c 'guard ./job; touch second'")
        self.assertIn("No such file", result.output, "expected the second step to wait for fg")
        self.assertIn("second", result.files)

    def test_ctrl_z_holds_the_script_that_calls_a_job(self) -> None:
        self.assert_ctrl_z_holds_the_calling_script()

    def test_ctrl_z_holds_the_script_that_calls_only(self) -> None:
        self.service_on(self.a)
        self.assert_ctrl_z_holds_the_calling_script(f"--name {self.name}.db")

    def assert_names_leftovers(self, options: str = "") -> None:
        script = "mkfifo up; echo >line; (tail -f line 1<>up; true) & read it <up"
        code, _, err = self.call(self.a, script, options)
        self.assertEqual((code, self.record()["state"]), (0, "succeeded"))
        self.assertIn("(sh, tail)", err)
        self.assertRegex("".join(self.notes()), r"^job_in_doubt .*\(sh, tail\) were killed")

    def assert_doubt_metric(self, value: int) -> None:
        goose = self.a.status()["goose"]["address"]
        with urllib.request.urlopen(f"http://{goose}/metrics") as response:
            metrics = response.read().decode()
        self.assertIn(f'duckduckgoose_job_in_doubt{{name="{self.name}"}} {value}\n', metrics)

    def test_killed_processes_are_named_until_the_next_run(self) -> None:
        self.assert_names_leftovers()
        self.assert_doubt_metric(1)
        self.assertEqual((self.call(self.a, options="--now"), self.notes()), ((0, "", ""), []))
        self.assert_doubt_metric(0)

    @unittest.skipIf(os.geteuid() != 0, "a PID namespace needs root")
    def test_killed_processes_are_named_in_a_pid_namespace(self) -> None:
        self.assert_names_leftovers("--contain pidns")

    def test_a_success_is_in_doubt_if_the_service_crashed(self) -> None:
        server = server_of(self.service_on(self.b))
        self.assert_ends(self.beside(self.b, f"kill -9 {server}"), 0, "went down", "pipefail")
        self.assertEqual((self.record()["state"], len(self.starts())), ("succeeded", 1))
        self.assertRegex("".join(self.notes()), "job_in_doubt .*its service went down")
        self.assert_doubt_metric(1)

    def test_killed_processes_do_not_hide_a_crash_of_the_service(self) -> None:
        server = server_of(self.service_on(self.b))
        self.assertEqual(self.beside(self.b, f"sleep 1000 & kill -9 {server}").wait(), 0)
        self.assertRegex("".join(self.notes()), "were killed.*its service went down")

    def test_notes_are_sent_again_until_they_are_saved(self) -> None:
        machine = self.node()
        node = UnsteadyNode(self.home / f"duckduckgoose/{machine.port}.sock", token=7, jobs=True)
        self.addCleanup(node.close)
        node.lasts_us = 2 * harness.PROMISE_S * 1_000_000
        job = self.invoke(machine, "sleep 1000 &", XDG_RUNTIME_DIR=self.folder)
        self.assertEqual(job.wait(), 0)
        self.assertGreater(node.notes_heard, 1)

    def test_no_helper_process_repeats_the_command_line(self) -> None:
        job = self.running(self.a)
        titles = [pathlib.Path(f"/proc/{it}/cmdline").read_text().rstrip("\0")
                  for it in processes.children(job.process.pid) + processes.children(job.pid())]
        self.finish()
        self.assertEqual(job.wait(), 0)
        self.assertEqual([it for it in titles if "--job" in it], [])

    def test_orphaned_work_without_our_marks_dies_with_the_keeper_and_the_runner(self) -> None:
        job = self.invoke(self.a, f"({UNMARKED_WORK} &); {UNTIL_DONE}", options="--contain sweep")
        worker = self.noted_pid()
        self.addCleanup(processes.kill, worker)
        await_scans(job)
        job.kill()
        harness.until("the job's detached process is dead", lambda: not processes.alive(worker))

    def test_unmarked_work_of_a_thread_dies_with_the_keeper_and_the_runner(self) -> None:
        """The kernel kills the job's main process with the keeper, which orphans the work."""
        job = self.invoke(self.a, f"exec {sys.executable} -c '{WITH_THREADS}' 1 {UNMARKED_WORK}",
                          options="--contain sweep")
        worker = self.noted_pid()
        self.addCleanup(processes.kill, worker)
        watchdog, parent = await_scans(job, 30), proc_field(worker, "status", "PPid")
        self.suspend(watchdog)
        job.kill()
        harness.until("the job's main process is dead", lambda: not processes.alive(parent))
        processes.send(watchdog, signal.SIGCONT)
        harness.until("the job's detached process is dead", lambda: not processes.alive(worker))

    def test_watchdog_does_not_search_every_thread_in_every_scan(self) -> None:
        threads = 200
        job = self.invoke(self.a, f"exec {sys.executable} -c '{WITH_THREADS}' {threads} "
                          "sh -c 'echo $$ >pid; exec sleep 1000'", options="--contain sweep")
        self.noted_pid()
        watchdog = await_scans(job, 30)
        reads = proc_field(watchdog, "io", "syscr")
        self.assertLess(reads / sleeps_of(watchdog), threads / 2)

    def test_watchdog_follows_main_threads_in_every_scan(self) -> None:
        """A scan reads at least one file for each process."""
        children = 50
        job = self.invoke(self.a, f"for _ in $(seq {children}); do sleep 1000 & done; "
                          "echo $$ >pid; wait", options="--contain sweep")
        self.noted_pid()
        watchdog = await_scans(job, 1)
        reads, sleeps = proc_field(watchdog, "io", "syscr"), sleeps_of(watchdog)
        await_scans(job, 30)
        reads, sleeps = proc_field(watchdog, "io", "syscr") - reads, sleeps_of(watchdog) - sleeps
        self.assertGreater(reads / sleeps, children)

    def suspend(self, pid: int) -> None:
        self.addCleanup(processes.send, pid, signal.SIGCONT)
        processes.send(pid, signal.SIGSTOP)
        harness.until(f"process {pid} is suspended", lambda: processes.stands_still(pid))

    def test_work_that_started_after_the_last_scan_is_found_through_its_parent(self) -> None:
        job = self.invoke(self.a, f"{UNTIL_DONE}; ({UNMARKED_WORK}; true); true",
                          options="--contain sweep")
        self.until_starts(1)
        watchdog, node = await_scans(job), self.a.pid()
        self.suspend(watchdog)
        self.finish()
        worker = self.noted_pid()
        self.addCleanup(processes.kill, worker)
        # The node also kills marked processes, and might otherwise reach the parent first.
        self.suspend(node)
        job.kill()
        processes.send(watchdog, signal.SIGCONT)
        harness.until("the job's detached process is dead", lambda: not processes.alive(worker))

    def test_a_job_inside_plain_only_leaves_no_process_behind(self) -> None:
        self.service_on(self.a)
        outer = ["only", "--name", f"{self.name}.db", "--node", self.a.address, "--"]
        for _ in range(5):
            inner = self.words_for(self.a, "", options="--now")
            self.assertEqual(harness.call(*outer, harness.PROGRAM, *inner), (0, "", ""))

    def test_only_a_command_that_is_not_a_job_can_disable_its_own_service(self) -> None:
        self.service_on(self.a)
        service, node = f"{self.name}.db", ["--node", self.a.address]
        disable = [harness.PROGRAM, "disable", service, *node]
        self.assert_ends(self.beside(self.a, f"env -i {shlex.join(disable)} || exit 9"), 9,
                         "Stop a service for a backup")
        _, _, warning = harness.call("only", "--name", service, *node, "--", *disable)
        self.assertIn("also stops the command", warning)
        self.assertIn("disabled", self.ask(self.a, f"/names/{service}/status"))

    def cold_backup(self, node: harness.Node, work: str) -> int:
        """Runs the manual's recipe with `work` as the backup, and returns its exit code."""
        section = (ROOT / "docs/jobs.md").read_text().partition("# Stop a service for a backup")[2]
        recipe = section.split("```")[1].removeprefix("sh\n").replace("web", f"{self.name}.db")
        stubs = f'duckduckgoose() {{ "{harness.PROGRAM}" "$@"; }}; sleep() {{ :; }}\n'
        return subprocess.run(["sh", "-c", stubs + recipe.replace("/usr/local/bin/backup", work)],
                              env=harness.environment(DUCK_NODE=node.address), check=False,
                              stdout=subprocess.DEVNULL, timeout=harness.LIMIT).returncode

    def test_the_cold_backup_recipe_always_enables_the_service_again(self) -> None:
        service = self.service_on(self.a)
        self.assertEqual(self.cold_backup(self.b, "exit 9"), 0)
        for work, code in ("true", 0), ("(exit 7)", 7), ("kill $$", 1):
            server = server_of(service)
            self.assertEqual(self.cold_backup(self.a, f"test ! -e /proc/{server}; {work}"), code)
            self.assertEqual(self.a.command("wait", "--name", f"{self.name}.db", "--running",
                                            "--timeout", "30s")[0], 0)


if __name__ == "__main__":
    harness.main()
