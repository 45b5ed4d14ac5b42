"""DUCK_READY: a machine gets a service only while its check succeeds."""

import os
import pathlib
import signal

from tests.support import fake_store, harness
from tests.support.processes import child_named, kill
from tests.support.runner_fixture import Runner, RunnersTest, ServiceTest
CHECK = 'test -e "$FILE" -a -n "$DUCK_NAME"'


class Ready(ServiceTest):
    def file_of(self, node):
        return pathlib.Path(self.folder, f"ready-{node.port}")

    def run_ready(self, node, *options):
        return self.run_at(node.port, "--ready", CHECK, *options, FILE=self.file_of(node))

    def holder(self):
        return self.entry()["goose"]["address"]

    def until_aside(self, why):
        harness.until(f"a machine is in state `aside` with the reason: {why}", lambda: any(
            it["state"] == "aside" and why in it.get("why", "")
            for it in self.entry().get("machines", [])))

    def test_the_service_goes_only_to_a_machine_that_is_ready(self):
        for node in (self.a, self.b, self.c):
            self.run_ready(node)
        self.until_machines("aside", "aside", "aside")
        harness.until("`status --all` reports the failing readiness check", lambda: (
            "(DUCK_READY) is failing: exit code 1" in self.until_findings("name_nowhere")))
        self.file_of(self.a).touch()
        self.started()
        self.assertIn("has no ready spare", self.until_findings("name_unready"))
        self.assert_refused(self.a.command("handover", "--name", self.name), 1,
                            "(DUCK_READY) is failing")
        self.file_of(self.c).touch()
        self.until_findings()
        self.assertIn(f"{self.b.address} is not available as a spare: the readiness check "
                      "(DUCK_READY) is failing",
                      self.a.command("status", "--name", self.name)[1])
        # An unready holder keeps the service, but is not a spare once it has handed over.
        self.file_of(self.a).unlink()
        self.assertEqual(self.a.command("handover", "--name", self.name)[0], 0)
        self.started(2)
        self.assertEqual(self.holder(), self.c.address)
        self.until_machines("running", "aside", "aside")

    def test_handover_and_cordon_wait_for_the_next_check_of_a_repaired_spare(self):
        options = "--ready", f"test -e {self.switch}", "--health-interval", "500ms"
        self.switch.touch()
        self.run_at(self.b.port, *options)
        self.started()
        self.run_at(self.c.port, *options)
        for command in ("handover", "--name", self.name), ("cordon",):
            self.until_machines("running", "waiting")
            self.switch.unlink()
            self.until_machines("running", "aside")
            self.switch.touch()
            code, _, error = self.c.command(*command)
            self.assertEqual(code, 0, error)
        self.started(3)

    def test_a_runner_that_starts_before_its_node_does_not_count_as_ready(self):
        self.b.kill()
        runner = self.run_ready(self.b)
        self.assert_says(runner, "waiting for the local node")
        self.b.start()
        self.until_machines("aside")
        harness.until("the goose has led for 5 s, long enough to assign the service",
                      lambda: self.goose().status()["since_ms"] > 5000)
        self.assertEqual((self.entry()["waiting"], self.lines()), ([], []))

    def test_repaired_machine_becomes_a_spare_again_without_the_one_minute_backoff(self):
        for node in (self.a, self.b):
            self.file_of(node).touch()
            self.run_ready(node, "--health", CHECK)
            self.started()
        self.until_machines("running", "waiting")
        self.file_of(self.a).unlink()
        self.started(2)
        self.until_machines("running", "aside")
        self.file_of(self.a).touch()
        self.until_machines("running", "waiting")  # Would time out during a one-minute backoff.

    def test_passing_readiness_check_alone_does_not_make_an_unhealthy_machine_a_spare(self):
        self.switch.touch()
        self.run_at(self.a.port, "--ready", self.hook("echo ready >>$BOOK"),
                    "--health", f"test -e {self.switch}")
        self.until_state("running")
        self.run_at(self.b.port)
        self.until_machines("running", "waiting")
        self.switch.unlink()
        self.started(2)
        checks = self.lines().count("ready")
        harness.until("the readiness check has run three more times",
                      lambda: self.lines().count("ready") > checks + 2)
        self.assertEqual(self.entry()["waiting"], [])
        self.until_aside("its health check failed")

    def test_an_unhealthy_machine_is_a_last_resort_only_while_it_is_ready(self):
        self.switch.touch()
        self.file_of(self.a).touch()
        self.run_at(self.a.port, "--ready", f"test -e {self.file_of(self.a)}",
                    "--health", f"test -e {self.switch}")
        self.until_state("running")
        spare = self.run_at(self.b.port)
        self.until_machines("running", "waiting")
        self.switch.unlink()
        self.started(2)
        self.switch.touch()
        back = "handover", "--name", self.name, "--to", self.a.address
        harness.until("`handover` reports when the machine will be a spare again",
                      lambda: "a spare again within" in self.a.command(*back)[2])
        self.assert_refused(self.a.command(*back), 1, "its health check failed")
        self.file_of(self.a).unlink()
        harness.until("a machine is reported as unready", lambda: any(
            it.get("unready") for it in self.entry()["machines"]))
        spare.stop()
        self.until_findings("name_nowhere")
        self.assertEqual(self.entry()["waiting"], [])
        self.file_of(self.a).touch()
        self.started(3)

    def test_readiness_result_from_before_the_service_ran_is_discarded_after_a_handover(self):
        self.switch.touch()
        self.run_at(self.a.port, "--ready", f"test -e {self.switch} || sleep 1000",
                    "--health-timeout", "5m")
        self.started()
        self.run_at(self.b.port)
        self.until_machines("running", "waiting")
        self.switch.unlink()
        self.assertEqual(self.a.command("handover", "--name", self.name)[0], 0)
        self.started(2)
        self.until_aside("(DUCK_READY) has not finished yet")
        self.assert_refused(self.a.command("handover", "--name", self.name), 1, "DUCK_READY")

    def test_a_lapsed_service_restarts_without_waiting_for_the_check(self):
        self.switch.touch()
        runner = self.run_at(self.a.port, "--ready", f"test -e {self.switch} || sleep 1000",
                             "--health-timeout", "5m")
        self.started()
        self.switch.unlink()
        self.a.kill()
        self.assert_says(runner, "the lease was not renewed in time")
        self.a.start()
        self.started(2)
        self.assertIn(f"had to stop {self.name} at", self.a.command("status", "--all")[1])

    def test_a_lapsed_machine_needs_its_check_once_another_has_been_active(self):
        self.switch.touch()
        stale = self.run_at(self.a.port, "--ready", f"test -e {self.switch} || sleep 1000",
                            "--health-timeout", "5m")
        self.started()
        self.switch.unlink()
        self.run_at(self.b.port)
        self.a.kill()
        self.assert_says(stale, "the lease was not renewed in time")
        self.started(2)
        self.a.start()
        self.until_machines("running", "aside")
        self.assertEqual(self.b.command("handover", "--name", self.name)[0], 1)

    def test_a_spare_is_not_ready_while_the_process_that_runs_its_check_is_frozen(self):
        self.run_at(self.a.port)
        self.started()
        spare = self.run_at(self.b.port, "--ready", "true")
        self.until_machines("running", "waiting")
        checker = child_named(spare.process.pid, "ddg-ready")
        self.addCleanup(kill, checker)
        os.kill(checker, signal.SIGSTOP)
        self.until_aside("its helper process is not responding")
        os.kill(checker, signal.SIGCONT)
        self.until_machines("running", "waiting")

    def test_restarted_runner_releases_a_dead_runners_service_even_if_it_is_not_ready(self):
        self.file_of(self.a).touch()
        first = self.run_ready(self.a, "--on-duck", "true")
        self.started()
        self.run_at(self.b.port)
        self.file_of(self.a).unlink()
        first.kill()
        self.run_ready(self.a, "--on-duck", "true")
        self.started(2)

    def test_hanging_check_fails_and_a_dead_helper_process_makes_the_runner_exit(self):
        runner = self.run_at(self.a.port, "--ready", "sleep 1000", "--health-timeout", "100ms")
        self.assert_says(runner, "(DUCK_READY) is failing: it timed out")
        kill(child_named(runner.process.pid, "ddg-ready"))
        self.assert_ends(runner, 75, "the helper process that runs DUCK_READY has died")
        self.assertEqual(self.lines(), [])


class WithStore(RunnersTest):
    def test_only_a_ready_machine_acquires_the_lease(self):
        store, ready = fake_store.in_a_file(self.folder), pathlib.Path(self.folder, "ready")
        runner = self.node(Runner)
        check = self.hook(f"echo check >>$BOOK; [ -e {ready} ]")
        runner.start_as([harness.PROGRAM, "run", "--name", self.name, "--elector",
                         store, "--ready", check, "--", *self.stays()],
                        DUCK_DATA=runner.data)
        harness.until("the readiness check has run twice", lambda: len(self.lines()) >= 2)
        self.assertEqual(set(self.lines()), {"check"})
        ready.touch()
        self.started()
        self.assertEqual(runner.stop(), 0)


if __name__ == "__main__":
    harness.main()
