"""Installs programs from conda-forge, and caches them in ~/.cache/duckduckgoose/conda/."""

import fcntl
import shutil
import subprocess

from . import CACHE, skips


def prefix_with(*packages):
    """Returns a directory in which these packages are installed. Callers must not write to it."""
    if not shutil.which("micromamba"):
        skips.skip_all("needs micromamba")
    prefix = CACHE / "conda" / "+".join(packages).replace("=", "-")
    prefix.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "complete").exists():
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                            "--override-channels", "--channel", "conda-forge", *packages],
                           check=True)
            (prefix / "complete").touch()
    return prefix
