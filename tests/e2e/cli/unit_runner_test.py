"""A runner with UNIT=: failed stops, skipped starts, and units that several service files name.

As in unit_test.py, a script stands in for systemctl. tests/packaging/early_stop_test.py and
units_test.py use a real systemd.
"""

import json

from tests.e2e.cli import unit_test
from tests.e2e.cli.unit_test import RUN, ask_guard
from tests.support import harness, sandbox

ONESHOT = {"Type": "oneshot", "RemainAfterExit": "yes", "ExecStop": "{ path=down }"}
DELAY = "DUCK_TAKEOVER_DELAY=1s\n"


class UnitRunnerTest(unit_test.WithRunner):
    def until_state(self, state: str) -> None:
        harness.until(f"web is {state}", lambda: json.loads(self.goose.command(
            "status", "--name", "web", "--json")[1] or "{}").get("state") == state)


class Restart(UnitRunnerTest):
    def test_that_hangs_is_not_shown_as_running(self) -> None:
        self.runs(self.goose)
        self.until_state("running")
        self.unit_is("activating", SubState="start", Job=17)
        self.group_has(7)
        self.until_state("starting")


class FailedStop(UnitRunnerTest):
    def test_is_not_hidden_by_a_hook_that_succeeds(self) -> None:
        hook = self.home / "hook"
        runner = self.runs(self.goose, f"{DELAY}DUCK_ON_DUCK=echo ran >>{hook}", **ONESHOT)
        self.until_state("running")
        self.on("stop", "sed -i s/=active/=failed/ unit")
        runner.process.terminate()
        self.assertEqual(runner.wait(), harness.TRY_AGAIN)
        self.assertEqual(hook.read_text(), "ran\n", "only at the start of the runner")

    def test_is_assumed_after_a_start_that_fails_before_anybody_sees_it(self) -> None:
        self.unit_is("inactive", **ONESHOT)
        self.unit_is("inactive", "queued", Job=17, **ONESHOT)
        self.on("start", "cp queued unit")
        runner = self.runner(self.goose.port, DELAY)
        self.until_job("start --no-block web.service")
        self.on("start", ":")
        self.assertEqual(ask_guard(self.home, "web.service"), 0)
        self.assertTrue((RUN / "oneshot/web.service.started").exists())
        self.unit_is("failed", Result="exit-code", **ONESHOT)
        runner.process.terminate()
        self.assertEqual(runner.wait(), harness.TRY_AGAIN)


if __name__ == "__main__":
    sandbox.main()
