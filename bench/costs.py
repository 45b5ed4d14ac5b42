"""The costs of processes, as the kernel counts them."""

import re
import time
from pathlib import Path
from statistics import mean

from table import table

IDLE_S = 10.0


def resident_mb(pid):
    text = Path(f"/proc/{pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+)", text)[1]) / 1024


def private_kb(pid):
    text = Path(f"/proc/{pid}/smaps_rollup").read_text()
    return sum(map(int, re.findall(r"^Private_\w+:\s+(\d+)", text, re.MULTILINE)))


def cpu_seconds(pid):
    """The time of all threads, in nanoseconds. The ticks of /proc/PID/stat are too coarse for this.
    """
    return sum(int(Path(task, "schedstat").read_text().split()[0]) / 1e9
               for task in Path(f"/proc/{pid}/task").iterdir())


def wakes(pid):
    """How often the threads have given up their core and were woken again."""
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status, re.MULTILINE)[1])
               for status in (Path(task, "status").read_text()
                              for task in Path(f"/proc/{pid}/task").iterdir()))


class Idle:
    """The costs of the nodes of one cluster, each with its keeper, while nothing happens."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.goose, self.others = cluster.leader()
        self.goose_share, self.duck_share = [], []  # percent of one core
        self.goose_wakes, self.duck_wakes = [], []  # a second
        self.resident, self.private, self.keepers = [], [], []  # MB, kB, kB

    def begin(self):
        self._began, self._before = time.monotonic(), self._used()

    def end(self):
        """Call it IDLE_S seconds after begin()."""
        shares, woken = {}, {}
        elapsed = time.monotonic() - self._began
        for node, (seconds, times) in self._used().items():
            seconds_before, times_before = self._before[node]
            shares[node] = 100 * (seconds - seconds_before) / elapsed
            woken[node] = (times - times_before) / elapsed
        self.goose_share.append(shares[self.goose])
        self.goose_wakes.append(woken[self.goose])
        self.duck_share += [shares[node] for node in self.others]
        self.duck_wakes += [woken[node] for node in self.others]
        nodes = [pid for it in self.cluster.members for pid in it.pids("node")]
        self.resident += map(resident_mb, nodes)
        self.private += map(private_kb, nodes)
        self.keepers += [private_kb(pid) for it in self.cluster.members
                         for pid in it.pids("keeper")]

    def _used(self):
        return {node: (sum(map(cpu_seconds, node.pids("both"))), sum(map(wakes, node.pids("both"))))
                for node in self.cluster.members}


def idle(name, cluster):
    """The rows of one system while nothing happens: one row for each kind of process."""
    leader, _ = cluster.leader()
    time.sleep(1)
    processes = {member: member.processes for member in cluster.members}
    before = {pid: cpu_seconds(pid) for member in processes for pid in member.pids("both")}
    time.sleep(IDLE_S)
    share = {pid: 100 * (cpu_seconds(pid) - before[pid]) / IDLE_S for pid in before}
    kept = "yes" if cluster.leader()[0] is leader else "no"
    for what in processes[leader]:
        def sums(of, what=what):
            return {member: sum(map(of, it[what])) for member, it in processes.items()}
        used = sums(share.get)
        yield [name, what, f"{used.pop(leader):.2f} %", f"{mean(used.values()):.2f} %",
               f"{mean(sums(resident_mb).values()):,.1f} MB",
               f"{mean(sums(private_kb).values()):,.0f} kB", kept]


def idle_table(rows):
    return table(["system", "process", "leader CPU", "follower CPU", "resident memory",
                  "private memory", "leader unchanged"], rows)
