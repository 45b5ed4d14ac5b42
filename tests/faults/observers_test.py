"""Checks that each kind of observer fails if it is killed, is blind, or is shown an overlap.

usage: observers_test.py PROGRAM WORKER; needs root
"""

import contextlib
import functools
import io
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
import unittest
from unittest import mock

from tests.faults import commands, sabotage
from tests.packaging import observers
from tests.support import (fake_runner, harness, namespaces, overlap, pollers, processes,
                           run_fixture, vip_probe, watch)


class Checks:
    """A subclass defines observer(), which starts one instance and returns an observer for it."""

    def start(self, *words, **variables):
        process = self.enterContext(subprocess.Popen(words, env=os.environ | variables))
        self.addCleanup(process.kill)
        return process

    def plant(self, observer):
        sabotage.overlap(observer)

    def assert_silent(self, observer, *sources):
        """Expects the observer to fail because of these sources, while it hears all others."""
        since = time.monotonic()
        harness.until(f"only {sources} are silent",
                      lambda: observer.silent_sources(since) == list(sources))
        self.assertRaisesRegex(AssertionError, f"silent sources: .*{sources[0]}",
                               observer.verify, seconds=0.5)

    def test_fails_if_it_is_killed(self):
        sabotage.kill(observer := self.observer())
        with self.assertRaisesRegex(Exception, "sabotage"), observer:
            observer.verify()

    def test_fails_if_it_is_blind(self):
        sabotage.blind(observer := self.observer())
        with self.assertRaisesRegex(AssertionError, "sees something running"), observer:
            observer.verify(seconds=0.1)

    def test_passes_until_there_is_an_overlap(self):
        with self.observer() as observer:
            observer.verify()
            self.plant(observer)
            self.assertRaisesRegex(AssertionError, "expected no violations", observer.verify)


class Pollers(Checks, harness.ClusterTest):
    def observer(self):
        self.first()
        self.node()
        return pollers.Pollers(self.nodes, hold_ms_max=10)

    def plant(self, observer):
        self.nodes[1].start()  # It becomes the goose of its own cluster, with the same token.
        sabotage.until_noticed(observer)

    def test_fails_if_it_cannot_hear_a_duck(self):
        duck = self.joined(goose := self.first())
        observer = pollers.Pollers([goose, duck], hold_ms_max=10)
        observer.clients[1].ask = lambda _: None
        self.assert_silent(self.enterContext(observer), duck.address)


class Watch(Checks, harness.ClusterTest):
    def observer(self):
        self.first()
        return watch.Watch(lambda: self.nodes, seed=1)

    def test_fails_if_it_cannot_hear_a_duck(self):
        duck = self.joined(self.first())
        observer = watch.Watch(lambda: self.nodes, seed=1)
        observer.ask = lambda it: None if it is duck else watch.Watch.ask(observer, it)
        self.assert_silent(self.enterContext(observer), duck.address)


class Commands(Checks, harness.ClusterTest):
    def observer(self):
        observer = commands.Commands(self.folder, harness.path_argument(2))
        self.worker = self.start(*observer.words, DUCK_TOKEN="1")
        return observer

    @staticmethod
    def dropping(kind):
        parse = overlap.parse
        return mock.patch.object(overlap, "parse",
                                 lambda text: (it for it in parse(text) if it.kind != kind))

    def test_fails_if_the_beats_stop_arriving(self):
        (observer := self.observer()).verify()
        with self.dropping("beat"):
            self.assert_silent(observer, "beats of token 1")

    def test_fails_if_only_beats_arrive(self):
        observer = self.observer()
        with self.dropping("start"):
            harness.until("a beat arrives", observer.look)
            self.assertRaisesRegex(AssertionError, "sees something", observer.verify, seconds=0.5)

    def test_expects_no_beats_from_a_frozen_command(self):
        (observer := self.observer()).verify()
        self.worker.send_signal(signal.SIGSTOP)
        harness.until("the worker is frozen", lambda: processes.stands_still(self.worker.pid))
        observer.verify()

    def test_is_blind_if_a_live_command_is_missing_from_the_log(self):
        observer = commands.Commands(self.folder, "unused")
        observer.starts = observer.beats = observer.newest = 1
        observer.sources = list
        observer.living = lambda: {100: 1, 200: 2}
        self.assertFalse(observer.is_seeing(0), "expected the unlogged token 2 to mean blindness")


class Starts(Checks, run_fixture.RunTest):
    def observer(self):
        self.run_one()
        return run_fixture.Starts(self.book)


class Book(Checks, harness.ClusterTest):
    def observer(self):
        sabotage.begin_turn(book := fake_runner.Book(), token=1, is_holder=False)
        return book

    def test_fails_if_a_token_is_reused(self):
        sabotage.begin_turn(book := self.observer(), token=1)
        self.assertRaisesRegex(AssertionError, "stale token 1", book.assert_no_violations)

    def test_fails_if_a_runner_dies_of_invalid_json(self):
        node_end, runner_end = map(self.enterContext, socket.socketpair())
        node_end.sendall(b"not JSON\n")
        with mock.patch.object(fake_runner, "connect_to", side_effect=[runner_end]):
            fake_runner.FakeRunner(book := self.observer(), self.node(), "mail").join(harness.LIMIT)
        self.assertRaisesRegex(AssertionError, "died of JSONDecodeError", book.assert_no_violations)

    def output_of_test(self, body):
        test = type("Planted", (fake_runner.FakeRunnersTest,), {"runTest": body})()
        with contextlib.redirect_stderr(io.StringIO()) as output:
            test.run(unittest.TestResult())
        return output.getvalue()

    def test_fails_a_test_whose_runners_never_start_a_service(self):
        def body(test):
            test.runners.append(mock.Mock())
            test.book.verify = functools.partial(test.book.verify, seconds=0)
        self.assertIn("Book sees something running", self.output_of_test(body))

    def test_fails_a_test_with_an_overlap_between_unlisted_runners(self):
        self.assertIn("expected no violations",
                      self.output_of_test(lambda test: sabotage.second_turn(test.book)))


class Probe(Checks, harness.ClusterTest):
    def observer(self):
        namespaces.do("ip -n duck1 address replace 10.0.0.100/32 dev net0")
        return vip_probe.Probe(["10.0.0.100"])

    def test_fails_if_the_socket_on_the_empty_bridge_is_deaf(self):
        observer = self.observer()
        link, *rest = observer.questions[1]
        deaf = mock.Mock(wraps=link, recv=mock.Mock(side_effect=BlockingIOError))
        observer.questions[1] = deaf, *rest
        self.assert_silent(self.enterContext(observer),
                           *(f"{it} on away" for it in vip_probe.REPLY_NAMES.values()))

    def test_fails_if_it_misses_one_kind_of_reply(self):
        with mock.patch.dict(vip_probe.ANSWERS, {0: None}), self.observer() as observer:
            self.assert_silent(observer, "ping on net0", "ping on away")


class Recorder(Checks, harness.ClusterTest):
    def observer(self):
        self.start(sys.executable, "-Sc", f"""import socket, time
while not time.sleep(0.02):
    socket.socket(type=socket.SOCK_DGRAM).sendto(b"web a", ("127.0.0.1", {observers.RECORDER_PORT}))
""")
        return observers.Recorder()

    def test_a_late_heartbeat_is_not_an_overlap(self):
        with observers.Recorder() as recorder, socket.socket(type=socket.SOCK_DGRAM) as sender:
            for beat in b"web a 1 1 10", b"web b 2 2 30", b"web a 1 1 20":
                sender.sendto(beat, ("127.0.0.1", observers.RECORDER_PORT))
            recorder.until_heard("web", ["a"], since=20)
            recorder.assert_no_violations()


class FakeMachine:
    """Its /proc has links to real processes, and to many that have exited since it was listed."""

    def __init__(self, folder, name):
        self.name, self.table = name, pathlib.Path(folder, name)
        for pid in range(10):
            (self.table / f"0{pid}").mkdir(parents=True)

    def has_power(self):
        return True

    def proc(self):
        return self.table

    def add(self, process):
        (self.table / str(process.pid)).symlink_to(f"/proc/{process.pid}")


class Scanner(Checks, harness.ClusterTest):
    def observer(self):
        machines = [FakeMachine(self.folder, it) for it in "ab"]
        machines[0].add(self.start("sleep", "1000"))
        machines[1].add(self.start("tail", "-f", "/dev/null"))
        return observers.Scanner(machines, {"web": "sleep", "stopped": "absent"})

    def plant(self, observer):
        observer.machines[1].add(self.start("sleep", "1000"))
        sabotage.until_noticed(observer)

    def test_fails_if_it_cannot_read_the_processes_of_a_spare(self):
        observer = self.observer()
        observer.machines[1].proc = lambda: pathlib.Path(self.folder, "missing")
        self.assert_silent(self.enterContext(observer), "b")

    def test_moves_during_scans_are_not_an_overlap(self):
        a, b = (FakeMachine(self.folder, it) for it in "ab")
        first, second, third = (observers.Process(machine, pid, "web")
                                for pid, machine in enumerate([a, b, a]))
        scanner = observers.Scanner([a, b], {"web": "web"})
        scanner.scan = mock.Mock(side_effect=[{first, second}, {second, third}])
        scanner.look()
        scanner.assert_no_violations()


class RunDirectories(unittest.TestCase):
    def test_each_test_program_has_its_own(self):
        paths = "/run/duckduckgoose", "/run/duckduckgoose-names"
        devices = subprocess.check_output([sys.executable, "-Bc", f"""import os
from tests.support import scratch
os.environ.pop(scratch.SANDBOXED, None)
scratch.isolate_run_directories()
print(*(os.stat(it).st_dev for it in {paths}))
"""])
        for path, device in zip(paths, devices.split(), strict=True):
            self.assertNotEqual(int(device), os.stat(path).st_dev,
                                f"expected another test program to have a private {path}")


class Driver(harness.ClusterTest):
    def test_exits_with_1_if_an_observer_dies_or_sees_an_overlap(self):
        for how, reason in ("kill", "died of"), ("overlap", "two nodes have one token"):
            done = subprocess.run(
                [sys.executable, "-Bm", "tests.faults.sabotage", how, "Pollers",
                 "tests.faults.rounds", harness.PROGRAM, "--rounds", "1"],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            self.assertIn(reason, done.stdout)
            self.assertEqual(done.returncode, 1, f"expected exit code 1; output:\n{done.stdout}")


if __name__ == "__main__":
    namespaces.enter(1)
    harness.main()
