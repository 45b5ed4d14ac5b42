"""An application that also starts on macOS and Windows, where the package is not installed."""

import logging
import sys
import threading


def send_mail(turn: "duckduckgoose.Turn") -> None:
    print("sending mail with token", turn.token, flush=True)


if sys.platform == "linux":
    import duckduckgoose
    duckduckgoose.lead("mail", send_mail, interval=30, takeover_delay=20)
else:
    logging.warning("not sending mail, because leader election needs Linux")

sys.stderr.write("serving requests\n")
threading.Event().wait()
