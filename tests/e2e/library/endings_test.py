"""What the node hears when a program gets SIGTERM, exits or closes its election.

usage: endings_test.py PROGRAM LIBRARY
"""

import os
import signal
import subprocess
import unittest

from tests.e2e.library.scripted import ScriptedTest
from tests.support import harness
from tests.support.waiting import LIMIT, until

TASK = """
            def task(turn):
                say("begin")
                say("ending", turn.sleep(1000))
                await_test()
                say("finished")
"""


class EndingTest(ScriptedTest):
    def until_last_request(self, state, token=7):
        def last():
            return [(it["is"], it.get("token")) for it in self.fake.asks()[-1:]]
        until(f"the last request is {state!r}", lambda: last() == [(state, token)], show=last)


class Sigterm(EndingTest):
    def leader(self, options=f"stop_time={10 * LIMIT}", then="", **more):
        program = self.python(f"""{TASK}
            duckduckgoose.lead("mail", task, {options})
            {then}
            say("ready")
            stay()""", **more)
        program.until_line("ready")
        return program

    def test_waits_for_the_call_and_releases_the_service_despite_a_second_signal(self):
        program = self.leader()
        program.until_line("begin")
        program.signal(signal.SIGTERM)
        self.assertEqual(program.until_line("ending"), "ending False")
        program.signal(signal.SIGTERM)
        program.signal(signal.SIGUSR1)
        self.assertEqual(program.wait(), -signal.SIGTERM)
        self.assertEqual(program.lines("finished"), ["finished"])
        self.until_last_request("over")

    def test_waits_for_every_task(self):
        program = self.leader(then='duckduckgoose.lead("idle", lambda _: say("idle"), 1000)')
        program.until_line("begin")
        program.until_line("idle")
        program.signal(signal.SIGTERM)
        until("the idle task has released its service",
              lambda: any(it["is"] == "over" for it in self.fake.asks()))
        program.signal(signal.SIGUSR1)
        self.assertEqual((program.wait(), program.lines("finished")),
                         (-signal.SIGTERM, ["finished"]))

    def test_waits_for_no_longer_than_the_stop_time(self):
        for options in "stop_time=15", "stop_time=1, kill=False":
            with self.subTest(options):
                program = self.leader(options)
                program.until_line("begin")
                program.signal(signal.SIGTERM)
                self.assertEqual((program.wait(), program.lines("finished")), (-signal.SIGTERM, []))

    def test_terminates_a_spare_and_a_program_without_a_node(self):
        self.fake.token = None
        for options in "where=None", "where='/missing.sock'":
            with self.subTest(options):
                program = self.leader(options)
                program.signal(signal.SIGTERM)
                self.assertEqual(program.wait(), -signal.SIGTERM)

    def test_terminates_a_forked_child_without_affecting_the_parent(self):
        program = self.python("""
            turns, began = [], threading.Event()
            duckduckgoose.lead("mail", lambda it: (turns.append(it), began.set()), 1000)
            began.wait()
            if (child := os.fork()) == 0:
                stay()
            os.kill(child, signal.SIGTERM)
            say("child", os.wait()[1], turns[0].goes_on())""")
        self.assertEqual(program.until_line("child"), f"child {signal.SIGTERM:d} True")

    def test_leaves_an_earlier_or_later_handler_alone(self):
        handler = "signal.signal(signal.SIGTERM, lambda *_: signalled.set())"
        lead = "duckduckgoose.lead('mail', lambda it: (turns.append(it), began.set()), 1000)"
        for first, second in (handler, lead), (lead, handler):
            with self.subTest(first):
                program = self.python(f"""
            turns, began, signalled = [], threading.Event(), threading.Event()
            {first}
            {second}
            began.wait()
            signal.raise_signal(signal.SIGTERM)
            say("handled", signalled.wait(), turns[0].sleep(0.1))""")
                self.assertEqual(program.until_line("handled"), "handled True True")
                self.assertEqual(program.wait(), 0)

    def test_later_handler_can_call_its_predecessor_without_ending_the_turn(self):
        program = self.python("""
            turns, began = [], threading.Event()
            duckduckgoose.lead("mail", lambda it: (turns.append(it), began.set()), 1000)
            began.wait()
            replace = ctypes.CDLL(None).signal  # Python does not know the library's handler.
            replace.restype = ctypes.CFUNCTYPE(None, ctypes.c_int)
            previous = replace(signal.SIGTERM, None)
            signal.signal(signal.SIGTERM, lambda number, _: previous(number))
            signal.raise_signal(signal.SIGTERM)
            say("handled", turns[0].sleep(1))""")
        self.assertEqual(program.until_line("handled"), "handled True")
        self.assertEqual(program.wait(), 0)

    def test_has_its_default_action_again_after_stop(self):
        program = self.python("""
            duckduckgoose.lead("mail", lambda _: None).stop()
            say("caught", *(it for it in open("/proc/self/status") if it.startswith("SigCgt")))""")
        caught = int(program.until_line("caught").split()[-1], 16)
        self.assertFalse(caught & 1 << signal.SIGTERM - 1)

    @unittest.skipIf(os.geteuid(), "needs root")
    def test_makes_pid_1_exit(self):
        wrapper = ("unshare", "--pid", "--fork", "--kill-child")
        if subprocess.run([*wrapper, "true"], check=False).returncode:
            self.skipTest("there are no PID namespaces here")
        program = self.python("""
            duckduckgoose.lead("mail", lambda _: os.kill(1, signal.SIGTERM), 1000)
            stay()""", wrapper=wrapper)
        self.assertEqual(program.wait(), 128 + signal.SIGTERM)
        self.until_last_request("over")


class Leaving(EndingTest):
    def test_exit_declines_a_turn_that_the_program_has_not_fetched(self):
        program = self.python("""
            mail = duckduckgoose.join("mail", stop_time=1000)
            await_test()
            ctypes.CDLL(None).exit(0)""")
        self.until_last_request("waits", None)
        until("the program has been granted a turn",
              lambda: self.fake.call() or self.fake.asks()[-1]["is"] == "runs")
        program.signal(signal.SIGUSR1)
        self.assertEqual(program.wait(), 0)
        self.until_last_request("over")

    def test_exit_does_not_end_a_turn_in_progress(self):
        program = self.python("""
            duckduckgoose.join("mail").wait()
            ctypes.CDLL(None).exit(0)""")
        self.assertEqual(program.wait(), 0)
        until("the node has read everything", lambda: self.fake.lines[0].has_ended)
        self.assertNotIn("over", [it["is"] for it in self.fake.asks()])

    def test_close_leaves_even_if_the_handle_is_never_finalised(self):
        program = self.python("""
            mail = duckduckgoose.join("mail")
            mail.wait()
            handle = mail._handle  # Without a GIL, the thread that joined keeps it like this.
            mail.close()
            say("closed")
            stay()""")
        program.until_line("closed")
        until("the connection has closed", lambda: self.fake.lines[0].has_ended)
        self.until_last_request("over")


if __name__ == "__main__":
    harness.main()
