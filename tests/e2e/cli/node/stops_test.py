"""How a node shuts down, and how a frozen node responds when it resumes."""

import contextlib
import os
import pathlib
import signal
import socket

from tests.support import harness, processes


class Stop(harness.ClusterTest):
    def test_goose_hands_over_immediately(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            with self.subTest(signal=number):
                old, *left = self.cluster(3, DUCK_PROMISE=harness.LONG)
                old.signal(number)
                self.assertEqual(old.wait(), 0, old.words())
                new = self.until_one_goose(left)
                status = new.status()
                self.assertEqual(status["cause_code"], "handover")
                self.assertEqual(status["voters"], 3,
                                 "expected the stopped goose to remain a voter")
                self.end_all()

    def test_restarting_a_duck_does_not_cause_an_election(self):
        goose, duck, _ = nodes = self.cluster(3)
        term = goose.status()["term"]
        self.assertEqual(duck.stop(), 0)
        duck.start()
        self.until_voters(nodes, 3)
        self.assertEqual(self.until_one_goose(nodes).status()["term"], term)

    def test_rolling_restart_with_wait_keeps_the_quorum(self):
        """Once `wait` returns, the restarted voter can vote, so it is safe to stop the next one."""
        nodes = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE)
        for node in nodes:
            self.assertEqual(node.stop(), 0)
            node.start()
            code, _, err = node.command("wait")
            self.assertEqual(code, 0, err)
            self.assertNotEqual(node.status()["role"], "restarting")

    def test_lone_goose_stops_and_restarts_without_delay(self):
        node = self.first(DUCK_PROMISE=harness.LONG)
        self.assertEqual(node.stop(), 0)
        # A sole voter that has not granted a hold skips the election timeout on restart.
        node.start()
        harness.until("the restarted node is the goose", node.is_goose)


class Hangup(harness.ClusterTest):
    def in_terminal(self, *wrapper):
        """Starts a goose on its own pseudoterminal. Returns the node and the master descriptor."""
        ours, theirs = os.openpty()
        node = self.node()
        node.wrapper, node.input = ("setsid", "--ctty", *wrapper), theirs
        node.start()
        os.close(theirs)
        harness.until("the node is the goose", node.is_goose)
        return node, ours

    def test_closing_the_terminal_stops_the_node(self):
        node, terminal = self.in_terminal()
        os.close(terminal)
        self.assertEqual(node.wait(), 0, node.words())
        self.assert_says(node, "shutting down; this node remains a member")

    def test_is_ignored_under_nohup(self):
        node, terminal = self.in_terminal("nohup")
        node.signal(signal.SIGHUP)
        os.close(terminal)
        for _ in range(50):  # Each request gives SIGHUP more time to stop the node.
            self.assertFalse(node.status()["draining"])
        self.assertEqual(node.stop(), 0)

    def test_is_ignored_without_a_terminal(self):
        """logrotate can send SIGHUP to the nodes on all machines within the same minute."""
        for variables in {"DUCK_ON_CHANGE": "true", "DUCK_ON_GOOSE": "true"}, {"DUCK_NO_KEEPER": 1}:
            with self.subTest(told=variables):
                node = self.node()
                node.wrapper = ("setsid",)
                node.start(**variables)
                harness.until("the node is the goose", node.is_goose)
                if "DUCK_ON_GOOSE" in variables:
                    self.assert_says(node, "the on-goose hook succeeded")
                before = node.status()
                # Signal every process of the unit, as `systemctl kill` does.
                everybody = node.process.pid, *processes.children(node.process.pid)
                self.assertEqual(len(everybody), 1 if "DUCK_NO_KEEPER" in variables else 3)
                for number in signal.SIGHUP, signal.SIGUSR1:
                    for pid in everybody:
                        os.kill(pid, number)
                    self.assert_says(node, f"ignoring {number.name}: this signal has no effect on "
                                           "a node that runs without a terminal; use SIGTERM")
                self.assertTrue(node.is_goose())
                self.assertEqual(node.status()["token"], before["token"])
                self.assertEqual((node.process.pid, *processes.children(node.process.pid)),
                                 everybody)
                self.assertEqual(node.stop(), 0)

    def test_is_ignored_without_a_terminal_during_startup(self):
        """The test stalls the node during startup by making it write a warning to a full pipe."""
        node = self.node()
        warnings = pathlib.Path(self.folder, "warnings")
        os.mkfifo(warnings)
        pipe = os.open(warnings, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, b"." * 4096)
        node.wrapper = "setsid", "sh", "-c", f'exec "$0" "$@" 2>{warnings}'
        node.start(DUCK_JION="a:4001")
        place = pathlib.Path(f"/proc/{node.process.pid}/wchan")
        harness.until("the node blocks on its log pipe", lambda: "pipe_write" in place.read_text())
        for number in signal.SIGHUP, signal.SIGUSR1:
            node.signal(number)
        with contextlib.suppress(BlockingIOError):
            while os.read(pipe, 4096):
                pass
        harness.until("the node is the goose", node.is_goose)


class LeaveOnStop(harness.ClusterTest):
    def test_removes_the_stopped_node_even_if_it_is_the_goose(self):
        goose, *left = self.cluster(3, DUCK_LEAVE_ON_STOP=1)
        token = goose.status()["token"]
        self.assertEqual(goose.stop(), 0, goose.words())
        self.assert_says(goose, "left the cluster")
        self.until_voters(left, 1)
        heir = self.until_one_goose(left)
        self.assertGreater(heir.status()["token"], token)
        members = self.ask(heir, "/members")["members"]
        self.assertEqual({it["address"] for it in members}, {it.address for it in left})

    def test_waits_until_a_dead_voter_is_replaced(self):
        goose, dead, needed = self.cluster(3, DUCK_LEAVE_ON_STOP=1)
        for setting, value in (("voters", 3), ("replace-after", "1s")):
            self.assertEqual(goose.command("set", setting, value)[0], 0)
        dead.kill()
        needed.signal(signal.SIGTERM)
        newcomers = [self.joined(goose), self.joined(goose)]
        self.assertEqual(needed.wait(), 0, needed.words())
        self.assert_says(needed, "left the cluster")
        self.until_voters([goose, *newcomers], 3)

    def test_is_cancelled_if_the_node_turns_out_to_be_needed_for_a_quorum(self):
        """One voter freezes just as another leaves, before any node has noticed."""
        goose, still, needed = nodes = self.cluster(3, DUCK_LEAVE_ON_STOP=1)
        both = still.pid(), still.process.pid
        for pid in both:
            os.kill(pid, signal.SIGSTOP)
        self.assertEqual(needed.stop(), 0, needed.words())
        self.assert_says(needed, "this node is still a member")
        needed.start()
        self.until_one_goose([goose, needed])
        for pid in both:
            os.kill(pid, signal.SIGCONT)
        self.until_voters(nodes, 3)

    def test_last_node_stays_a_member_and_keeps_its_cluster_id(self):
        node = self.first(DUCK_LEAVE_ON_STOP=1)
        cluster = node.status()["cluster_id"]
        self.assertEqual(node.stop(), 0, node.words())
        self.assert_says(node, "this node is still a member")
        node.start()
        harness.until("the restarted node is the goose", node.is_goose)
        self.assertEqual(node.status()["cluster_id"], cluster)

    def test_node_exits_without_leaving_if_there_is_no_quorum(self):
        last, *ducks = self.cluster(3, DUCK_LEAVE_ON_STOP=1)
        for node in ducks:
            node.kill()
        self.assertEqual(last.stop(), 0, last.words())
        self.assert_says(last, "this node is still a member")


def ask_ahead(node):
    """Sends a request and returns the connection. A frozen node responds once it resumes."""
    connection = socket.create_connection(("127.0.0.1", node.port), timeout=harness.LIMIT)
    connection.sendall(b"GET /status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
    return connection


def answer_of(connection):
    received = b""
    with connection:
        while more := connection.recv(65536):
            received += more
    return received.decode()


class Frozen(harness.ClusterTest):
    # Status requests queue up while the goose is frozen. By the time it reads them, another node
    # might have taken over.
    def test_goose_reports_itself_as_a_duck_as_soon_as_it_resumes(self):
        old, *left = nodes = self.cluster(3, DUCK_NO_KEEPER="yes")
        before = old.status()
        old.signal(signal.SIGSTOP)
        asked = [ask_ahead(old) for _ in range(8)]
        new = self.goose_of(left)
        self.assertGreater(new.status()["token"], before["token"])
        old.signal(signal.SIGCONT)
        for connection in asked:
            answer = answer_of(connection)
            self.assertIn('"mode":"duck"', answer)
        for _ in range(50):
            self.assertFalse(old.is_goose())
        self.assertIs(self.until_one_goose(nodes), new)

    def test_duck_does_not_depose_the_goose_when_it_resumes(self):
        goose, duck, _ = nodes = self.cluster(3, DUCK_NO_KEEPER="yes")
        term = goose.status()["term"]
        duck.signal(signal.SIGSTOP)
        harness.until("the goose last heard from the duck two election timeouts ago", lambda: any(
               member["address"] == duck.address
               and member.get("heard_ms", 0) > 2000 * harness.PROMISE_S
               for member in goose.status()["members"]))
        duck.signal(signal.SIGCONT)
        self.until_voters(nodes, 3)
        self.assertEqual(self.until_one_goose(nodes).status()["term"], term)


if __name__ == "__main__":
    harness.main()
