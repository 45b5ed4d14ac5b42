"""A runner with UNIT=: failed stops, skipped starts, a lost guard, and units in several services.

As in unit_test.py, a script stands in for systemctl. tests/machine_faults/oneshot_test.py and
units_test.py use a real systemd.
"""

import itertools
import json
import os
import pathlib
import shlex
import signal
import socket
import subprocess

from tests.e2e.cli.units import unit_test
from tests.e2e.cli.units.unit_test import LOADED, RUN, ask_guard
from tests.support import harness, sandbox
from tests.support.runner_fixture import Runner

ONESHOT = {"Type": "oneshot", "RemainAfterExit": "yes", "ExecStop": "{ path=down }"}
DELAY = "DUCK_TAKEOVER_DELAY=1s\n"
WITH_COPY = {"DropInPaths": f"/a/zz-duckduckgoose-web.bak.conf {LOADED['DropInPaths']}"}


class UnitRunnerTest(unit_test.WithRunner):
    def until_state(self, state: str) -> None:
        harness.until(f"service web is {state}", lambda: json.loads(self.goose.command(
            "status", "--name", "web", "--json")[1] or "{}").get("state") == state)

    def until_surveyed(self, key: str, text: str) -> None:
        """Waits until one of the `findings` or `notes` of `status --all` contains the text."""
        harness.until(f"the {key} of `status --all` mention {text!r}", lambda: any(
            text in it["what"]
            for it in self.goose.survey()[key]))


class Restart(UnitRunnerTest):
    def test_hanging_restart_is_not_shown_as_running(self) -> None:
        self.runs(self.goose)
        self.until_state("running")
        self.unit_is("activating", SubState="start", Job=17)
        self.group_has(7)
        self.until_state("starting")


class Crash(UnitRunnerTest):
    def test_status_says_how_the_unit_failed(self) -> None:
        self.unit_is("failed", Result="oom-kill")
        self.runner(self.goose.port)
        self.until_surveyed("findings", "web.service failed with result oom-kill")


class JobBesideUnit(UnitRunnerTest):
    def test_is_retried_if_it_fails_before_the_runner_sees_the_unit_stopping(self) -> None:
        self.unit_is("inactive")
        self.on("start", "sed -i s/=inactive/=active/ unit; echo 7 >group/cgroup.procs; "
                         "echo populated 1 >group/cgroup.events")
        self.runner(self.goose.port)
        self.until_state("running")
        # The runner has just polled the unit, and will do so again in 10 s. The first attempt fails
        # well away from both polls, so that a late poll on a busy machine does not matter.
        self.unit_is("deactivating", "stopping", Job=17)
        script = f"[ $DUCK_ATTEMPT = 2 ] || {{ cd {self.home}; mv stopping unit; sleep 3; false; }}"
        job = self.node(Runner, self.goose.port)
        job.start_as([harness.PROGRAM, "only", "--job", "dump", "--every", "1h", "--name", "web",
                      "--node", self.goose.address, "--", "sh", "-c", script], **self.variables)
        harness.until("the job reports an interruption or exits",
                      lambda: "interrupted" in job.words() or not job.runs())
        self.unit_is("active")
        self.assertEqual(job.wait(), 0,
                         f"expected a second attempt to succeed; the log is:\n{job.words()}")


class Disabled(UnitRunnerTest):
    def test_guard_reports_that_the_service_is_disabled(self) -> None:
        runner = self.runs(self.goose)
        self.until_state("running")
        self.addCleanup(self.goose.command, "enable", "web")
        self.goose.command("disable", "web", "--timeout", "1s")
        harness.until("the guard reports that service web is disabled",
                      lambda: "service web is disabled" in harness.call(*unit_test.GUARD)[2])
        self.assertEqual(ask_guard(self.home, "web.service"), 1, runner.words())


class ShortRun(UnitRunnerTest):
    def start_permitted(self, lines: str) -> Runner:
        """Starts a runner whose unit passes the guard, but exits before it is seen running."""
        (self.home / "own-group").write_text("0::/system.slice/web.service\n")
        self.on("start", shlex.join([
            "unshare", "--mount", "sh", "-ec", 'mount --bind own-group /proc/$$/cgroup; exec "$@"',
            "sh", os.path.realpath(harness.PROGRAM), *unit_test.GUARD]))
        return self.runner(self.goose.port, lines)

    def test_is_a_success_if_on_exit_is_set_to_stop(self) -> None:
        self.assertEqual(self.start_permitted("DUCK_ON_EXIT=stop").wait(), 0)

    def test_is_a_failure_if_another_exec_condition_follows_the_guard(self) -> None:
        self.unit_is("inactive", ExecCondition=LOADED["ExecCondition"] + "\nExecCondition=false")
        self.assertEqual(self.start_permitted("DUCK_ON_EXIT=stop").wait(), harness.TRY_AGAIN)


class FailedStop(UnitRunnerTest):
    def test_is_not_masked_by_a_successful_on_duck_hook(self) -> None:
        hook = self.home / "hook"
        runner = self.runs(self.goose, f"{DELAY}DUCK_ON_DUCK=echo ran >>{hook}", **ONESHOT)
        self.until_state("running")
        self.on("stop", "sed -i s/=active/=failed/ unit")
        runner.process.terminate()
        self.assertEqual(runner.wait(), harness.TRY_AGAIN)
        self.assertEqual(hook.read_text(), "ran\n",
                         "expected the on-duck hook to run only at startup")

    def test_is_described_by_disable_and_enable(self) -> None:
        self.runs(self.goose, DELAY, **ONESHOT)
        self.until_state("running")
        self.on("stop", "sed -i -e s/=active/=failed/ -e s/=success/=timeout/ unit")
        self.addCleanup(self.goose.command, "enable", "web")
        self.assertIn("(a unit's stop failed or timed out)",
                      self.goose.command("disable", "web")[2])
        self.until_surveyed("findings", "has not confirmed that the service has stopped")
        self.assertIn("It cannot start until", self.goose.command("enable", "web")[1])

    def runner_with_queued_start(self) -> Runner:
        self.unit_is("inactive", **ONESHOT)
        self.unit_is("inactive", "queued", Job=17, **ONESHOT)
        self.on("start", "cp queued unit")
        runner = self.runner(self.goose.port, DELAY)
        self.until_job("start --no-block web.service")
        self.on("start", ":")
        return runner

    def test_is_assumed_if_a_oneshot_unit_fails_before_the_runner_sees_it_start(self) -> None:
        runner = self.runner_with_queued_start()
        self.assertEqual(ask_guard(self.home, "web.service"), 0)
        self.assertTrue((RUN / "oneshot/web.service.started").exists())
        self.unit_is("failed", Result="exit-code", **ONESHOT)
        runner.process.terminate()
        self.assertEqual(runner.wait(), harness.TRY_AGAIN)

    def test_guard_fails_a_oneshot_unit_whose_start_it_cannot_record(self) -> None:
        self.runner_with_queued_start()
        markers = RUN / "oneshot"
        subprocess.run(["mount", "--bind", "--read-only", markers, markers], check=True)
        try:
            code = ask_guard(self.home, "web.service")
        finally:
            subprocess.run(["umount", "--lazy", markers], check=True)
        self.assertEqual(code, -signal.SIGVTALRM,
                         f"expected the guard to die of SIGVTALRM, because {markers} is read-only")

    def test_masked_unit_keeps_blocking_the_service_after_a_runner_restart(self) -> None:
        runner = self.runs(self.goose, DELAY, **ONESHOT)
        self.until_state("running")
        self.unit_is("active", LoadState="masked")
        runner.process.terminate()
        self.assert_ends(runner, harness.TRY_AGAIN, "systemctl unmask web.service")
        runner = self.runner(self.goose.port, DELAY)
        self.until_surveyed("findings", "systemctl unmask web.service")
        self.assertNotIn("on-duck", self.goose.command("status", "--all")[1] + runner.words())
        self.unit_is("inactive", **ONESHOT)
        self.until_state("running")

    def test_unit_that_could_hide_a_failed_stop_is_refused(self) -> None:
        self.unit_is("inactive", **ONESHOT | {"SuccessExitStatus": 1})
        self.assert_ends(self.runner(self.goose.port, DELAY), harness.CONFIGURATION,
                         "could hide a failed stop")


class LostGuard(UnitRunnerTest):
    def test_makes_the_runner_refuse_to_start(self) -> None:
        self.unit_is("inactive", ExecCondition="")
        self.assert_ends(self.runner(self.goose.port), harness.CONFIGURATION,
                         "overrides the ExecCondition=")

    def test_is_reported_by_status_all_but_does_not_stop_the_service(self) -> None:
        self.runs(self.goose)
        self.until_state("running")
        self.unit_is("active", ExecCondition="")
        self.until_surveyed("findings", "web.service could start on any machine")
        self.assertEqual(self.jobs()[-1], "start --no-block web.service")


class ChangedSlice(UnitRunnerTest):
    def test_keeps_the_unit_from_starting_where_the_runner_cannot_kill_it(self) -> None:
        self.runs(self.goose)
        self.until_state("running")
        self.assertEqual(ask_guard(self.home, "web.service"), 0)
        self.assertNotEqual(ask_guard(self.home, "web.service", parent="heavy"), 0)


class WorkingDirectory(UnitRunnerTest):
    def runner_without_access(self, setting: str) -> Runner:
        """Like root on an NFS share with root_squash, this runner cannot override permissions."""
        self.unit_is("inactive", User="daemon", WorkingDirectory=setting)
        self.on("start", "sed -i s/=inactive/=active/ unit")
        (unit_test.NAMES / "web").write_text(f"UNIT=web\nDUCK_PORT={self.goose.port}")
        runner = self.node(Runner, self.goose.port)
        return runner.start_as(["setpriv", "--bounding-set=-dac_override,-dac_read_search",
                                harness.PROGRAM, "run", "--name", "web"], **self.variables)

    def test_inaccessible_directory_is_refused_unless_it_is_optional(self) -> None:
        share = self.home / "my share"
        share.mkdir(mode=0)
        self.assert_ends(self.runner_without_access(str(share)), harness.CONFIGURATION,
                         f"WorkingDirectory=-{share}")
        self.runner_without_access(f"!{share}")
        self.until_state("running")


class WithoutPidsController(unit_test.WithScript):
    def test_does_not_freeze_the_cgroup_if_systemd_executor_is_installed(self) -> None:
        (self.group / "pids.max").unlink()
        if not os.path.isdir("/usr/lib/systemd"):
            self.skipTest("needs the directory /usr/lib/systemd")
        subprocess.run(["mount", "-t", "tmpfs", "none", "/usr/lib/systemd"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/usr/lib/systemd"], check=True)
        executor = pathlib.Path("/usr/lib/systemd/systemd-executor")
        executor.touch()
        self.group_has(7)
        end = self.start("end")
        self.goes_on(end)
        self.assertTrue(self.is_killed())
        self.assertFalse(self.is_frozen())
        executor.unlink()
        self.start("end")  # A process looks only once, because the disk might stall later.
        harness.until("the cgroup is frozen when systemd-executor is missing", self.is_frozen)


class SafetyNet(UnitRunnerTest):
    def test_stops_and_then_kills_a_unit_that_has_started_on_a_spare(self) -> None:
        # The runner's own cleanup also kills the group, but has finished once `disable` returns.
        runner = self.runs(self.goose)
        self.until_state("running")
        self.addCleanup(self.goose.command, "enable", "web")
        self.assertEqual(self.goose.command("disable", "web")[0], 0, runner.words())
        (self.home / "calls").write_text("")
        (self.group / "cgroup.kill").write_text("")
        self.on("stop", "sed -i s/=active/=deactivating/ unit")
        self.group_has(7)
        self.unit_is("active")
        self.until_job("stop --no-block web.service")
        self.assert_says(runner, "level=error event=name_twice")
        harness.until("the runner kills the unit on the spare", self.is_killed)

    def test_gives_up_stopping_the_unit_once_the_service_is_active_here(self) -> None:
        runner = self.runs(self.goose)
        self.until_state("running")
        self.addCleanup(self.goose.command, "enable", "web")
        self.assertEqual(self.goose.command("disable", "web")[0], 0, runner.words())
        (self.home / "calls").write_text("")
        self.on("stop", ":")
        self.unit_is("active")
        self.until_job("stop --no-block web.service")
        self.goose.command("enable", "web")
        self.until_state("running")
        # The thread that stops stray units also updates the notes, so a new note proves a poll.
        for copy in "first", "second":
            (self.home / "calls").write_text("")
            self.unit_is("active", DropInPaths=WITH_COPY["DropInPaths"].replace("web.bak", copy))
            self.until_surveyed("notes", f"names.d/{copy}")
        self.assertEqual(self.jobs(), [])


class SecondRunner(UnitRunnerTest):
    def test_does_not_modify_the_first_runners_runtime_files(self) -> None:
        self.runs(self.goose, DELAY, **ONESHOT)
        self.until_state("running")
        (RUN / "failed-stop").write_text("web.service failed")
        files = [RUN / it for it in ("group", "times", "failed-stop")]
        before = [it.read_text() for it in files]
        for port, words in ((self.goose.port, "another runner"),
                            (harness.free_port(), "waiting for the local node")):
            second = self.node(Runner, port).start_for("web", "--", "sleep", "infinity")
            self.assert_says(second, words)
            self.assertEqual([it.read_text() for it in files], before)


class SecondServiceFile(UnitRunnerTest):
    def other_runner_is(self, state: str) -> None:
        self.on("show", f'case $2 in *@web.bak*) echo ActiveState={state}; exit;; esac')

    def test_without_a_runner_produces_a_status_note_but_does_not_block_the_unit(self) -> None:
        self.other_runner_is("inactive")
        runner = self.runs(self.goose, **WITH_COPY)
        self.assertEqual(ask_guard(self.home, "web.service", "web.bak"), 0)
        self.assertNotEqual(ask_guard(self.home, "other.service", "web.bak"), 0)
        self.until_surveyed("notes", "names.d/web.bak")
        runner.process.terminate()
        runner.wait()
        self.assertNotEqual(ask_guard(self.home, "web.service", "web.bak"), 0)

    def test_with_a_runner_on_this_machine_is_refused(self) -> None:
        self.unit_is("inactive", **WITH_COPY)
        (unit_test.NAMES / "web.bak").write_text("UNIT=web")
        for state in "activating", "active", "failed":
            self.other_runner_is(state)
            self.assert_ends(self.runner(self.goose.port), harness.CONFIGURATION, "web and web.bak")

    def test_that_is_enabled_later_is_reported_by_status_all(self) -> None:
        self.other_runner_is("inactive")
        self.runs(self.goose, **WITH_COPY)
        link = pathlib.Path("/etc/systemd/system/multi-user.target.wants",
                            "duckduckgoose@web.bak.service")
        link.parent.mkdir(parents=True, exist_ok=True)
        link.touch()
        self.addCleanup(link.unlink)
        self.until_surveyed("findings", "web and web.bak")

    def test_that_has_taken_over_the_unit_requires_a_runner_restart(self) -> None:
        self.other_runner_is("active")
        self.runs(self.goose)
        self.unit_is("active", DropInPaths="/a/zz-duckduckgoose-web.bak.conf")
        self.until_surveyed("findings", "restart duckduckgoose@web")

    def test_that_is_active_elsewhere_makes_the_runner_log_a_conflict(self) -> None:
        other = self.enterContext(socket.socket(socket.AF_UNIX))
        other.settimeout(harness.LIMIT)
        harness.until("the node accepts a runner's connection", lambda: other.connect_ex(
            f"/run/duckduckgoose/{self.goose.port}.sock") == 0)
        lines = other.makefile()
        self.addCleanup(lines.close)

        def send(message: dict) -> None:
            other.sendall(json.dumps(message).encode() + b"\n")

        for line in ({"type": "runner", "protocol": [1, 1], "version": "0.1.0", "run": "0" * 32,
                      "name": "old", "priority": 100, "has_vip": False},
                     {"type": "report", "trouble": "", "state": "running", "job": ["kind=unit"],
                      "units": ["web.service"]},
                     {"type": "ask", "number": 1, "is": "waits"}):
            send(line)
        harness.until("the fake runner receives a `call` message",
                      lambda: json.loads(lines.readline())["type"] == "call")
        numbers = itertools.count(2)

        def ask(state: dict) -> dict:
            number = next(numbers)
            send({"type": "ask", "number": number} | state)
            return next(it for it in map(json.loads, lines) if it.get("number") == number)

        grant = ask({"is": "waits"})
        self.unit_is("inactive")
        runner = self.runner(self.goose.port)

        def has_logged() -> bool:
            """Also renews the fake runner's lease, which could expire while the real one starts."""
            ask({"is": "runs", "token": grant["token"], "cluster_id": grant["cluster_id"],
                 "left_us": grant["lasts_us"]})
            return "level=error event=name_twice" in runner.words()
        harness.until("the runner logs the conflict as event=name_twice", has_logged)
        self.until_job("start --no-block web.service")


if __name__ == "__main__":
    sandbox.main()
