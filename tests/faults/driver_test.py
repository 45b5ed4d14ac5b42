"""Tests driver.py and observer.py with a scripted cluster, which runs no real nodes."""

import contextlib
import io
import re
import time
import unittest

from tests.faults import sabotage
from tests.support import ROOT, driver, harness
from tests.support.observer import Observer

HUNG = "the node stopped responding and was killed (signal 9)"
KILLED = "the node was killed (signal 9)"
UNPLANNED = "expected only victims and hung nodes to exit"


class ScriptedObserver(Observer):
    def __init__(self):
        super().__init__()
        self.is_blind, self.found = False, []

    def look(self):
        return not self.is_blind

    def violations(self):
        return self.found


class ScriptedNode(harness.Node):
    def start(self):
        return self.start_as(["sleep", "1000"])

    def die(self, last_words):
        with self.log.open("a") as log:
            print(last_words, file=log)
        self.kill()


class Healthy:
    """A mixin for driver.Rounds. unittest would try to run a subclass as a test."""

    fault_names = "crash", "pause"
    rounds_per_cluster = 2

    def setUp(self):
        super().setUp()
        _, self.observer, _ = (self.observe(ScriptedObserver()) for _ in range(3))
        self.first_node, self.second_node = (self.node(ScriptedNode).start() for _ in range(2))

    def inject(self, _fault):
        self.totals["faults"] += 1


class Driver(unittest.TestCase):
    def assert_exits(self, code, text, *words, **overrides):
        """Plays three rounds of Healthy, with these methods and attributes replaced."""
        options = driver.parser(__doc__, rounds=3).parse_args(["unused", *words])
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output), \
                self.assertRaises(SystemExit) as exited:
            driver.main("scripted", type("Scripted", (Healthy, driver.Rounds), overrides), options)
        self.assertIn(text, output.getvalue())
        self.assertEqual(exited.exception.code, code, output.getvalue())

    def test_plays_every_round_even_if_they_do_not_divide_evenly_among_clusters(self):
        self.assert_exits(0, "3 rounds from seed 1, 3 faults, 0 wrong")

    def test_can_require_that_every_fault_is_played(self):
        self.assert_exits(0, "0 wrong", "--all-faults", fault_names=["crash", "pause", "cut"])
        self.assert_exits(1, "the run missed ['pause']", "--all-faults",
                          schedule=lambda _: ["crash"])

    def test_counts_every_failed_check(self):
        self.assert_exits(1, "3 wrong", check=lambda *_: ["too late"])

    def test_reports_a_violation_in_the_round_that_caused_it(self):
        self.assert_exits(1, "round 0, crash: overlap", fault_names=["crash"],
                          inject=lambda it, _: it.observer.found.append("overlap"))

    def test_reports_a_violation_after_the_last_round(self):
        self.assert_exits(1, "after the last round: overlap",
                          finish=lambda it: it.observer.found.append("overlap"))

    def test_prints_an_unexpected_exception(self):
        self.assert_exits(1, "ZeroDivisionError", inject=lambda *_: 1 / 0)

    def test_fails_if_the_cluster_does_not_recover(self):
        def inject(rounds, _fault):
            rounds.is_settled, rounds.patience_s = lambda: False, 0.1
        self.assert_exits(1, "'settled': False", inject=inject)

    def test_fails_if_one_observer_goes_blind(self):
        def inject(rounds, _fault):
            rounds.observer.verify()  # A sighting during the fault is not enough.
            rounds.observer.is_blind, rounds.patience_s = True, 0.1
        self.assert_exits(1, "'seeing nothing': ['the observer ScriptedObserver'", inject=inject)

    def test_any_wait_restarts_and_counts_a_hung_bystander(self):
        words = iter([HUNG, HUNG, HUNG])

        def inject(rounds, _fault):
            rounds.second_node.die(next(words))
            rounds.until("one poll has passed", lambda: True)
            self.assertTrue(rounds.second_node.runs(), "expected the bystander to be restarted")
        self.assert_exits(0, "3 hung bystanders restarted, 0 wrong", inject=inject)

    def test_any_other_death_of_a_bystander_fails_with_its_whole_log(self):
        log = "the first line\n" + "another line\n" * 1000 + KILLED

        def inject(rounds, _fault):
            rounds.victims.add(rounds.first_node)
            rounds.second_node.die(log)
        self.assert_exits(1, log, inject=inject)

    def test_a_hang_before_the_last_start_does_not_excuse_a_death(self):
        words = iter([HUNG, KILLED, HUNG])
        self.assert_exits(1, UNPLANNED, inject=lambda it, _: it.first_node.die(next(words)))

    def test_a_hang_of_a_peer_does_not_excuse_a_death(self):
        log = "the peer stopped responding\n" + KILLED
        self.assert_exits(1, UNPLANNED, inject=lambda it, _: it.first_node.die(log))

    def test_a_bystander_must_not_exit_even_with_code_0(self):
        def inject(rounds, _fault):
            rounds.first_node.kill()
            rounds.first_node.start_as(["true"]).wait()
        self.assert_exits(1, "exited with code 0", inject=inject)

    def test_a_victim_stays_down_until_its_round_ends_and_is_not_counted(self):
        words = iter([HUNG, KILLED, HUNG])

        def inject(rounds, _fault):
            self.assertTrue(rounds.first_node.runs(), "expected a restart between rounds")
            rounds.victims.add(rounds.first_node)
            rounds.first_node.die(next(words))
            rounds.until("one poll has passed", lambda: True)
            self.assertFalse(rounds.first_node.runs(), "expected the victim to stay down")
        self.assert_exits(0, "3 rounds from seed 1, 0 wrong", inject=inject)

    def test_a_victim_that_exits_while_the_cluster_settles_is_restarted(self):
        def inject(rounds, _fault):
            def is_settled():
                del rounds.is_settled
                rounds.first_node.die(KILLED)
                return True
            rounds.victims.add(rounds.first_node)
            rounds.is_settled, rounds.observers = is_settled, []
        self.assert_exits(0, "0 wrong", inject=inject,
                          check=lambda it, _: [] if it.first_node.runs() else ["still down"])

    def test_a_victim_is_a_bystander_in_the_next_round(self):
        def inject(rounds, _fault):
            if rounds.session.played != 1:
                rounds.victims.add(rounds.first_node)
            rounds.first_node.die(KILLED)
        self.assert_exits(1, UNPLANNED, inject=inject)


class ListedRuns(unittest.TestCase):
    def test_the_nightly_run_plays_every_fault_of_every_program(self):
        listed = re.sub(r"#.*|\\\n", "", (ROOT / "tests/process_tests.txt").read_text())
        nightly = [it for it in map(str.split, listed.splitlines()) if it and "nightly" in it[1]]
        programs = [it for it in (ROOT / "tests").rglob("*.py")
                    if "driver.main(" in it.read_text() and it.name != "driver_test.py"]
        self.assertTrue(programs, "expected to find the programs that use the driver")
        for program in programs:
            module = ".".join(program.relative_to(ROOT / "tests").with_suffix("").parts)
            runs = [it for it in nightly if module in it[2:]]
            self.assertTrue(runs, f"expected a nightly run of {module}")
            for run in runs:
                self.assertIn("$all_faults", run, f"expected {run[0]} to require every fault")
                self.assertNotIn("--faults", run, f"expected {run[0]} to leave out no fault")


class Observers(unittest.TestCase):
    def test_an_earlier_sighting_does_not_hide_blindness(self):
        with ScriptedObserver() as observer:
            observer.verify()
            observer.is_blind = True
            self.assertRaisesRegex(AssertionError, "sees something", observer.verify, 0.1)

    def test_a_sighting_dates_from_the_start_of_its_look(self):
        observer, times = ScriptedObserver(), []
        observer.look = lambda: times.append(time.monotonic()) or True
        with observer:
            observer.verify()
        self.assertFalse(observer.is_seeing(times[-1]))

    def test_a_sighting_does_not_hide_a_silent_source(self):
        with ScriptedObserver() as observer:
            observer.sources = lambda: ["left"]
            observer.heard_from("left", time.monotonic())  # Hearing it once is not enough.
            self.assertRaisesRegex(AssertionError, r"silent sources: \['left'\]",
                                   observer.verify, 0.1)

    def test_each_violation_is_reported_once(self):
        observer = ScriptedObserver()
        for violation in "first", "second":
            observer.found.append(violation)
            self.assertEqual(observer.new_violations(), [violation])

    def test_a_thread_that_exits_kills_its_observer(self):
        with contextlib.suppress(SystemExit), (observer := ScriptedObserver()).reporting_errors():
            raise SystemExit(1)
        self.assertRaisesRegex(AssertionError, "died of SystemExit", observer.assert_alive)

    def test_a_dead_observer_can_neither_report_nor_stop_cleanly(self):
        sabotage.kill(observer := ScriptedObserver())
        observer.__enter__()
        with self.assertRaisesRegex(AssertionError, "died of"):
            harness.until("the observer dies", observer.assert_alive)
        for method in observer.new_violations, observer.stop:
            self.assertRaisesRegex(AssertionError, "died of", method)


if __name__ == "__main__":
    unittest.main()
