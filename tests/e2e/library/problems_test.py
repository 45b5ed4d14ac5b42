"""Runs a task of lead() that fails or hangs beside nodes, beside sidecars and under --warm.

usage: problems_test.py PROGRAM LIBRARY [CLASS]
"""

import json
import pathlib
import sys

from tests.support import fake_store, harness
from tests.support.library_fixture import SOURCES, WorkersTest
from tests.support.probes import metrics_of
from tests.support.runner_fixture import Runner
from tests.support.waiting import until

FAILURE, HANG = "the task raised ConnectionRefusedError", "the task has made no progress"
STARTED, FAILED = "turn for service mail started", "ConnectionRefusedError"


class ProblemsTest(WorkersTest):
    def set_mode(self, machine, word):
        """Tells the machine's workers to "work", "fail" or "hang", and returns the file."""
        draft = pathlib.Path(self.folder, "draft")
        draft.write_text(word)
        return draft.replace(draft.with_name(f"{machine.port}.mode"))

    def command(self, machine, mode):
        return sys.executable, "-B", SOURCES / "unreliable_worker.py", self.set_mode(machine, mode)


class Scenarios:
    """A subclass provides the machines, and the text in which an operator sees a problem."""

    def start(self, machine, mode, *variables):
        return self.worker(machine, "env", *variables, *self.command(machine, mode),
                           *self.where(machine))

    @staticmethod
    def metric(machine, name):
        return metrics_of(machine).get(f"duckduckgoose_name_{name}{{name=mail}}")

    def until_problem(self, machine, text):
        until(f"the operator sees {text!r}", lambda: text in self.shown(machine))
        until("the service is unhealthy but running", lambda: (
            self.metric(machine, "healthy"), self.metric(machine, "running")) == (0, 1))

    def repair(self, machine):
        self.set_mode(machine, "work")
        until("the service is healthy", lambda: self.metric(machine, "healthy") == 1)

    def test_failing_task_moves_to_the_spare_with_three_workers_on_each_machine(self):
        def count(workers, start):
            return sum(len(it.lines(start)) for it in workers)
        a, b = self.two_machines()
        on_a = [self.start(a, "work", "YIELD_INTERVAL=10") for _ in range(3)]
        until("the first machine sends mail", lambda: count(on_a, "sent mail"))
        on_b = [self.start(b, "work") for _ in range(3)]
        until("all other workers are waiting", lambda: all(it.words() for it in on_a + on_b))
        self.until_spare(b)
        self.set_mode(a, "fail")
        until("the spare sends mail", lambda: count(on_b, "sent mail"))
        if isinstance(self, Nodes):  # A busy spare can miss the 3 s for which a sidecar yields.
            self.assertEqual(count(on_a, FAILED), 3)
        self.assertTrue(all(it.runs() for it in on_a + on_b))

    def test_failures_and_a_hang_are_shown_until_the_task_recovers(self):
        machine = self.machine()
        worker = self.start(machine, "fail")
        worker.until_line(FAILED, 5)  # Without a spare, the task continues in a second turn.
        self.until_problem(machine, FAILURE)
        self.assertNotIn("hunter2", self.shown(machine) + machine.words())
        self.repair(machine)
        self.assertEqual(self.metric(machine, "failures_total"), len(worker.lines(FAILED)) - 2)

        self.set_mode(machine, "hang")
        self.until_problem(machine, HANG)
        self.repair(machine)
        self.assertEqual(len(worker.lines(STARTED)), 2, "expected a hang not to end the turn")


class Nodes(Scenarios, ProblemsTest):
    def machine(self):
        return self.first_for_services()

    def two_machines(self):
        return self.cluster_for_services()[1:]

    @staticmethod
    def where(_):
        return []

    @staticmethod
    def shown(node):
        return json.dumps(node.survey()["findings"])

    def until_spare(self, node):
        until("the service has a spare",
              lambda: self.ask(node, "/names")["names"][0].get("waiting"))

    def test_every_report_in_a_burst_counts_as_a_failure(self):
        node = self.machine()
        self.worker(node, sys.executable, "-B", "-c", """if True:
            import duckduckgoose
            with duckduckgoose.join("mail") as election:
                turn = election.wait()
                for number in range(1, 101):
                    turn.report_problem(f"mail {number} has bounced")
                turn.sleep(1000)""")
        self.until_problem(node, "mail 100 has bounced")
        self.assertEqual(self.metric(node, "failures_total"), 100)

    def test_problem_survives_a_restart_of_the_node(self):
        node = self.two_machines()[0]
        worker = self.worker(node, sys.executable, "-B", "-c", r"""if True:
            import duckduckgoose
            for turn in duckduckgoose.join("mail"):
                turn.report_problem('the relay is down: "\\\n\x85\udc80' + "€" * 100)
                turn.sleep(1000)""")
        self.until_problem(node, "the relay is down")
        node.stop()
        node.start()
        until("the node responds", node.status)
        self.until_problem(node, "the relay is down")
        worker.kill()
        until("the finding is gone", lambda: "the relay is down" not in self.shown(node))


class Sidecars(Scenarios, ProblemsTest):
    def setUp(self):
        super().setUp()
        self.store = fake_store.FakeStore(self.folder)

    def variables(self, sidecar):
        return {"DUCK_ELECTOR": self.store.elector, "DUCK_LEASE": "20s", "DUCK_DATA": sidecar.data,
                "DUCK_LIBRARY_SOCKET": self.where(sidecar)[0]}

    def machine(self):
        it = self.node(Runner)
        return it.start_as([harness.PROGRAM, "run", "--name=mail", f"--probe-port={it.port}"],
                           **self.variables(it))

    def two_machines(self):
        return self.machine(), self.machine()

    def where(self, sidecar):
        return [f"{self.folder}/{sidecar.port}.sock"]

    @staticmethod
    def shown(sidecar):
        return sidecar.words()

    def until_spare(self, sidecar):
        until("the sidecar is a spare", lambda: "waiting as a spare" in harness.call(
            "status", "--name=mail", env=harness.environment(**self.variables(sidecar)))[1])


class Warm(ProblemsTest):
    def test_runner_ignores_problems_and_the_task_continues(self):
        machine = self.node()
        runner = self.worker(machine, "env", "-u", "DUCK_PORT", harness.PROGRAM, "run", "--warm",
                             "--name=mail", "--elector", fake_store.in_a_file(self.folder), "--",
                             *self.command(machine, "fail"))
        self.addCleanup(runner.stop)
        runner.until_line(FAILED, 7)
        self.set_mode(machine, "work")
        runner.until_line("sent mail")
        self.assertEqual(len(runner.lines(STARTED)), 2, runner.words())
        self.assertNotIn(FAILURE, runner.words())


if __name__ == "__main__":
    harness.main()
