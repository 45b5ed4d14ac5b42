#!/usr/bin/python3 -IS
"""The program that the units of unit_matrix.py run.

usage: unit_matrix_work.py NAME COMMAND [WORD...]

Each long-running process locks its own byte of the shared file NAME.lock, and the kernel releases
the lock when the process dies. An overlap can begin only when a process starts, so a process that
takes its lock and then sends heartbeats for the other machines' lock holders reveals every overlap,
however short it is. The Recorder of observers.py receives them at NAME.sock.
"""

import fcntl
import os
import signal
import socket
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


def send(path, text):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as client:
        client.sendto(text.encode(), path)


class Work:
    """Each public method is one COMMAND."""

    def __init__(self, name):
        self._name, self._machine = name, os.uname().nodename
        self._locks = os.open(f"{DIRECTORY}/{name}.lock", os.O_RDONLY)
        self._token = time.monotonic_ns()  # Tells two starts apart, even if a PID is reused.

    def _beat(self, subject, machine):
        beat = f"{subject} {machine} {os.getpid()} {self._token} {time.time()}"
        send(f"{DIRECTORY}/{self._name}.sock", beat)

    def _begin(self, role):
        fcntl.lockf(self._locks, fcntl.LOCK_SH, 1, byte_of(self._machine, role))
        for machine in MACHINES.replace(self._machine, ""):
            for other in ROLES:
                if holder(self._locks, machine, other) is not None:
                    for it in machine, self._machine, machine:
                        self._beat(f"{other}+{role}", it)
        self._beat(role, self._machine)

    def _until(self, role, is_running):
        while (holder(self._locks, self._machine, role) is not None) != is_running:
            time.sleep(0.05)

    @staticmethod
    def _notify():
        if address := os.environ.get("NOTIFY_SOCKET"):
            send(address, "READY=1")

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
        if os.path.exists(marker := f"{DIRECTORY}/{self._name}.failed"):
            return
        if after:
            self._until(after, True)
        os.mkdir(marker)
        self._beat("failure", self._machine)
        sys.exit(START_FAILURE)


if __name__ == "__main__":
    getattr(Work(sys.argv[1]), sys.argv[2])(*sys.argv[3:])
