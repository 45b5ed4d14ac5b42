"""The helpers of the Python tests: the harness, fixtures, fakes, faults and checkers.

The modules import each other with relative imports, because bench/ reaches this package under
another name, through the link bench/support.
"""

import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]  # The root of the repository.
