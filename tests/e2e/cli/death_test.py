"""If the node or its keeper dies or stops, all processes of the goose are dead before there is
another goose.
"""

import contextlib
import os
import pathlib
import signal
import subprocess
import time

from tests.support import harness, processes
from tests.support.processes import alive
from tests.support.run_fixture import RunTest

TEN_SECONDS = "10s"


class Death(RunTest):
    """CMD and its daemon are dead before another node is the goose, whichever process dies."""

    HOOK = 'echo "on-duck $DUCK_CAUSE" >>$BOOK'

    def assert_dead(self, *pids):
        for pid in pids:
            self.assertFalse(alive(pid), pathlib.Path(f"/proc/{pid}/stat"))

    def goose_meets(self, harm, *options, **variables):
        """Does `harm` to a goose that runs CMD. When there is a new goose, CMD and its daemon must
        be dead.
        """
        first, *rest = self.cluster_of_three(*options, **variables)
        pids = self.started()
        harm(first)
        self.until_one_goose(rest)
        self.assert_dead(*pids)
        return first, rest

    def test_of_the_node(self):
        for level in ("cgroup", "sweep", "pidns"):
            with self.subTest(level):
                self.need(level)
                self.book.write_text("")
                first, *rest = self.cluster_of_three(
                    "--contain", level, "--on-duck", self.hook(self.HOOK), DUCK_PROMISE=TEN_SECONDS)
                self.assertEqual(first.status()["containment"], level)
                self.started()
                mine = self.marked(first)
                self.assertGreaterEqual(len(mine), 2, "CMD and its daemon")
                os.kill(first.pid(), signal.SIGKILL)
                new = self.until_one_goose(rest)
                self.assert_dead(*mine)
                self.assertEqual(new.status()["cause_code"], "proof_of_death")
                self.assertIn("on-duck its node died", self.book.read_text())
                self.assertEqual(first.wait(), 137)
                self.end_all()

    def test_of_the_keeper_when_it_and_the_node_are_stopped(self):
        """The kernel kills the keeper when the lease ends, and so CMD too."""
        self.need("pidns")
        first, *rest = self.cluster_of_three("--contain", "pidns")
        self.started()
        pids = self.marked(first)
        node = first.pid()
        for pid in (first.process.pid, node):
            os.kill(pid, signal.SIGSTOP)
        self.until_one_goose(rest)
        self.assert_dead(*pids)
        harness.until("the node has been woken and stops", lambda: not processes.exists(node))

    def test_of_the_node_or_the_keeper_with_hundreds_of_processes(self):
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
                    mine = harness.until("all can be seen", lambda: (
                        len(them := self.marked(first)) > 300 and them))
                    os.kill(first.pid() if whom == "node" else first.process.pid, signal.SIGKILL)
                    self.until_one_goose(rest)
                    self.assert_dead(*mine)
                    self.end_all()

    def marked(self, node):
        """All processes of this machine that have the DUCK_RUN_ID of the node."""
        environments = {}
        for entry in pathlib.Path("/proc").iterdir():
            if entry.name.isdigit():
                with contextlib.suppress(OSError):
                    environments[int(entry.name)] = (entry / "environ").read_bytes().split(b"\0")
        mine = f"DUCK_ID={node.status()['id']}".encode()
        run = next(entry for env in environments.values() if mine in env
                   for entry in env if entry.startswith(b"DUCK_RUN_ID="))
        return [pid for pid, env in environments.items() if run in env]

    def test_of_the_keeper(self):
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
        harness.until("the node has stopped", lambda: not processes.exists(node))
        self.assert_says(first, "this node killed all of the workload's processes")

    def test_of_the_keeper_when_killing_takes_longer_than_the_grace(self):
        self.goose_meets(lambda goose: goose.process.kill(), "--grace", "0ms")

    def test_of_the_tenure_while_the_keeper_cannot_hear_it(self):
        """The keeper is stopped and its line is full when the node hands over. It wakes before the
        node has given up the leadership.
        """
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.LONG)
        command, daemon = self.started()
        first.signal(signal.SIGSTOP)
        for _ in range(400):
            self.ask(first, "/status?hold=1")
        with subprocess.Popen([harness.PROGRAM, "handover", "--node", first.address],
                              env=harness.environment(), stdout=subprocess.DEVNULL) as handover:
            time.sleep(0.3)  # the node tries to tell the keeper, in vain
            first.signal(signal.SIGCONT)
            self.until_one_goose(rest)
            handover.wait(harness.LIMIT)
        self.assert_dead(command, daemon)

    def test_of_a_node_that_hangs(self):
        self.goose_meets(lambda goose: os.kill(goose.pid(), signal.SIGSTOP))

    def test_of_a_keeper_that_hangs(self):
        first, rest = self.goose_meets(lambda goose: goose.signal(signal.SIGSTOP))
        new = self.until_one_goose(rest)
        self.assertIn("got no response from its keeper", new.status()["cause"])
        first.signal(signal.SIGCONT)
        harness.until("it is guarded again", lambda: first.status()["guarded"])
        self.until_one_goose([first, *rest])

    def test_of_both_at_once(self):
        self.need("pidns")
        first, *rest = self.cluster_of_three("--contain", "pidns", cmd=self.stays("trap '' TERM"))
        self.started()
        mine = self.marked(first)
        self.assertGreaterEqual(len(mine), 2, "CMD and its daemon")
        first.kill()
        harness.until("the kernel has killed them", lambda: not any(map(alive, mine)))
        self.until_one_goose(rest)

    def test_comes_late_if_both_are_stopped_and_is_told_then(self):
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

    def test_of_the_lease(self):
        """The goose is cut off from all others. CMD has to end, and another node runs it only after
        that.
        """
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.SHORT_PROMISE)
        command, daemon = self.started()
        for node in rest:
            os.kill(node.pid(), signal.SIGSTOP)
        harness.until("CMD is dead", lambda: not alive(command) and not alive(daemon))
        harness.until("it says why", lambda: "could not renew its lease in time" in first.words())
        self.assert_says(first, "the lease was not renewed in time; stopping the command")
        for node in rest:
            os.kill(node.pid(), signal.SIGCONT)
        self.until_one_goose([first, *rest])
        self.started(2)

    def test_of_the_lease_while_the_keeper_is_stopped(self):
        """The keeper is stopped for too short a time to count as silent."""
        first, *rest = self.cluster_of_three(DUCK_PROMISE=harness.SHORT_PROMISE)
        command, daemon = self.started()
        for node in rest:
            os.kill(node.pid(), signal.SIGSTOP)
        harness.until("hardly any lease is left",
                      lambda: ((first.status() or {}).get("lease_ms") or 0) < 400)
        first.signal(signal.SIGSTOP)
        harness.until("CMD is dead", lambda: not alive(command) and not alive(daemon))
        first.signal(signal.SIGCONT)
        for node in rest:
            os.kill(node.pid(), signal.SIGCONT)
        self.until_one_goose([first, *rest])
        self.started(2)


if __name__ == "__main__":
    harness.main()
