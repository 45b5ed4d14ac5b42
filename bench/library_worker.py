"""Leads COUNT services beside one child process, and prints a line for each turn.

usage: library_worker.py PREFIX COUNT [alone]
"""

import os
import subprocess
import sys
import threading

import duckduckgoose


def task(turn: duckduckgoose.Turn) -> None:
    os.write(1, b"turn\n")
    while turn.sleep(3600):
        pass


def main(prefix: str, count: str, *options: str) -> None:
    os.write(1, b"joining\n")
    for number in range(int(count)):
        duckduckgoose.lead(f"{prefix}-{number}", task, alone="alone" in options)
    if "alone" not in options:
        subprocess.Popen(["cat"], stdout=subprocess.DEVNULL)  # It exits when the benchmark lets go.
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
