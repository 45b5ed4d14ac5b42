"""Tests that `cordon` and `handover --name` report whether the service works after the move."""

import concurrent.futures
import json
import subprocess

from tests.support import harness
from tests.support.runner_fixture import ServiceTest

AMPLE = "--timeout", f"{harness.LIMIT:.0f}s"
# For a command that must run out of time, but only after the lease has moved.
BRIEF = "--timeout", f"{2 * harness.PROMISE_S}s"


class PlannedMove(ServiceTest):
    def begin(self, *words, **options):
        """Runs the service on a, and starts a spare with these options on b."""
        self.run_at(self.a.port)
        self.until_state("running")
        self.spare = self.run_at(self.b.port, *words, **options)
        self.until_machines("running", "waiting")

    def make_c_the_goose(self, active="running", spare="waiting"):
        """For a test that polls /names, which fails while a cordoned goose is handing over."""
        self.hand_over_to(self.c, self.a)
        self.until_one_goose([self.a, self.b, self.c])
        self.until_machines(active, spare)

    def hand_over(self, *words):
        return self.c.command("handover", "--name", self.name, *words)

    def test_cordon_fails_each_time_while_the_service_cannot_start_on_the_spare(self):
        self.begin(cmd=["false"])
        for words, warns in ((), True), (("--quiet",), False):
            code, _, err = self.a.command("cordon", *BRIEF, *words)
            self.assertEqual((code, "warning:" in err), (1, warns), err)
            if warns:
                self.assertRegex(err.splitlines()[-1], f"failed on {self.b.address}: its command "
                                 f"failed.*`duckduckgoose uncordon {self.a.address}`")
        self.assertEqual(self.a.command("cordon", "--no-verify")[0], 0)
        self.assertEqual(self.entry()["goose"]["address"], self.b.address)

    def test_failure_is_printed_immediately_and_a_later_start_still_counts(self):
        self.begin(cmd=["sh", "-c", f"test -e {self.switch} && exec sleep 1000"])
        with subprocess.Popen([harness.PROGRAM, "cordon", "--node", self.a.address, *AMPLE],
                              env=harness.environment(), text=True, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE) as cordon:
            self.assertIn(f"failed on {self.b.address}", cordon.stderr.readline())
            self.switch.touch()
            self.assertEqual(cordon.wait(harness.LIMIT), 0)
            self.assertIn(f"is now running on {self.b.address}", cordon.stderr.read())

    def test_service_that_comes_up_at_its_third_start_has_moved(self):
        """The third start comes after 7 s, so it is not yet stable after the default 15 s."""
        is_third = f"[ $(wc -l <{self.switch}) = 3 ]"
        self.begin("--health", is_third, "--start-timeout", "80s", cmd=[
            "sh", "-c", f"echo >>{self.switch}; {is_third} && exec sleep 1000; sleep 2; exit 1"])
        code, _, err = self.hand_over()
        self.assertEqual(code, 0, err)
        self.assertIn(f"is now running on {self.b.address}", err)

    def test_failing_service_shows_whether_its_command_is_alive(self):
        self.run_at(self.a.port, "--health", f"test ! -e {self.switch}",
                    cmd=["sh", "-c", f"[ ! -s {self.switch} ] || exit 1; "
                         f"until [ -s {self.switch} ]; do sleep 0.1; done; exit 1"])
        self.until_state("running")
        self.assertNotIn("command_alive", self.entry())
        self.switch.touch()
        self.until_state("failing")
        self.assertTrue(self.entry()["command_alive"])
        self.switch.write_text("crash")
        harness.until("the command is reported as dead", lambda: (
            (it := self.entry()).get("state") == "failing" and "command_alive" not in it))

    def test_slow_stop_does_not_use_up_the_time_for_the_start(self):
        """The stop and the failing start together take longer than the default timeout."""
        self.run_at(self.a.port, "--stop-timeout", "30s",
                    cmd=["sh", "-c", "trap 'sleep 7; exit' TERM; sleep 1000 & wait"])
        self.until_state("running")
        self.run_at(self.b.port, "--health", "false")
        self.until_machines("running", "waiting")
        code, _, err = self.hand_over()
        self.assertEqual(code, 1, err)
        self.assertRegex(err, f"failed on {self.b.address}: .*its health check")

    def test_cordon_fails_if_the_spare_loses_power_during_the_start(self):
        self.begin("--health", "false", "--start-timeout", "80s")
        self.make_c_the_goose()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cordon = pool.submit(self.a.command, "cordon", "--timeout", f"{5 * harness.PROMISE_S}s")
            harness.until("the service has been starting for 2 s", lambda: (
                (it := self.entry()).get("state") == "starting" and it["state_ms"] > 2000))
            self.b.kill()
            self.spare.crash()
            code, _, err = cordon.result()
        self.assertEqual(code, 1, err)
        self.assertIn(self.b.address, err)

    def test_cordon_reports_an_outage_even_if_another_service_cannot_move(self):
        self.begin(cmd=["false"])
        broken, self.name = self.name, f"{self.name}-stuck"
        self.run_at(self.a.port)
        self.run_at(self.b.port, "--ready", "false")
        self.until_machines("running", "aside")
        code, _, err = self.a.command("cordon", *BRIEF)
        self.assertEqual(code, 1, err)
        self.assertRegex(err, f"{broken} failed on .*uncordon.*cannot move {self.name}")

    def test_cordon_waits_for_the_slowest_service(self):
        self.begin()
        self.name += "-slow"
        self.begin("--health", f"test -e {self.switch}", "--start-timeout", "80s")
        self.make_c_the_goose()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cordon = pool.submit(self.a.command, "cordon", *AMPLE)
            harness.until("the slow service has been starting for 3 s", lambda: (
                (it := self.entry()).get("state") == "starting" and it["state_ms"] > 3000))
            self.switch.touch()
            self.assertEqual(cordon.result()[::2], (0, ""))

    def test_cordon_ignores_a_failing_service_that_has_no_runner_on_the_machine(self):
        self.run_at(self.b.port, cmd=["false"])
        self.until_state("failing")
        for _ in range(2):  # The second time, the machine is already cordoned.
            self.assertEqual(self.c.command("cordon")[::2], (0, ""))

    def test_repeated_cordon_ignores_a_failing_service_that_the_machine_is_not_ready_for(self):
        self.run_at(self.b.port, cmd=["false"])
        self.run_at(self.a.port, "--ready", "false")
        self.make_c_the_goose("failing", "aside")
        for _ in range(2):
            self.assertEqual(self.a.command("cordon")[::2], (0, ""))

    def test_move_of_a_failing_service_warns_that_it_is_not_verified(self):
        self.run_at(self.a.port, "--health", f"test ! -e {self.switch}", "--health-retries", "100")
        self.until_state("running")
        self.run_at(self.b.port)
        self.switch.touch()
        self.until_machines("failing", "waiting")
        code, _, err = self.hand_over()
        self.assertEqual((code, "does not check" in err), (0, True), err)

    def test_handover_fails_if_the_service_comes_back_after_a_failure(self):
        self.begin(cmd=["false"])
        code, out, err = self.hand_over("--json", *AMPLE)
        self.assertEqual(code, 1, err)
        self.assertRegex(err, f"failed on {self.b.address}: .*has returned")
        self.assertIn("detail", json.loads(out))
        harness.until("only b has given up", lambda: [self.b.address] == [
            it["address"] for it in self.entry()["machines"] if it.get("gave_up")])

    def test_handover_returns_once_the_service_has_run_for_a_second(self):
        self.begin()
        for _ in range(2):  # The second time, b already has the service.
            self.assertEqual(self.hand_over("--to", self.b.address, *AMPLE)[::2], (0, ""))
            self.assertGreaterEqual(self.entry()["state_ms"], 1000)

    def test_service_that_is_still_starting_is_not_a_success(self):
        self.begin("--health", "false", "--start-timeout", "80s")
        self.make_c_the_goose()
        handover = self.hand_over(*BRIEF)
        self.assertEqual(self.a.command("cordon", "--no-verify")[0], 0)
        for code, _, err in handover, self.a.command("cordon", *BRIEF):
            self.assertEqual((code, "handover" in err), (harness.TRY_AGAIN, False), err)
            self.assertIn(f"run `duckduckgoose wait --name {self.name} --running`", err)

    def test_start_is_followed_beyond_the_default_timeout(self):
        self.begin("--health", f"test -e {self.switch}", "--start-timeout", "80s")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            handover = pool.submit(self.hand_over)
            harness.until("the service has been starting for 17 s", lambda: (
                (it := self.entry()).get("state") == "starting" and it["state_ms"] > 17_000))
            self.switch.touch()
            code, out, err = handover.result()
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, f"waiting up to .* for {self.name} to start")

    def test_service_that_ends_by_itself_is_not_a_failure(self):
        self.begin("--once", cmd=["sleep", "0.5"])
        self.assertEqual(self.a.command("cordon", *AMPLE)[::2], (0, ""))

    def test_service_that_was_starting_before_is_followed_only_by_handover(self):
        self.run_at(self.a.port, "--health", "false", "--start-timeout", "80s")
        self.run_at(self.b.port, "--health", "false", "--start-timeout", "80s")
        self.until_machines("starting", "waiting")
        self.assertEqual(self.hand_over(*BRIEF)[0], harness.TRY_AGAIN)
        self.until_machines("starting", "waiting")
        self.assertEqual(self.c.command("cordon", self.entry()["goose"]["id"])[::2], (0, ""))


if __name__ == "__main__":
    harness.main()
