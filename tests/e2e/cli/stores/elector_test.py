"""`duckduckgoose run --elector` on two machines with a file-backed store. At most one command runs,
whatever happens to the runners or the store.
"""

import pathlib
import signal
import sys
import time

from tests.support import fake_store, harness, processes
from tests.support.processes import alive, kill
from tests.support.run_fixture import NO_OTHER, RunTest, Starts
from tests.support.runner_fixture import Runner

# Long enough that a test of an immediate takeover cannot pass by waiting for the lease to expire.
LEASE = 60
SHORT = 5
HANDOVER_TIMEOUT = 15  # The default of `handover --timeout`.


class ElectorTest(RunTest):
    def setUp(self):
        super().setUp()
        self.store = fake_store.FakeStore(self.folder)

    def tearDown(self):
        super().tearDown()
        Starts(self.book).assert_no_violations()  # Each test has waited for its starts.

    def run_one(self, lease=LEASE, runner=None, options=()):
        if runner is None:
            runner = self.node(Runner)  # Its port only names its files.
        return runner.start_as(
            [harness.PROGRAM, "run", "--elector", self.store.elector, "--name", "mail", "--lease",
             f"{lease}s", *options, "--", *self.stays(NO_OTHER)], DUCK_DATA=runner.data)

    def two(self, lease=LEASE, options=()):
        """Starts an active runner and a spare. `options` applies only to the active runner."""
        first = self.run_one(lease, options=options)
        pids = self.started()
        second = self.run_one(lease)
        self.assert_says(second, "waiting as a spare for mail, which is on")
        return first, second, pids

    def test_first_start_on_an_empty_store_waits_for_one_lease_period(self):
        self.store.record = ""
        began = time.monotonic()
        runner = self.run_one(SHORT)
        self.started()
        self.assertGreater(time.monotonic() - began, SHORT * 0.9)
        self.assertIn("in case another machine is still running the service", runner.words())

    def test_service_moves_immediately_when_its_runner_stops_or_dies(self):
        first, second, pids = self.two()
        first.signal(signal.SIGTERM)
        self.started(2)
        self.assertFalse(any(map(alive, pids)))
        self.assertEqual(first.wait(), 0, first.words())
        self.run_one(runner=first)
        pids = self.started(2)
        self.assert_says(first, "waiting as a spare for mail, which is on")
        kill(second.pid())
        self.started(3)
        self.assertFalse(any(map(alive, pids)))
        self.assertEqual(second.wait(), 128 + signal.SIGKILL)

    def test_service_moves_after_the_lease_expires_when_its_machine_dies(self):
        first, _, _ = self.two(SHORT)
        first.crash()
        self.started(2)

    def test_restarted_runner_reclaims_its_own_lease_record(self):
        runner = self.run_one()
        pids = self.started()
        runner.kill()
        self.run_one(runner=runner)
        self.started(2)
        self.assertFalse(any(map(alive, pids)))

    def test_restarted_runner_keeps_the_lease_record_until_its_on_duck_hook_finishes(self):
        first, _, _ = self.two()
        first.kill()
        self.run_one(runner=first, options=["--on-duck", self.hook("sleep 2; echo undone >>$BOOK")])
        self.started(2)
        self.assertEqual([it.split()[0] for it in self.lines() if not it.startswith("daemon")],
                         ["start", "undone", "start"])

    def test_lets_the_lease_expire_if_the_on_duck_hook_fails(self):
        """A change event from the store must not make the runner renew the abandoned lease."""
        hook = self.hook("! grep -q start $BOOK")
        first, _, (command, _) = self.two(SHORT, ["--on-exit", "handover", "--on-duck", hook])
        kill(command)
        self.assert_says(first, "on-duck hook failed")

        def has_moved():
            self.store.report_change()
            time.sleep(0.2)
            return sum(it.startswith("start ") for it in self.lines()) == 2
        harness.until("the command has started a second time", has_moved)

    def test_handover_fails_if_the_on_duck_hook_fails(self):
        self.two(SHORT, ["--on-duck", self.hook("! grep -q start $BOOK")])
        answer = harness.call("handover", "--elector", self.store.elector, "--name", "mail")
        self.assert_refused(answer, 1, "has not confirmed that it stopped the service",
                            "if its on-duck hook failed")
        self.started(2)

    def test_handover_writes_to_the_record_of_a_dead_holder_only_with_a_timeout(self):
        self.store.record = record = "holder=dead.1,token=7,wait_ms=5000,nonce=0000000000000001"
        handover = "handover", "--elector", self.store.elector, "--name", "mail"
        self.assert_refused(harness.call(*handover), harness.TRY_AGAIN,
                            "dead is not renewing its lease", "when the lease expires")
        self.assertEqual(self.store.record, record)
        self.assert_refused(harness.call(*handover, "--timeout", "3s"), harness.TRY_AGAIN,
                            "did not finish")
        self.assertIn("asks=any", self.store.record)

    def test_handover_does_not_count_the_wait_for_a_renewal_against_its_timeout(self):
        renewal = "holder=slow.1,token=7,wait_ms=600000,nonce={:016x}".format
        self.store.record, reads = renewal(1), []
        self.store.take_time = lambda: reads.append(time.monotonic())
        handover = self.node(Runner).start_as(
            [harness.PROGRAM, "handover", "--elector", self.store.elector, "--name", "mail"])
        harness.until("`handover` has been reading the record for longer than its timeout",
                      lambda: reads and reads[-1] > reads[0] + HANDOVER_TIMEOUT)
        self.store.record = renewal(2)
        harness.until("`handover` has made its request or given up",
                      lambda: "asks=any" in self.store.record or not handover.runs())
        self.store.record = fake_store.held_record("spare", 8)
        self.assert_ends(handover, 0, "mail is on spare")

    def test_keeper_releases_a_dead_runners_lease_once_the_store_is_back(self):
        first, _, _ = self.two(2 * LEASE)
        self.store.is_away = True
        kill(first.pid())
        harness.until("the keeper logs that it failed to read from the store", lambda: any(
            "event=keeper" in it and "failed to read" in it for it in first.words().splitlines()))
        self.store.is_away = False
        self.started(2)

    def test_warns_if_the_store_drops_every_write(self):
        self.store.drops_writes = True
        runner = self.run_one(SHORT)
        self.assert_says(runner, "is not saving this runner's updates to the lease record, even "
                                 "though no other machine")
        self.assertRegex(runner.words(), "level=warn.*duckduckgoose try-elector script:")
        self.store.drops_writes = False
        self.started()
        self.assert_says(runner, 'mail is on this machine"')

    def test_command_survives_a_short_store_outage_but_stops_during_a_long_one(self):
        lease = 3 * SHORT
        _, _, pids = self.two(lease)
        self.store.is_away = True
        time.sleep(lease / 5)
        self.store.is_away = False
        time.sleep(lease)
        self.assertTrue(all(map(alive, pids)))
        self.store.is_away = True
        harness.until("the command and its daemon are dead", lambda: not any(map(alive, pids)))
        self.assertEqual(len([it for it in self.lines() if it.startswith("start ")]), 1)
        self.store.is_away = False
        self.started(2)

    def test_lease_is_still_renewed_after_a_stop_signal_to_the_helpers(self):
        runner = self.run_one(10)
        self.started()
        helpers = [it for it in processes.descendants(runner.process.pid)
                   if processes.words_of(f"/proc/{it}/cmdline")[:1] == ["ddg-elector"]]
        self.assertEqual(len(helpers), 2)
        for number in signal.SIGTERM, signal.SIGINT:
            for helper in helpers:
                processes.send(helper, number)
        for _ in range(2):  # The first write might have been under way already.
            harness.until("the lease has been renewed",
                          lambda before=self.store.record: self.store.record != before)
        self.assertTrue(all(map(alive, helpers)))
        self.assertEqual(runner.stop(), 0, runner.words())
        harness.until("the helpers have exited", lambda: not any(map(alive, helpers)))

    def test_store_script_starts_without_blocked_signals(self):
        script = pathlib.Path(self.folder, "mask.sh")
        script.write_text(f"#!{sys.executable}\nimport signal, sys\n"
                          "sys.exit(f'blocked: {signal.pthread_sigmask(signal.SIG_BLOCK, [])}')\n")
        script.chmod(0o755)
        _, _, err = harness.call("status", "--elector", f"script:{script}", "--name", "mail")
        self.assertIn("blocked: set()", err)

    def test_database_url_is_refused_without_showing_its_password(self):
        url = "postgres://app:open$esame@db:5432/app"
        for words in (["run", "--elector", url, "--name", "mail", "--", "true"],
                      ["status", "--elector", url, "--name", "mail"], ["try-elector", url]):
            with self.subTest(words[0]):
                code, _, err = harness.call(*words)
                self.assertEqual(code, harness.USAGE, err)
                self.assertRegex(err, '"postgres://...".*electors/postgresql.sh')
                self.assertNotIn("esame", err)

    def test_no_error_or_log_shows_the_password_of_a_connection_string(self):
        for text in ("postgres://app:sesame@db/app", "app:sesame@tcp(db)/app", "app/sesame@db",
                     "Server=db;Password=sesame", "script:postgres://app:sesame@db/app"):
            with self.subTest(text):
                for words in (["run", "--elector", text, "--name", "mail", "--", "true"],
                              ["status", "--elector", text, "--name", "mail"],
                              ["try-elector", text], ["status", text]):
                    code, out, err = harness.call(*words)
                    self.assertNotEqual(code, 0)
                    self.assertNotIn("sesame", out + err)
                node = self.node().start(DUCK_ELECTOR=text)
                self.assert_says(node, "elector = ")
                self.assertNotIn("sesame", node.words())

    def test_script_path_can_begin_with_several_slashes(self):
        elector = self.store.elector.replace("script:", "script://")
        code, out, err = harness.call("status", "--elector", elector, "--name", "mail")
        self.assertEqual(code, harness.TRY_AGAIN, err)
        self.assertIn("mail is down", out + err)

    def test_refuses_invalid_or_conflicting_options(self):
        script = self.store.elector
        plain = pathlib.Path(self.folder, "plain")
        plain.touch()
        for code, words, what in [
                (harness.USAGE, ["--elector", script], "--name"),
                (harness.USAGE, ["--elector", "etcd:mail", "--name", "mail"], "script:FILE"),
                (harness.USAGE, ["--elector", "kubernetes:Mail"], "kubernetes:NAMESPACE/LEASE"),
                (harness.USAGE, ["--elector", "kubernetes:a/mail", "--name", "web"],
                 "named after the Lease"),
                (harness.USAGE, ["--elector", script, "--name", "mail", "--join", "b:4001"],
                 "does not use nodes"),
                (harness.USAGE, ["--elector", script, "--name", "mail", "--priority", "7"],
                 "does not use nodes"),
                (harness.USAGE, ["--elector", script, "--name", "mail", "--lease", "1s"],
                 "between 5s and 10m"),
                (harness.USAGE, ["--name", "mail", "--lease", "9s"], "--elector"),
                (127, ["--elector", f"{script}x", "--name", "mail"], "store.shx"),
                (126, ["--elector", f"script:{plain}", "--name", "mail"], "plain")]:
            with self.subTest(words):
                done = harness.call("run", *words, "--", "true")
                self.assertEqual((done[0], done[1]), (code, ""), done[2])
                self.assertIn(what, done[2])


if __name__ == "__main__":
    harness.main()
