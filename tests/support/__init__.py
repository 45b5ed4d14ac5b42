"""The helpers of the Python tests: the harness, fixtures, fakes, faults and checkers.

The modules import each other with relative imports, because bench/ reaches this package under
another name, through the link bench/support.
"""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]  # The root of the repository.
# What takes long to make is kept here, for all clones.
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                     "duckduckgoose")
