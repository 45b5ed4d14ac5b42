"""Tests what lead() logs and reports about its task, and report_problem(). Needs no real node.

usage: task_test.py PROGRAM LIBRARY
"""

import asyncio
import concurrent.futures
import contextlib
import ctypes
import importlib.util
import io
import logging.handlers
import pathlib
import queue
import subprocess
import sys
import time
import types
import unittest
from unittest import mock

from tests.support import ROOT, harness
from tests.support.fake_socket_node import FakeSocketNode
from tests.support.library_fixture import WorkersTest, library_folder
from tests.support.waiting import LIMIT, until

HANG = ("the task has made no progress for more than 60 s; if it has not hung, call turn.goes_on() "
        "more often or raise stop_time, or a handover will kill it")


def raised(times):
    return "the task raised ValueError" + (f" {times} times in a row" if times > 1 else "")


class FakeNodeTest(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.start_node()

    def start_node(self, problems=True):
        self.fake = FakeSocketNode(pathlib.Path(self.folder, "node.sock"), token=7, delays=True,
                                   problems=problems)
        self.fake.lasts_us = 10 * LIMIT * 1_000_000
        self.addCleanup(self.fake.close)

    def heard(self):
        return [it for line in list(self.fake.lines) for it in list(line.heard)]

    def problems(self):
        return [(it["text"], it["count"]) for it in self.heard() if it["type"] == "problem"]

    def until_problem(self, text):
        until(f"the problem is {text!r}", lambda: [it for it, _ in self.problems()[-1:]] == [text])

    def until_stopped(self, token=7):
        """Waits for the end of a turn, and returns how many failures the node had counted."""
        stop = until(f"turn {token} has ended", lambda: next(
            (it for it in self.fake.asks() if it["is"] != "runs" and it.get("token") == token),
            None))
        heard = self.heard()
        problems = [it for it in heard[:heard.index(stop)] if it["type"] == "problem"]
        self.assertFalse(problems and problems[-1]["text"], "expected no problem after the turn")
        return sum(it["count"] for it in problems)


class Reports(FakeNodeTest):
    def setUp(self):
        super().setUp()
        self.mail = self.enterContext(duckduckgoose.join("mail", self.fake.path, kill=False))
        self.turn = self.mail.wait(LIMIT)

    def test_any_text_becomes_valid_json_of_at_most_200_bytes(self):
        self.turn.report_problem("a\0b\udc80")
        self.until_problem("a b?")
        self.assertRaises(TypeError, self.turn.report_problem, ValueError("secret"))
        for text, sent in ((b'"\\\n\x1b\x7f%s', '"\\   %s'), (b'"' * 5000, '"' * 200),
                           (("é🦆" + "€" * 70).encode(), "é🦆" + "€" * 64), (None, ""),
                           (b"\xc0\x80 \xe0\x9f\xbf \xed\xa0\x80 \xff", "?? ??? ??? ?"),
                           (b"\xf0\x8f\xbf\xbf \xf4\x90\x80\x80 \xe2\x82", "???? ???? ??")):
            duckduckgoose._library.ddg_report_problem(self.mail._handle, 7, text)
            self.until_problem(sent)

    def test_tight_loop_sends_few_messages_and_loses_no_report(self):
        began = time.monotonic()
        for number in range(20_000):
            self.turn.report_problem(None)
            self.turn.report_problem(f"failure {number}")
        self.mail.close()
        self.assertEqual((self.until_stopped(), len(self.fake.lines)), (20_000, 1))
        self.assertLess(len(self.problems()), 3 + 5 * (time.monotonic() - began))

    def test_stale_turn_is_ignored(self):
        self.turn.stopped()
        self.turn.report_problem("between turns")
        self.fake.give(8)
        with self.mail.wait(LIMIT):
            self.turn.report_problem("during the next turn")
        self.assertEqual((self.until_stopped(8), self.problems()), (0, []))

    def test_problem_is_resent_only_to_a_node_that_supports_problems(self):
        self.turn.report_problem("no relay")
        self.until_problem("no relay")
        for is_supported, expected in (False, []), (True, [("no relay", 0)]):
            self.fake.close()
            self.start_node(is_supported)
            until("the program has reconnected", self.fake.asks)
            self.assertEqual(self.problems(), expected)


class Crashes(FakeNodeTest):
    def crashes_after(self, work, error=ValueError):
        """Runs work(election, error) in a `with` block, and returns the crashed turns."""
        self.fake.close()
        self.start_node()
        with (contextlib.suppress(error),
              duckduckgoose.join("mail", self.fake.path, kill=False) as election):
            work(election, error)
        until("the node has read everything", lambda: self.fake.lines[0].has_ended)
        self.assertNotIn("stays", self.heard()[0])
        self.until_stopped()
        return [it["crashed"] for it in self.heard() if "crashed" in it]

    def test_only_an_exception_that_ends_a_turn_is_reported(self):
        def in_loop(election, error):
            for _ in election:
                raise error

        def in_block(election, error):
            with election.wait():
                raise error

        def after_wait(election, error):
            election.wait()
            raise error

        def after_break(election, error):
            for _ in election:
                break
            raise error

        def after_return(election, error):
            def work():
                for turn in election:
                    return turn.token
                return None
            raise error(work())

        for work in in_loop, in_block, after_wait:
            with self.subTest(work.__name__):
                self.assertEqual(self.crashes_after(work), [7])
                self.assertEqual(self.crashes_after(work, SystemExit), [])
        for work in after_break, after_return:
            with self.subTest(work.__name__):
                self.assertEqual(self.crashes_after(work), [])


class Cpp(FakeNodeTest, WorkersTest):
    def test_turn_reports_a_problem(self):
        program = pathlib.Path(self.folder, "program")
        source = """
            #include "duckduckgoose.hpp"
            int main(int, char** arguments) {
              auto turn = duckduckgoose::Election{"mail", {arguments[1]}}.wait();
              turn->report_problem(std::string{"no relay"});
              while (turn->sleep_for(std::chrono::hours{1})) continue;
            }"""
        subprocess.run(["g++", "-std=c++17", f"-I{ROOT / 'library'}", "-xc++", "-", "-o", program,
                        f"-L{library_folder()}", "-lduckduckgoose"],
                       input=source, text=True, check=True)
        self.worker(self.node(), program, self.fake.path)
        self.until_problem("no relay")
        self.fake.give(7, end=True)
        self.assertEqual(self.until_stopped(), 1)


class LeadTest(FakeNodeTest):
    """Captures the module's log."""

    def setUp(self):
        super().setUp()
        self.log = logging.handlers.BufferingHandler(sys.maxsize)
        logger = logging.getLogger("duckduckgoose")
        self.addCleanup(logger.setLevel, logger.level)
        logger.setLevel(logging.INFO)
        self.enterContext(mock.patch.object(logger, "handlers", [self.log]))

    def patch(self, **values):
        self.enterContext(mock.patch.multiple(duckduckgoose, **values))

    def lead(self, task, interval, **options):
        options = {"where": self.fake.path, "kill": False} | options
        self.mail = duckduckgoose.lead("mail", task, interval, **options)
        self.addCleanup(self.mail.stop)

    def logged(self, part):
        return [it for it in list(self.log.buffer) if part in it.getMessage()]

    def until_logged(self, part, times=1):
        return until(f"{times} line(s) contain {part!r}", lambda: self.logged(part)[times - 1:])[0]


class Waits(LeadTest):
    def setUp(self):
        super().setUp()
        self.patch(_QUIET_WAIT=0.01)
        self.fake.token = None

    def test_wait_for_a_free_service_is_a_warning_only_once_and_turns_are_logged(self):
        self.lead(lambda _: None, 1000)
        self.assertEqual(self.until_logged("waiting for service mail: still").levelname, "WARNING")
        self.assertIn("still acquiring", self.mail.why())
        self.fake.give(7)
        self.until_logged("started with token 7")
        self.assertEqual(self.mail.why(), "")
        self.fake.give(7, end=True)
        self.until_logged("ended: the service is moving")
        self.until_logged("waiting", 2)
        self.assertEqual([it.levelname for it in self.log.buffer[1:]], ["INFO"] * 3)

    def test_wait_of_a_spare_is_not_a_warning(self):
        with mock.patch.object(duckduckgoose.Election, "goose", return_value="b:4001"):
            self.lead(print, 1000)
            self.assertEqual(self.until_logged("waiting").levelname, "INFO")

    def test_wait_in_memory_is_not_a_warning(self):
        self.enterContext(duckduckgoose.join("mail", "memory")).wait()
        self.lead(print, 1000, where="memory")
        self.assertEqual(self.until_logged("waiting").levelname, "INFO")

    def test_line_is_attributed_to_its_origin_and_not_to_a_logging_helper(self):
        self.fake.hello |= {"delays": False}  # The wait warns about this through Election._warn().
        self.lead(lambda _: None, 1000, takeover_delay=20)
        self.until_logged("waiting")
        self.fake.give(7)
        self.until_logged("started with token 7")
        self.until_logged("takeover")
        self.assertEqual({it.funcName for it in list(self.log.buffer)} & {"_log", "_warn"}, set())

    def test_silenced_logger_also_silences_the_routine_lines(self):
        for silence in {"disabled": True}, {"filters": [lambda _: False]}:
            with self.subTest(silence), mock.patch.multiple(duckduckgoose._logger(), **silence):
                calls = queue.Queue()
                self.lead(calls.put, 1000, where="memory", stop_time=LIMIT)
                calls.get(timeout=LIMIT)
                self.assertTrue(self.mail.stop())
                self.assertEqual(self.log.buffer, [])


class Task(LeadTest):
    """The test decides when each call ends, and advances the module's clock."""

    def start(self, interval=0, takeover_delay=20):
        self.now, self.checks = 0, 0
        self.outcomes, self.calls = queue.Queue(), queue.Queue()
        self.patch(time=types.SimpleNamespace(monotonic=lambda: self.now, sleep=time.sleep),
                   _CHECK_INTERVAL=0.01)
        check = duckduckgoose._Monitor._check

        def counted_check(*arguments):
            self.checks += 1
            return check(*arguments)
        self.enterContext(mock.patch.object(duckduckgoose._Monitor, "_check", counted_check))
        self.lead(self.task, interval, takeover_delay=takeover_delay)
        self.addCleanup(self.stop)
        self.next_call()

    def task(self, turn):
        self.calls.put(turn)
        if self.outcomes.get() == "fail":
            raise ValueError("secret")

    def stop(self):
        self.mail._request_stop()
        self.outcomes.put("succeed")

    def next_call(self):
        self.turn = self.calls.get(timeout=LIMIT)

    def end_calls(self, *outcomes):
        """Ends each call, and waits for the next."""
        for it in outcomes:
            self.outcomes.put(it)
            self.next_call()

    def advance(self, seconds):
        """Advances the clock during a call, and waits for a complete check at the new time."""
        self.now += seconds
        checks = self.checks
        until("the monitor has checked the call", lambda: self.checks >= checks + 2)

    def fail_until_the_next_turn(self):
        self.end_calls("fail", "fail")
        self.outcomes.put("fail")
        self.assertEqual(self.until_stopped(), 1)
        self.fake.give(8)
        self.next_call()

    def assert_nothing_was_reported(self):
        self.stop()
        self.assertEqual((self.until_stopped(), self.problems()), (0, []))

    def test_failing_task_keeps_its_count_and_ends_its_turn_at_most_once_a_minute(self):
        self.start()
        self.fail_until_the_next_turn()
        self.now += 59
        self.end_calls("fail", "fail", "fail")
        self.until_problem(raised(6))
        self.now += 1
        self.outcomes.put("fail")
        self.assertEqual(self.until_stopped(8), 5)
        self.assertNotIn("secret", str(self.heard()))

    def test_failing_task_pauses_before_it_ends_its_turn(self):
        self.patch(_FAILURE_LIMIT=1)
        self.start(interval=1000)
        self.outcomes.put("fail")
        self.until_problem(raised(1))
        self.mail.stop()
        self.assertTrue(self.logged("ended: the task was stopped"))

    def test_occasional_exceptions_cause_no_move_and_no_report(self):
        self.start()
        self.end_calls(*["fail", "fail", "succeed"] * 3)
        self.assert_nothing_was_reported()

    def test_program_and_lead_clear_only_their_own_problems(self):
        self.start()
        self.fail_until_the_next_turn()
        self.end_calls("fail")
        self.turn.report_problem(None)
        self.until_problem(raised(4))
        self.end_calls("succeed")
        self.until_problem("")
        self.turn.report_problem("the queue is full")
        self.end_calls("fail", "fail", "fail")
        self.until_problem(raised(3))
        self.end_calls("succeed")
        self.until_problem("the queue is full")

    def test_consumer_recovers_after_it_has_kept_ending_pieces_for_a_minute(self):
        self.start()
        self.fail_until_the_next_turn()
        self.patch(_YIELD_INTERVAL=1000)
        for failures, pieces in (4, [59]), (5, [70]), (6, [10] * 6):  # Too short, hung and steady.
            self.end_calls("fail")
            self.until_problem(raised(failures))
            for seconds in 0, *pieces:
                self.advance(seconds)
                self.turn.goes_on()
        self.until_problem("")
        self.end_calls("fail", "fail", "fail")
        self.until_problem(raised(3))

    def test_hang_is_logged_at_growing_intervals_and_reported_once_until_the_piece_ends(self):
        self.start()
        for seconds, warnings in (19, 0), (1, 1), (19, 1), (1, 2), (19, 2):
            self.advance(seconds)
            self.assertEqual(len(self.logged("self.outcomes.get()")), warnings)
        self.assertEqual(self.problems(), [])
        for end_piece in self.turn.goes_on, lambda: self.turn.sleep(0), self.stop:
            self.advance(60)
            self.advance(600)
            self.until_problem(HANG)
            end_piece()
            self.until_problem("")
        self.assertEqual(self.until_stopped(), 3)

    def test_hang_is_reported_even_without_a_takeover_delay(self):
        self.start(takeover_delay=0)
        self.advance(59)
        self.assertEqual(self.problems(), [])
        self.advance(1)
        self.until_problem(HANG)

    def test_rare_task_reports_its_first_exception_but_keeps_its_turn(self):
        self.start(interval=61)
        self.outcomes.put("fail")
        self.until_problem(raised(1))
        self.assertTrue(self.turn.goes_on())
        self.assertTrue(self.heard()[0]["stays"])

    def test_frequent_task_does_not_report_its_first_exception(self):
        self.start(interval=60)
        self.outcomes.put("fail")
        self.until_logged("failed")
        self.assert_nothing_was_reported()

    def test_task_is_called_while_greenlet_is_half_imported(self):
        self.enterContext(mock.patch.dict(sys.modules, greenlet=types.ModuleType("greenlet")))
        self.start()
        self.advance(20)
        self.assertTrue(self.logged("self.outcomes.get()"))

    def test_hang_is_logged_and_reported_even_if_the_source_cannot_be_read(self):
        self.start()
        with mock.patch("linecache.checkcache", side_effect=AttributeError):
            self.advance(20)
        self.assertTrue(self.logged("waiting at an unknown line"))
        self.advance(40)
        self.until_problem(HANG)

    def test_earlier_turn_does_not_hide_a_hang(self):
        self.start()
        earlier = self.turn
        self.fail_until_the_next_turn()
        self.advance(30)
        earlier.goes_on()
        self.advance(30)
        self.until_problem(HANG)

    def test_pauses_belong_to_no_piece(self):
        self.start()
        pool = concurrent.futures.ThreadPoolExecutor()
        for sleep in self.turn.sleep, lambda it: asyncio.run(self.turn.sleep_async(it)):
            pause = pool.submit(sleep, 5000)
            until("the task pauses", lambda: self.turn._task_call.pauses)
            self.advance(1000)
            self.mail._election.wake()
            pause.result(LIMIT)
            self.advance(19)
        self.assertEqual(self.logged("has spent"), [])
        self.assert_nothing_was_reported()

    def break_logging(self):
        """Returns what the module prints on standard error."""
        self.addCleanup(logging.setLogRecordFactory, logging.getLogRecordFactory())
        logging.setLogRecordFactory(mock.Mock(side_effect=LookupError("no request")))
        return self.enterContext(mock.patch("sys.stderr", io.StringIO()))

    def test_errors_and_warnings_go_to_standard_error_if_logging_raises(self):
        printed = self.break_logging()
        self.start()
        self.fail_until_the_next_turn()
        self.advance(20)
        self.advance(40)
        self.until_problem(HANG)
        self.assertEqual(printed.getvalue().count("ValueError: secret"), 3)
        self.assertRegex(printed.getvalue(), "(?s)failed 3 times in a row.*has spent 20.0 s")
        self.assertNotRegex(printed.getvalue(), "no request|started with token")

    def test_task_continues_if_neither_logging_nor_standard_error_works(self):
        self.break_logging().close()
        self.patch(_QUIET_WAIT=0)
        self.fake.hello |= {"delays": False}  # The wait warns about this.
        self.start()
        self.fail_until_the_next_turn()
        self.mail._stop_time = 0
        self.assertFalse(self.mail.stop())


class Processes(WorkersTest):
    def output_of(self, program):
        # Without this variable, eventlet imports all of setuptools, which is too slow under load.
        it = self.worker(self.node(), "env", "SETUPTOOLS_USE_DISTUTILS=stdlib", sys.executable,
                         "-Bu", "-c", f"if True:{program}")
        self.assertEqual(it.wait(), 0, it.words())
        return it.words()

    def test_call_keeps_its_temporary_directory_at_exit(self):
        self.assertEqual(self.output_of("""
            import duckduckgoose, os, tempfile, threading
            began = threading.Event()
            def task(turn):
                with tempfile.TemporaryDirectory() as directory:
                    began.set()
                    turn.sleep(1000)
                    print(os.path.exists(directory))
            duckduckgoose.lead("mail", task, where="memory", stop_time=1000)
            began.wait()"""), "True\n")

    def test_call_keeps_its_process_pool_at_exit(self):
        self.assertEqual(self.output_of("""
            import duckduckgoose, multiprocessing, threading
            began = threading.Event()
            def task(turn):
                with multiprocessing.get_context("fork").Pool(1) as pool:
                    began.set()
                    turn.sleep(1000)
                    print(pool.apply(abs, [-7]))
            duckduckgoose.lead("mail", task, where="memory", stop_time=1000)
            began.wait()"""), "7\n")

    def test_exception_is_logged_if_logging_is_configured_after_the_routine_lines(self):
        self.assertIn("ZeroDivisionError", self.output_of("""
            import duckduckgoose, logging.config, logging.handlers, queue
            duckduckgoose._QUIET_WAIT, lines, divisors = 0, queue.Queue(), queue.Queue()
            logging.basicConfig(level="INFO", handlers=[logging.handlers.QueueHandler(lines)])
            holder = duckduckgoose.join("mail", "memory").wait()
            duckduckgoose.lead("mail", lambda turn: (lines.put("call"), 1 / divisors.get()), 1000,
                               where="memory", stop_time=1000)
            assert "waiting" in lines.get().msg
            holder.stopped()
            assert "started" in lines.get().msg and lines.get() == "call"
            logging.config.dictConfig({"version": 1, "root": {"handlers": ["all"]},
                                       "handlers": {"all": {"class": "logging.StreamHandler"}}})
            divisors.put(0)"""))

    @unittest.skipUnless(importlib.util.find_spec("eventlet"), "there is no eventlet")
    def test_warning_shows_where_a_green_thread_is_waiting(self):
        self.assertIn("in send_mail", self.output_of("""
            import eventlet
            eventlet.monkey_patch()
            import duckduckgoose, logging, threading
            warned = threading.Event()
            logging.getLogger("duckduckgoose").addFilter(lambda _: warned.set() or True)
            def send_mail(turn):
                warned.wait()
            duckduckgoose.lead("mail", send_mail, where="memory", stop_time=0.1)
            warned.wait()"""))


class StaleCrashes(FakeNodeTest):
    def test_crash_of_any_turn_but_the_latest_is_ignored(self):
        with duckduckgoose.join("mail", self.fake.path, kill=False) as election:
            election.wait(LIMIT).stopped()
            self.until_stopped()
            self.fake.give(8)
            self.assertEqual(election.wait(LIMIT).token, 8)
            for token in 7, 9:
                duckduckgoose._library.ddg_report_crash(election._handle, token)
        until("the node has read everything", lambda: self.fake.lines[0].has_ended)
        self.assertEqual([it for it in self.heard() if "crashed" in it], [])


if __name__ == "__main__":
    ctypes.CDLL(harness.path_argument(2))  # Preloaded, so that the module can load it by name.
    from library import duckduckgoose
    harness.main()
