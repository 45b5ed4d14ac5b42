"""`only --job` against real nodes. One process per machine stands in for cron."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import unittest
import urllib.request

from tests.support import harness, processes, scratch
from tests.support.runner_fixture import Runner, RunnersTest

ELSEWHERE = 42
UNTIL_DONE = "until [ -e done ]; do sleep 0.05; done"


class JobTest(RunnersTest):
    """The tests share a cluster, because a new one waits two election timeouts to grant leases."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.owner = harness.ClusterTest()
        cls.owner.folder = cls.enterClassContext(scratch.folder())
        cls.owner.nodes = []
        cls.addClassCleanup(cls.owner.end_all)
        cls.machines = cls.owner.cluster_for_services()

    def setUp(self) -> None:
        super().setUp()
        self.home = pathlib.Path(self.folder)
        self.a, self.b, self.c = self.machines

    def words_for(self, node: harness.Node, script: str, every: str = "1h",
                  options: str = "") -> list[str]:
        note = f"cd {self.home}; echo {node.port} $DUCK_ATTEMPT $DUCK_TOKEN >>starts; "
        return ["only", "--job", self.name, "--every", every, "-E", str(ELSEWHERE),
                "--node", node.address, *options.split(), "--", "sh", "-c", note + script]

    def call(self, node: harness.Node, script: str = "", options: str = "",
             **more: str) -> tuple[int, str, str]:
        return harness.call(*self.words_for(node, script, options=options), **more)

    def invoke(self, node: harness.Node, script: str, every: str = "1h", options: str = "",
               stdin: object = subprocess.DEVNULL, **variables: str) -> Runner:
        it = self.node(Runner, node.port)
        it.log = self.home / f"invocation-{len(self.nodes)}.log"
        it.input = stdin
        return it.start_as([harness.PROGRAM, *self.words_for(node, script, every, options)],
                           **variables)

    def starts(self) -> list[list[int]]:
        """Returns the node's port, the attempt and the token for each start of the command."""
        path = self.home / "starts"
        lines = path.read_text().splitlines() if path.exists() else []
        return [list(map(int, it.split())) for it in lines]

    def until_starts(self, count: int) -> None:
        harness.until(f"the job has started {count} time(s)", lambda: len(self.starts()) == count)

    def running(self, node: harness.Node) -> Runner:
        """Starts an attempt that lasts until finish() is called."""
        count = len(self.starts())
        it = self.invoke(node, UNTIL_DONE)
        self.until_starts(count + 1)
        return it

    def waiting(self, node: harness.Node) -> Runner:
        """Starts an invocation, and waits until it is competing for the lease."""
        it = self.invoke(node, UNTIL_DONE)
        jobs = node.data / "jobs"
        harness.until(f"{jobs} lists the job under `joined`", lambda: jobs.exists() and any(
            joined["name"] == self.name for joined in json.loads(jobs.read_text())["joined"]))
        return it

    def noted_pid(self) -> int:
        """Waits until the command has written a process ID to the file `pid`."""
        file = self.home / "pid"
        return int(harness.until("the command writes its PID",
                                 lambda: file.exists() and file.read_text()))

    def finish(self) -> None:
        (self.home / "done").touch()

    def record(self, node: harness.Node | None = None) -> dict:
        jobs = self.ask(node or self.a, "/jobs")["jobs"]
        return next((it for it in jobs if it["name"] == self.name), {})

    def notes(self, key: str = "notes") -> list[str]:
        notes = self.a.survey()[key]
        return [f"{it['code']} {it['what']}" for it in notes if self.name in it["what"]]


class Runs(JobTest):
    def test_runs_on_one_machine_while_the_other_invocations_print_nothing(self) -> None:
        everyone = [self.invoke(it, "echo out; echo err >&2; exit 255") for it in self.machines]
        results = sorted((it.wait(), it.words()) for it in everyone)
        self.assertEqual(results, [(ELSEWHERE, ""), (ELSEWHERE, ""), (255, "out\nerr\n")])
        self.assertEqual([attempt for _, attempt, _ in self.starts()], [1])
        self.assertRegex("".join(self.notes("findings")),
                         r"^job_failing .* failed on .*\(exit code 255\)")
        self.assertEqual(self.call(self.a, options="--now")[0], 0)
        self.assertEqual(self.notes("findings"), [])

    def test_machine_without_the_program_records_a_failure_that_others_can_undo(self) -> None:
        words = [*self.words_for(self.a, "")[:-3], "/no/such/program"]
        self.assert_refused(harness.call(*words), 127, "/no/such/program")
        self.assertEqual((self.record()["state"], self.record()["exit_code"]), ("failed", 127))
        self.assertEqual(self.notes("findings"), [])
        self.assertEqual(self.call(self.b), (0, "", ""))
        self.assertEqual(self.record()["state"], "succeeded")
        self.assert_refused(harness.call("only", "--now", *words[1:]), 127, "/no/such/program")
        harness.until("the run is a finding", lambda: self.notes("findings"))

    def test_passes_its_input_to_the_command(self) -> None:
        self.assertEqual(self.call(self.b, "cat", typed="text"), (0, "text", ""))

    def test_a_late_machine_joins_the_run_but_a_repeat_invocation_starts_a_new_run(self) -> None:
        results = [self.call(it) for it in (self.a, self.b, self.a, self.b)]
        self.assertEqual([(code, "invoked it twice" in err) for code, _, err in results],
                         [(0, False), (ELSEWHERE, False), (0, True), (0, True)])
        first, second, _ = self.starts()
        self.assertGreater(second[2], first[2])

    def test_is_skipped_while_the_previous_run_is_in_progress(self) -> None:
        first = self.running(self.a)
        self.assert_refused(self.call(self.a), harness.TRY_AGAIN, "skipped", "still in progress")
        self.assertEqual(self.call(self.b, options="--now")[0], harness.TRY_AGAIN)
        self.finish()
        self.assertEqual((first.wait(), first.words()), (0, ""))

    def test_warns_only_about_background_processes_that_it_has_to_kill(self) -> None:
        self.assertEqual(self.call(self.a, "(sleep 0.1; echo late) &"), (0, "late\n", ""))
        code, _, err = self.call(self.a, "sleep 1000 &", "--now")
        self.assertEqual(code, 0)
        self.assertIn("killed the background processes", err)

    def test_is_shown_as_a_job_and_never_as_a_service(self) -> None:
        first = self.running(self.b)
        self.assertEqual(self.record()["state"], "running")
        self.assertEqual(self.ask(self.a, "/names")["names"], [])
        for words in ["disable"], ["enable"], ["handover", "--name"]:
            self.assert_refused(self.a.command(*words, self.name), 1, "is a scheduled job")
        self.finish()
        self.assertEqual(first.wait(), 0)
        record = self.record(self.c)
        self.assertEqual((record["state"], record["exit_code"], record["address"]),
                         ("succeeded", 0, self.b.address))
        self.assertRegex(self.c.command("status")[1], f"{self.name} .*{self.b.port} .* succeeded")
        self.assertEqual(self.notes(), [])
        goose = self.goose_of(self.machines)
        with urllib.request.urlopen(f"http://{goose.address}/metrics") as page:
            self.assertRegex(page.read().decode(),
                             f'_job_last_success_timestamp_seconds{{name="{self.name}"}} 1\\d{{9}}')
        self.assertNotIn(self.name, json.dumps(self.ask(goose, "/history?names")))
        for node in self.machines:
            self.assertNotIn(self.name, node.words())


class Interruptions(JobTest):
    def test_sigterm_causes_a_retry_even_if_the_command_exits_with_zero(self) -> None:
        first = self.invoke(self.a, f"trap 'exit 0' TERM; touch trapped; {UNTIL_DONE}")
        harness.until("the command has set its SIGTERM trap", (self.home / "trapped").exists)
        second = self.waiting(self.b)
        first.signal(signal.SIGTERM)
        self.assert_ends(first, 0, "was interrupted")
        self.until_starts(2)
        self.assertEqual(self.starts()[1][:2], [self.b.port, 2])
        self.finish()
        self.assertEqual(second.wait(), 0)

    def test_sigterm_after_the_command_has_exited_does_not_change_its_result(self) -> None:
        self.hand_over_to(self.b, self.a)
        first = self.invoke(self.a, f"echo $$ >pid; {UNTIL_DONE}; exit 7")
        self.until_starts(1)
        goose = self.b.pid()
        os.kill(goose, signal.SIGSTOP)
        self.addCleanup(self.until_voters, self.machines, 3)
        try:
            self.finish()
            # If the keeper saw the exit and the SIGTERM together, it would blame the signal.
            harness.until("the command is reaped", lambda: not processes.stat(self.noted_pid()))
            first.signal(signal.SIGTERM)
        finally:
            os.kill(goose, signal.SIGCONT)
        self.assertEqual(first.wait(), 7)
        self.assertEqual(self.record()["exit_code"], 7)

    def test_a_failure_during_system_shutdown_is_retried_but_a_success_is_not(self) -> None:
        (self.home / "systemctl").write_text("#!/bin/sh\necho stopping; exit 1")
        (self.home / "systemctl").chmod(0o755)
        path = f"{self.home}:{os.environ['PATH']}"
        self.assert_ends(self.invoke(self.a, "exit 3", PATH=path), 3, "is shutting down", "ssh")
        self.assertEqual(self.invoke(self.b, "", PATH=path).wait(), 0)
        self.assertEqual((self.record()["state"], self.record()["attempts"]), ("succeeded", 2))

    def test_killing_the_keeper_and_the_runner_also_kills_the_commands_children(self) -> None:
        first = self.invoke(self.a, "sleep 1000 & echo $! >pid; wait")
        child = self.noted_pid()
        self.addCleanup(self.until_voters, self.machines, 3)
        self.addCleanup(self.a.start)
        self.a.kill()  # Rule out cleanup by the node: when packaged, it cannot see job processes.
        self.enterContext(processes.never_resumed(first.process.pid))
        first.signal(signal.SIGSTOP)
        for it in first.pid(), first.process.pid:
            os.kill(it, signal.SIGKILL)
        harness.until("the job's child is dead", lambda: not processes.alive(child))

    def test_a_crashed_attempt_is_retried_on_another_machine(self) -> None:
        first = self.running(self.a)
        second = self.waiting(self.b)
        first.kill()
        self.until_starts(2)
        self.finish()
        self.assertEqual((second.wait(), self.record()["attempts"]), (0, 2))

    def test_an_interrupted_run_that_no_machine_retries_is_reported_as_a_note(self) -> None:
        first = self.running(self.a)
        self.assertEqual(first.stop(), 128 + signal.SIGTERM)
        harness.until("`status --all` notes that the job was interrupted",
                      lambda: "was interrupted" in "".join(self.notes()))

    def test_ctrl_c_ends_the_run_without_a_retry(self) -> None:
        first = self.running(self.a)
        second = self.waiting(self.b)
        first.signal(signal.SIGINT)
        self.assertEqual((first.wait(), second.wait()), (128 + signal.SIGINT, ELSEWHERE))
        self.assertEqual(len(self.starts()), 1)

    def test_sigint_also_reaches_a_command_in_another_process_group(self) -> None:
        first = self.invoke(self.a, "timeout 1h sh -c 'echo $$ >pid; exec sleep 1000'; exit 0")
        self.noted_pid()
        first.signal(signal.SIGINT)
        self.assertEqual((first.wait(), first.words()), (128 + signal.SIGINT, ""))

    def test_sigint_also_reaches_a_command_that_a_thread_has_started(self) -> None:
        program = ("import signal, subprocess, sys, threading; "
                   "signal.signal(signal.SIGINT, lambda *_: None); "
                   "threading.Thread(target=subprocess.run, args=[sys.argv[1:]]).start()")
        first = self.invoke(self.a, f"python3 -c '{program}' "
                                    "setsid sh -c 'echo $$ >pid; exec sleep 1000'; exit 0")
        self.noted_pid()
        first.signal(signal.SIGINT)
        self.assertEqual((first.wait(), first.words()), (128 + signal.SIGINT, ""))

    def test_a_handover_or_a_node_restart_does_not_interrupt_a_running_job(self) -> None:
        self.hand_over_to(self.a, self.b)
        first = self.running(self.a)
        second = self.waiting(self.c)
        self.hand_over_to(self.b, self.a)
        self.a.stop()
        self.a.start()
        self.until_voters(self.machines, 3)
        self.finish()
        self.assertEqual((first.wait(), first.words(), second.wait()), (0, "", ELSEWHERE))
        self.assertEqual(len(self.starts()), 1)

    def test_a_cordon_waits_for_the_running_job_and_blocks_new_runs(self) -> None:
        first = self.running(self.a)
        second = self.waiting(self.b)
        self.addCleanup(self.a.command, "uncordon")
        harness.until("`cordon` reports that the job is still running", lambda: (
            f"job {self.name} is still running" in self.a.command("cordon", "--timeout", "2s")[2]))
        self.finish()
        self.assertEqual(self.a.command("cordon")[0], 0)
        self.assertEqual((first.wait(), second.wait()), (0, ELSEWHERE))
        alone = self.invoke(self.a, "", "4s")
        self.assert_ends(alone, harness.TRY_AGAIN, "could not confirm", "cordoned")
        self.assertEqual(len(self.starts()), 1)
        harness.until("`status --all` notes that a run of the job was missed",
                      lambda: "was missed" in "".join(self.notes()))


class Refusals(JobTest):
    def test_job_with_invalid_options_is_refused(self) -> None:
        for words, why in (("--job x", "requires --every"), ("--every 1d", "requires --job"),
                           ("--job x --every 1", "with a unit"), ("--job x --every 1s", "minimum"),
                           ("--job X --every 1d", "invalid job name"),
                           ("--job x --every 1d --name x", "must differ"),
                           ("--now", "requires --job"), ("--job x --every 53w", "maximum"),
                           ("--job x --every 1d --node 192.0.2.1:1", "on this machine")):
            self.assert_refused(harness.call("only", *words.split(), "--", "true"), 2, why)

    @unittest.skipIf(os.geteuid() != 0, "only root can call as another user")
    def test_job_of_a_user_without_a_home_is_refused_and_not_recorded(self) -> None:
        self.home.chmod(0o755)
        program = shutil.copy(harness.PROGRAM, self.home)
        done = subprocess.run([program, *self.words_for(self.a, "")], user=12345, check=False,
                              env=harness.environment(HOME="/nonexistent"), text=True,
                              capture_output=True, timeout=harness.LIMIT)
        self.assert_refused((done.returncode, done.stdout, done.stderr), 77, "runuser")
        self.assertEqual(self.record(), {})

    def test_job_with_the_name_of_a_service_is_refused(self) -> None:
        self.run_at(self.b.port, cmd=["sleep", "infinity"])
        harness.until("the service's status is `running`", lambda: '"running"' in self.a.command(
            "status", "--name", self.name, "--json")[1])
        self.assert_refused(self.call(self.a), harness.CONFIGURATION, "a service already has")

    def test_job_is_refused_if_the_election_timeout_is_too_long(self) -> None:
        node = self.first(DUCK_PROMISE="6s")
        self.assert_refused(self.call(node), harness.CONFIGURATION, "at most 5s")

    def test_run_without_a_quorum_fails_and_is_later_recorded_as_missed(self) -> None:
        nodes = self.cluster(3)
        for node in nodes[1:]:
            node.kill()
        harness.until("the remaining node sees no goose", lambda: not nodes[0].status()["goose"])
        self.assert_ends(self.invoke(nodes[0], "", "2s"), harness.TRY_AGAIN,
                         "could not confirm the run", "there is no goose")
        nodes[1].start()
        self.until_one_goose(nodes[:2])
        harness.until("the run is recorded as missed",
                      lambda: self.record(nodes[1]).get("state") == "missed")

    def test_job_without_a_node_is_refused_even_with_an_external_store(self) -> None:
        self.assert_ends(self.invoke(self.node(), "", DUCK_ELECTOR="script:/bin/true"),
                         harness.CONFIGURATION, "jobs need a node")

    def test_run_fails_if_the_local_node_is_not_running(self) -> None:
        self.assert_ends(self.invoke(self.node(), "", "2s"), harness.TRY_AGAIN, "is not running")


if __name__ == "__main__":
    harness.main()
