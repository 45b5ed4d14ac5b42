"""A web application. Every replica serves requests, and one also sends reminders every 30 s."""

import http.server
import os
import signal
import sys
import threading

import duckduckgoose


class Hello(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello\n")


def send_reminders(token: int) -> None:
    print("sending reminders with token", token, flush=True)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
server = http.server.ThreadingHTTPServer(("localhost", int(os.getenv("PORT", "8000"))), Hello)


def lead() -> None:
    with election:  # Closes the election once the work has ended.
        for turn in election:
            while turn.goes_on() and not stopping.is_set():
                send_reminders(turn.token)
                turn.sleep(30)


election, stopping = duckduckgoose.join("reminders"), threading.Event()
task = threading.Thread(target=lead)
try:
    task.start()
    server.serve_forever()
finally:  # The application's shutdown hook.
    stopping.set()
    election.wake()
    task.join()
