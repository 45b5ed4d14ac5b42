"""Runs a test with one kind of observer sabotaged. The test must then fail.

usage: sabotage.py kill|blind|overlap OBSERVER MODULE [ARGUMENT...]

OBSERVER is the name of a class, such as Pollers. `kill` makes its look() raise an exception, and
`blind` makes it see nothing. `overlap` plants an overlap when the test first asks for violations.
"""

import dataclasses
import runpy
import socket
import subprocess
import sys
import time
from unittest import mock

from tests.support import harness, namespaces, run_fixture
from tests.support.observer import Observer


def until_noticed(observer):
    harness.until(f"{observer.name} sees the planted overlap", observer.violations)


def second_goose(observer):
    answer = next(it for it in observer.answers if it.is_goose)
    observer.answers.append(dataclasses.replace(answer, node="planted"))


def second_command(commands):
    with subprocess.Popen([*commands.words, "0", "planted"]) as worker:
        try:
            until_noticed(commands)
        finally:
            worker.kill()


def second_address(probe):
    for line in ("netns add planted",
                 "link add planted type veth peer net0 address 02:00:0a:00:00:63 netns planted",
                 "link set planted master net0 up", "-n planted link set net0 up",
                 f"-n planted address add {next(iter(probe.changes))}/24 dev net0"):
        namespaces.do(f"ip {line}")
    until_noticed(probe)
    namespaces.do("ip link delete planted")


def second_process(observer):
    scanner = getattr(observer, "outages", observer)
    *_, service = scanner.services
    name = harness.until(f"{service} is running", lambda: scanner.processes(service)).pop().name
    spare = next(it for it in scanner.machines if it not in scanner.places(service))
    pid = spare.run(f"ln -s /bin/sleep /tmp/{name}; /tmp/{name} 60 &>/dev/null & echo $!")
    until_noticed(observer)
    spare.run(f"kill {pid}")


def second_heartbeat(recorder):
    address = recorder.socket.getsockname()
    if "planted.sock" in address:  # unit_matrix.py plants its own overlap there.
        return
    service, *_ = harness.until("a service sends a heartbeat", lambda: list(recorder.heard))
    with socket.socket(recorder.socket.family, socket.SOCK_DGRAM) as sender:
        for at in 0, time.time():
            sender.sendto(f"{service} planted 1 0 {at}".encode(), address)
    until_noticed(recorder)


def second_start(starts):
    script = f'echo "daemon $$" >>$BOOK; {run_fixture.NO_OTHER}'
    subprocess.run(["sh", "-c", script], env=harness.environment(BOOK=starts.book), check=True)


def begin_turn(book, token, is_holder=True):
    runner = mock.Mock(is_holder=lambda: is_holder)
    runner.name = "planted"
    book.begin(runner, token)


def second_turn(book):
    for token in 2, 3:
        begin_turn(book, token)


PLANTS = {"Pollers": second_goose, "Watch": second_goose, "Commands": second_command,
          "Probe": second_address, "Scanner": second_process, "Recorder": second_heartbeat,
          "Operator": second_process, "Starts": second_start, "Book": second_turn}


def kill(observer):
    def look(*_):
        raise RuntimeError("sabotage")
    observer.look = look


def blind(observer):
    observer.look = lambda *_: time.sleep(harness.PAUSE)


def overlap(observer):
    def violations():
        del observer.violations
        PLANTS[type(observer).__name__](observer)
        return observer.violations()
    observer.violations = violations


def main(how, kind, module, *arguments):
    sabotage = {"kill": kill, "blind": blind, "overlap": overlap}[how]
    initialize = Observer.__init__

    def initialize_and_sabotage(observer):
        initialize(observer)
        if type(observer).__name__ == kind:
            sabotage(observer)
    Observer.__init__ = initialize_and_sabotage
    sys.argv[1:] = arguments
    runpy.run_module(module, run_name="__main__", alter_sys=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
