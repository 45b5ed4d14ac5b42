"""Writes a report on the first machine that gets a turn, then exits."""

import duckduckgoose


def write_report(token: int) -> None:
    print("writing the report with token", token, flush=True)


with duckduckgoose.join("report") as report, report.wait() as turn:
    write_report(turn.token)
