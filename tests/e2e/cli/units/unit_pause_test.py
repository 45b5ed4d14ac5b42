"""Checks that the runner gives a slow systemd time to begin a queued job.

As in unit_test.py, a script stands in for systemctl. tests/machine_faults/unit_matrix.py stops many
units at once on a real systemd.
"""

import itertools
import os
import signal

from tests.e2e.cli.units import unit_group_test, unit_test
from tests.support import harness, sandbox

RESPONSE_TIME_S = 0.2
UPTIME_RESOLUTION_S = 0.01


class WithSlowSystemd(unit_test.WithScript):
    def setUp(self) -> None:
        super().setUp()
        self.uptimes = self.home / "uptimes"
        self.uptimes.touch()
        self.on("show", f"cut -d' ' -f1 /proc/uptime >>uptimes; sleep {RESPONSE_TIME_S}")

    def assert_pauses_between_queries(self) -> None:
        """Checks only a lower bound, which a busy machine cannot violate."""
        self.uptimes.write_text("")
        harness.until("systemd is queried three times",
                      lambda: self.uptimes.read_text().count("\n") >= 3)
        starts = map(float, self.uptimes.read_text().split()[:3])
        for earlier, later in itertools.pairwise(starts):
            pause = later - earlier - RESPONSE_TIME_S
            self.assertGreater(pause, 3 * RESPONSE_TIME_S - UPTIME_RESOLUTION_S,
                               "expected a pause of three times systemd's response time")


class OrdinaryUnit(WithSlowSystemd):
    def test_follow_pauses_while_a_start_is_queued(self) -> None:
        self.unit_is("inactive", Job=17)
        self.start("follow")
        self.assert_pauses_between_queries()

    def test_follow_pauses_while_a_stop_is_queued(self) -> None:
        self.group_has(7)
        self.unit_is("active")
        follow = self.start("follow")
        self.goes_on(follow)
        self.unit_is("active", "queued", Job=17)
        self.on("stop", "mv queued unit")
        follow.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.assert_pauses_between_queries()

    def test_end_pauses_while_a_job_is_queued(self) -> None:
        self.unit_is("inactive", Job=17)
        self.start("end")
        self.assert_pauses_between_queries()


class OneshotUnit(WithSlowSystemd, unit_group_test.WithGroup):
    def test_follow_pauses_while_a_stop_is_queued(self) -> None:
        self.delay_is(1000)
        self.units_are("active", "inactive")
        self.on("stop", "sed -i '1i Job=17' unit")
        self.start("follow")  # The second unit does not start, so the first one is stopped.
        self.until_job(unit_group_test.STOP_ONESHOT)
        self.assert_pauses_between_queries()

    def test_follow_pauses_if_only_the_last_unit_has_a_job(self) -> None:
        self.units_are("active", "inactive")
        self.on("start", '[ "$3" != web.service ] || echo Job=17 >>unit')
        self.start("follow")
        self.until_job("start --no-block web.service")
        self.assert_pauses_between_queries()

    def test_follow_does_not_pause_after_sigterm(self) -> None:
        """A pause reads cgroup.events, so it would never end once that file is a named pipe."""
        os.mkfifo(self.home / "pipe")
        self.group_has(7)
        self.units_are("failed", "active")
        self.on("start", "echo Job=17 >>unit")
        self.on("stop", "mv pipe group/cgroup.events; kill $PPID")
        self.start("follow")
        self.until_job("stop --no-block web.service")
        harness.until("`unit follow` records that the service is stopping",
                      lambda: "stopping" in (unit_test.RUN / "started").read_text())

    def test_end_pauses_while_a_stop_is_queued(self) -> None:
        self.delay_is(1000)
        self.unit_is("active", Job=17, **unit_group_test.ONESHOT)
        self.node().start_as(
            [harness.PROGRAM, "unit", "end", "stack.service", f"oneshot:{self.stack}"],
            DUCK_NAME="web", **self.variables)
        self.assert_pauses_between_queries()


if __name__ == "__main__":
    sandbox.main()
