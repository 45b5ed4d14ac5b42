"""A /run, an /etc and a loopback of its own for a test that changes them. Needs root."""

import os
import subprocess
import sys

from . import harness

INSIDE = "OWN_MACHINE_INSIDE"
SETUP = """
ip link set lo up && mount -t tmpfs -o mode=755 none /run &&
mount -t tmpfs -o mode=755 none /mnt && cp -a /etc/. /mnt && mount --bind /mnt /etc &&
mkdir -p /etc/duckduckgoose/names.d && exec "$0" "$@"
"""


def main():
    """Runs the tests of the calling file there. Where that is not possible, none is run."""
    if INSIDE not in os.environ:
        ways = ["unshare", "--net", "--mount", "--propagation", "private"]
        if os.geteuid() != 0 or subprocess.run([*ways, "true"], check=False).returncode != 0:
            print("skipped: this needs root, and namespaces")
            return
        os.environ[INSIDE] = "yes"
        os.execvp(ways[0], [*ways, "sh", "-c", SETUP, *sys.orig_argv])
    harness.main()
