"""The observers for booted machines. Neither relies on systemd or on duckduckgoose.

The Scanner finds unmodified programs in /proc. The Recorder hears programs that send heartbeats, so
it also knows their tokens and their downtime.
"""

import collections
import contextlib
import itertools
import os
import re
import socket
import time

from tests.support import harness
from tests.support.observer import Observer

Process = collections.namedtuple("Process", "machine pid name")
Overlap = collections.namedtuple("Overlap", "service machines at")
Instance = collections.namedtuple("Instance", "machine pid token")
RECORDER_PORT = 4000


def processes_on(machine):
    """Yields the live processes of a machine, whatever their control group."""
    table, pids = machine.proc(), []
    with contextlib.suppress(OSError):  # The machine is down.
        pids = filter(str.isdigit, os.listdir(table))
    for pid in pids:
        # A process that exits during the scan must not hide the others.
        with contextlib.suppress(OSError), open(f"{table}/{pid}/stat", "rb", 0) as file:
            if match := re.match(rb"\d+ \((.*)\) [^ZX]", file.read(128)):
                yield Process(machine, pid, match[1].decode(errors="replace"))


class Scanner(Observer):
    """`services` maps each service to a regular expression for the names of its processes."""

    def __init__(self, machines, services):
        super().__init__()
        self.machines, self.services, self.overlaps = list(machines), services, []

    def sources(self):
        return [it.name for it in self.machines if it.has_power()]

    def scan(self):
        began = time.monotonic()
        found = {process for it in self.machines for process in processes_on(it)}
        for machine in {it.machine for it in found}:  # Even a spare runs systemd.
            self.heard_from(machine.name, began)
        return found

    def processes(self, service, scan=None):
        matches = re.compile(self.services[service]).fullmatch
        return {it for it in (self.scan() if scan is None else scan) if matches(it.name)}

    def places(self, service, scan=None):
        """The machines on which any process of the service is running."""
        found = {it.machine for it in self.processes(service, scan)}
        return [it for it in self.machines if it in found]

    def look(self):
        scan = self.scan()
        counts = {it: len(self.places(it, scan)) for it in self.services}
        if max(counts.values()) > 1:
            # A service can move during a scan. But the processes that appear in two scans were all
            # alive between those scans.
            scan &= self.scan()
            for service in self.services:
                if len(names := tuple(it.name for it in self.places(service, scan))) > 1:
                    self.overlaps.append(Overlap(service, names, time.time()))
        return any(counts.values())

    def violations(self):
        return list(self.overlaps)


class Recorder(Observer):
    """Receives heartbeats of the form `SERVICE MACHINE [PID TOKEN UNIX-TIME]`.

    They arrive over UDP, or at the Unix socket `path`, which also works during a partition.
    """

    interval_s = 0

    def __init__(self, path=None):
        super().__init__()
        self.heard = {}  # Maps each service to a list of (time, Instance).
        self.socket = socket.socket(socket.AF_UNIX if path else socket.AF_INET6, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        self.socket.settimeout(0.1)
        self.socket.bind(str(path) if path else ("::", RECORDER_PORT))

    def look(self):
        try:
            service, machine, *details = self.socket.recv(500).decode().split()
        except TimeoutError:
            return False
        pid, token, at = details or (0, 0, time.time())
        instance = Instance(machine, int(pid), int(token))
        self.heard.setdefault(service, []).append((float(at), instance))
        return True

    def stop(self):
        with self.socket:
            super().stop()

    def beats(self, service):
        self.assert_alive()
        return sorted(self.heard.get(service, []))

    def times(self, service, machines, since):
        return [at for at, it in self.beats(service) if at >= since and it.machine in machines]

    def until_heard(self, service, machines, since):
        """Waits for a heartbeat from one of these machines, and returns the time of the first."""
        return harness.until(f"{service} sends a heartbeat from machine {' or '.join(machines)}",
                             lambda: self.times(service, machines, since), 2 * harness.LIMIT,
                             show=lambda: self.beats(service)[-1:])[0]

    def starts(self, service):
        """Returns (Instance, first heartbeat, last heartbeat) for each start."""
        starts = []
        for instance, beats in itertools.groupby(self.beats(service), lambda it: it[1]):
            times = [at for at, _ in beats]
            starts.append((instance, times[0], times[-1]))
        return starts

    def all_starts(self):
        self.assert_alive()
        return {service: [it[0] for it in self.starts(service)] for service in list(self.heard)}

    def away(self, service):
        """Returns the service's downtime during its last move, in seconds."""
        before, after = self.starts(service)[-2:]
        return after[1] - before[2]

    def violations(self):
        """If two instances overlapped, their heartbeats interleave, and so a start repeats."""
        return [f"{service} ran twice: {instance} and {starts[starts.index(instance) + 1]}"
                for service, starts in self.all_starts().items()
                for instance, count in collections.Counter(starts).items() if count > 1]
