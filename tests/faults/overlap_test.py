"""Tests the checker in overlap.py with logs of overlapping and non-overlapping commands."""

import itertools
import random
import unittest

from tests.support.overlap import Line, check, ends, parse


def start(token, at, owner="a", pid=1):
    return Line(token, owner, pid, "start", at)


def beat(token, at, owner="a", pid=1):
    return Line(token, owner, pid, "beat", at)


class Overlap(unittest.TestCase):
    def assert_fine(self, *lines):
        for order in itertools.permutations(lines):
            self.assertEqual(check(order), [])

    def assert_wrong(self, what, token, *lines):
        for order in itertools.permutations(lines):
            found = check(order)
            self.assertEqual([it.token for it in found if what in it.what], [token], found)

    def test_accepts_an_empty_log_and_a_single_command(self):
        self.assert_fine()
        self.assert_fine(start(7, 1), beat(7, 2), beat(7, 3, pid=2))

    def test_accepts_consecutive_commands(self):
        self.assert_fine(start(7, 1), beat(7, 2), start(8, 3, "b"), beat(8, 4, "b"))

    def test_accepts_skipped_tokens_and_restarted_commands(self):
        self.assert_fine(start(7, 1), beat(7, 2), start(7, 3), start(9, 4, "b"), beat(9, 5, "b"))

    def test_rejects_a_heartbeat_after_a_newer_command_started(self):
        self.assert_wrong("overlap", 7, start(7, 1), start(8, 2, "b"), beat(7, 3))

    def test_rejects_a_heartbeat_at_the_instant_a_newer_command_starts(self):
        self.assert_wrong("overlap", 7, start(7, 1), beat(7, 3), start(8, 3, "b"))

    def test_rejects_a_late_heartbeat_from_any_process_of_the_older_command(self):
        self.assert_wrong("overlap", 7, start(7, 1), beat(7, 2), start(8, 3, "b"),
                          beat(7, 4, pid=5), beat(8, 5, "b"))

    def test_detects_an_overlap_with_any_newer_token_not_just_the_next(self):
        self.assert_wrong("overlap", 7, start(7, 1), start(9, 3, "c"), beat(7, 4),
                          start(8, 5, "b"), beat(9, 2, "c"))

    def test_reports_a_command_once_even_if_it_overlaps_several_newer_ones(self):
        self.assert_wrong("overlap", 7, start(7, 1), start(8, 2, "b"), start(9, 3, "c"),
                          beat(7, 4))

    def test_rejects_a_start_with_an_outdated_token(self):
        self.assert_wrong("a start after", 7, start(8, 1, "b"), start(7, 2))
        self.assert_wrong("a start after", 7, start(7, 1), start(8, 2, "b"), start(7, 3))

    def test_rejects_two_nodes_with_the_same_token(self):
        self.assert_wrong("two nodes", 7, start(7, 1), start(7, 2, "b"))
        self.assert_wrong("two nodes", 7, start(7, 1), beat(7, 2, "b"), start(7, 3))

    def test_message_gives_the_duration_of_the_overlap(self):
        lines = [start(7, 1_000_000), start(8, 2_000_000, "b"), beat(7, 5_000_000)]
        self.assertIn("3.0 ms", check(lines)[0].what)

    def test_compacted_log_gives_the_same_result_as_the_full_log(self):
        for seed in range(500):
            chance = random.Random(seed)
            times = chance.sample(range(100), 12)
            lines = [Line(chance.randrange(3), chance.choice("ab"), chance.randrange(3),
                          chance.choice(("start", "beat")), at) for at in times]
            kept = ends([*ends(lines[:6]), *lines[6:]])
            self.assertEqual(check(kept), check(lines))

    def test_an_incomplete_last_line_is_ignored(self):
        self.assertEqual(list(parse("7 a 1 start 5 forks\n7 a 2 be")),
                         [Line(7, "a", 1, "start", 5, "forks")])
        self.assertEqual(list(parse("")), [])


if __name__ == "__main__":
    unittest.main()
