"""UNIT= with several units and with oneshot units, and --unit. As in unit_test.py, a script stands
in for systemctl, and a directory for each control group.

tests/machine_faults/groups_test.py uses a real systemd.
"""

import pathlib
import signal
import time

from tests.e2e.cli.units import unit_test
from tests.e2e.cli.units.unit_test import GUARD, LOADED, NAMES, RUN
from tests.support import harness, sandbox

START, STOP = "start --no-block {}.service", "stop --no-block {}.service"
STOP_ONESHOT = "stop --job-mode=fail --no-block stack.service"
STARTED = RUN / "oneshot/stack.service.started"
STOPPED = RUN / "oneshot/stack.service.stopped"
ONESHOT = {"LoadState": "loaded", "Type": "oneshot", "ExecStop": "{ path=down }"}


class WithGroup(unit_test.WithScript):
    """A service with two units: the oneshot unit stack.service, followed by web.service."""

    def setUp(self) -> None:
        super().setUp()
        self.stack = self.home / "stack.service"
        self.stack.mkdir()
        for file in "cgroup.freeze", "cgroup.kill", "pids.max":
            (self.stack / file).write_text("")
        self.stack_has_processes(False)
        STOPPED.parent.mkdir()
        STOPPED.touch()
        self.units_are("inactive", "inactive")

    def tearDown(self) -> None:
        super().tearDown()
        for file in "cgroup.freeze", "cgroup.kill", "pids.max":
            self.assertEqual((self.stack / file).read_text(), "",
                             f"expected no write to {file} in the oneshot unit's cgroup")

    def stack_has_processes(self, has_any: bool) -> None:
        unit_test.replace(self.stack / "cgroup.events", f"populated {int(has_any)}\n")

    def delay_is(self, seconds: int) -> None:
        """Writes the file that a runner with this takeover delay and stop timeout would write."""
        (RUN / "times").write_text(f"{seconds}000000 {seconds}000000")

    def units_are(self, *states: str, **more: object) -> None:
        lines = "".join(f"{key}={it}\n" for key, it in (ONESHOT | more).items())
        unit_test.replace(self.home / "unit", "\n".join(
            f"{lines}ActiveState={it}\nResult={'signal' if it == 'failed' else 'success'}\n"
            for it in states))

    def start(self, word: str) -> harness.Node:
        return self.node().start_as(
            [harness.PROGRAM, "unit", word, "stack.service", f"oneshot:{self.stack}",
             "web.service", str(self.group)], DUCK_NAME="web", **self.variables)


class Follow(WithGroup):
    def test_does_not_blame_systemd_if_sigterm_interrupts_the_start(self) -> None:
        self.on("start", "kill $PPID $$")  # `unit follow` and systemctl
        follow = self.start("follow")
        follow.wait()
        self.assertIn("`systemctl start stack.service` was interrupted", follow.words())
        self.assertNotIn("is not responding", follow.words())

    def test_starts_the_units_in_order_and_stops_them_in_reverse(self) -> None:
        self.units_are("activating", "inactive")
        follow = self.start("follow")
        self.goes_on(follow)
        self.assertEqual(self.jobs(), [START.format("stack")])
        self.on("start", "sed -i s/=inactive/=activating/ unit")
        self.group_has(7)
        self.units_are("active", "inactive")
        self.until_job(START.format("web"))
        follow.signal(signal.SIGTERM)
        self.until_job(STOP.format("web"))
        self.goes_on(follow)
        self.assertNotIn(STOP_ONESHOT, self.jobs())
        self.units_are("active", "inactive")
        self.until_job(STOP_ONESHOT)
        self.assertTrue(STARTED.exists())
        self.units_are("inactive", "inactive")
        self.assertEqual(follow.wait(), 0)
        self.assertFalse(STARTED.exists())

    def test_stops_the_other_units_when_one_unit_fails(self) -> None:
        self.units_are("active", "failed")
        follow = self.start("follow")
        self.until_job(STOP_ONESHOT)
        self.units_are("inactive", "failed")
        self.assert_ends(follow, harness.TRY_AGAIN, "web.service failed with result signal")

    def test_stops_the_other_units_when_systemd_refuses_to_start_one(self) -> None:
        self.units_are("active", "inactive")
        self.on("start", '[ "$3" != web.service ] || exit 1')
        follow = self.start("follow")
        self.until_job(STOP_ONESHOT)
        self.units_are("inactive", "inactive")
        self.assertEqual(follow.wait(), harness.TRY_AGAIN)

    def test_does_not_interrupt_the_start_of_a_oneshot_unit(self) -> None:
        self.units_are("activating", "inactive")
        follow = self.start("follow")
        self.goes_on(follow)
        follow.signal(signal.SIGTERM)
        self.goes_on(follow)
        self.assertEqual(self.jobs(), [START.format("stack")])
        self.units_are("active", "inactive")
        self.until_job(STOP_ONESHOT)
        self.assertNotIn(START.format("web"), self.jobs())

    def stopping(self, state: str = "active", **more: object) -> harness.Node:
        """Starts the command, and sends it SIGTERM while only the oneshot unit has started."""
        self.units_are("activating", "inactive")
        follow = self.start("follow")
        self.goes_on(follow)
        follow.signal(signal.SIGTERM)
        self.goes_on(follow)
        self.units_are(state, "inactive", **more)
        self.goes_on(follow)
        return follow

    def test_waits_for_processes_that_remain_after_a_unit_has_stopped(self) -> None:
        self.stack_has_processes(True)
        follow = self.stopping()
        self.units_are("inactive", "inactive")
        self.assert_says(follow, "leftover processes in the control group of stack.service")
        self.goes_on(follow)
        self.stack_has_processes(False)
        self.assertEqual(follow.wait(), 0)

    def test_waits_for_the_main_process_to_exit_for_up_to_half_the_takeover_delay(self) -> None:
        self.delay_is(1000)
        for kind in "simple", "exec", "idle":
            for main, active_for in (0, 0), (1, 501):
                (self.home / "calls").write_text("")
                now = int(time.monotonic() * 1e6)
                follow = self.stopping(Type=kind, MainPID=1, ActiveEnterTimestampMonotonic=now)
                self.assertNotIn(STOP_ONESHOT, self.jobs())
                self.units_are("active", "inactive", Type=kind, MainPID=main,
                               ActiveEnterTimestampMonotonic=now - active_for * 10**6)
                self.until_job(STOP_ONESHOT)
                # Exit cleanly: a kill could orphan a systemctl that pollutes the next call log.
                self.units_are("inactive", "inactive")
                follow.wait()

    def test_leftover_processes_postpone_stopping_the_next_unit_for_a_limited_time(self) -> None:
        self.stack_has_processes(True)
        for delay, holds_up in (1000, True), (1, False):
            self.delay_is(delay)
            self.units_are("active", "active")
            follow = self.node().start_as(
                [harness.PROGRAM, "unit", "follow", "web.service", str(self.group), "stack.service",
                 f"oneshot:{self.stack}"], DUCK_NAME="web", **self.variables)
            self.goes_on(follow)
            follow.signal(signal.SIGTERM)
            self.goes_on(follow)
            self.units_are("active", "inactive")
            self.assert_says(follow, "leftover processes in the control group of")
            self.goes_on(follow)
            if holds_up:
                self.assertNotIn(STOP.format("web"), self.jobs())
                follow.kill()
        self.until_job(STOP.format("web"))

    def test_waits_for_a_reload_to_finish_before_stopping_the_unit(self) -> None:
        self.stopping("reloading")
        self.assertNotIn(STOP_ONESHOT, self.jobs())


class End(WithGroup):
    def setUp(self) -> None:
        super().setUp()
        self.on("show", '[ "$2" != stack.service ] || { cat stack; echo - - show >>calls; exit; }')
        self.unit_is("inactive")

    def stack_is(self, state: str, file: str = "stack", **more: object) -> None:
        self.unit_is(state, file, **ONESHOT | more)

    def test_kills_regular_units_but_stops_a_oneshot_unit_only_once_it_has_started(self) -> None:
        self.stack_is("activating", SubState="start")
        end = self.start("end")
        self.goes_on(end)
        self.assertTrue(self.is_frozen())
        self.assertEqual(self.jobs(), [])
        self.stack_is("active")
        self.until_job(STOP_ONESHOT)
        self.stack_is("failed")
        self.assert_ends(end, 1, "run `systemctl reset-failed stack.service`")
        self.assertEqual(self.start("end").wait(), 1)
        self.stack_is("inactive")
        self.assertEqual(self.start("end").wait(), 0)

    def test_succeeds_if_the_oneshot_unit_failed_before_the_service_managed_it(self) -> None:
        self.stack_is("failed")
        self.assertEqual(self.start("end").wait(), 0)

    def test_after_the_runner_is_killed_a_oneshot_unit_in_an_unknown_state_is_stopped(self) -> None:
        (RUN / "group").write_text(f"oneshot:{self.stack}")
        (RUN / "unit.json").write_text('{"invocation":"1","enabled":true,"exit_status":""}')
        self.on("show", "exit 1")
        ended = self.node().start_as([harness.PROGRAM, "unit", "ended", "web"], INVOCATION_ID="1",
                                     SERVICE_RESULT="signal", **self.variables)
        self.assertEqual(ended.wait(), 0)
        self.assertEqual(self.jobs(), [STOP_ONESHOT])
        self.assertIn("stack.service has not stopped yet", (RUN / "failed-stop").read_text())

    def until_stack_is_killed(self, end: harness.Node) -> None:
        harness.until("the oneshot unit's cgroup is killed",
                      lambda: (self.stack / "cgroup.kill").read_text() == "1")
        self.goes_on(end)
        self.stack_has_processes(False)
        self.assertEqual(end.wait(), 0)
        (self.stack / "cgroup.kill").write_text("")

    def test_kills_leftover_processes_only_after_the_stop_timeout(self) -> None:
        self.delay_is(300)
        self.stack_has_processes(True)
        self.stack_is("inactive")
        end = self.start("end")
        self.goes_on(end)
        end.kill()
        self.assertEqual((self.stack / "cgroup.kill").read_text(), "")
        (RUN / "started").write_text("stopping -1000000000\n")
        self.until_stack_is_killed(self.start("end"))

    def test_does_not_kill_a_stop_command_after_the_stop_timeout(self) -> None:
        self.stack_has_processes(True)
        self.stack_is("deactivating", SubState="stop")
        end = self.start("end")
        self.goes_on(end)
        self.assertEqual((self.stack / "cgroup.kill").read_text(), "")
        self.assertIn("stack.service has not stopped yet", (RUN / "failed-stop").read_text())
        self.stack_is("inactive")
        self.until_stack_is_killed(end)
        self.assertFalse((RUN / "failed-stop").exists())

    def test_fails_until_a_masked_or_missing_oneshot_unit_is_restored(self) -> None:
        for more, fix in (
                ({"LoadState": "masked"}, "`systemctl unmask stack.service`"),
                ({"LoadState": "masked", "UnitFileState": "masked-runtime"}, "unmask --runtime"),
                ({"LoadState": "masked", "FragmentPath": "/etc/a@.service"}, "unmask a@.service"),
                ({"LoadState": "not-found"}, "restore the unit file"),
                ({}, "restore the unit file")):
            STOPPED.rename(STARTED)
            self.unit_is("inactive", "stack", **more)
            self.assert_ends(self.start("end"), 1, "clean up manually", fix)
            self.stack_is("inactive")
            self.assertEqual(self.start("end").wait(), 0)

    def test_fails_if_a_oneshot_unit_stops_mid_start_and_its_cleanup_is_unconfirmed(self) -> None:
        doubt = STARTED.with_suffix(".starting")
        for state in "activating", "reloading":
            self.stack_is(state, SubState="start")
            end = self.start("end")
            self.goes_on(end)
            self.stack_is("inactive")
            self.assert_ends(end, 1, f"run `rm {doubt}`")
            doubt.unlink()
            self.assertEqual(self.start("end").wait(), 0)


def guarded(folder: pathlib.Path) -> dict[str, list[str]]:
    """Returns the After= lines of each unit that has a guard drop-in under this directory."""
    return {it.parent.stem: [line for line in it.read_text().splitlines() if "After" in line]
            for it in folder.glob("*/zz-duckduckgoose-web.conf")
            if " ".join(GUARD) in it.read_text()}


class Generator(unit_test.WithScript):
    def test_guards_each_unit_and_orders_it_after_the_earlier_ones(self) -> None:
        (NAMES / "web").write_text("UNIT=db, cache app")
        folders = [f"{self.folder}/generator{it}" for it in ("", ".early", ".late")]
        self.assertEqual(harness.call(*folders)[0], 0)
        self.assertEqual(guarded(self.home / "generator"), {
            "db.service": [], "cache.service": ["After=db.service"],
            "app.service": ["After=db.service", "After=cache.service"]})


class Option(unit_test.WithScript):
    make_group = unit_test.WithRunner.make_group
    runtime = pathlib.Path("/run/systemd/system")

    def runner(self, *words: str) -> harness.Node:
        return self.node().start_as([harness.PROGRAM, "run", "--name", "web", "--port",
                                     str(harness.free_port()), *words], **self.variables)

    def test_guards_its_unit_until_a_service_file_takes_over(self) -> None:
        runner = self.runner("--unit", "web")
        self.assert_says(runner, "waiting for the local node")
        runner.stop()
        self.assertEqual(guarded(self.runtime), {"web.service": []})
        self.assertEqual(self.jobs()[0], "daemon-reload")
        (NAMES / "web").write_text("UNIT=web")
        self.assert_says(self.runner(), "waiting for the local node")
        self.assertEqual(guarded(self.runtime), {})

    def test_failed_runner_of_another_service_counts_only_while_its_file_exists(self) -> None:
        own = LOADED["DropInPaths"]
        self.unit_is("failed", DropInPaths=f"{own} {own.replace('-web.conf', '-db.conf')}")
        for name in "web", "db":
            (NAMES / name).write_text("UNIT=web")
        self.assert_ends(self.runner(), harness.CONFIGURATION, "belongs to two services")
        (NAMES / "db").unlink()
        self.assert_says(self.runner(), "waiting for the local node")

    def test_refuses_an_unsuitable_unit_and_does_not_leave_a_guard_behind(self) -> None:
        other = LOADED["DropInPaths"].replace("-web.conf", "-db.conf")
        oneshot = {"Type": "oneshot", "RemainAfterExit": "yes", "ExecStop": "{ path=down }"}
        for words, more, code, why in (
                (["web", "--", "true"], {}, harness.USAGE, "cannot be combined with a command"),
                ([","], {}, harness.USAGE, "expected a systemd service"),
                (["srv.mount,web"], {}, harness.USAGE, "writing to a shared disk"),
                (["web"], {"DropInPaths": other}, harness.CONFIGURATION, "another service"),
                (["web"], oneshot, harness.CONFIGURATION, "--takeover-delay")):
            self.unit_is("inactive", **more)
            self.assert_ends(self.runner("--unit", *words), code, why)
        self.assertEqual(guarded(self.runtime), {})


if __name__ == "__main__":
    sandbox.main()
