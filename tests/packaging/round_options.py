"""Command-line options for the scripts that run rounds of faults on machines with systemd."""

import argparse
import sys


def parser(docstring):
    made = argparse.ArgumentParser(description=docstring.splitlines()[0])
    made.add_argument("folder")
    made.add_argument("--rounds", type=int, default=50)
    made.add_argument("--seed", type=int, default=1)
    made.add_argument("--faults", help="names of faults, with commas between; else all")
    return made


def parse(with_options):
    """Parses the options and removes them from sys.argv.

    Call this before importing harness.py, because it and unittest read the remaining arguments.
    """
    options = with_options.parse_args()
    sys.argv[1:] = [options.folder]
    return options
