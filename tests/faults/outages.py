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
import signal
import sys
import time

from tests.faults.cluster import Cluster
from tests.support import harness, namespaces, scratch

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


class OutageCluster(Cluster):
    def __init__(self, folder, promise_ms):
        super().__init__(folder, promise_ms)
        self.patience_s = 60 + 3 * promise_ms / 1000
        for host in self.hosts:
            host.address = f"10.0.{host.number}.2:{host.port}"  # Use the second link.

    def until_whole(self):
        harness.until("three voters, linked, that know a goose", self.is_whole, self.patience_s)

    def lose(self, who, seconds):
        """Partitions all hosts, the goose or a duck for a while, and measures the recovery."""
        self.until_whole()
        hosts = self.hosts if who == "all" else [
            next(it for it in self.hosts if it.is_goose() == (who == "goose"))]
        cut_at = time.monotonic()
        set_switch_ports(hosts, BLOCKED)
        unaware = list(hosts)
        outage = Outage()
        while time.monotonic() < cut_at + seconds:
            unaware = [it for it in unaware if not self.knows_that_it_is_alone(it)]
            if not unaware and outage.known_s is None:
                outage.known_s = time.monotonic() - cut_at
            time.sleep(harness.PAUSE)
        set_switch_ports(hosts, FORWARDING)
        back_at = time.monotonic()

        def follow():
            statuses = [host.status() for host in self.hosts]
            since_s = time.monotonic() - back_at
            geese = {it["id"] for it in statuses if it and it["mode"] == "goose"}
            if geese and outage.goose_s is None:
                outage.goose_s = since_s
            return len(geese) == 1 and all(
                it and it["goose"] and it["goose"]["id"] in geese and
                it["goose"]["heard_ms"] < 1000 * since_s for it in statuses)
        harness.until("all hosts hear one goose", follow, self.patience_s)
        outage.all_follow_s = time.monotonic() - back_at
        return outage

    @staticmethod
    def knows_that_it_is_alone(host):
        status = host.status()
        return bool(status) and status["voters_connected"] == 1 and status["tolerates"] == 0


def text(seconds):
    return "never" if seconds is None else f"{seconds:.2f} s"


def is_late(outage, seconds, promise_ms, late_s):
    known_by_s = 2 * promise_ms / 1000 + late_s
    is_unaware = (outage.known_s or seconds) > known_by_s
    return is_unaware or outage.all_follow_s > promise_ms / 1000 + late_s


def play(folder, promise_ms, options):
    """Runs all outages on one cluster. Returns the number that exceeded a time limit."""
    cluster = OutageCluster(folder, promise_ms)
    late = 0
    try:
        # Disable the keepers, because on a busy machine they would kill slow nodes.
        cluster.bootstrap(DUCK_LISTEN="0.0.0.0", DUCK_NO_KEEPER="yes")
        cluster.until_whole()
        for seconds, who, _ in itertools.product(options.seconds, options.cut,
                                                 range(options.rounds)):
            outage = cluster.lose(who, seconds)
            was_late = is_late(outage, seconds, promise_ms, options.late)
            late += was_late
            print(f"| {promise_ms} ms | {who} | {seconds} s | {text(outage.known_s)} | "
                  f"{text(outage.goose_s)} | {text(outage.all_follow_s)} |"
                  f"{' late' if was_late else ''}", flush=True)
    except AssertionError:
        cluster.print_logs()
        raise
    finally:
        cluster.end()
    return late


def numbers(words):
    return [int(it) for it in words.split(",")]


def main():
    parser = harness.parser(__doc__)
    parser.add_argument("--promises", type=numbers, default=[1000], help="milliseconds")
    parser.add_argument("--seconds", type=numbers, default=[8], help="of the outages")
    parser.add_argument("--cut", type=lambda it: it.split(","), default=["all"],
                        help="of all, goose, duck")
    parser.add_argument("--rounds", type=int, default=1, help="of each")
    parser.add_argument("--late", type=float, default=0.2, help="seconds beyond each promise")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the cleanup kill the nodes.
    open_doors()
    late = 0
    print("| promise | cut off | for | known there after | a goose after | all follow it after |")
    print("|---|---|---|---|---|---|")
    for promise_ms in options.promises:
        with scratch.folder() as folder:
            late += play(folder, promise_ms, options)
    print(f"outages: {late} too late")
    return 1 if late else 0


if __name__ == "__main__":
    namespaces.enter()
    sys.exit(main())
