"""Tests the table "What happens to the active program" in docs/library.md on three nodes."""

import os
import shutil
import signal
import subprocess
import sys
import unittest

from tests.support import harness
from tests.support.library_fixture import SOURCES, WorkersTest
from tests.support.processes import alive, kill


def token_of(worker):
    return int(worker.until_line("begin").split()[1])


class Turns(WorkersTest):
    def setUp(self):
        super().setUp()
        self.machines = self.cluster_for_services()

    def start(self, node, *words, stop_time=60, **options):
        worker = self.worker(node, sys.executable, "-B", SOURCES / "worker.py", "mail",
                             stop_time, *words, **options)
        worker.until_line("waits")
        return worker

    def two(self, *words, **options):
        """Starts an active worker and a spare, and returns them in that order."""
        first = self.start(self.machines[1], *words, **options)
        first.until_line("begin")
        second = self.start(self.machines[2])
        harness.until("the goose sees both runners", lambda: any(
               it["runners"] == 2 for it in self.ask(self.machines[0], "/names")["names"]))
        return first, second

    def move(self):
        code, out, err = self.machines[0].command("handover", "--name", "mail")
        self.assertEqual(code, 0, out + err)

    def test_turn_ends_when_an_operator_hands_the_service_over(self):
        first, second = self.two()
        self.move()
        self.assertGreater(token_of(second), token_of(first))
        self.assertEqual(first.until_line("end"),
                         "end True the service is moving to another machine")
        harness.until("the service has a spare again",
                      lambda: self.ask(self.machines[0], "/names")["names"][0]["waiting"])
        self.move()
        first.until_line("begin", 2)

    def test_program_is_killed_if_it_exceeds_its_stop_time(self):
        first, second = self.two("stubborn", stop_time=6.5)
        answer = self.ask(self.machines[0], "/names/mail/handover", b"{}")
        self.assertIn("which can take up to 6.5 s", answer["detail"])
        self.assertEqual(first.wait(), -signal.SIGKILL)
        self.assertGreater(token_of(second), token_of(first))

    def test_turn_survives_a_restart_or_crash_of_the_local_node(self):
        first, second = self.two()
        node, times = self.machines[1], 0
        for number in (signal.SIGTERM, signal.SIGKILL):
            os.kill(node.pid(), number)
            node.wait()
            node.start()
            times += 1
            self.assert_says(node, "mail is still on this machine", times)
        self.assertEqual(len(first.lines("begin")), 1)
        self.assertEqual(first.lines("end") + second.lines("begin"), [])

    def test_turn_ends_before_the_lease_expires_if_the_node_stays_down(self):
        first, second = self.two()
        self.machines[1].kill()
        self.assertEqual(first.until_line("end"), "end True the lease was not renewed")
        second.until_line("begin")
        self.assertTrue(first.runs())

    def test_program_is_killed_if_it_is_frozen(self):
        first, second = self.two("alone")
        first.signal(signal.SIGSTOP)
        self.assertEqual(first.wait(), -signal.SIGKILL)
        second.until_line("begin")

    def test_turn_ends_immediately_when_a_program_with_the_alone_option_dies(self):
        first, second = self.two("alone")
        first.kill()
        second.until_line("begin")
        self.assert_says(self.machines[1], "mail is no longer on this machine: it has stopped")

    @unittest.skipIf(os.geteuid(), "needs root")
    def test_alone_option_works_if_the_node_cannot_see_the_program_in_proc(self):
        node = self.machines[1]
        node.stop()
        node.wrapper = ("unshare", "--mount", "sh", "-ec", """
            mount -t proc -o hidepid=ptraceable proc /proc
            exec setpriv --bounding-set=-sys_ptrace "$@" """, "sh")
        node.start()
        self.test_turn_ends_immediately_when_a_program_with_the_alone_option_dies()

    def test_failover_waits_for_lease_expiry_if_the_dead_program_might_have_children(self):
        first, second = self.two()
        first.kill()
        second.until_line("begin")
        self.assert_says(self.machines[1], "mail is no longer on this machine: its runner did")

    def test_forked_child_does_not_inherit_the_turn(self):
        first, _ = self.two("forks")
        self.assertEqual(first.until_line("child"), "child False 0.0 None")

    def test_restarted_program_gets_a_turn_despite_a_leftover_child(self):
        first = self.start(self.machines[1], "pools", "alone")
        self.addCleanup(kill, int(first.until_line("child").split()[1]))
        first.until_line("begin")
        first.kill()
        self.start(self.machines[1]).until_line("begin")

    def test_program_gets_a_turn_even_if_it_first_waits_after_its_stop_time(self):
        node = self.machines[1]
        late = self.start(node, "blocks", "sleeps", stop_time=1)
        self.assert_says(node, "mail is no longer on this machine")
        late.signal(signal.SIGUSR1)
        late.until_line("begin")

    def test_program_is_not_killed_after_exec(self):
        first = self.start(self.machines[1], "execs")
        first.until_line("begin")
        self.start(self.machines[2]).until_line("begin")
        self.assertTrue(alive(first.process.pid))

    @unittest.skipIf(os.geteuid() or not shutil.which("unshare"), "needs root and namespaces")
    def test_program_that_exceeds_its_stop_time_is_killed_even_as_pid_1(self):
        wrapper = ("unshare", "--pid", "--fork", "--kill-child")
        if subprocess.run([*wrapper, "true"], check=False).returncode:
            self.skipTest("there are no PID namespaces here")
        first, second = self.two("stubborn", "blocks", stop_time=1, wrapper=wrapper)
        self.move()
        self.assertEqual(first.wait(), 128 + signal.SIGKILL)
        second.until_line("begin")

    def test_spare_can_query_where_the_service_is_running(self):
        first = self.start(self.machines[1])
        first.until_line("begin")
        place = self.machines[1].address
        other = self.start(self.machines[2], "follows")
        self.assertIn(f"goose {place} mail has been on {place} for ", other.until_line("goose"))
        beside = self.start(self.machines[1], "follows")
        self.assertIn("another process on this machine is first in line",
                      beside.until_line("goose"))


if __name__ == "__main__":
    harness.main()
