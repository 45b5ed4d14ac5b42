"""Checks that services and cron jobs ride out the hiccups of virtual machines.

usage: bad_night.py DIRECTORY-OF-THE-PACKAGE [--minutes N] [--seed N] [--faults NAME,...]
Needs loop devices, cgroup v2 and what machines.py needs.

Three machines run nginx with a virtual IP, a command and two cron jobs. They suffer pauses, packet
loss and frozen disks, one disturbance at a time, and are then backed up. No service restarts or
moves, no connection is reset, the plain job runs once a minute, and nothing overlaps. Finally, the
active machine loses power, and its services must move within the documented time.

Unlike that of a virtual machine (see vm_test.py), a machine's clock keeps running during a pause.
"""

import collections
import contextlib
import http.client
import itertools
import pathlib
import subprocess
import time
from collections.abc import Iterator

from tests.packaging import machines, observers
from tests.support import driver, harness, namespaces, pages, processes, skips, status_client
from tests.support.observer import Observer

VIP = "10.0.0.7"
SERVICES = {"web": "nginx", "mail": "mailer"}  # The names of their processes.
HICCUP_S = 3  # The longest pause or loss of packets.
# docs/failover.md gives a failover this many election timeouts, plus the service's time to start.
DUCK_FAILOVER, GOOSE_FAILOVER = 2, 2.2
START_S = {"web": 1, "mail": 0.5}  # On a busy host.
# Jobs start and finish on this grid. Disturbances aim at it, because nodes then write to disk.
GRID_S, CRON_DELAY_S = 10, 1.5
PLAIN_S, BESIDE_S = 4 * GRID_S, GRID_S
# The lock reveals even an overlap that is too short for the Scanner. /shared is never frozen.
JOB = """#!/bin/bash
note() { echo "${0##*/} $minute $1 $HOSTNAME" >>/shared/jobs; }
minute=$((EPOCHSECONDS / 60))
exec 9>/shared/${0##*/}.lock
flock --nonblock 9 || note overlapped
note started
sleep $1 && note finished
"""
SETUP = f"""
systemctl disable --now postgresql haproxy
echo 'keepalive_requests 10000000; keepalive_time 7d; keepalive_timeout 7d;' \\
  >/etc/nginx/conf.d/keepalive.conf
cd /usr/local/bin
printf '#!/bin/sh\\nsleep infinity\\n' >mailer
tee plain >beside <<'END'
{JOB}END
chmod +x mailer plain beside
"""
ONLY = "* * * * * >>/shared/cron-mail 2>&1 duckduckgoose only --every 1m"
CRONTAB = f"""crontab - <<END
{ONLY} --job plain -- /usr/local/bin/plain {PLAIN_S}
{ONLY} --job beside --name web -- /usr/local/bin/beside {BESIDE_S}
END"""


class Guest(machines.Machine):
    """A machine whose root is its own ext4 file system, because an overlay cannot be frozen."""

    def make_disk(self, root: pathlib.Path) -> pathlib.Path:
        disk = machines.DISKS / self.name / "disk"
        namespaces.do(f"mount --mkdir -t tmpfs none {disk.parent}")
        subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", root, f"{disk}.img", "2G"],
                       check=True, stdout=subprocess.DEVNULL)
        namespaces.do(f"mount --mkdir -o loop {disk}.img {disk}")
        return disk

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        # fsfreeze accepts any directory, and would freeze whichever file system contains it.
        device = processes.output_of("findmnt", "-no", "SOURCE", "--mountpoint", self.disk).split()
        loop = processes.output_of("losetup", "-nO", "NAME", "-j", f"{self.disk}.img").split()
        assert device and device == loop, f"expected our device {loop} at {self.disk}, not {device}"
        try:
            namespaces.do(f"fsfreeze --freeze {self.disk}")
            writer = subprocess.Popen(["touch", f"{self.proc()}/../var/lib"])
            yield
            assert writer.poll() is None, f"expected a write to {self.name}'s frozen disk to block"
        finally:
            namespaces.do(f"fsfreeze --unfreeze {self.disk}")
        writer.wait(harness.LIMIT)

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Also partitions the machine, because the kernel would keep answering for it."""
        control, = (file for it in self.groups for file in it.glob("cgroup.freeze"))
        with machines.partitioned(self):
            try:
                control.write_text("1")
                yield
            finally:
                control.write_text("0")


class Client(Observer):
    """Sends requests over one connection to the virtual IP. Losing it is a violation."""

    interval_s = 0.1

    def __init__(self, timeout_s: float = harness.LIMIT) -> None:
        super().__init__()
        self.connection = http.client.HTTPConnection(VIP, timeout=timeout_s)
        self.losses: list[str] = []
        self.longest_wait_s = 0.0

    def look(self) -> bool:
        began, was_connected = time.monotonic(), bool(self.connection.sock)
        try:
            self.connection.request("GET", "/")
            response = self.connection.getresponse()
            response.read()
        except (OSError, http.client.HTTPException) as error:
            if was_connected:
                self.losses.append(f"a connection was lost at {time.strftime('%T')}: {error!r}")
            self.connection.close()
            return False
        assert not response.will_close, "expected nginx to keep the connection open"
        self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - began)
        return response.status == 200

    def violations(self) -> list[str]:
        return list(self.losses)


class BadNight(machines.Rounds):
    programs = "nginx", "postgresql"  # Reuses the cached Debian root of unit_rounds.py.
    fault_names = "pause", "cut", "outage", "freeze"
    backups = "backup_active", "backup_active_goose", "backup_spare", "backup_spare_goose"
    columns = {"longest": driver.longest, "client waited": driver.longest, "elections": sum,
               "wrong": sum}

    def make_machine(self, name: str, root: pathlib.Path) -> Guest:
        return Guest(name, self.shared, root, ())

    def follow(self, page: str) -> None:
        """Adds the line that docs/install.md advises for virtual machines."""
        line = "DUCK_EXPECT=3\n"
        super().follow(page.replace(line, f"{line}DUCK_PROMISE={self.options.promise_s}s\n"))

    def setUp(self) -> None:
        super().setUp()
        # This port keeps the client's carrier up during an outage.
        namespaces.do("ip link add idle up master net0 type veth peer name idle-end")
        namespaces.do("ip link set idle-end up")
        self.assertEqual(self.goose()["promise_ms"], 1000 * self.options.promise_s)
        self.on_each(SETUP)
        self.follow(pages.section("services.md", "Set up a service"))
        self.scanner = self.observe(observers.Scanner(
            self.machines.values(), {"plain": "plain", "beside": "beside"} | SERVICES))
        self.scanner.interval_s = 0.1
        self.client, self.idle_client = self.observe(Client()), Client()
        self.turns = {it: itertools.cycle(self.machines.values()) for it in self.fault_names}

    def goose(self) -> dict:
        def agreed() -> dict | None:
            statuses = [status_client.get(f"{ip}:4001") for ip in machines.IPS.values()]
            return status_client.are_connected(statuses) and status_client.agreed_goose(statuses)
        return self.until("all nodes follow one goose and see 3 connected voters", agreed)

    def make_goose(self, machine: Guest) -> None:
        script = f"duckduckgoose status --quiet || duckduckgoose handover --to {machine.name}"
        self.until(f"machine {machine.name} is the goose", lambda: machine.call(script)[0] == 0)
        time.sleep(3 * self.options.promise_s)  # An election is a disturbance too.

    def active(self, service: str) -> Guest:
        return self.until(f"{service} is running", lambda: self.scanner.places(service))[0]

    def spare(self) -> Guest:
        return next(it for it in self.machines.values() if it not in map(self.active, SERVICES))

    def instances(self) -> dict[str, list[str]]:
        return {name: sorted(f"{it.machine.name}:{it.pid}" for it in self.scanner.processes(name))
                for name in SERVICES}

    def is_settled(self) -> bool:
        return all(self.instances().values()) and bool(self.goose())

    def begin(self) -> None:
        self.on_each(CRONTAB)
        self.first_minute = int(time.time() // 60) + 1
        self.assertTrue(self.idle_client.look())
        self.expected = self.instances()

    def schedule(self) -> Iterator[str]:
        end = time.monotonic() + 60 * self.options.minutes
        yield from itertools.takewhile(lambda _: time.monotonic() < end, self.session.deck)
        yield from self.backups

    @contextlib.contextmanager
    def backed_up(self, victim: Guest) -> Iterator[None]:
        with victim.frozen():
            time.sleep(self.options.agent_s)
            with victim.paused():
                yield
            time.sleep(self.options.agent_s)

    def inject(self, fault: str) -> str:
        seconds = self.options.freeze_s if fault == "freeze" else HICCUP_S
        if fault in self.backups:
            pair = self.active("web"), self.spare()
            victim, other = pair if "active" in fault else reversed(pair)
            self.make_goose(victim if "goose" in fault else other)
            disturbance = self.backed_up(victim)
        else:
            victim = next(self.turns[fault])
            seconds *= self.chance.choice([1, self.chance.uniform(0.1, 1)])
            disturbance = {"pause": victim.paused(), "freeze": victim.frozen(),
                           "cut": machines.partitioned(victim),
                           "outage": machines.partitioned(*self.machines.values())}[fault]
        self.old_goose, self.client.longest_wait_s = self.goose(), 0
        roles = [f"goose {self.old_goose['goose']['address']}",
                 *(f"{it} on {self.active(it).name}" for it in SERVICES)]
        time.sleep((CRON_DELAY_S - self.chance.uniform(0, seconds) - time.time()) % GRID_S)
        began, clock = time.monotonic(), time.strftime("%T")
        with disturbance:
            time.sleep(seconds)
        self.lasted_s = time.monotonic() - began
        # Wait until every lease from before the disturbance has expired.
        time.sleep(max(self.options.promise_s, 2 * self.options.promise_s - self.lasted_s))
        return (f"on {'all' if fault == 'outage' else victim.name} at {clock} "
                f"for {self.lasted_s:.2f} s ({', '.join(roles)})")

    def interruptions(self) -> list[str]:
        before, self.expected = self.expected, self.instances()
        return [f"{name} restarted or moved: from {before[name]} to {now}"
                for name, now in self.expected.items() if now != before[name]]

    def check(self, fault: str) -> list[str]:
        problems = self.interruptions() + self.violations()
        self.record(fault, self.lasted_s, self.client.longest_wait_s,
                    self.goose()["term"] != self.old_goose["term"], len(problems))
        return problems

    def job_notes(self) -> list[list[str]]:
        return [it.split() for it in (self.shared / "jobs").read_text().splitlines()]

    def job_problems(self) -> Iterator[str]:
        """Waits for the end of this minute, and checks the runs of every minute."""
        minutes = range(self.first_minute, int(time.time() // 60) + 1)
        time.sleep(-time.time() % 60)
        runs = collections.defaultdict(list)
        for job, minute, event, _ in self.job_notes():
            runs[job, int(minute)].append(event)
        self.totals.update(periods=len(minutes))
        for job, number in itertools.product(("plain", "beside"), minutes):
            events = runs[job, number]
            self.totals.update(f"{job} jobs {it}" for it in events)
            # The job beside a service can be repeated, and gives up after three attempts.
            is_excused = job == "beside" and ("finished" in events or len(events) == 3)
            if events != ["started", "finished"] and not is_excused:
                yield f"expected one full run of {job} at {time.ctime(60 * number)}: {events}"
        print((self.shared / "cron-mail").read_text(), end="")

    def power_cut_problems(self) -> Iterator[str]:
        victim, is_goose = self.active("web"), self.chance.random() < 0.5
        if self.active("mail") is not victim:
            victim.run(f"duckduckgoose handover --name mail --to {victim.name}")
        self.make_goose(victim if is_goose else self.spare())
        self.assertEqual([self.scanner.places(it) for it in SERVICES], [[victim]] * len(SERVICES))
        self.client.stop()
        probes = {"web": Client(timeout_s=0.05).look, "mail": lambda: self.scanner.places("mail")}
        back: dict[str, float] = {}

        def are_back() -> bool:
            back.update({name: time.monotonic() - began for name, probe in probes.items()
                         if name not in back and probe()})
            return len(back) == len(probes)
        # Without the partition, the dying processes would close their connections.
        with machines.partitioned(victim):
            began = time.monotonic()
            victim.cut_power()
            self.until("web responds and mail runs after the power cut", are_back, lambda: back)
        wait_s = (GOOSE_FAILOVER if is_goose else DUCK_FAILOVER) * self.options.promise_s
        for name, seconds in back.items():
            print(f"{name} was back {seconds:.2f} s after "
                  f"{'the goose' if is_goose else 'a duck'} lost power")
            if seconds > (limit_s := wait_s + START_S[name]):
                yield f"expected {name} to move within {limit_s:.1f} s, but it took {seconds:.2f} s"

    def finish(self) -> None:
        self._report("jobs", list(self.job_problems()))
        self.assertTrue(self.idle_client.look() or self.idle_client.losses)
        self._report("in the morning", self.idle_client.losses + self.interruptions())
        self._report("power cut", list(self.power_cut_problems()))
        self.scanner.verify()
        self.assertEqual([it for it in self.job_notes() if "overlapped" in it], [])
        self.totals.update(scans=self.scanner.looks, requests=self.client.looks)


if __name__ == "__main__":
    parser = driver.parser(__doc__, choose_faults=True)
    parser.add_argument("--minutes", type=float, default=30, help="time before the backups")
    parser.add_argument("--promise-s", type=int, default=3, help="election timeout")
    parser.add_argument("--freeze-s", type=float, default=10, help="longest freeze of a disk")
    parser.add_argument("--agent-s", type=float, default=0.5,
                        help="time for which a backup freezes the disk before and after its pause")
    options = parser.parse_args()
    if not pathlib.Path("/dev/loop-control").exists():
        skips.skip_all("needs loop devices")
    machines.prepare(BadNight)
    driver.main("bad night", BadNight, options)
