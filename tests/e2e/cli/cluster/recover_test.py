"""`duckduckgoose recover` lets one node continue alone after its cluster has lost its quorum."""

import os
import pathlib
import shutil
import socket
import subprocess
import time

from tests.support import harness


class Recover(harness.ClusterTest):
    def lost(self, before=lambda nodes: None, **variables):
        """Returns three stopped nodes, all but the first of which have lost their disks."""
        nodes = self.cluster(3, **variables)
        self.token = self.until_one_goose(nodes).status()["token"]
        self.cluster_id = nodes[0].status()["cluster_id"]
        before(nodes)
        harness.until("the first node has a history file", (nodes[0].data / "history").exists)
        self.end_all()
        for node in nodes[1:]:
            shutil.rmtree(node.data)
        return nodes

    def recover(self, node, *words, typed=""):
        return harness.call("recover", "--data", node.data, *words, typed=typed)

    def test_creates_a_single_node_cluster_that_others_can_join(self):
        left, *others = self.lost()
        code, out, err = self.recover(left, typed="default\n")
        self.assertEqual(code, 0, err)
        for part in (self.cluster_id, others[0].address, "reset", "Type the cluster's name"):
            self.assertIn(part, out)
        left.start()
        harness.until("the recovered node is the goose", left.is_goose)
        status = left.status()
        self.assertEqual((status["cause_code"], status["cause"]),
                         ("recovered", f"the cluster was recovered on {left.address}"))
        self.assertNotEqual(status["cluster_id"], self.cluster_id)
        self.assertGreaterEqual(status["token"], self.token + 2**20)
        tokens = [it["token"] for it in self.ask(left, "/history")["tenures"]]
        self.assertEqual((tokens[0], self.token in tokens), (status["token"], True))
        for node in others:
            node.start(DUCK_JOIN=left.address)
        self.until_voters([left, *others], 3)

    def test_uncordons_the_node(self):
        """Only a goose can lift a cordon, and a cordoned node cannot become the goose."""
        left, *_ = self.lost(before=lambda nodes: self.assertEqual(
            nodes[0].command("cordon")[0], 0, "expected `cordon` to succeed"))
        self.assertEqual(self.recover(left, "--confirm", "default")[0], 0)
        left.start()
        harness.until("the recovered node is the goose", left.is_goose)

    def test_keeps_the_owner_of_the_state_file_when_run_as_root(self):
        """The node runs as the data directory's owner, who must be able to read the state file."""
        if os.geteuid() != 0:
            self.skipTest("needs root")
        left, *_ = self.lost()
        os.chown(left.data, 12345, 12345)
        self.assertEqual(self.recover(left, "--confirm", "default")[0], 0)
        self.assertEqual((left.data / "record").stat().st_uid, 12345)

    def test_succeeds_after_new_nodes_have_joined_the_last_surviving_voter(self):
        """The new nodes reuse the lost voters' addresses, so all three respond as members of one
        cluster. They leave that cluster ten election timeouts after the recovery.
        """
        left, *others = self.lost(DUCK_PROMISE=harness.SHORT_PROMISE)
        left.start()
        for node in others:
            node.start(DUCK_JOIN=left.address)
        harness.until("both new nodes report the old cluster's ID", lambda: all(
               (it.status() or {}).get("cluster_id") == self.cluster_id for it in others))
        self.assertIsNone(left.status()["goose"])
        harness.until("the surviving voter's status suggests `duckduckgoose recover`", lambda: (
               "`duckduckgoose recover`" in left.status()["cause"]))
        left.kill()
        code, out, err = self.recover(left, "--confirm", "default")
        self.assertEqual(code, 0, err)
        for node in others:
            self.assertIn(f"{node.address} (replaced by a new node, which cannot vote)", out)
        left.start()
        self.until_voters([left, *others], 3)

    def test_checks_the_other_voters_again_after_the_confirmation(self):
        """The other voters might return and elect a goose while the prompt is waiting."""
        first, *others = self.cluster(3)
        self.until_one_goose([first, *others])
        self.end_all()
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        with subprocess.Popen([harness.PROGRAM, "recover", "--data", str(first.data)], stdin=theirs,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              env=harness.environment()) as asked:
            os.close(theirs)
            told = b""
            while b"Type the cluster's name" not in told:
                told += os.read(asked.stdout.fileno(), 4096) or self.fail(
                    f"expected `recover` to ask for confirmation, but it exited after: {told}")
            for node in others:
                node.start()
            self.until_one_goose(others)
            os.write(ours, b"default\n")
            err = asked.communicate(timeout=harness.LIMIT)[1]
        self.assertEqual(asked.returncode, 78, err)
        self.assertIn(b"does not need recovery", err)

    def test_is_refused_if_another_voter_has_already_been_recovered(self):
        """Recovering two voters would cause a split brain."""
        first, second, _ = self.cluster(3)
        self.end_all()
        self.assertEqual(self.recover(first, "--confirm", "default")[0], 0)
        first.start()
        harness.until("the recovered node is the goose", first.is_goose)
        self.assert_refused(self.recover(second, "--confirm", "default"), harness.CONFIGURATION,
                            f"{first.address} belongs to another cluster named default", "reset")

    def test_accepts_the_confirmation_as_an_option(self):
        left = self.lost()[0]
        code, _, err = self.recover(left, "--confirm", "default")
        self.assertEqual(code, 0, err)

    def test_waits_until_all_service_leases_have_expired(self):
        """The last goose might have only just died, and its leases last for up to 10 s."""
        left = self.lost()[0]
        began = time.monotonic()
        code, out, err = self.recover(left, "--confirm", "default")
        self.assertEqual(code, 0, err)
        self.assertRegex(out, r"Waiting \d+ s so that any services on other machines")
        self.assertGreaterEqual(time.monotonic() - began, 10)

    def test_warns_and_still_waits_if_it_cannot_listen(self):
        left = self.lost()[0]
        began = time.monotonic()
        with socket.create_server(("127.0.0.1", left.port)):
            code, _, err = self.recover(left, "--confirm", "default")
        self.assertEqual(code, 0, err)
        self.assertIn("warning: cannot listen for voters behind NAT", err)
        self.assertGreaterEqual(time.monotonic() - began, 10)

    def test_changes_nothing_unless_confirmed_with_the_cluster_name(self):
        left = self.lost()[0]
        before = (left.data / "record").read_bytes()
        for words, typed in (((), ""), ((), "yes\n"), (("--confirm", "pond"), "default\n")):
            with self.subTest(words=words, typed=typed):
                code, _, err = self.recover(left, *words, typed=typed)
                self.assertEqual(code, harness.USAGE)
                self.assertIn("default", err)
                self.assertEqual((left.data / "record").read_bytes(), before)

    def test_is_refused_while_the_cluster_is_running(self):
        nodes = self.cluster(3)
        stopped = next(node for node in nodes if not node.is_goose())
        code, _, err = self.recover(stopped, "--confirm", "default")
        self.assertEqual(code, harness.IN_USE, err)
        stopped.kill()
        code, _, err = self.recover(stopped, "--confirm", "default")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("does not need recovery", err)
        stopped.start()
        self.until_voters(nodes, 3)

    def test_is_refused_if_a_quorum_of_voters_is_available(self):
        nodes = self.cluster(3, DUCK_PROMISE="10s")
        first, second, _ = nodes
        self.end_all()
        second.start()
        harness.until("the second node responds", second.status)
        code, _, err = self.recover(first, "--confirm", "default")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("2 of 3 voters are available", err)

    def test_is_refused_on_a_sole_voter_or_without_a_state_file(self):
        alone = self.first()
        alone.kill()
        code, _, err = self.recover(alone, "--confirm", "default")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("this node is the only voter", err)
        nobody = self.node()
        code, _, err = self.recover(nobody, "--confirm", "default")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("no state file", err)

    def test_is_refused_on_an_observer(self):
        nodes = self.cluster(4)
        observer = next(it for it in nodes if it.status()["role"] == "observer")
        self.end_all()
        self.assert_refused(self.recover(observer, "--confirm", "default"), harness.CONFIGURATION,
                            "was not a voter", "if there is none left, reset all nodes")

    def test_does_not_create_a_missing_data_directory(self):
        missing = f"{self.folder}/no/such"
        for path in (missing, "/proc/no/such"):
            self.assert_refused(harness.call("recover", "--data", path, "--confirm", "default"),
                                harness.CONFIGURATION, f"no state file in {path}", "--data")
            self.assertEqual(harness.call("record", "--data", path)[0], 1)
            self.assertEqual(harness.call("reset", "--data", path)[0], 0)
        self.assertFalse(pathlib.Path(missing).parent.exists())

    def test_old_voters_that_return_detect_the_recovery(self):
        """The other voters were not lost after all. They are a quorum of the old cluster, but must
        not elect a goose.
        """
        left, *others = self.cluster(3)
        self.end_all()
        self.assertEqual(self.recover(left, "--confirm", "default")[0], 0)
        left.start()
        harness.until("the recovered node is the goose", left.is_goose)
        for node in others:
            node.log.unlink()
        others[0].start()
        self.assert_ends(others[0], harness.CONFIGURATION,
                         f"recreated with `duckduckgoose recover` on {left.address}", "reset")
        for node in others:
            node.start(DUCK_JOIN=left.address)
        self.until_voters([left, *others], 3)
        self.assertTrue(left.is_goose())
        self.assertEqual([it for it in others if "this node is the goose" in it.words()], [])


if __name__ == "__main__":
    harness.main()
