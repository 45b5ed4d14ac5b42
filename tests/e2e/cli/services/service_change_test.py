"""A service's on-change hook reports each change on its machine, and nothing waits for it."""

import pathlib

from tests.support import fake_store, harness
from tests.support.runner_fixture import Runner, ServiceTest

TELL = 'echo "$DUCK_NAME|$DUCK_STATE|$DUCK_CAUSE" >>"$FILE.told"'
CHECK = 'test ! -e "$FILE"'


class ServiceChanges(ServiceTest):
    def fault_of(self, node):
        return pathlib.Path(self.folder, f"fault-{node.port}")

    def run_told(self, node, *options, hook=TELL):
        return self.run_at(node.port, "--on-change", hook, *options, FILE=self.fault_of(node))

    def told(self, node):
        path = self.fault_of(node).with_suffix(".told")
        return [it.split("|") for it in path.read_text().splitlines()] if path.exists() else []

    def until_told(self, node, *states):
        """Waits until the hook has reported these states, and returns their causes."""
        harness.until(f"{node.address} has run its on-change hook for each of {list(states)}",
                      lambda: len(self.told(node)) >= len(states))
        self.assertEqual([it[:2] for it in self.told(node)], [[self.name, it] for it in states])
        return [it[2] for it in self.told(node)]

    def start_both(self, *options):
        runner = self.run_told(self.a, *options)
        self.until_told(self.a, "running")
        self.run_told(self.b, *options)
        self.until_machines("running", "waiting")
        return runner

    def test_reports_a_handover_on_both_machines(self):
        self.start_both()
        self.assertEqual(self.a.command("handover", "--name", self.name)[0], 0)
        self.assertIn("handed over", self.until_told(self.a, "running", "stopped")[1])
        self.assertIn("an operator moved", self.until_told(self.b, "running")[0])

    def test_reports_a_crash_of_the_active_machine_to_a_spare_that_does_not_vote(self):
        spare = self.joined(self.a)
        self.until_voters([self.a, self.b, self.c, spare], 3)
        runner = self.run_told(self.b)
        self.until_told(self.b, "running")
        self.run_told(spare)
        self.until_machines("running", "waiting")
        self.b.kill()
        runner.crash()
        cause, = self.until_told(spare, "running")
        self.assertEqual(cause, f"{self.b.address} stopped responding")

    def test_reports_a_spare_as_unready_if_it_loses_its_node_or_the_quorum(self):
        self.start_both()
        self.run_told(self.c)
        self.until_machines("running", "waiting", "waiting")
        self.a.kill()
        self.c.kill()
        self.assertIn("quorum", self.until_told(self.b, "unready")[0])
        self.assertIn("local node", self.until_told(self.c, "unready")[0])
        self.c.start()
        for node in self.b, self.c:
            harness.until(f"the on-change hook on {node.address} reports a state after `unready`",
                          lambda it=node: self.told(it)[1:2])
            self.assertIn(self.told(node)[1][1], ("ready", "running"))

    def test_reports_failed_instead_of_stopped_while_the_on_duck_hook_fails(self):
        self.start_both("--on-duck", CHECK)
        self.fault_of(self.a).touch()
        self.a.command("handover", "--name", self.name)
        self.until_told(self.b, "running")
        self.until_machines("running", "aside")
        self.assertIn("on-duck", self.until_told(self.a, "running", "failed")[1])
        self.fault_of(self.a).unlink()
        self.until_told(self.a, "running", "failed", "stopped")

    def test_reports_a_failed_health_check_and_the_later_recovery(self):
        self.start_both("--health", CHECK, "--ready", CHECK)
        self.fault_of(self.a).touch()
        causes = self.until_told(self.a, "running", "failed", "stopped", "unready")
        self.assertIn("health check", causes[1])
        self.assertIn("has failed", causes[2])
        self.until_told(self.b, "running")
        self.fault_of(self.a).unlink()
        self.until_told(self.a, "running", "failed", "stopped", "unready", "ready")

    def test_reports_a_spare_that_is_not_ready(self):
        self.start_both("--ready", CHECK)
        self.fault_of(self.b).touch()
        self.assertIn("DUCK_READY", self.until_told(self.b, "unready")[0])
        self.fault_of(self.b).unlink()
        self.until_told(self.b, "unready", "ready")

    def test_reports_a_lost_lease(self):
        self.start_both()
        self.b.kill()
        self.c.kill()
        self.assertIn("lease", self.until_told(self.a, "running", "stopped")[1])

    def test_reports_the_service_as_stopped_when_its_runner_shuts_down(self):
        runner = self.start_both()
        self.assertEqual(runner.stop(), 0)
        self.assertIn("runner is stopping", self.until_told(self.a, "running", "stopped")[1])

    def test_hanging_hook_blocks_neither_handover_nor_shutdown(self):
        runner = self.run_told(self.a, hook=f"{TELL}; sleep 1000")
        self.until_told(self.a, "running")
        self.run_told(self.b)
        self.until_machines("running", "waiting")
        self.assertEqual(self.a.command("handover", "--name", self.name)[0], 0)
        self.until_told(self.b, "running")
        self.assertEqual(runner.stop(), 0)
        self.until_told(self.a, "running")

    def test_runner_does_not_inherit_the_nodes_on_change_hook(self):
        runner = self.run_at(self.a.port, DUCK_ON_CHANGE=TELL, FILE=self.fault_of(self.a))
        self.started()
        self.assertEqual(runner.stop(), 0)
        self.assertEqual(self.told(self.a), [])

    def test_runner_with_an_external_store_does_not_inherit_the_nodes_on_change_hook(self):
        runner = self.node(Runner)
        runner.start_as([harness.PROGRAM, "run", "--name", self.name, "--elector",
                         fake_store.in_a_file(self.folder), "--", *self.stays()],
                        DUCK_DATA=runner.data, DUCK_ON_CHANGE=TELL, FILE=self.fault_of(self.a))
        self.started()
        self.assert_says(runner, "is on this machine")
        self.assertEqual(runner.stop(), 0)
        self.assertEqual(self.told(self.a), [])


if __name__ == "__main__":
    harness.main()
