"""A web application. Every replica serves requests, and one also sends mail every 30 s."""

import http.server
import os
import smtplib

import duckduckgoose


class Hello(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello\n")


def send_mail(turn: duckduckgoose.Turn) -> None:
    print("sending mail with token", turn.token, flush=True)
    if host := os.getenv("SMTP_HOST"):
        with smtplib.SMTP(host, timeout=5) as smtp:  # By default, smtplib waits indefinitely.
            smtp.sendmail("app@example.com", "ops@example.com", "Subject: Hello\n\nHello")


server = http.server.ThreadingHTTPServer(("localhost", int(os.getenv("PORT", "8000"))), Hello)
mail = duckduckgoose.lead("mail", send_mail, interval=30, takeover_delay=20)
try:
    server.serve_forever()
finally:
    mail.stop()  # Waits for the mail in progress.
