"""A NAT router and a slow uplink between the pair (hosts 1 and 2) and the witness (host 3).

Host 4 is the router, so call namespaces.enter(4) first. It drops incoming packets that match no
conntrack entry, so a connection whose entry is lost stays half-open.
"""

import subprocess

from tests.support.namespaces import do
from tests.support.slow_network import SlowNetwork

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
        self.uplink = SlowNetwork(["wan3", "wan4"], delay_s)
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
