"""Delays and drops packets between network namespaces. Not every kernel has netem, so a thread
forwards the packets instead. It works below TCP, which therefore retransmits as it does on a WAN.
"""

import contextlib
import heapq
import random
import select
import socket
import subprocess
import threading
import time

SOL_PACKET, PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING, ALL_PROTOCOLS = 263, 15, 23, 3
# The MAC addresses in a frame, which follows a virtio header of 10 bytes.
DESTINATION, SOURCE = slice(10, 16), slice(16, 22)


def isolate_ports(ports: list[str]) -> None:
    """Stops a bridge from forwarding between these ports, so that a SlowNetwork can do it instead.

    A client at the bridge's own address still reaches every host, without delay or loss.
    """
    for port in ports:
        subprocess.run(["ip", "link", "set", port, "type", "bridge_slave", "isolated", "on"],
                       check=True)


class SlowNetwork:
    """A switch between devices in the caller's network namespace.

    Each packet is lost with the probability `loss`. Otherwise it takes `delay_s` plus a random time
    of up to `jitter_s`, so it can overtake an earlier packet.
    """

    def __init__(self, devices: list[str], delay_s: float, jitter_s: float = 0,
                 loss: float = 0) -> None:
        self.delay_s, self.jitter_s, self.loss = delay_s, jitter_s, loss
        self.cut_off: set[str] = set()  # The devices that can neither send nor receive.
        self.lost = 0  # How many packets were dropped at random.
        self._sockets = {device: self._open(device) for device in devices}
        self._device_of: dict[bytes, str] = {}  # By MAC address.
        self._in_flight: list[tuple[float, str, bytes]] = []  # A heap of (arrival, device, frame).
        self._is_closing = False
        self._thread = threading.Thread(target=self._forward, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._is_closing = True
        self._thread.join()
        for it in self._sockets.values():
            it.close()

    @staticmethod
    def _open(device: str) -> socket.socket:
        opened = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        opened.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)  # Keeps offloaded checksums valid.
        opened.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
        opened.bind((device, ALL_PROTOCOLS))
        return opened

    def _forward(self) -> None:
        while not self._is_closing:
            wait_s = self._in_flight[0][0] - time.monotonic() if self._in_flight else 0.1
            for ready in select.select(self._sockets.values(), [], [], max(0, wait_s))[0]:
                with contextlib.suppress(OSError):  # The device is down.
                    frame, (device, *_) = ready.recvfrom(1 << 17)
                    if device not in self.cut_off:
                        self._accept(device, frame)
            while self._in_flight and self._in_flight[0][0] <= time.monotonic():
                _, device, frame = heapq.heappop(self._in_flight)
                if device not in self.cut_off:
                    with contextlib.suppress(OSError):
                        self._sockets[device].send(frame)

    def _accept(self, source: str, frame: bytes) -> None:
        self._device_of[frame[SOURCE]] = source
        is_multicast = frame[DESTINATION][0] & 1
        for device in self._sockets.keys() - {source}:
            if not is_multicast and device != self._device_of.get(frame[DESTINATION]):
                continue
            if random.random() < self.loss:
                self.lost += 1
            else:
                arrival = time.monotonic() + self.delay_s + random.uniform(0, self.jitter_s)
                heapq.heappush(self._in_flight, (arrival, device, frame))
