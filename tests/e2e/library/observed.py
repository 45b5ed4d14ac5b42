"""Runs a Python example, and logs the start and end of each work item for support/overlap.py.

usage: observed.py EXAMPLE SERVICE SPEED OWNER BOOK

A work item is a call of one of the example's `send_` functions. The example joins SERVICE instead
of its own service, without a takeover delay, and its pauses are SPEED times shorter.
"""

import os
import runpy
import sys
import threading
import time

import duckduckgoose


def main(example, service, speed, owner, book):
    fd = os.open(book, os.O_WRONLY | os.O_APPEND)

    def log(frame, event, _):
        code = frame.f_code
        if event in ("call", "return") and code.co_name.startswith("send_") \
                and code.co_filename == example:
            kind = "start" if event == "call" else "beat"
            now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            token = frame.f_locals.get("token") or frame.f_locals["turn"].token
            os.write(fd, f"{token} {owner} {os.getpid()} {kind} {now} {code.co_name}\n".encode())

    def faster(sleep):
        return lambda turn, seconds: sleep(turn, seconds / int(speed))

    join, turn = duckduckgoose.join, duckduckgoose.Turn
    duckduckgoose.join = lambda *_, **__: join(service)
    turn.sleep, turn.sleep_async = faster(turn.sleep), faster(turn.sleep_async)
    sys.setprofile(log)
    threading.setprofile(log)
    runpy.run_path(example, run_name="__main__")


if __name__ == "__main__":
    main(*sys.argv[1:])
