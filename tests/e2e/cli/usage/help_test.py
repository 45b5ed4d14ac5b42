"""Checks the layout of `-h`, `--help` and `duckduckgoose help` for every command."""

import unittest

from tests.support import harness, help_text


class Help(unittest.TestCase):
    def output(self, *words):
        code, out, err = harness.call(*words)
        self.assertEqual((code, err), (0, ""), words)
        return out

    def test_fits_in_80_columns(self):
        for command in COMMANDS:
            for flag in "-h", "--help":
                lines = self.output(*command, flag).splitlines()
                self.assertEqual([it for it in lines if len(it) > 80], [], (command, flag))

    def test_every_command_is_in_exactly_one_group(self):
        for flag in "-h", "--help":
            text = self.output(flag)
            titles = [title for title, _ in help_text.command_groups(text)]
            self.assertGreater(len(titles), 1)
            self.assertCountEqual(titles, set(titles))
            self.assertCountEqual(help_text.commands_in(text), NAMES)

    def test_everyday_commands_come_first(self):
        commands = help_text.commands_in(self.output("-h"))
        self.assertEqual(commands[0], "status")
        self.assertEqual(commands[-3:], ["store", "record", "copy-to"])

    def test_short_help_has_one_line_per_entry(self):
        for command in COMMANDS:
            with self.subTest(command):
                text = self.output(*command, "-h")
                terms = [term for line in text.splitlines() for term, _ in help_text.rows(line)]
                indented = [it for it in text.partition("\n\n")[2].splitlines() if it[:1] == " "]
                self.assertEqual(len(indented), len(terms))
                options = help_text.options_in(self.output(*command, "--help"))
                self.assertEqual([it for it in terms if it.startswith("-")],
                                 [it.term for it in options])

    def test_only_long_help_has_defaults_variables_and_examples(self):
        for detail in "Default: 5s", "Environment: DUCK_NODE", "Examples:":
            self.assertIn(detail, self.output("status", "--help"))
            self.assertNotIn(detail, self.output("status", "-h"))

    def test_help_command_prints_the_long_help(self):
        for command in COMMANDS:
            text = self.output("help", *command)
            self.assertIn("\nExamples:\n", text)
            self.assertEqual(text, self.output(*command, "--help"))

    def test_help_for_a_misspelt_command_suggests_the_right_one(self):
        code, out, err = harness.call("help", "stauts")
        self.assertEqual((code, out), (harness.USAGE, ""))
        self.assertIn('"status"', err)


if __name__ == "__main__":
    NAMES = help_text.commands_of(harness.path_argument(1))
    COMMANDS = [(), *((it,) for it in NAMES)]
    harness.main()
