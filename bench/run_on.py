"""The machine on which this was measured."""

import functools
import os
import platform
import subprocess
from pathlib import Path

from ddg import ROOT


@functools.cache  # One run is of one commit.
def machine():
    model = "unknown processor"
    for line in Path("/proc/cpuinfo").read_text().splitlines():
        if line.startswith("model name"):
            model = line.split(":", 1)[1].strip()
            break
    commit = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"], check=False,
                            capture_output=True, text=True).stdout.strip() or "unknown"
    return f"{os.cpu_count()} cores of {model}, Linux {platform.release()}; commit {commit}"


def versions(packages):
    """The names and versions of those Debian packages that are installed."""
    found = [subprocess.run(["dpkg-query", "-W", package], capture_output=True, text=True,
                            check=False).stdout.replace("\t", " ").strip()
             for package in sorted(packages)]
    return ", ".join(filter(None, found))
