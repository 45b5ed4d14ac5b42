"""An asyncio program that sends a digest every 30 s, from one machine at a time."""

import asyncio
import contextlib
import signal
import time
from typing import Callable

import duckduckgoose


def send_digest(token: int) -> None:
    print("sending the digest with token", token, flush=True)
    time.sleep(0.1)
    print("sent the digest with token", token, flush=True)


async def lead() -> None:
    async with duckduckgoose.join("digest", takeover_delay=5) as election:
        async for turn in election:
            while turn.goes_on():
                await in_thread(send_digest, turn.token)
                await turn.sleep_async(30)


async def in_thread(function: Callable[..., None], *arguments: object) -> None:
    """Like asyncio.to_thread(), but a cancelled task first waits for the thread to finish."""
    work = asyncio.get_running_loop().run_in_executor(None, function, *arguments)
    try:
        await asyncio.shield(work)
    finally:
        while not work.done():
            with contextlib.suppress(asyncio.CancelledError):  # It can be cancelled repeatedly.
                await asyncio.wait([work])


async def main() -> None:
    task = asyncio.create_task(lead())
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
    with contextlib.suppress(asyncio.CancelledError):
        await task


asyncio.run(main())
