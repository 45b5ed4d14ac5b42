"""Commands that move a workload report a failed on-duck hook, because the next machine starts the
workload anyway.
"""

import pathlib
import shutil

from tests.support import harness
from tests.support.runner_fixture import Runner, RunnersTest


class HookTest(RunnersTest):
    def setUp(self):
        super().setUp()
        self.hook_words = "--on-duck", self.as_former_goose("exit 3")

    def assert_told(self, answer, hook, node, how="(exit code 3)"):
        code, out, err = answer
        self.assertEqual(code, 1, out + err)
        self.assertIn(f"{hook} failed on {node.address} {how}", err)

    def service_on_first(self, *options, spare_options=()):
        """Returns the node that runs the service, and the spare."""
        first, second, _ = self.cluster_for_services()
        self.run_at(first.port, *self.hook_words, *options)
        harness.until("the service is active on the first node", lambda: f"is on {first.address}" in
                      second.command("status", "--name", self.name)[1])
        self.started()
        self.run_at(second.port, *spare_options)
        harness.until("the second node is a spare", lambda: f"spare: {second.address}" in
                      second.command("status", "--name", self.name)[1])
        return first, second


class FailedHook(HookTest):
    def test_makes_a_service_handover_report_failure_although_the_service_moves(self):
        first, second = self.service_on_first()
        answer = second.command("handover", "--name", self.name)
        self.assert_told(answer, f"hook for {self.name}", first)
        self.assertIn(f"is on {second.address}", answer[1])
        self.started(2)

    def test_makes_the_handover_of_a_warm_service_report_failure(self):
        self.hook_words = "--on-duck", self.hook("! grep -q promoted $BOOK || exit 3")
        first, second = self.service_on_first("--warm", "--on-goose",
                                              self.hook("echo promoted >>$BOOK"))
        self.until_line("promoted")
        self.assert_told(second.command("handover", "--name", self.name), f"for {self.name}", first)

    def test_makes_the_handover_of_a_warm_service_report_a_timeout(self):
        self.hook_words = "--on-duck", self.hook("! grep -q promoted $BOOK || sleep 100")
        first, second = self.service_on_first("--warm", "--stop-timeout", "2s", "--on-goose",
                                              self.hook("echo promoted >>$BOOK"))
        self.until_line("promoted")
        answer = second.command("handover", "--name", self.name)
        self.assert_told(answer, f"for {self.name}", first, "(it timed out and was killed")

    def test_makes_a_cordon_that_moves_a_service_report_failure(self):
        first, second = self.service_on_first()
        self.assert_told(second.command("cordon", first.address), f"hook for {self.name}", first)

    def test_makes_a_cordon_report_failure_even_if_another_service_stops_cleanly(self):
        first, second = self.service_on_first()
        other = f"a-{self.name}"
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{other}", ignore_errors=True)
        for node, role in (first, "is on"), (second, "spare:"):
            runner = self.node(Runner, node.port)
            runner.log = pathlib.Path(self.folder, f"other-{node.port}.log")
            runner.start_for(other, "--", "sleep", "1000")
            text = f"{role} {node.address}"
            harness.until(f"the status of the other service says `{text}`",
                          lambda it=text: it in second.command("status", "--name", other)[1])
        self.assert_told(second.command("cordon", first.address), f"hook for {self.name}", first)

    def test_makes_the_handover_of_the_goose_report_failure(self):
        first, *rest = self.cluster_of_three(*self.hook_words)
        self.started()
        self.assert_told(rest[0].command("handover"), "the on-duck hook", first)
        self.assertIn(self.until_one_goose([first, *rest]), rest)


class SlowRetry(HookTest):
    def test_is_a_finding_until_the_hook_of_a_warm_service_succeeds(self):
        promoted = f"{self.folder}/promoted.$DUCK_ID"
        blocker = pathlib.Path(self.folder, "blocker")
        self.addCleanup(blocker.unlink, missing_ok=True)
        self.hook_words = (
            "--warm", "--stop-timeout", "5m",
            "--on-goose", self.hook(f"touch {promoted}; echo promoted >>$BOOK"),
            "--on-duck", self.hook(
                f"if rm {promoted}; then touch {blocker}; exit 3; fi; "
                f"while test -e {blocker}; do echo retrying >>$BOOK; sleep 0.2; done"))
        first, second = self.service_on_first(spare_options=self.hook_words)
        self.until_line("promoted")
        harness.until("all is well", lambda: second.command("status", "--all")[0] == 0)
        self.assert_told(second.command("handover", "--name", self.name), f"for {self.name}", first)
        self.until_line("retrying")
        code, out, _ = second.command("status", "--all")
        self.assertEqual(code, 1, out)
        self.assertIn(f"cannot run {self.name}: the on-duck hook has failed (exit code 3)",
                      " ".join(out.split()))
        blocker.unlink()
        harness.until("all is well again", lambda: second.command("status", "--all")[0] == 0)


class RepeatedCordon(HookTest):
    def setUp(self):
        super().setUp()
        self.marker = pathlib.Path(self.folder, "promoted")
        self.hook_words = ("--on-goose", f"touch {self.marker}.$DUCK_ID",
                           "--on-duck", f"! test -e {self.marker}.$DUCK_ID || exit 3")

    def assert_still_failing(self, answer, hook, node):
        self.assertEqual(answer[0], 1, answer)
        self.assertIn(f"{hook} is failing on {node.address} (exit code 3)", answer[2])

    def assert_succeeds_twice(self, node, subject):
        for _ in range(2):
            self.assertEqual(node.command("cordon", subject)[::2], (0, ""))

    def cordoned_goose(self):
        """Returns a former goose whose hook keeps failing, and another node."""
        first, second, _ = self.cluster_of_three(*self.hook_words)
        self.started()
        self.assert_told(second.command("cordon", first.address), "the on-duck hook", first)
        return first, second

    def test_fails_until_a_retry_of_the_hook_succeeds(self):
        first, second = self.service_on_first()
        self.assert_told(second.command("cordon", first.address), f"for {self.name}", first)
        self.assert_still_failing(second.command("cordon", first.address), self.name, first)
        self.marker.with_suffix("." + first.status()["id"]).unlink()
        harness.until("the cordon succeeds",
                      lambda: second.command("cordon", first.address)[0] == 0)

    def test_fails_for_the_hook_of_a_former_goose(self):
        first, second = self.cordoned_goose()
        self.assert_still_failing(second.command("cordon", first.address), "on-duck hook", first)

    def test_ignores_the_hook_of_a_spare_that_has_never_had_the_service(self):
        first, second, _ = self.cluster_for_services()
        self.run_at(first.port)
        self.started()
        self.run_at(second.port, "--on-duck", "exit 3")
        harness.until("the hook has failed", lambda: "exit code 3" in
                      second.command("status", "--name", self.name, "--json")[1])
        self.assert_succeeds_twice(first, second.address)

    def test_ignores_the_hook_if_no_other_machine_has_taken_over(self):
        first, second, _ = self.cluster_for_services()
        self.run_at(second.port, *self.hook_words)
        self.started()
        self.assertEqual(first.command("disable", self.name)[0], 1)
        self.assert_succeeds_twice(first, second.address)

    def test_ignores_the_hook_of_another_node_at_the_same_address(self):
        broken, _ = self.cordoned_goose()
        first = self.first()
        hidden = self.joined(first, DUCK_ADVERTISE=broken.address, DUCK_OBSERVER="yes")
        self.until_one_goose([first, hidden])
        self.assert_succeeds_twice(first, hidden.status()["id"])


if __name__ == "__main__":
    harness.main()
