"""`only --job`: which machine runs an attempt, what input it gets, and what a terminal shows."""

import contextlib
import json
import os
import pty
import subprocess

from tests.e2e.cli.jobs.job_test import ELSEWHERE, UNTIL_DONE, JobTest
from tests.support import harness, processes
from tests.support.runner_fixture import Runner


class Retries(JobTest):
    def in_terminal(self, node: harness.Node, script: str = "", every: str = "1h") -> str:
        """Invokes the job with standard error on a terminal, and returns what it printed there."""
        reader, writer = pty.openpty()
        self.addCleanup(os.close, reader)
        subprocess.run([harness.PROGRAM, *self.words_for(node, script, every)], check=False,
                       env=harness.environment(), stdin=subprocess.DEVNULL, stderr=writer,
                       timeout=harness.LIMIT)
        os.close(writer)
        output = b""
        with contextlib.suppress(OSError):  # A closed terminal reports EIO.
            while part := os.read(reader, 4096):
                output += part
        return " ".join(output.decode().split())

    def test_now_option_starts_a_new_run_instead_of_joining_the_last_one(self) -> None:
        self.assertEqual(self.call(self.a, "exit 1")[0], 1)
        self.assertEqual(self.call(self.b, options="--now"), (0, "", ""))
        self.assertEqual([it[:2] for it in self.starts()], [[self.a.port, 1], [self.b.port, 1]])

    def test_now_option_is_refused_on_a_cordoned_machine(self) -> None:
        self.addCleanup(self.c.command, "uncordon")
        harness.until("`cordon` succeeds on node c", lambda: self.c.command("cordon")[0] == 0)
        self.assert_refused(self.call(self.c, options="--now"), harness.CONFIGURATION, "cordoned")
        self.assertEqual(self.record(), {})

    def test_a_terminal_shows_where_the_job_ran_and_why_it_is_waiting(self) -> None:
        self.assertIn("on this machine (attempt 1)", self.in_terminal(self.a, "exit 3"))
        self.assertRegex(self.in_terminal(self.b),
                         f"began .* ago failed with exit code 3 on {self.a.address}.*--now")
        self.assertIn("the other machines have a head start", self.in_terminal(self.a))

    def test_a_witness_gives_others_a_head_start_but_still_runs_the_job(self) -> None:
        first = self.first()
        witness = self.joined(first, DUCK_WITNESS="yes")
        self.until_voters([first, witness, self.joined(first)], 3)
        self.assertRegex(self.in_terminal(witness), "head start.*on this machine")

    def test_a_period_accepts_weeks_and_warns_that_a_capital_m_means_minutes(self) -> None:
        self.assertIn("minutes, not months", self.in_terminal(self.a, every="1M"))
        self.assertEqual(self.record()["period_ms"], 60_000)
        self.assertEqual(self.invoke(self.b, "", "2 Weeks", "--now").wait(), 0)
        self.assertEqual(self.record()["period_ms"], 14 * 86_400_000)


class ServiceJobTest(JobTest):
    def service_on(self, node: harness.Node) -> Runner:
        runner = self.node(Runner, node.port)
        runner.log = self.home / f"service-{len(self.nodes)}.log"
        runner.start_for(f"{self.name}.db", "--", "sleep", "infinity")
        self.addCleanup(self.stop, runner)
        harness.until("the service's status is `running`", lambda: json.loads(node.command(
            "status", "--name", f"{self.name}.db", "--json")[1] or "{}").get("state") == "running")
        return runner

    @staticmethod
    def stop(service: Runner) -> None:
        if service.runs():
            service.stop()

    def beside(self, node: harness.Node, script: str, **more: object) -> Runner:
        return self.invoke(node, script, options=f"--name {self.name}.db", **more)


class BesideService(ServiceJobTest):
    """Jobs that run on a service's active machine. Stopping the service interrupts the job."""

    def test_starts_another_attempt_on_the_machine_that_the_service_moves_to(self) -> None:
        service = self.service_on(self.b)
        script = f"echo $DUCK_NAME; {UNTIL_DONE}"
        spare, active = self.beside(self.a, script), self.beside(self.b, script)
        self.until_starts(1)
        self.stop(service)
        self.service_on(self.a)
        self.until_starts(2)
        self.finish()
        self.assertEqual([it[:2] for it in self.starts()], [[self.b.port, 1], [self.a.port, 2]])
        self.assertEqual((spare.wait(), spare.words()), (0, f"{self.name}\n"))
        self.assert_ends(active, ELSEWHERE, "interrupted because service")

    def test_failed_job_is_not_retried_while_the_service_keeps_running(self) -> None:
        self.service_on(self.b)
        self.assertEqual(self.beside(self.b, "exit 4").wait(), 4)
        self.assertEqual(self.record()["attempts"], 1)

    def test_starts_another_attempt_if_the_job_failed_because_the_service_crashed(self) -> None:
        service = self.service_on(self.b)
        job = self.beside(self.b, "echo $$ >pid; [ $DUCK_ATTEMPT = 2 ]")
        harness.until("the job's first attempt exits",
                      lambda: not processes.exists(self.noted_pid()))
        processes.kill(processes.child_named(service.process.pid, "sleep"))
        self.assert_ends(job, 0, "interrupted because service")

    def test_failure_after_an_interrupted_attempt_is_not_retried(self) -> None:
        service = self.service_on(self.b)
        job = self.beside(self.b, "[ $DUCK_ATTEMPT != 1 ] || exec sleep infinity; exit 4")
        self.until_starts(1)
        self.stop(service)
        self.service_on(self.b)
        self.assertEqual((job.wait(), len(self.starts())), (4, 2),
                         f"expected exit code 4 after two attempts; the log is:\n{job.words()}")

    def test_job_run_is_missed_if_the_service_is_not_running_anywhere(self) -> None:
        self.assert_refused(self.call(self.a, options="--now --name db"), harness.TRY_AGAIN,
                            "service db is not running on this machine")
        self.assert_ends(self.invoke(self.a, "", "10s", "--name db"), harness.TRY_AGAIN,
                         "missed this run", "service db")

    def test_second_attempt_gets_the_same_input_or_does_not_start(self) -> None:
        (self.home / "input").write_text("skipped\ntext\n")
        file = self.enterContext(open(self.home / "input", "rb", buffering=0))
        file.readline()
        service = self.service_on(self.a)
        script = f"timeout 1 cat >>read; echo >>has-read; {UNTIL_DONE}"
        closed, idle, used = (self.pipe() for _ in range(3))
        closed[1].close()
        invocations = []
        for number, stdin in enumerate((file, closed[0], idle[0], used[0])):
            words = self.words_for(self.a, script, options=f"--name {self.name}.db")
            words[words.index(self.name)] += f"-{number}"
            it = self.node(Runner, self.a.port)
            it.input, it.log = stdin, self.home / f"input-{number}.log"
            invocations.append(it.start_as([harness.PROGRAM, *words]))
        self.until_starts(4)
        used[1].write(b"late\n")
        self.until_reads(4)
        self.stop(service)
        self.assert_ends(invocations.pop(), harness.TRY_AGAIN, "came from a pipe")
        self.service_on(self.a)
        self.until_reads(7)
        self.finish()
        self.assertEqual([it.wait() for it in invocations], [0, 0, 0])
        lines = (self.home / "read").read_text().split()
        self.assertEqual([it for it in lines if it != "late"], ["text", "text"])

    def pipe(self) -> list:
        return [self.enterContext(open(it, mode, buffering=0))
                for it, mode in zip(os.pipe(), ("rb", "wb"))]

    def until_reads(self, count: int) -> None:
        file = self.home / "has-read"
        harness.until(f"the jobs have read their input {count} times",
                      lambda: file.exists() and len(file.read_text()) == count)


if __name__ == "__main__":
    harness.main()
