"""Three nodes for run_rounds.py, each in its own network namespace, with a link that can be cut and
a disk that can hang. Needs root.
"""

import pathlib
import subprocess

from tests.faults import runs
from tests.support import faults, harness
from tests.support.namespaces import PORT, do


class Apart(runs.Runner):
    def __init__(self, folder, number, words):
        super().__init__(folder, number, words, PORT)
        self.link, ip = f"duck{number}", f"10.0.0.{number}"
        # Not `ip netns exec`, because that hides the control groups.
        self.wrapper = ("nsenter", f"--net=/run/netns/{self.link}")
        self.address = f"{ip}:{PORT}"
        self.log = pathlib.Path(folder, f"{self.link}.log")
        self.variables = {"DUCK_LISTEN": ip, "DUCK_ADVERTISE": self.address,
                          "DUCK_INSECURE": "yes"}
        self.disk = pathlib.Path(folder, f"disk-{number}")
        self.disk.mkdir()
        image = self.disk.with_suffix(".image")
        do(f"truncate --size 8M {image}")
        do(f"mkfs.ext4 -q {image}")
        do(f"mount -o loop {image} {self.disk}")
        self.data = self.disk / "data"


class ApartFaults(faults.CommandFaults):
    def link_cut(self, victim):
        do(f"ip link set {victim.link} down")
        self._wait(4)
        do(f"ip link set {victim.link} up")

    def disk_hangs(self, victim):
        """Freezes the disk while the node saves a new term. The write is uninterruptible, so even
        SIGKILL cannot kill the node.
        """
        do(f"fsfreeze --freeze {victim.disk}")
        change = subprocess.Popen([harness.PROGRAM, "handover", "--node", victim.address],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self._wait(4)
        do(f"fsfreeze --unfreeze {victim.disk}")
        change.wait()


class ApartRuns(runs.Runs):
    """Three nodes with `duckduckgoose run`, each with its own link and disk."""
    fault_kind, node_kind = ApartFaults, Apart

    def start_first(self, first, promise):
        env = harness.environment(DUCK_DATA=first.data, **first.variables)
        harness.call("init", "--port", first.port, "--promise", promise, env=env)
        first.start()

    @staticmethod
    def give_back(folder):
        for disk in pathlib.Path(folder).glob("disk-?"):
            if disk.is_mount():
                do(f"umount {disk}")
