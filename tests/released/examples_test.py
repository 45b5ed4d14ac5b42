"""Checks that each release's example Python node still works with the current binary.

usage: examples_test.py PROGRAM; needs examples/python-node/ in PYTHONPATH
"""

import pathlib
import tempfile
import unittest

from tests.e2e.examples import duck_test
from tests.released import building
from tests.support import ROOT, harness

CASES = ("test_joins_a_cluster_with_a_secret_by_a_certificate", "test_votes",
         "test_is_the_goose_and_hands_over_when_it_is_stopped")


class Released(unittest.TestCase):
    def test_example_node_is_found_in_both_layouts(self):
        for source in ROOT, ROOT / "tests/released/5534a58":
            self.assertIn("duck.py", [it.name for it in building.python_node_in(source)], source)

    @unittest.skipIf(int(duck_test.websockets.__version__.split(".")[0]) >= 14,
                     "the released examples need the API that websockets had before version 14")
    def test_example_node_of_each_release_can_join_vote_and_become_the_goose(self):
        for sample in sorted((ROOT / "tests/released").glob("*/examples")):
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
                continue  # duck_test.py already tests the same code.
            duck_test.DUCK = folder / "duck.py"
            for case in CASES:
                with self.subTest(release=sample.parent.name, case=case):
                    result = unittest.TestResult()
                    duck_test.Duck(case).run(result)
                    self.assertTrue(result.wasSuccessful(), result.failures + result.errors)


if __name__ == "__main__":
    harness.main()
