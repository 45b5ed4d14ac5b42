"""A NAT router and a slow uplink between the pair (hosts 1 and 2) and the witness (host 3).

Host 4 is the router, so call namespaces.enter(4) first. It drops incoming packets that match no
conntrack entry, so a connection whose entry is lost stays half-open.
"""

import collections
import select
import socket
import subprocess
import threading
import time

from tests.support.namespaces import do

ROUTER = ("nsenter", "--net=/run/netns/duck4")
WITNESS_IP = "192.168.1.3"
RULES = """
table ip router {{
  chain out {{ type nat hook postrouting priority 100; oifname {public} masquerade random; }}
  chain through {{
    type filter hook forward priority 0; policy drop;
    ct state established accept; iifname != {public} ct state new accept;
  }}
  chain in {{ type filter hook input priority 0; policy drop; }}
}}"""
SOL_PACKET, PACKET_VNET_HDR, ALL_PROTOCOLS = 263, 15, 3


class Uplink(threading.Thread):
    """Copies frames between two devices after a delay, because not every kernel has netem."""

    def __init__(self, devices: tuple[str, str], delay_s: float) -> None:
        super().__init__(daemon=True)
        self.delay_s, self.is_up = delay_s, True
        self.ends = []
        for device in devices:
            end = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
            end.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)  # Keeps offloaded checksums valid.
            end.bind((device, 0))
            self.ends.append(end)
        self.start()

    def run(self) -> None:
        queue: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()
        while True:
            wait_s = max(0, queue[0][0] - time.monotonic()) if queue else None
            for end in select.select(self.ends, [], [], wait_s)[0]:
                frame = end.recv(1 << 17)
                if self.is_up:
                    other = self.ends[1 - self.ends.index(end)]
                    queue.append((time.monotonic() + self.delay_s, other, frame))
            while queue and queue[0][0] <= time.monotonic():
                _, other, frame = queue.popleft()
                other.send(frame)


class Nat:
    """`behind` is "witness" or "pair": the side that can only dial out."""

    def __init__(self, behind: str, delay_s: float) -> None:
        do("ip -n duck3 address flush dev net0")
        do("ip -n duck3 link set net0 down")
        for number in 3, 4:
            do(f"ip link add wan{number} type veth peer name wan netns duck{number}")
            do(f"ip link set wan{number} up")
            do(f"ip -n duck{number} address add 192.168.1.{number}/24 dev wan")
            do(f"ip -n duck{number} link set wan up")
        self.uplink = Uplink(("wan3", "wan4"), delay_s)
        for number, gateway in (1, "10.0.0.4"), (2, "10.0.0.4"), (3, "192.168.1.4"):
            do(f"ip -n duck{number} route add default via {gateway}")
        self.device, self.network = ("net0", "10.0.0") if behind == "witness" else \
            ("wan", "192.168.1")
        self.public = 4  # The last byte of the public address.
        subprocess.run([*ROUTER, "nft", "-f", "-"], input=RULES.format(public=self.device),
                       text=True, check=True)
        self._set("ipv4/ip_forward", 1)

    @staticmethod
    def _set(key: str, value: int) -> None:
        subprocess.run([*ROUTER, "sh", "-c", f"echo {value} >/proc/sys/net/{key}"], check=True)

    def forget(self, is_strict: bool) -> None:
        """Flushes the conntrack table by removing and restoring the public address.

        A strict router then drops the packets of old connections. A loose one assigns a new port.
        """
        self._set("netfilter/nf_conntrack_tcp_loose", int(not is_strict))
        do(f"ip -n duck4 address flush dev {self.device}")
        do(f"ip -n duck4 address add {self.network}.{self.public}/24 dev {self.device}")

    def change_address(self) -> None:
        self.public = 4 + (self.public - 3) % 20
        self.forget(is_strict=False)
