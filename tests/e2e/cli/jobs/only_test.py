"""`duckduckgoose only`, as used in crontabs."""

import os
import pathlib
import signal
import subprocess
import time
import unittest

from tests.support import fake_node, harness, processes
from tests.support.run_fixture import BookTest


class OnlyTest(BookTest):
    def only(self, node, *words, cmd):
        return harness.call("only", "--node", node.address, *words, "--", *cmd)

    def begin(self, node, cmd, *options):
        """Starts `only` in the background, and waits until its command has written `start PID` to
        $BOOK.
        """
        process = subprocess.Popen([harness.PROGRAM, "only", "--node", node.address, *options, "--",
                                    *cmd],
                                   env=harness.environment(), stdin=subprocess.DEVNULL,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        harness.until("the command has started", lambda: "start" in self.book.read_text())
        return process, int(self.book.read_text().split()[1])


class Only(OnlyTest):
    def test_does_not_run_the_command_on_a_duck(self):
        nodes = self.cluster(3)
        duck = next(node for node in nodes if not node.is_goose())
        cmd = self.script("echo ran >>$BOOK")
        self.assertEqual(self.only(duck, cmd=cmd), (0, "", ""))
        self.assertEqual(self.only(duck, "-E", "75", cmd=cmd), (75, "", ""))
        self.assertEqual(self.only(duck, "--exit-code", "1", cmd=cmd), (1, "", ""))
        self.assertEqual(self.book.read_text(), "")

    def test_warns_on_the_previous_goose_that_the_command_might_have_run_nowhere(self):
        """Cron starts `only` on all machines at once; the next goose might still be a duck."""
        nodes = self.cluster(3)
        cmd = self.script("echo ran >>$BOOK")

        def warned():
            last = self.until_one_goose(nodes)
            code, _, err = last.command("handover")
            if code != 0:
                return None
            answer = self.only(last, "-E", "3", cmd=cmd)
            return answer if err == "" and answer[2] else None
        code, out, err = harness.until(
            "a handover succeeds and `only` then prints a warning on the previous goose", warned)
        self.assertEqual((code, out), (3, ""))
        self.assertRegex(err, r"might not have run on any machine: .* was the goose until \d+ ms "
                              r"ago, .* before taking over\n$")
        self.assertEqual(self.book.read_text(), "")

    def test_exits_with_75_if_no_goose_is_known(self):
        first, *rest = self.cluster(3)
        for node in rest:
            node.kill()
        harness.until("the remaining node sees no goose", lambda: not first.status()["goose"])
        cmd = self.script("echo ran >>$BOOK")
        self.assert_refused(self.only(first, cmd=cmd), harness.TRY_AGAIN, "no goose", first.address)
        self.assert_refused(self.only(first, "-E", "3", cmd=cmd), harness.TRY_AGAIN, "no goose")
        self.assertEqual(self.book.read_text(), "")

    def test_exits_with_75_if_the_goose_is_unreachable(self):
        goose, duck, _ = self.cluster(3, DUCK_PROMISE=harness.LONG)
        lost = goose.status()["id"]
        goose.kill()
        harness.until("the duck reports the dead goose as disconnected", lambda: not any(
               it["connected"] for it in duck.status()["members"] if it["id"] == lost))
        self.assertTrue(duck.status()["goose"])
        cmd = self.script("echo ran >>$BOOK")
        self.assert_refused(self.only(duck, cmd=cmd), harness.TRY_AGAIN, "no contact")
        self.assertEqual(self.book.read_text(), "")

    def test_succeeds_if_the_command_finishes_in_time_while_the_node_hangs(self):
        goose = self.first(DUCK_PROMISE="10s")
        process, _ = self.begin(goose, self.script("echo start $$ >>$BOOK; sleep 0.5"))
        for stopped in goose.process.pid, goose.pid():
            os.kill(stopped, signal.SIGSTOP)
        self.assertEqual(process.wait(harness.LIMIT), 0)

    def test_keeps_its_hold_while_the_election_timeout_is_reduced(self):
        goose = self.first()
        process, _ = self.begin(goose, self.script("echo start $$ >>$BOOK; sleep 3"))
        code, _, err = goose.command("set", "promise", "500ms")
        self.assertEqual(code, 0, err)
        self.assertEqual(process.wait(harness.LIMIT), 0)

    def test_runs_the_command_on_the_goose_and_returns_its_exit_code(self):
        goose = self.first()
        status = goose.status()
        code, out, err = self.only(goose, cmd=["sh", "-c",
                                               'cat; echo "$DUCK_TOKEN [$0] [$1]"; exit 5',
                                               "[a]", ""])
        self.assertEqual((code, out, err), (5, f"{status['token']} [[a]] []\n", ""))
        self.assertEqual(self.only(goose, cmd=["sh", "-c", "kill -9 $$"])[0], 137)
        self.assertEqual(self.only(goose, cmd=["true"]), (0, "", ""))

    def test_passes_standard_input_to_the_command(self):
        done = subprocess.run([harness.PROGRAM, "only", "--node", self.first().address, "--",
                               "cat"],
                              env=harness.environment(), input="a dump", capture_output=True,
                              text=True, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "a dump"), done.stderr)

    def test_refuses_a_command_that_cannot_run(self):
        goose = self.first()
        self.assert_refused(self.only(goose, cmd=["no-such-program"]), 127, "no-such-program")
        self.assert_refused(self.only(goose, cmd=["/tmp"]), 126, "/tmp", "directory")
        self.assert_refused(self.only(goose, "-E", "256", cmd=["true"]), harness.USAGE, "256",
                            "255")
        self.assert_refused(harness.call("only"), harness.USAGE, "only -- CMD")
        goose.kill()
        self.assert_refused(self.only(goose, cmd=["true"]), harness.NOBODY, goose.address)

    def test_kills_background_processes_that_the_command_leaves_behind(self):
        goose = self.first()
        code, _, err = self.only(goose, cmd=self.script(
            "setsid sh -c 'sleep 1000 & echo $! >'$BOOK"))
        self.assertFalse(processes.exists(int(self.book.read_text())))
        self.assertEqual(code, 0)
        self.assertIn("killed the background processes that sh left behind", err)
        self.assertEqual(self.only(goose, cmd=self.script("true | true & wait")), (0, "", ""))

    def test_rejects_a_status_response_that_lacks_the_election_timeout(self):
        status = fake_node.STATUS | {"mode": "goose", "token": 1001, "held_for_ms": 1000,
                                     "goose": {"id": fake_node.STATUS["id"]}}
        status.pop("promise_ms", None)
        node = fake_node.start(self, lambda *_: status)
        self.assert_refused(self.only(node, cmd=["true"]), harness.PROTOCOL, "promise_ms")

    def test_forwards_sigterm_to_the_command(self):
        goose = self.first()
        process, _ = self.begin(goose, self.script(
            "trap 'exit 9' TERM; echo start $$ >>$BOOK; while :; do sleep 0.02; done"))
        process.terminate()
        self.assertEqual(process.wait(harness.LIMIT), 9)

    def test_lets_the_children_of_a_shell_finish_after_sigterm(self):
        worker = ('trap "sleep 0.1; echo finished >>$BOOK; exit" TERM; echo start $$ >>$BOOK; '
                  "while :; do sleep 0.02; done")
        process, _ = self.begin(self.first(), self.script(
            f"export BOOK; sh -c '{worker}'; echo never >>$BOOK"))
        process.send_signal(signal.SIGTERM)
        process.wait()
        self.assertEqual(self.book.read_text().splitlines()[1:], ["finished"])

    def test_exit_code_reflects_the_signal_even_if_the_command_ignores_it(self):
        goose = self.first()
        for number in signal.SIGTERM, signal.SIGINT:
            process, command = self.begin(goose, self.script(
                "trap '' TERM; echo start $$ >>$BOOK; while :; do sleep 0.02; done"))
            process.send_signal(number)
            self.assertEqual(process.wait(harness.LIMIT), 128 + number)
            self.assertFalse(processes.exists(command))
            words = process.stderr.read()
            self.assertIn(f"signal {int(number)}", words)
            self.assertNotIn("could not be renewed", words)
            self.book.write_text("")

    def test_exit_code_reflects_sigterm_even_if_the_watchdog_kills_the_command(self):
        process, command = self.begin(self.first(), self.script(
            "trap 'echo term >>$BOOK' TERM; echo start $$ >>$BOOK; while :; do sleep 0.02; done"))
        process.send_signal(signal.SIGTERM)
        harness.until("the command has received SIGTERM", lambda: "term" in self.book.read_text())
        process.send_signal(signal.SIGSTOP)
        harness.until("the watchdog has killed the command", lambda: not processes.exists(command))
        process.send_signal(signal.SIGCONT)
        self.assertEqual(process.wait(harness.LIMIT), 128 + signal.SIGTERM)
        self.assertNotIn("could not be renewed", process.stderr.read())

    def test_exits_with_75_on_a_goose_that_is_handing_over(self):
        goose, *_ = self.cluster(3, DUCK_PROMISE=harness.LONG)
        self.assertGreater(self.ask(goose, "/status?hold=50000")["held_for_ms"], 40000)
        with subprocess.Popen([harness.PROGRAM, "handover", "--node", goose.address],
                              env=harness.environment(), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as handover:
            harness.until("the goose stops granting holds",
                          lambda: not self.ask(goose, "/status?hold=9")["held_for_ms"])
            self.assertTrue(goose.is_goose())
            cmd = self.script("echo ran >>$BOOK")
            self.assert_refused(self.only(goose, cmd=cmd), harness.TRY_AGAIN,
                                "might be about to hand over")
            handover.kill()
        self.assertEqual(self.book.read_text(), "")

    def test_renews_its_hold_for_a_command_that_outlasts_one_lease(self):
        goose, *_ = self.cluster(3)
        began = time.monotonic()
        self.assertEqual(self.only(goose, cmd=["sleep", str(harness.PROMISE_S + 2)])[0], 0)
        self.assertGreaterEqual(time.monotonic() - began, harness.PROMISE_S + 2)

    def test_delays_a_handover_until_the_command_finishes(self):
        goose, *_ = self.cluster(3)
        process, _ = self.begin(goose, self.script(
            "echo start $$ >>$BOOK; while [ ! -e $BOOK.end ]; do sleep 0.02; done; exit 6"))
        with subprocess.Popen([harness.PROGRAM, "handover", "--node", goose.address],
                              env=harness.environment(), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as handover:
            time.sleep(0.5)  # Give a premature handover time to happen.
            self.assertTrue(goose.is_goose())
            pathlib.Path(f"{self.book}.end").touch()
            self.assertEqual(process.wait(harness.LIMIT), 6)
            handover.wait(harness.LIMIT)
        harness.until("the original goose is no longer the goose", lambda: not goose.is_goose())

    def test_reports_a_handover_rather_than_a_lost_lease_if_a_cordon_stops_the_command(self):
        goose = self.goose_of(self.cluster(3))
        process, _ = self.begin(goose, self.script("echo start $$ >>$BOOK; exec sleep 1000"))
        self.assertEqual(goose.command("cordon")[0], 0)
        self.assertEqual(process.wait(harness.LIMIT), harness.TRY_AGAIN)
        self.assertIn("is handing over", process.stderr.read())

    def test_kills_its_command_before_another_node_becomes_the_goose(self):
        goose, *ducks = self.cluster(3)
        process, command = self.begin(goose, self.script(
            "trap '' TERM; echo start $$ >>$BOOK; while :; do sleep 0.02; done"))
        os.kill(goose.pid(), signal.SIGKILL)
        self.until_one_goose(ducks)
        self.assertFalse(processes.exists(command))
        self.assertEqual(process.wait(harness.LIMIT), harness.TRY_AGAIN)
        self.assertIn("could not be renewed", process.stderr.read())

    def test_ignores_sigtstp(self):
        """If Ctrl-Z suspended `only`, its command would keep running without a hold."""
        goose = self.first()
        process, _ = self.begin(goose, self.script(
            "echo start $$ >>$BOOK; while [ ! -e $BOOK.end ]; do sleep 0.02; done"))
        process.send_signal(signal.SIGTSTP)
        pathlib.Path(f"{self.book}.end").touch()
        self.assertEqual(process.wait(harness.LIMIT), 0)

    def test_sigkill_also_kills_all_of_the_commands_processes(self):
        goose = self.first()
        for options in [(), ("--contain", "sweep")]:
            process, daemon = self.begin(goose, self.script(
                "setsid sh -c 'echo start $$ >>$0; while :; do sleep 0.02; done' $BOOK & wait"),
                *options)
            process.kill()
            harness.until("the command's daemon has exited",
                          lambda pid=daemon: not processes.exists(pid))
            self.book.write_text("")

    @unittest.skipIf(os.geteuid(), "only root can run a job as another user")
    def test_sigkill_also_kills_a_command_that_has_changed_its_user(self):
        """The kernel clears a process's parent-death signal when the process changes its user."""
        process, job = self.begin(self.first(), self.script(
            'exec 3>>$BOOK; exec setpriv --reuid=65534 --clear-groups sh -c "'
            'echo start \\$\\$ >&3; while :; do sleep 0.02; done"'))
        process.kill()
        harness.until("the command has exited", lambda: not processes.exists(job))

    def test_command_is_killed_before_the_hold_expires_if_its_wrapper_is_frozen(self):
        first, *rest = self.cluster(3)
        process, command = self.begin(first, self.script(
            "trap '' TERM; echo start $$ >>$BOOK; while :; do sleep 0.02; done"))
        process.send_signal(signal.SIGSTOP)
        harness.until("`handover` succeeds", lambda: first.command("handover")[0] == 0)
        self.until_one_goose(rest)
        self.assertFalse(processes.exists(command))
        process.send_signal(signal.SIGCONT)
        self.assertEqual(process.wait(harness.LIMIT), harness.TRY_AGAIN)
        self.assertIn("could not be renewed", process.stderr.read())


class Hold(OnlyTest):
    """A fake node grants holds of 1.9 s. The command logs timestamps for as long as it runs."""

    def end_after(self, held):
        """Runs `only` until it loses the hold. Returns the times of its requests, and the command's
        last timestamp.
        """
        asked = []

        status = fake_node.STATUS | {"mode": "goose", "token": 1001, "promise_ms": 2000,
                                     "goose": {"id": fake_node.STATUS["id"]}}

        def answer(_, path, __):
            if path != "/hold":
                return status
            asked.append(time.time())
            return status | {"held_for_ms": 1900} | held(len(asked))
        node = fake_node.start(self, answer)
        process, _ = self.begin(node, self.script(
            "echo start $$ >>$BOOK; for i in $(seq 60); do date +%s.%N >>$BOOK; sleep 0.05; done"))
        self.assertEqual(process.wait(harness.LIMIT), harness.TRY_AGAIN)
        self.assertIn("could not be renewed", process.stderr.read())
        return asked, float(self.book.read_text().split()[-1])

    def test_is_measured_from_the_request_and_not_the_response(self):
        def held(number):
            if number == 2:
                time.sleep(0.9)
            return {"held_for_ms": 1900 if number < 3 else 0}
        asked, last = self.end_after(held)
        self.assertLess(last, asked[1] + 1.9)

    def test_is_lost_when_the_token_changes_even_on_the_same_machine(self):
        asked, last = self.end_after(lambda number: {"token": 1001 if number < 2 else 1002})
        self.assertLess(last, asked[0] + 1.9)

    def test_ends_early_only_if_another_machine_has_a_later_token_in_the_same_cluster(self):
        """This happens after a VM has been paused, because its clock stops too."""
        here = fake_node.status_of("", 1001, 1) | {
            "mode": "goose", "cluster_id": "1" * 16, "promise_ms": 2000, "held_for_ms": 600_000}
        there = here | fake_node.status_of("", 1002, 2) | {"held_for_ms": 0}
        responses = [here, here, there | {"token": 1000}, there | {"cluster_id": "2" * 16},
                     here | {"token": 1002}, there | {"goose": None}, there]
        node = fake_node.start(self, lambda *_: responses.pop(0) if responses else there)
        self.assert_refused(self.only(node, cmd=["sleep", "15"]), harness.TRY_AGAIN,
                            "another machine has already taken over")
        self.assertEqual(responses, [],
                         "expected `only` to keep its hold until the fake node's last response")


if __name__ == "__main__":
    harness.main()
