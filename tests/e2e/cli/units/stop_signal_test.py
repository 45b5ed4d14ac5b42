"""A unit gets its stop signal even if there is no time to ask systemd.

As in unit_test.py, a script stands in for systemctl. tests/machine_faults/units_test.py uses a real
systemd.
"""

import ctypes
import os
import signal
import subprocess
import sys
import time

from tests.e2e.cli.units import unit_test
from tests.e2e.cli.units.unit_test import LOADED
from tests.support import harness, sandbox

# Real-time signals are queued, so none is lost, and the lower number is delivered first.
STOP_SIGNAL, MARK = signal.SIGRTMIN, signal.SIGRTMIN + 1
COUNTER = f"""
import signal
count = 0
while True:
    while signal.sigwait([{STOP_SIGNAL}, {MARK}]) == {STOP_SIGNAL}:
        count += 1
    print(count, flush=True)
"""
EXEC_STOP = {"ExecStop": "{ path=down }"}
HANG = "exec setpriv --pdeathsig KILL sleep infinity"
LONG = 1000  # Half of this many seconds never elapses in a test.


class Worker:
    """A process in a unit's control group, which counts its stop signals."""

    def __init__(self, test: harness.ClusterTest) -> None:
        before = signal.pthread_sigmask(signal.SIG_BLOCK, [STOP_SIGNAL, MARK])
        self.process = test.enterContext(subprocess.Popen(
            [sys.executable, "-IS", "-c", COUNTER], stdout=subprocess.PIPE, start_new_session=True))
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
        test.addCleanup(self.process.kill)
        self.pid = self.process.pid

    def signals(self) -> int:
        self.process.send_signal(MARK)
        return int(self.process.stdout.readline())

    def until_signalled(self) -> None:
        harness.until("the process has had its stop signal", self.signals)


def with_main(main: Worker) -> dict[str, object]:
    return {"MainPID": main.pid, "KillSignal": STOP_SIGNAL, "KillMode": "control-group"}


def send_kill_notice(follow: harness.Node, seconds: float) -> None:
    kill_at = round((time.clock_gettime(time.CLOCK_BOOTTIME) + seconds) * 1000)
    ctypes.CDLL(None).sigqueue(follow.process.pid, signal.SIGTERM, ctypes.c_int32(kill_at))


class OneUnit(unit_test.WithScript):
    def follow(self, state: str = "active", **more: object) -> harness.Node:
        self.main, self.child = Worker(self), Worker(self)
        # As long as cgroup.events says that the group is empty, the unit is polled often.
        (self.group / "cgroup.procs").write_text(f"{self.main.pid}\n")
        (self.group / "payload").mkdir(exist_ok=True)
        (self.group / "payload/cgroup.procs").write_text(f"{self.child.pid}\n")
        self.unit_is(state, **with_main(self.main) | more)
        follow = self.start("follow")
        self.goes_on(follow)
        return follow

    def test_gets_the_signal_once_and_as_its_kill_mode_says(self) -> None:
        for mode, child_signals in ("control-group", 1), ("mixed", 0), ("process", 0):
            follow = self.follow(KillMode=mode)
            send_kill_notice(follow, 0.1)
            self.main.until_signalled()
            self.goes_on(follow)
            self.assertEqual((self.main.signals(), self.child.signals()), (1, child_signals), mode)
            follow.kill()
        self.assertEqual(set(self.jobs()), {"start --no-block web.service"})

    def test_gets_the_signal_immediately_while_systemd_hangs(self) -> None:
        follow = self.follow()
        self.on("show", f"touch hangs; {HANG}")
        harness.until("`systemctl show` hangs", (self.home / "hangs").exists)
        self.group_has(self.main.pid)
        send_kill_notice(follow, LONG)
        self.main.until_signalled()

    def test_is_resumed_so_that_it_can_handle_the_signal(self) -> None:
        follow = self.follow()
        self.main.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.main.pid, os.WSTOPPED)
        send_kill_notice(follow, LONG)
        harness.until("the process has been resumed",
                      lambda: os.waitid(os.P_PID, self.main.pid, os.WCONTINUED | os.WNOHANG))
        self.main.until_signalled()

    def test_is_left_to_systemd_in_a_planned_stop(self) -> None:
        follow = self.follow()
        follow.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.goes_on(follow)
        self.assertEqual(self.main.signals(), 0)

    def test_is_first_left_to_systemd_if_that_has_more_to_do(self) -> None:
        for more in EXEC_STOP, {"RequiredBy": "app.service"}, {"ConsistsOf": "app.service"}:
            (self.home / "calls").write_text("")
            follow = self.follow(**more)
            send_kill_notice(follow, LONG)
            self.until_job("stop --no-block web.service")
            self.goes_on(follow)
            self.assertEqual(self.main.signals(), 0, more)
            follow.kill()

    def test_gets_the_signal_after_half_of_the_time_if_exec_stop_is_slow(self) -> None:
        follow = self.follow(**EXEC_STOP)
        self.group_has(self.main.pid)
        command = Worker(self)
        self.on("stop", f"echo {command.pid} >>group/cgroup.procs; {HANG}")
        began = time.monotonic()
        send_kill_notice(follow, 2)
        self.child.until_signalled()
        self.assertGreater(time.monotonic() - began, 0.99)
        self.assertEqual((self.main.signals(), command.signals()), (1, 0))

    def test_keeps_an_exec_stop_that_began_before_the_notice(self) -> None:
        command = Worker(self)
        follow = self.follow("deactivating", SubState="stop", ControlPID=command.pid, **EXEC_STOP)
        self.group_has(command.pid, self.main.pid)
        send_kill_notice(follow, 0.1)
        self.main.until_signalled()
        self.assertEqual(command.signals(), 0)


class Group(unit_test.WithScript):
    """The units db, cache and app have one process each. A test can vary the middle unit."""

    def follow(self, kind: str = "", state: dict[str, object] | None = None) -> harness.Node:
        self.workers = [Worker(self) for _ in range(3)]
        words, texts = [], []
        for name, worker in zip(("db", "cache", "app"), self.workers, strict=True):
            group = self.home / f"{name}.service"
            group.mkdir()
            (group / "cgroup.procs").write_text(f"{worker.pid}\n")
            (group / "cgroup.events").write_text("populated 0\n")
            is_middle = name == "cache"
            words += [group.name, f"{kind if is_middle else ''}{group}"]
            unit = LOADED | with_main(worker) | {"ActiveState": "active"}
            unit |= state if is_middle and state else {}
            texts.append("".join(f"{key}={it}\n" for key, it in unit.items()))
        unit_test.replace(self.home / "unit", "\n".join(texts))
        follow = self.node().start_as([harness.PROGRAM, "unit", "follow", *words], DUCK_NAME="web",
                                      **self.variables)
        self.goes_on(follow)
        return follow

    def signals(self) -> list[int]:
        return [it.signals() for it in self.workers]

    def signals_after_half_of_the_time(self, follow: harness.Node) -> list[int]:
        send_kill_notice(follow, 0.1)
        self.workers[0].until_signalled()
        return self.signals()

    def test_only_the_first_unit_to_stop_gets_the_signal_immediately(self) -> None:
        send_kill_notice(self.follow(), LONG)
        self.workers[2].until_signalled()
        self.assertEqual(self.signals(), [0, 0, 1])

    def test_the_others_get_it_even_if_the_first_has_not_stopped(self) -> None:
        self.assertEqual(self.signals_after_half_of_the_time(self.follow()), [1, 1, 1])

    def test_a_oneshot_unit_never_gets_it(self) -> None:
        self.assertEqual(self.signals_after_half_of_the_time(self.follow("oneshot:")), [1, 0, 1])

    def test_a_unit_that_systemd_has_signalled_does_not_get_it_again(self) -> None:
        follow = self.follow(state={"ActiveState": "deactivating", "SubState": "stop-sigterm"})
        self.assertEqual(self.signals_after_half_of_the_time(follow), [1, 0, 1])


class LostLease(unit_test.WithRunner):
    def runs_on_own_node(self, lines: str = "") -> tuple[harness.Node, harness.Node, Worker]:
        node, main = self.first(), Worker(self)
        runner = self.runs(node, lines, **with_main(main))
        self.goes_on(runner)
        self.group_has(main.pid)
        self.on("stop", ":")
        return node, runner, main

    def test_unit_gets_the_signal_without_systemd(self) -> None:
        node, _, main = self.runs_on_own_node("DUCK_TAKEOVER_DELAY=500ms")
        node.kill()
        main.until_signalled()
        self.assertNotIn("stop --no-block web.service", self.jobs())

    def test_unit_gets_the_signal_if_systemd_has_not_begun_a_planned_stop(self) -> None:
        node, runner, main = self.runs_on_own_node("DUCK_TAKEOVER_DELAY=500ms")
        runner.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.assertEqual(main.signals(), 0)
        node.kill()
        main.until_signalled()

    def test_unit_with_a_longer_takeover_delay_is_left_to_systemd(self) -> None:
        node, _, main = self.runs_on_own_node("DUCK_TAKEOVER_DELAY=2s")
        node.kill()
        harness.until("the keeper has killed the unit", self.is_killed)
        self.assertIn("stop --no-block web.service", self.jobs())
        self.assertEqual(main.signals(), 0)


if __name__ == "__main__":
    sandbox.main()
