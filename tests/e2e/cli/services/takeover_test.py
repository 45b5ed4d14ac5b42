"""DUCK_TAKEOVER_DELAY: a service has time to stop, and the next machine waits for it."""

import concurrent.futures
import pathlib
import signal
import time

from tests.support import harness
from tests.support.processes import alive, children, kill
from tests.support.runner_fixture import ServiceTest


class TakeoverTest(ServiceTest):
    def two_runners(self, delay, *options, cmd=None):
        """Starts runners on b and c, and returns them once b runs the command. A temporary runner
        without the delay hands the service to b, because a cold start would wait for the delay.
        """
        first = self.run_at(self.a.port, cmd=["sleep", "1000"])
        self.until_state("running")
        options = ["--takeover-delay", delay, "--kill-mode", "mixed", *options]
        runners = [self.run_at(node.port, *options, "--priority", priority, cmd=cmd)
                   for node, priority in ((self.b, 200), (self.c, 100))]
        self.until_machines("running", "waiting", "waiting")
        self.assertIn(f"DUCK_TAKEOVER_DELAY={delay}", self.until_findings("name_differs"))
        self.assertEqual(first.stop(), 0)
        self.started()
        return runners

    def stops_slowly(self):
        """Returns a CMD that, after SIGTERM, exits only once the test allows it."""
        return self.stays(f"trap 'echo term >>$BOOK; until [ -e {self.switch} ]; do sleep 0.1; "
                          "done; echo clean >>$BOOK; exit' TERM")

    def until_status(self, text):
        harness.until(f"`status --name` prints {text!r}",
                      lambda: text in self.c.command("status", "--name", self.name)[1])

    def starts(self):
        return sum(it.startswith("start ") for it in self.lines())


class Delay(TakeoverTest):
    def test_partitioned_service_stops_cleanly_and_moves_once_the_stop_is_confirmed(self):
        self.two_runners("300s", cmd=self.stops_slowly())
        command, _ = self.started()
        self.b.kill()
        self.until_line("term")
        self.until_status(f"{self.b.address} has not confirmed that the service has stopped; "
                          "another machine can take over in ")
        self.b.start()
        self.until_status(f"waiting for the service to finish stopping on {self.b.address}")
        self.assertEqual(harness.code_of(self.b, "GET", f"/names/{self.name}/goose"), 503)
        self.assertTrue(alive(command))
        self.assertEqual(self.starts(), 1)
        self.switch.touch()
        self.started(2)
        self.assertIn("clean", self.lines())

    def test_handover_allows_a_slow_stop_and_completes_as_soon_as_the_service_stops(self):
        self.two_runners("300s", "--stop-timeout", "1ms", cmd=self.stops_slowly())
        code, out, err = self.a.command("handover", "--name", self.name, "--timeout", "8s")
        self.assertEqual(code, 75, err)
        self.assertIn("is still stopping; waiting up to ", out)
        self.switch.touch()
        self.started(2)
        self.assertIn("clean", self.lines())

    def test_handover_verifies_the_start_after_a_stop_that_outlasts_the_default_timeout(self):
        self.two_runners("300s", cmd=self.stops_slowly())
        self.until_state("running")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            handover = pool.submit(self.a.command, "handover", "--name", self.name)
            harness.until("the service has been stopping for 15 s", lambda: (
                (it := self.entry()).get("state") == "stopping" and it["state_ms"] > 15000))
            self.switch.touch()
            self.assertEqual(handover.result()[::2], (0, ""))
        self.assertGreaterEqual(self.entry()["state_ms"], 1000)

    def test_spare_waits_for_the_full_delay_if_the_active_machine_dies(self):
        holder, _ = self.two_runners("8s")
        died = time.monotonic()
        self.b.kill()
        holder.signal(signal.SIGTERM)  # With its node dead, it cannot confirm the stop.
        self.started(2)
        self.assertGreater(time.monotonic() - died, 8)


class FailingHook(TakeoverTest):
    def setUp(self):
        super().setUp()
        self.broken = pathlib.Path(self.folder, "broken")
        self.holder, _ = self.two_runners("1s", "--on-duck", f"test ! -e {self.broken}")
        self.broken.touch()
        code, _, err = self.a.command("handover", "--name", self.name, "--timeout", "50s")
        self.assertEqual(code, 1, err)
        self.assertIn("so no other machine can take it over", err)

    def until_blocked(self):
        self.until_status(f"run `systemctl stop duckduckgoose@{self.name}`")

    def test_blocks_the_takeover_even_after_the_goose_changes(self):
        self.until_blocked()
        self.hand_over_to(self.c, self.a)
        harness.until("the new goose has led for two election timeouts plus the takeover delay",
                      lambda: self.c.status()["since_ms"] > 2000 * harness.PROMISE_S + 1500)
        self.until_blocked()
        self.assertEqual(self.starts(), 1)
        self.broken.unlink()
        self.started(2)

    def test_blocks_the_takeover_after_a_runner_restart_but_not_once_the_runner_stops(self):
        def restarted():
            runner = self.run_at(self.b.port, "--takeover-delay", "1s", "--on-duck", "false")
            self.assert_says(runner, "might still be running here and no other machine can "
                                     "take over")
            return runner
        self.until_blocked()
        self.holder.kill()
        again = restarted()
        again.signal(signal.SIGTERM)
        self.started(2)
        again.wait()
        restarted()


class Warm(TakeoverTest):
    """The takeover delay exceeds the test timeouts, so only a confirmed stop lets them pass."""

    def setUp(self):
        super().setUp()
        self.holder, _ = self.two_runners("300s", *self.options("true"))
        self.until_line("works")
        self.started(2)

    def options(self, on_duck):
        return ["--warm", "--on-goose", self.hook("echo works >>$BOOK"), "--on-duck", on_duck]

    def restart(self, on_duck, cmd=None):
        return self.run_at(self.b.port, "--takeover-delay", "300s", "--stop-timeout", "5m",
                           "--kill-mode", "mixed", *self.options(on_duck), cmd=cmd)

    def until_works(self, times):
        harness.until(f"the runners have run the on-goose hook exactly {times} times in total",
                      lambda: self.lines().count("works") == times)

    def assert_moves_after_a_crash(self, on_duck, cmd=None):
        old = children(self.holder.process.pid)
        self.holder.kill()
        self.restart(on_duck, cmd)
        self.until_works(2)
        self.assertFalse(any(map(alive, old)))
        self.assertEqual(self.entry()["goose"]["address"], self.c.address)

    def test_service_moves_although_the_hook_of_the_restarted_runner_fails(self):
        self.assert_moves_after_a_crash("false")

    def test_service_moves_although_the_hook_of_the_restarted_runner_hangs(self):
        self.addCleanup(self.switch.touch)
        self.assert_moves_after_a_crash(f"until [ -e {self.switch} ]; do sleep 0.1; done")

    def test_service_moves_although_the_command_of_the_restarted_runner_exits(self):
        self.assert_moves_after_a_crash("sleep 0.5; false", cmd=["false"])

    def test_runner_that_restarts_after_the_failover_does_not_block_the_next_move(self):
        kill(self.holder.pid())  # Its keeper confirms the stop.
        self.holder.wait()
        self.until_works(2)
        self.b.kill()  # Restart the node, so that it forgets the confirmed stop.
        self.b.start()
        self.restart("false")
        self.run_at(self.a.port, "--takeover-delay", "300s", *self.options("true"))
        self.until_machines("running", "waiting", "aside")
        code, out, err = self.a.command("handover", "--name", self.name)
        self.assertEqual(code, 0, out + err)
        self.until_works(3)


class Refusals(harness.ClusterTest):
    def test_misused_options_are_refused_with_advice(self):
        for words, code, text in (
                (["--name", "db", "--takeover-delay", "301s"], 2, "maximum takeover delay is 5m"),
                (["--name", "db", "--takeover-delay", "9s", "--elector", "script:/bin/true"], 2,
                 "set DUCK_GRACE"),
                (["--takeover-delay", "9s"], 2, "run --name NAME"),
                (["--ready", "true"], 2, "run --name NAME")):
            self.assert_refused(harness.call("run", *words, "--", "true"), code, text)
        self.assert_ends(self.node().start(DUCK_TAKEOVER_DELAY="9s"), 78, "names.d/web")


if __name__ == "__main__":
    harness.main()
