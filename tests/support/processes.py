"""Helpers that inspect processes through /proc, signal them and capture command output."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time

PAUSE_S = 0.001  # The polling interval.


def output_of(*words):
    """Runs a command that must succeed, and returns its stdout."""
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def send(pid, number):
    """Sends a signal, if the process still exists."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def kill(pid):
    """Kills the process, if it still exists."""
    send(pid, signal.SIGKILL)


def words_of(path):
    """Returns the NUL-terminated strings in a /proc file, or [] if the process has exited."""
    try:
        with open(path, "rb", buffering=0) as file:
            return file.read().decode(errors="replace").split("\0")[:-1]
    except OSError:
        return []


def stat(pid):
    """Returns the fields of /proc/PID/stat after the name, or [] if the process is gone."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    except OSError:
        return []


def exists(pid):
    """True until all threads have exited, because files stay open after the main thread exits."""
    fields = stat(pid)
    return bool(fields) and (fields[0] not in "ZX" or int(fields[17]) > 1)


def alive(pid):
    """Like exists(), but False once a killed process has released its memory.

    Such a process can no longer run any code, although the kernel is still closing its files.
    """
    with contextlib.suppress(OSError):
        memory = pathlib.Path(f"/proc/{int(pid)}/statm").read_text()
        return exists(int(pid)) and not memory.startswith("0 ")
    return False


def children(pid):
    """The children of all threads of the process."""
    found = []
    with contextlib.suppress(OSError):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            found += (int(it) for it in (thread / "children").read_text().split())
    return found


def descendants(pid):
    """The children of the process, their children, and so on."""
    return [it for child in children(pid) for it in (child, *descendants(child))]


def child_named(pid, name):
    """Returns the PID of the child with this name, or None."""
    for child in children(pid):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{child}/comm").read_text().strip() == name:
                return child
    return None


def stands_still(pid):
    """True if the process is stopped or has exited."""
    return (stat(pid) or "X")[0] in "TtZX"


def started(pid):
    """Returns the start time of the process in clock ticks since boot, or 0 if it is gone."""
    return int((stat(pid) or [0] * 20)[19])


def everyone():
    """Returns all PIDs, newest first, to catch processes that keep forking and exiting."""
    return sorted((int(it) for it in os.listdir("/proc") if it.isdigit()), reverse=True)


def marked(mark):
    """Yields all other processes that have `mark` in their arguments or environment."""
    for pid in everyone():
        about = words_of(f"/proc/{pid}/cmdline") + words_of(f"/proc/{pid}/environ")
        if pid != os.getpid() and any(mark in word for word in about):
            yield pid


def inside(kind, space):
    """Yields the processes in the namespace that `space` refers to, such as /run/netns/duck1."""
    number = os.stat(space).st_ino
    for pid in everyone():
        with contextlib.suppress(OSError):
            if os.stat(f"/proc/{pid}/ns/{kind}").st_ino == number:
                yield pid


def kill_all(find):
    """Kills the processes that `find` returns, and their groups, until none appear for a while.

    Some of them keep forking and exiting, and only a signal to the process group catches those.
    """
    empty = 0
    while empty < 5:
        found = list(find())
        empty = 0 if found else empty + 1
        for pid in found:
            with contextlib.suppress(ProcessLookupError):
                group = os.getpgid(pid)
                if group != os.getpgrp():
                    os.killpg(group, signal.SIGKILL)
            kill(pid)
        time.sleep(PAUSE_S)


@contextlib.contextmanager
def never_resumed(*pids):
    """Keeps the kernel from resuming a suspended keeper when its child dies, as a debugger does.

    The signal comes from the keeper's O_ASYNC pipe once that has no writer, so this opens another.
    """
    with contextlib.ExitStack() as writers:
        for pid in pids:
            with contextlib.suppress(OSError):
                for fd in os.listdir(f"/proc/{pid}/fd"):
                    with contextlib.suppress(OSError):
                        info = pathlib.Path(f"/proc/{pid}/fdinfo/{fd}").read_text().split()
                        if int(info[info.index("flags:") + 1], 8) & os.O_ASYNC:
                            writer = os.open(f"/proc/{pid}/fd/{fd}", os.O_WRONLY | os.O_NONBLOCK)
                            writers.callback(os.close, writer)
        yield


def kill_at_once(pids):
    """Suspends all the processes before killing them, so that none sees another one die."""
    for pid in pids:
        send(pid, signal.SIGSTOP)
    while not all(map(stands_still, pids)):
        time.sleep(PAUSE_S)
    with never_resumed(*pids):
        for pid in pids:
            kill(pid)


def threads(pid):
    """Returns the thread IDs of the process, or [] if it is gone."""
    try:
        return [int(it) for it in os.listdir(f"/proc/{pid}/task")]
    except OSError:
        return []


def is_busy(pid):
    """True if a thread is running, or is waiting for a core or for a lock in the kernel."""
    return any((stat(thread) or "X")[0] in "RD" for thread in threads(pid))


def core_times_s(pid):
    """Maps each thread to its CPU time and its time spent waiting for a CPU, in seconds.

    A wait that is still in progress is not included.
    """
    times = {}
    for thread in threads(pid):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ran, waited, _ = pathlib.Path(f"/proc/{thread}/schedstat").read_text().split()
            times[thread] = int(ran) / 1e9, int(waited) / 1e9
    return times
