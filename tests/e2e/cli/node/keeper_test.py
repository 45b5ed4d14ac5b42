"""What the keeper and the node each do when the other dies or freezes."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time

from tests.support import harness, processes


def kill_node(node, number=signal.SIGKILL):
    os.kill(node.pid(), number)


def command_line(pid):
    """Returns the arguments that ps(1) shows, without trailing empty ones."""
    return pathlib.Path(f"/proc/{pid}/cmdline").read_text().rstrip("\0").split("\0")


def connections(pid):
    """Returns the local and remote port of each of this process's TCP connections."""
    files = set()
    for file in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files.add(os.readlink(file))
    lines = [line.split() for name in ("tcp", "tcp6")
             for line in pathlib.Path(f"/proc/net/{name}").read_text().splitlines()[1:]]
    return {tuple(end.rsplit(":", 1)[1] for end in words[1:3]) for words in lines
            if f"socket:[{words[9]}]" in files}


def links(one, other):
    """Returns the connections between two nodes, as seen from the first."""
    there = connections(other.pid())
    return {ports for ports in connections(one.pid()) if ports[::-1] in there}


class Keeper(harness.ClusterTest):
    def cause_of(self, survivors):
        """Waits for a goose among these nodes, and returns its cause code and cause."""
        status = self.until_one_goose(survivors).status()
        return status["cause_code"], status["cause"]

    def test_reports_the_death_of_its_node(self):
        old, *rest = self.cluster(3, DUCK_PROMISE=harness.LONG)
        self.assertTrue(old.status()["guarded"])
        kill_node(old)
        code, cause = self.cause_of(rest)
        self.assertEqual(code, "proof_of_death", cause)
        self.assertIn(old.address, cause)
        self.assertEqual(old.wait(), 128 + signal.SIGKILL)
        self.assert_says(old, "other voters were notified within")

    def test_voters_elect_the_next_goose_without_opening_new_connections(self):
        old, *rest = self.cluster(3, DUCK_PROMISE=harness.LONG)
        harness.until("the two ducks share exactly one connection", lambda: len(links(*rest)) == 1)
        before = links(*rest)
        kill_node(old)
        self.cause_of(rest)
        self.assertEqual(links(*rest), before)

    def test_logs_the_death_of_its_node_in_the_configured_format(self):
        node = self.first(DUCK_LOG_FORMAT="json", DUCK_LOG_LEVEL="off")
        kill_node(node)
        self.assertEqual(node.wait(), 128 + signal.SIGKILL)
        said = json.loads(node.words())
        self.assertEqual((said["level"], said["event"]), ("error", "keeper"))
        self.assertIn("the node was killed (signal 9)", said["msg"])

    def test_logs_a_failed_start_in_the_configured_format(self):
        node = self.node().start("--listen", "0.0.0.0", DUCK_LOG_FORMAT="json")
        self.assertEqual(node.wait(), harness.CONFIGURATION)
        said = json.loads(node.words().splitlines()[-1])
        self.assertEqual((said["event"], said["exit_code"]), ("end", str(harness.CONFIGURATION)))

    def test_reports_each_crash_of_the_same_node(self):
        nodes = self.cluster(3, DUCK_PROMISE="10s")
        for _ in range(3):
            old = self.goose_of(nodes)
            kill_node(old)
            rest = [node for node in nodes if node is not old]
            self.assertEqual(self.cause_of(rest)[0], "proof_of_death")
            old.wait()
            old.start()
            self.until_voters(nodes, 3)

    def test_kills_a_goose_that_hangs(self):
        old, *rest = self.cluster(3)
        kill_node(old, signal.SIGSTOP)
        code, cause = self.cause_of(rest)
        self.assertEqual(code, "proof_of_death", cause)
        self.assertEqual(old.wait(), 128 + signal.SIGKILL)
        self.assert_says(old, "killing the node because it is not responding: it was stopped")
        self.assert_says(old, "stopped responding and was killed")

    def test_suggests_a_longer_election_timeout_after_killing_a_frozen_goose(self):
        old, *_ = self.cluster(3, DUCK_PROMISE="900ms")
        kill_node(old, signal.SIGSTOP)
        self.assertEqual(old.wait(), 128 + signal.SIGKILL)
        self.assert_says(old, "the timeout for a response is only 225ms")
        self.assert_says(old, "`duckduckgoose set promise`")

    def test_does_not_kill_a_briefly_frozen_duck(self):
        nodes = self.cluster(3)
        duck = next(node for node in nodes if not node.is_goose())
        kill_node(duck, signal.SIGSTOP)
        time.sleep(1)  # A goose would be killed after a quarter of this time.
        kill_node(duck, signal.SIGCONT)
        self.until_voters(nodes, 3)
        self.assertTrue(duck.runs())

    def test_node_hands_over_and_exits_if_its_keeper_dies(self):
        old, *rest = self.cluster(3, DUCK_PROMISE="10s")
        node = old.pid()
        old.signal(signal.SIGKILL)
        code, cause = self.cause_of(rest)
        self.assertEqual(code, "unguarded", cause)
        harness.until("the node exits after its keeper dies", lambda: not processes.exists(node))
        self.assert_says(old, "the keeper (watchdog process) died")

    def test_goose_hands_over_if_its_keeper_freezes(self):
        old, *rest = self.cluster(3)
        old.signal(signal.SIGSTOP)
        code, cause = self.cause_of(rest)
        self.assertEqual(code, "unguarded", cause)
        harness.until("the old goose reports that it is unguarded",
                      lambda: not old.status()["guarded"])
        old.signal(signal.SIGCONT)
        harness.until("the old goose reports `guarded` again", lambda: old.status()["guarded"])
        self.assertTrue(old.runs())

    def test_failover_waits_for_the_election_timeout_if_keeper_and_node_both_die(self):
        old, *rest = self.cluster(3)
        old.kill()
        self.assertEqual(self.cause_of(rest)[0], "promise_ran_out")

    def test_forwards_sigterm_to_its_node(self):
        old, *rest = self.cluster(3, DUCK_PROMISE="10s")
        old.signal(signal.SIGTERM)
        self.assertEqual(self.cause_of(rest)[0], "handover")
        self.assertEqual(old.wait(), 0)

    def test_waits_for_a_hold_to_expire_before_it_reports_a_death(self):
        old, *rest = self.cluster(3)
        began = time.monotonic()
        held = self.ask(old, "/status?hold=1500")["held_for_ms"]
        self.assertGreater(held, 1000)
        kill_node(old)
        code, cause = self.cause_of(rest)
        self.assertGreaterEqual(1000 * (time.monotonic() - began), held)
        self.assertEqual(code, "proof_of_death", cause)

    def test_shutdown_waits_for_a_hold_to_expire(self):
        old, *rest = self.cluster(3, DUCK_PROMISE="10s")
        began = time.monotonic()
        held = self.ask(old, "/hold", b'{"ms":5000}')["held_for_ms"]
        self.assertGreater(held, 4000)
        old.signal(signal.SIGTERM)
        harness.until("the goose reports `draining`", lambda: (old.status() or {}).get("draining"))
        self.assertEqual(self.ask(old, "/status?hold=1000")["held_for_ms"], 0)
        self.assertEqual(self.cause_of(rest)[0], "handover")
        self.assertGreaterEqual(1000 * (time.monotonic() - began), held)

    def test_exits_immediately_on_a_second_signal_even_during_a_hold(self):
        old, *_ = self.cluster(3, DUCK_PROMISE=harness.LONG)
        began = time.monotonic()
        held = self.ask(old, "/status?hold=55000")["held_for_ms"]
        old.signal(signal.SIGINT)
        harness.until("the goose reports `draining`", lambda: (old.status() or {}).get("draining"))
        old.signal(signal.SIGINT)
        self.assertEqual(old.wait(), 128 + signal.SIGINT)
        self.assertLess(1000 * (time.monotonic() - began), held)

    def test_shutdown_lets_a_pending_handover_finish(self):
        old, *rest = self.cluster(3, DUCK_PROMISE="10s")
        self.assertGreater(self.ask(old, "/status?hold=1500")["held_for_ms"], 1000)
        handover = subprocess.Popen([harness.PROGRAM, "handover", "--node", old.address],
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(handover.wait)
        # The node stops granting holds once the handover request has arrived.
        harness.until("the goose stops granting holds",
                      lambda: not self.ask(old, "/status?hold=9")["held_for_ms"])
        old.signal(signal.SIGTERM)
        self.assertEqual(self.cause_of(rest)[0], "handover")
        self.assertEqual(old.wait(), 0)

    def test_works_if_its_parent_ignores_sigchld(self):
        handler = signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        try:
            node = self.node()
            node.start(restore_signals=False)
        finally:
            signal.signal(signal.SIGCHLD, handler)
        harness.until("the node is the goose", node.is_goose)
        kill_node(node)
        self.assertEqual(node.wait(), 128 + signal.SIGKILL)

    def test_reports_a_death_to_voters_that_connected_from_another_address(self):
        first = self.first(DUCK_PROMISE="10s")
        nodes = [first] + [self.joined(first, DUCK_LISTEN="127.0.0.1") for _ in range(2)]
        self.until_voters(nodes, 3)
        kill_node(first)
        self.assertEqual(self.cause_of(nodes[1:])[0], "proof_of_death")

    def test_duck_does_not_grant_a_hold(self):
        node = self.first()
        duck = self.joined(node)
        harness.until("the duck sees the goose", lambda: (duck.status() or {}).get("goose"))
        self.assertEqual(self.ask(duck, "/status?hold=1000")["held_for_ms"], 0)

    def test_exits_with_the_code_of_a_node_that_fails_to_start(self):
        first = self.first()
        second = self.node()
        second.start(DUCK_PORT=first.port)
        self.assert_ends(second, harness.IN_USE, first.port)

    def test_keeper_and_node_have_different_names_in_ps(self):
        node = self.node()
        words = ["--log-level", "info", "--port", str(node.port), "--data", str(node.data)]
        node.start(*words)
        harness.until("the node is the goose", node.is_goose)
        self.assertEqual(command_line(node.process.pid), [harness.PROGRAM, *words])
        self.assertEqual(command_line(node.pid()), ["ddg-node", *words])

    def test_nodes_process_title_is_truncated_to_fit_a_short_command_line(self):
        node = self.node()
        short = pathlib.Path(self.folder, "d")
        short.symlink_to(harness.PROGRAM)
        words = ["--data", str(node.data)]
        with contextlib.chdir(self.folder):
            node.start_as(["./d", *words], DUCK_PORT=node.port)
        harness.until("the node is the goose", node.is_goose)
        room = len("\0".join(["./d", *words]))
        self.assertEqual("\0".join(command_line(node.pid())),
                         "\0".join(["ddg-node", *words])[:room])

    def test_can_be_disabled_with_duck_no_keeper(self):
        node = self.first(DUCK_NO_KEEPER="yes")
        self.assertFalse(node.status()["guarded"])
        self.assertEqual(node.pid(), node.process.pid)


if __name__ == "__main__":
    harness.main()
