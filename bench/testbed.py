"""The clusters of bench/hiccups and bench/distance: machines that can be cut off and paused, and
their workloads.
"""

import contextlib
import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import responder
from keepalived import Keepalived
from machines import SHARED, NetnsCluster, NetnsHost, address_of, inside, ip

ACTIVE, BYSTANDER = 0, 1  # the machines that have the workload and, usually, the goose
RESPONDER = shlex.join([sys.executable, "-SI", responder.__file__])
VIP = f"{SHARED}@eth0"
SETTINGS = Path("/etc/duckduckgoose")
FSYNC_MS = Path("/dev/shm/fsync")


@dataclass(frozen=True)
class Workload:
    """One row of the table. The responder runs on every machine unless the workload starts it."""

    title: str
    timeout_s: float = 1  # the election timeout
    service: str = ""  # the service file
    node: str = ""  # the node's arguments, if the workload belongs to the goose
    job: str = ""  # the arguments of `only`
    round_trip_ms: int = 0  # between any two machines, in bench/distance

    def uses(self, text: str) -> bool:
        return text in self.service + self.node + self.job


def isolate() -> None:
    """Makes /etc, /run and temporary files private. The caller needs its own mount namespace."""
    subprocess.run(["sh", "-ec", f"""
        mount -t tmpfs -o mode=755 none /run
        mount -t tmpfs -o mode=755 none /dev/shm
        mkdir /run/upper /run/work
        mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work none /etc
        mkdir -p {SETTINGS}
        mount -t tmpfs -o mode=755 none {SETTINGS}
        mkdir {SETTINGS}/names.d"""], check=True)
    tempfile.tempdir = "/dev/shm"


def poll(condition: Callable[[], object]) -> None:
    """Waits like cluster.wait_for(), but slowly enough for dozens of clusters to do it at once."""
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("the cluster was not ready within 60 s")
        time.sleep(0.5)


class Testbed(NetnsCluster):
    """Machines at a bridge. Each has a cgroup, which freezes or kills all of its processes."""

    probed = SHARED  # the address at which a client finds the responder

    def __init__(self, workload: Workload, cgroup: Path, logs: Path) -> None:
        super().__init__(3)
        self.workload, self.cgroup, self.logs = workload, cgroup, logs

    def machine(self, number: int) -> NetnsHost:
        ready = Path(self.folder, f"{number}.ready")
        host = NetnsHost(number, self.bridge, ["unshare", "--mount", "--uts", "sh", "-ec", f"""
            hostname m{number}; mount -t tmpfs -o mode=755 none /run; : >{ready}; exec sleep 1d"""])
        poll(ready.exists)
        return host

    def deploy(self) -> None:
        """Starts the workload, and makes ACTIVE its active machine."""
        raise NotImplementedError

    def restore_roles(self) -> None:
        """Undoes any change of roles that the previous trial caused."""

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with tempfile.TemporaryDirectory() as self.folder:
            try:
                self.start()
                del self.answers  # Its packet sockets would copy all traffic.
                with inside(self.bridge):
                    # The client must keep its carrier when all other ports are cut off.
                    ip("link", "add", "idle", "up", "master", "hub", "type", "veth", "peer", "end")
                    ip("link", "set", "end", "up")
                    Path("/proc/sys/net/ipv4/neigh/hub/retrans_time_ms").write_text("50")
                self.deploy()
                yield
            finally:
                for number in range(len(self.members)):
                    self.control(number, "kill", 1)
                self.end()

    def control(self, number: int, file: str, value: int) -> None:
        (self.cgroup / str(number)).mkdir(parents=True, exist_ok=True)
        (self.cgroup / str(number) / f"cgroup.{file}").write_text(str(value))

    def port(self, number: int, *change: str) -> None:
        with inside(self.bridge):  # This is much faster than `ip -n`.
            ip("link", "set", self.members[number].port, *change)

    def cut(self, number: int, is_cut: bool) -> None:
        self.port(number, *(["nomaster"] if is_cut else ["master", "hub"]))

    def shell(self, number: int, script: str) -> subprocess.Popen[bytes]:
        enter = ["nsenter", "-t", str(self.members[number].process.pid), "-n", "-m", "-u"]
        with open(self.logs / f"{number}.log", "a") as log:
            return subprocess.Popen(
                [*enter, "sh", "-c", script], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={"PATH": os.environ["PATH"], "DUCK_DATA": f"{self.folder}/{number}"})

    def daemon(self, number: int, command: str) -> None:
        """Starts a command, and restarts it as systemd would."""
        self.control(number, "freeze", 0)
        self.shell(number, f"echo $$ >{shlex.quote(str(self.cgroup))}/{number}/cgroup.procs; "
                           f"while :; do {command}; echo exited with $?; sleep 0.1; done")


class VrrpTestbed(Testbed, Keepalived):
    def machine(self, number: int) -> NetnsHost:
        # The first backup has the default priority, on which its timeout depends.
        self.arguments = [f"priority {150 - 50 * number}"]
        return Keepalived.machine(self, number)

    def deploy(self) -> None:
        time.sleep(10)  # A new master repeats its announcements after 5 s.
        for number, member in enumerate(self.members):
            for pid in member.pids("both"):
                self.control(number, "procs", pid)
            self.daemon(number, RESPONDER)


class DdgTestbed(Testbed):
    def __init__(self, workload: Workload, cgroup: Path, logs: Path, program: Path,
                 slow_save: Path | None) -> None:
        super().__init__(workload, cgroup, logs)
        self.program, self.slow_save = shlex.quote(str(program)), slow_save
        self.probed = SHARED if workload.uses(VIP) else "255.255.255.255"

    def succeeds(self, number: int, arguments: str) -> bool:
        return self.shell(number, f"exec {self.program} {arguments}").wait(60) == 0

    def start_nodes(self) -> None:
        if not (SETTINGS / "secret").exists():
            self.succeeds(ACTIVE, f"secret {SETTINGS}/secret")
        voters = range(self.size)
        settings = ["env", "DUCK_EXPECT=3", f"DUCK_PROMISE={self.workload.timeout_s * 1000:.0f}ms",
                    "DUCK_JOIN=" + ",".join(f"{address_of(it)}:4001" for it in voters)]
        if self.slow_save:
            settings += [f"LD_PRELOAD={self.slow_save}", f"SLOW_SAVE={FSYNC_MS}"]
        for number in voters:
            self.daemon(number, f"{shlex.join(settings)} {self.program} {self.workload.node}")

    def deploy(self) -> None:
        workload = self.workload
        (SETTINGS / "names.d" / "web").write_text(workload.service + "\n")
        self.start_nodes()
        time.sleep(1)
        self.restore_roles()
        # A new cluster fails over more slowly until then (docs/protocol.md, N15).
        settled_at = time.monotonic() + workload.timeout_s + 6.5
        for number in range(self.size):
            if workload.service:
                self.daemon(number, f"{self.program} run --name web")
            if workload.job:
                self.daemon(number, f"{self.program} only {workload.job}")
            if not workload.uses(RESPONDER):
                self.daemon(number, RESPONDER)
            if number == ACTIVE:
                poll(self.is_deployed)
        time.sleep(max(1, settled_at - time.monotonic()))

    def is_deployed(self) -> bool:
        network = Path(f"/proc/{self.members[ACTIVE].process.pid}/net")
        return (f":{responder.PORT:04X} " in (network / "udp").read_text()
                and (self.probed != SHARED or SHARED in (network / "fib_trie").read_text()))

    def restore_roles(self) -> None:
        goose = ACTIVE if self.workload.node else BYSTANDER
        if not self.succeeds(goose, "status --quiet"):
            poll(lambda: self.succeeds(goose, f"handover --quiet {address_of(goose)}:4001")
                 or self.succeeds(goose, "status --quiet"))
            time.sleep(self.workload.timeout_s)
