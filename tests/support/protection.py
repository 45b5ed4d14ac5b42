"""Reads the priority and the memory locks of a process from its directory in /proc."""

import pathlib
import re

OWN_NICE = -20


def priority_of(process: pathlib.Path) -> tuple[int, int]:
    """Returns the nice value and the OOM score adjustment."""
    fields = (process / "stat").read_text().rpartition(")")[2].split()
    return int(fields[16]), int((process / "oom_score_adj").read_text())


def locks_of(process: pathlib.Path) -> set[bool]:
    """Returns {True} if all writable memory is locked, and {False} if none of it is."""
    mappings = map(str.split, re.findall(r"(?m)^VmFlags:.*", (process / "smaps").read_text()))
    return {"lo" in flags for flags in mappings if "wr" in flags}
