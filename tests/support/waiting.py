"""Waits for events, so that tests do not depend on the speed of the machine."""

import sys
import time

from . import ROOT

LIMIT = 50    # How many seconds a test waits for an event. Only a failing test waits that long.
PAUSE = 0.01  # The shortest polling interval, in seconds.


class Timeout(AssertionError):
    """An event did not happen in time."""


def explain(check):
    """Calls `check` once more, and describes what the functions that it called returned."""
    results, starts = [], []

    def record(frame, event, value):
        if event == "call":
            starts.append(len(results))
        elif event == "return":
            start, code = starts.pop(), frame.f_code
            if code.co_name.isidentifier():  # Lambdas and comprehensions have no useful name.
                # True, False and empty values say little, so keep the results that led to them.
                if str(ROOT) not in code.co_filename or (value and value is not True):
                    del results[start:]
                results.append((code.co_name, value))
    sys.setprofile(record)
    try:
        lines = [repr(check())]
    finally:
        sys.setprofile(None)
    del results[8:-8]
    lines += [f"{name}() returned {value!r}" for name, value in results]
    return "\n  ".join(it if len(it) < 3000 else f"{it[:1500]} [...] {it[-1500:]}" for it in lines)


def until(what, check, seconds=LIMIT, show=None):
    """Polls `check` until it returns a true value, and returns that value.

    A timeout reports what `check` sees, or the result of `show` if it is given.
    """
    began = time.monotonic()
    while not (value := check()):
        waited = time.monotonic() - began
        if waited > seconds:
            raise Timeout(f"timed out after {seconds:g} s waiting until {what}; "
                          f"last seen: {show() if show else explain(check)}")
        # Back off, because many checks start a process and would keep the machine busy.
        time.sleep(min(max(PAUSE, waited / 10), 5 * PAUSE))
    return value
