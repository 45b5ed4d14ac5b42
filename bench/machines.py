"""Machines that share an address, which only the leader has. They are network namespaces at a
bridge.
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import time

from cluster import Cluster, Kind, Member, wait_for
from support.vip_probe import Answers

SHARED = "10.77.0.100"  # the address that the leader has
CLONE_NEWNET = 0x40000000
PAUSE_S = 0.001  # between two questions
CABLE = Kind("cable cut", "main", signal.SIGCONT)  # The processes go on.
POWER = Kind("power cut", "both", signal.SIGKILL)


def address_of(number):
    return f"10.77.0.{number + 1}"


def ip(*words):
    return subprocess.run(["ip", *words], check=True, capture_output=True, text=True).stdout


@contextlib.contextmanager
def inside(namespace):
    """Sockets that are opened in this block belong to that network namespace."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/self/ns/net") as mine, open(f"/run/netns/{namespace}") as other:
        try:
            if libc.setns(other.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), f"setns {namespace}")
            yield
        finally:
            libc.setns(mine.fileno(), CLONE_NEWNET)


class NetnsHost(Member):
    """One machine with its process."""

    def __init__(self, number, bridge, command):
        self.bridge, self.port, self.namespace = bridge, f"m{number}", f"{bridge}-{number}"
        ip("netns", "add", self.namespace)
        ip("-n", bridge, "link", "add", self.port, "type", "veth", "peer", "name", "eth0",
           "address", f"02:00:00:00:01:{number:02}", "netns", self.namespace)
        ip("-n", bridge, "link", "set", self.port, "master", "hub", "up")
        ip("-n", self.namespace, "address", "add", f"{address_of(number)}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            ip("-n", self.namespace, "link", "set", device, "up")
        super().__init__(self.namespace,
                         ["nsenter", f"--net=/run/netns/{self.namespace}", *command])

    def signal(self, kind):
        begin = time.monotonic()
        if kind in (CABLE, POWER):
            ip("-n", self.bridge, "link", "set", self.port, "down")
        super().signal(kind)
        return begin

    def end(self):
        super().end()
        wait_for(lambda: not ip("netns", "pids", self.namespace))


class NetnsCluster(Cluster):
    NEEDS = {"ip": "iproute2"}
    NEEDS_ROOT = True

    def machine(self, number):
        """Starts one machine."""
        raise NotImplementedError

    def start(self):
        self.bridge = f"ddg-bench-{os.getpid()}"
        ip("netns", "add", self.bridge)
        ip("-n", self.bridge, "link", "add", "hub", "address", "02:00:00:00:01:ff", "type",
           "bridge", "mcast_snooping", "0")
        ip("-n", self.bridge, "address", "add", "10.77.0.254/24", "dev", "hub")
        ip("-n", self.bridge, "link", "set", "hub", "up")
        with inside(self.bridge):
            self.answers = Answers(["hub"], [SHARED])
        for number in range(self.size):
            self.members.append(self.machine(number))

    def agreed(self, members, other_than=None):
        """The machine that answers at the address."""
        time.sleep(PAUSE_S)
        self.answers.ask()
        names = {self.members[it].name for it in set().union(*self.answers.now())} - {other_than}
        return names.pop() if len(names) == 1 else None

    def end(self):
        super().end()
        for line in ip("netns", "list").splitlines():
            if line.startswith(self.bridge):
                ip("netns", "delete", line.split()[0])
