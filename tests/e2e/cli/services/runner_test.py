"""`duckduckgoose run --name` against a fake node: what it sends, and when its command runs."""

import os
import pathlib
import signal
import socket
import time
import unittest
from unittest import mock

from tests.support import harness
from tests.support.fake_socket_node import CLUSTER, FakeSocketNode
from tests.support.processes import alive, kill
from tests.support.runner_fixture import Runner, RunnersTest


class RunnerTest(RunnersTest):
    def setUp(self):
        super().setUp()
        self.port = harness.free_port()
        self.path = pathlib.Path(self.folder, "duckduckgoose", f"{self.port}.sock")
        self.home = {"XDG_RUNTIME_DIR": self.folder, "HOME": self.folder}

    def fake_node(self, token=None, **hello):
        node = FakeSocketNode(self.path, token, **hello)
        self.addCleanup(node.close)
        return node

    def runner(self, *words, cmd=None, **variables):
        return self.run_at(self.port, *words, cmd=cmd, **self.home | variables)

    def active_runner(self, *words):
        """Starts a runner and grants it the lease. Returns the fake node, the runner and PIDs."""
        node = self.fake_node()
        runner = self.runner(*words)
        node.give(1001)
        return node, runner, self.started()

    def until_asked(self, node, **keys):
        """Waits for a request with these fields, and returns it."""
        return harness.until(f"the runner sends a request with {keys}", lambda: next(
            (it for it in node.asks() if keys.items() <= it.items()), None), show=node.asks)

    @staticmethod
    def until_reported(node, trouble):
        harness.until(f"the runner reports {trouble!r} to the node", lambda: any(
               it["type"] == "report" and trouble in it["trouble"]
               for line in list(node.lines) for it in list(line.heard)))


class Turn(RunnerTest):
    def test_starts_when_the_lease_is_granted_and_ends_on_sigterm(self):
        node = self.fake_node()
        runner = self.runner("--priority", "7", cmd=self.script(
            'echo "start $DUCK_TOKEN $DUCK_NAME $DUCK_CLUSTER ${DUCK_TERM-none}" >>$BOOK\n'
            'exec sleep 1000'))
        self.until_asked(node, **{"is": "waits"})
        hello = node.lines[0].heard[0]
        self.assertEqual((hello["name"], hello["priority"]), (self.name, 7))
        self.assertEqual(self.lines(), [])
        node.give(1001)
        self.assertEqual(self.until_line("start"), f"start 1001 {self.name} default none")
        self.until_asked(node, **{"is": "runs", "token": 1001})
        self.assertEqual(runner.stop(), 0, runner.words())
        self.assertEqual(node.asks()[-1]["is"], "over")
        self.assertEqual(node.asks()[-1]["token"], 1001)

    def test_lease_is_released_only_after_all_processes_are_dead(self):
        node, _, (command, daemon) = self.active_runner()
        seen = []
        node.answer_to, answer_to = (
            lambda ask: (ask["is"] == "waits" and seen.append((alive(command), alive(daemon))),
                         answer_to(ask))[1], node.answer_to)
        node.more = {"end": True}
        self.until_asked(node, **{"is": "waits", "token": 1001})
        harness.until("the fake node has handled the runner's release of the lease", lambda: seen)
        self.assertEqual(seen[0], (False, False))
        node.give(1002)
        self.started(2)

    def test_command_survives_a_restart_of_the_node(self):
        node, _, pids = self.active_runner()
        self.until_asked(node, **{"is": "runs"})
        node.close()
        node = self.fake_node(token=1001)
        asked = self.until_asked(node, **{"is": "runs", "token": 1001})
        self.assertGreater(asked["left_us"], 1_000_000)
        harness.until("the runner has sent more than 8 requests to the restarted node",
                      lambda: len(node.asks()) > 8)
        self.assertTrue(all(map(alive, pids)))


class Death(RunnerTest):
    def begin(self):
        node, runner, pids = self.active_runner()
        self.until_asked(node, **{"is": "runs"})
        return node, runner, pids

    def test_keeper_releases_the_lease_if_the_runner_dies(self):
        node, runner, pids = self.begin()
        kill(runner.pid())
        over = self.until_asked(node, **{"is": "over", "token": 1001, "cluster_id": CLUSTER})
        self.assertFalse(any(map(alive, pids)))
        self.assertEqual(over["number"], 1)
        self.assertEqual(runner.wait(), 128 + signal.SIGKILL)

    def test_runner_releases_the_lease_if_the_keeper_dies(self):
        node, runner, pids = self.begin()
        child = runner.pid()
        kill(runner.process.pid)
        self.until_asked(node, **{"is": "over", "token": 1001})
        self.assertFalse(any(map(alive, pids)))
        self.until_dead(child)

    def test_runner_releases_the_lease_if_the_keeper_freezes(self):
        """Once the keeper resumes, the runner requests the lease again."""
        node, runner, pids = self.begin()
        runner.signal(signal.SIGSTOP)
        self.addCleanup(runner.signal, signal.SIGCONT)
        self.until_asked(node, **{"is": "over", "token": 1001})
        self.assertFalse(any(map(alive, pids)))
        runner.signal(signal.SIGCONT)
        self.until_asked(node, **{"is": "waits", "token": 1001})
        node.give(1002)
        self.started(2)

    def test_spare_withdraws_while_its_keeper_is_frozen(self):
        node = self.fake_node()
        runner = self.runner()
        self.until_asked(node, **{"is": "waits"})
        runner.signal(signal.SIGSTOP)
        self.addCleanup(runner.signal, signal.SIGCONT)
        self.until_asked(node, **{"is": "over"})
        asked = len(node.asks())
        runner.signal(signal.SIGCONT)
        harness.until("the resumed spare sends another request", lambda: len(node.asks()) > asked)
        node.give(1001)
        self.started()

    def test_runner_returns_a_lease_granted_while_its_keeper_is_frozen(self):
        node = self.fake_node()
        runner = self.runner()
        self.until_asked(node, **{"is": "waits"})
        runner.signal(signal.SIGSTOP)
        self.addCleanup(runner.signal, signal.SIGCONT)
        node.give(1001)
        self.until_asked(node, **{"is": "over", "token": 1001})
        runner.signal(signal.SIGCONT)
        self.until_asked(node, **{"is": "waits", "token": 1001})
        node.give(1002)
        self.started()

    def test_next_runner_kills_the_leftovers_if_runner_and_keeper_both_die(self):
        node, runner, pids = self.begin()
        node.token = None
        runner.kill()
        seen = []
        node.answer_to, answer_to = (
            lambda ask: (ask["is"] == "waits" and seen.append([*map(alive, pids)]),
                         answer_to(ask))[1], node.answer_to)
        self.runner()
        harness.until("the next runner requests the lease", lambda: seen)
        self.assertEqual(seen[0], [False, False])

    @unittest.skipIf(os.geteuid(), "only root can start a process that it may not kill then")
    def test_later_runners_wait_for_a_leftover_command_that_they_cannot_kill(self):
        """The third runner must wait too, although the second exits before the command does."""
        node = self.fake_node()
        first = self.runner("--contain", "sweep", cmd=self.script(
            'exec 3>>$BOOK; exec setpriv --reuid=65534 --clear-groups sh -c "'
            'echo start \\$\\$ >&3; exec sleep 1000"'))
        node.give(1001)
        command = int(self.until_line("start").split()[1])
        self.addCleanup(kill, command)
        first.kill()
        with mock.patch.object(Runner, "wrapper", ("setpriv", "--bounding-set=-kill")):
            second = self.runner()
            self.assert_says(second, "is waiting for leftover processes from a previous run")
            second.stop()
            third = self.runner()
        self.assert_says(third, "is waiting for leftover processes from a previous run")
        self.assertNotIn(f"waiting as a spare for {self.name}", third.words())
        kill(command)
        self.assert_says(third, f"waiting as a spare for {self.name}")


class Node(RunnerTest):
    def test_runner_reports_a_missing_node_and_waits_for_it(self):
        runner = self.runner()
        self.assert_says(runner, f"duckduckgoose --port {self.port}` and the settings of your")
        self.assertEqual(self.lines(), [])
        self.fake_node(token=1001)
        self.started()

    def test_runner_exits_if_the_node_has_an_incompatible_protocol(self):
        self.fake_node(protocol=[2, 3], version="9.0")
        self.assert_ends(self.runner(), harness.PROTOCOL, "9.0")

    def test_runner_logs_why_the_node_refused_it(self):
        node = self.fake_node(refused="this node has 256 services already")
        runner = self.runner()
        self.assert_says(runner, "this node has 256 services already")
        self.assertEqual(node.asks(), [])


class Service(RunnerTest):
    def test_runner_notifies_systemd_of_readiness_even_without_a_node(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.settimeout(harness.LIMIT)
            manager.bind(str(pathlib.Path(self.folder, "notify")))
            self.runner(NOTIFY_SOCKET=pathlib.Path(self.folder, "notify"), INVOCATION_ID="1")
            first = manager.recv(4096).decode()
            self.assertTrue(first.startswith("READY=1\nSTATUS=waiting for the local node"), first)
            self.assertIn("systemctl restart duckduckgoose", first)
            node = self.fake_node()
            self.assertIn(f"STATUS=waiting as a spare for {self.name}", manager.recv(4096).decode())
            node.give(1001)
            self.assertIn(f"{self.name} is on this machine", manager.recv(4096).decode())


class Hook(RunnerTest):
    def test_keeper_releases_the_lease_if_the_on_duck_hook_fails_during_shutdown(self):
        node, runner, _ = self.active_runner("--on-duck", self.as_former_goose("exit 1"))
        child = runner.pid()
        runner.signal(signal.SIGTERM)
        over = self.until_asked(node, **{"is": "over", "token": 1001})
        self.assertEqual(over["number"], 1, "expected request 1, because the keeper sends it")
        self.until_dead(child)
        self.assertEqual(runner.wait(), harness.TRY_AGAIN)

    def test_on_duck_runs_when_the_machine_resumes_after_its_lease_expired(self):
        """The hook must run even though all of its kill deadlines passed during the freeze."""
        node = self.fake_node()
        node.lasts_us = 1_000_000
        runner = self.runner("--on-duck", self.as_former_goose("sleep 0.3; echo undo >>$BOOK"))
        node.give(1001)
        self.started()
        both = [runner.process.pid, runner.pid()]
        for pid in both:
            os.kill(pid, signal.SIGSTOP)
        over = time.monotonic() + 1.5 * node.lasts_us / 1e6
        harness.until("the lease has expired", lambda: time.monotonic() > over)
        for pid in both:
            os.kill(pid, signal.SIGCONT)
        self.until_line("undo")
        self.until_asked(node, **{"is": "waits", "token": 1001})
        node.give(1002)
        self.started(2)

    def test_on_duck_failure_at_startup_is_reported_and_blocks_the_command(self):
        node = self.fake_node(token=1001)
        runner = self.runner("--on-duck", "exit 3", cmd=self.script("echo start >>$BOOK"))
        self.until_reported(node, "the on-duck hook is failing (exit code 3), so this machine "
                                  "will not run")
        self.assert_says(runner, "the on-duck hook is failing")
        self.assertEqual(self.lines(), [])


class Command(RunnerTest):
    def test_runner_with_once_exits_with_the_commands_exit_code(self):
        node = self.fake_node()
        runner = self.runner("--once", cmd=["sh", "-c", "exit 7"])
        node.give(1001)
        self.assertEqual(runner.wait(), 7, runner.words())
        self.assertEqual(node.asks()[-1]["is"], "over")

    def test_runner_without_a_command_needs_a_service_file_or_a_health_check(self):
        self.assert_refused(harness.call("run", "--name", self.name, "--port", self.port),
                            harness.CONFIGURATION, "no command to run")
        node = self.fake_node()
        runner = self.node(Runner, self.port).start_for(self.name, "--health=true", **self.home)
        node.give(1001)
        self.assert_says(runner, f"{self.name} is on this machine")


class Warm(RunnerTest):
    """A warm command runs on every machine, and its hooks tell it when it is active."""

    def warm(self, *words, goose="", duck="", cmd=None):
        return self.runner(
            "--warm", *words, "--on-goose", self.hook(f"echo goose $DUCK_TOKEN >>$BOOK; {goose}"),
            "--on-duck", self.hook(f"echo duck >>$BOOK; {duck}"), cmd=cmd)

    def ready(self, *words, **hooks):
        """Starts a warm spare. Returns the fake node, the runner and the command's PIDs."""
        node = self.fake_node()
        runner = self.warm(*words, **hooks)
        self.until_asked(node, **{"is": "waits"})
        return node, runner, self.started()

    def told(self):
        return [it.split()[0] for it in self.lines() if it.startswith(("duck", "goose"))]

    def test_command_keeps_running_when_the_lease_is_gained_and_lost(self):
        node, _, pids = self.ready()
        node.give(1001)
        self.until_line("goose 1001")
        self.until_asked(node, **{"is": "runs"})
        node.give(1001, end=True)
        self.until_asked(node, **{"is": "waits", "token": 1001})
        self.assertEqual(self.told(), ["duck", "goose", "duck"])
        self.assertTrue(all(map(alive, pids)))

    def test_lease_is_released_immediately_if_the_command_exits(self):
        node, _, pids = self.ready()
        node.give(1001)
        self.until_line("goose 1001")
        kill(pids[0])
        self.until_asked(node, **{"is": "over", "token": 1001})
        self.until_dead(*pids)
        self.until_asked(node, **{"is": "waits", "token": 1001})
        self.started(2)
        self.assertEqual(self.told(), ["duck", "goose", "duck"])

    def test_command_is_stopped_if_its_on_duck_hook_fails(self):
        node, _, pids = self.ready(duck="[ -z \"$DUCK_TOKEN\" ]")
        node.give(1001)
        self.until_line("goose 1001")
        node.give(1001, end=True)
        self.until_asked(node, **{"is": "over", "token": 1001})
        self.assertFalse(any(map(alive, pids)))
        self.until_asked(node, **{"is": "waits", "token": 1001})

    def test_command_is_killed_if_its_on_duck_hook_times_out(self):
        node, _, pids = self.ready("--stop-timeout", "300ms",
                                   duck="[ -z \"$DUCK_TOKEN\" ] || sleep 99")
        node.give(1001)
        self.until_line("goose 1001")
        node.give(1001, end=True)
        self.until_asked(node, **{"is": "over", "token": 1001})
        self.assertFalse(any(map(alive, pids)))

    def test_command_without_hooks_or_the_library_gets_configuration_advice(self):
        runner = self.run_at(self.first().port, "--warm", cmd=["sleep", "1000"])
        self.assert_says(runner,
                         "set DUCK_ON_GOOSE and DUCK_ON_DUCK (to /bin/true if you need no hooks)")
        self.assertNotIn("on-duck hook", runner.words())

    def test_command_stops_with_its_runner(self):
        """The command gets SIGTERM, and then SIGKILL after --stop-timeout."""
        _, runner, pids = self.ready("--stop-timeout", "3s",
                                     cmd=self.stays("trap 'echo term >>$BOOK' TERM"))
        self.assertEqual(runner.stop(), 0, runner.words())
        self.assertFalse(any(map(alive, pids)))
        self.assertIn("term", self.lines())

    def test_command_dies_if_the_runner_or_its_keeper_is_killed(self):
        for victim in "runner", "keeper":
            for has_name in False, True:
                with self.subTest(victim=victim, has_name=has_name):
                    self.book.write_text("")
                    node, runner, pids = self.ready()
                    if has_name:
                        node.give(1001)
                        self.until_line("goose 1001")
                    child = runner.pid()
                    kill(child if victim == "runner" else runner.process.pid)
                    self.until_dead(child, *pids)
                    runner.process.wait()
                    node.close()


class Second(RunnerTest):
    def test_runner_on_the_same_machine_waits_for_the_first(self):
        node, first, (command, _) = self.active_runner()
        second = self.runner()
        self.assert_says(second, "another runner")
        self.assertEqual(len(node.lines), 1)
        self.assertTrue(alive(command))
        self.assertEqual(first.stop(), 0)
        harness.until("the second runner connects to the node", lambda: len(node.lines) == 2,
                      show=lambda: f"{len(node.lines)} connection(s) instead of 2")


if __name__ == "__main__":
    harness.main()
