"""Tests when the Python module releases a service and when its waits return. Needs no node.

usage: python_test.py LIBRARY
"""

import asyncio
import ctypes
import gc
import importlib.util
import inspect
import itertools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import unittest

from tests.support import ROOT, skips
from tests.support.fake_socket_node import FakeSocketNode
from tests.support.waiting import LIMIT, until

MODULES = ROOT / "library"


class MemoryTest(unittest.TestCase):
    def join(self):
        """Joins under a name unique to this test, because some turns never end."""
        return duckduckgoose.join(self.id()[-64:].lstrip("._"), "memory")

    def is_free(self):
        gc.collect()
        with self.join() as other:
            return bool(other.wait(0))

    def output_of(self, program):
        variables = {"LD_LIBRARY_PATH": str(LIBRARY.parent), "PYTHONPATH": str(MODULES),
                     "PYTHONWARNINGS": "ignore:This process"}  # Python 3.12 warns about fork()
        # If the program times out, SIGABRT makes it print where it was.
        python = ["timeout", "--signal=ABRT", str(LIMIT), sys.executable, "-B", "-Xfaulthandler"]
        done = subprocess.run([*python, "-c", textwrap.dedent(program)], text=True,
                              env=os.environ | variables, timeout=2 * LIMIT, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout.strip()


class NameStays(MemoryTest):
    def test_service_stays_held_if_the_program_drops_its_reference_to_the_turn(self):
        self.join().wait()
        self.assertFalse(self.is_free())

    def test_service_stays_held_if_the_turn_was_taken_with_next(self):
        turn = next(iter(self.join()))
        self.assertEqual((self.is_free(), turn.goes_on()), (False, True))

    def test_service_stays_held_if_the_turn_was_yielded_by_a_generator(self):
        turn = next(it for it in self.join())
        self.assertEqual((self.is_free(), turn.goes_on()), (False, True))

    def test_service_stays_held_only_until_a_generator_breaks_out_of_its_loop(self):
        def work(mail):
            for turn in mail:
                break
            yield turn
        self.assertFalse(next(work(self.join())).goes_on())

    def test_service_stays_held_if_the_turn_was_taken_by_unpacking(self):
        turn, = itertools.islice(self.join(), 1)
        self.assertEqual((self.is_free(), turn.goes_on()), (False, True))

    def test_service_stays_held_if_an_earlier_turn_is_stopped_again(self):
        mail = self.join()
        with mail.wait() as old:
            pass
        turn = mail.wait()
        old.stopped()
        self.assertIs(mail.turn, turn)
        del mail, old, turn
        self.assertFalse(self.is_free())

    def test_service_stays_held_while_exit_handlers_and_final_destructors_run(self):
        self.assertEqual(self.output_of("""
            import atexit, ctypes, os, duckduckgoose
            class Last:
                def __del__(self, write=os.write, token=ctypes.c_uint64()):
                    write(1, b"%d" % self.wait(self.other, 0, ctypes.byref(token)))
            atexit.register(lambda: print(turn.goes_on(), end=" ", flush=True))
            turns = iter(duckduckgoose.join("mail", "memory"))
            for turn in turns:
                break
            last, library = Last(), ctypes.CDLL("libduckduckgoose.so.0")
            last.wait, library.ddg_join.restype = library.ddg_wait, ctypes.c_void_p
            options = (ctypes.c_char_p * 7)(b"memory")
            last.other = ctypes.c_void_p(library.ddg_join(b"mail", options))
            """), "True 0")


class NameGoes(MemoryTest):
    def test_turn_ends_when_break_or_an_exception_leaves_the_for_loop(self):
        mail = self.join()
        for _, turn in enumerate(mail):
            break
        self.assertFalse(turn.goes_on())
        with self.assertRaises(KeyError):
            for turn in mail:
                raise KeyError
        self.assertFalse(turn.goes_on())

    def test_turn_ends_when_break_leaves_a_for_loop_with_a_long_body(self):
        """Python compiles a jump over such a long body into two instructions."""
        variables = {"mail": self.join()}
        exec("for turn in mail:\n" + " x = 1\n" * 300 + " break", variables)
        self.assertFalse(variables["turn"].goes_on())

    def test_turn_ends_when_the_next_iteration_begins(self):
        first, second = itertools.islice(self.join(), 2)
        self.assertEqual((first.goes_on(), second.goes_on()), (False, True))

    def test_turn_ends_when_the_election_is_closed(self):
        mail = self.join()
        for turn in mail:
            mail.close()
            self.assertTrue(self.is_free())
            self.assertEqual((turn.goes_on(), turn.left()), (False, 0))
        mail.wake()
        self.assertRaises(ValueError, mail.wait)

    def test_idle_election_releases_the_service_when_it_is_garbage_collected(self):
        self.join()
        self.assertTrue(self.is_free())

    def test_using_and_closing_an_election_does_not_leak_a_file_descriptor(self):
        gc.collect()
        before = os.listdir("/proc/self/fd")
        with self.join() as mail, mail.wait(), self.join() as other:
            other.wait(0.01)
        self.assertEqual(os.listdir("/proc/self/fd"), before)


def until_asleep(thread):
    wchan = pathlib.Path(f"/proc/self/task/{thread.native_id}/wchan")
    until(f"{thread.name} is blocked in poll()", lambda: "poll" in wchan.read_text())


class Waits(MemoryTest):
    def setUp(self):
        self.holder, self.mail = self.join(), self.join()
        self.addCleanup(self.holder.close)
        self.addCleanup(self.mail.close)
        self.holder.wait()

    def test_close_interrupts_the_waits_of_all_threads(self):
        results = []
        threads = [threading.Thread(target=lambda: results.append(list(self.mail)), daemon=True)
                   for _ in range(3)]
        for thread in threads:
            thread.start()
            until_asleep(thread)
        self.mail.close()
        threads[0].join(LIMIT)
        for thread in threads if results else []:
            thread.join(LIMIT)
        self.assertEqual(results, [[], [], []])

    def test_close_in_a_signal_handler_interrupts_a_wait(self):
        def signal_main_thread():
            until_asleep(threading.main_thread())
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        signal.signal(signal.SIGUSR1, lambda *_: self.mail.close())
        threading.Thread(target=signal_main_thread).start()
        self.assertIsNone(self.mail.wait(float("inf")))

    def test_wait_in_a_forked_child_does_not_spin_and_explains_its_failure(self):
        self.assertRegex(self.output_of("""
            import duckduckgoose, os, sys
            mail = duckduckgoose.join("mail", "memory")
            if os.fork():
                sys.exit(os.waitstatus_to_exitcode(os.wait()[1]))
            calls = []
            sys.setprofile(lambda *_: calls.append(None))
            assert not mail.wait(0.1) and len(calls) < 500, len(calls)
            try:
                mail.wait()
            except RuntimeError as error:
                print(error)
            """), "join again after fork\\(\\)$")

    @unittest.skipUnless(importlib.util.find_spec("eventlet"), "there is no eventlet")
    def test_wait_does_not_block_other_eventlet_green_threads(self):
        self.assertEqual(self.output_of("""
            import duckduckgoose, eventlet
            eventlet.monkey_patch()
            holder, mail = (duckduckgoose.join("mail", "memory") for _ in range(2))
            holder.wait()
            results = eventlet.Queue()
            for _ in range(2):
                eventlet.spawn(lambda: results.put(bool(mail.wait())))
            eventlet.sleep(0)
            holder.close()
            print(results.get())
            mail.close()
            print(results.get())
            """).split(), ["True", "False"])


class Sleeps(MemoryTest):
    def setUp(self):
        self.mail = self.enterContext(self.join())
        self.turn = self.mail.wait()

    def results_after(self, event):
        """Returns the results of two sleeps in other threads, during which `event` is called."""
        results = []
        for _ in range(2):
            thread = threading.Thread(target=lambda: results.append(self.turn.sleep(float("inf"))),
                                      daemon=True)
            thread.start()
            until_asleep(thread)
        event()
        until("both sleeps have ended", lambda: len(results) == 2)
        return results

    def assert_sleeps_in_full(self):
        began = time.monotonic()
        self.assertIs(self.turn.sleep(0.02), True)
        self.assertGreaterEqual(time.monotonic() - began, 0.02)

    def test_sleep_lasts_for_the_given_time_and_leaks_no_descriptor(self):
        self.assert_sleeps_in_full()
        gc.collect()
        before = os.listdir("/proc/self/fd")
        self.assert_sleeps_in_full()
        self.assertEqual(os.listdir("/proc/self/fd"), before)
        self.assertIs(self.turn.sleep(-1), True)

    def test_sleep_ends_with_its_turn_even_if_the_next_turn_begins_immediately(self):
        def next_turn():
            self.turn.stopped()
            self.assertTrue(self.mail.wait(0))
        self.assertEqual(self.results_after(next_turn), [False, False])
        self.assertIs(self.turn.sleep(float("inf")), False)

    def test_close_ends_a_sleep(self):
        self.assertEqual(self.results_after(self.mail.close), [False, False])
        self.assertIs(self.turn.sleep(float("inf")), False)

    def test_wake_ends_a_sleep_and_stays_pending_for_the_next_wait(self):
        self.assertEqual(self.results_after(self.mail.wake), [True, True])
        self.assert_sleeps_in_full()
        self.turn.stopped()
        self.assertIsNone(self.mail.wait(LIMIT))
        self.assertTrue(self.mail.wait(LIMIT))

    def test_sleep_of_an_earlier_turn_leaves_a_wake_up_to_the_current_turn(self):
        self.turn.stopped()
        current = self.mail.wait(LIMIT)
        self.mail.wake()
        self.assertIs(self.turn.sleep(0), False)
        began = time.monotonic()
        self.assertIs(current.sleep(LIMIT), True)
        self.assertLess(time.monotonic() - began, LIMIT)

    def test_c_sleep_ends_with_the_turn_even_if_the_process_has_no_free_descriptors(self):
        self.assertEqual(self.output_of("""
            import duckduckgoose, resource, threading
            mail = duckduckgoose.join("mail", "memory")
            turn = mail.wait()
            resource.setrlimit(resource.RLIMIT_NOFILE, (3, 3))
            threading.Timer(0.02, turn.stopped).start()
            print(duckduckgoose._library.ddg_sleep(mail._handle, turn.token, -1))
            """), "0")

    @unittest.skipUnless(importlib.util.find_spec("eventlet"), "there is no eventlet")
    def test_sleep_does_not_block_other_eventlet_green_threads(self):
        self.assertEqual(self.output_of("""
            import duckduckgoose, eventlet
            eventlet.monkey_patch()
            mail = duckduckgoose.join("mail", "memory")
            turn = mail.wait()
            print(turn.sleep(0.01))
            for event in mail.wake, turn.stopped:
                sleeps = [eventlet.spawn(turn.sleep, 1000) for _ in range(2)]
                eventlet.sleep(0)
                event()
                print(*(it.wait() for it in sleeps))
            """).split(), ["True", "True", "True", "False", "False"])


class Asyncio(MemoryTest, unittest.IsolatedAsyncioTestCase):
    async def lead(self, mail):
        """Starts a task that sleeps through its turns. It queues each turn and each result."""
        events = asyncio.Queue()

        async def work():
            async with mail as election:
                async for turn in election:
                    events.put_nowait(turn)
                    events.put_nowait(await turn.sleep_async(float("inf")))
        task = asyncio.create_task(work())
        await asyncio.sleep(0)
        return task, lambda: asyncio.wait_for(events.get(), LIMIT)

    async def cancel(self, task):
        task.cancel()
        await asyncio.wait([task], timeout=LIMIT)
        self.assertTrue(task.cancelled())

    async def test_loop_waits_for_a_turn_and_ends_it_when_the_next_iteration_begins(self):
        holder = self.enterContext(self.join())
        held = holder.wait()
        task, event = await self.lead(self.join())
        held.stopped()
        first = await event()
        duckduckgoose.memory_move(holder._name)
        self.assertIs(await event(), False)
        holder.wait(0).stopped()
        self.assertGreater((await event()).token, first.token)
        await self.cancel(task)

    async def test_cancelling_the_task_ends_its_turn(self):
        task, event = await self.lead(self.join())
        turn = await event()
        await self.cancel(task)
        self.assertEqual((turn.goes_on(), self.is_free()), (False, True))

    async def test_cancelling_a_spare_leaves_the_election_and_leaks_no_descriptor(self):
        with self.join() as holder, holder.wait():
            gc.collect()
            before = os.listdir("/proc/self/fd")
            task, _ = await self.lead(self.join())
            await self.cancel(task)
            self.assertEqual(os.listdir("/proc/self/fd"), before)
        self.assertTrue(self.is_free())

    async def test_wake_and_close_end_the_sleep_and_the_loop(self):
        for method, goes_on in ("wake", True), ("close", False):
            active, spare = self.join(), self.join()
            task, event = await self.lead(active)
            spare_task, _ = await self.lead(spare)
            await event()
            for election, its in (spare, spare_task), (active, task):
                await asyncio.to_thread(getattr(election, method))
                await asyncio.wait_for(its, LIMIT)
            self.assertIs(await event(), goes_on)

    async def test_sleep_lasts_for_the_given_time_and_always_lets_other_tasks_run(self):
        with self.join() as mail, mail.wait() as turn:
            began = time.monotonic()
            self.assertIs(await turn.sleep_async(0.02), True)
            self.assertGreaterEqual(time.monotonic() - began, 0.02)
            other = asyncio.create_task(asyncio.sleep(0))
            await turn.sleep_async(0)
            self.assertTrue(other.done())

    async def test_service_stays_held_until_the_async_with_block_ends(self):
        async with self.join() as mail:
            async for turn in mail:
                break
            self.assertEqual((self.is_free(), turn.goes_on()), (False, True))
        self.assertTrue(self.is_free())


class Refusal(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="ddg-test-"))
        self.node = FakeSocketNode(pathlib.Path(folder, "node.sock"), token=7)
        self.addCleanup(self.node.close)

    def test_refusal_by_the_node_is_logged_once_and_wait_retries(self):
        accepting = self.node.hello
        self.node.hello = accepting | {"refused": "user 1000 is not allowed"}
        hear = self.node.hear

        def refuse_twice(line, said):
            if len(self.node.lines) > 2:
                self.node.hello = accepting
            hear(line, said)
        self.node.hear = refuse_twice
        with self.assertLogs("duckduckgoose") as log:
            with duckduckgoose.join("mail", self.node.path, kill=False) as mail:
                self.assertEqual(mail.wait(LIMIT).token, 7)
        warning, = log.output
        self.assertRegex(warning, "^WARNING:.* mail: user 1000 is not allowed; retrying$")

    def test_refusal_of_a_leader_keeps_its_reason_after_the_lease_has_expired(self):
        with self.assertLogs("duckduckgoose") as log:
            with duckduckgoose.join("mail", self.node.path, kill=False) as mail:
                with mail.wait(LIMIT) as turn:
                    self.node.hello = self.node.hello | {"refused": "user 1000 is not allowed"}
                    self.node.lines[-1].close()
                    self.assertFalse(turn.sleep(LIMIT))
                until("the wait logs a warning", lambda: mail.wait(0) or log.output)
        warning, = log.output
        self.assertRegex(warning, "^WARNING:.* mail: user 1000 is not allowed; retrying$")

    def test_missing_node_is_logged_once_and_wait_retries(self):
        self.node.close()
        results = []
        with self.assertLogs("duckduckgoose") as log:
            with duckduckgoose.join("mail", self.node.path, kill=False) as mail:
                threading.Thread(target=lambda: results.append(mail.wait()), daemon=True).start()
                until("the wait logs a warning", lambda: log.output)
                self.assertIsNone(mail.wait(0))
                self.addCleanup(FakeSocketNode(self.node.path, token=7).close)
                until("the wait returns a turn", lambda: any(results))
        warning, = log.output
        self.assertRegex(warning, f"^WARNING:.* mail: no node is listening on {self.node.path};")

    def test_takeover_delay_that_the_node_does_not_support_is_logged_once(self):
        with self.assertLogs("duckduckgoose") as log:
            with duckduckgoose.join("mail", self.node.path, kill=False, takeover_delay=300) as mail:
                with mail.wait(LIMIT) as turn:
                    self.assertLess(turn.left(), 4)
                self.assertIsNone(mail.wait(0))
                self.assertIn("the takeover delay does not apply", mail.why())
        warning, = log.output
        self.assertRegex(warning, "^WARNING:.*takeover_delay gives service mail no extra time")

    def test_supported_takeover_delay_adds_to_the_time_left_without_a_warning(self):
        self.node.hello |= {"delays": True}
        with self.assertNoLogs("duckduckgoose"):
            with duckduckgoose.join("mail", self.node.path, takeover_delay=300) as mail:
                self.assertGreater(mail.wait(LIMIT).left(), 200)

    def test_waiting_as_a_spare_does_not_log_a_warning(self):
        self.node.token = None
        with self.assertNoLogs("duckduckgoose"), duckduckgoose.join("mail", self.node.path) as mail:
            end = time.monotonic() + LIMIT
            while not self.node.asks() and time.monotonic() < end:
                self.assertIsNone(mail.wait(0.01))
            self.assertIsNone(mail.wait(0))
        self.assertTrue(self.node.asks())


class Errors(unittest.TestCase):
    def test_join_explains_why_a_name_or_option_is_invalid(self):
        for rule, name, options in (("1 to 64 letters", "jobs/mail", {}),
                                    ("1 to 64 letters", "mail\0two", {}),
                                    ("without a host", "mail", {"where": "a:4001"}),
                                    ("priority", "mail", {"priority": 2**32 + 1}),
                                    ("takeover delay", "mail", {"takeover_delay": -1}),
                                    ("takeover delay", "mail", {"takeover_delay": 300.5}),
                                    ("stop time", "mail", {"stop_time": -1})):
            with self.subTest(rule), self.assertRaisesRegex(OSError, rule):
                duckduckgoose.join(name, **{"where": "memory"} | options)


class Help(unittest.TestCase):
    def public(self, owner):
        return [it for name, it in vars(owner).items() if not name.startswith("_")
                and getattr(it, "__module__", None) == duckduckgoose.__name__]

    def test_every_public_function_class_and_method_has_a_docstring(self):
        found = self.public(duckduckgoose)
        found += [method for it in found if inspect.isclass(it) for method in self.public(it)]
        self.assertLessEqual({duckduckgoose.lead, duckduckgoose.Turn.left}, set(found))
        self.assertEqual([it.__qualname__ for it in found if not it.__doc__], [])

    def test_docstrings_of_lead_and_join_list_every_argument(self):
        for function in (duckduckgoose.lead, duckduckgoose.join):
            for name in inspect.signature(function).parameters:
                with self.subTest(function=function.__name__, argument=name):
                    self.assertRegex(function.__doc__, rf"(?m)^ *(\w+, )*{name}(, \w+)*: ")


if __name__ == "__main__":
    LIBRARY = pathlib.Path(sys.argv.pop(1)).resolve()
    ctypes.CDLL(str(LIBRARY))  # Preloaded, so that the module can load it by name.
    from library import duckduckgoose
    skips.main()
