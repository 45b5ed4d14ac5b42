"""Tests status_client.py with scripted responses."""

import io
import unittest
import urllib.error
from unittest import mock

from tests.support import status_client, waiting


def get(responses, **options):
    with mock.patch("urllib.request.urlopen", side_effect=responses):
        return status_client.get("localhost:4001", **options)


def status(node, goose, voters=3):
    return {"id": node, "mode": "goose" if node == goose else "duck",
            "goose": goose and {"id": goose}, "voters_connected": voters}


class StatusClient(unittest.TestCase):
    def test_waits_through_timeouts_while_connecting_and_reading(self):
        responses = urllib.error.URLError(TimeoutError()), TimeoutError(), io.StringIO('{"id": 1}')
        self.assertEqual(get(responses), {"id": 1})

    def test_fails_if_the_node_never_responds(self):
        self.assertRaises(waiting.Timeout, get, TimeoutError)

    def test_returns_none_if_the_node_is_down_or_exceeds_an_explicit_limit(self):
        self.assertIsNone(get([urllib.error.URLError(ConnectionRefusedError())]))
        self.assertIsNone(get([TimeoutError()], limit=1))

    def test_ignores_only_the_findings_of_a_busy_host(self):
        survey = {"findings": [{"code": it} for it in ("busy", "slow_disk", "two_geese")]}
        self.assertEqual(status_client.problem_codes(survey), {"two_geese"})

    def test_every_node_must_see_a_goose_and_all_voters(self):
        self.assertIs(status_client.are_connected([status("a", "a"), status("b", "a")]), True)
        for other in None, status("b", None), status("b", "a", voters=2):
            with self.subTest(other):
                self.assertIs(status_client.are_connected([status("a", "a"), other]), False)

    def test_every_node_must_follow_the_only_goose(self):
        goose, duck = status("a", "a"), status("b", "a")
        self.assertEqual(status_client.agreed_goose([duck, goose]), goose)
        for other in None, status("b", None), status("b", "c"), duck | {"mode": "goose"}:
            with self.subTest(other):
                self.assertIsNone(status_client.agreed_goose([goose, other]))


if __name__ == "__main__":
    unittest.main()
