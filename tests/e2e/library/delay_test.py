"""Tests the library's takeover delay on three nodes, as argued in docs/internals/safety.md.

usage: delay_test.py PROGRAM LIBRARY
"""

import concurrent.futures
import signal

from tests.support import harness
from tests.support.library_fixture import SlowWorkersTest

# Work must finish within the first delay, even on a busy machine. The second is for overruns.
DELAY_S, SHORT_DELAY_S = 4 * harness.PROMISE_S, harness.PROMISE_S


class Delay(SlowWorkersTest):
    def begin(self, **options):
        """Starts an active worker on node a, and a spare on node b."""
        self.goose, self.a, self.b = self.cluster_for_services()
        self.active = self.start(self.a, **options)
        self.active.until_line("begin")
        self.spare = self.start(self.b, **options)
        self.until_service(self.goose, "waiting")

    def until_blocked(self):
        cause = f"waiting for the service to finish stopping on {self.a.address}: its program is"
        harness.until("the active worker blocks the service", lambda: cause in (
            self.until_service(self.goose, "stopping").get("cause") or ""))

    def test_work_survives_a_pause_and_a_restart_of_the_node_during_the_delay(self):
        self.begin(takeover_delay=DELAY_S)
        self.a.kill()
        self.until_service(self.goose, "stopping")
        self.active.signal(signal.SIGSTOP)
        self.a.start()
        harness.until("the node is back", self.a.status)
        self.active.signal(signal.SIGCONT)
        self.until_blocked()
        self.active.signal(signal.SIGTERM)
        self.finish(self.active)
        self.assertEqual(self.active.wait(), 0)
        self.spare.until_line("begin")

    def test_sibling_that_reconnects_first_does_not_cut_the_delay_short(self):
        self.begin(takeover_delay=DELAY_S)
        self.spare.kill()
        sibling = self.start(self.a, takeover_delay=DELAY_S)
        self.active.signal(signal.SIGSTOP)
        self.a.kill()
        self.a.start()
        self.until_service(self.goose, "stopping")
        self.until_service(self.goose, "waiting")
        self.active.signal(signal.SIGCONT)
        sibling.until_line("begin")
        self.assertEqual(self.active.wait(), -signal.SIGKILL)
        self.assertIn(f"the lease was not renewed; takeover_delay is {DELAY_S} s",
                      self.active.words())

    def test_frozen_program_is_killed_before_its_successor_begins(self):
        self.begin(takeover_delay=SHORT_DELAY_S, alone=True)
        self.active.signal(signal.SIGSTOP)
        self.spare.until_line("begin")
        self.active.signal(signal.SIGCONT)
        self.assertEqual(self.active.wait(), -signal.SIGKILL)

    def test_program_that_is_never_killed_blocks_the_service_until_it_stops(self):
        self.begin(takeover_delay=SHORT_DELAY_S, stop_time=1, kill=False)
        self.ask(self.goose, "/names/mail/handover", b"{}")
        self.until_blocked()
        self.finish(self.active)
        self.spare.until_line("begin")

    def test_death_of_a_program_with_the_alone_option_skips_the_delay(self):
        self.begin(takeover_delay=SHORT_DELAY_S, alone=True)
        self.start(self.goose, takeover_delay=300, priority=1)  # The longest delay would apply.
        self.until_service(self.goose, "differs")
        self.active.kill()
        self.spare.until_line("begin")

    def test_disable_waits_for_the_work_in_progress(self):
        self.begin(takeover_delay=DELAY_S)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            disabling = pool.submit(self.goose.command, "disable", "mail")
            self.active.until_line("turn is ending")
            self.assertFalse(self.until_service(self.goose, "disabled")["disabled"]["stopped"])
            self.finish(self.active)
            self.assertEqual(disabling.result()[0], 0, disabling.result())
        self.assertEqual(self.goose.command("enable", "mail")[0], 0)
        self.active.until_line("begin", 2)

    def test_status_reports_a_replica_with_a_different_delay(self):
        self.begin(takeover_delay=SHORT_DELAY_S)
        self.assertNotIn("differ", self.goose.command("status", "--all")[1])
        self.start(self.goose)
        self.until_service(self.goose, "differs")
        code, out, _ = self.goose.command("status", "--all")
        self.assertEqual(code, 1, out)
        self.assertIn(f"takeover_delay={SHORT_DELAY_S}s)", out)


if __name__ == "__main__":
    harness.main()
