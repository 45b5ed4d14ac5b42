"""Helpers for the Python tests: the harness, fixtures, fakes, faults and checkers.

The modules use relative imports, because bench/ imports this package under another name, through
the symlink bench/support.
"""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]  # The root of the repository.
# Artefacts that are slow to build are cached here and shared by all clones.
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                     "duckduckgoose")
