"""Tests the statistics of `bench/run --against`, and how it finds the binary to compare with.

Needs bench/ in PYTHONPATH.
"""

import contextlib
import io
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

import compare
from compare import Comparison, NoProgram, program_of
from table import quantile, quantiles


class Compare(unittest.TestCase):
    def test_shows_medians_lower_quartiles_and_their_ratios(self):
        row = Comparison("stop", "ms", 1, [5.0, 4.0, 3.0, 90.0, 6.0], [2.0, 2.0, 4.0, 1.0, 8.0])
        self.assertEqual(row.cells(), ["stop", "5.0 ms", "2.0 ms", "2.50",
                                       "4.0 ms", "2.0 ms", "2.00"])
        self.assertEqual(row.markdown(),
                         "| stop | 5.0 ms | 2.0 ms | 2.50 | 4.0 ms | 2.0 ms | 2.00 |")

    def test_omits_the_ratio_if_the_baseline_is_zero(self):
        row = Comparison("idle", "%", 0, [1.0], [0.0])
        self.assertEqual(row.cells(), ["idle", "1 %", "0 %", "", "1 %", "0 %", ""])

    def test_computes_quantiles_of_unsorted_samples(self):
        self.assertEqual(quantile([4, 1, 3, 2, 5], 0.25), 2)
        self.assertEqual(quantiles([*range(20, -1, -1)]), (10, 18, 20))
        self.assertEqual(quantiles([7]), (7, 7, 7))

    def test_against_option_accepts_a_path_and_rejects_an_unknown_commit(self):
        with tempfile.NamedTemporaryFile() as program:
            self.assertEqual(program_of(program.name), pathlib.Path(program.name).resolve())
        with self.assertRaisesRegex(NoProgram, "no-such is neither a program nor a commit"):
            program_of("no-such")

    def test_builds_a_commit_only_once_and_removes_the_worktree(self):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            build = root / "scripts" / "build"
            build.parent.mkdir()
            build.write_text("#!/bin/sh\nmkdir -p build/release && "
                             "echo built >>build/release/duckduckgoose && test ! -e broken\n")
            build.chmod(0o755)

            def git(*words):
                subprocess.run(["git", "-C", folder, "-c", "user.name=a", "-c", "user.email=a@b",
                                *words], check=True, capture_output=True)

            git("init", "--initial-branch", "main")
            git("add", ".")
            git("commit", "--message", "It can be built")
            (root / "broken").touch()
            git("add", ".")
            git("commit", "--message", "It cannot")
            with mock.patch.multiple(compare, ROOT=root, COMPARED=root / "build" / "compared"), \
                    contextlib.redirect_stderr(io.StringIO()) as said:
                program = program_of("main~1")
                self.assertEqual(program.read_text(), "built\n")
                self.assertEqual(program_of("main~1"), program)
                self.assertEqual(said.getvalue().count("building"), 1)
                with self.assertRaisesRegex(NoProgram, "cannot be built here"):
                    program_of("main")
                self.assertEqual(compare.git("worktree", "list").stdout.count("\n"), 1)
                self.assertEqual([*program.parent.iterdir()], [program])


if __name__ == "__main__":
    unittest.main()
