"""Detects which machines hold a virtual IP, by probing it continuously from the same network.

Two machines count as holding it simultaneously only if both reply to the same packet, which reaches
them within microseconds. Anything else is inconclusive, because a reply might arrive after its
sender has released the address.

The last byte of a machine's MAC address is its number.
"""

from __future__ import annotations

import collections
import contextlib
import os
import socket
import struct
import time
from collections.abc import Iterable, Iterator, Sequence

from . import namespaces
from .observer import Observer

ALL = b"\xff" * 6  # The broadcast MAC address.
PING, PING_6, SOLICIT, ICMP, ICMP_6 = 8, 128, 135, 1, 58
ANSWERS = {0: ICMP, 129: ICMP_6, 136: ICMP_6}
REPLY_NAMES = {-1: "ARP", 0: "ping", 129: "IPv6 ping", 136: "neighbour discovery"}
BRIDGES = ("net0", "away")
BEACON = ("10.0.0.253", "fd00::253")  # The addresses of a host that always replies, on each bridge.
BEACON_EVERY = 20  # The beacons are probed once in this many looks.


def summed(data: bytes) -> bytes:
    """Returns the Internet checksum (RFC 1071)."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    return struct.pack("!H", 0xffff - (total % 0xffff or 0xffff))


def questions(hardware: bytes, own: str, address: str) -> list[bytes]:
    """Returns two broadcast frames: an ARP request or neighbour solicitation, and a ping."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    here, there = (socket.inet_pton(family, it) for it in (own, address))
    if family == socket.AF_INET:
        arp = struct.pack("!HHBBH", 1, 0x0800, 6, 4, 1) + hardware + here + bytes(6) + there
        head = struct.pack("!BBHIBB", 0x45, 0, 28, 0, 64, ICMP)
        ping = struct.pack("!B7x", PING)
        return [ALL + hardware + b"\x08\x06" + arp,
                ALL + hardware + b"\x08\0" + head + summed(head + here + there) + here + there
                + ping[:2] + summed(ping) + ping[4:]]

    def frame(to: bytes, kind: int, rest: bytes) -> bytes:
        size = struct.pack("!I", 4 + len(rest))
        summed_up = summed(here + to + size + struct.pack("!IBx", ICMP_6, kind) + rest)
        return (ALL + hardware + b"\x86\xdd" + struct.pack("!I", 6 << 28) + size[2:]
                + bytes((ICMP_6, 255)) + here + to + bytes((kind, 0)) + summed_up + rest)
    neighbours = socket.inet_pton(family, "ff02::1:ff00:0")[:13] + there[13:]
    return [frame(neighbours, SOLICIT, bytes(4) + there + b"\1\1" + hardware),
            frame(there, PING_6, bytes(4))]


def answered(frame: bytes) -> tuple[str, int] | None:
    """Returns the source IP address and the type of a reply, or None for any other frame."""
    kind = frame[12:14]
    if kind == b"\x08\x06" and frame[21] == 2:
        return socket.inet_ntop(socket.AF_INET, frame[28:32]), -1
    if kind == b"\x08\0" and ANSWERS.get(frame[34]) == ICMP == frame[23]:
        return socket.inet_ntop(socket.AF_INET, frame[26:30]), frame[34]
    if kind == b"\x86\xdd" and ANSWERS.get(frame[54]) == ICMP_6 == frame[20]:
        return socket.inet_ntop(socket.AF_INET6, frame[22:38]), frame[54]
    return None


def add_beacon(bridge: str) -> None:
    """Connects a host with the BEACON addresses to the bridge, unless it already has one."""
    name = f"beacon-{bridge}"
    if os.path.exists(f"/run/netns/{name}"):
        return
    for line in (f"netns add {name}", f"link add {name} type veth peer name net0 netns {name}",
                 f"link set {name} master {bridge} up", f"-n {name} link set net0 up",
                 f"-n {name} address add {BEACON[0]}/24 dev net0",
                 f"-n {name} address add {BEACON[1]}/64 dev net0 nodad"):
        namespaces.do(f"ip {line}")


def probes(hardware: bytes, addresses: Iterable[str]) -> list[bytes]:
    """The frames for all addresses. The source is the probed address, changed to end in 254."""
    return [frame for it in addresses for frame in questions(hardware, f"{it[:-3]}254", it)]


class Answers:
    """Records which machines reply for each address, and when that changes."""

    def __init__(self, devices: Sequence[str], addresses: Iterable[str]) -> None:
        """Probes through `devices`."""
        self.questions = []
        for device in devices:
            link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
            link.bind((device, 0))
            hardware = link.getsockname()[4]
            self.questions.append((link, hardware, probes(hardware, addresses)))
        self.asked_at = time.monotonic()
        self.changes = {it: [(self.asked_at, frozenset[int]())] for it in addresses}

    def ask(self) -> None:
        """Reads the replies to the previous probes, and sends the probes again."""
        heard: dict[tuple[str, int], set[int]] = collections.defaultdict(set)
        for link, hardware, _ in self.questions:
            with contextlib.suppress(BlockingIOError):
                while True:
                    frame = link.recv(100, socket.MSG_DONTWAIT)
                    answer = frame[:6] == hardware and answered(frame)
                    if answer:
                        heard[answer].add(frame[11])
                        self.on_reply(link, *answer)
        for address, changes in self.changes.items():
            machines = frozenset(max((it for (at, _), it in heard.items() if at == address),
                                     key=len, default=()))
            if machines != changes[-1][1]:
                changes.append((self.asked_at, machines))
        self.asked_at = time.monotonic()
        for link, _, frames in self.questions:
            for frame in frames:
                link.send(frame)

    def on_reply(self, link: socket.socket, address: str, kind: int) -> None:
        """Lets a subclass see each reply, with the socket that received it."""

    def now(self) -> set[frozenset[int]]:
        """Returns the set of machines that reply for each address, with duplicates merged."""
        return {changes[-1][1] for changes in self.changes.values()}

    def spans(self, since: float = 0) -> Iterator[tuple[str, float, frozenset[int]]]:
        """Yields (address, seconds, machines) for each period with the same responders."""
        for address, changes in self.changes.items():
            ends = [at for at, _ in changes[1:]] + [self.asked_at]
            for (begin, machines), end in zip(changes, ends):
                if end > since:
                    yield address, end - max(begin, since), machines


class Probe(Answers, Observer):
    """Probes continuously from both bridges of namespaces.py.

    Nothing should reply for a virtual IP on `away`, so a deaf socket there would look like success.
    Each socket must therefore also receive every kind of reply from a beacon on its bridge.
    """

    interval_s = 0.001

    def __init__(self, addresses: Iterable[str]) -> None:
        Observer.__init__(self)
        for it in BRIDGES:
            add_beacon(it)
        Answers.__init__(self, BRIDGES, addresses)

    def sources(self) -> list[str]:
        return [f"{kind} on {bridge}" for bridge in BRIDGES for kind in REPLY_NAMES.values()]

    def on_reply(self, link: socket.socket, address: str, kind: int) -> None:
        if address in BEACON:
            self.heard_from(f"{REPLY_NAMES[kind]} on {link.getsockname()[0]}", self.asked_at)

    def look(self) -> bool:
        self.ask()
        if self.looks % BEACON_EVERY == 0:
            for link, hardware, _ in self.questions:
                for frame in probes(hardware, BEACON):
                    link.send(frame)
        return all(self.now())

    def holder(self, hosts):
        """The host that responds on all addresses, or None if several or none do."""
        self.assert_alive()
        return next((it for it in hosts if self.now() == {frozenset([it.number])}), None)

    def violations(self) -> list[str]:
        return [f"hosts {sorted(machines)} answered the same packet for {address} [{at:.4f}]"
                for address, changes in self.changes.items()
                for at, machines in changes if len(machines) > 1]

    def stop(self) -> None:
        super().stop()
        for link, *_ in self.questions:
            link.close()
