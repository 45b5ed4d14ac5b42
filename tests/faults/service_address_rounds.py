"""Cuts off the active machine of a service with a virtual IP, and checks for split brain.

usage: service_address_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--previous]
       [--addresses N]; needs root

Three hosts each have a node and a runner. In each round the active machine fails, and in half of
the rounds it is also the goose. Most faults come within seconds of another event (PRELUDES). With
--previous, some nodes and some runners run the previous release. The output lists the downtimes.
The exit code is 1 if two commands overlapped, if two hosts answered the same packet, or if no host
took over.
"""

import itertools
import shutil
import statistics
import time

from tests.faults import commands
from tests.faults.cluster import Cluster, Host, three_hosts
from tests.released import building
from tests.support import driver, faults, namespaces, processes, vip_probe

NAME = "web"
PROMISE_MS = 1000
# Killing all processes leaves the virtual IP in the kernel of a host that is still connected.
FAILURES = ("power cut", "partition") * 2 + ("all processes killed",)
PRELUDES = ("idle time", "a handover of the goose", "a voter restart", "the previous fault")
PRELUDE_S = 2  # The longest time from a handover or a restart to the fault.
IDLE_S = 3


class ServiceCluster(Cluster):
    def __init__(self, rounds: driver.Rounds, address_count: int = 2) -> None:
        folder, chance, options = rounds.folder, rounds.chance, rounds.options
        super().__init__(folder, PROMISE_MS)
        self.folder, self.chance = folder, chance
        self.until, self.victims = rounds.until, rounds.victims
        self.commands = commands.Commands(folder, options.worker)
        self.commands.be("ignores_term")  # The command then runs until its lease expires.
        self.addresses = [f"{('10.0.0.', 'fd00::')[it % 2]}{100 + it // 2}"
                          for it in range(address_count)]
        self.runners = three_hosts(folder, PROMISE_MS, "runner", [
            "run", "--name", NAME, "--vip", ",".join(f"{it}@net0" for it in self.addresses),
            "--stop-timeout", "200ms", "--", *self.commands.words])
        if options.earlier:
            for group in self.hosts, self.runners:
                for it in chance.sample(group, chance.choice((1, 2))):
                    it.program = options.earlier
        self.bootstrap()
        for it in self.runners:
            it.start()
        self.probe = vip_probe.Probe(self.addresses)
        self.probe.interval_s *= len(self.addresses) / 2

    def active(self) -> Host | None:
        return self.probe.holder(self.hosts)

    def goose(self) -> Host | None:
        return next((it for it in self.hosts if it.is_goose()), None)

    def place(self, on_goose: bool) -> tuple[Host, Host]:
        """Moves the service once all voters are up. Returns the active host and the goose."""
        def placed() -> tuple[Host, Host] | None:
            time.sleep(0.1)  # Polling faster would keep a core busy.
            active, goose = self.active(), self.goose()
            if not (active and goose and self.is_whole()):
                return None
            if (active is goose) == on_goose:
                return active, goose
            to = self.chance.choice([it for it in self.hosts if (it is goose) == on_goose])
            goose.command("handover", "--name", NAME, "--to", to.address)
            return None
        return self.until("all voters are connected and the service is active only on "
                          + ("the goose" if on_goose else "a duck"), placed)

    def prepare(self, prelude: str, on_goose: bool) -> Host | None:
        """Runs the prelude and returns the victim, or None if the roles have changed meanwhile."""
        if prelude == "a handover of the goose":
            active, goose = self.place(not on_goose and self.chance.random() < 0.5)
            others = [it for it in self.hosts if it not in (active, goose)]
            to = active if on_goose else self.chance.choice(others)
            if goose.command("handover", "--to", to.address)[0] != 0:
                return None
            time.sleep(self.chance.uniform(0, PRELUDE_S))
        elif prelude == "a voter restart":
            _, goose = self.place(on_goose)
            voter = self.chance.choice([it for it in self.hosts if it is not goose])
            voter.kill()
            voter.start()
            time.sleep(self.chance.uniform(0, PRELUDE_S))
        else:
            self.place(on_goose)
            time.sleep(self.chance.random() + (IDLE_S if prelude == "idle time" else 0))
        active = self.active()
        return active if active and active.is_goose() == on_goose else None

    def fail(self, victim: Host, fault: str) -> float:
        """Returns the seconds until another host has the virtual IPs, and reconnects `victim`."""
        self.victims.update(it for it in self.hosts + self.runners if it.number == victim.number)
        pids = list(processes.inside("net", f"/run/netns/{victim.link}"))
        token = self.commands.owners()[-1][0]
        if fault != "all processes killed":
            change = "master away" if fault == "partition" else "down"
            namespaces.do(f"ip link set {victim.link} {change}")
        begin = time.monotonic()
        if fault != "partition":
            processes.kill_at_once(pids)
        self.until(f"exactly one host, other than host {victim.number}, responds on the VIPs",
                   lambda: self.active() not in (None, victim))
        downtime_s = time.monotonic() - begin
        self.until(f"a command starts with a token higher than {token}",
                   lambda: self.commands.owners()[-1][0] > token)
        time.sleep(self.chance.random())
        if fault == "power cut":
            self.wipe(victim)
        namespaces.do(f"ip link set {victim.link} master net0 up")
        return downtime_s

    def wipe(self, host: Host) -> None:
        """Removes what a reboot would: addresses, firewall rules and the runner's markers."""
        for it in self.addresses:
            namespaces.do(f"ip -n {host.link} address flush dev net0 to {it}")
        namespaces.do(f"nsenter --net=/run/netns/{host.link} nft flush ruleset")
        shutil.rmtree(f"/run/duckduckgoose-names/{NAME}/{host.port}", ignore_errors=True)


class ServiceRounds(driver.Rounds):
    """Rounds in which both the commands and the virtual IPs of a service are observed."""

    def use(self, system: ServiceCluster) -> None:
        self.system, self.nodes = system, system.hosts + system.runners
        self.observe(system.commands)
        self.observe(system.probe)

    def end_all(self) -> None:
        super().end_all()
        for host in self.nodes[:3]:
            self.system.wipe(host)


class FailoverRounds(ServiceRounds):
    fault_names = list(itertools.product(FAILURES, ("the goose", "a duck")))
    rounds_per_cluster = 20
    columns = {"median downtime": lambda it: f"{statistics.median(it):.2f} s",
               "worst": driver.longest}

    def setUp(self) -> None:
        super().setUp()
        self.use(ServiceCluster(self, self.options.addresses))
        self.preludes = faults.deck(self.chance, PRELUDES)

    def is_settled(self) -> bool:
        """Does not wait for a full recovery, because the next fault is meant to come early."""
        return bool(self.system.active())

    def inject(self, fault: tuple[str, str]) -> str:
        (failure, role), prelude = fault, next(self.preludes)
        victim = self.until(f"the service is active on {role} after {prelude}",
                            lambda: self.system.prepare(prelude, role == "the goose"))
        downtime_s = self.system.fail(victim, failure)
        self.record(f"{failure} on {role}", downtime_s, downtime_s)
        earlier = [it.log.stem for it in self.nodes if it.program == self.options.earlier]
        return f"after {prelude}, down for {downtime_s:.2f} s, earlier {earlier}"


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker", rounds=50)
    parser.add_argument("--previous", action="store_true")
    parser.add_argument("--addresses", type=int, default=2)
    arguments = parser.parse_args()
    # Build it first, because git has no network in the namespaces.
    arguments.earlier = arguments.previous and building.packaged_program(building.PREVIOUS_COMMIT)
    namespaces.enter()
    driver.main("service addresses", FailoverRounds, arguments)
