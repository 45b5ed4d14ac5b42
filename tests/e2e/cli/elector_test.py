"""`duckduckgoose run --elector` on two machines with a store in a file: one command lives, whatever
happens to the runners and to the store.
"""

import pathlib
import signal
import time

from tests.support import fake_store, harness
from tests.support.processes import alive, kill
from tests.support.run_fixture import RunTest
from tests.support.runner_fixture import Runner

# Where a machine must take over at once, nothing can succeed by waiting for the end of the lease.
LEASE = 60
SHORT = 5


class ElectorTest(RunTest):
    def setUp(self):
        super().setUp()
        self.store = fake_store.FakeStore(self.folder)

    def tearDown(self):
        super().tearDown()
        tokens = [int(line.split()[1]) for line in self.lines() if line.startswith("start ")]
        self.assertEqual(tokens, sorted(tokens))

    def run_one(self, lease=LEASE, runner=None, options=()):
        if runner is None:
            runner = Runner(self.folder, harness.free_port())  # the port only names its files
            self.nodes.append(runner)
        return runner.start_as(
            [harness.PROGRAM, "run", "--elector", self.store.elector, "--name", "mail", "--lease",
             f"{lease}s", *options, "--", *self.stays()], DUCK_DATA=runner.data)

    def two(self, lease=LEASE, options=()):
        """`options`: for the first runner, which has the record."""
        first = self.run_one(lease, options=options)
        pids = self.started()
        second = self.run_one(lease)
        self.assert_says(second, "waiting as a spare for mail, which is on")
        return first, second, pids

    def test_first_start_ever_takes_one_wait(self):
        self.store.record = ""
        began = time.monotonic()
        runner = self.run_one(SHORT)
        self.started()
        self.assertGreater(time.monotonic() - began, SHORT * 0.9)
        self.assertIn("in case another machine is still running the service", runner.words())

    def test_moves_at_once_when_its_runner_stops_or_dies(self):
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

    def test_moves_after_one_wait_when_the_machine_dies(self):
        first, _, _ = self.two(SHORT)
        first.crash()
        self.started(2)

    def test_takes_its_own_record_back(self):
        runner = self.run_one()
        pids = self.started()
        runner.kill()
        self.run_one(runner=runner)
        self.started(2)
        self.assertFalse(any(map(alive, pids)))

    def test_keeps_the_record_of_a_crashed_run_until_its_work_is_undone(self):
        first, _, _ = self.two()
        first.kill()
        self.run_one(runner=first, options=["--on-duck", self.hook("sleep 2; echo undone >>$BOOK")])
        self.started(2)
        self.assertEqual([it.split()[0] for it in self.lines() if not it.startswith("daemon")],
                         ["start", "undone", "start"])

    def test_lets_the_record_run_out_if_the_on_duck_hook_fails(self):
        """A report of `watch` must not make the machine renew a record for which nothing runs."""
        hook = self.hook("! grep -q start $BOOK")
        first, _, (command, _) = self.two(SHORT, ["--on-exit", "handover", "--on-duck", hook])
        kill(command)
        self.assert_says(first, "on-duck hook failed")

        def has_moved():
            self.store.report_change()
            time.sleep(0.2)
            return sum(it.startswith("start ") for it in self.lines()) == 2
        harness.until("the other machine runs the command", has_moved)

    def test_fails_handover_if_the_on_duck_hook_fails(self):
        self.two(SHORT, ["--on-duck", self.hook("! grep -q start $BOOK")])
        answer = harness.call("handover", "--elector", self.store.elector, "--name", "mail")
        self.assert_refused(answer, 1, "has not confirmed that it stopped the service",
                            "if its on-duck hook failed")
        self.started(2)

    def test_frees_the_record_of_a_dead_runner_when_the_store_is_back(self):
        first, _, _ = self.two(2 * LEASE)
        self.store.is_away = True
        kill(first.pid())
        harness.until("the keeper has asked in vain", lambda: any(
            "event=keeper" in it and "failed to read" in it for it in first.words().splitlines()))
        self.store.is_away = False
        self.started(2)

    def test_warns_of_a_store_that_drops_each_write(self):
        self.store.drops_writes = True
        runner = self.run_one(SHORT)
        self.assert_says(runner, "is not saving this runner's updates to the lease record, even "
                                 "though no other machine")
        self.assertRegex(runner.words(), "level=warn.*duckduckgoose try-elector script:")
        self.store.drops_writes = False
        self.started()
        self.assert_says(runner, 'mail is on this machine"')

    def test_survives_a_store_that_is_away_for_a_while(self):
        lease = 3 * SHORT
        _, _, pids = self.two(lease)
        self.store.is_away = True
        time.sleep(lease / 5)
        self.store.is_away = False
        time.sleep(lease)
        self.assertTrue(all(map(alive, pids)))
        self.store.is_away = True
        harness.until("the command ends", lambda: not any(map(alive, pids)))
        self.assertEqual(len([it for it in self.lines() if it.startswith("start ")]), 1)
        self.store.is_away = False
        self.started(2)

    def test_refuses_what_does_not_go_together(self):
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
