"""Builds each release that has samples here, and tests the current binary against it.

    with_programs.py PROGRAM TOOL

TOOL is built from tests/unit/wire/frames_tool.cpp. A shallow clone fetches the commits from
`origin`.
"""

import subprocess
import sys

from tests.released import building


def main(present, tool):
    failed = []
    for file in sorted(building.SAMPLES.glob("*/commit")):
        commit = building.full_name_of(file.read_text(encoding="ascii").strip())
        is_numbered = file.parent.name in building.RELEASES
        released = building.packaged_program(commit) if is_numbered else \
            building.built(commit, "duckduckgoose") / "duckduckgoose"
        tests = [["compat.released_test", present, released],
                 ["faults.address_rounds", present, "--earlier", released, "--late", "6"],
                 ["released.takes_test", present, tool, released, file.parent],  # An old client.
                 ["released.takes_test", released, tool, present, file.parent]]  # Old nodes.
        if not is_numbered:  # It predates services.
            tests.append(["compat.released_names_test", present, released])
        for words in tests:
            name = " ".join(map(str, words))
            print(f"--- {name}", flush=True)
            # Use Debian's Python, because only it can import Debian's module packages.
            test = ["/usr/bin/python3", "-B", "-m", f"tests.{words[0]}", *words[1:]]
            if subprocess.run(test, check=False).returncode != 0:
                failed.append(name)
    sys.exit("failed:\n" + "\n".join(failed) if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
