"""Tests the Python module's lead(), and the line that explains a kill. Needs no real node.

usage: lead_test.py PROGRAM LIBRARY
"""

import asyncio
import ctypes
import errno
import functools
import pathlib
import queue
import signal
import sys
import threading
import unittest
from unittest import mock

from tests.support import harness
from tests.support.fake_socket_node import FakeSocketNode
from tests.support.library_fixture import WorkersTest
from tests.support.waiting import LIMIT, until


class Lead(unittest.TestCase):
    def setUp(self):
        self.calls = queue.Queue()

    def lead(self, task, interval=1000, **options):
        options = {"where": "memory", "stop_time": LIMIT} | options
        handle = duckduckgoose.lead("mail", task, interval, **options)
        self.addCleanup(handle.stop)
        return handle

    def next_call(self):
        return self.calls.get(timeout=LIMIT)

    @staticmethod
    def is_free():
        with duckduckgoose.join("mail", "memory") as other:
            return bool(other.wait(0))

    def test_task_runs_at_the_start_of_each_turn_and_then_pauses(self):
        mail = self.lead(lambda turn: self.calls.put(turn.token))
        token = self.next_call()
        for turns, end_turn in (1, duckduckgoose.memory_move), (2, duckduckgoose.memory_lose):
            end_turn("mail")
            self.assertEqual(self.next_call(), token + turns)
        self.assertTrue(mail.stop())
        self.assertEqual((self.calls.qsize(), self.is_free()), (0, True))

    def test_lost_lease_leaves_no_time_but_a_move_does(self):
        with duckduckgoose.join("mail", "memory", stop_time=LIMIT) as mail:
            turn = mail.wait(0)
            duckduckgoose.memory_move("mail")
            self.assertGreater(turn.left(), 0)
            duckduckgoose.memory_lose("mail")
            self.assertEqual(turn.left(), 0)

    def test_exception_is_logged_and_the_turn_continues(self):
        errors = [ValueError("bad address"), SystemExit(3)]

        def task(turn):
            self.calls.put(turn.token)
            if errors:
                raise errors.pop()
        with self.assertLogs("duckduckgoose", "WARNING") as log:
            self.lead(task, 0.01)
            self.assertEqual(len({self.next_call() for _ in range(3)}), 1)
        self.assertEqual([it.exc_info[0] for it in log.records], [SystemExit, ValueError])

    def test_thread_survives_a_lack_of_descriptors(self):
        error = OSError(errno.EMFILE, "Too many open files")
        with self.assertLogs("duckduckgoose", "WARNING"), \
                mock.patch.object(duckduckgoose.Turn, "_sleep_fd", side_effect=error):
            mail = self.lead(self.calls.put)
            self.assertIsNot(self.next_call(), self.next_call())
            self.assertTrue(mail.stop())

    def test_stop_ends_every_pause_of_a_consumer_and_waits_for_it(self):
        def consume(turn):
            self.calls.put("begin")
            self.calls.put([turn.sleep(1000), turn.sleep(1000), asyncio.run(turn.sleep_async(1000)),
                            turn.goes_on(), self.is_free()])
        mail = self.lead(consume)
        self.next_call()
        self.assertTrue(mail.stop())
        self.assertEqual(self.calls.get_nowait(), [False] * 5)

    def test_spare_stops_without_calling_the_task(self):
        with duckduckgoose.join("mail", "memory") as holder:
            holder.wait(0)
            self.assertTrue(self.lead(self.calls.put).stop())
        self.assertEqual((self.calls.qsize(), self.is_free()), (0, True))

    def test_service_stays_held_until_the_call_returns_even_if_stop_gives_up(self):
        may_return = threading.Event()
        mail = self.lead(lambda turn: (self.calls.put(turn), may_return.wait()), stop_time=0.1,
                         takeover_delay=0.2)
        self.next_call()
        with self.assertLogs("duckduckgoose", "WARNING") as log:
            self.assertFalse(mail.stop())
        self.assertRegex("\n".join(log.output), "service mail is still held.* within 0.2 s")
        self.assertFalse(self.is_free())
        may_return.set()
        until("the service is free", self.is_free)

    def test_stop_does_not_wait_if_the_task_calls_it(self):
        handle = queue.Queue()
        with self.assertNoLogs("duckduckgoose", "WARNING"):
            handle.put(self.lead(lambda _: self.calls.put((handle.get().stop(), self.is_free()))))
            self.assertEqual(self.next_call(), (False, False))
        until("the service is free", self.is_free)

    def test_task_that_would_return_before_it_has_worked_is_rejected(self):
        class Sender:
            async def __call__(self, turn):
                pass

        def generator(turn):
            yield turn
        for task in asyncio.sleep, functools.partial(asyncio.sleep), Sender(), generator:
            with self.subTest(task), self.assertRaisesRegex(TypeError, "async def"):
                self.lead(task)
        for hidden in asyncio.sleep(0), generator(None):
            self.addCleanup(hidden.close)
            with self.assertLogs("duckduckgoose", "WARNING") as log:
                mail = self.lead(lambda _: hidden)
                self.assertIn("async def", until("the error is logged", lambda: log.output)[0])
                mail.stop()

    def test_invalid_task_or_interval_is_rejected_before_joining(self):
        self.assertRaisesRegex(TypeError, "invalid task None", self.lead, None)
        self.assertRaisesRegex(ValueError, "invalid interval -1", self.lead, print, -1)
        self.assertTrue(self.is_free())


class Processes(WorkersTest):
    def python(self, program):
        return self.worker(self.node(), sys.executable, "-Bu", "-Wignore", "-c", f"""if True:
            import duckduckgoose, fcntl, os, signal, sys, threading{program}""")

    def test_exit_waits_for_the_call_except_in_a_forked_child(self):
        program = self.python("""
            began = threading.Event()
            def task(turn):
                began.set()
                print("finished", turn.sleep(1000))
            mail = duckduckgoose.lead("mail", task, where="memory", stop_time=1000)
            began.wait()
            if os.fork():
                print("child", os.wait()[1], signal.getsignal(signal.SIGTERM) == signal.SIG_DFL)
            else:
                assert mail.stop()""")
        self.assertEqual((program.wait(), program.words()), (0, "child 0 True\nfinished False\n"))

    def test_exit_stops_all_tasks_together(self):
        program = self.python("""
            began, stopping = threading.Barrier(3), threading.Barrier(2, lambda: print("both"))
            for name in "mail", "report":
                duckduckgoose.lead(name, lambda it: (began.wait(), it.sleep(1000), stopping.wait()),
                                   where="memory", stop_time=1000)
            began.wait()""")
        self.assertEqual((program.wait(), program.words()), (0, "both\n"))

    def stubborn(self, prepare=""):
        """Starts a program that never ends its turn. Returns it and its fake node."""
        node = FakeSocketNode(pathlib.Path(self.folder, "node.sock"), token=7, delays=True)
        node.lasts_us = 4 * harness.PROMISE_S * 1_000_000
        self.addCleanup(node.close)
        program = self.python(f"""
            {prepare}
            duckduckgoose.join("mail", "{node.path}", takeover_delay=300).wait()
            print("begin")
            signal.pause()""")
        program.until_line("begin")
        return program, node

    def test_program_that_is_superseded_during_the_delay_is_killed_with_an_explanation(self):
        program, node = self.stubborn()
        node.answer_to = lambda ask: {"type": "answer", "number": ask["number"],
                                      "superseded": "blocks" in ask}
        self.assertEqual(program.wait(), -signal.SIGKILL)
        line, = program.lines("duckduckgoose: about to kill")
        self.assertRegex(line, "service mail .* already taken over; takeover_delay is 300 s")

    def test_kill_does_not_depend_on_standard_error(self):
        for trouble in "os.write(2, bytes(fcntl.fcntl(2, fcntl.F_GETPIPE_SZ)))", "os.close(out)":
            with self.subTest(trouble):
                program, node = self.stubborn(f"out, into = os.pipe(); os.dup2(into, 2); {trouble}")
                node.give(7, superseded=True)
                self.assertEqual(program.wait(), -signal.SIGKILL)

    def test_kill_is_not_explained_if_python_started_without_standard_error(self):
        program, node = self.stubborn("sys.__stderr__ = None")  # Descriptor 2 could be a database.
        node.give(7, superseded=True)
        self.assertEqual((program.wait(), program.words()), (-signal.SIGKILL, "begin\n"))


if __name__ == "__main__":
    ctypes.CDLL(harness.path_argument(2))  # Preloaded, so that the module can load it by name.
    from library import duckduckgoose
    harness.main()
