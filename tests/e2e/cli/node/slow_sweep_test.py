"""A scan of /proc that takes longer than the lease. The node must keep renewing its lease during
the scan.
"""

import signal

from tests.support import harness
from tests.support.processes import alive
from tests.support.run_fixture import RunTest


class SlowSweep(RunTest):
    def test_kills_all_processes_before_another_node_becomes_the_goose(self):
        nodes = self.cluster_of_three("--contain", "sweep", **PRELOAD,
                                      SLOW_SWEEP=1250 * harness.PROMISE_S)
        old = self.goose_of(nodes)
        command, daemon = self.started()
        token = old.status()["token"]
        old.process.send_signal(signal.SIGKILL)
        rest = [node for node in nodes if node is not old]
        new = self.goose_of(rest)
        self.assertFalse(alive(command) or alive(daemon),
                         "expected the old goose's command and daemon to die before the failover")
        cause = self.until_one_goose(rest).status()
        self.assertEqual(cause["cause_code"], "unguarded", cause["cause"])
        self.assertNotIn("lease was not renewed in time", old.words())
        self.assertNotIn("survived SIGKILL", old.words())
        self.assertGreater(new.status()["token"], token)


if __name__ == "__main__":
    PRELOAD = harness.preloading(harness.path_argument(2))
    harness.main()
