"""Checks the manual pages that packaging/texts.sh generates from the help texts.

usage: manual_test.py PROGRAM
"""

import gzip
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from tests.support import ROOT, help_text
from tests.support.processes import output_of


def file_name(command):
    return "-".join(("duckduckgoose", *command)) + ".1.gz"


class ManualPages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory(prefix="ddg-test-") as directory:
            subprocess.run(["bash", ROOT / "packaging/texts.sh", directory, "/usr", PROGRAM],
                           check=True, timeout=120)
            cls.pages = {it.name: gzip.decompress(it.read_bytes()).decode().replace("\\-", "-")
                         for it in pathlib.Path(directory, "share/man/man1").iterdir()}

    def test_every_command_has_a_page(self):
        self.assertIn(("copy-to",), COMMANDS)
        self.assertCountEqual(self.pages, map(file_name, COMMANDS))

    def test_every_page_has_the_options_and_variables_of_its_command(self):
        for command in COMMANDS:
            with self.subTest(command):
                text = output_of(PROGRAM, *command, "--help")
                for name in re.findall(r"--[a-z-]+\b|DUCK_[A-Z_]+\b", text):
                    self.assertIn(name, self.pages[file_name(command)])

    def test_groups_of_commands_and_options_become_subsections(self):
        page = self.pages[file_name(())]
        self.assertEqual(re.findall(r"(?m)^\.SH (.*)", page),
                         ["NAME", "SYNOPSIS", "DESCRIPTION", "COMMANDS", "OPTIONS", "EXAMPLES",
                          "EXIT CODES", "SEE ALSO"])
        self.assertEqual(re.findall(r"(?m)^\.SS (.*)", page),
                         re.findall(r"(?m)^(.* (?:commands|options)):$", output_of(PROGRAM, "-h")))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    COMMANDS = [(), *((it,) for it in help_text.commands_of(PROGRAM))]
    unittest.main()
