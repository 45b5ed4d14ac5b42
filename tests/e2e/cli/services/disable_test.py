"""`disable` stops a service on all machines, and it stays stopped until `enable`."""

import json
import time
import urllib.error
import urllib.request

from tests.support import fake_node, harness
from tests.support.processes import alive
from tests.support.runner_fixture import ServiceTest

REASON = 'restoring "db" \\ à la carte'


class DisableTest(ServiceTest):
    def start_service(self, *options, cmd=None):
        """Starts runners on b and c, and returns them once b runs the service."""
        runners = [self.run_at(self.b.port, *options, cmd=cmd)]
        self.until_state("running")
        runners.append(self.run_at(self.c.port, *options, cmd=cmd))
        self.until_machines("running", "waiting")
        return runners

    def succeeds(self, node, *words):
        code, out, err = node.command(*words)
        self.assertEqual(code, 0, out + err)
        return out

    def starts(self):
        return sum(it.startswith("start ") for it in self.lines())

    def until_stopped(self):
        """Waits until the goose knows that the service has stopped, and could thus reassign it."""
        def has_stopped():
            code, out, _ = self.c.command("status", "--name", self.name, "--json")
            return code == harness.TRY_AGAIN and out and json.loads(out).get(
                "disabled", {}).get("stopped")
        harness.until("`status` exits with 75 and shows the disabled service as stopped",
                      has_stopped)


class Disable(DisableTest):
    def test_waits_for_the_last_call_of_an_http_application(self):
        def send(node, work_ms):
            self.ask(node, f"/names/{self.name}/status?hold=1&work={work_ms}")

        self.start_service()
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            send(self.b, "5s")
        self.assertIn('Invalid work "5s"', json.load(refusal.exception)["detail"])
        send(self.b, 1000)
        send(self.c, 3_600_000)
        harness.until("the goose has the longest piece of work",
                      lambda: self.entry().get("work_ms") == 3_600_000)
        self.assert_refused(self.a.command("disable", self.name, "--timeout", "10m"),
                            harness.TRY_AGAIN, "its last call might continue for 75 min")
        self.assertTrue(self.entry()["disabled"]["stopped"])
        send(self.c, 500)
        harness.until("the goose has the new value", lambda: self.entry().get("work_ms") == 1000)
        began = time.monotonic()
        self.assertIn("for the last call", self.succeeds(self.a, "disable", self.name))
        self.assertGreaterEqual(time.monotonic() - began, 1.25)

    def test_stops_the_service_and_shows_the_reason_until_it_is_enabled(self):
        runners = self.start_service()
        pids = self.started()
        self.assertIn(f"It was running on {self.b.address}.",
                      self.succeeds(self.c, "disable", self.name, "--because", REASON))
        self.assertFalse(any(map(alive, pids)))
        self.assertEqual(self.entry()["disabled"]["because"], REASON)
        self.assertRegex(self.succeeds(self.b, "status"), rf"{self.name} +- +disabled .*restoring")
        survey = json.loads(self.until_findings())
        self.assertIn("name_disabled", [it["code"] for it in survey["notes"]])
        with urllib.request.urlopen(f"http://{self.goose().address}/metrics") as answer:
            self.assertIn(f'name_disabled{{name="{self.name}"}} 1', answer.read().decode())
        self.assert_refused(self.a.command("handover", "--name", self.name), 1, "is disabled")
        self.assert_refused(harness.call("only", "--name", self.name, "--node", self.b.address,
                                         "--", "true"), harness.TRY_AGAIN, "is disabled")
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            self.ask(self.b, f"/names/{self.name}/running")
        self.assertEqual(json.load(refusal.exception)["type"], "not_running")
        for runner in runners:
            self.assert_says(runner, f"{self.name} is disabled; run `duckduckgoose enable")
        self.succeeds(self.a, "disable", self.name)
        self.assertEqual(self.entry()["disabled"]["because"], REASON)
        self.assertEqual(self.starts(), 1)

        self.succeeds(self.b, "enable", self.name)
        self.succeeds(self.a, "wait", "--name", self.name, "--running")
        self.started(2)
        history = json.loads(self.succeeds(self.a, "history", "--name", self.name, "--json"))
        self.assertEqual(history["tenures"][0]["cause_code"], "enabled")
        (period,) = history["disabled"]
        self.assertEqual(period["because"], REASON)
        self.assertGreater(period["until"], period["from"])
        self.assertIn(REASON, self.succeeds(self.a, "history"))
        self.assertRegex(self.succeeds(self.a, "history", "--name", self.name), "^MACHINE +TOKEN")

    def test_survives_a_restart_of_all_nodes_even_if_one_missed_the_command(self):
        self.start_service()
        self.c.kill()
        self.succeeds(self.a, "disable", self.name, "--because", REASON)
        self.a.kill()
        self.b.kill()
        self.c.start()
        self.b.start()
        self.until_stopped()
        self.until_machines("waiting", "waiting")
        self.assertEqual(self.entry()["disabled"]["because"], REASON)
        self.assertEqual(self.starts(), 1)

        # Node a misses `enable`, and must not restore its stale list of disabled services.
        self.succeeds(self.b, "enable", self.name)
        self.started(2)
        self.b.kill()
        self.a.start()
        self.succeeds(self.a, "wait", "--name", self.name, "--running")
        self.assertNotIn("disabled", self.entry())

    def test_waits_for_a_service_that_is_slow_to_stop(self):
        self.start_service("--stop-timeout", "60s", "--kill-mode", "mixed", cmd=self.stays(
            f"trap 'until [ -e {self.switch} ]; do sleep 0.1; done; exit' TERM"))
        command, _ = self.started()
        code, _, err = self.a.command("disable", self.name, "--timeout", "8s")
        self.assertEqual(code, harness.TRY_AGAIN, err)
        self.assertIn("might still be running", err)
        self.assertTrue(alive(command))
        self.assertFalse(self.entry()["disabled"]["stopped"])
        self.switch.touch()
        self.succeeds(self.a, "disable", self.name)
        self.assertFalse(alive(command))

    def test_waits_for_the_lease_of_an_unreachable_holder_to_expire(self):
        self.start_service()
        pids = self.started()
        self.b.kill()
        self.succeeds(self.a, "disable", self.name)
        self.assertFalse(any(map(alive, pids)))

    def test_reports_a_failed_stop_and_keeps_the_service_disabled(self):
        self.start_service("--on-duck", f"[ ! -e {self.switch} ]")
        self.switch.touch()
        for _ in range(2):
            code, _, err = self.a.command("disable", self.name)
            self.assertEqual(code, 1, err)
            self.assertIn(f"did not stop cleanly on {self.b.address} (exit code 1)", err)
        self.until_findings("name_nowhere", "name_unhealthy")
        self.assertFalse(self.entry()["disabled"]["stopped"])
        self.switch.unlink()
        self.until_stopped()

    def test_enable_accepts_a_service_whose_runners_are_gone(self):
        runners = self.start_service()
        self.succeeds(self.a, "disable", self.name)
        for runner in runners:
            runner.stop()
        self.hand_over_to(self.b, self.a)
        self.until_stopped()
        self.assertIn("`enable` removes it", self.until_findings())
        self.assertIn("No reachable machine has a runner",
                      self.succeeds(self.c, "enable", self.name))
        self.assertEqual(self.entry(), {})

    def test_a_delayed_enable_does_not_undo_a_later_disable(self):
        self.start_service()
        self.succeeds(self.a, "disable", self.name)
        delayed = json.dumps({"config": self.a.status()["config"]})
        self.succeeds(self.a, "disable", self.name)
        self.assertEqual(harness.code_of(self.b, "POST", f"/names/{self.name}/enable", delayed,
                                         Content_Type="application/json"), 409)
        self.until_stopped()
        self.ask(self.a, f"/names/{self.name}/enable", b"{}")
        self.started(2)

    def test_refuses_an_unknown_service_and_an_invalid_reason(self):
        for command in ("disable", "enable"):
            self.assert_refused(self.b.command(command, "nothing"), 1, "nothing")
        self.assert_refused(self.b.command("disable", "x", "--because", "a\nb"), 2, "--because")
        self.assertEqual(harness.code_of(self.b, "POST", "/disable", "{}",
                                         Content_Type="application/json"), 400)
        self.assertEqual(self.ask(self.a, "/names")["names"], [])


class Recover(DisableTest):
    def test_disabled_service_can_be_enabled_after_recovery(self):
        self.start_service()
        self.hand_over_to(self.b, self.a)  # The recovered cluster starts with a lower term.
        self.succeeds(self.b, "disable", self.name)
        for node in self.a, self.b, self.c:
            node.kill()
        code, out, err = harness.call("recover", "--data", self.b.data, "--confirm", "default")
        self.assertEqual(code, 0, out + err)
        self.b.start()
        self.goose_of([self.b])
        self.succeeds(self.b, "enable", self.name)
        self.started(2)


class Commands(harness.ClusterTest):
    """A fake node reports states that are brief or slow to reach in a real cluster."""

    DISABLED = {"since": "2026-12-27T10:00:00.000Z", "stopped": False}

    def test_disable_waits_for_a_confirmed_stop_even_if_the_service_has_no_holder(self):
        entry = {"name": "db", "goose": None, "runners": 0, "waiting": [],
                 "disabled": self.DISABLED}
        node = fake_node.start(self, lambda method, path, _: (
            (202, {"in_force": False, "detail": "Not yet."}) if method == "POST"
            else {"names": [entry]} if path == "/names" else fake_node.status_of("", 1, 1)))
        code, _, err = harness.call("disable", "db", "--timeout", "1s", "--node", node.address)
        self.assertEqual(code, harness.TRY_AGAIN, err)
        self.assertIn("is disabled, but might still be running", err)

    def test_wait_running_times_out_if_the_service_is_running_but_disabled(self):
        status = fake_node.status_of("db", 1, 1) | {"state": "running"}
        node = fake_node.start(self, lambda *_: status)
        wait = "wait", "--name", "db", "--running", "--timeout", "1s", "--node", node.address
        self.assertEqual(harness.call(*wait)[0], 0)
        status["disabled"] = self.DISABLED
        self.assertEqual(harness.call(*wait)[0], harness.TRY_AGAIN)


class WaitRunning(DisableTest):
    def test_returns_only_after_the_health_check_has_passed(self):
        self.run_at(self.b.port, "--health", f"test -e {self.switch}", "--start-timeout", "300s")
        self.succeeds(self.a, "wait", "--name", self.name)
        self.assert_refused(
            self.a.command("wait", "--name", self.name, "--running", "--timeout", "1s"),
            harness.TRY_AGAIN, "starting")
        self.switch.touch()
        self.succeeds(self.a, "wait", "--name", self.name, "--running")
        self.assert_refused(self.a.command("wait", "--running"), 2, "--name")


if __name__ == "__main__":
    harness.main()
