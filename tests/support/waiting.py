"""Waits for events, so that tests do not depend on the speed of the machine."""

import time

LIMIT = 50    # How many seconds a test waits for an event. Only a failing test waits that long.
PAUSE = 0.01  # The shortest polling interval, in seconds.


class Timeout(AssertionError):
    """An event did not happen in time."""


def until(what, check, seconds=LIMIT, show=None):
    """Polls `check` until it returns a true value, and returns that value.

    A timeout reports the last value of `check`, or the result of `show` if it is given.
    """
    began = time.monotonic()
    while not (value := check()):
        waited = time.monotonic() - began
        if waited > seconds:
            raise Timeout(f"timed out after {seconds:g} s waiting until {what}; "
                          f"last seen: {show() if show else repr(value)}")
        # Back off, because many checks start a process and would keep the machine busy.
        time.sleep(min(max(PAUSE, waited / 10), 5 * PAUSE))
    return value
