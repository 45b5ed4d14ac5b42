"""The keeper kills a goose that is stuck in a busy loop, just as it kills a frozen one."""

import contextlib
import os
import signal

from tests.support import harness
from tests.support.processes import alive
from tests.support.run_fixture import RunTest


class EndlessLoop(RunTest):
    def test_keeper_kills_a_spinning_goose_and_all_its_processes(self):
        nodes = self.cluster_of_three(**PRELOAD)
        old = self.goose_of(nodes)
        command, daemon = self.started()
        # The keeper counts only the loop's CPU time, so the loop must get enough of it before the
        # lease expires.
        with contextlib.suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, old.pid(), -10)
        os.kill(old.pid(), signal.SIGUSR2)
        rest = [node for node in nodes if node is not old]
        status = self.until_one_goose(rest).status()
        self.assertEqual(status["cause_code"], "proof_of_death", status["cause"])
        self.assertFalse(alive(command) or alive(daemon),
                         "expected the old goose's workload to be dead")
        self.assertEqual(old.wait(), 128 + signal.SIGKILL)
        self.assert_says(old, "stopped responding and was killed")


if __name__ == "__main__":
    PRELOAD = harness.preloading(harness.path_argument(2))
    harness.main()
