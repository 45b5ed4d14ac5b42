"""Uses lead() for pieces of work that last until the test ends them with SIGUSR1.

usage: slow_worker.py BOOK OPTIONS

OPTIONS are those of lead(), as JSON. The work is logged in BOOK for support/overlap.py.
"""

import json
import os
import signal
import sys
import time

import duckduckgoose


def main(book, options):
    fd = os.open(book, os.O_WRONLY | os.O_APPEND)

    def log(turn, kind):
        now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        os.write(fd, f"{turn.token} {os.getpid()} {os.getpid()} {kind} {now} mail\n".encode())

    def send_mail(turn):
        log(turn, "start")
        print("begin", flush=True)
        is_ending = False
        while signal.SIGUSR1 not in signal.sigpending():
            time.sleep(0.02)
            log(turn, "beat")
            if not is_ending and not turn.goes_on():
                is_ending = True
                print("turn is ending", flush=True)
        signal.sigwait([signal.SIGUSR1])
        print("sent", flush=True)

    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGTERM])
    duckduckgoose.lead(task=send_mail, interval=0, **json.loads(options))
    print("waits", flush=True)
    signal.sigwait([signal.SIGTERM])


if __name__ == "__main__":
    main(*sys.argv[1:])
