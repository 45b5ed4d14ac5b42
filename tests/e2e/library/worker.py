"""Joins an election and prints what happens. Usage: worker.py NAME STOP_TIME WORD..."""

import os
import signal
import sys
import time

import duckduckgoose


def say(*values: object) -> None:
    print(*values, flush=True)


def main(name: str, stop_time: str, *words: str) -> None:
    if "blocks" in words:
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    with duckduckgoose.join(name, stop_time=float(stop_time), alone="alone" in words) as election:
        say("waits")
        if "follows" in words:
            while not election.goose():
                election.wait(0.1)
            say("goose", election.goose(), election.why())
        if "sleeps" in words:
            signal.sigwait([signal.SIGUSR1])
        if "pools" in words and os.fork() == 0:
            say("child", os.getpid())
            signal.pause()
        for turn in election:
            say("begin", turn.token)
            if "forks" in words and os.fork() == 0:
                say("child", turn.goes_on(), turn.left(), election.wait(0))
                os._exit(0)
            if "execs" in words:
                os.execlp("sleep", "sleep", "1000")
            while turn.goes_on() or "stubborn" in words:
                time.sleep(0.01)
            say("end", turn.left() > 0, election.why())


if __name__ == "__main__":
    main(*sys.argv[1:])
