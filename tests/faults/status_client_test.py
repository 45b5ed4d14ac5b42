"""Checks that the status client waits for a slow node, and for all nodes to follow the goose."""

import io
import unittest
import urllib.error
from unittest import mock

from tests.support import status_client


class StatusClient(unittest.TestCase):
    def test_slow_node_is_not_reported_as_down(self):
        # urllib wraps a timeout while it is connecting, but not while it is reading.
        attempts = urllib.error.URLError(TimeoutError()), TimeoutError(), io.StringIO('{"id": 1}')
        with mock.patch("urllib.request.urlopen", side_effect=attempts):
            self.assertEqual(status_client.get("n1.invalid"), {"id": 1},
                             "expected a retry after each kind of timeout")

    def test_goose_is_agreed_only_if_all_nodes_follow_it(self):
        goose = {"id": "n1", "mode": "goose", "goose": {"id": "n1"}}
        duck = {"id": "n2", "mode": "duck", "goose": {"id": "n1"}}
        self.assertEqual(status_client.agreed_goose([duck, goose]), goose,
                         "expected agreement on n1")
        duck["goose"]["id"] = "n3"
        self.assertIsNone(status_client.agreed_goose([duck, goose]),
                          "expected no agreement while n2 follows n3")


if __name__ == "__main__":
    unittest.main()
