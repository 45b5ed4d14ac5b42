"""Service placement in a real cluster, with fake runners that follow docs/protocol.md."""

import os
import signal
import unittest

from tests.support import fake_runner, harness, secret_fixture


class HoldersTest(fake_runner.FakeRunnersTest):
    def wait_for(self, name, *nodes):
        """Starts a runner for the service on each of these nodes."""
        started = [fake_runner.FakeRunner(self.book, node, name) for node in nodes]
        self.runners += started
        return started

    def holder(self, name="mail", but=None):
        return harness.until(
            f"service {name} is active on {'another' if but else 'a'} machine",
            lambda: next((it for it in [self.book.holder(name)] if it and it != but), None))

    def test_service_runs_on_one_machine_and_moves_when_its_command_exits(self):
        nodes = self.cluster_for_services()
        self.wait_for("mail", *nodes)
        first = self.holder()
        self.assertEqual(first.hello["cluster"], "default")
        self.assertEqual(first.hello["id"], first.node.status()["id"])
        first.end()
        second = self.holder(but=first)
        self.assertNotEqual(second.node, first.node)
        self.assert_says(first.node, "mail is no longer on this machine: it has stopped")
        self.assert_says(second.node, "mail is on this machine now")

    def test_services_do_not_move_when_the_goose_hands_over_or_crashes(self):
        nodes = self.cluster_for_services()
        names = ["mail", "report", "web"]
        for name in names:
            self.wait_for(name, *nodes)
        tokens = [self.holder(name).token for name in names]
        goose = self.goose_of(nodes)
        heir = next(node for node in nodes if node != goose)
        self.hand_over_to(heir, goose)
        self.assertEqual([self.holder(name).token for name in names], tokens)
        os.kill(heir.pid(), signal.SIGKILL)  # Its keeper notifies the other voters.
        heir.wait()
        heir.start()
        self.until_one_goose(nodes)
        harness.until("the new goose has led for more than 2.125 election timeouts",
                      lambda: self.goose_of(nodes).status()["since_ms"] > 2125 * harness.PROMISE_S)
        self.assertEqual([self.holder(name).token for name in names], tokens)

    def test_services_of_a_dead_machine_fail_over(self):
        nodes = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE)
        self.wait_for("mail", *nodes)
        for _ in range(2):
            dead = self.holder()
            dead.kill()
            dead.node.kill()
            found = self.holder(but=dead)
            self.assertNotEqual(found.node, dead.node)
            self.assert_says(found.node,
                             "without a handover: no other machine is known to be running it")
            dead.node.start(DUCK_PROMISE=harness.SHORT_PROMISE)
            self.until_voters(nodes, 3)
            self.wait_for("mail", dead.node)

    def test_cordoned_machine_hands_its_services_over(self):
        nodes = self.cluster_for_services()
        self.wait_for("mail", *nodes)
        first = self.holder()
        code, _, err = first.node.command("cordon", first.node.address)
        self.assertEqual(code, 0, err)
        second = self.holder(but=first)
        second.end()
        third = self.holder(but=second)
        self.assertNotIn(third.node, (first.node, second.node))

    def test_set_promise_reports_its_limit_and_a_gradual_reduction_while_services_run(self):
        """PromiseOfNames in tests/unit/node/ covers the rest of the gradual reduction."""
        nodes = self.cluster_for_services()
        self.wait_for("mail", *nodes)
        self.holder()
        code, _, err = nodes[0].command("set", "promise", "6s")
        self.assertEqual(code, harness.USAGE, err)
        self.assertIn("at most 5s", err)
        code, out, err = nodes[0].command("set", "promise", "1s")
        self.assertEqual(code, harness.TRY_AGAIN, out + err)  # Leases must shrink first.
        self.assertIn("It will be reduced to 1s as soon as", err)


class StrangersTest(secret_fixture.SecretTest):
    @unittest.skipIf(os.geteuid() != 0, "only root can call as another user")
    def test_other_local_users_cannot_run_services_or_jobs_if_there_is_a_secret(self):
        stranger = 12345
        closed = self.node().start(DUCK_SECRET_FILE=self.secret)
        self.assert_says(closed, "event=goose")
        self.assertIn("user 12345 is not allowed to run service mail",
                      fake_runner.hello(closed, stranger)["refused"])
        self.assertIn("is not allowed to run jobs",
                      fake_runner.hello(closed, stranger, job=True, records=True)["refused"])
        self.assertNotIn("refused", fake_runner.hello(closed, 0))
        self.assertNotIn("refused", fake_runner.hello(self.first(), stranger))


if __name__ == "__main__":
    harness.main()
