"""The commands, options, variables and defaults that a program offers, from its --help. The names
of values are left out, because they are for people. The uses show which values are taken.
"""

import re
import subprocess

from tests.support import help_text

ENTRY = re.compile(r"""^\ \ (?:(?P<short>-\w),\ )?(?P<flag>--[a-z-]+)(?:\ (?P<value>[A-Z]\S*))?
                       (?P<text>.*(?:\n\ {6}.*)*)$""", re.MULTILINE | re.VERBOSE)
# The second alternative of each is the layout of earlier releases: "text (4001) [DUCK_PORT]".
VARIABLE = re.compile(r"(?:Environment: |\[)(DUCK_\w+)")
DEFAULT = re.compile(r"(?m)^ +Default: (\S+)$| \(([^ ()]+)\)(?: \[\w+\])?\Z")


def asked(program, *words):
    return subprocess.run([program, *words], capture_output=True, text=True, check=True,
                          timeout=60).stdout


def options_in(page):
    """A dict for each option. A default that is a sentence is for people, so it is left out."""
    options = {}
    for found in ENTRY.finditer(page):
        variable = VARIABLE.search(found["text"])
        default = DEFAULT.search(found["text"])
        options[found["flag"]] = {"takes_value": found["value"] is not None}
        said = {"short": found["short"], "variable": variable and variable[1],
                "default": default and (default[1] or default[2])}
        options[found["flag"]] |= {name: text for name, text in said.items() if text}
    return options


def offered_by(program):
    """{COMMAND: {FLAG: {...}}}. The command "" is the node itself."""
    commands = help_text.commands_in(asked(program, "--help"))
    return {command: options_in(asked(program, *command.split(), "--help"))
            for command in ["", *commands]}
