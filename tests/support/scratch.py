"""Temporary directories that fail the test if a log in them reports an illegal state transition.

The release binary only logs a broken invariant, or a transition that its state machine lacks
(src/base/state_machine.hpp). Mutants w47 and t5 check that the pattern below matches both.
"""

import contextlib
import ctypes
import functools
import os
import pathlib
import re
import subprocess
import tempfile

# The pattern must not match the format strings, because some tests copy the binary to their folder.
UNLISTED = re.compile(rb"(\w+ changed from \S+ to \S+|the invariant [^{\n]+ failed) unexpectedly")
SANDBOXED = "OWN_MACHINE_INSIDE"  # This variable is set if all of /run is private already.
CLONE_NEWNS = 0x20000


def check_output(output, source):
    """Fails if `output` reports an illegal state transition."""
    # Try a substring search before the much slower regex, because some logs are many megabytes.
    if b" unexpectedly" in output and (found := UNLISTED.search(output)):
        raise AssertionError(f"expected only legal states and transitions in {source}, "
                             f"but {found[0].decode()}")


def check_logs(folder):
    """Checks every regular file below the folder, whatever its name and its log format."""
    for parent, _, names in os.walk(folder):
        for path in (pathlib.Path(parent, name) for name in names):
            with contextlib.suppress(OSError):  # Some tests make files unreadable.
                if path.is_file() and not path.is_symlink():
                    check_output(path.read_bytes(), path)


@contextlib.contextmanager
def folder():
    """A temporary directory for nodes and their logs, which are checked before it is removed."""
    with tempfile.TemporaryDirectory(prefix="ddg-test-", ignore_cleanup_errors=True) as path:
        try:
            yield path
        finally:
            check_logs(path)


@functools.cache
def isolate_run_directories():
    """Gives this process and its children private directories for sockets and runners' state.

    Their contents vanish with the test, even if it is killed, and parallel tests cannot see them.
    Does nothing without the privilege to mount; an ordinary user cannot write to /run anyway.
    """
    if SANDBOXED in os.environ or ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        return
    subprocess.run(["mount", "--make-rslave", "/"], check=True)
    for path in "/run/duckduckgoose", "/run/duckduckgoose-names":
        # Never remove these mount points, because that would unmount them in all other tests.
        os.makedirs(path, exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "none", path], check=True)
