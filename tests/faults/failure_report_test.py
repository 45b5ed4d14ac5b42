"""Checks that a failing test shows what it saw."""

import contextlib
import io
import unittest

from tests.support import harness


class FailureReports(unittest.TestCase):
    def test_a_timeout_shows_what_the_check_saw(self):
        def status():
            return {"mode": "duck", "since_ms": time_since_election()}

        def time_since_election():
            return 7

        def is_goose():
            return status()["mode"] == "goose"
        with self.assertRaises(AssertionError) as failed:
            harness.until("n1 is the goose", lambda: is_goose(), seconds=0)
        self.assertEqual(str(failed.exception).splitlines(), [
            "timed out after 0 s waiting until n1 is the goose; last seen: False",
            "  status() returned {'mode': 'duck', 'since_ms': 7}",
            "  is_goose() returned False"])

    def test_a_long_report_keeps_the_first_and_last_results(self):
        def term(node):
            return node
        with self.assertRaisesRegex(AssertionError, r"(?s)returned 0\n.*returned 19$"):
            harness.until("a node is in term 20", lambda: 20 in map(term, range(20)), seconds=0)

    def test_a_failure_during_setup_prints_the_logs(self):
        class Broken(harness.ClusterTest):
            def setUp(self):
                super().setUp()
                self.node().log.write_text("cannot listen")
                self.fail("expected a goose")

            def runTest(self):
                """Is never reached."""
        with contextlib.redirect_stderr(io.StringIO()) as output:
            Broken().run(unittest.TestResult())
        self.assertRegex(output.getvalue(), "(?s)expected a goose.*cannot listen")


if __name__ == "__main__":
    unittest.main()
