#!/usr/bin/env python3
"""Weaves the mutants into a copy of the sources, so that one build contains them all.

usage: weave.py MUTANTS SOURCE_DIR OUTPUT_DIR FILE...
       weave.py MUTANTS

MUTANTS is the list of mutants; its header explains the format. Each FILE, relative to SOURCE_DIR,
is copied to OUTPUT_DIR. The copy contains both the original and the mutated code, and the
environment variable DUCK_MUTANT selects a mutant at run time. The original code must match exactly
once, so a change that removes it fails the build instead of silently dropping the mutant.

The second form prints CMake commands that add the tests that must fail with each mutant.
"""

import itertools
import re
import sys
from pathlib import Path

# The last line of unittest's output. An error, unlike a failure, means the test itself is broken.
ONE_FAILED = "FAILED .failures=1."

HEADER = """#pragma once

#include <array>
#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <type_traits>

inline constexpr std::array<std::string_view, {count}> mutant_names{{{names}}};

inline std::size_t chosen_mutant() {{
  const char* const wanted = std::getenv("DUCK_MUTANT");
  for (std::size_t i = 0; wanted != nullptr && i < mutant_names.size(); ++i) {{
    if (mutant_names[i] == wanted) return i;
  }}
  if (wanted != nullptr && *wanted != '\\0') std::abort();
  return mutant_names.size();
}}

inline const std::size_t the_mutant = chosen_mutant();

constexpr bool is_mutant(std::size_t index) {{
  return !std::is_constant_evaluated() && the_mutant == index;
}}
"""


class Mutant:
    def __init__(self, name, line):
        self.name = name
        self.line = line
        self.fields = {}
        self.killers = []

    def get(self, key):
        return self.fields.get(key, "").strip("\n")


def read_mutants(path):
    mutants = []
    key = None
    for number, line in enumerate(Path(path).read_text().splitlines(), 1):
        if line.startswith("#") or not line.strip():
            continue
        head = re.fullmatch(r"\[(\w+)\] .+", line)
        field = re.match(r"(file|after|good|bad|killer):\s?(.*)", line)
        if head:
            mutants.append(Mutant(head[1], number))
            key = None
        elif field and mutants:
            key = field[1]
            if key == "killer":
                mutants[-1].killers.append(field[2])
            else:
                mutants[-1].fields[key] = field[2]
        elif line.startswith(" ") and key in mutants[-1].fields:
            mutants[-1].fields[key] += "\n" + line
        else:
            sys.exit(f"{path}:{number}: neither [NAME] TEXT nor a field: {line}")
    return mutants


def process_test(listing, tests):
    """The command that runs tests from one tests/e2e/cli/ script, each given as "SCRIPT TEST"."""
    module = "tests.e2e.cli." + tests[0].split()[0].removesuffix(".py").replace("/", ".")
    names = [test.split()[1] for test in tests]
    return " ".join(["/usr/bin/python3 -B", f'"{listing.parent}/with_mutant.py"',
                     "$<TARGET_FILE:mutated_duckduckgoose>", module, *names])


def test_of(mutant, killer, listing):
    """The command that must fail with the mutant, and the ctest property that detects it."""
    program, _, what = killer.partition(" ")
    simulator = "mutated_duckduckgoose-sim"
    if program.endswith("_tests"):
        return f"mutated_{program} --gtest_brief=1 --gtest_filter={what}", "WILL_FAIL TRUE"
    if program == "process":
        return process_test(listing, [what]), f'PASS_REGULAR_EXPRESSION "{ONE_FAILED}"'
    if program == "scenario":
        scenario = listing.parent.parent / "unit/simulator/scenarios" / f"{what}.txt"
        return f'{simulator} run "{scenario}"', "WILL_FAIL TRUE"
    if program == "nodes":
        return f"{simulator} nodes --from {what} --seeds 1000", "WILL_FAIL TRUE"
    if program == "jobs":
        return f"{simulator} nodes --jobs --from {what} --seeds 1000", "WILL_FAIL TRUE"
    if program in ("stores", "placement"):
        return (f"{simulator} {program} --from 1 --seeds 3000",
                f'PASS_REGULAR_EXPRESSION "violation of {what}"')
    if program == "search":
        world, _, invariant = what.partition(" ")
        return (f"{simulator} search --only {world}",
                f'PASS_REGULAR_EXPRESSION "violation of {invariant}"')
    sys.exit(f"{listing}:{mutant.line}: mutant {mutant.name}: not a killer: {killer}")


def print_tests(mutants, listing):
    for mutant in mutants:
        if not mutant.killers:
            sys.exit(f"{listing}:{mutant.line}: mutant {mutant.name} has no killer")
        for killer in mutant.killers:
            name = f"mutants.{mutant.name}"
            if killer != mutant.killers[0]:
                name += "." + killer.split()[0]
            command, sign = test_of(mutant, killer, listing)
            print(f"add_test(NAME {name} COMMAND {command})")
            print(f"set_tests_properties({name} PROPERTIES ENVIRONMENT DUCK_MUTANT={mutant.name}"
                  f" {sign} TIMEOUT 600 LABELS quick SKIP_RETURN_CODE 77)")


def print_process_tests(mutants, listing):
    """Adds the same process tests without a mutant, where they must pass."""
    killers = sorted({killer.removeprefix("process ") for mutant in mutants
                      for killer in mutant.killers if killer.startswith("process ")})
    for script, tests in itertools.groupby(killers, lambda it: it.split()[0]):
        name = f"mutants.none.{script.removesuffix('_test.py').replace('/', '.')}"
        print(f"add_test(NAME {name} COMMAND {process_test(listing, list(tests))})")
        print(f"set_tests_properties({name} PROPERTIES TIMEOUT 600 LABELS quick"
              " SKIP_RETURN_CODE 77)")


def find(mutant, source, where):
    """Returns the span of `source` that matches the mutant's `good`, ignoring whitespace."""
    start = 0
    if mutant.get("after"):
        start = source.find(mutant.get("after"))
        if start < 0:
            sys.exit(f"{where}: mutant {mutant.name}: not found: {mutant.get('after')}")
        start += len(mutant.get("after"))
    tokens = re.findall(r"\w+|[^\w\s]", mutant.get("good"))
    words = [rf"\b{token}\b" if token[0].isalnum() else re.escape(token) for token in tokens]
    pattern = r"\s*".join(words)
    found = list(re.finditer(pattern, source[start:]))
    if not found or (len(found) > 1 and not mutant.get("after")):
        sys.exit(f"{where}: mutant {mutant.name}: found {len(found)} times: {mutant.get('good')}")
    return start + found[0].start(), start + found[0].end()


def woven(text, begin, spans, names):
    """`text`, which begins at offset `begin` of its file, with the mutants of `spans` woven in."""
    out = []
    at = begin
    spans = sorted(spans, key=lambda span: (span[0], -span[1]))
    while spans:
        first, last, _ = spans[0]
        same = [s for s in spans if (s[0], s[1]) == (first, last)]
        inner = [s for s in spans if first <= s[0] and s[1] <= last and s not in same]
        spans = [s for s in spans if s[0] >= last]
        good = text[first - begin:last - begin]
        if inner:
            good = woven(good, first, inner, names)
        original = text[first - begin:last - begin]
        is_statement = original.endswith(";") or re.match(r"(if|for|while)\b", original)
        for _, _, mutant in same:
            choice = f"is_mutant({names.index(mutant.name)})"
            bad = mutant.get("bad")
            if is_statement:
                good = f"if ({choice}) {{ {bad} }} else {{ {good} }}"
            else:
                good = f"({choice} ? ({bad}) : ({good}))"
        out.append(text[at - begin:first - begin] + good)
        at = last
    return "".join(out) + text[at - begin:]


def main():
    listing, *folders_and_files = sys.argv[1:]
    mutants = read_mutants(listing)
    if not folders_and_files:
        print_tests(mutants, Path(listing))
        print_process_tests(mutants, Path(listing))
        return
    source_dir, output_dir, *files = folders_and_files
    names = [mutant.name for mutant in mutants]
    unknown = {mutant.get("file") for mutant in mutants} - set(files)
    if unknown:
        sys.exit(f"{listing}: no such file among the sources: {', '.join(sorted(unknown))}")
    quoted = ", ".join(f'"{name}"' for name in names)
    outputs = {"mutant.hpp": HEADER.format(count=len(names), names=quoted)}
    for file in files:
        path = Path(source_dir, file)
        source = path.read_text()
        spans = [(*find(m, source, path), m) for m in mutants if m.get("file") == file]
        include = '#include "mutant.hpp"\n'
        outputs[file] = include + f'#line 1 "{path}"\n' + woven(source, 0, spans, names)
    for file, text in outputs.items():
        output = Path(output_dir, file)
        output.parent.mkdir(parents=True, exist_ok=True)
        if not output.exists() or output.read_text() != text:
            output.write_text(text)


main()
