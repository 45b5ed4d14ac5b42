"""`duckduckgoose demo` shows the cluster, responds to keys, and cleans up however it exits."""

import contextlib
import fcntl
import os
import pathlib
import pty
import re
import signal
import struct
import subprocess
import termios
import unittest

from tests.support import harness, processes, scratch


class Demo(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(scratch.folder()))
        self.env = harness.environment(TMPDIR=self.folder, TERM="xterm")
        self.printed = ""

    def start(self, *words, **streams):
        demo = subprocess.Popen([harness.PROGRAM, "demo", *words], env=self.env, **streams)
        self.addCleanup(self.end, demo)
        return demo

    def end(self, demo):
        demo.kill()
        demo.wait()
        for stream in (demo.stdin, demo.stdout):
            if stream:
                stream.close()

    def start_piped(self, *words):
        demo = self.start(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        os.set_blocking(demo.stdout.fileno(), False)
        return demo

    def until_printed(self, reading, pattern):
        """Reads until the pattern occurs after the previous match, and returns the new match."""
        def look():
            try:
                self.printed += os.read(reading, 65536).decode()
            except (BlockingIOError, OSError):
                pass
            return re.search(pattern, self.printed)
        match = harness.until(f"the demo prints {pattern!r}", look, show=lambda: self.printed)
        self.printed = self.printed[match.end():]
        return match

    def type(self, demo, keys):
        demo.stdin.write(keys.encode())
        demo.stdin.flush()

    def assert_nothing_is_left(self, pids, folder_parent=None):
        harness.until(f"processes {pids} are gone", lambda: not any(map(processes.exists, pids)))
        harness.until("the demo's temporary directory is removed",
                      lambda: not list((folder_parent or self.folder).iterdir()))

    def pids_of_nodes(self, demo, count):
        started = r"started node \d on localhost:\d+ \(PID (\d+)\)\n"
        pids = [int(self.until_printed(demo.stdout.fileno(), started)[1]) for _ in range(count)]
        for pid in pids:
            self.addCleanup(self.end_stray, pid)
        self.assertTrue(all(map(processes.exists, pids)))
        return pids

    def end_stray(self, pid):
        """Kills a node that the demo has left behind, so that it does not outlive the test."""
        with contextlib.suppress(OSError):
            if str(self.folder) in pathlib.Path(f"/proc/{pid}/cmdline").read_text():
                os.kill(pid, signal.SIGKILL)

    def test_once_option_reports_the_failover_time_and_exits(self):
        code, out, err = harness.call("demo", "--once", env=self.env, timeout=2 * harness.LIMIT)
        self.assertEqual((code, err), (0, ""), out)
        gap = re.search(r"failover from node 1 to node (\d) took (\d+) ms\n$", out)
        self.assertIsNotNone(gap, out)
        self.assertIn(gap[1], "23")
        self.assertIn("node 1 died and its keeper (watchdog process) notified the voters", out)
        self.assertNotIn("\x1b", out)
        pids = list(map(int, re.findall(r"\(PID (\d+)\)\n", out)))
        self.assertEqual(len(pids), 3, out)
        self.assert_nothing_is_left(pids)
        for port in re.findall(r"on localhost:(\d+) ", out):
            for runtime in "/run", self.env.get("XDG_RUNTIME_DIR", "/run"):
                self.assertFalse(pathlib.Path(runtime, "duckduckgoose", f"{port}.sock").exists())

    def test_once_option_works_with_five_nodes(self):
        code, out, err = harness.call("demo", "--once", "-n5", env=self.env,
                                      timeout=2 * harness.LIMIT)
        self.assertEqual((code, err), (0, ""), out)
        self.assertIn("of 5 voters connected", out)

    def test_refuses_an_invalid_node_count(self):
        for words in (["-n", "0"], ["-n", "10"], ["-n", "x"], ["--once", "-n", "2"]):
            code, out, err = harness.call("demo", *words, env=self.env)
            self.assertEqual((code, out), (harness.USAGE, ""), err)
            self.assertIn("--nodes: ", err)

    def test_accepts_keys_from_a_pipe_and_prints_one_line_per_event(self):
        demo = self.start_piped()
        out = demo.stdout.fileno()
        pids = self.pids_of_nodes(demo, 3)
        self.until_printed(out, r"node 1 is the goose, term 1: node 1 created the cluster")
        self.until_printed(out, r"of 3 voters connected")

        self.type(demo, "gt")
        new = r"node \d is the goose, term 2[^\n]*node 1 was stopped[^\n]* handed over"
        end = r"node 1 exited \(exit code 0\)"
        self.until_printed(out, rf"(?s){new}.*{end}|{end}.*{new}")
        self.type(demo, "b")
        self.until_printed(out, r"restarted node 1 ")
        self.until_printed(out, r"3 of 3 voters connected")

        self.type(demo, "gc")
        cut = self.until_printed(out, r"disconnected node (\d) ")
        new = self.until_printed(out, r"node (\d) is the goose, term (\d+)")
        self.assertNotEqual(new[1], cut[1])
        self.type(demo, "b")
        self.until_printed(out, rf"reconnected node {cut[1]} ")

        self.type(demo, f"{new[1]}s")
        self.until_printed(out, rf"froze node {new[1]} ")
        newer = self.until_printed(out, r"node (\d) is the goose, term (\d+)")
        self.assertNotEqual(newer[1], new[1])
        self.assertGreater(int(newer[2]), int(new[2]))
        self.type(demo, "b")
        self.until_printed(out, rf"resumed node {new[1]} ")

        self.type(demo, "gk")
        # The keeper can report the death, and another node can become the goose, before the keeper
        # exits. On a busy machine, the old goose might have lost its lease just before.
        killed = rf"node {newer[1]} was killed \(signal 9\)"
        newest = r"node (\d) is the goose, term \d+"
        newest = self.until_printed(out, rf"(?s){killed}.*?{newest}|{newest}.*?{killed}")
        newest = newest[1] or newest[2]
        self.assertNotEqual(newest, newer[1])
        self.type(demo, "b")
        self.until_printed(out, rf"restarted node {newer[1]} ")

        self.type(demo, "a")
        added = self.until_printed(out, r"started node 4 on localhost:\d+ \(PID (\d+)\)")
        pids.append(int(added[1]))
        self.type(demo, "q")
        self.assertEqual(demo.wait(harness.LIMIT), 0)
        self.assert_nothing_is_left(pids)

    def test_leaves_nothing_behind_when_it_is_interrupted_or_killed(self):
        for number, code in ((signal.SIGINT, 130), (signal.SIGTERM, 143), (signal.SIGKILL, -9)):
            with self.subTest(signal=number):
                demo = self.start("-n", "3", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL)
                os.set_blocking(demo.stdout.fileno(), False)
                pids = self.pids_of_nodes(demo, 3)
                self.until_printed(demo.stdout.fileno(), r"is the goose")
                self.assertTrue(list(self.folder.iterdir()))
                demo.send_signal(number)
                self.assertEqual(demo.wait(harness.LIMIT), code)
                self.assert_nothing_is_left(pids)

    def test_fits_an_80_by_24_terminal_and_restores_it_on_exit(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
        os.set_blocking(ours, False)
        before = termios.tcgetattr(theirs)
        demo = self.start("-n", "5", stdin=theirs, stdout=theirs)
        screen = r"\x1b\[H.*?\x1b\[J"
        rest = r"(?:(?!\x1b\[H).)*"  # Matches within a single screen redraw.
        picture = self.until_printed(
            ours, rf"(?s)\x1b\[H({rest}the goose is node \d, term \d{rest}5 of 5 voters.*?)\x1b\[J")
        # The terminal translates each newline to CR LF.
        lines = [line.rstrip("\r") for line in picture[1].split("\n")]
        self.assertEqual(len(lines), 24)
        for line in lines:
            self.assertLessEqual(len(re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", line)), 80, line)
        os.write(ours, b"3k")
        self.until_printed(ours, r"> 3[^\r]*dead")
        self.until_printed(ours, rf"(?s){screen}")
        os.write(ours, b"q")
        self.assertEqual(demo.wait(harness.LIMIT), 0)
        self.until_printed(ours, r"\x1b\[\?25h\x1b\[\?1049l")
        self.assertEqual(termios.tcgetattr(theirs), before)
        os.close(theirs)
        self.assert_nothing_is_left([])

    def test_respects_the_no_color_environment_variable(self):
        self.env["NO_COLOR"] = "1"
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        os.set_blocking(ours, False)
        demo = self.start("-n", "1", stdin=theirs, stdout=theirs)
        printed = self.until_printed(ours, r"the goose is node 1").string
        os.write(ours, b"q")
        self.assertEqual(demo.wait(harness.LIMIT), 0)
        self.assertNotRegex(printed, r"\x1b\[[0-9;]*m")
        os.close(theirs)


if __name__ == "__main__":
    harness.main()
