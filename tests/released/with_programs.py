"""Builds each release that has samples here, and tests the current binary against it.

    with_programs.py PROGRAM TOOL

TOOL is built from tests/unit/wire/frames_tool.cpp. A shallow clone fetches the commits from
`origin`.
"""

import pathlib
import subprocess
import sys

from tests.released import building

HERE = pathlib.Path(__file__).resolve().parent


def main(present, tool):
    failed = []
    for file in sorted(HERE.glob("*/commit")):
        commit = building.full_name_of(file.read_text(encoding="ascii").strip())
        released = building.built(commit, "duckduckgoose") / "duckduckgoose"
        for words in (["compat.released_test", present, released],
                      ["compat.released_names_test", present, released],
                      ["faults.address_rounds", present, "--earlier", released,
                       "--late", "6"],
                      ["released.takes_test", present, tool, released],  # Old client, new nodes.
                      ["released.takes_test", released, tool, present]):
            name = " ".join(map(str, words))
            print(f"--- {name}", flush=True)
            # Use Debian's Python, because only it can import Debian's module packages.
            test = ["/usr/bin/python3", "-B", "-m", f"tests.{words[0]}", *words[1:]]
            if subprocess.run(test, check=False).returncode != 0:
                failed.append(name)
    sys.exit("failed:\n" + "\n".join(failed) if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
