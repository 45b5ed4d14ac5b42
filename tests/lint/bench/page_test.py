"""Tests how bench/all updates the measured blocks in the docs, and how results are formatted.

Needs bench/ in PYTHONPATH.
"""

import contextlib
import importlib.machinery
import importlib.util
import io
import pathlib
import tempfile
import unittest
import xml.etree.ElementTree
from unittest import mock

import picture
from table import Row, is_missed, short

from tests.support import ROOT


def program(name):
    """Imports a script from bench/ that has no .py suffix."""
    loader = importlib.machinery.SourceFileLoader(name, str(ROOT / "bench" / name))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(name, loader))
    loader.exec_module(module)
    return module


ALL = program("all")
PAGE = """# Measured
<!-- measured by echo one --rounds 9 -->
old
<!-- end -->
between
<!-- measured by false two -->
kept
<!-- end -->
<!-- measured by echo three is not measured -->
kept, too
<!-- end -->
"""
TABLE = """
| system | nodes | kill -9 of the node | kill -9 of both | SIGSTOP of the node | SIGTERM |
|---|---|---|---|---|---|
| duckduckgoose | 3 | 3.2 ms (4.0 ms) | 1.00 s (1 s) | 233 ms (252 ms) | 3.3 ms (3.8 ms), **aim** |
| etcd | 3 | 1.10 s (1.30 s) |  | never (never) | 5.5 ms (6.9 ms) |
<!-- end -->
| etcd | 1.12 % |
"""


class Page(unittest.TestCase):
    def write(self, *words):
        """Runs bench/all on PAGE, and returns the updated text."""
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder, "page.md")
            page.write_text(PAGE)
            with mock.patch.object(ALL, "PAGE", page), mock.patch("sys.argv", ["all", *words]), \
                    mock.patch.object(ALL, "draw"), \
                    contextlib.redirect_stdout(io.StringIO()), \
                    contextlib.redirect_stderr(io.StringIO()):
                self.failed = ALL.main()
            return page.read_text()

    def test_replaces_a_block_with_the_output_of_its_command(self):
        written = self.write()
        self.assertRegex(written, r"(?s)--rounds 9 -->\n[^\n]*commit .*`echo one --rounds 9`\n\n"
                                  r"one --rounds 9\n<!-- end -->\nbetween\n")
        self.assertNotIn("old", written)

    def test_keeps_a_block_whose_command_fails_or_skips_a_measurement(self):
        self.assertIn(PAGE[PAGE.index("<!-- measured by false two -->"):], self.write())
        self.assertEqual(self.failed, "failed: false two; echo three is not measured")

    def test_only_option_leaves_other_blocks_unchanged(self):
        self.assertEqual(self.write("--only", "four"), PAGE)

    def test_rounds_option_overrides_the_documented_rounds(self):
        self.assertEqual(ALL.with_rounds("bench/run --rounds 20", 2), "bench/run --rounds 2")
        self.assertEqual(ALL.with_rounds("bench/run --rounds 20", None), "bench/run --rounds 20")

    def test_every_documented_benchmark_command_exists(self):
        blocks = ALL.BLOCK.findall(ALL.PAGE.read_text(encoding="utf-8"))
        self.assertGreater(len(blocks), 5)
        for _, command, _, _ in blocks:
            self.assertTrue((ROOT / command.split()[0]).exists(), command)


class Picture(unittest.TestCase):
    def test_shows_the_failover_time_of_each_system_for_each_fault(self):
        found = picture.figures(TABLE)
        texts = [*xml.etree.ElementTree.fromstring(picture.drawn(found)).itertext()]
        for fault, ours, theirs in (
                ("Planned stop", "3.3 ms", "5.5 ms"), ("Process crash", "3.2 ms", "1.10 s"),
                ("Process hang", "233 ms", "never"),
                ("All processes killed", "1.00 s", "1.10 s")):
            with self.subTest(fault):
                texts = texts[texts.index(fault):]
                self.assertEqual([it for it in texts if it.strip()][:5],
                                 [fault, "duckduckgoose", ours, "etcd", theirs])
                self.assertIn(f"duckduckgoose {ours}, etcd {theirs}.", picture.told(found))


class Table(unittest.TestCase):
    def test_marks_a_result_that_misses_its_target(self):
        for aim, value, missed in (
                ("<= 4 ms", 4.0, False), ("<= 4 ms", 4.1, True), (">= 90,000", 89_999, True),
                (">= 90,000", 90_000, False), ("> 0 ms", 0, True), ("", 9, False)):
            with self.subTest(aim=aim, value=value):
                self.assertEqual(is_missed(aim, value), missed)
        self.assertEqual(Row("stop", "<= 4 ms", [5.0], "ms").markdown(),
                         "| stop | <= 4 ms, **missed** | 5.0 ms |  |  |")

    def test_rounds_durations_to_two_or_three_digits(self):
        self.assertEqual([short(it) for it in (2.84, 222.4, 1234, 31071, float("inf"))],
                         ["2.8 ms", "222 ms", "1.23 s", "31.1 s", "never"])


if __name__ == "__main__":
    unittest.main()
