"""Checks that the previous release's example Python node still works with the current binary.

usage: examples_test.py PROGRAM; needs examples/python-node/ in PYTHONPATH
"""

import pathlib
import tempfile
import unittest

from tests.e2e.examples import duck_test
from tests.released import building
from tests.support import harness

CASES = ("test_joins_a_cluster_with_a_secret_by_a_certificate", "test_votes",
         "test_is_the_goose_and_hands_over_when_it_is_stopped")


class Released(unittest.TestCase):
    def test_example_node_can_join_vote_and_become_the_goose(self):
        sample = building.PREVIOUS / "examples"
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for it in sample.glob("*.py"):
            (folder / it.name).write_bytes(it.read_bytes())
        for line in (sample / "unchanged").read_text(encoding="ascii").splitlines():
            digest, name = line.split()
            present = duck_test.EXAMPLES / name
            self.assertEqual(building.digest_of(present), digest, f"expected {present} "
                             f"to be unchanged; copy the released file into {sample}, and "
                             "remove its line from `unchanged`")
            (folder / name).write_bytes(present.read_bytes())
        if not any(sample.glob("*.py")):
            return  # duck_test.py already tests the same code.
        duck_test.DUCK = folder / "duck.py"
        for case in CASES:
            with self.subTest(case):
                result = unittest.TestResult()
                duck_test.Duck(case).run(result)
                self.assertTrue(result.wasSuccessful(), result.failures + result.errors)


if __name__ == "__main__":
    harness.main()
