"""The processes that a program has started die with it during a turn, and no others do.

usage: descendants_test.py PROGRAM LIBRARY
"""

import contextlib
import os
import pathlib
import signal

from tests.e2e.library.scripted import ScriptedTest
from tests.support import harness, processes
from tests.support.waiting import until

START = """
            def start(label, *command, **options):
                child = subprocess.Popen(command or ["sleep", "1000"], **options)
                say(label, child.pid)
                return child
"""


def tie_count(program):
    """Counts the socket pairs of the only thread that does not have the program's log open."""
    for thread in pathlib.Path(f"/proc/{program.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):
            files = [os.readlink(it) for it in (thread / "fd").iterdir()]
            if str(program.log) not in files:
                return sum(it.startswith("socket:") for it in files) // 2
    return None


class Descendants(ScriptedTest):
    def python(self, program, **options):
        return super().python(START + program, **options)

    def pid_of(self, program, label):
        pid = int(program.until_line(label).split()[1])
        self.addCleanup(self.end, pid, processes.stat(pid)[19:20])
        return pid

    @staticmethod
    def end(pid, started):
        if processes.stat(pid)[19:20] == started:
            processes.kill(pid)

    @staticmethod
    def until_tied(program, count):
        until(f"the program has {count} tie(s)", lambda: tie_count(program) == count,
              show=lambda: tie_count(program))

    @staticmethod
    def until_dead(*pids):
        until(f"none of {pids} is alive", lambda: not any(map(processes.alive, pids)))

    def assert_survive(self, *pids):
        """Call it once the program has been reaped. A fatal SIGKILL would then be pending."""
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
            until(f"{pid} reacts", lambda pid=pid: processes.stat(pid)[:1] in (["T"], ["Z"], []))
            self.assertEqual(processes.stat(pid)[:1], ["T"])

    def test_kill_takes_the_whole_tree_but_spares_older_and_detached_processes(self):
        program = self.python("""
            start("older")
            mail = duckduckgoose.join("mail")
            start("before_turn")
            mail.wait()
            start("detached", start_new_session=True)
            start("own_group", process_group=0)
            def task():
                start("shell", "sh", "-c", "sleep 1000 & echo grandchild $!; wait").wait()
            threading.Thread(target=task).start()
            stay()""")
        spared = [self.pid_of(program, it) for it in ("older", "detached")]
        doomed = [self.pid_of(program, it)
                  for it in ("before_turn", "own_group", "shell", "grandchild")]
        self.until_tied(program, len(doomed))
        program.kill()
        self.until_dead(*doomed)
        self.assert_survive(*spared)

    def test_older_children_are_spared_even_if_their_threads_exit_during_the_join(self):
        program = self.python("""
            started = threading.Barrier(9)
            for _ in range(100):
                threading.Thread(target=stay, daemon=True).start()
            for number in range(8):
                threading.Thread(target=lambda it=f"older{number}": (start(it), started.wait())
                                 ).start()
            started.wait()
            duckduckgoose.join("mail").wait()
            start("child")
            ctypes.CDLL(None).exit(0)""")
        spared = [self.pid_of(program, f"older{it}") for it in range(8)]
        self.until_dead(self.pid_of(program, "child"))
        program.wait()
        self.assert_survive(*spared)

    def test_program_is_not_killed_within_the_time_that_it_has_left(self):
        program = self.python("""
            turn = duckduckgoose.join("mail", stop_time=20).wait()
            start("child")
            turn.sleep(1000)
            say("left", turn.left())
            turn.stopped()""")
        self.pid_of(program, "child")
        self.fake.give(7, end=True)
        self.assertLessEqual(float(program.until_line("left").split()[1]), 19)

    def test_children_of_an_older_process_are_spared(self):
        program = self.python("""
            helper = start("older", "sh", "-c", "read _; sleep 1000 & echo its_child $!; wait",
                           stdin=subprocess.PIPE)
            duckduckgoose.join("mail").wait()
            helper.stdin.close()
            await_test()
            start("child")
            stay()""")
        spared = [self.pid_of(program, it) for it in ("older", "its_child")]
        program.signal(signal.SIGUSR1)
        child = self.pid_of(program, "child")
        self.until_tied(program, 1)
        program.kill()
        self.until_dead(child)
        self.assert_survive(*spared)

    def test_child_that_starts_a_session_later_is_untied(self):
        program = self.python("""
            duckduckgoose.join("mail").wait()
            child = start("child", "sh", "-c", "read _; exec setsid sleep 1000",
                          stdin=subprocess.PIPE)
            await_test()
            child.stdin.close()
            stay()""")
        child = self.pid_of(program, "child")
        self.until_tied(program, 1)
        program.signal(signal.SIGUSR1)
        self.until_tied(program, 0)
        program.kill()
        self.assert_survive(child)

    def test_forked_child_does_not_keep_the_ties_open(self):
        program = self.python("""
            duckduckgoose.join("mail").wait()
            start("child")
            await_test()
            if os.fork() == 0:
                os.setsid()
                say("forked", os.getpid())
            stay()""")
        child = self.pid_of(program, "child")
        self.until_tied(program, 1)
        program.signal(signal.SIGUSR1)
        self.pid_of(program, "forked")
        self.until_tied(program, 1)
        program.kill()
        self.until_dead(child)

    def test_exit_during_a_turn_kills_a_child_that_has_only_just_started(self):
        program = self.python("""
            duckduckgoose.join("mail").wait()
            start("first")
            await_test()
            start("second")
            ctypes.CDLL(None).exit(0)""")
        first = self.pid_of(program, "first")
        self.until_tied(program, 1)
        program.signal(signal.SIGUSR1)
        self.until_dead(first, self.pid_of(program, "second"))

    def test_ties_last_until_the_last_turn_has_ended(self):
        for ended, survives in ("mail,", False), ("mail, report", True):
            with self.subTest(ended):
                program = self.python(f"""
            mail, report = (duckduckgoose.join(it).wait() for it in ("mail", "report"))
            start("child")
            await_test()
            for turn in {ended}:
                turn.stopped()
            os._exit(0)""")
                child = self.pid_of(program, "child")
                self.until_tied(program, 1)
                program.signal(signal.SIGUSR1)
                program.wait()
                (self.assert_survive if survives else self.until_dead)(child)

    def test_closing_one_election_keeps_the_ties_of_another(self):
        program = self.python("""
            duckduckgoose.join("mail").wait()
            start("child")
            duckduckgoose.join("report").close()
            say("closed")
            stay()""")
        child = self.pid_of(program, "child")
        program.until_line("closed")
        self.until_tied(program, 1)
        program.kill()
        self.until_dead(child)

    def test_forked_child_that_joins_has_ties_of_its_own(self):
        program = self.python("""
            mail = duckduckgoose.join("mail")
            if os.fork() == 0:
                say("forked", os.getpid())
                await_test()
                duckduckgoose.join("report").wait()
                start("child")
                await_test()
                ctypes.CDLL(None).exit(0)
            stay()""")
        forked = self.pid_of(program, "forked")
        os.kill(forked, signal.SIGUSR1)
        child = self.pid_of(program, "child")
        os.kill(forked, signal.SIGUSR1)
        self.until_dead(forked, child)

    def test_children_survive_sigterm_if_the_turn_ends_in_time(self):
        count = 100  # Releasing this many ties takes longer than delivering the signal.
        program = self.python(f"""
            def task(turn):
                for number in range({count}):
                    start(f"child{{number}}:")
            duckduckgoose.lead("mail", task, 1000, stop_time=1000)
            stay()""")
        children = [self.pid_of(program, f"child{it}:") for it in range(count)]
        self.until_tied(program, count)
        program.signal(signal.SIGTERM)
        self.assertEqual(program.wait(), -signal.SIGTERM)
        self.assert_survive(*children)

    def test_nothing_is_tied_with_kill_false(self):
        program = self.python("""
            duckduckgoose.join("mail", kill=False).wait()
            start("child")
            ctypes.CDLL(None).exit(0)""")
        child = self.pid_of(program, "child")
        program.wait()
        self.assert_survive(child)

    def test_overrun_kills_more_children_than_there_are_descriptors_for(self):
        program = self.python("""
            resource.setrlimit(resource.RLIMIT_NOFILE, (32, 32))
            turn = duckduckgoose.join("mail", stop_time=10).wait()
            before = len(os.listdir("/proc/self/fd"))
            for number in range(40):
                start(f"child{number}:")
            await_test()
            say("used", len(os.listdir("/proc/self/fd")) - before)
            stay()""")
        children = [self.pid_of(program, f"child{it}:") for it in range(40)]
        self.until_tied(program, 14)
        program.signal(signal.SIGUSR1)
        self.assertEqual(program.until_line("used"), "used 0")
        self.fake.give(7, end=True)
        self.assertEqual(program.wait(), -signal.SIGKILL)
        self.until_dead(*children)

    def test_suspended_program_takes_its_child_along_when_the_lease_expires(self):
        self.fake.lasts_us = 4 * harness.PROMISE_S * 1_000_000
        program = self.python("""
            duckduckgoose.join("mail").wait()
            start("child")
            stay()""")
        child = self.pid_of(program, "child")
        self.until_tied(program, 1)
        program.signal(signal.SIGSTOP)
        self.assertEqual(program.wait(), -signal.SIGKILL)
        self.until_dead(child)

    def test_process_that_starts_between_two_elections_is_spared(self):
        program = self.python("""
            duckduckgoose.join("mail").close()
            start("older")
            duckduckgoose.join("mail").wait()
            start("child")
            sys.exit()""")
        older, child = (self.pid_of(program, it) for it in ("older", "child"))
        program.wait()
        self.until_dead(child)
        self.assert_survive(older)


if __name__ == "__main__":
    harness.main()
