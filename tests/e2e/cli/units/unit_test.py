"""UNIT= without systemd: a script stands in for systemctl, and a directory for the control group.

Each test sets what `systemctl show` prints, and inspects the recorded calls.
tests/machine_faults/units_test.py uses a real systemd.
"""

import fcntl
import os
import pathlib
import shutil
import signal
import subprocess

from tests.support import harness, sandbox, scratch
from tests.support.runner_fixture import Runner

# A fake systemctl. It logs each call to `calls`, prefixed with cgroup.freeze and pids.max.
SYSTEMCTL = """#!/bin/sh
cd "${0%/*}"
read -r frozen <group/cgroup.freeze
read -r tasks <group/pids.max
[ ! -e "on-$1" ] || . "./on-$1"
[ "$1" != show ] || cat unit
echo "$frozen $tasks $*" >>calls
"""
NAMES = pathlib.Path("/etc/duckduckgoose/names.d")
RUN = pathlib.Path("/run/duckduckgoose-names/web")
GUARD = "only", "-E", "1", "--name", "web", "--", "true", "unit-guard"
LOADED = {"Id": "web.service", "LoadState": "loaded", "Type": "simple", "Slice": "system.slice",
          "Result": "success", "TimeoutStopUSec": "1min 30s", "ExecCondition": " ".join(GUARD),
          "DropInPaths": "/run/systemd/generator/web.service.d/zz-duckduckgoose-web.conf"}
CLEANS_UP = {"SubState": "stop-post", "ControlPID": 7, "ExecStopPost": "{ code=(null) }"}
START_AGAIN = "start --job-mode=ignore-dependencies --no-block web.service"


def ask_guard(home: pathlib.Path, unit: str, name: str = "web", parent: str = "system") -> int:
    """Runs the guard of a service as if systemd had started it in the control group of `unit`."""
    (home / "own-group").write_text(f"0::/{parent}.slice/{unit}\n")
    words = [name if it == "web" else it for it in GUARD]
    return subprocess.run(
        ["unshare", "--mount", "--net", "sh", "-ec", 'mount --bind "$0" /proc/$$/cgroup; exec "$@"',
         home / "own-group", harness.PROGRAM, *words], env=harness.environment(),
        capture_output=True, timeout=harness.LIMIT, check=False).returncode


def replace(path: pathlib.Path, text: str) -> None:
    """Replaces the file atomically, so that no reader sees partial content."""
    new = path.with_name("new")
    new.write_text(text)
    new.rename(path)


class WithScript(harness.ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.home = pathlib.Path(self.folder)
        (self.home / "systemctl").write_text(SYSTEMCTL)
        (self.home / "systemctl").chmod(0o755)
        (self.home / "calls").touch()
        self.group = self.make_group()
        (self.home / "group").symlink_to(self.group)
        for file, text in ("cgroup.freeze", "0"), ("pids.max", "max"), ("cgroup.kill", ""):
            (self.group / file).write_text(text)
        self.variables = {"PATH": f"{self.home}:{os.environ['PATH']}"}
        for folder in RUN, NAMES:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
        self.group_has()
        self.unit_is("inactive")

    def make_group(self) -> pathlib.Path:
        (self.home / "web.service").mkdir()
        return self.home / "web.service"

    def group_has(self, *processes: int) -> None:
        replace(self.group / "cgroup.procs", "".join(f"{it}\n" for it in processes))
        replace(self.group / "cgroup.events", f"populated {int(bool(processes))}\n")

    def unit_is(self, state: str, file: str = "unit", **more: object) -> None:
        properties = LOADED | {"ActiveState": state} | more
        replace(self.home / file, "".join(f"{key}={it}\n" for key, it in properties.items()))

    def on(self, job: str, script: str) -> None:
        replace(self.home / f"on-{job}", script)

    def calls(self) -> list[list[str]]:
        """Returns cgroup.freeze, pids.max and the arguments for each systemctl call."""
        return [it.split(" ", 2) for it in (self.home / "calls").read_text().splitlines()]

    def jobs(self) -> list[str]:
        return [words for _, _, words in self.calls() if not words.startswith("show")]

    def until_job(self, words: str) -> None:
        harness.until(f"`systemctl {words}` is run", lambda: words in self.jobs())

    def is_frozen(self) -> bool:
        return (self.group / "cgroup.freeze").read_text() == "1"

    def is_killed(self) -> bool:
        return (self.group / "cgroup.kill").read_text() == "1"

    def start(self, word: str) -> harness.Node:
        return self.node().start_as([harness.PROGRAM, "unit", word, "web.service", str(self.group)],
                                    DUCK_NAME="web", **self.variables)

    def goes_on(self, command: harness.Node) -> None:
        """Waits until the command has acted on the unit's current state, and is still polling."""
        count = len(self.calls())
        harness.until("the command calls systemctl three more times or exits",
                      lambda: len(self.calls()) > count + 2 or not command.runs())
        self.assertTrue(command.runs(), f"expected the command to keep running:\n{command.words()}")


class Follow(WithScript):
    def test_thaws_the_cgroup_before_starting_the_unit(self) -> None:
        (self.group / "cgroup.freeze").write_text("1")
        (self.group / "pids.max").write_text("0")
        self.start("follow").wait()
        self.assertEqual(self.calls()[0], ["0", "max", "start --no-block web.service"])

    def test_waits_for_a_start_that_is_queued_behind_another_unit(self) -> None:
        self.unit_is("inactive", Job=17)
        follow = self.start("follow")
        self.goes_on(follow)
        self.unit_is("active")
        self.goes_on(follow)
        self.unit_is("inactive")
        self.assertEqual(follow.wait(), 0)

    def test_fails_if_systemd_skips_the_start(self) -> None:
        self.assert_ends(self.start("follow"), harness.TRY_AGAIN, "web.service did not start")

    def test_stops_the_unit_once_and_exits_when_it_has_stopped(self) -> None:
        self.unit_is("active")
        follow = self.start("follow")
        self.goes_on(follow)
        self.unit_is("deactivating")
        follow.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.goes_on(follow)
        self.assertTrue((RUN / "started").exists())
        self.unit_is("inactive")
        self.assertEqual(follow.wait(), 0)
        self.assertEqual(len(self.jobs()), 2)
        self.assertFalse((RUN / "started").exists())

    def test_repeats_a_stop_request_that_has_timed_out(self) -> None:
        self.group_has(7)
        self.unit_is("activating")
        follow = self.start("follow")
        self.goes_on(follow)
        self.on("stop", "rm on-stop; exec sleep infinity")
        follow.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.unit_is("inactive")
        self.assertEqual(follow.wait(), 0)

    def test_leaves_a_unit_to_the_keeper_if_systemd_refuses_the_stop(self) -> None:
        self.group_has(7)
        self.unit_is("active")
        follow = self.start("follow")
        self.goes_on(follow)
        self.on("stop", "echo 'Transaction is destructive.'; exit 1")
        follow.signal(signal.SIGTERM)
        self.assert_ends(follow, harness.TRY_AGAIN, "Transaction is destructive.")

    def test_stops_the_unit_even_if_sigterm_interrupts_a_query(self) -> None:
        self.unit_is("active")
        follow = self.start("follow")
        self.on("show", f"rm on-show; kill {follow.process.pid}; exit 1")
        self.until_job("stop --no-block web.service")

    def test_records_how_the_unit_failed_until_its_next_run(self) -> None:
        exited, killed = 1, 2
        for result, code, status, words in (("exit-code", exited, 3, "exit code 3"),
                                            ("signal", killed, 11, "signal 11"),
                                            ("exit-code", exited, 0, "result exit-code"),
                                            ("exit-code", killed, 15, "result exit-code"),
                                            ("oom-kill", killed, 9, "result oom-kill")):
            self.unit_is("failed", Result=result, ExecMainCode=code, ExecMainStatus=status)
            self.start("follow").wait()
            self.assertEqual((RUN / "unit-failure").read_text(), f"web.service failed with {words}")
        self.unit_is("active")
        self.goes_on(self.start("follow"))
        self.assertFalse((RUN / "unit-failure").exists())

    def test_fails_if_the_unit_fails(self) -> None:
        self.unit_is("failed", Result="core-dump")
        self.assert_ends(self.start("follow"), harness.TRY_AGAIN,
                         "web.service failed with result core-dump")

    def test_stops_an_activating_unit_that_has_no_processes_left(self) -> None:
        self.unit_is("activating")
        self.start("follow")
        self.until_job("stop --no-block web.service")

    def test_reports_why_systemd_refused_the_start(self) -> None:
        self.on("start", "echo 'Unit web.socket is masked.' >&2; exit 1")
        follow = self.start("follow")
        self.assert_ends(follow, harness.TRY_AGAIN, "` failed: Unit web.socket is masked.")
        self.assertNotIn("is not responding", follow.words())

    def test_kills_a_systemctl_that_does_not_exit(self) -> None:
        for script in "exec sleep infinity", "exec sleep infinity >&- 2>&-":
            self.on("start", script)
            self.assert_ends(self.start("follow"), harness.TRY_AGAIN,
                             "`systemctl start web.service` failed: systemd is not responding")

    def test_reports_a_missing_systemctl(self) -> None:
        self.variables["PATH"] = str(self.home)
        (self.home / "systemctl").unlink()
        follow = self.start("follow")
        self.assertEqual(follow.wait(), harness.TRY_AGAIN)
        self.assertRegex(follow.words(), "`systemctl start web.service` failed: .*No such file")

    def test_exits_while_systemd_is_unresponsive_only_if_the_cgroup_is_empty(self) -> None:
        self.group_has(7)
        self.on("show", "echo - - show >>calls; exit 1")
        follow = self.start("follow")
        harness.until("`unit follow` has called systemctl twice", lambda: len(self.calls()) > 1)
        self.assertRaises(subprocess.TimeoutExpired, follow.wait, 0.2)
        self.group_has()
        self.assert_ends(follow, harness.TRY_AGAIN, "systemd is not responding")


class End(WithScript):
    def test_is_not_triggered_by_an_unknown_subcommand(self) -> None:
        self.group_has(7)
        self.assertEqual(self.start("status").wait(), harness.USAGE)
        self.assertFalse(self.is_frozen() or self.is_killed())

    def test_waits_until_the_cgroup_is_empty_and_systemd_has_no_pending_job(self) -> None:
        self.group_has(7)
        end = self.start("end")
        self.goes_on(end)
        self.assertTrue(self.is_frozen() and self.is_killed())
        self.assertEqual((self.group / "pids.max").read_text()[0], "0")
        self.unit_is("inactive", Job=17)
        self.group_has()
        self.goes_on(end)
        self.unit_is("failed")
        self.assertEqual(end.wait(), 0)
        self.assertEqual(self.jobs(), [])

    def test_kills_the_cgroup_and_fails_if_systemd_does_not_respond(self) -> None:
        (self.group / "cgroup.freeze").write_text("1")
        self.group_has(7)
        self.on("show", "exit 1")
        self.assert_ends(self.start("end"), harness.TRY_AGAIN, "systemd is not responding")
        self.assertTrue(self.is_killed())

    def test_stops_an_activating_unit_that_has_no_processes_left(self) -> None:
        self.unit_is("activating")
        self.start("end")
        self.until_job("stop --no-block web.service")

    def test_does_not_thaw_the_cgroup_while_the_unit_might_be_starting(self) -> None:
        (self.group / "cgroup.freeze").write_text("1")
        self.group_has(7, 8)
        self.unit_is("deactivating", **CLEANS_UP)
        end = self.start("end")
        self.goes_on(end)
        for state, step in ("activating", "start-pre"), ("deactivating", "stop-sigterm"):
            self.unit_is(state, **CLEANS_UP | {"SubState": step})
            self.goes_on(end)
            self.group_has(7)
            (self.group / "cgroup.kill").write_text("")
            self.goes_on(end)
            self.assertTrue(self.is_killed())
        self.assertEqual({frozen for frozen, *_ in self.calls()}, {"1"})

    def cleans_up(self) -> harness.Node:
        """Simulates a group that the keeper has frozen, in which systemd runs ExecStopPost=."""
        (RUN / "started").touch()
        (self.group / "cgroup.freeze").write_text("1")
        self.group_has(7)
        self.unit_is("deactivating", **CLEANS_UP)
        end = self.start("end")
        harness.until("the unit's cgroup is thawed", lambda: not self.is_frozen())
        return end

    def test_lets_the_unit_run_exec_stop_post_by_thawing_the_cgroup(self) -> None:
        end = self.cleans_up()
        self.assertEqual(harness.call(*GUARD), (1, "", ""), "expected the guard to refuse a start")
        self.group_has()
        self.goes_on(end)
        self.unit_is("inactive", ExecStopPost="{ code=(null) }")
        self.assertEqual(end.wait(), 0)
        self.assertFalse(self.is_killed())
        self.assertEqual(self.jobs(), [])
        self.assertFalse((RUN / "started").exists())

    def test_freezes_the_cgroup_again_if_the_unit_starts_during_cleanup(self) -> None:
        self.cleans_up()
        self.unit_is("activating", SubState="start")
        harness.until("the unit's cgroup is frozen and killed",
                      lambda: self.is_frozen() and self.is_killed())

    def test_reruns_exec_stop_post_if_it_was_killed(self) -> None:
        (RUN / "started").touch()
        self.unit_is("failed", ExecStopPost="{ code=killed }\nExecStopPost={ code=exited }")
        self.unit_is("activating", "next", SubState="condition")
        self.on("start", "mv next unit")
        end = self.start("end")
        self.until_job(START_AGAIN)
        self.goes_on(end)
        self.assertFalse(self.is_frozen())
        self.unit_is("inactive")
        self.assertEqual(end.wait(), 0)

    def test_reruns_a_hanging_exec_stop_post_only_once(self) -> None:
        (RUN / "started").touch()
        self.unit_is("deactivating", "next", **CLEANS_UP)
        self.unit_is("failed", ExecStopPost="{ code=killed }")
        self.on("start", "mv next unit")
        end = self.start("end")
        self.until_job(START_AGAIN)
        end.kill()
        self.unit_is("failed", ExecStopPost="{ code=killed }")
        self.assertEqual(self.start("end").wait(), 0)
        self.assertEqual(self.jobs(), [START_AGAIN])

    def test_requests_a_start_only_to_rerun_exec_stop_post_on_a_guarded_unit(self) -> None:
        for has_started, more, jobs in (
                (True, {"ExecStopPost": "{ code=(null) }"}, [START_AGAIN]),
                (False, {"ExecStopPost": "{ code=killed }"}, []),
                (True, {"ExecStopPost": "{ code=killed }", "ExecCondition": ""}, []),
                (True, {"ExecStopPost": "{ code=exited }"}, []), (True, {}, [])):
            (self.home / "calls").write_text("")
            if has_started:
                (RUN / "started").touch()
            self.unit_is("failed", **more)
            self.assertEqual(self.start("end").wait(), 0)
            self.assertEqual(self.jobs(), jobs, more)


class Generator(WithScript):
    def generate(self) -> harness.Node:
        folders = [f"{self.folder}/generator{it}" for it in ("", ".early", ".late")]
        return self.node().start_as([harness.PROGRAM, *folders])

    def test_guards_the_unit_of_each_service(self) -> None:
        for name, text in {"web": "UNIT=nginx\noops", "mail": "CMD=x", "db~": "UNIT=db"}.items():
            (NAMES / name).write_text(text)
        self.assertEqual(self.generate().wait(), 0)
        program = os.path.realpath(harness.PROGRAM).replace(" ", r"\s")
        file, = self.home.glob("generator/*/*")
        self.assertEqual(file, self.home / "generator/nginx.service.d/zz-duckduckgoose-web.conf")
        self.assertEqual(file.read_text().splitlines()[1:], [
            "[Unit]", "CollectMode=inactive", "StartLimitIntervalSec=0", "RefuseManualStart=no",
            "RefuseManualStop=no", "StopWhenUnneeded=no", "[Service]", "Restart=no",
            "RestartForceExitStatus=", f"ExecCondition=+{program} {' '.join(GUARD)}"])

    def test_does_not_take_the_unit_order_from_a_backup_service_file(self) -> None:
        (NAMES / "web").write_text("UNIT=db app")
        (NAMES / "web.bak").write_text("UNIT=app db")
        self.assertEqual(self.generate().wait(), 0)
        ordered = {f"{it.parent.name}/{it.name}": "After=" in it.read_text()
                   for it in self.home.glob("generator/*/*")}
        self.assertEqual(len(ordered), 4)
        self.assertEqual([it for it in ordered if ordered[it]],
                         ["app.service.d/zz-duckduckgoose-web.conf"])

    def test_fails_and_removes_the_partial_drop_in_if_a_write_fails(self) -> None:
        for name in "web", "db":
            (NAMES / name).write_text(f"UNIT={name}")
        full = self.home / "generator/web.service.d/zz-duckduckgoose-web.conf"
        full.parent.mkdir(parents=True)
        full.symlink_to("/dev/full")
        self.assert_ends(self.generate(), harness.DISK, full, "No space left")
        self.assertEqual([it.parent.name for it in self.home.glob("generator/*/*")],
                         ["db.service.d"])


class WithRunner(WithScript):
    """Most tests share one node, because a new one waits two election timeouts to grant leases."""

    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(scratch.folder())
        cls.goose = harness.Node(folder, harness.free_port()).start()
        cls.addClassCleanup(cls.goose.kill)

    def tearDown(self) -> None:
        """Lets the runners release the service."""
        super().tearDown()
        self.on("show", ":")
        self.group_has()
        self.unit_is("inactive")
        for it in self.nodes:
            if isinstance(it, Runner) and it.runs():
                it.stop()

    def make_group(self) -> pathlib.Path:
        """Hides the real control groups under a tmpfs, in this test's mount namespace."""
        mounts = pathlib.Path("/proc/self/mounts").read_text().splitlines()
        top = next((it.split()[1] for it in mounts if it.split()[2] == "cgroup2"), None)
        if top is None:
            self.skipTest("this system has no control groups of version 2")
        first = pathlib.Path("/proc/1/cgroup").read_text().split("0::")[1].strip()
        subprocess.run(["mount", "-t", "tmpfs", "none", top], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", top], check=True)
        group = pathlib.Path(top + first.rpartition("/")[0], "system.slice/web.service")
        group.mkdir(parents=True)
        (group.parent / "cgroup.kill").touch()
        return group

    def runner(self, port: int, lines: str = "") -> Runner:
        (NAMES / "web").write_text(f"UNIT=web\nDUCK_PORT={port}\n{lines}")
        runner = self.node(Runner, port)
        runner.log = self.home / f"runner-{len(self.nodes)}.log"
        return runner.start_as([harness.PROGRAM, "run", "--name", "web"], **self.variables)

    def runs(self, node: harness.Node, lines: str = "", **more: object) -> Runner:
        """Starts a runner whose unit starts and stops on request, and waits for the start."""
        self.unit_is("inactive", **more)
        self.on("start", "sed -i s/=inactive/=active/ unit")
        self.on("stop", "sed -i s/=active/=inactive/ unit")
        runner = self.runner(node.port, lines)
        self.until_job("start --no-block web.service")
        return runner

    def may_start(self) -> bool:
        """Runs the guard without a network, as a unit with PrivateNetwork=yes would."""
        code = subprocess.run(["unshare", "--net", harness.PROGRAM, *GUARD],
                              env=harness.environment(),
                              capture_output=True, timeout=harness.LIMIT, check=False).returncode
        self.assertIn(code, range(255), "expected the guard not to fail the unit")
        return code == 0


class Runs(WithRunner):
    def test_lets_the_unit_start_only_while_the_service_is_active_here(self) -> None:
        runner = self.runs(self.goose, f"DUCK_ON_DUCK=echo undone >>{self.home}/undone")
        self.assertEqual(self.jobs()[0], "stop web.service", "expected a unit stop at startup")
        self.assertTrue(self.may_start())
        with open(RUN / "started", encoding="utf-8") as started:
            fcntl.flock(started, fcntl.LOCK_EX)
            self.assertFalse(self.may_start(), "expected no unit start while `started` is locked")
        self.on("stop", ":")
        runner.signal(signal.SIGTERM)
        self.until_job("stop --no-block web.service")
        self.assertFalse(self.may_start())
        self.unit_is("inactive")
        self.assertEqual(runner.wait(), 0)
        self.assertTrue(self.is_frozen())
        self.assertEqual((self.home / "undone").read_text(), "undone\n" * 2)

    def test_refuses_a_unit_start_without_the_lease(self) -> None:
        self.assert_says(self.runner(harness.free_port()), "waiting for the local node")
        self.assert_refused(harness.call(*GUARD), 1, "only on the active machine for service web")

    def test_refuses_a_unit_start_while_the_service_is_being_handed_over(self) -> None:
        first, second = self.goose, self.joined(self.goose)
        self.runs(first)
        self.node(Runner, second.port).start_for("web", "--", "sleep", "infinity")
        self.on("stop", ":")
        harness.until("a handover causes a third systemctl job (the stop)", lambda: first.command(
               "handover", "--name", "web", "--timeout", "1s") and len(self.jobs()) > 2)
        self.assertFalse(self.may_start())

    def test_finds_the_socket_of_a_second_clusters_node(self) -> None:
        subprocess.run(["mount", "-t", "tmpfs", "none", "/var/lib"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/var/lib"], check=True)
        port = harness.free_port()
        for name, number in ("report", f'"{port}"'), ("other", f"{port}0"), ("report~", port):
            pathlib.Path("/etc/default", name).write_text(f"# ours\nDUCK_PORT={number}\n")
        for name in "other", "report":
            pathlib.Path("/var/lib", name).mkdir()
        self.variables["INVOCATION_ID"] = "1"
        runner = self.runner(port)
        self.assert_says(runner, "`systemctl restart report`")
        pathlib.Path("/var/lib/report/runners.sock").symlink_to(
            f"/run/duckduckgoose/{self.goose.port}.sock")
        self.until_job("start --no-block web.service")

    def test_kills_the_unit_when_its_node_is_gone(self) -> None:
        node = self.first(DUCK_PROMISE=harness.SHORT_PROMISE)
        self.runs(node)
        self.on("stop", ":")
        self.on("show", "[ ! -e hangs ] || exit 1")
        self.group_has(7)
        (self.home / "hangs").touch()
        node.kill()
        harness.until("the keeper has frozen and killed the unit's cgroup",
                      lambda: self.is_frozen() and self.is_killed())
        self.assertFalse(self.may_start())

    def test_gives_the_unit_its_systemd_stop_timeout_by_default(self) -> None:
        runner = self.runs(self.goose)
        self.on("stop", ":")
        runner.signal(signal.SIGTERM)
        self.assertRaises(subprocess.TimeoutExpired, runner.wait, 9)  # CMD= would get only 8 s.
        self.assertFalse(self.is_frozen())
        self.unit_is("inactive")
        self.assertEqual(runner.wait(), 0)

    def test_stop_timeout_in_the_service_file_overrides_that_of_the_unit(self) -> None:
        runner = self.runs(self.goose, "DUCK_STOP_TIMEOUT=2s")
        self.on("stop", ":")
        runner.signal(signal.SIGTERM)
        harness.until("DUCK_STOP_TIMEOUT expires and the unit's cgroup is frozen", self.is_frozen)
        self.unit_is("inactive")
        runner.wait()

    def test_exec_condition_asks_the_node_if_the_runner_has_no_socket(self) -> None:
        node = self.goose
        self.node(Runner, node.port).start_for("web", "--", "sleep", "infinity")
        harness.until("the guard allows the unit to start", lambda: harness.call(
               *GUARD, env=harness.environment(DUCK_PORT=node.port))[0] == 0)

    def test_has_a_status_note_about_an_enabled_unit_until_it_is_disabled(self) -> None:
        node = self.goose
        runner = self.runs(node, UnitFileState="enabled")
        advice, survey = "systemctl disable --now web.service", ("status", "--all", "--json")
        self.assert_says(runner, advice)
        harness.until(f"a finding suggests `{advice}`", lambda: advice in node.command(*survey)[1])
        self.unit_is("active", UnitFileState="disabled")
        pathlib.Path("/run/systemd/generator").mkdir(parents=True)  # Mimics a daemon-reload.
        harness.until(f"`status --all` no longer suggests `{advice}`",
                      lambda: advice not in node.command(*survey)[1])
        self.unit_is("active", MainPID=os.getpid())
        self.assert_says(runner, "outside the unit's control group")

    def test_refuses_an_unguarded_unit_or_unsupported_settings(self) -> None:
        unguarded = ("web.service could start on machines where service web is not active, "
                     "because its generated drop-in is missing")
        for lines, more, why in (("", {"DropInPaths": ""}, unguarded),
                                 ("", {"Type": "oneshot"}, "has no long-running process"),
                                 ("DUCK_ELECTOR=script:/bin/true", {}, "requires a local node"),
                                 ("DUCK_WARM=yes", {}, "--warm cannot be combined with UNIT=")):
            self.unit_is("inactive", **more)
            self.assert_ends(self.runner(harness.free_port(), lines), harness.CONFIGURATION, why)
        self.assertEqual(self.jobs(), ["daemon-reload"])


if __name__ == "__main__":
    sandbox.main()
