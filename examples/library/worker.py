"""Sends mail from one machine at a time. SIGTERM hands the service over to the next machine."""

import signal
import time

import duckduckgoose


def send_one_mail(token: int) -> None:
    print("sending mail with token", token, flush=True)
    time.sleep(0.1)


def stop(*_: object) -> None:
    global stopping
    stopping = True
    election.wake()  # Not close(): a mail might be half sent.


stopping = False
with duckduckgoose.join("mail", takeover_delay=5) as election:
    signal.signal(signal.SIGTERM, stop)
    for turn in election:
        while turn.goes_on() and not stopping:
            send_one_mail(turn.token)
            turn.sleep(1)
