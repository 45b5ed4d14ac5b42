"""`duckduckgoose run --name` on three machines, each with a node and a runner. Whatever is killed,
at most one command runs, and the next starts only after the previous one is dead.
"""

import os
import signal

from tests.support import harness, processes
from tests.support.processes import alive, kill
from tests.support.run_fixture import NO_OTHER, Starts
from tests.support.runner_fixture import RunnersTest


class RunNameTest(RunnersTest):
    def setUp(self):
        super().setUp()
        self.starts = self.enterContext(Starts(self.book))
        self.machines = self.cluster_for_services()
        self.runners = [self.start_runner(node) for node in self.machines]

    def tearDown(self):
        super().tearDown()
        self.starts.verify()

    def start_runner(self, node):
        return self.run_at(node.port, cmd=self.stays(NO_OTHER))

    def command(self, times):
        """Waits until the command has started `times` times. Returns its PIDs and its runner."""
        pids = self.started(times)
        return pids, next(it for it in self.runners
                          if it.runs() and pids[0] in processes.children(it.process.pid))

    def replace(self, runner):
        """Replaces an exited runner with a new one on the same node."""
        runner.wait()
        node = next(it for it in self.machines if it.port == runner.port)
        self.runners[self.runners.index(runner)] = self.start_runner(node)

    def test_crashed_command_restarts_on_the_same_machine(self):
        (pid, _), runner = self.command(1)
        kill(pid)
        self.assertIs(self.command(2)[1], runner)
        self.assertEqual(len(set(self.starts.look())), 1)

    def test_service_moves_when_its_runner_or_keeper_dies(self):
        _, runner = self.command(1)
        kill(runner.pid())
        _, second = self.command(2)
        self.assertIsNot(second, runner)
        self.assertEqual(runner.wait(), 128 + signal.SIGKILL)
        self.replace(runner)
        kill(second.process.pid)  # Kills only the keeper.
        left, third = self.command(3)
        self.assertIsNot(third, second)
        self.replace(second)
        third.kill()  # Kills runner and keeper together, so neither can kill the command.
        self.assertIsNot(self.command(4)[1], third)
        self.assertFalse(any(map(alive, left)))
        self.assertEqual(len(set(self.starts.look())), 4)

    def test_service_keeps_running_while_its_node_restarts(self):
        pids, runner = self.command(1)
        node = next(it for it in self.machines if it.port == runner.port)
        self.assertEqual(node.stop(), 0)
        node.start()
        self.until_one_goose(self.machines)
        os.kill(node.pid(), signal.SIGKILL)
        node.wait()
        node.start()
        self.until_voters(self.machines, 3)
        harness.until("the goose has led long enough for all earlier leases to expire", lambda: (
            self.goose_of(self.machines).status()["since_ms"] > 2125 * harness.PROMISE_S))
        self.assertTrue(all(map(alive, pids)),
                        f"expected the command and its daemon to keep running:\n{runner.words()}")
        self.assertEqual(len(self.starts.look()), 1)

    def test_service_moves_when_its_runner_stops(self):
        pids, runner = self.command(1)
        self.assertEqual(runner.stop(), 0, runner.words())
        self.assertFalse(any(map(alive, pids)))
        self.assertIsNot(self.command(2)[1], runner)


if __name__ == "__main__":
    harness.main()
