"""Reports the tests that cannot run on this machine, in the form that scripts/tally.py counts.

Each skipped test prints a line `SKIPPED NAME: REASON`. A program in which no test has run exits
with EXIT_CODE, so that it is never mistaken for a pass. main.cpp does the same for GoogleTest.
"""

import os
import subprocess
import sys
import unittest

EXIT_CODE = 77  # The convention of Automake, and the SKIP_RETURN_CODE in cmake/testing.cmake.


def report(name, reason):
    print(f"\nSKIPPED {name}: {' '.join(str(reason).split())}", flush=True)


def skip_all(reason):
    """Exits without running any of this program's tests."""
    report("*", reason)
    sys.exit(EXIT_CODE)


def need_namespaces():
    """Skips all tests unless this process can create network and mount namespaces."""
    probe = ["unshare", "--net", "--mount", "true"]
    if os.geteuid() != 0 or subprocess.run(probe, check=False).returncode != 0:
        skip_all("needs root and namespaces")


def main(argv=None):
    """Like unittest.main(), but reports the skipped tests."""
    result = unittest.main(argv=argv, verbosity=2, exit=False).result
    not_run = 0
    for test, reason in result.skipped:
        report(test.id().replace("__main__.", ""), reason)
        # testsRun includes neither a subtest nor a class that was skipped during its setup.
        not_run += isinstance(test, unittest.TestCase) and not hasattr(test, "test_case")
    if not result.wasSuccessful():
        sys.exit(1)
    sys.exit(EXIT_CODE if result.testsRun == not_run else 0)
