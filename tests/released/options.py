"""Extracts a binary's commands, options, variables and defaults from its --help.

Value placeholders are omitted, because only people read them. uses.py covers which values are
accepted.
"""

import re
import subprocess

from tests.support import help_text

ENTRY = re.compile(r"""^\ \ (?:(?P<short>-\w),\ )?(?P<flag>--[a-z-]+)(?:\ (?P<value>[A-Z]\S*))?
                       (?P<text>.*(?:\n\ {6}.*)*)$""", re.MULTILINE | re.VERBOSE)
VARIABLE = re.compile(r"Environment: (DUCK_\w+)")
DEFAULT = re.compile(r"(?m)^ +Default: (\S+)$")


def asked(program, *words):
    return subprocess.run([program, *words], capture_output=True, text=True, check=True,
                          timeout=60).stdout


def options_in(page):
    """Returns a dict for each option. Defaults that are described in prose are omitted."""
    options = {}
    for found in ENTRY.finditer(page):
        variable = VARIABLE.search(found["text"])
        default = DEFAULT.search(found["text"])
        options[found["flag"]] = {"takes_value": found["value"] is not None}
        said = {"short": found["short"], "variable": variable and variable[1],
                "default": default and default[1]}
        options[found["flag"]] |= {name: text for name, text in said.items() if text}
    return options


def offered_by(program):
    """Returns {COMMAND: {FLAG: {...}}}. The command "" is the node itself."""
    commands = help_text.commands_in(asked(program, "--help"))
    return {command: options_in(asked(program, *command.split(), "--help"))
            for command in ["", *commands]}
