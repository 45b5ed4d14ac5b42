"""Tests the checker in history.py with consistent and inconsistent histories."""

import unittest

from tests.support.history import Answer, check


def goose(node, sent, heard, token, held=0):
    return Answer(node, sent, heard, True, token, held)


def duck(node, sent, heard, token, held=0):
    return Answer(node, sent, heard, False, token, held)


class History(unittest.TestCase):
    def assert_true(self, *answers):
        self.assertEqual(check(answers), [])

    def assert_wrong(self, what, *answers):
        for order in (answers, answers[::-1]):
            found = check(order)
            self.assertTrue(any(what in it for it in found), f"expected {what!r} in one of {found}")

    def test_accepts_an_empty_history_and_a_single_goose(self):
        self.assert_true()
        self.assert_true(goose("a", 0, 1, 7), duck("b", 0, 1, 7), goose("a", 2, 3, 7))

    def test_successive_geese_must_have_increasing_tokens(self):
        self.assert_true(goose("a", 0, 1, 7), goose("b", 2, 3, 8))
        self.assert_wrong("goes back", goose("a", 0, 1, 8), goose("b", 2, 3, 7))

    def test_accepts_concurrent_responses_in_any_order(self):
        self.assert_true(goose("a", 0, 3, 8), goose("b", 1, 2, 7))
        self.assert_true(goose("a", 0, 3, 7), goose("b", 1, 2, 8))

    def test_rejects_a_token_below_the_highest_earlier_token(self):
        self.assert_wrong("goes back", goose("a", 0, 1, 9), goose("b", 0, 2, 8),
                          goose("c", 3, 4, 8))

    def test_rejects_an_old_goose_that_responds_after_its_successor(self):
        self.assert_wrong("goes back", goose("a", 0, 1, 7), goose("b", 2, 3, 8),
                          goose("a", 4, 5, 7))

    def test_rejects_two_nodes_with_the_same_token(self):
        self.assert_wrong("one token", goose("a", 0, 1, 7), goose("b", 2, 3, 7))

    def test_rejects_another_goose_during_a_hold(self):
        self.assert_wrong("inside a hold", goose("a", 0, 0.1, 7, held=5), goose("b", 2, 3, 8))
        self.assert_wrong("inside a hold", goose("a", 0, 0.1, 7, held=5), goose("c", 0.2, 4.9, 9),
                          goose("b", 5.1, 6, 9.5))

    def test_accepts_another_goose_after_a_hold_expires(self):
        self.assert_true(goose("a", 0, 0.1, 7, held=5), goose("a", 2, 3, 7),
                         goose("b", 5.1, 6, 8))

    def test_accepts_another_goose_whose_request_only_partly_overlaps_a_hold(self):
        self.assert_true(goose("a", 0, 0.1, 7, held=5), goose("b", 2, 5.1, 8))
        self.assert_true(goose("a", 1, 2, 7, held=5), goose("b", 0.5, 1.9, 6))

    def test_ignores_a_hold_that_expired_before_its_response_arrived(self):
        self.assert_true(goose("a", 0, 4, 7, held=3), goose("b", 4.5, 5, 8))

    def test_rejects_a_hold_granted_by_a_duck(self):
        self.assert_wrong("a duck holds", duck("a", 0, 1, 7, held=1))

    def test_rejects_another_goose_during_a_long_hold_between_two_short_ones(self):
        self.assert_wrong("inside a hold", goose("a", 0, 0.1, 7, held=1),
                          goose("a", 0.2, 0.3, 7, held=9), goose("a", 0.4, 0.5, 7, held=1),
                          goose("b", 3, 4, 8))


if __name__ == "__main__":
    unittest.main()
