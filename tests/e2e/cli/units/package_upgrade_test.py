"""A unit that its package has stopped is not started in the middle of the upgrade.

As in unit_test.py, a script stands in for systemctl.
"""

import fcntl
import io
import subprocess
import time

from tests.e2e.cli.units import unit_group_test, unit_runner_test, unit_test
from tests.e2e.cli.units.unit_test import RUN
from tests.support import harness, sandbox

START = "start --no-block web.service"
WAITING = "waiting for dpkg"


def hide_dpkg(test: harness.ClusterTest) -> None:
    subprocess.run(["mount", "-t", "tmpfs", "none", "/var/lib"], check=True)
    test.addCleanup(subprocess.run, ["umount", "--lazy", "/var/lib"], check=True)
    subprocess.run(["mkdir", "/var/lib/dpkg"], check=True)


def lock_dpkg(test: harness.ClusterTest, name: str = "lock") -> io.FileIO:
    file = test.enterContext(io.FileIO(f"/var/lib/dpkg/{name}", "w"))
    fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return file


class Follow(unit_test.WithScript):
    def setUp(self) -> None:
        super().setUp()
        hide_dpkg(self)
        self.longest_wait_is(1000)
        self.variables["DUCK_TOKEN"] = "7"

    def longest_wait_is(self, seconds: int) -> None:
        (RUN / "times").write_text(f"0 90000000 {seconds}000000")

    def unit_ends(self, state: str = "inactive", **more: object) -> None:
        self.unit_is("active")
        follow = self.start("follow")
        self.goes_on(follow)
        self.unit_is(state, **more)
        follow.wait()
        (self.home / "calls").write_text("")

    def waits(self) -> harness.Node:
        self.unit_ends()
        follow = self.start("follow")
        self.goes_on(follow)
        self.assertEqual(self.jobs(), [])
        return follow

    def assert_starts_without_waiting(self) -> None:
        follow = self.start("follow")
        follow.wait()
        self.assertEqual(self.jobs(), [START])
        self.assertNotIn(WAITING, follow.words())

    def test_waits_until_dpkg_has_released_either_lock(self) -> None:
        for name in "lock", "lock-frontend":
            with lock_dpkg(self, name):
                follow = self.waits()
            follow.wait()
            self.assertEqual(self.jobs(), [START])

    def test_stops_waiting_if_the_package_starts_the_unit(self) -> None:
        lock_dpkg(self)
        self.waits()
        self.assertFalse(self.is_frozen())
        self.unit_is("activating", SubState="start")
        self.until_job(START)

    def test_stops_waiting_after_the_longest_wait(self) -> None:
        lock_dpkg(self)
        self.longest_wait_is(2)
        self.unit_ends()
        self.start("follow")
        self.until_job(START)

    def test_does_not_start_the_unit_if_the_service_leaves_during_the_wait(self) -> None:
        lock_dpkg(self)
        self.assertEqual(self.waits().stop(), 0)
        self.assertEqual(self.jobs(), [])

    def test_does_not_wait_without_dpkg(self) -> None:
        lock_dpkg(self).close()
        self.unit_ends()
        self.assert_starts_without_waiting()

    def test_does_not_wait_after_a_crash_that_follows_a_clean_stop(self) -> None:
        self.unit_ends()
        self.unit_ends("failed", Result="signal")
        lock_dpkg(self)
        self.assert_starts_without_waiting()

    def test_does_not_wait_in_a_later_turn(self) -> None:
        lock_dpkg(self)
        self.unit_ends()
        self.variables["DUCK_TOKEN"] = "9"
        self.assert_starts_without_waiting()


class Group(unit_group_test.WithGroup):
    def test_waits_for_the_unit_that_was_stopped(self) -> None:
        hide_dpkg(self)
        lock_dpkg(self)
        (RUN / "times").write_text("0 90000000 1000000000")
        self.variables["DUCK_TOKEN"] = "7"
        self.units_are("active", "active")
        follow = self.start("follow")
        self.until_job(unit_group_test.START.format("web"))
        self.goes_on(follow)
        self.units_are("active", "inactive")
        self.until_job(unit_group_test.STOP_ONESHOT)
        self.units_are("inactive", "inactive")
        follow.wait()
        (self.home / "calls").write_text("")
        self.assert_says(self.start("follow"), f"{WAITING}, which might be upgrading web.service")
        self.units_are("inactive", "activating")
        self.until_job(unit_group_test.START.format("stack"))


class HealthCheck(unit_runner_test.UnitRunnerTest):
    def test_gets_its_start_timeout_after_the_wait(self) -> None:
        checks = self.home / "checks"
        runner = self.runs(self.goose, "DUCK_START_TIMEOUT=2s\nDUCK_HEALTH_INTERVAL=200ms\n"
                           f"DUCK_HEALTH_RETRIES=50\nDUCK_HEALTH=echo >>{checks}; "
                           f"grep -q =active {self.home}/unit")
        self.until_state("running")
        hide_dpkg(self)
        with lock_dpkg(self):
            self.on("start", ":")
            self.unit_is("inactive", "queued", Job=17)
            self.unit_is("inactive")
            self.assert_says(runner, WAITING)
            self.on("start", "cp queued unit")
            failures, began = runner.words().count("the health check failed"), time.monotonic()
            harness.until("a check runs well after the start timeout would have elapsed",
                          lambda: checks.stat().st_mtime > time.time() - 0.5
                          and time.monotonic() > began + 3)
            self.assertEqual(runner.words().count("the health check failed"), failures)
            released_at = time.monotonic()
        harness.until("a failed check counts",
                      lambda: runner.words().count("the health check failed") > failures)
        self.assertGreater(time.monotonic() - released_at, 2)


if __name__ == "__main__":
    sandbox.main()
