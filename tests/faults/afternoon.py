"""Checks that the worker runs whenever an eligible host can reach a quorum.

usage: afternoon.py PROGRAM WORKER [--events N] [--seed N] [--logs FOLDER]; needs root

This simulates an operator's afternoon. Hosts a, b and c can run the worker and share a virtual IP.
Hosts d and e, and 25 more, run no workload. Hosts lose power or are partitioned, singly or as half
of the network, and nodes freeze. The operator patches the hosts one at a time, hands over and
removes nodes. These events can overlap.

The checker tracks which hosts are up and can reach each other, and asks the nodes only which of
them are voters. The exit code is 1 if the worker or the virtual IP was on two hosts at the same
time, or if the worker did not run when it could have.
"""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time

from tests.faults import commands, hosts
from tests.support import driver, faults, harness, namespaces, processes, vip_probe

WORK, WATCH, MORE = "abc", "de", 25
ADDRESS = "10.0.0.100"
PROMISE_S, REPLACE_AFTER_S = 1, 3
# The allowed downtime after the last event: the promise, a random election delay, and a margin for
# a busy machine.
SOON_S = 1.25 * PROMISE_S + 2
# The extra time allowed if the host must first replace a dead voter.
VOTE_S = REPLACE_AFTER_S + 2 * PROMISE_S
BEAT_S = 0.3     # The worker logs a heartbeat every 2 ms. After this long without one, it is down.
PAUSE_S = 0.05   # The polling interval.
DEPTH_MAX = 3    # The maximum number of overlapping events.
RESTART_S = 1    # The delay before a node that exited is restarted, as in the packaged unit.


class FleetHost(hosts.SecureHost):
    def __init__(self, folder, number, name, words, **variables):
        super().__init__(folder, number, name, words)
        self.name, self.variables = name, variables
        self.is_on = self.is_frozen = self.is_away = False
        self.is_barred = False  # The operator has cordoned this host or is removing it.
        self.is_in_use = False  # An event in progress is using this host.
        self.ended_at = None

    def begin(self):
        self.is_on, self.ended_at = True, None
        self.start()

    def type(self, *words):
        """Starts a command on this machine."""
        env = harness.environment(DUCK_SECRET_FILE=self.secret, DUCK_DATA=self.data)
        return subprocess.Popen([*self.wrapper, harness.PROGRAM, *words], env=env, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def has_set(self, setting, value):
        """Runs `duckduckgoose set`. Returns False if the command must be retried."""
        command = self.type("set", setting, value)
        words = command.communicate()[0]
        assert command.returncode in (0, harness.TRY_AGAIN), words
        return command.returncode == 0

    def lose_power(self):
        self.is_on = False
        namespaces.do(f"ip link set {self.link} down")
        pids = subprocess.run(["ip", "netns", "pids", self.link], capture_output=True, check=True)
        # Kill the node (the higher PID) before its keeper, whose death would wake the node.
        mine = sorted(map(int, pids.stdout.split()), reverse=True)
        processes.kill_at_once(mine)
        self.process.wait()
        # A real power cut removes the virtual IP, which here would linger until it expired.
        namespaces.attempt(f"ip -n {self.link} address del {ADDRESS}/32 dev net0")


class Checker:
    """Tracks the true state of the machines, and checks that the worker is running."""

    def __init__(self, folder, machines, run):
        self.machines, self.commands = machines, run
        self.diary = pathlib.Path(folder, "diary").open("w", encoding="utf-8", buffering=1)
        self.begun_at = self.looked_at = self.event_at = self.beat_at = self.now()
        self.longest_s = self.silent_s = self.restarts = 0

    @staticmethod
    def now():
        return time.clock_gettime(time.CLOCK_BOOTTIME)

    def lasted_s(self):
        return self.looked_at - self.begun_at

    def note(self, text):
        self.diary.write(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}\n")

    def event(self, text):
        self.event_at = self.now()
        self.note(text)

    def is_silent(self):
        return self.now() > self.beat_at + BEAT_S

    def look(self):
        """Checks the worker's heartbeats, and restarts nodes that have exited on their own."""
        now = self.looked_at = self.now()
        for it in self.machines:
            if it.is_on and not it.runs():
                it.ended_at = it.ended_at or now
                if now > it.ended_at + RESTART_S:
                    self.restarts += 1
                    self.event(f"{it.name} had ended by itself ({it.process.returncode})")
                    it.begin()
        self.commands.assert_no_violations()
        beat_at = max((it.at for it in self.commands.kept), default=0) / 1e9
        if beat_at > self.beat_at + BEAT_S:
            silent_s = beat_at - self.beat_at
            self.note(f"the worker runs again after {silent_s:.2f} s")
            self.silent_s += silent_s
            self.longest_s = max(self.longest_s, silent_s)
        self.beat_at = max(self.beat_at, beat_at)
        late_s = now - max(self.beat_at, self.event_at) - SOON_S
        if late_s > 0:
            able = [name for name, has_vote in self.able() if has_vote or late_s > VOTE_S]
            assert not able, (f"expected the worker to run, because {able} can reach a quorum, "
                              f"but it has been down for {now - self.beat_at:.1f} s")

    def able(self):
        """Returns (name, is a voter) for each host that can run the worker and reach a quorum."""
        running = [it for it in self.machines if it.is_on and it.runs() and not it.is_frozen]
        told = [it.type("status", "--json").communicate()[0] for it in running if it.name in WORK]
        known = [json.loads(it) for it in told if '"config"' in it]
        if not known:
            return []
        newest = max(known, key=lambda it: (it["config"]["term"], it["config"]["version"]))
        voters = {it["address"].split(":")[0] for it in newest["members"] if it["voter"]}
        voting = [it for it in running if voters & {it.name, it.ip}]
        return [(it.name, it in voting) for it in running
                if it.name in WORK and not it.is_barred
                and 2 * sum(other.is_away == it.is_away for other in voting) > len(voters)]


class Events:
    """Each public method except play() is an event. Other events can start while it runs."""

    def __init__(self, checker, chance):
        self._checker, self._chance = checker, chance
        self._machines = checker.machines
        self._five = self._machines[:len(WORK + WATCH)]
        self._depth = 0
        self._refused = []  # Commands to retry once the cluster has recovered.
        self.count = 0

    def _play(self, event):
        self.count += 1
        self._depth += 1
        getattr(self, event)()
        self._depth -= 1

    def play(self, event):
        self._play(event)
        while self._refused:
            self._do(self._refused.pop(0))
            self._wait(PROMISE_S)
        while self._checker.is_silent():
            self._wait(PAUSE_S)
        self._wait(self._chance.random() * PROMISE_S)

    def _wait(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self._checker.look()
            time.sleep(PAUSE_S)

    def _meanwhile(self):
        if self._depth < DEPTH_MAX and self._chance.random() < 0.4:
            self._play(self._chance.choice(EVENTS))
        self._wait(self._chance.random() * self._chance.choice((PROMISE_S, 3 * REPLACE_AFTER_S)))

    def _type(self, host, *words):
        typed = host.type(*words)
        while typed.poll() is None:
            self._wait(PAUSE_S)
        said = typed.stdout.read().strip()
        self._checker.event(f"{host.name}$ {' '.join(words)}\n{said}\n[{typed.returncode}]")
        return typed.returncode

    def _do(self, what):
        if not what():
            self._refused.append(what)

    @contextlib.contextmanager
    def _using(self, hosts):
        """Reserves these hosts, so that no other event uses them meanwhile."""
        for it in hosts:
            it.is_in_use = True
        yield hosts
        for it in hosts:
            it.is_in_use = False

    def _free(self):
        return [it for it in self._machines if not it.is_in_use]

    def _one(self):
        """Reserves a free host, usually one of the five main hosts (a to e)."""
        five = [it for it in self._five if not it.is_in_use]
        few = five if five and self._chance.random() < 0.9 else self._free()
        return self._using([self._chance.choice(few)])

    def _stop(self, host):
        host.is_on = False
        host.signal(signal.SIGTERM)
        while host.runs():
            self._wait(PAUSE_S)
        self._checker.event(f"{host.name} has stopped")

    def _start(self, host):
        host.begin()
        self._checker.event(f"{host.name} starts")

    def _part(self, hosts):
        names = " ".join(it.name for it in hosts)
        for it in hosts:
            namespaces.do(f"ip link set {it.link} master away")
            it.is_away = True
        self._checker.event(f"cut off: {names}")
        self._meanwhile()
        for it in hosts:
            namespaces.do(f"ip link set {it.link} master net0")
            it.is_away = False
        self._checker.event(f"connected again: {names}")

    def power_lost(self):
        with self._one() as (host,):
            host.lose_power()
            self._checker.event(f"{host.name} has no power")
            self._meanwhile()
            namespaces.do(f"ip link set {host.link} up")
            self._start(host)

    def host_cut_off(self):
        with self._one() as hosts_:
            self._part(hosts_)

    def halves(self):
        free = self._free()
        with self._using(self._chance.sample(free, len(free) // 2)) as half:
            self._part(half)

    def node_frozen(self):
        with self._one() as (host,):
            while not (node := host.pid()):
                self._wait(PAUSE_S)
            host.is_frozen = True
            os.kill(node, signal.SIGSTOP)
            self._checker.event(f"{host.name} is frozen")
            self._meanwhile()
            with contextlib.suppress(ProcessLookupError):
                os.kill(node, signal.SIGCONT)
            host.is_frozen = False
            self._checker.event(f"{host.name} is not frozen any more")

    def handed_over(self):
        with self._one() as (host,):
            self._type(host, "handover", *self._chance.choice(([], [self._chance.choice(WORK)])))

    def patched(self):
        """Cordons, restarts and uncordons hosts a to e, one at a time."""
        for host in self._five:
            if host.is_in_use:
                continue
            with self._using([host]):
                host.is_barred = True
                self._type(host, "cordon")
                self._stop(host)
                self._meanwhile()
                self._start(host)
                self._type(host, "wait")
                self._do(lambda it=host: self._uncordon(it))

    def _uncordon(self, host):
        host.is_barred = self._type(host, "uncordon") != 0
        return not host.is_barred

    def removed(self):
        with self._one() as (gone,):
            gone.is_barred = True
            self._do(lambda: self._remove(gone))

    def _remove(self, gone):
        with self._one() as (host,):
            code = self._type(host, "remove", gone.name, "--confirm", "default")
        if code == harness.TRY_AGAIN:
            return False
        self._stop(gone)
        self._type(gone, "reset")
        self._start(gone)
        gone.is_barred = False
        return True


EVENTS = [it for it in faults.names(Events) if it != "play"]


def machines_in(folder, words):
    """Creates all machines. `words` is the worker's command line."""
    names = [*WORK, *WATCH, *(f"w{i}" for i in range(1, MORE + 1))]
    common = {"DUCK_JOIN": ",".join(f"{it}:{namespaces.PORT}" for it in WORK),
              "DUCK_PROMISE": f"{PROMISE_S}s"}
    able = {"DUCK_EXPECT": len(WORK), "DUCK_VIP": f"{ADDRESS}@net0",
            "DUCK_ON_GOOSE": f"ip address show dev net0 | grep -q {ADDRESS}"}
    machines = [
        FleetHost(folder, i, name, ["run", "--", *words], **common, **able) if name in WORK else
        FleetHost(folder, i, name, [], **common, DUCK_OBSERVER="no" if i % 3 else "yes")
        for i, name in enumerate(names, 1)]
    book = "127.0.0.1 localhost\n" + "".join(f"{it.ip} {it.name}\n" for it in machines)
    for it in machines:
        it.hosts.write_text(book)
    return machines


class Afternoon(driver.Rounds):
    fault_names = EVENTS

    def setUp(self):
        super().setUp()
        run = self.observe(commands.Commands(self.folder, self.options.worker))
        machines = machines_in(self.folder, run.words)
        first = machines[0]
        harness.call("secret", first.secret)
        for it in machines[:len(WORK)]:
            it.begin()
        self.until("`wait` succeeds on host a", lambda: first.type("wait", "--quiet").wait() == 0)
        for it in machines[len(WORK):]:
            it.begin()
        for setting in "replace-after", "shrink-after":
            self.until(f"`set {setting}` succeeds",
                       lambda: first.has_set(setting, f"{REPLACE_AFTER_S}s"))
        self.until("the worker has started", run.look)
        self.observe(vip_probe.Probe([ADDRESS]))
        self.checker = Checker(self.folder, machines, run)
        self.events = Events(self.checker, self.chance)

    def is_settled(self):
        self.checker.look()
        return not self.checker.is_silent()

    def schedule(self):
        while self.events.count < self.options.events:
            yield self.chance.choice(EVENTS)

    def inject(self, fault):
        self.events.play(fault)

    def finish(self):
        checker = self.checker
        print(f"the worker ran for {1 - checker.silent_s / checker.lasted_s():.1%} of "
              f"{checker.lasted_s():.0f} s, and its longest pause was {checker.longest_s:.1f} s")
        self.totals.update({"events": self.events.count, "unprompted exits": checker.restarts})

    def logs(self):
        return pathlib.Path(self.checker.diary.name).read_text()[-8000:]


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker")
    parser.add_argument("--events", type=int, default=150)
    parser.add_argument("--logs", help="an empty directory in which to keep the nodes' logs")
    namespaces.enter(len(WORK + WATCH) + MORE)
    driver.main("afternoon", Afternoon, parser.parse_args())
