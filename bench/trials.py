"""The trials of bench/hiccups and bench/distance, and the cells that run them side by side.

A cell is a copy of the program in its own namespaces. It acts as the switch and the client.
"""

import contextlib
import glob
import os
import random
import select
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TypeVar

from machines import SHARED, address_of, inside
from responder import PORT
from testbed import ACTIVE, BYSTANDER, FSYNC_MS, Testbed, VrrpTestbed, isolate, poll

Result = TypeVar("Result")
STALL_S = 0.05  # A trial is discarded if the client runs this late.
ATTEMPTS = 10  # The cell is not measured if so many trials in a row are discarded.


class Client:
    """Holds a TCP connection, and probes by UDP, which has no backoff that could hide a move."""

    def __init__(self, bed: Testbed) -> None:
        with inside(bed.bridge):
            self.udp, self.tcp = socket.socket(type=socket.SOCK_DGRAM), socket.socket()
        self.udp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        self.udp.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"hub")
        self.probed, self.lateness_s = bed.probed, 0.0
        self.responders: set[tuple[bytes, str]] = set()  # process IDs and their machines
        poll(lambda: self.probe(0.1))
        if [machine for _, machine in self.responders] != [address_of(ACTIVE)]:
            raise RuntimeError("the workload moved without a disturbance")
        self.tcp.settimeout(2)
        self.tcp.connect((SHARED if bed.probed == SHARED else address_of(ACTIVE), PORT))

    @contextlib.contextmanager
    def expecting(self, seconds: float) -> Iterator[None]:
        due = time.monotonic() + seconds
        yield
        self.lateness_s = max(self.lateness_s, time.monotonic() - due)

    def probe(self, seconds: float) -> int:
        """Probes for this long, and returns how many processes have responded so far."""
        end = time.monotonic() + seconds
        while (interval := min(0.1, end - time.monotonic())) > 0:
            with self.expecting(interval):
                with contextlib.suppress(OSError):
                    self.udp.sendto(b"?", socket.MSG_DONTWAIT, (self.probed, PORT))
                time.sleep(interval)
                while select.select([self.udp], [], [], 0)[0]:
                    pid, (machine, _) = self.udp.recvfrom(16)
                    self.responders.add((pid, machine))
        return len(self.responders)

    def is_connected(self) -> bool:
        try:
            return bool(self.tcp.send(b"?") and self.tcp.recv(16))
        except OSError:
            return False


def make_real_time(includes_cluster: bool) -> None:
    """Protects the client, or this cell's whole PID namespace, from other load on the host."""
    for thread in glob.glob("/proc/[0-9]*/task/*" if includes_cluster else "/proc/self/task/*"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setscheduler(int(os.path.basename(thread)), os.SCHED_RR, os.sched_param(5))


def disturb(bed: Testbed, kind: str, is_on: bool) -> None:
    victim = BYSTANDER if kind == "fsync" else ACTIVE
    if kind == "carrier":
        bed.port(victim, "down" if is_on else "up")
        return
    for number in range(bed.size) if kind == "outage" else [victim]:
        bed.cut(number, is_on)
    if kind in ("pause", "fsync"):
        bed.control(victim, "freeze", int(is_on))


def survives(bed: Testbed, client: Client, kind: str, seconds: float) -> bool:
    timeout_s = bed.workload.timeout_s
    if kind == "fsync":
        FSYNC_MS.write_text(f"{seconds * 1000:.0f}")
        seconds = 2 * timeout_s
    with client.expecting(seconds):
        end = time.monotonic() + seconds
        disturb(bed, kind, True)
        client.probe(end - time.monotonic())
        disturb(bed, kind, False)
    # Wait until every timer that was running during the disturbance has expired.
    expiry_s = 4 if isinstance(bed, VrrpTestbed) else 2 * timeout_s + 0.5
    responders = client.probe(max(1.5, expiry_s - seconds))
    FSYNC_MS.write_text("0")
    return responders == 1 and client.is_connected()


class Trials(contextlib.ExitStack):
    """The trials of one cell. They share a cluster until its workload is interrupted."""

    def __init__(self, make: Callable[[], Testbed], is_cluster_real_time: bool = True) -> None:
        super().__init__()
        self.make, self.is_cluster_real_time = make, is_cluster_real_time
        self.bed: Testbed | None = None

    def run(self, trial: Callable[..., Result], *arguments: object) -> Result:
        """Returns trial(bed, client, *arguments). The cluster is reused only if that is True."""
        for _ in range(ATTEMPTS):
            # Starting processes at real-time priority would stall the trials of other cells.
            os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
            if self.bed is None:
                self.close()
                self.bed = self.make()
                self.enter_context(self.bed.running())
            bed = self.bed
            bed.restore_roles()
            make_real_time(self.is_cluster_real_time)
            client = Client(bed)
            client.probe(random.uniform(0, bed.workload.timeout_s))
            began = time.time()
            result = trial(bed, client, *arguments)
            if result is not True:
                self.bed = None
            is_valid = client.lateness_s < STALL_S
            with open(bed.logs / "trials.log", "a") as log:
                print(f"{began=:.3f} {arguments=} {result=} {is_valid=}",
                      f"responders={len(client.responders)}", file=log)
            if is_valid:
                return result
        raise TimeoutError("the client keeps stalling; use a less busy machine")


def longest(trials: Trials, kind: str, step_s: float, steps: int, rounds: int) -> str:
    """Bisects, then steps down until `rounds` trials of at least that length have succeeded."""
    survived, failed = [0], steps + 1  # in steps
    while failed > 1 and sum(it >= failed - 1 for it in survived) < rounds:
        length = min(failed - 1, (max(survived) + failed + 1) // 2)
        if trials.run(survives, kind, round(length * step_s, 6)):
            survived.append(length)
        else:
            failed = length
    return f"{'≥' if failed > steps else ''}{(failed - 1) * step_s:g}"


@contextlib.contextmanager
def own_cgroup() -> Iterator[Path]:
    """A new cgroup. Afterwards its processes are killed, and it is removed."""
    mounts = subprocess.check_output(["findmnt", "-nlt", "cgroup2", "-o", "TARGET"], text=True)
    cgroup = Path(tempfile.mkdtemp(prefix="ddg-bench-", dir=mounts.splitlines()[0]))
    try:
        yield cgroup
    finally:
        (cgroup / "cgroup.kill").write_text("1")
        poll(lambda: "populated 0" in (cgroup / "cgroup.events").read_text())
        for directory, _, _ in os.walk(cgroup, topdown=False):
            os.rmdir(directory)


def run_cell(cgroup: Path, *cell: str) -> str:
    """Runs this program again with `--cell CELL... CGROUP`, and returns its output."""
    return subprocess.run(
        ["sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', cgroup,
         "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
         *sys.orig_argv, "--cell", *cell, cgroup],
        stdout=subprocess.PIPE, text=True, check=False).stdout.strip()


def enter_cell(name: str, logs: Path | None, nice: int = -15) -> Path:
    """Prepares the namespaces of a new cell, and returns the directory for its logs."""
    os.nice(nice)  # The default helps clusters to start on a busy host.
    isolate()
    logs = (logs or Path(tempfile.gettempdir())) / name
    logs.mkdir(parents=True, exist_ok=True)
    return logs
