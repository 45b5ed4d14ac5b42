"""Runs a task of lead() that kills its worker or has to be killed, beside nodes.

usage: deaths_test.py PROGRAM LIBRARY
"""

import concurrent.futures
import json
import sys

from tests.support import harness
from tests.support.library_fixture import WorkersTest
from tests.support.probes import metrics_of
from tests.support.waiting import until

WORKER = """
import duckduckgoose, signal, sys, threading

def hang(turn):
    print("turn", turn.token, flush=True)
    threading.Event().wait()

duckduckgoose.lead("mail", hang, takeover_delay=1, stop_time=10, priority=int(sys.argv[1]))
signal.pause()
"""


class Deaths(WorkersTest):
    """Machine a is preferred, and has three workers. Machine b is a spare."""

    def setUp(self):
        super().setUp()
        self.goose, self.a, self.b = self.cluster_for_services()
        self.on_a = [self.start(self.a, 200) for _ in range(3)]
        self.until_turns_on_a(1)
        self.spare = self.start(self.b, 100)
        until("b is a spare", lambda: self.b.address in json.dumps(self.service().get("waiting")))

    def start(self, node, priority):
        return self.worker(node, sys.executable, "-B", "-c", WORKER, priority)

    def service(self):
        return self.ask(self.goose, "/names")["names"][0]

    def until_turns_on_a(self, count):
        until(f"a has had {count} turn(s)",
              lambda: sum(len(it.lines("turn")) for it in self.on_a) == count)

    def kill_active_worker(self):
        next(it for it in self.on_a if it.runs() and it.lines("turn")).kill()
        until("the goose knows that the program has ended",
              lambda: self.service().get("why") == "the program ended during its turn")

    def handover(self, *options):
        return self.goose.command("handover", "--name", "mail", *options)

    def test_task_moves_after_its_second_death(self):
        self.kill_active_worker()
        self.until_turns_on_a(2)
        self.kill_active_worker()
        self.spare.until_line("turn")
        self.assertEqual(metrics_of(self.a)["duckduckgoose_name_failures_total{name=mail}"], 2)
        survey = self.goose.survey()
        self.assertIn("its program has ended during 2 recent turns", json.dumps(survey["notes"]))
        self.assertNotIn("has ended during", json.dumps(survey["findings"]))

    def test_handover_waits_for_a_worker_that_has_to_be_killed(self):
        """The stop time, the lease and the delay add up to more than the default timeout."""
        code, out, err = self.handover("--to", self.b.address)
        self.assertEqual(code, 0, out + err)
        self.assertIn(f"mail is on {self.b.address}", out)

    def test_cordon_waits_for_a_worker_that_has_to_be_killed(self):
        code, out, err = self.a.command("cordon")
        self.assertEqual(code, 0, out + err)
        self.spare.until_line("turn")

    def test_handover_fails_if_a_service_that_was_down_returns_to_its_machine(self):
        self.kill_active_worker()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            handover = pool.submit(self.handover)
            until("the goose has accepted the move", lambda: self.service().get("leaves"))
            self.spare.kill()
            code, out, err = handover.result()
        self.assertEqual(code, 1, out + err)
        self.assertIn(f"on {self.a.address} again", err)


if __name__ == "__main__":
    harness.main()
