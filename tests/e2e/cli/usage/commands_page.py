"""Checks docs/commands.md against the binary's help text.

usage: commands_page.py PROGRAM [--write]

The tables of commands and options are generated from `--help`; --write updates them in the page.
The other tables must list the same exit codes and settings as the binary. The examples in
packaging/ must set only variables that the binary supports.
"""

import re
import sys
import unittest

from tests.support import ROOT, help_text
from tests.support.processes import output_of

PAGE = ROOT / "docs/commands.md"
COMMON = {"-h, --help"}
# These options belong to `run --name`, which starts a runner rather than a node.
NOT_OF_A_NODE = {"--name NAME", "--unit UNIT,...", "--takeover-delay TIME", "--ready CHECK",
                 "--expect-spare ANSWER"}


def help_of(*command):
    return output_of(PROGRAM, *command, "--help")


def options_of(*command):
    return [it for it in help_text.options_in(help_of(*command)) if it.term not in COMMON]


def table(*rows):
    lines = [f"| {' | '.join(cells)} |\n".replace("|  |", "| |") for cells in rows]
    return "".join([lines[0], "|---" * len(rows[0]) + "|\n", *lines[1:]])


def code(text):
    return f"`{text}`" if text else ""


def prose(text):
    """Marks the options, variables, endpoints and sample values in a sentence as code."""
    literal = (r"--[a-z][a-z-]+|DUCK_[A-Z_]+|/[a-z]+(?:[/.]\w+)*|"
               r"(?:[a-z]+:|[\d./]+@)[\w/=,]*\w")
    return re.sub(rf"`([^`]*)`|(?<![\w`-])({literal})", r"`\1\2`", text)


def value(text):
    """Formats a default, which is either a single word or a sentence that can contain paths."""
    return re.sub(r"[^\s,]*[$/][^\s,]*", r"`\g<0>`", text) if " " in text else code(text)


def command_rows():
    for title, rows in help_text.command_groups(help_of()):
        for place, (words, summary) in enumerate(rows):
            yield "" if place else title.removesuffix(" commands"), code(words), summary


def own_options():
    """Yields a row for each subcommand option that is not identical to a node option."""
    of_a_node = {it[:2] for it in options_of("run") if it[0] not in NOT_OF_A_NODE}
    found = {}
    for name in help_text.commands_in(help_of()):
        for term, text, default, variable in options_of(name):
            if (term, text) not in of_a_node:
                found.setdefault((term, text, variable), {}).setdefault(default, []).append(name)
    for (term, text, variable), defaults in sorted(found.items()):
        groups = [", ".join(map(code, names)) + (f": {value(default)}" if default else "")
                  for default, names in defaults.items()]
        yield code(term), code(variable), prose(text), "; ".join(groups)


def node_options():
    only_run = {it[0] for it in options_of("run")} - {it[0] for it in options_of()}
    for term, text, default, variable in options_of("run"):
        if term in NOT_OF_A_NODE:
            continue
        more = " Only for `run`." if term in only_run else ""
        yield code(term), code(variable), prose(text) + more, value(default)


def made():
    """Returns the generated tables, keyed by heading."""
    return {
        "Commands": table(("Group", "Command", "Description"), *command_rows()),
        "Node options": table(("Option", "Variable", "Description", "Default"), *node_options()),
        "Options for other commands": table(
            ("Option", "Variable", "Description", "Commands and defaults"), *own_options()),
    }


def section(page, title):
    return re.search(rf"(?ms)^## {title}\n.*?(?=^## |\Z)", page)[0]


def first_table(text):
    return re.search(r"(?m)(?:^\|.*\n)+", text)[0]


def write():
    page = PAGE.read_text(encoding="utf-8")
    for title, text in made().items():
        old = section(page, title)
        page = page.replace(old, old.replace(first_table(old), text))
    PAGE.write_text(page, encoding="utf-8")


class Page(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.page = PAGE.read_text(encoding="utf-8")

    def test_generated_tables_are_up_to_date(self):
        for title, text in made().items():
            with self.subTest(title):
                self.assertEqual(first_table(section(self.page, title)), text,
                                 "expected the table to match the help text; to update the page, "
                                 "run: python3 -m tests.e2e.cli.usage.commands_page PROGRAM "
                                 "--write")

    def test_has_all_exit_codes(self):
        (_, body), = help_text.sections(help_of(), "Exit codes")
        codes = [term for term, _ in help_text.rows(body)]
        listed = re.findall(r"(?m)^\| (\d+(?:\+n)?) \|", section(self.page, "Exit codes"))
        self.assertGreater(len(codes), 10)
        self.assertEqual(listed, codes)

    def test_examples_set_only_variables_that_exist(self):
        known = set(re.findall(r"DUCK_[A-Z_]+", help_of("run")))
        for name in ("kubernetes.yml", "kubernetes-lease.yml", "kubernetes-service.yml",
                     "kubernetes-sidecar-lease.yml", "kubernetes-sidecar-node.yml", "compose.yml",
                     "kubernetes-sidecar-library.yml", "run.conf", "vip.conf",
                     "duckduckgoose.service"):
            text = (ROOT / "packaging" / name).read_text(encoding="utf-8")
            self.assertEqual(set(re.findall(r"DUCK_[A-Z_]+", text)) - known, set(), name)

    def test_no_volume_in_a_manifest_blocks_the_cluster_autoscaler(self):
        for path in (ROOT / "packaging").glob("kubernetes*.yml"):
            text = path.read_text(encoding="utf-8")
            on_disk = re.findall(r"name: ([\w-]+), emptyDir: \{\}", text)
            listed = re.findall(r'safe-to-evict-local-volumes: "(.*)"', text)
            self.assertEqual(",".join(on_disk), "".join(listed), path.name)

    def test_lists_all_cluster_settings(self):
        settings = re.findall(r"(?m)^  ([a-z][a-z-]+)  +\w", help_of("set"))
        text = section(self.page, "Cluster settings")
        self.assertIn("promise", settings)
        self.assertEqual(re.findall(r"(?m)^\| `([a-z-]+)` \|", text), settings)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    if sys.argv[1:] == ["--write"]:
        write()
    else:
        unittest.main()
