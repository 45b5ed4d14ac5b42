"""Parses the output of `duckduckgoose -h` and `--help`."""

import collections
import re

from .processes import output_of

Option = collections.namedtuple("Option", "term text default variable")


def sections(text, title):
    """The (title, body) of each section whose title matches, ignoring case.

    A section extends to the next unindented line. It must not end at a blank line, or the entries
    after that line would be dropped without any test failing.
    """
    return re.findall(rf"(?mi)^({title}):\n((?:(?: .*)?\n)*)", text)


def rows(body):
    """The (term, description) of each entry in a two-column list."""
    return re.findall(r"(?m)^  (\S.*?)  +(\S.*)", body)


def command_groups(text):
    """The (title, rows) of each group of commands."""
    found = sections(text, r"[\w -]+ commands")
    return [(title, rows(body)) for title, body in found]


def commands_in(text):
    """The names of the commands that a help text lists."""
    return [term.split()[0] for _, group in command_groups(text) for term, _ in group]


def options_in(text):
    """The options in the output of --help, in order. A missing field is empty."""
    fields = re.compile(r"(.*?)(?: Default: (.*?))?(?: Environment: (\w+))?")
    return [Option(term, *fields.fullmatch(" ".join(lines.split())).groups(""))
            for _, body in sections(text, r"(?:[\w ]+ )?options")
            for term, lines in re.findall(r"(?m)^  (-.*)\n((?: {6}.*\n)*)", body)]


def commands_of(program):
    """Returns all command names from the shell completion, which is independent of the help."""
    script = output_of(program, "completion", "fish")
    return re.findall(r"__fish_use_subcommand -a ([a-z-]+)", script)
