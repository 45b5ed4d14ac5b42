"""Checks which gaps watch.py finds in given answers."""

import unittest

from tests.support import history
from tests.support.watch import Watch


class Told(Watch):
    """Gets its answers from the test: for each round the times at which geese answered."""

    def __init__(self, *rounds):
        super().__init__(lambda: list(range(3)), seed=1)
        for self.heard in rounds:
            self.ask_all()

    def ask(self, node):
        return dict(self.heard).get(node)


class Gaps(unittest.TestCase):
    def test_there_is_none_while_each_round_has_a_goose(self):
        watch = Told({0: 1.0}, {1: 2.0}, {2: 3.0})
        self.assertEqual((watch.gaps, watch.watched_s(), watch.share()), ([], 2.0, 1))

    def test_one_lasts_from_goose_to_goose(self):
        watch = Told({0: 1.0}, {0: 2.0}, {}, {}, {1: 5.0}, {1: 11.0})
        self.assertEqual(watch.gaps, [(2.0, 5.0)])
        self.assertEqual(watch.longest_gap_s(), 3.0)
        self.assertEqual(watch.share(), 0.7)

    def test_the_time_before_the_first_goose_is_no_gap(self):
        self.assertEqual(Told({}, {}, {0: 3.0}, {0: 4.0}).share(), 1)

    def test_a_gap_lasts_from_the_last_answer_to_the_first(self):
        self.assertEqual(Told({0: 1.0, 2: 1.5}, {}, {1: 3.0, 2: 3.5}).gaps, [(1.5, 3.0)])

    def test_a_gap_without_an_end_counts(self):
        watch = Told({0: 1.0}, {})
        watch.end()
        self.assertEqual(len(watch.gaps), 1)
        self.assertLess(watch.share(), 0.01)

    def test_without_any_goose_the_share_is_zero(self):
        watch = Told({}, {})
        watch.end()
        self.assertEqual(watch.share(), 0)

    def test_two_geese_are_a_contradiction(self):
        watch = Told()
        watch.answers += [history.Answer("a", 0, 1, True, 7), history.Answer("b", 2, 3, True, 8),
                          history.Answer("a", 4, 5, True, 7)]
        self.assertTrue(watch.contradictions())


if __name__ == "__main__":
    unittest.main()
