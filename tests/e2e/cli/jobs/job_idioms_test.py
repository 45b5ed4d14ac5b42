"""A script behaves under `only --job` as it does under `flock -n`, from cron and in a terminal."""

import concurrent.futures
import contextlib
import dataclasses
import fcntl
import os
import pathlib
import re
import select
import shlex
import shutil
import subprocess
import termios
import threading
import time
import unittest
from collections.abc import Callable, Iterator

from tests.e2e.cli.jobs.job_idioms import (CRON, DIFFERENCES, IDIOMS, STATUS_LINES, Difference,
                                           Idiom, Until)
from tests.support import harness, pages, processes

PARALLEL = 6
CANCELLED = threading.Event()
# Status lines, the echo of Ctrl-C and Ctrl-Z, and the shell's reports about its jobs.
NOT_FROM_THE_SCRIPT = re.compile(r"duckduckgoose: .*\n|\^[CZ]|\[1\].*\n|^Terminated\n", re.M)


@dataclasses.dataclass
class Result:
    """Everything that a user can observe."""

    output: str
    codes: list[int]  # One for each command line.
    files: dict[str, str]
    modes: dict[str, int]
    terminal: list | None  # The terminal settings that the script leaves behind.


class Invocation:
    """One run of an idiom, with its own home directory and its own session."""

    def __init__(self, home: pathlib.Path, idiom: Idiom, guard: list[str], runtime: str) -> None:
        self.home, self.work, self.idiom = home, home / "work", idiom
        self.work.mkdir(parents=True)
        (home / "lock").touch()
        self.programs = {self.work / "job": f"{idiom.shebang}{idiom.script}\n",
                         home / "guard": f'#!/bin/sh\nexec {shlex.join(guard)} "$@"\n'}
        for path, text in self.programs.items():
            path.write_text(text)
            path.chmod(0o755)
        self.environment = {"HOME": str(home), "PATH": f"{home}:/usr/bin:/bin", "SHELL": "/bin/sh",
                            "XDG_RUNTIME_DIR": runtime}  # Holds a non-root node's socket.
        self.environment |= {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}
        self.reader, self.output, self.has_ended = -1, "", False

    @contextlib.contextmanager
    def session(self, words: list[str], stdin: int, out: int) -> Iterator[subprocess.Popen]:
        """Starts a session, and kills what is left of it if the idiom does not finish."""
        def members() -> list[int]:
            return [pid for pid in processes.everyone()
                    if processes.stat(pid)[3:4] == [str(shell.pid)] and processes.exists(pid)]
        shell = subprocess.Popen(["setsid", *words], cwd=self.work, env=self.environment,
                                 stdin=stdin, stdout=out, stderr=out)
        for it in {stdin, out}:
            os.close(it)
        try:
            yield shell
        except BaseException:
            processes.kill_all(members)
            raise
        finally:
            shell.wait(harness.LIMIT)
            os.close(self.reader)

    def read_until(self, what: object, check: Callable[[], object]) -> None:
        deadline = time.monotonic() + harness.LIMIT
        while not check():
            if time.monotonic() > deadline or CANCELLED.is_set():
                raise AssertionError(f"timed out waiting for {what!r}; "
                                     f"last output: {self.output[-2000:]!r}")
            if select.select([] if self.has_ended else [self.reader], [], [], 0.03)[0]:
                data = b""
                with contextlib.suppress(OSError):  # A closed terminal reports EIO.
                    data = os.read(self.reader, 1 << 16)
                self.has_ended = not data
                self.output += data.decode("latin-1").replace("\r", "")

    def is_unlocked(self) -> bool:
        """flock leaves background processes running, but they inherit its lock."""
        with open(self.home / "lock", "rb") as lock, contextlib.suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            return True
        return False

    def result(self, output: str, codes: list[int], terminal: list | None = None) -> Result:
        paths = {str(it.relative_to(self.work)): it for it in self.work.rglob("*")
                 if it not in self.programs}
        files = {k: it.read_bytes().decode("latin-1") for k, it in paths.items() if it.is_file()}
        return Result(output.replace(str(self.home), "~"), codes, files,
                      {k: it.lstat().st_mode for k, it in paths.items()}, terminal)

    def from_cron(self) -> Result:
        stdin, unused = os.pipe()
        os.close(unused)
        self.reader, out = os.pipe()
        with self.session(["sh", "-c", self.idiom.line], stdin, out) as shell:
            self.read_until("the shell to exit",
                            lambda: self.has_ended and shell.poll() is not None)
            self.read_until("the background processes to release the lock", self.is_unlocked)
        code = shell.returncode
        return self.result(self.output, [code if code >= 0 else 128 - code])

    def numbers_in(self, name: str) -> list[int]:
        path = self.home / name
        return list(map(int, path.read_text().split())) if path.exists() else []

    def is_stopped(self) -> bool:
        found = map(processes.stat, self.numbers_in("pid"))
        return any(it[:1] == ["T"] and processes.stands_still(it[2]) for it in found)

    def until_prompts(self, count: int) -> None:
        self.read_until(Until.SHELL, lambda: len(self.numbers_in("codes")) >= count)

    def converse(self) -> None:
        """Types the idiom's command line and answers, then waits for the final shell prompt."""
        prompts = 1
        self.until_prompts(prompts)
        os.write(self.reader, f"{self.idiom.line}\n".encode())
        self.read_until("the command line's echo", lambda: f"{self.idiom.line}\n" in self.output)
        self.output = self.output.partition(f"{self.idiom.line}\n")[2]
        start = 0
        for cue, keys in self.idiom.dialogue:
            if cue is Until.SHELL:
                prompts += 1
                self.until_prompts(prompts)
            elif cue is Until.NO_ECHO:
                self.read_until(cue, lambda: not termios.tcgetattr(self.reader)[3] & termios.ECHO)
            elif cue is Until.STOPPED:
                self.read_until(cue, self.is_stopped)
            else:
                self.read_until(cue, lambda: cue in self.output[start:])
            start = len(self.output)
            os.write(self.reader, keys.encode())
        self.until_prompts(prompts + 1)

    def from_terminal(self) -> Result:
        self.reader, theirs = os.openpty()
        # The prompt goes to a file, because it would race with the output of background processes.
        self.environment |= {"TERM": "dumb", "PS1": "", "PS2": "",
                             "PROMPT_COMMAND": "echo $? >>~/codes"}
        bash = ["--ctty", "bash", "--norc", "--noediting", "-i"]
        with self.session(bash, theirs, theirs):
            self.converse()
            self.read_until("the background processes to release the lock", self.is_unlocked)
            settings = termios.tcgetattr(self.reader)[:4]
            os.write(self.reader, b"\x04")
            self.read_until("the terminal to close", lambda: self.has_ended)
        lines = NOT_FROM_THE_SCRIPT.sub("", self.output.removesuffix("exit\n")).split("\n")
        # The shell adds a newline after Ctrl-C.
        output = "".join(f"{it}\n" for it in lines if it)
        return self.result(output, self.numbers_in("codes")[1:], settings)

    def start(self, place: str) -> Result:
        return self.from_cron() if place == CRON else self.from_terminal()


class Idioms(harness.ClusterTest):
    maxDiff = 4000

    def invocations(self, node: harness.Node, job: str, idiom: Idiom,
                    difference: Difference | None = None) -> list[Invocation]:
        """Returns two invocations of the idiom: one under flock, and one under `only`."""
        home = pathlib.Path(self.folder, job).resolve()
        flock = ["flock", "-n", str(home / "flock/lock")]
        only = [harness.PROGRAM, "only", "--job", job, "--every", "1h",
                "--node", node.address, "--"]
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{job}", ignore_errors=True)
        dialogue = difference and difference.dialogue
        changed = dataclasses.replace(idiom, dialogue=dialogue or idiom.dialogue)
        return [Invocation(home / "flock", idiom, flock, self.folder),
                Invocation(home / "only", changed, only, self.folder)]

    def assert_differs(self, flock: Result, only: Result, difference: Difference) -> None:
        self.assertNotEqual(only, flock, "expected the difference from flock listed in DIFFERENCES")
        expected = dataclasses.replace(flock, codes=difference.codes or flock.codes)
        if difference.output is not None:
            self.assertRegex(only.output, rf"\A{difference.output}\Z")
            expected.output = only.output
        if difference.files is not None:
            expected.files = difference.files
            expected.modes = {it: flock.modes.get(it) for it in difference.files}
        self.assertEqual(vars(only), vars(expected))

    def test_behave_the_same_under_only_job_as_under_flock(self) -> None:
        node = self.first(XDG_RUNTIME_DIR=self.folder)
        cases = [(name, place) for name, idiom in IDIOMS.items() for place in idiom.places]
        self.assertLessEqual(len(cases), 128, "expected the cases to fit the limit of 128 jobs")
        # All scripts are written first. A file cannot be executed while another thread's child
        # still has it open for writing.
        pairs = [self.invocations(node, f"idiom-{node.port}-{number}", IDIOMS[name],
                                  DIFFERENCES.get(name))
                 for number, (name, _) in enumerate(cases)]
        pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
        self.addCleanup(CANCELLED.clear)
        self.addCleanup(pool.shutdown, cancel_futures=True)
        self.addCleanup(CANCELLED.set)
        runs = [[pool.submit(it.start, place) for it in pair]
                for pair, (_, place) in zip(pairs, cases)]
        # Wait outside subTest(), which would swallow the exception that SIGTERM raises.
        concurrent.futures.wait([it for pair in runs for it in pair], 6 * harness.LIMIT)
        for (name, place), (under_flock, under_only) in zip(cases, runs):
            with self.subTest(name, place=place):
                flock = under_flock.result(0)
                self.assertIn(IDIOMS[name].shows, flock.output,
                              "expected the idiom to work under flock")
                only = under_only.result(0)
                if name in DIFFERENCES:
                    self.assert_differs(flock, only, DIFFERENCES[name])
                else:
                    self.assertEqual(vars(only), vars(flock))

    def test_echo_is_restored_after_a_job_is_killed_at_a_password_prompt(self) -> None:
        node = self.first(XDG_RUNTIME_DIR=self.folder, DUCK_PROMISE="")
        harness.until("`set promise` succeeds",
                      lambda: node.command("set", "promise", harness.PROMISE)[0] == 0)
        # bash itself restores the terminal if its own child is killed, so sh runs in between.
        idiom = Idiom("stty -echo && echo Password:; kill $$", "Password:",
                      "sh -c 'guard ./job; true'")
        result = self.invocations(node, f"prompt-{node.port}", idiom)[1].from_terminal()
        self.assertIn(idiom.shows, result.output, "expected the job to reach its prompt")
        self.assertTrue(result.terminal[3] & termios.ECHO,
                        f"expected the terminal's echo to be on again, but it is off: {result}")


class Manual(unittest.TestCase):
    def test_lists_every_known_difference_from_flock(self) -> None:
        self.assertLessEqual(DIFFERENCES.keys(), IDIOMS.keys())
        in_cron = pages.section("jobs.md", "Differences from plain cron")
        special = pages.section("limitations.md", "Terminals, containment modes and old systems")
        in_terminal = special.partition("### Jobs in a terminal\n")[2].partition("\n### ")[0]
        text = " ".join((in_cron + in_terminal).split())
        phrases = {STATUS_LINES, *(it.phrase for it in DIFFERENCES.values())}
        self.assertEqual([it for it in sorted(phrases) if it not in text], [])


if __name__ == "__main__":
    harness.main()
