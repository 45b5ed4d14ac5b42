"""Runs tests of one module with the mutant that DUCK_MUTANT names.

    with_mutant.py PROGRAM MODULE TEST...

The tests remove variables such as DUCK_MUTANT from the environment of the programs they start, so
this script gives them a wrapper that sets it again.
"""

import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]

if __name__ == "__main__":
    program, module, *tests = sys.argv[1:]
    with tempfile.TemporaryDirectory() as folder:
        started = pathlib.Path(folder, "duckduckgoose")
        started.write_text(f"""#!/bin/sh
DUCK_MUTANT={os.environ.get("DUCK_MUTANT", "")} exec {shlex.quote(program)} "$@"
""", encoding="utf-8")
        started.chmod(0o755)
        sys.exit(subprocess.run([sys.executable, "-B", "-m", module, started, *tests],
                                env=os.environ | {"PYTHONPATH": str(ROOT)}, check=False).returncode)
