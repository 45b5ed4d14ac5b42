"""Simulates hosts with network namespaces that are connected by a bridge. Needs root.

Everything lives in this process's own namespaces, and disappears when it and its children exit.
"""

import os
import subprocess
import sys

from . import scratch, skips

INSIDE = "ROUNDS_INSIDE"
PORT = 4001


def do(line):
    subprocess.run(line.split(), check=True, stdout=subprocess.DEVNULL)


def attempt(line):
    """Like do(), but ignores failure: for example, the address to remove might be gone already."""
    subprocess.run(line.split(), check=False, stderr=subprocess.DEVNULL)


def enter(count=3):
    """Re-executes this program in new namespaces, with `count` hosts on the bridge `net0`.

    To partition a host from the others, move it to the bridge `away`. The last byte of a host's MAC
    address is its number, which vip_probe.py relies on.
    """
    if INSIDE not in os.environ:
        skips.need_namespaces()
        os.environ[INSIDE] = "yes"
        os.execvp("unshare", ["unshare", "--net", "--mount", *sys.orig_argv])
    scratch.isolate_run_directories()
    os.makedirs("/run/netns", exist_ok=True)
    do("mount -t tmpfs none /run/netns")
    do("ip link set lo up")
    # Unless a bridge has a fixed MAC address, its address changes as hosts are added and removed.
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
