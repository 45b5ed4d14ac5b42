"""What `status` reports about a service: its state, settings that differ between machines, and
failed runners. Needs root, for a private /etc and /run.
"""

import json
import pathlib
import re
import shutil
import signal
import subprocess
import urllib.request

from tests.support import ROOT, harness, processes, sandbox
from tests.support.runner_fixture import Runner, ServiceTest

NAMES = pathlib.Path("/etc/duckduckgoose/names.d")
WANTS = pathlib.Path("/etc/systemd/system/multi-user.target.wants")
UNIT = (ROOT / "packaging/duckduckgoose@.service").read_text(encoding="utf-8")


class StatesTest(ServiceTest):
    def code_of_running(self, node):
        return harness.code_of(node, "GET", f"/names/{self.name}/running")

    def metrics(self, node):
        with urllib.request.urlopen(f"http://{node.address}/metrics") as answer:
            return answer.read().decode().replace(f'name="{self.name}"', "")


class States(StatesTest):
    def test_service_is_running_only_while_its_health_check_passes(self):
        self.run_at(self.a.port, "--health", f"test -e {self.switch}", "--start-timeout", "1m")
        self.until_state("starting", "its health check has not passed yet")
        self.assertEqual(harness.code_of(self.a, "GET", f"/names/{self.name}/goose"), 200)
        self.assertEqual(self.code_of_running(self.a), 503)
        self.assertIn("the service is still starting",
                      self.until_findings("name_down", "name_alone"))
        self.switch.touch()
        self.until_state("running")
        self.assertEqual([self.code_of_running(it) for it in (self.a, self.b)], [200, 503])
        self.assertIn("duckduckgoose_name_running{} 1\n", self.metrics(self.a))
        self.assertIn(f"systemctl enable --now duckduckgoose@{self.name}",
                      self.until_findings("name_alone"))
        self.switch.unlink()
        self.until_state("failing", "its health check is failing: exit code 1")
        self.assertEqual(self.code_of_running(self.a), 503)
        self.assertRegex(self.b.command("status")[1], f"{self.name}  {self.a.address}  failing ")
        self.assertIn("\nit is failing: its health check is failing: exit code 1\n",
                      self.b.command("status", "--name", self.name)[1])
        self.assertIn('duckduckgoose_name_state{,state="failing"} 1\n', self.metrics(self.a))
        advice = ("it is not restarted; if it has hung, restart its runner "
                  f"(`systemctl restart duckduckgoose@{self.name}`)")
        harness.until("`status --all` says how to restart the program",
                      lambda: advice in self.b.command("status", "--all", "--json")[1])
        self.switch.touch()
        outage, = harness.until("the service's history lists an outage that has ended", lambda: [
            it for service in self.ask(self.c, "/history?names")["names"]
            for it in service["tenures"][0].get("outages", []) if "until" in it])
        self.assertEqual(outage["why"], "its health check is failing: exit code 1")

    def test_commands_say_that_a_stuck_health_check_delays_the_stop(self):
        # Without CAP_KILL, not even root can kill a process that belongs to another user.
        runner = self.node(Runner, self.a.port)
        runner.log = pathlib.Path(self.folder, "powerless.log")
        runner.wrapper = ["setpriv", "--bounding-set", "-kill", "--inh-caps", "-kill"]
        runner.start_for(self.name, "--contain", "sweep", "--start-timeout", "1m", "--health",
                         "exec setpriv --reuid 65534 sleep 1000", "--", "sleep", "1000")
        self.assert_says(runner, "the health check timed out and cannot be killed")
        check, = (it for it in processes.children(runner.process.pid)
                  if pathlib.Path(f"/proc/{it}").stat().st_uid == 65534)
        self.addCleanup(processes.kill, check)
        self.run_at(self.b.port)
        self.until_machines("starting", "waiting")
        cause = "the health check cannot be killed"
        for words in (("cordon",), ("disable", self.name)):
            code, _, err = self.a.command(*words, "--timeout", "5s")
            self.assertEqual(code, harness.TRY_AGAIN, err)
            self.assertIn(cause, err)
            self.assertIn(cause, self.c.command("status")[1])
            self.assertIn(cause, json.dumps(self.c.survey()["findings"]))
        processes.kill(check)
        harness.until("`status` no longer mentions the health check",
                      lambda: cause not in self.c.command("status")[1])

    def test_service_is_failing_if_its_command_does_not_keep_running(self):
        for command, why in (("exit 3", "its command failed with exit code 3"),
                             ("true", "its command exited immediately"),
                             ("sleep 1000 &", "its command forked into the background")):
            runner = self.run_at(self.a.port, cmd=self.script(command))
            self.until_state("failing", why)
            runner.stop()
            self.until_findings()

    def test_service_is_stopping_until_its_command_has_exited(self):
        # A `sleep` that the shell has only just forked might miss the SIGTERM. With `mixed`, it is
        # killed as soon as the shell exits, instead of after the full minute.
        command = self.stays(f"trap 'until [ -e {self.switch} ]; do sleep 0.1; done; exit' TERM")
        runner = self.run_at(self.a.port, "--stop-timeout", "1m", "--kill-mode", "mixed",
                             cmd=command)
        self.started()
        runner.signal(signal.SIGTERM)
        self.until_state("stopping")
        self.switch.touch()
        self.assertEqual(runner.wait(), 0)

    def test_failing_machine_hands_over_to_a_spare_that_starts_later(self):
        self.run_at(self.a.port, cmd=self.script('echo try >>$BOOK; exit 1'))
        self.until_state("failing")
        harness.until("the failing command has run four times", lambda: len(self.lines()) >= 4)
        self.run_at(self.b.port)
        self.started()
        self.assertLess(self.lines().count("try"), 6,
                        "expected a handover before the sixth failure")
        self.until_machines("running", "aside")
        self.assertIn("its command failed repeatedly", self.until_findings("name_unhealthy"))

    def test_differing_commands_produce_a_note_but_differing_service_types_a_finding(self):
        self.run_at(self.a.port, cmd=["sleep", "1000"])
        self.until_state("running")
        for options, command, codes, notes in (
                (["--priority", "7", "--stop-timeout", "8000ms"], ["sleep", "1000"], [], []),
                (["--health", "true secret"], ["sleep", "999"], [], ["CMD, DUCK_HEALTH"]),
                (["--warm", "--on-goose", "true", "--on-duck", "true"], ["sleep", "1000"],
                 ["name_differs"], [])):
            runner = self.run_at(self.b.port, *options, cmd=command)
            self.until_machines("running", "waiting")
            text = self.until_findings(*codes)
            self.assertEqual([it["what"].partition("compare ")[2]
                              for it in json.loads(text)["notes"]], notes)
            self.assertEqual(self.entry().get("differs", False), bool(codes))
            self.assertNotIn("true secret", text)
            runner.stop()
            self.until_machines("running")

    def test_a_new_goose_learns_the_state_of_each_runner(self):
        self.run_at(self.a.port)
        self.until_state("running")
        self.run_at(self.b.port)
        for node in self.b, self.c, self.a:
            self.hand_over_to(node, self.c)
            self.until_machines("running", "waiting")
        self.b.command("cordon")
        self.until_machines("running", "aside")
        self.b.kill()
        self.until_machines("running")


class Units(StatesTest):
    """The test stands in for systemd by running the commands in duckduckgoose@.service."""

    def setUp(self):
        super().setUp()
        self.file, self.link = NAMES / self.name, WANTS / f"duckduckgoose@{self.name}.service"
        WANTS.mkdir(parents=True, exist_ok=True)
        self.link.symlink_to("/lib/systemd/system/duckduckgoose@.service")
        self.addCleanup(self.link.unlink, missing_ok=True)
        self.run_folder = pathlib.Path("/run/duckduckgoose-names", self.name)
        self.starts = 0

    def variables(self):
        return {"INVOCATION_ID": self.starts, "RUNTIME_DIRECTORY": self.run_folder,
                "DUCK_PORT": self.a.port}

    def start_unit(self, text):
        self.file.write_text(text)
        self.run_folder.mkdir(parents=True, exist_ok=True)
        self.starts += 1
        runner = self.node(Runner)  # Its port only names the log.
        return runner.start_as([harness.PROGRAM, "run", "--name", self.name], **self.variables())

    def end_unit(self, runner):
        code = runner.wait()
        words = re.search("(?m)^ExecStopPost=-/usr/bin/duckduckgoose (.*)", UNIT)[1]
        result = "success" if code == 0 else "exit-code" if code > 0 else "signal"
        self.assertEqual(harness.call(*words.replace("%i", self.name).split(), env=(
            harness.environment(SERVICE_RESULT=result, EXIT_STATUS=code if code >= 0 else "KILL",
                                **self.variables())))[0], 0)

    def delay_of_disabled(self):
        """Disables a service whose runner never started, and returns its takeover delay in ms."""
        self.until_machines("stopped")
        code, _, err = self.a.command("disable", self.name, "--timeout", "6s")
        self.assertEqual(code, harness.TRY_AGAIN, err)
        return self.entry()["delay_ms"]

    def test_disable_reads_a_stopped_runners_takeover_delay_from_the_service_file(self):
        self.file.write_text(f"HOLD=yes\nDUCK_PORT={self.a.port}\nDUCK_TAKEOVER_DELAY=4m\n")
        self.assertEqual(self.delay_of_disabled(), 240_000)

    def test_disable_assumes_the_maximum_takeover_delay_if_the_configured_one_is_invalid(self):
        self.file.write_text(f"HOLD=yes\nDUCK_PORT={self.a.port}\nDUCK_TAKEOVER_DELAY=20\n")
        self.assertEqual(self.delay_of_disabled(), 300_000)

    def test_disable_fails_while_an_exited_runner_has_a_failed_stop_marker(self):
        runner = self.start_unit("CMD=sleep 1000\n")
        self.until_state("running")
        runner.signal(signal.SIGTERM)
        self.end_unit(runner)
        marker = self.run_folder / "failed-stop"
        marker.write_text("ExecStop= of db.service has failed")
        self.until_machines("failed")
        self.assert_refused(self.b.command("disable", self.name), 1, "did not stop cleanly")
        self.assertIn("ExecStop= of db", self.until_findings("runner_failed", "name_nowhere"))
        marker.unlink()
        self.until_machines("stopped")
        self.assertEqual(self.b.command("disable", self.name)[0], 0)

    def test_disable_fails_until_a_failed_hook_has_succeeded_in_the_next_runner(self):
        text = f"HOLD=yes\nDUCK_ON_DUCK=test ! -e {self.switch}\n"
        runner = self.start_unit(text)
        self.until_state("running")
        self.switch.touch()
        runner.signal(signal.SIGTERM)
        self.end_unit(runner)
        self.until_machines("failed")
        code, _, err = self.b.command("disable", self.name)
        self.assertEqual((code, "did not stop cleanly" in err), (1, True), err)
        self.switch.unlink()
        runner = self.start_unit(text)
        self.until_machines("waiting")
        runner.signal(signal.SIGTERM)
        self.end_unit(runner)
        self.until_machines("stopped")
        self.assertEqual(self.b.command("disable", self.name)[0], 0)

    def test_a_runner_that_has_failed_is_reported_until_it_is_repaired_or_disabled(self):
        self.end_unit(self.start_unit("CDM=sleep 1000\n"))
        text = self.until_findings("runner_failed", "name_nowhere")
        self.assertIn(f"journalctl -u duckduckgoose@{self.name}", text)
        harness.until("`status` reports that the runner rejected its configuration", lambda: (
            "its runner rejected the configuration (exit code 78)"
            in self.b.command("status", "--name", self.name)[1]))
        self.assertIn("duckduckgoose_name_running{} 0\n", self.metrics(self.a))
        runner = self.start_unit("CMD=sleep 1000\n")
        self.until_findings("name_alone")
        runner.kill()
        self.end_unit(runner)
        self.assertIn("was killed (signal KILL)",
                      self.until_findings("runner_failed", "name_nowhere"))
        runner = self.start_unit("CMD=sleep 1000\n")
        self.until_state("running")
        runner.signal(signal.SIGTERM)
        self.end_unit(runner)
        harness.until("`status --all` suggests starting the runner's unit", lambda: (
            f"systemctl start duckduckgoose@{self.name}" in self.until_findings("name_nowhere")))
        self.link.unlink()
        self.until_findings()

    def leave_one_off_names(self, prefix):
        for number in range(2000):
            directory = self.run_folder.with_name(f"{prefix}-{number}")
            directory.mkdir(parents=True)
            self.addCleanup(directory.rmdir)

    def test_a_failed_runner_is_reported_among_thousands_of_one_off_names(self):
        # Whether the oldest or the newest entries are listed first depends on the kernel.
        self.leave_one_off_names("older")
        self.link.unlink()
        runner = self.start_unit("CDM=sleep 1000\n")
        self.leave_one_off_names("newer")
        self.end_unit(runner)
        self.until_findings("runner_failed", "name_nowhere")
        self.file.unlink()
        self.until_findings()
        self.link.touch()
        self.until_findings("runner_failed", "name_nowhere")

    def notes(self):
        self.until_state("running")  # The finding can appear before the runner has sent its notes.
        return [it["what"] for it in json.loads(self.until_findings("name_alone"))["notes"]]

    def test_a_runner_that_is_not_enabled_in_systemd_produces_a_status_note(self):
        self.link.unlink()
        advice = f"systemctl enable duckduckgoose@{self.name}"
        self.assert_says(self.start_unit("HOLD=yes\n"), advice)
        note, = self.notes()
        self.assertIn(advice, note)
        other_target = WANTS.with_name("graphical.target.wants") / self.link.name
        other_target.parent.mkdir(exist_ok=True)
        for link in self.link, other_target:
            link.touch()
            self.assertEqual(self.notes(), [])
            link.unlink()

    def test_a_packaged_node_that_nothing_starts_at_boot_produces_a_status_note(self):
        def noted():
            return [it["nodes"] for it in node.survey()["notes"]
                    if "`systemctl enable duckduckgoose`" in it["what"]]
        node = self.first(RUNTIME_DIRECTORY="/run/duckduckgoose.owner")
        self.assertEqual(noted(), [], "expected no note, because an enabled runner starts the node")
        self.end_unit(self.start_unit("CDM=sleep 1000\nDUCK_ELECTOR=script:/nowhere\n"))
        harness.until("a runner with an external store no longer counts", noted)
        self.link.unlink()
        harness.until("the node has a note", lambda: noted() == [[node.address]])
        self.assertNotIn("not enabled", str(self.a.survey()["notes"]))
        link = WANTS / "duckduckgoose.service"
        link.touch()
        self.addCleanup(link.unlink)
        self.assertEqual(noted(), [])

    def test_each_ignored_line_of_a_service_file_produces_a_status_note(self):
        self.start_unit("HOLD=yes\nDUCK_HEALTH=false\nDUCK_HEALTH=true\nDUCK_HEALHT=true\n")
        repeated, misspelt = self.notes()
        self.assertRegex(repeated, "line 3 of .*DUCK_HEALTH is set more than once")
        self.assertRegex(misspelt, "line 4 of .*DUCK_HEALHT")

    def test_an_edited_service_file_produces_a_status_note_after_a_minute(self):
        runner = self.start_unit("CMD=sleep 1000\n")
        self.until_state("running")
        self.file.write_text("CMD=sleep 999\n")
        warning = f"the settings in {self.file} have changed"
        harness.until("the runner logs the change", lambda: warning in runner.words(),
                      60 + harness.LIMIT)
        harness.until("`status --all` has a note", lambda: warning in str(self.notes()))

    def test_a_misspelt_setting_and_a_missing_health_check_produce_status_notes(self):
        self.start_unit("HOLD=yes\nDUCK_READY=true\nDUCK_HEALTH_INTERVALL=5s\n")
        unchecked, misspelt = self.notes()
        self.assertIn("set DUCK_HEALTH", unchecked)
        self.assertRegex(misspelt, "line 3 of .*DUCK_HEALTH_INTERVALL")

    def test_a_spare_whose_runner_does_not_reach_its_node_counts_as_failed(self):
        self.run_at(self.b.port, cmd=["sleep", "1000"])
        self.until_state("running")
        spare = self.start_unit("CMD=sleep 1000\n")
        self.until_machines("running", "waiting")
        spare.kill()  # Without end_unit(), the runner is still recorded as running.
        self.until_machines("running", "failed")
        code, out, _ = self.c.command("status", "--all", "--json")
        self.assertEqual(code, 1)
        self.assertIn("its runner cannot connect to the node", out)

    def test_cordon_fails_if_the_runner_of_the_only_spare_has_failed_or_is_stopped(self):
        self.run_at(self.b.port, cmd=["sleep", "1000"])
        self.until_state("running")
        self.end_unit(self.start_unit("CDM=sleep 1000\n"))
        code, _, err = self.b.command("cordon")
        self.assertEqual(code, 1, err)
        self.assertIn(f"{self.a.address} is not taking over (its runner rejected the configuration",
                      err)
        spare = self.start_unit("CMD=sleep 1000\nDUCK_READY=false\n")
        self.until_machines("running", "aside")
        spare.signal(signal.SIGTERM)
        self.end_unit(spare)
        self.until_machines("running", "stopped")
        self.assertEqual(self.b.command("cordon")[0], 1)
        self.link.unlink()
        self.until_machines("running")
        self.assertEqual(self.b.command("cordon")[0], 0)

    def test_a_runner_that_is_enabled_but_has_not_started_is_reported(self):
        self.file.write_text(f"HOLD=yes\nDUCK_PORT={self.a.port}\n")
        self.assertIn("has not started", self.until_findings("name_nowhere"))

    def test_a_private_file_hides_such_a_runner_only_beside_a_second_cluster(self):
        self.file.touch()
        self.file.chmod(0)
        for has_second_cluster in False, True:
            node = self.node()
            node.wrapper = "setpriv", "--bounding-set=-dac_override,-dac_read_search"
            ports = {"duckduckgoose": node.port, "report": node.port + has_second_cluster}
            for name, port in ports.items():
                settings = pathlib.Path("/etc/default", name)
                settings.write_text(f"DUCK_PORT={port}\n")
                self.addCleanup(settings.unlink, missing_ok=True)
            harness.until("the node is the goose", node.start().is_goose)
            self.assertEqual("has not started" in node.command("status", "--all")[1],
                             not has_second_cluster)

    def test_a_runner_that_could_not_write_its_record_is_reported_as_not_started(self):
        pathlib.Path("/run/duckduckgoose-names", self.name).mkdir(parents=True, exist_ok=True)
        self.test_a_runner_that_is_enabled_but_has_not_started_is_reported()

    def test_a_runner_for_another_cluster_or_an_external_store_is_not_reported(self):
        port = harness.free_port()
        for line in f"DUCK_PORT={port}", "DUCK_ELECTOR=script:/nowhere":
            self.end_unit(self.start_unit(f"CDM=sleep 1000\n{line}\n"))
            self.until_findings()
        self.start_unit(f"CMD=sleep 1000\nDUCK_PORT={port}\n")
        harness.until("the node detects the other cluster's runner", lambda: self.ask(
            self.a, "/status?figures")["figures"].get("foreign_names"))
        self.until_findings()
        self.assertEqual(self.entry(), {})


class IgnoredVariables(StatesTest):
    def warnings_of(self, runner):
        """Checks that the log and `status --all` have the same warnings, and returns them."""
        self.until_state("running")
        notes = self.c.survey()["notes"]
        warnings = [it["what"].partition("ignoring ")[2] for it in notes
                    if "ignoring " in it["what"]]
        self.assert_says(runner, "is on this machine")
        self.assertEqual(runner.words().count("ignoring "), len(warnings))
        for it in warnings:
            self.assertIn(it, runner.words())
        return warnings

    def test_are_listed_in_a_warning_with_the_options_to_use_instead(self):
        warning, = self.warnings_of(self.run_at(
            self.a.port, "--grace", "100ms", DUCK_GRACE="200ms", DUCK_TAKEOVER_DELAY="20s",
            DUCK_KILL_MODE="mixed", DUCK_PRIORITY=7, DUCK_HEALTH="curl -u me:password", DUCK_VIP="",
            DUCK_LOG_LEVEL="info"))
        self.assertRegex(warning, "^DUCK_PRIORITY, DUCK_HEALTH, DUCK_KILL_MODE, "
                         "DUCK_TAKEOVER_DELAY from the environment, .*; use --priority, --health, "
                         "--kill-mode, --takeover-delay instead$")
        self.assertNotIn("password", warning)

    def test_exclude_variables_inherited_from_the_nodes_configuration_file(self):
        defaults = pathlib.Path("/etc/default/duckduckgoose")
        self.addCleanup(defaults.unlink)
        defaults.write_text('DUCK_ON_GOOSE="echo \\"a b\\""\nDUCK_PRIORITY=10\n')
        (NAMES / self.name).write_text("CMD=sleep 1000\nDUCK_KILL_MODE=mixed\n")
        runner = self.node(Runner).start_as(
            [harness.PROGRAM, "run", "--name", self.name], DUCK_PORT=self.a.port,
            DUCK_ON_GOOSE='echo "a b"', DUCK_PRIORITY=100, DUCK_KILL_MODE="mixed")
        warning, = self.warnings_of(runner)
        self.assertRegex(
            warning, f"^DUCK_PRIORITY from the environment, .*; set it in {NAMES / self.name} ")

    def test_are_not_reported_when_settings_are_passed_as_options(self):
        self.assertEqual(self.warnings_of(self.run_at(self.a.port, "--kill-mode", "mixed")), [])


class FrozenKeeper(harness.ClusterTest):
    def test_is_a_finding_only_on_a_node_with_a_workload(self):
        def blamed():
            return [it["nodes"] for it in goose.survey()["findings"] if "its keeper" in it["what"]]
        goose = self.first(DUCK_ON_GOOSE="true")
        spare, idle = self.joined(goose, DUCK_ON_GOOSE="true"), self.joined(goose)
        self.until_voters([goose, spare, idle], 3)
        for node in idle, spare:
            node.process.send_signal(signal.SIGSTOP)
            self.addCleanup(node.process.send_signal, signal.SIGCONT)
        harness.until("the node without a workload has noticed that its keeper is silent",
                      lambda: (idle.status() or {}).get("guarded") is False)
        harness.until("only the spare is reported", lambda: blamed() == [[spare.address]])
        spare.process.send_signal(signal.SIGCONT)
        harness.until("no keeper is reported", lambda: not blamed())


class Disk(harness.ClusterTest):
    def test_full_disk_is_reported_by_status_all(self):
        node = self.node()
        node.data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "none", node.data], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", node.data], check=True)
        harness.until("the node is the goose", node.start().is_goose)
        self.assertNotIn("no space left", node.command("status", "--all")[1])
        (node.data / "filling").write_bytes(bytes(shutil.disk_usage(node.data).free))
        code, out, _ = node.command("status", "--all")
        self.assertEqual(code, 1)
        self.assertIn("has no space left on the disk that holds its data", " ".join(out.split()))


if __name__ == "__main__":
    sandbox.main()
