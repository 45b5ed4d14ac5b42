"""A gunicorn.conf.py for an app.py that contains `mail = duckduckgoose.lead(...)`."""

import sys


def worker_exit(server: object, worker: object) -> None:
    # The master can run this hook too. An import would make it call lead().
    if mail := getattr(sys.modules.get("app"), "mail", None):
        mail.stop()
