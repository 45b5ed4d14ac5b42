"""Tests how watch.py finds gaps (periods without a goose) in scripted responses."""

import unittest

from tests.support import history
from tests.support.watch import Watch


class Told(Watch):
    """A scripted Watch. Each round maps nodes to the times when they responded as the goose."""

    def __init__(self, *rounds):
        super().__init__(lambda: list(range(3)), seed=1)
        for self.heard in rounds:
            self.look()

    def ask(self, node):
        return dict(self.heard).get(node)


class Gaps(unittest.TestCase):
    def test_no_gap_if_every_round_has_a_goose(self):
        watch = Told({0: 1.0}, {1: 2.0}, {2: 3.0})
        self.assertEqual((watch.gaps, watch.watched_s(), watch.share()), ([], 2.0, 1))

    def test_gap_spans_consecutive_rounds_without_a_goose(self):
        watch = Told({0: 1.0}, {0: 2.0}, {}, {}, {1: 5.0}, {1: 11.0})
        self.assertEqual(watch.gaps, [(2.0, 5.0)])
        self.assertEqual(watch.longest_gap_s(), 3.0)
        self.assertEqual(watch.share(), 0.7)

    def test_time_before_the_first_goose_is_not_a_gap(self):
        self.assertEqual(Told({}, {}, {0: 3.0}, {0: 4.0}).share(), 1)

    def test_gap_is_measured_between_the_nearest_responses_from_a_goose(self):
        self.assertEqual(Told({0: 1.0, 2: 1.5}, {}, {1: 3.0, 2: 3.5}).gaps, [(1.5, 3.0)])

    def test_gap_that_is_still_open_at_the_end_is_counted(self):
        watch = Told({0: 1.0}, {})
        watch.stop()
        self.assertEqual(len(watch.gaps), 1)
        self.assertLess(watch.share(), 0.01)

    def test_availability_is_zero_if_there_never_was_a_goose(self):
        watch = Told({}, {})
        watch.stop()
        self.assertEqual(watch.share(), 0)

    def test_old_goose_responding_after_its_successor_is_a_contradiction(self):
        watch = Told()
        watch.answers += [history.Answer("a", 0, 1, True, 7), history.Answer("b", 2, 3, True, 8),
                          history.Answer("a", 4, 5, True, 7)]
        self.assertTrue(watch.violations())


if __name__ == "__main__":
    unittest.main()
