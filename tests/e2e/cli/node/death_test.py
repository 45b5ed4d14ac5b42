"""If the node or its keeper dies or freezes, the goose's whole workload is dead before another node
becomes the goose.
"""

import os
import signal
import subprocess
import time

from tests.support import harness, processes
from tests.support.processes import alive
from tests.support.run_fixture import RunTest

TEN_SECONDS = "10s"


class Death(RunTest):
    """Whichever process dies, CMD and its daemon are dead before another node is the goose."""

    HOOK = 'echo "on-duck $DUCK_CAUSE" >>$BOOK'

    def assert_dead(self, *pids):
        for pid in pids:
            self.assertFalse(alive(pid), f"expected process {pid} of the workload to be dead")

    def goose_meets(self, harm, *options, **variables):
        """Calls `harm` on a goose that runs CMD, and asserts that CMD and its daemon are dead
        once there is a new goose.
        """
        first, *rest = self.cluster_of_three(*options, **variables)
        pids = self.started()
        harm(first)
        self.until_one_goose(rest)
        self.assert_dead(*pids)
        return first, rest

    def test_workload_dies_before_failover_if_the_node_is_killed(self):
        for level in ("cgroup", "sweep", "pidns"):
            with self.subTest(level):
                self.need(level)
                self.book.write_text("")
                first, *rest = self.cluster_of_three(
                    "--contain", level, "--on-duck", self.hook(self.HOOK), DUCK_PROMISE=TEN_SECONDS)
                self.assertEqual(first.status()["containment"], level)
                self.started()
                mine = self.marked(first)
                self.assertGreaterEqual(len(mine), 2,
                                        "expected at least the command and its daemon to run")
                os.kill(first.pid(), signal.SIGKILL)
                new = self.until_one_goose(rest)
                self.assert_dead(*mine)
                self.assertEqual(new.status()["cause_code"], "proof_of_death")
                self.assertIn("on-duck its node died", self.book.read_text())
                self.assertEqual(first.wait(), 137)
                self.end_all()

    def test_pid_namespace_dies_if_both_node_and_keeper_are_frozen(self):
        """The kernel kills the keeper when the lease expires, and CMD dies with it."""
        self.need("pidns")
        first, *rest = self.cluster_of_three("--contain", "pidns")
        self.started()
        pids = self.marked(first)
        node = first.pid()
        for pid in (first.process.pid, node):
            os.kill(pid, signal.SIGSTOP)
        self.until_one_goose(rest)
        self.assert_dead(*pids)
        harness.until("the frozen node has exited", lambda: not processes.exists(node))

    def test_hundreds_of_processes_die_before_failover_if_node_or_keeper_is_killed(self):
        many = self.script("""for _ in $(seq 300); do setsid sleep 1000 & done
            echo "start" >>$BOOK; while :; do sleep 0.1; done""")
        for level in ("cgroup", "sweep", "pidns"):
            for whom in ("node", "keeper"):
                with self.subTest(f"{level}, {whom}"):
                    self.need(level)
                    self.book.write_text("")
                    first, *rest = self.cluster_of_three("--contain", level, cmd=many,
                                                         DUCK_PROMISE=TEN_SECONDS)
                    self.until_line("start")
                    mine = harness.until("the workload has more than 300 processes", lambda: (
                        len(them := self.marked(first)) > 300 and them))
                    os.kill(first.pid() if whom == "node" else first.process.pid, signal.SIGKILL)
                    self.until_one_goose(rest)
                    self.assert_dead(*mine)
                    self.end_all()

    def marked(self, node):
        """Returns the PIDs of all processes that have this node's DUCK_RUN_ID."""
        environments = {pid: processes.words_of(f"/proc/{pid}/environ")
                        for pid in sorted(processes.everyone())}
        mine = f"DUCK_ID={node.status()['id']}"
        run = next(entry for env in environments.values() if mine in env
                   for entry in env if entry.startswith("DUCK_RUN_ID="))
        return [pid for pid, env in environments.items() if run in env]

    def test_workload_dies_before_failover_if_the_keeper_is_killed(self):
        first, *rest = self.cluster_of_three("--on-duck", self.hook(self.HOOK),
                                             DUCK_PROMISE=TEN_SECONDS)
        command, daemon = self.started()
        node = first.pid()
        first.process.kill()
        new = self.until_one_goose(rest)
        self.assert_dead(command, daemon)
        cause = f"{first.address} lost its keeper (watchdog process)"
        self.assertIn(f"on-duck {cause}\n", self.book.read_text())
        self.assertEqual(new.status()["cause_code"], "unguarded")
        self.assertEqual(new.status()["cause"], f"{cause} and handed over to {new.address}")
        harness.until("the node exits after its keeper dies", lambda: not processes.exists(node))
        self.assert_says(first, "this node killed all of the workload's processes")

    def test_workload_dies_before_failover_after_a_keeper_crash_even_with_zero_grace(self):
        self.goose_meets(lambda goose: goose.process.kill(), "--grace", "0ms")

    def test_handover_kills_the_workload_even_if_the_keepers_socket_is_full(self):
        """The keeper is frozen and its socket is full when the node starts to hand over. It resumes
        before the node has stepped down.
        """
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.LONG)
        command, daemon = self.started()
        first.signal(signal.SIGSTOP)
        for _ in range(400):
            self.ask(first, "/status?hold=1")
        with subprocess.Popen([harness.PROGRAM, "handover", "--node", first.address],
                              env=harness.environment(), stdout=subprocess.DEVNULL) as handover:
            time.sleep(0.3)  # The node tries and fails to notify the keeper.
            first.signal(signal.SIGCONT)
            self.until_one_goose(rest)
            handover.wait(harness.LIMIT)
        self.assert_dead(command, daemon)

    def test_workload_dies_before_failover_if_the_node_hangs(self):
        self.goose_meets(lambda goose: os.kill(goose.pid(), signal.SIGSTOP))

    def test_workload_dies_before_failover_if_the_keeper_hangs(self):
        first, rest = self.goose_meets(lambda goose: goose.signal(signal.SIGSTOP))
        new = self.until_one_goose(rest)
        self.assertIn("got no response from its keeper", new.status()["cause"])
        first.signal(signal.SIGCONT)
        harness.until("the old goose reports `guarded` again", lambda: first.status()["guarded"])
        self.until_one_goose([first, *rest])

    def test_pid_namespace_dies_if_node_and_keeper_are_killed_together(self):
        self.need("pidns")
        first, *rest = self.cluster_of_three("--contain", "pidns", cmd=self.stays("trap '' TERM"))
        self.started()
        mine = self.marked(first)
        self.assertGreaterEqual(len(mine), 2, "expected at least the command and its daemon to run")
        first.kill()
        harness.until("all of the workload's processes are dead", lambda: not any(map(alive, mine)))
        self.until_one_goose(rest)

    def test_suspended_keeper_resumes_and_kills_the_command_when_its_node_dies(self):
        """A side process that outlives the node must not delay the keeper."""
        first = self.run_one("--contain", "sweep", "--on-change", "true")
        pids, node = self.started(), first.pid()
        side = harness.until("the side process has started", lambda: (
            processes.child_named(node, "ddg-on-change")
            or processes.child_named(first.process.pid, "ddg-on-change")))
        self.addCleanup(processes.kill, side)
        for pid in side, first.process.pid:
            os.kill(pid, signal.SIGSTOP)
            harness.until(f"process {pid} is suspended", lambda: processes.stands_still(pid))
        os.kill(node, signal.SIGKILL)
        self.assertEqual(first.wait(), 128 + signal.SIGKILL)
        self.assert_dead(*pids)

    def test_late_kill_is_logged_when_a_frozen_node_and_keeper_resume(self):
        first, *rest = self.cluster_of_three("--contain", "sweep")
        pids = *self.started(), first.pid(), first.process.pid
        for pid in pids[2:]:
            os.kill(pid, signal.SIGSTOP)
        self.until_one_goose(rest)
        self.started(2)
        for pid in pids[2:]:
            os.kill(pid, signal.SIGCONT)
        self.assert_says(first, "after its lease expired because this node and its keeper", 1)
        self.assert_dead(*pids[:2])

    def test_workload_dies_when_the_lease_expires(self):
        """A goose that is cut off from the other nodes must stop CMD before they can start it."""
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.SHORT_PROMISE)
        command, daemon = self.started()
        for node in rest:
            os.kill(node.pid(), signal.SIGSTOP)
        harness.until("the command and its daemon are dead",
                      lambda: not alive(command) and not alive(daemon))
        self.assert_says(first, "could not renew its lease in time")
        self.assert_says(first, "the lease was not renewed in time; stopping the command")
        for node in rest:
            os.kill(node.pid(), signal.SIGCONT)
        self.until_one_goose([first, *rest])
        self.started(2)

    def test_workload_dies_when_the_lease_expires_while_the_keeper_is_frozen(self):
        """The keeper is frozen too briefly for the node to consider it unresponsive."""
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.SHORT_PROMISE)
        command, daemon = self.started()
        for node in rest:
            os.kill(node.pid(), signal.SIGSTOP)
        harness.until("less than 400 ms of the goose's lease remain",
                      lambda: ((first.status() or {}).get("lease_ms") or 0) < 400)
        first.signal(signal.SIGSTOP)
        harness.until("the command and its daemon are dead",
                      lambda: not alive(command) and not alive(daemon))
        first.signal(signal.SIGCONT)
        for node in rest:
            os.kill(node.pid(), signal.SIGCONT)
        self.until_one_goose([first, *rest])
        self.started(2)


if __name__ == "__main__":
    harness.main()
