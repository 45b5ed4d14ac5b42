"""Stalls the disk of a virtual machine with swap, and pauses that machine, while it runs services.

usage: vm_test.py DIRECTORY-OF-THE-PACKAGE; needs x86-64, qemu and what machines.py needs

Machine a is the virtual machine. The results depend only on the packets that the services send.
"""

import contextlib
import platform
import shutil
import time

from tests.machine_faults import virtual_machine
from tests.packaging import machines, observers
from tests.support import debian, harness, namespaces, skips

SERVICES = "mail", "web"
VIPS = "10.0.0.7", "fd00::7"  # They belong to mail.
MAIL_PORT = 9001
INTERVAL_S = 0.1
# Reports to the observer and answers clients. Only SIGKILL stops it, and it needs no disk.
WORKER = f"""#!/usr/bin/python3 -S
import ctypes, select, signal, socket, sys
signal.signal(signal.SIGTERM, signal.SIG_IGN)
link = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
link.bind(("::", int(sys.argv[2])))
ctypes.CDLL(None).mlockall(1)
def send(label, to):
    try:
        link.sendto(label + b" " + socket.gethostname().encode(), to)
    except OSError:
        pass
while True:
    send(sys.argv[1].encode(), ("::ffff:10.0.0.254", {observers.RECORDER_PORT}))
    if select.select([link], [], [], {INTERVAL_S})[0]:
        send(*link.recvfrom(100))
"""
SETUP = f"""
cat >/usr/local/bin/worker <<'END'
{WORKER}END
chmod +x /usr/local/bin/worker
printf '[Service]\\nExecStart=/usr/local/bin/worker web 0\\nTimeoutStopSec=1\\n' \\
  >/etc/systemd/system/web.service
cd /etc/duckduckgoose/names.d
echo UNIT=web >web
printf '%s\\n' 'CMD=/usr/local/bin/worker mail {MAIL_PORT}' DUCK_STOP_TIMEOUT=2s \\
  DUCK_VIP={",".join(f"{it}@eth0" for it in VIPS)} >mail
printf '%s\\n' DUCK_JOIN=a:4001,b:4001,c:4001 DUCK_EXPECT=3 DUCK_PROMISE={harness.PROMISE} \\
  >/etc/default/duckduckgoose
systemctl daemon-reload
systemctl start duckduckgoose duckduckgoose@mail duckduckgoose@web
"""
OUR_PROCESSES = "$(pgrep 'duckduckgoose|ddg-node|ddg-runner')"


class Client(observers.Recorder):
    """Also sends requests to the virtual IPs, and records the responses as their heartbeats."""

    def tasks(self):
        return [self.look, self.ask]

    def ask(self):
        for vip in VIPS:
            with contextlib.suppress(OSError):
                self.socket.sendto(vip.encode(),
                                   (vip if ":" in vip else f"::ffff:{vip}", MAIL_PORT))
        time.sleep(INTERVAL_S)


class OnVirtualMachine(machines.MachinesTest):
    def make_machine(self, name, root):
        if name != "a":
            return super().make_machine(name, root)
        return virtual_machine.VirtualMachine(
            name, self.shared, debian.root_with(*virtual_machine.PROGRAMS), ())

    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.machines.values()
        self.observer = self.enterContext(Client())
        self.on_each("dpkg --install *.deb")
        secret = self.b.run("duckduckgoose secret /tmp/secret &>/dev/null; cat /tmp/secret")
        for number, machine in enumerate(self.machines.values(), 1):
            machine.run(f"umask 077; printf %s '{secret}' >/etc/duckduckgoose/secret; "
                        f"ip address add fd00::{number}/64 dev eth0 nodad")
        self.on_each(SETUP)

    def test_services_survive_the_faults_of_a_virtual_machine(self):
        for scenario in self.priorities, self.short_pause, self.long_pause, self.stalled_swap:
            self.move_services_to_a()
            with self.subTest(scenario.__name__):
                scenario()

    def move_services_to_a(self):
        for name, options in ("b", ""), *(("a", f"--name {it}") for it in SERVICES):
            script = (f"duckduckgoose status --quiet {options} || "
                      f"duckduckgoose handover {options} --to {name}")
            harness.until(f"`{script}` succeeds",
                          lambda it=name, text=script: self.machines[it].call(text)[0] == 0,
                          virtual_machine.LIMIT)
        self.until_all_on("a")

    def until_all_on(self, names):
        since = time.time()
        for label in SERVICES + VIPS:
            self.observer.until_heard(label, names, since)

    def watch(self, seconds):
        """Waits until the services have worked on the other machines for this much longer."""
        end = time.time() + seconds
        for service in SERVICES:
            self.observer.until_heard(service, "bc", end)

    def priorities(self):
        """Only a real machine is sure to permit a negative OOM score.

        A process sets the two values one at a time, so `ps` can catch a new one in between.
        """
        for pids, expected in (OUR_PROCESSES, "-20 -900"), ("$(pgrep --exact worker)", "0 0"):
            script = f"ps -o nice=,oomadj= {pids} | sort -u | xargs"
            harness.until(f"all processes in {pids} have the nice value and OOM score {expected!r}",
                          lambda it=script, text=expected: self.a.run(it).strip() == text,
                          show=lambda it=pids: self.a.run(f"ps -o nice,oomadj,etime,args {it}"))

    def short_pause(self):
        modules = self.a.run("ls /sys/module")
        with self.a.paused():
            self.until_all_on("bc")
            resumed = time.time()
        self.watch(3 * harness.PROMISE_S)
        for service in SERVICES:
            overlap = max(self.observer.times(service, "a", resumed), default=resumed) - resumed
            print(f"{service} ran twice for {overlap:.2f} s after the pause")
            self.assertLess(overlap, harness.PROMISE_S,
                            f"expected {service} to stop on the resumed VM in one election timeout")
        self.assertEqual(self.a.run("ls /sys/module"), modules, "expected no kernel module to load")

    def long_pause(self):
        with self.a.paused():
            # The client asks who has the addresses, and the machine will answer when it resumes.
            namespaces.do("ip neighbour flush dev net0")
            self.until_all_on("bc")
            self.watch(12)  # By now, the new machine has sent its first series of announcements.
            resumed = time.time()
        self.watch(15)
        for vip in VIPS:
            times = [resumed, *self.observer.times(vip, "bc", resumed), time.time()]
            back = max((to for at, to in zip(times, times[1:]) if to - at > 1), default=resumed)
            print(f"the client of {vip} was back {back - resumed:.2f} s after the pause")
            self.assertLess(back - resumed, 5, f"expected {vip} to respond within 5 s of resuming")

    def stalled_swap(self):
        # memory.reclaim fails if it frees less than requested. cron is sure to use some swap.
        self.a.run("""fallocate --length 256M /swap; chmod 600 /swap; mkswap /swap; swapon /swap
            cd /sys/fs/cgroup/system.slice
            for it in cron.service *duckduckgoose*{,}; do echo 1G >$it/memory.reclaim || true; done
            [ $(swapon --show=USED --bytes --noheadings) -gt 0 ]""")
        _, swapped = self.a.call(f"grep -hs VmSwap $(printf '/proc/%s/status ' {OUR_PROCESSES})")
        self.move_services_to_a()
        with self.a.stalled_disk():
            began = time.time()
            for service in SERVICES:
                self.observer.until_heard(service, "a", began)
            for machine in self.b, self.c:
                machine.run(f"ip route add blackhole {machines.IPS['a']}")
            self.until_all_on("bc")
            self.watch(harness.PROMISE_S)
        for service in SERVICES:
            taken_over = self.observer.until_heard(service, "bc", began)
            self.assertLess(self.observer.times(service, "a", began)[-1], taken_over,
                            f"expected {service} to stop on machine a before the takeover")
        self.assertEqual(set(swapped.split()), {"VmSwap:", "0", "kB"})


if __name__ == "__main__":
    if platform.machine() != "x86_64" or not shutil.which(virtual_machine.QEMU):
        skips.skip_all(f"needs x86-64 and {virtual_machine.QEMU}")
    skips.need_namespaces()
    debian.root_with(*virtual_machine.PROGRAMS)
    machines.main()
