"""A unit test of leader code. It needs no node."""

from typing import Callable

import duckduckgoose


def send_batch(turn: duckduckgoose.Turn, outbox: list[str], send: Callable[[str], None]) -> None:
    while outbox and turn.goes_on():
        send(outbox.pop(0))


def test_batch_stops_when_the_service_moves() -> None:
    outbox = ["first", "second"]
    with duckduckgoose.join("mail", where="memory") as election:
        turn = election.wait(1)
        assert turn
        send_batch(turn, outbox, send=lambda _: duckduckgoose.memory_move("mail"))
    assert outbox == ["second"]


if __name__ == "__main__":
    test_batch_stops_when_the_service_moves()
