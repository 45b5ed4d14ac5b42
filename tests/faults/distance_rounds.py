"""Runs three voters and a service at three sites, on a network with delay, jitter and packet loss.

usage: distance_rounds.py PROGRAM WORKER [--rounds N] [--seed N] [--faults NAME,...]
       [--round-trip-ms N] [--jitter-ms N] [--loss-percent N]; needs root

The goose loses power or is partitioned, and some faults of name_rounds.py are injected too. The
test fails if there are two geese, if the service runs twice, or if the cluster or the service does
not recover. A fault is allowed to restart the service, because that depends on the machine's speed.
"""

import contextlib
import itertools
import re
import subprocess

from tests.faults import name_rounds
from tests.support import driver, namespaces, pollers, processes, slow_network

LINKS = ["duck1", "duck2", "duck3"]


class Sites(name_rounds.Hosts):
    def __init__(self, rounds, network):
        super().__init__(rounds)
        self.network = network

    def nodes(self):
        return self._nodes

    def _has_service(self, nodes):
        pids = set(self._services[0].commands.pids())
        return any(pids.intersection(processes.inside("net", f"/run/netns/{it.link}"))
                   for it in nodes)

    @contextlib.contextmanager
    def _goose_cut_off(self):
        """Drops the goose's packets until the other hosts have a goose and run the service."""
        goose = self._rounds.until(
            "there is a goose", lambda: next((it for it in self._nodes if it.is_goose()), None))
        others = [it for it in self._nodes if it is not goose]
        self.network.cut_off.add(goose.link)
        yield goose
        self._rounds.until(
            "the other hosts have a goose and run the service",
            lambda: any(it.is_goose() for it in others) and self._has_service(others))
        self.network.cut_off.clear()

    def goose_partitioned(self):
        with self._goose_cut_off():
            pass

    def goose_lost_power(self):
        with self._goose_cut_off() as goose:
            self._kill_host(goose.link)


class DistanceRounds(name_rounds.NameRounds):
    fault_names = ("goose_lost_power", "goose_partitioned", "host_died", "link_cut", "node_killed",
                   "node_stopped", "goose_handed_over", "name_handed_over")

    def make_hosts(self):
        options = self.options
        slow_network.isolate_ports(LINKS)
        self.network = slow_network.SlowNetwork(
            LINKS, options.round_trip_ms / 2000, options.jitter_ms / 1000,
            options.loss_percent / 100)
        self.addCleanup(self.network.close)
        return Sites(self, self.network)

    def begin(self):
        self.pollers = pollers.Pollers(self.hosts.nodes(), 300, self.chance.random())
        self.pollers.interval_s = 0.02  # Its threads compete with the network's for the GIL.
        self.observe(self.pollers)

    def round_trips_ms(self):
        """The shortest round trip that TCP has measured on each connection between two hosts."""
        sockets = "".join(
            subprocess.check_output([*host.wrapper, "ss", "-Htin", "dst", other.ip], text=True)
            for host, other in itertools.permutations(self.hosts.nodes(), 2))
        return [float(it) for it in re.findall(r"\bminrtt:([\d.]+)", sockets)]

    def check(self, fault):
        measured = self.until("the hosts have connections", self.round_trips_ms)
        # TCP's timestamps are rounded, so it can measure slightly less than the real round trip.
        self.assertGreaterEqual(min(measured), 0.9 * self.options.round_trip_ms,
                                "expected every connection between hosts to be delayed")
        return super().check(fault) + self.pollers.new_violations()

    def finish(self):
        self.until("a poller has been granted a hold", self.pollers.has_held)
        if self.options.loss_percent:
            self.until("the network has lost a packet", lambda: self.network.lost)
        self.totals.update({"tenures": len(self.pollers.tokens()),
                            "lost packets": self.network.lost})
        super().finish()


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker", rounds=48, choose_faults=True)
    parser.add_argument("--round-trip-ms", type=int, default=80)
    parser.add_argument("--jitter-ms", type=int, default=20, help="in each direction")
    parser.add_argument("--loss-percent", type=float, default=2, help="in each direction")
    parser.set_defaults(names=1, contain=None)
    options = parser.parse_args()
    namespaces.enter()
    driver.main("distance", DistanceRounds, options)
