"""--on-change: each node reports a new goose, and a failover never waits for the hook."""

import os
import signal

from tests.support import harness
from tests.support.processes import alive
from tests.support.run_fixture import RunTest


class OnChange(RunTest):
    TELL = 'echo "$DUCK_ID $DUCK_GOOSE $DUCK_TOKEN" >>$BOOK'

    def until_told(self, nodes, goose):
        """Waits until every node's hook has reported the current goose."""
        token = goose.status()["token"]
        lines = [f"{node.status()['id']} {goose.address} {token}" for node in nodes]
        harness.until("every node's on-change hook has reported the goose",
                      lambda: set(lines) <= set(self.lines()))

    def test_runs_once_on_each_node_for_each_goose(self):
        old, duck, _ = nodes = self.cluster(3, DUCK_ON_CHANGE=self.hook(self.TELL))
        self.until_told(nodes, old)
        harness.until("the duck has written its history file", (duck.data / "history").exists)
        self.assertEqual(duck.stop(), 0)
        duck.start(DUCK_ON_CHANGE=self.hook(self.TELL))
        self.until_voters(nodes, 3)
        self.assertEqual(old.command("handover")[0], 0)
        self.until_told(nodes, self.until_one_goose(nodes))
        self.assertEqual(len(self.lines()), 6,
                         "expected one hook run per node and goose, and none for the restart")

    def test_runs_when_there_has_been_no_goose_for_a_while(self):
        goose, *ducks = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE,
                                     DUCK_ON_CHANGE=self.hook(self.TELL))
        id = goose.status()["id"]
        for node in ducks:
            node.kill()
        self.until_line(f"{id}  ")

    def test_hanging_hook_does_not_delay_failover_and_dies_with_its_node(self):
        hook = self.hook("trap '' TERM; setsid sleep 1000 & echo \"hook $!\" >>$BOOK; wait")
        nodes = self.cluster_of_three("--on-change", hook, DUCK_PROMISE=harness.LONG)
        first, *rest = nodes
        self.started()
        harness.until("the hanging on-change hook has started on all three nodes",
                      lambda: sum(line.startswith("hook ") for line in self.lines()) >= 3)
        hanging = [int(line.split()[1]) for line in self.lines() if line.startswith("hook ")]
        os.kill(first.pid(), signal.SIGKILL)
        self.until_one_goose(rest)
        for node in rest:
            node.signal(signal.SIGTERM)
        for node in nodes:
            node.wait()
        harness.until(f"the processes {hanging} of the hanging hooks have exited",
                      lambda: not any(alive(pid) for pid in hanging))

    def test_hook_failure_is_logged_with_its_exit_code(self):
        node = self.first(DUCK_ON_CHANGE="exit 3")
        self.assert_says(node, "the on-change hook failed: exit code 3")


if __name__ == "__main__":
    harness.main()
