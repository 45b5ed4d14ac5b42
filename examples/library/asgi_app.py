"""A Starlette application in which one replica sends the mail. Run `uvicorn asgi_app:app`."""

import asyncio
import contextlib
import os
import smtplib
from typing import AsyncIterator

from starlette.applications import Starlette

import duckduckgoose


def send_mail(turn: duckduckgoose.Turn) -> None:
    print("sending mail with token", turn.token, flush=True)
    if host := os.getenv("SMTP_HOST"):
        with smtplib.SMTP(host, timeout=5) as smtp:  # By default, smtplib waits indefinitely.
            smtp.sendmail("app@example.com", "ops@example.com", "Subject: Hello\n\nHello")


@contextlib.asynccontextmanager
async def lifespan(app: Starlette) -> AsyncIterator[None]:
    mail = duckduckgoose.lead("mail", send_mail, interval=30, takeover_delay=20)
    yield
    await asyncio.to_thread(mail.stop)


app = Starlette(lifespan=lifespan)
