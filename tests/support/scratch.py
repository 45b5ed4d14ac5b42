"""Temporary directories that fail the test if a log in them reports an illegal state transition.

The release binary only logs a transition that its state machine does not list
(src/base/state_machine.hpp). Mutant w47 checks that the pattern below still matches its message.
"""

import contextlib
import os
import pathlib
import re
import tempfile

UNLISTED = re.compile(rb"\w+ changed from \S+ to \S+ unexpectedly")


def check_output(output, source):
    """Fails if `output` reports an illegal state transition."""
    # Try a substring search before the much slower regex, because some logs are many megabytes.
    if b" unexpectedly" in output and (found := UNLISTED.search(output)):
        raise AssertionError(f"unlisted state transition in {source}: {found[0].decode()}")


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
