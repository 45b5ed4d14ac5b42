"""Uses lead() for a task that works, fails or hangs, according to the word in a file.

usage: unreliable_worker.py FILE [SOCKET]
"""

import logging
import os
import pathlib
import signal
import sys
import time

import duckduckgoose


def main(file, where=None):
    mode = pathlib.Path(file).read_text

    def send_mail(turn):
        while (word := mode()) == "hang":
            time.sleep(0.05)
        if word == "fail":
            raise ConnectionRefusedError("the password is hunter2")
        logging.info("sent mail")

    duckduckgoose._MIN_HANG_TIME = 0  # Report a hang after three stop times.
    # By default, end only one turn, however long the test takes.
    duckduckgoose._YIELD_INTERVAL = int(os.getenv("YIELD_INTERVAL", "3600"))
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    duckduckgoose.lead("mail", send_mail, 0.2, where=where, stop_time=3, takeover_delay=1)
    signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
