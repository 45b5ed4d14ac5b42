"""Measures how quickly a goose is elected after a switch stops silently dropping all packets.

usage: outages.py PROGRAM [--promises MS,...] [--seconds N,...] [--cut WHO,...] [--rounds N]
                  [--late SECONDS]; needs root

Three hosts are connected by one switch. For a while, all three ports or a single port drop every
packet, although the links stay up. The output is a table. The exit code is 1 if a host saw no goose
within one promise plus --late after the outage, or if a host did not detect the partition within
two promises plus --late.
"""

import dataclasses
import itertools
import time

from tests.faults.cluster import Cluster
from tests.support import driver, harness, namespaces, status_client

NUMBERS = (1, 2, 3)
BLOCKED, FORWARDING = 0, 3  # bridge(8): the state of a port.


def open_doors():
    """Adds a second link to each host, used only by the test to query nodes in an outage."""
    for i in NUMBERS:
        namespaces.do(f"ip link add door{i} type veth peer name door netns duck{i}")
        namespaces.do(f"ip address add 10.0.{i}.1/24 dev door{i}")
        namespaces.do(f"ip link set door{i} up")
        namespaces.do(f"ip -n duck{i} address add 10.0.{i}.2/24 dev door")
        namespaces.do(f"ip -n duck{i} link set door up")


def set_switch_ports(hosts, state):
    for host in hosts:
        namespaces.do(f"bridge link set dev {host.link} state {state}")


@dataclasses.dataclass
class Outage:
    """The timings of one outage, in seconds. None means that the event was not observed."""
    known_s: float | None = None  # Until the partitioned hosts detected the outage.
    goose_s: float | None = None  # From the end of the outage until there was a goose.
    all_follow_s: float = 0


def text(seconds):
    return "never" if seconds is None else f"{seconds:.2f} s"


class Outages(driver.Rounds):
    @classmethod
    def clusters(cls, session):
        return [cls(session, index) for index in range(len(session.options.promises))]

    def setUp(self):
        super().setUp()
        self.promise_ms = self.options.promises[self.index]
        self.patience_s += 3 * self.promise_ms / 1000
        self.system = Cluster(self.folder, self.promise_ms)
        self.nodes = self.system.hosts
        for host in self.nodes:
            host.address = f"10.0.{host.number}.2:{host.port}"  # Use the second link.
        # Disable the keepers, because on a busy machine they would kill slow nodes.
        self.system.bootstrap(DUCK_LISTEN="0.0.0.0", DUCK_NO_KEEPER="yes")

    def is_settled(self):
        return self.system.is_whole()

    def schedule(self):
        return [it for it in itertools.product(self.options.seconds, self.options.cut)
                for _ in range(self.options.rounds)]

    def inject(self, fault):
        """Partitions all hosts, the goose or a duck for a while, and measures the recovery."""
        seconds, who = fault
        hosts = self.nodes if who == "all" else [
            next(it for it in self.nodes if it.is_goose() == (who == "goose"))]
        cut_at = time.monotonic()
        set_switch_ports(hosts, BLOCKED)
        unaware = list(hosts)
        outage = self.outage = Outage()
        while time.monotonic() < cut_at + seconds:
            unaware = [it for it in unaware if not self.knows_that_it_is_alone(it)]
            if not unaware and outage.known_s is None:
                outage.known_s = time.monotonic() - cut_at
            time.sleep(harness.PAUSE)
        set_switch_ports(hosts, FORWARDING)
        back_at = time.monotonic()

        def follow():
            statuses = [host.status() for host in self.nodes]
            since_s = time.monotonic() - back_at
            geese = {it["id"] for it in statuses if it and it["mode"] == "goose"}
            if geese and outage.goose_s is None:
                outage.goose_s = since_s
            return len(geese) == 1 and all(
                it and it["goose"] and it["goose"]["id"] in geese and
                it["goose"]["heard_ms"] < 1000 * since_s for it in statuses)
        self.until("all hosts follow one goose and have heard from it since the outage", follow,
                   lambda: status_client.describe(self.nodes))
        outage.all_follow_s = time.monotonic() - back_at

    @staticmethod
    def knows_that_it_is_alone(host):
        status = host.status()
        return bool(status) and status["voters_connected"] == 1 and status["tolerates"] == 0

    def check(self, fault):
        (seconds, who), outage = fault, self.outage
        driver.print_row(f"{self.promise_ms} ms", who, f"{seconds} s",
                         *map(text, dataclasses.astuple(outage)))
        promise_s, late_s = self.promise_ms / 1000, self.options.late
        steps = [("detection", outage.known_s or seconds, 2 * promise_s + late_s),
                 ("recovery", outage.all_follow_s, promise_s + late_s)]
        return [f"expected {step} within {text(limit_s)}, but it took {text(took_s)}"
                for step, took_s, limit_s in steps if took_s > limit_s]


if __name__ == "__main__":
    parser = driver.parser(__doc__, rounds=1, seed=False)
    parser.add_argument("--promises", type=driver.numbers, default=[1000], help="milliseconds")
    parser.add_argument("--seconds", type=driver.numbers, default=[8], help="of the outages")
    parser.add_argument("--cut", type=driver.comma_separated, default=["all"],
                        help="any of all, goose, duck")
    parser.add_argument("--late", type=float, default=0.2, help="seconds beyond each promise")
    options = parser.parse_args()
    namespaces.enter()
    open_doors()
    driver.print_heading("promise", "cut off", "for", "known there after", "a goose after",
                         "all follow it after")
    driver.main("outages", Outages, options)
