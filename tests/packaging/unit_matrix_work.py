#!/usr/bin/python3 -IS
"""The program that the units of unit_matrix.py run. It is also their observer.

usage: unit_matrix_work.py NAME COMMAND [WORD...]

Each long-running process locks its own byte of the shared file NAME.lock, and the kernel releases
the lock when the process dies. An overlap can begin only when a process starts, so a process that
takes its lock and then finds a lock of another machine sees every overlap, however short it is.
Events are appended to NAME.log as `MACHINE EVENT`.
"""

import fcntl
import os
import signal
import struct
import sys
import time

DIRECTORY = "/shared/matrix"
MACHINES = "abc"
ROLES = "daemon", "leftover"
FLOCK = struct.Struct("hhqqi4x")  # struct flock of fcntl(2)
SIGNALS = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGABRT, signal.SIGUSR1}
SLOW_S = 2
START_FAILURE = 3  # No unit in the matrix lists this exit code in SuccessExitStatus=.


def byte_of(machine, role):
    return MACHINES.index(machine) * len(ROLES) + ROLES.index(role)


def holder(file, machine, role):
    """Returns the PID that holds the role's lock (0 if in another namespace), or None."""
    query = FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, byte_of(machine, role), 1, 0)
    kind, *_, pid = FLOCK.unpack(fcntl.fcntl(file, fcntl.F_GETLK, query))
    return None if kind == fcntl.F_UNLCK else pid


class Work:
    """Each public method is one COMMAND."""

    def __init__(self, name):
        self._name, self._machine = name, os.uname().nodename
        self._locks = os.open(f"{DIRECTORY}/{name}.lock", os.O_RDONLY)

    def _log(self, event):
        with open(f"{DIRECTORY}/{self._name}.log", "a", encoding="utf-8") as log:
            log.write(f"{self._machine} {event}\n")

    def _begin(self, role):
        fcntl.lockf(self._locks, fcntl.LOCK_SH, 1, byte_of(self._machine, role))
        for machine in MACHINES.replace(self._machine, ""):
            for other in ROLES:
                if holder(self._locks, machine, other) is not None:
                    self._log(f"{role} overlaps the {other} on {machine}")
        self._log(role)

    def _until(self, role, is_running):
        while (holder(self._locks, self._machine, role) is not None) != is_running:
            time.sleep(0.05)

    @staticmethod
    def _notify():
        if address := os.environ.get("NOTIFY_SOCKET"):
            import socket  # Importing it would slow down all the other commands.
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as client:
                client.sendto(b"READY=1", address)

    def _fork_leftover(self, kind):
        if kind == "none" or os.fork():
            return
        self._begin("leftover")
        while signal.sigwait(SIGNALS) and kind == "stubborn":
            pass
        time.sleep(SLOW_S)
        sys.exit(0)

    def start(self, place, status, leftover):
        """Starts the daemon, which exits with `status` when it is asked to stop."""
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        if place == "outside":
            os.spawnlp(os.P_WAIT, "systemd-run", "systemd-run", "--quiet", "--collect",
                       sys.argv[0], self._name, "start", "foreground", status, "none")
            self._fork_leftover(leftover)
        if place == "outside" or (place == "background" and os.fork()):
            self._until("daemon", True)
            self._notify()
            return
        self._fork_leftover(leftover)
        if path := os.environ.get("PIDFILE"):
            with open(path, "w", encoding="utf-8") as file:
                print(os.getpid(), file=file)
        self._begin("daemon")
        self._notify()
        signal.sigwait(SIGNALS)
        if status == "signal":
            signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGTERM})
            signal.raise_signal(signal.SIGTERM)
        sys.exit(int(status))

    def terminate(self):
        if pid := holder(self._locks, self._machine, "daemon"):
            try:
                os.kill(pid, signal.SIGTERM)
            except ProcessLookupError:
                pass

    def stop(self):
        """Also stops the daemon of a failed start, as docs/systemd.md requires of ExecStop=."""
        while holder(self._locks, self._machine, "daemon") is not None:
            self.terminate()
            time.sleep(0.05)

    def fail_once(self, after=None):
        """Fails the first time that it runs on any machine, once the role `after` has started."""
        with open(f"{DIRECTORY}/{self._name}.log", encoding="utf-8") as log:
            if "failure" in log.read():
                return
        if after:
            self._until(after, True)
        self._log("failure")
        sys.exit(START_FAILURE)


if __name__ == "__main__":
    getattr(Work(sys.argv[1]), sys.argv[2])(*sys.argv[3:])
