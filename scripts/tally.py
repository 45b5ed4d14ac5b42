"""Counts the results of a ctest run for scripts/steps.sh.

    tally.py JUNIT-FILE

The first line of output is `PASSED FAILED`, and each further line describes one skipped test.
tests/support/skips.py explains how a test reports a skip.
"""

import re
import sys
from xml.etree import ElementTree


def skips_of(test: ElementTree.Element) -> list[str]:
    name, output = test.attrib["name"], test.findtext("system-out", "")
    skips = [f"{name} {it}" for it in re.findall(r"(?m)^SKIPPED (.*)", output)]
    if skips or re.search(r"(?m)^EMPTY SHARD$", output):
        return skips
    if test.get("status") in ("notrun", "disabled"):
        return [f"{name} *: ctest did not run it"]
    if re.search(r"(?m)^OK \(.*skipped=", output):
        return [f"{name} ?: use tests.support.skips.main() to see which test and why"]
    return []


def main(path: str) -> None:
    tests = ElementTree.parse(path).findall("testcase")
    statuses = [test.get("status") for test in tests]
    print(statuses.count("run"), statuses.count("fail"))
    for test in tests:
        for skip in skips_of(test):
            print(skip)


if __name__ == "__main__":
    main(sys.argv[1])
