"""A test machine with its own kernel, clock, disk and swap. qemu emulates it without KVM."""

import contextlib
import json
import pathlib
import shlex
import shutil
import socket
import subprocess

from tests.packaging import machines
from tests.support import harness, namespaces

PROGRAMS = "linux-image-cloud-amd64", "udev"
QEMU = "qemu-system-x86_64"
LIMIT = 6 * harness.LIMIT  # An emulated machine is many times slower than a container.
# The test runs commands through this port, which only its private network can reach.
SHELL_PORT = 2000
UNITS = {"shell.socket": f"[Socket]\nListenStream={SHELL_PORT}\nAccept=yes\n",
         "shell@.service": "[Service]\nExecStart=-/bin/bash\nStandardInput=socket\n"
                           "WorkingDirectory=/shared/package\n"}


class VirtualMachine(machines.Machine):
    """Has a copy of /shared/package, so it does not see files that the test adds later."""

    def set_up(self):
        super().set_up()
        shutil.copytree(self.shared / "package", self.disk / "shared/package")
        for name, text in UNITS.items():
            (self.disk / "etc/systemd/system" / name).write_text(text)
        namespaces.do(f"systemctl --quiet --root={self.disk} add-wants sockets.target shell.socket")
        namespaces.do(f"mke2fs -q -t ext4 -d {self.disk} {self.disk}.img 2G")

    def start(self):
        for line in (f"link delete {self.link}", f"tuntap add {self.link} mode tap",
                     f"link set {self.link} master net0 up"):
            namespaces.do(f"ip {line}")
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "nice", "-n-15", QEMU, "-accel", "tcg", "-m", "768",
             "-nodefaults", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci",
             "-qmp", f"unix:{self.disk}.qmp,server=on,wait=off",
             "-kernel", self.disk / "vmlinuz", "-initrd", self.disk / "initrd.img",
             "-append", "root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off",
             "-drive", f"id=disk,if=virtio,format=raw,file={self.disk}.img",
             "-netdev", f"tap,id=net,ifname={self.link},script=no,downscript=no",
             "-device", "virtio-net-pci,netdev=net,romfile="],
            stdin=subprocess.DEVNULL, stdout=self.console, stderr=self.console,
            start_new_session=True)
        # If the kernel groups processes by session, only this nice value helps on a busy host.
        with contextlib.suppress(OSError):
            pathlib.Path(f"/proc/{self.process.pid}/autogroup").write_text("-15")

    def first_process(self):
        return self.process.pid if self.process.poll() is None else None

    def until_up(self):
        def responds():
            with contextlib.suppress(OSError):
                return self.is_up()
            return False
        harness.until(f"the virtual machine {self.name} has booted", responds, LIMIT)

    def call(self, text):
        with socket.create_connection((machines.IPS[self.name], SHELL_PORT), LIMIT) as shell:
            shell.sendall(f"bash -euc {shlex.quote(text)} </dev/null 2>&1; "
                          "printf ' %d' $?; exit\n".encode())
            with shell.makefile() as response:
                output, _, code = response.read().rpartition(" ")
        return int(code), output

    def control(self, command, **arguments):
        """Runs a command of the QEMU Machine Protocol, and returns its result."""
        with socket.socket(socket.AF_UNIX) as monitor, monitor.makefile() as lines:
            monitor.settimeout(LIMIT)
            monitor.connect(f"{self.disk}.qmp")
            for name, given in ("qmp_capabilities", {}), (command, arguments):
                monitor.sendall(json.dumps({"execute": name, "arguments": given}).encode())
                reply = next(it for it in map(json.loads, lines) if it.keys() & {"return", "error"})
                assert "return" in reply, reply
        return reply["return"]

    @contextlib.contextmanager
    def paused(self):
        """Stops the machine and its clock. Packets for the machine queue up in the meantime."""
        self.control("stop")
        try:
            yield
        finally:
            self.control("cont")

    @contextlib.contextmanager
    def stalled_disk(self):
        """At one byte per second, the first request delays all further requests for minutes."""
        def limit(rate):
            self.control("block_set_io_throttle", device="disk", bps=rate, bps_rd=0, bps_wr=0,
                         iops=0, iops_rd=0, iops_wr=0)

        def is_stalled():
            return self.control("query-blockstats")[0]["stats"]["idle_time_ns"] > 1e9
        self.run("systemd-run --unit=reader sh -c "
                 "'while dd if=/dev/vda of=/dev/null count=1 iflag=direct; do sleep 0.2; done'")
        try:
            limit(1)
            harness.until("the throttled disk has completed no request for 1 s", is_stalled)
            yield
            assert is_stalled(), "expected the disk to remain stalled"
        finally:
            limit(0)
            self.run("systemctl stop reader")
