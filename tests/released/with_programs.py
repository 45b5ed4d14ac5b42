"""Builds the previous release, and tests the current binary against it.

    with_programs.py PROGRAM TOOL

TOOL is built from tests/unit/wire/frames_tool.cpp. A shallow clone fetches the commit from
`origin`.
"""

import subprocess
import sys

from tests.released import building


def main(present, tool):
    failed = []
    released = building.packaged_program(building.PREVIOUS_COMMIT)
    for words in (["compat.released_test", present, released],
                  ["compat.released_services_test", present, released],
                  ["faults.address_rounds", present, "--earlier", released, "--late", "6"],
                  ["released.takes_test", present, tool, released],  # An old client.
                  ["released.takes_test", released, tool, present]):  # Old nodes.
        name = " ".join(map(str, words))
        print(f"--- {name}", flush=True)
        # Use Debian's Python, because only it can import Debian's module packages.
        test = ["/usr/bin/python3", "-B", "-m", f"tests.{words[0]}", *words[1:]]
        if subprocess.run(test, check=False).returncode != 0:
            failed.append(name)
    sys.exit("failed:\n" + "\n".join(failed) if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
