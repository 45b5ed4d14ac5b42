"""Tracks the commands that nodes start during fault rounds: their log, and their live processes."""

import os
import pathlib
import time

from tests.support import overlap, processes
from tests.support.observer import Observer

# The behaviours in worker.cpp, except the one for jobs.
BEHAVIOURS = ("plain", "ignores_term", "forks", "daemonizes", "closes_descriptors", "new_group",
              "executes", "executes_bare", "zombie_parent", "wanders", "combined")


class Commands(Observer):
    """Needs no thread, because the commands write the log themselves."""

    def __init__(self, folder, worker):
        super().__init__()
        self.log = pathlib.Path(folder, "commands.log")
        self.log.touch()
        self.behaviour = pathlib.Path(folder, "behaviour")
        self.words = [worker, str(self.log), str(self.behaviour)]
        self.be("plain")
        self.offset = 0
        self.kept = []   # The lines read so far, reduced by overlap.ends().
        self.newest = 0  # The highest token that any command has started with.
        self.word = ""   # The behaviour of the command with the highest token.
        self.starts = self.beats = 0

    def be(self, word):
        """Sets the behaviour of the next command that starts."""
        new = self.behaviour.with_suffix(".new")
        new.write_text(word)
        os.replace(new, self.behaviour)

    def look(self):
        """Reads the new lines of the log."""
        with open(self.log, encoding="ascii") as log:
            log.seek(self.offset)
            text = log.read()
        text = text[:text.rfind("\n") + 1]
        self.offset += len(text)
        lines = list(overlap.parse(text))
        suspended_s = time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic()
        for line in lines:
            if line.kind == "start":
                self.starts += 1
                if line.token >= self.newest:
                    self.newest, self.word = line.token, line.word
            elif line.kind == "beat":
                self.beats += 1
                self.heard_from(f"beats of token {line.token}", line.at / 1e9 - suspended_s)
        self.kept = overlap.ends([*self.kept, *lines])
        return bool(lines)

    def tasks(self):
        return []

    def sources(self):
        """The beats of each command that is not frozen. Starts alone do not reveal an overlap."""
        living = self.living()
        tokens = {token for pid, token in living.items() if not processes.stands_still(pid)}
        if not living:  # A job can start and exit between two scans.
            tokens = {self.newest}
        return [f"beats of token {it}" for it in sorted(tokens)]

    def is_seeing(self, since):
        """Whether the log has the start of each live command, and new beats unless it is frozen."""
        self.look()
        return (self.starts > 0 and self.beats > 0 and not self.silent_sources(since)
                and all(it <= self.newest for it in self.living().values()))

    def violations(self):
        self.look()
        return overlap.check(self.kept)

    def owners(self):
        """Returns sorted pairs of a token and the node that ran its commands."""
        self.look()
        return sorted({(line.token, line.owner) for line in self.kept})

    def living(self):
        """Maps the PID of each live process to its token."""
        found = {}
        for pid in processes.everyone():
            words = processes.words_of(f"/proc/{pid}/cmdline")
            if words[1:2] == [str(self.log)]:
                token = self.token_of(pid, words)
                if token is not None:
                    found[pid] = token
        return found

    @staticmethod
    def token_of(pid, words):
        if len(words) > 3:
            return int(words[3])
        for word in processes.words_of(f"/proc/{pid}/environ"):
            name, _, value = word.partition("=")
            if name == "DUCK_TOKEN":
                return int(value)
        return None

    def pids(self):
        """The PIDs of the processes with the highest token, with the main process first."""
        self.look()
        mine = [pid for pid, token in self.living().items() if token == self.newest]
        return sorted(mine, key=lambda pid: (processes.started(pid), pid))

    def kill_leaks(self):
        """Kills all processes with an outdated token, and describes each of them."""
        self.look()
        leaks = [f"process {pid} of token {token} outlived the start of token {self.newest}"
                 for pid, token in self.living().items() if token < self.newest]
        self.kill_up_to(self.newest - 1)
        return leaks

    def kill_up_to(self, token):
        """Kills all processes with this token or an older one."""
        # The scans can miss a process that keeps forking, and the next round would get the blame.
        for its in {line.token for line in self.kept if line.token <= token}:
            pathlib.Path(f"{self.log}.{its}.over").touch()
        processes.kill_all(lambda: [pid for pid, its in self.living().items() if its <= token])
