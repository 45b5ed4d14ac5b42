"""Sends mail from one machine at a time."""

import time

import duckduckgoose


def send_one_mail(token: int) -> None:
    print("sending mail with token", token, flush=True)
    time.sleep(0.1)


for turn in duckduckgoose.join("mail"):
    while turn.goes_on():
        send_one_mail(turn.token)
