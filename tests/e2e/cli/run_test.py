"""`duckduckgoose run` with real processes: the environment of CMD, and its end."""

import os
import pathlib
import signal
import subprocess

from tests.support import harness, processes
from tests.support.processes import alive, kill
from tests.support.run_fixture import RunTest


class Command(RunTest):
    def test_gets_its_words_unchanged(self):
        self.run_one(cmd=self.script('for i in "$0" "$@"; do echo "word [$i]" >>$BOOK; done; '
                                     'echo "end" >>$BOOK; sleep 100')
                     + ["[a,b]", "", "--", "-x", "a b", "$HOME"])
        self.until_line("end")
        self.assertEqual([x for x in self.lines() if x.startswith("word")],
                         ["word [[a,b]]", "word []", "word [--]", "word [-x]", "word [a b]",
                          "word [$HOME]"])

    def test_gets_the_variables_of_the_node_but_no_secret(self):
        secret = pathlib.Path(self.folder, "secret")
        self.assertEqual(harness.call("secret", secret)[0], 0)
        node = self.run_one(cmd=self.script("env >$BOOK.env; mv $BOOK.env $BOOK; sleep 100"),
                            DUCK_CLUSTER="pond", DUCK_SECRET_FILE=secret,
                            NOTIFY_SOCKET="/nowhere", MINE="x")
        self.until_line("DUCK_TOKEN")
        told = dict(line.split("=", 1) for line in self.lines() if "=" in line)
        status = node.status()
        self.assertEqual(told["DUCK_TOKEN"], str(status["token"]))
        self.assertEqual(told["DUCK_TERM"], str(status["term"]))
        self.assertEqual(told["DUCK_ID"], status["id"])
        self.assertEqual(told["DUCK_CLUSTER"], "pond")
        self.assertEqual(told["DUCK_CAUSE"], status["cause"])
        self.assertEqual(told["MINE"], "x")
        self.assertEqual(len(told["DUCK_RUN_ID"]), 16)
        self.assertNotIn("DUCK_SECRET_FILE", told)
        self.assertNotIn("NOTIFY_SOCKET", told)

    def test_has_an_empty_input_and_the_output_of_the_node(self):
        node = self.run_one("--on-exit", "stop", cmd=self.script(
            "readlink /proc/self/fd/0; cat; echo out; echo err >&2"))
        self.assertEqual(node.wait(), 0, node.words())
        self.assertEqual([line for line in node.words().splitlines()
                          if line in ("/dev/null", "out", "err")], ["/dev/null", "out", "err"])

    def test_is_the_only_one_to_write_to_standard_output(self):
        code, out, log = harness.call("run", "--once", "--port", "0", "--data",
                                      pathlib.Path(self.folder, "data"), "--", "echo", "result")
        self.assertEqual((code, out), (0, "result\n"))
        self.assertRegex(log, "process containment for .*: (cgroup|pid1|sweep)\\b")
        self.assertIn("once = yes (--once)", log)

    def test_starts_with_default_signal_handling(self):
        node = self.run_one("--on-exit", "stop", cmd=["grep", "Sig[BI]", "/proc/self/status"])
        node.wait()
        self.assert_says(node, "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n")

    def test_gets_the_signals_that_are_passed_on(self):
        for level in ("cgroup", "sweep", "pidns"):
            with self.subTest(level):
                self.need(level)
                self.book.write_text("")
                node = self.run_one("--contain", level, cmd=self.script("""
                    for i in HUP QUIT USR1 USR2 WINCH; do trap "echo got $i >>$BOOK" $i; done
                    echo ready >>$BOOK; while :; do sleep 0.02; done"""))
                self.until_line("ready")
                for name in ["HUP", "QUIT", "USR1", "USR2", "WINCH"]:
                    node.signal(getattr(signal, f"SIG{name}"))
                    self.until_line(f"got {name}")
                self.assertTrue(node.is_goose())
                self.end_all()

    def test_of_a_shell_lets_its_programs_finish(self):
        worker = ('trap "sleep 0.3; echo finished >>$BOOK; exit" TERM; echo ready >>$BOOK; '
                  "while :; do sleep 0.02; done")
        for level in ("cgroup", "sweep", "pidns"):
            with self.subTest(level):
                self.need(level)
                self.book.write_text("")
                node = self.run_one("--contain", level, cmd=self.script(
                    f"export BOOK; sh -c '{worker}'; echo never >>$BOOK"))
                self.until_line("ready")
                node.signal(signal.SIGTERM)
                self.assertEqual(node.wait(), 0, node.words())
                self.assertEqual(self.lines(), ["ready", "finished"])

    def test_runs_on_the_goose_only(self):
        nodes = self.cluster_of_three()
        self.started()
        self.assertEqual(sum(line.startswith("start") for line in self.lines()), 1)
        self.assertIn(f"start {nodes[0].status()['token']} ", self.book.read_text())

    def test_is_missed_on_a_node_that_has_none(self):
        goose = self.run_one()
        harness.until("the first node is the goose", goose.is_goose)
        duck = self.joined(goose)
        self.assert_says(goose, f"connected to {duck.address}, which is running without a command")
        self.assert_says(duck, "this node is running without a command")
        half = self.joined(goose, DUCK_ON_GOOSE="true")  # Somebody forgot the command.
        harness.until("the goose warns that the node with only a hook has no command", lambda: any(
               "level=warn" in line
               and f"{half.address}, which is running without a command" in line
               for line in goose.words().splitlines()))

    def test_is_missed_if_only_a_duck_has_it(self):
        goose = self.first(DUCK_PROMISE=harness.SHORT_PROMISE)
        self.run_one(DUCK_JOIN=goose.address, DUCK_OBSERVER="yes")
        self.assert_says(goose, "the workload is not running: this node is the goose but was "
                                "started without a command")

    def test_is_started_again_when_it_ends(self):
        self.run_one(cmd=self.script("echo run >>$BOOK"))
        harness.until("the command has run twice", lambda: self.lines().count("run") >= 2)

    def test_that_goes_to_the_background_is_explained(self):
        for level in ("cgroup", "sweep", "pidns"):
            with self.subTest(level):
                self.need(level)
                node = self.run_one("--contain", level, cmd=self.script("setsid sleep 1000 &"))
                self.assert_says(node, "the command forked into the background, so its remaining "
                                 "processes were killed; keep it in the foreground")
                self.book.write_text("")
                node = self.run_one("--contain", level, "--health", "sleep 1000 &",
                                    cmd=self.script("sleep 1; echo run >>$BOOK"))
                self.assert_says(node, "killed a process left behind by the health check; make "
                                 "the check wait for every process that it starts")
                harness.until("the command has run twice", lambda: self.lines().count("run") >= 2)
                self.assertNotIn("background", node.words())
                self.end_all()

    def test_that_cannot_be_run_is_refused(self):
        readable = pathlib.Path(self.folder, "readable")
        readable.touch()
        of_windows = pathlib.Path(self.folder, "of-windows")
        of_windows.write_bytes(b"#!/bin/sh\r\nexit\r\n")
        of_windows.chmod(0o755)
        for words, code, *parts in [
                (["no-such-program"], 127, "no-such-program", "PATH"),
                ([self.folder + "/none"], 127, "none"),
                ([readable], 126, "readable", "not executable"),
                ([of_windows], 127, "Windows line endings", f"sed -i 's/\\r$//' {of_windows}"),
                ([self.folder], 126, self.folder, "is a directory"),
                ([""], 127, '""')]:
            self.assert_refused(harness.call("run", "--", *words), code, *parts)

    def test_must_be_given(self):
        self.assert_refused(harness.call("run"), harness.USAGE, "run -- CMD")
        self.assert_refused(harness.call("run", "--"), harness.USAGE, "run -- CMD")
        self.assert_refused(harness.call("run", "true"), harness.USAGE, "true")
        for options, part in [(["--no-keeper"], "--no-keeper"), (["--on-exit", "dance"], "dance"),
                              (["--contain", "x"], "pidns"), (["--grace", "5"], "5")]:
            self.assert_refused(harness.call("run", *options, "--", "true"), harness.USAGE, part)

    def test_is_killed_without_earlier_children_of_its_keeper(self):
        """Processes that the keeper had started before it became the keeper are not killed."""
        side = pathlib.Path(self.folder, "side")
        with subprocess.Popen(
                ["sh", "-c", f'sleep 1000 & echo $! >{side}; exec "$@"', "sh", harness.PROGRAM,
                 "run", "--port", "0", "--data", pathlib.Path(self.folder, "data"), "--once",
                 "--", "true"],
                env=harness.environment(), stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL) as process:
            self.assertEqual(process.wait(harness.LIMIT), 0)
        self.assertTrue(alive(side.read_text()))
        os.kill(int(side.read_text()), signal.SIGKILL)

    def test_of_a_shell_is_dead_with_all_its_programs_when_the_lease_ends(self):
        """They ignore SIGTERM, and are not all children of one process."""
        master = pathlib.Path(self.folder, "master")
        worker = 'echo $$ >>$BOOK; while :; do sleep 0.02; done'
        master.write_text(f"trap '' TERM\nsh -c '{worker}' &\nsh -c '{worker}'\n")
        for level in ("cgroup", "sweep"):
            with self.subTest(level):
                self.need(level)
                self.book.write_text("")
                goose, *rest = self.cluster_of_three("--contain", level, cmd=self.script(
                    f"export BOOK; sh {master}; echo never"))
                harness.until("exactly two workers have logged their PIDs",
                              lambda: len(self.lines()) == 2)
                for node in rest:
                    node.kill()
                harness.until("the remaining node is no longer the goose",
                              lambda: not goose.is_goose())
                self.assertEqual([it for it in self.lines() if alive(it)], [])
                self.end_all()

    def test_must_end_before_the_lease(self):
        node = self.run_one("--grace", "5s")
        self.assert_ends(node, harness.CONFIGURATION,
                         "--grace 5s requires an election timeout (promise) of at least 10s")
        fine = self.run_one("--grace", "5s", DUCK_PROMISE="10s")
        self.started()
        fine.signal(signal.SIGTERM)
        self.assertEqual(fine.wait(), 0)

    def test_must_end_sooner_after_the_promise_was_shortened(self):
        words = ["--grace", "5s"]
        node = self.run_one(*words, DUCK_PROMISE="10s")
        self.started()
        self.assertNotIn("--grace 5s is more", node.words())
        for promise, grace in ("2s", "1s"), ("3s", "1500ms"), ("20s", None), ("2s", ""):
            self.assertEqual(node.command("set", "promise", promise)[0], 0)
            if grace:
                self.assert_says(node, "--grace 5s is more than half the election timeout "
                                 f"(promise) of {promise}; using {grace} instead", times=1)
        self.assert_says(node, "--grace 5s is more", times=3)
        node.signal(signal.SIGTERM)
        self.assertEqual(node.wait(), 0, node.words())
        node.log.unlink()
        node.start("run", *words, "--", *self.stays())
        self.started(2)
        self.assert_says(node, "--grace 5s is more", times=1)

    def test_must_end_sooner_in_a_cluster_with_a_shorter_promise(self):
        first = self.first()
        second = self.run_one("--grace", "5s", DUCK_JOIN=first.address)
        self.until_one_goose([first, second])
        self.assert_says(second, "--grace 5s is more than half the election timeout "
                         f"(promise) of {harness.PROMISE}; using 2s instead", times=1)

    def test_is_restarted_after_longer_and_longer_pauses_on_a_lone_node(self):
        self.run_one("--on-exit", "handover", cmd=self.script("date +%s.%N >>$BOOK; exit 1"))
        harness.until("the command has run three times", lambda: len(self.lines()) >= 3)
        _, second, third = map(float, self.lines()[:3])
        self.assertGreater(third - second, 1.9)


class End(RunTest):
    def test_is_requested_by_sigterm_and_awaited(self):
        first, *_ = self.cluster_of_three(
            "--on-goose", self.hook('echo "on-goose $DUCK_TOKEN" >>$BOOK'),
            "--on-duck", self.as_former_goose('echo "on-duck $DUCK_TOKEN $DUCK_CAUSE" >>$BOOK'),
            cmd=self.stays('trap "sleep 0.3; echo cleaned up >>$BOOK; exit" TERM'))
        token = first.status()["token"]
        command, daemon = self.started()
        first.signal(signal.SIGTERM)
        self.assertEqual(first.wait(), 0, first.words())
        self.assertFalse(alive(command) or alive(daemon))
        self.started(2)
        kinds = [" ".join(line.split()[:2]) for line in self.lines() if "daemon" not in line]
        new = kinds[-1].split()[1]
        self.assertEqual(kinds, [f"on-goose {token}", f"start {token}", "cleaned up",
                                 f"on-duck {token}", f"on-goose {new}", f"start {new}"])
        self.assertIn(f"{first.address} was stopped by its operator\n", self.book.read_text())

    def test_comes_by_sigkill_after_the_stop_timeout(self):
        first, *_ = self.cluster_of_three("--stop-timeout", "500ms", cmd=self.stays("trap '' TERM"))
        command, daemon = self.started()
        first.signal(signal.SIGTERM)
        self.assertEqual(first.wait(), 0, first.words())
        self.assertFalse(alive(command) or alive(daemon))

    def test_comes_at_once_on_a_second_signal(self):
        node = self.run_one(cmd=self.stays("trap '' TERM"))
        command, daemon = self.started()
        node.signal(signal.SIGINT)
        harness.until("the node reports that it is draining",
                      lambda: node.status() and node.status()["draining"])
        node.signal(signal.SIGINT)
        self.assertEqual(node.wait(), 130)
        self.assertFalse(alive(command) or alive(daemon))

    def test_by_the_terminal_goes_through_the_keeper(self):
        """Ctrl-Z stops nothing, and Ctrl-C ends everything in order."""
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        data = pathlib.Path(self.folder, "data")
        words = [harness.PROGRAM, "run", "--port", str(harness.free_port()), "--data", str(data),
                 "--",
                 *self.script("trap 'echo ended by TERM >>$BOOK; exit' TERM\n"
                              "trap 'echo interrupted >>$BOOK; exit' INT\n"
                              "echo ready >>$BOOK; while :; do sleep 0.02; done")]
        # A shell with job control. Only then can the terminal stop a process.
        shell = ["setsid", "--ctty", "bash", "-mc", '"$@"; exit $?', "-"]
        with subprocess.Popen([*shell, *words], env=harness.environment(), stdin=theirs,
                              stdout=theirs, stderr=theirs) as process:
            os.close(theirs)
            self.addCleanup(process.kill)
            self.until_line("ready")
            self.addCleanup(kill, processes.children(process.pid)[0])
            os.write(ours, b"\x1a")
            os.write(ours, b"\x03")
            self.assertEqual(process.wait(harness.LIMIT), 0)
        self.assertEqual(self.lines(), ["ready", "ended by TERM"])

    def test_gives_the_node_its_exit_code(self):
        for text, code in [("exit 3", 3), ("kill -KILL $$", 137), ("exit 0", 0)]:
            for way in (["--on-exit", "stop"], ["--once"]):
                node = self.run_one(*way, cmd=["sh", "-c", text])
                self.assertEqual(node.wait(), code, node.words())

    def test_hands_over_with_on_exit_handover(self):
        first, *rest = self.cluster_of_three("--on-exit", "handover", cmd=self.script(
            'echo "start $DUCK_ID $$" >>$BOOK; while [ ! -e $BOOK.end ]; do sleep 0.02; done'))
        self.until_line("start")
        pathlib.Path(f"{self.book}.end").touch()
        harness.until("a second node has started the command",
                      lambda: len({x.split()[1] for x in self.lines()}) > 1)

    def test_hands_over_with_once(self):
        def finish(node):
            pathlib.Path(f"{self.book}.{node.status()['id']}").touch()
            self.assertEqual(node.wait(), 4, node.words())

        # The last node runs alone, within the promises that it got before.
        first, *rest = self.cluster_of_three("--once", DUCK_PROMISE=harness.LONG, cmd=self.script(
            'echo "run $DUCK_ID" >>$BOOK; until [ -e $BOOK.$DUCK_ID ]; do sleep 0.02; done\n'
            'exit 4'))
        finish(first)
        harness.until("another node logs that the first one finished and handed over", lambda: any(
            f"{first.address} finished its command and handed over" in it.words() for it in rest))
        # A goose hands over only to a node that has answered it, so wait for the last one's answer.
        second = harness.until("a remaining node is the goose and has a quorum", lambda: next(
            (it for it in rest if it.is_goose() and it.status(query="?confirm=quorum")), None))
        rest.remove(second)
        finish(second)
        finish(rest[0])
        self.assertEqual(len(set(self.lines())), 3)

    def test_by_the_keeper_gives_75_with_once(self):
        first, *_ = self.cluster_of_three("--once")
        command, _ = self.started()
        self.assertIn(first.command("handover")[0], (0, harness.TRY_AGAIN),
                      "expected the handover to be finished (0) or still in progress (75)")
        self.assertEqual(first.wait(), harness.TRY_AGAIN, first.words())
        self.assertFalse(alive(command))

    def test_before_the_command_ran_gives_75_with_once(self):
        first, *rest = self.cluster_of_three("--once")
        rest[0].signal(signal.SIGTERM)
        self.assertEqual(rest[0].wait(), harness.TRY_AGAIN,
                         "expected exit code 75, because the command never ran on this duck")

    def test_by_failure_on_all_nodes_leaves_one_that_tries_again(self):
        nodes = self.cluster_of_three("--on-exit", "handover", cmd=self.script(
            'while [ ! -e $BOOK.fail ]; do sleep 0.02; done; exit 1'))
        pathlib.Path(f"{self.book}.fail").touch()

        def is_last(node):
            others = (it.words() for it in nodes if it is not node)
            return ("so this node is retrying" in node.words()
                    and all("this node will remain a duck for 1 min" in it for it in others))
        last = harness.until("one node logs that it is retrying, and the others that they "
                             "will remain ducks",
                             lambda: next(filter(is_last, nodes), None))
        self.assertTrue(last.is_goose())
        status = last.status()
        self.assertFalse(status["healthy"])
        self.assertIn("cannot run the workload because its command failed, but no other node",
                      status["cause"])
        code, out, err = last.command("handover")
        self.assertEqual(code, 1, out)
        self.assertRegex(err, "no eligible voter is reachable.* had a failure")
        self.assertTrue(last.is_goose(), "expected the goose to stay the goose if `handover` fails")

    # Not even root can kill this process here, because it belongs to another user.
    UNDYING = "setpriv --reuid 65534 sleep 1000"

    def powerless(self, *cmd, options=()):
        """A node that may only kill processes of its own user. It runs CMD."""
        node = self.node()
        node.wrapper = ["setpriv", "--bounding-set", "-kill", "--inh-caps", "-kill"]
        tried = subprocess.run([*node.wrapper, *self.UNDYING.split()[:-2], "true"],
                               capture_output=True, text=True)
        if tried.returncode != 0:
            self.skipTest(f"cannot become another user: {tried.stderr}")
        node.start("run", "--contain", "sweep", "--stop-timeout", "100ms", *options, "--", *cmd)
        return node

    def test_health_check_that_cannot_be_killed_has_failed(self):
        node = self.powerless("sleep", "1000", options=("--health", f"exec {self.UNDYING}"))

        def is_undying(pid):
            return os.stat(f"/proc/{pid}").st_uid == 65534
        check = harness.until("the health check is running as user 65534", lambda: next(
            filter(is_undying, processes.children(node.process.pid)), None))
        self.addCleanup(kill, check)
        self.addCleanup(kill, node.pid())  # This runs first, or the node would start another check.
        self.assert_says(node, "the health check timed out and cannot be killed")
        self.assertFalse(node.status()["healthy"])

    def test_that_never_comes_is_reported(self):
        node = self.powerless(*self.UNDYING.split())
        command = harness.until("the command (`sleep`) is running",
                                lambda: processes.child_named(node.process.pid, "sleep"))
        self.addCleanup(kill, command)
        node.signal(signal.SIGTERM)
        harness.until("the node reports an unkillable process (cause_code `undying`)",
                      lambda: self.code_of(node) == "undying")
        self.assertTrue(node.is_goose(),
                        "expected the node to stay the goose, because its command is still running")
        os.kill(command, signal.SIGKILL)
        self.assertEqual(node.wait(), 0, node.words())

    def test_leaves_a_process_that_survives_sigkill(self):
        node = self.powerless(*self.script(
            "[ ! -e $BOOK.end ] || exit\n"  # A restart must not leave a second process behind.
            f"{self.UNDYING} & echo left $! >>$BOOK\n"
            "while [ ! -e $BOOK.end ]; do sleep 0.02; done"))
        left = int(self.until_line("left").split()[1])
        self.addCleanup(kill, left)
        harness.until("the command's background process belongs to another user",
                      lambda: os.stat(f"/proc/{left}").st_uid != os.getuid())
        pathlib.Path(f"{self.book}.end").touch()
        harness.until("the node reports an unkillable process (cause_code `undying`)",
                      lambda: self.code_of(node) == "undying")
        self.assertFalse(node.status()["healthy"])
        os.kill(left, signal.SIGKILL)
        harness.until("the node no longer reports an unkillable process (cause_code `undying`)",
                      lambda: self.code_of(node) != "undying")

    def test_three_times_too_soon_makes_another_node_the_goose(self):
        first, *rest = self.cluster_of_three(cmd=self.script(
            'echo "run $DUCK_ID" >>$BOOK; [ -e $BOOK.fail ] || sleep 100; exit 1'))
        bad = first.status()["id"]
        self.until_line("run")
        command = self.child_of(first)
        harness.until("the command has started its `sleep`",
                      lambda: processes.child_named(command, "sleep"))
        pathlib.Path(f"{self.book}.fail").touch()
        os.kill(command, signal.SIGKILL)
        harness.until("the first node is no longer the goose", lambda: not first.is_goose())
        new = self.until_one_goose([first, *rest])
        self.assertEqual(new.status()["cause_code"], "command_failed")
        self.assertEqual(self.lines().count(f"run {bad}"), 3)

    def child_of(self, node):
        """The process of CMD: the child of the keeper that is not the node."""
        return next(it for it in processes.children(node.process.pid) if it != node.pid())


class Leave(RunTest):
    def test_waits_for_a_slow_command(self):
        first, *rest = self.cluster_of_three("--stop-timeout", "6s", cmd=self.stays("trap '' TERM"),
                                             DUCK_LEAVE_ON_STOP=1)
        self.started()
        first.signal(signal.SIGTERM)
        self.assertEqual(first.wait(), 0, first.words())
        self.assert_says(first, "left the cluster")
        self.until_voters(rest, 1)


if __name__ == "__main__":
    harness.main()
