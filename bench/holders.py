"""Three machines that compete for one service, and run a command while they hold it.

`Names` uses `duckduckgoose run --name`, and `Locks` uses `etcdctl lock`. The command writes a line
to a pipe when it starts, so its start time is known to within a millisecond.
"""

import contextlib
import os
import select
import signal
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType

from cluster import LIMIT_S, Cluster, Member, is_alive, kill, wait_for
from etcd import Etcd
from ddg import PROGRAM, DdgCluster

SCRIPT = """#!/bin/sh
trap 'exit 0' TERM
echo $$ >{}
sleep 100000 &
wait
"""


def children(pid: int) -> list[int]:
    """The children of all threads of the process."""
    found: list[int] = []
    with contextlib.suppress(OSError):
        for thread in Path(f"/proc/{pid}/task").iterdir():
            found += map(int, (thread / "children").read_text().split())
    return found


def descendants(pid: int) -> list[int]:
    found = [pid]
    for it in found:
        found += children(it)
    return found


@dataclass
class Contender:
    """A cluster member, and the client on its machine that competes for the service."""

    member: Member
    client: subprocess.Popen[bytes] | None = None
    words: list[str] = field(default_factory=list)
    env: dict[str, str] = field(default_factory=dict)

    def start(self) -> None:
        self.client = subprocess.Popen(self.words, env=os.environ | self.env,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL, start_new_session=True)

    def client_pid(self) -> int:
        assert self.client is not None
        return self.client.pid


class Holders:
    """Three machines and one service. Faults are injected on the active machine."""

    cluster: type[Cluster] = DdgCluster
    arguments: tuple[str, ...] = ()

    def words(self, member: Member, command: str) -> tuple[list[str], dict[str, str]]:
        """Returns a client's command line and environment variables."""
        raise NotImplementedError

    def clients_process(self, machine: Contender) -> int:
        """Returns the PID of the client process that talks to the cluster."""
        return machine.client_pid()

    def __enter__(self) -> "Holders":
        with contextlib.ExitStack() as undo:
            self.ddg = undo.enter_context(self.cluster(3, *self.arguments))
            pipe = Path(self.ddg.folder, "starts")
            os.mkfifo(pipe)
            self._starts = os.open(pipe, os.O_RDWR | os.O_NONBLOCK)
            undo.callback(os.close, self._starts)
            self._groups: list[int] = []
            undo.callback(self._end_clients)
            script = Path(self.ddg.folder, "command")
            script.write_text(SCRIPT.format(pipe))
            script.chmod(0o700)
            self.machines = []
            for member in self.ddg.members:
                words, env = self.words(member, str(script))
                self.machines.append(Contender(member, None, words, env))
            for machine in self.machines:
                self._start(machine)
            self.command = self.next_start()[1]
            self._undo = undo.pop_all()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self._undo.close()

    def _end_clients(self) -> None:
        for machine in self.machines:
            if machine.client is None:
                continue
            for pid in descendants(machine.client.pid):
                kill(pid)
            machine.client.wait(LIMIT_S)
        # A command outlives an `etcdctl` that is killed, and stays in its process group.
        for group in self._groups:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)

    def _start(self, machine: Contender) -> None:
        machine.start()
        self._groups.append(machine.client_pid())

    def next_start(self) -> tuple[float, int]:
        """Waits for the next command to start. Returns its start time and PID."""
        ready, _, _ = select.select([self._starts], [], [], LIMIT_S)
        now = time.monotonic()
        if not ready:
            raise TimeoutError(f"no command has started within {LIMIT_S:.0f} s")
        return now, int(os.read(self._starts, 100).split()[-1])

    def holder(self) -> Contender:
        return next(it for it in self.machines
                    if it.client and self.command in descendants(it.client.pid))

    def again(self) -> None:
        """Restarts the clients that have exited, as a service manager would."""
        for machine in self.machines:
            if machine.client is None or machine.client.poll() is not None:
                self._start(machine)

    def gap_after(self, pids: list[int], how: signal.Signals = signal.SIGKILL) -> float:
        """Signals all the processes together. Returns the milliseconds until the next command
        starts.
        """
        for pid in pids[1:]:
            kill(pid, signal.SIGSTOP)
        begin = time.monotonic()
        for pid in pids:
            kill(pid, how)
        now, self.command = self.next_start()
        return 1000 * (now - begin)

    def command_ends(self) -> float:
        """Makes the command exit with 0, because a failure would bar its machine for a minute."""
        return self.gap_after([self.command], signal.SIGTERM)

    def client_dies(self) -> float:
        return self.gap_after([self.clients_process(self.holder())])

    def machine_dies(self) -> float:
        """Kills the member, the client and the command. The machine does not come back."""
        holder = self.holder()
        gap = self.gap_after([*holder.member.pids("both"), *descendants(holder.client_pid())])
        self.machines.remove(holder)
        return gap


class Names(Holders):
    """Each client is a runner."""

    arguments = ("--promise", "1s")

    def words(self, member: Member, command: str) -> tuple[list[str], dict[str, str]]:
        run = [str(PROGRAM), "run", "--name", "mail", "--on-exit", "handover", "--", command]
        return run, {"DUCK_PORT": member.name, "DUCK_JOIN": ""}

    def clients_process(self, machine: Contender) -> int:
        return children(machine.client_pid())[0]

    def node_restarts(self) -> bool:
        """Kills the holder's node and restarts it after 100 ms. Returns whether the command
        survived.
        """
        holder = self.holder()
        node = holder.member
        words = Path(f"/proc/{node.process.pid}/cmdline").read_bytes().decode().split("\0")[:-1]
        for pid in node.pids("both"):
            kill(pid)
        node.process.wait(LIMIT_S)
        time.sleep(0.1)
        node.process = subprocess.Popen(words, env=os.environ | {"DUCK_JOIN": ""},
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for(self.ddg.is_whole)
        time.sleep(3)  # Without a renewal, the command would have been stopped by now.
        return is_alive(self.command)


class Locks(Holders):
    """Each client is `etcdctl lock`, with the shortest TTL that etcd accepts."""

    cluster = Etcd

    def words(self, member: Member, command: str) -> tuple[list[str], dict[str, str]]:
        url = f"http://127.0.0.1:{member.port}"  # type: ignore[attr-defined]
        lock = ["etcdctl", "--endpoints", url, "lock", "--ttl", "1", "mail", command]
        return lock, {"ETCDCTL_API": "3"}
