"""Hosts in network namespaces, joined by a bridge.

All of it is in namespaces of this process and ends with the process and its children. Needs root.
"""

import os
import subprocess
import sys

from . import skips

INSIDE = "ROUNDS_INSIDE"
PORT = 4001


def do(line):
    subprocess.run(line.split(), check=True, stdout=subprocess.DEVNULL)


def enter(count=3):
    """Starts this program again in namespaces of its own, with `count` hosts at the bridge `net0`.

    A test moves a host to the bridge `away` to part it from the others. The last byte of a host's
    hardware address is its number, for vip_probe.py.
    """
    if INSIDE not in os.environ:
        skips.need_namespaces()
        os.environ[INSIDE] = "yes"
        os.execvp("unshare", ["unshare", "--net", "--mount", *sys.orig_argv])
    # The other two have the sockets and the notes of runners. A node of another test may have the
    # same port, and would give names to the runners of this one.
    for folder in "/run/netns", "/run/duckduckgoose", "/run/duckduckgoose-names":
        os.makedirs(folder, exist_ok=True)
        do(f"mount -t tmpfs none {folder}")
    do("ip link set lo up")
    # Without an address of its own, that of a bridge changes with its hosts.
    for bridge, hardware in ("net0", "02:00:0a:00:00:fe"), ("away", "02:00:0a:00:00:ff"):
        do(f"ip link add {bridge} address {hardware} type bridge")
        do(f"ip link set {bridge} up")
    do("ip address add 10.0.0.254/24 dev net0")
    do("ip address add fd00::254/64 dev net0 nodad")
    for i in range(1, count + 1):
        do(f"ip netns add duck{i}")
        do(f"ip link add duck{i} type veth peer name net0 address 02:00:0a:00:00:{i:02x} "
           f"netns duck{i}")
        do(f"ip link set duck{i} master net0 up")
        do(f"ip -n duck{i} address add 10.0.0.{i}/24 dev net0")
        do(f"ip -n duck{i} link set net0 up")
        do(f"ip -n duck{i} link set lo up")
