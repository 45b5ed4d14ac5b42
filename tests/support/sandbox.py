"""Gives a test a private /run, /etc and loopback interface that it can modify. Needs root."""

import os
import sys

from . import harness, scratch, skips

SETUP = """
ip link set lo up && mount -t tmpfs -o mode=755 none /run &&
mount -t tmpfs -o mode=755 none /mnt && cp -a /etc/. /mnt && mount --bind /mnt /etc &&
mkdir -p /etc/duckduckgoose/names.d && exec "$0" "$@"
"""


def main():
    """Runs the calling file's tests in the sandbox, or skips them if it cannot be created."""
    if scratch.SANDBOXED not in os.environ:
        skips.need_namespaces()
        ways = ["unshare", "--net", "--mount", "--propagation", "private"]
        os.environ[scratch.SANDBOXED] = "yes"
        os.execvp(ways[0], [*ways, "sh", "-c", SETUP, *sys.orig_argv])
    harness.main()
