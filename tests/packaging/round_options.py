"""The command line of a program that plays rounds of faults on machines with systemd."""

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
    """Call this before harness.py is imported, because that module and unittest read the arguments
    that are left.
    """
    options = with_options.parse_args()
    sys.argv[1:] = [options.folder]
    return options
