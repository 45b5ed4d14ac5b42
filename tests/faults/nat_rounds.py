"""Runs "Two machines and a witness" through NAT, with a service and a virtual IP, under faults.

usage: nat_rounds.py PROGRAM WORKER --behind witness|pair [--rounds N] [--seed N]
       [--promise-ms N] [--delay-ms N] [--away-s N]; needs root

The nodes start in a random order. The first rounds inject each fault once, and the rest pick them
at random. With --away-s, the last round cuts off the witness for that long. The test fails if the
service overlaps, if a fault of the witness or the router interrupts it, or if `status --all` is
wrong on any machine.
"""

import concurrent.futures
import pathlib
import shutil
import subprocess
import time
from typing import Any

from tests.faults import nat
from tests.faults.cluster import Host
from tests.faults.service_address_rounds import ServiceCluster, ServiceRounds
from tests.support import driver, harness, namespaces, processes, status_client

# The HARMLESS faults must not interrupt the service.
HARMLESS = ("table_lost", "witness_killed", "address_changed", "uplink_down", "witness_reinstalled")
ALL_FAULTS = (*HARMLESS, "pair_separated", "power_cut", "partition", "table_lost_and_power_cut",
              "cold_start")
WITH_NAMES = 'mount --bind "$0" /etc/hosts && mount --bind /dev/null /etc/resolv.conf && exec "$@"'


def hosts_file(behind: str, number: int) -> str:
    """The host's /etc/hosts. A witness on the public side cannot resolve its own name."""
    known = {"localhost": "127.0.0.1", "a": "10.0.0.1", "b": "10.0.0.2"}
    if behind == "pair" and number != 3:
        known["c"] = nat.WITNESS_IP
    if behind == "witness" and number == 3:
        known["c"] = "127.0.1.1"
    return "".join(f"{ip} {name}\n" for name, ip in known.items())


class NatCluster(ServiceCluster):
    def __init__(self, rounds: driver.Rounds) -> None:
        self.options = options = rounds.options
        self.router = nat.Nat(options.behind, options.delay_ms / 1000)
        super().__init__(rounds)
        self.witness = self.hosts[2]

    def bootstrap(self, **variables: object) -> None:
        """Starts the nodes with the settings from the manual."""
        secret = pathlib.Path(self.folder, "secret")
        assert harness.call("secret", secret)[0] == 0
        del self.runners[2]
        for it in self.runners:  # The IPv6 virtual IP is in fd00::/64.
            namespaces.do(f"ip -n {it.link} address add fd00::{it.number}/64 dev net0 nodad")
        for host in self.hosts:
            names = pathlib.Path(self.folder, f"hosts-{host.number}")
            names.write_text(hosts_file(self.options.behind, host.number))
            host.wrapper += ("unshare", "--mount", "sh", "-c", WITH_NAMES, str(names))
            host.variables = {"DUCK_JOIN": "a:4001,b:4002,c:4003", "DUCK_EXPECT": 3,
                              "DUCK_WITNESS": "yes" if host.number == 3 else "no",
                              "DUCK_SECRET_FILE": secret,
                              "DUCK_PROMISE": f"{self.options.promise_ms}ms"}
        self.start_in_any_order()

    def start_in_any_order(self) -> None:
        for host in self.chance.sample(self.hosts, 3):
            host.start()
            time.sleep(self.chance.uniform(0, 2))

    @staticmethod
    def status_output(host: Host, *words: str) -> str:
        """Runs `status --json` on the host, because the test cannot connect through the NAT."""
        variables = harness.environment(DUCK_PORT=host.port, DUCK_DATA=host.data, **host.variables)
        return subprocess.run([*host.wrapper, host.program, "status", "--json", *words], text=True,
                              env=variables, capture_output=True, timeout=harness.LIMIT).stdout

    def ask(self, host: Host, *words: str) -> dict[str, Any]:
        return self.until(f"host {host.number} responds with a JSON object",
                          lambda: status_client.parse(self.status_output(host, *words)))

    def is_whole(self) -> bool:
        statuses = [status_client.parse(self.status_output(it)) for it in self.hosts]
        if not status_client.are_connected(statuses):
            return False
        ids = {it["cluster_id"] for it in statuses}
        assert len(ids) == 1, f"expected one cluster, but found {ids}"
        return True

    def expect_findings(self, hosts: list[Host], expected: set[str]) -> None:
        def expect_on(host: Host) -> None:
            self.until(f"the findings reported by host {host.number} are {sorted(expected)}",
                       lambda: status_client.problem_codes(self.ask(host, "--all")) == expected,
                       lambda: self.ask(host, "--all")["findings"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(expect_on, hosts))

    def links_of_witness(self) -> set[str]:
        """The addresses and ports of the connections between the witness's node and the pair."""
        lines = subprocess.check_output(
            [*self.witness.wrapper, "ss", "-Htn", "state", "established",
             "dst 10.0.0.0/24 or dst 192.168.1.0/24"], text=True).splitlines()
        return {" ".join(line.split()[2:]) for line in lines}

    def until_links_are_replaced(self, old: set[str]) -> None:
        assert old, "expected the witness to have had connections before the fault"
        self.until("the witness drops its half-open connections",
                   lambda: not old & self.links_of_witness())

    def table_lost(self, _active: Host) -> None:
        old = self.links_of_witness()
        self.router.forget(is_strict=self.chance.random() < 0.5)
        self.until_links_are_replaced(old)

    def address_changed(self, _active: Host) -> None:
        old = self.links_of_witness()
        self.router.change_address()
        self.until_links_are_replaced(old)

    def uplink_down(self, _active: Host, seconds: float = 0) -> None:
        self.router.uplink.cut_off.add("wan3")
        time.sleep(seconds or self.chance.uniform(0, 5))
        self.router.uplink.cut_off.clear()

    def witness_away(self, active: Host) -> None:
        self.uplink_down(active, self.options.away_s)

    def witness_killed(self, _active: Host) -> None:
        self.victims.add(self.witness)
        self.witness.kill()
        self.expect_findings(self.hosts[:2], {"unreachable"})

    def witness_reinstalled(self, _active: Host) -> None:
        self.victims.add(self.witness)
        self.witness.kill()
        shutil.rmtree(self.witness.data)

    def pair_separated(self, _active: Host) -> None:
        """Host a cannot send to b, but both can still reach the witness."""
        namespaces.do("ip -n duck1 route add blackhole 10.0.0.2")

        def is_reported() -> bool:
            findings = self.ask(self.witness, "--all")["findings"]
            return any(it["code"] in ("cut_off", "disagrees") for it in findings)
        self.until("`status --all` on the witness reports the finding cut_off or disagrees",
                   is_reported)
        namespaces.do("ip -n duck1 route delete blackhole 10.0.0.2")

    def power_cut(self, active: Host) -> None:
        self.fail(active, "power cut")

    def partition(self, active: Host) -> None:
        self.fail(active, "partition")

    def table_lost_and_power_cut(self, active: Host) -> None:
        self.router.forget(is_strict=True)
        self.fail(active, "power cut")

    def cold_start(self, _active: Host) -> None:
        self.victims.update(self.hosts + self.runners)
        processes.kill_at_once([pid for it in self.hosts
                                for pid in processes.inside("net", f"/run/netns/{it.link}")])
        for it in self.hosts + self.runners:
            it.wait()
        for host in self.hosts:
            self.wipe(host)
        self.router.change_address()
        self.start_in_any_order()


class NatRounds(ServiceRounds):
    fault_names = ALL_FAULTS

    def setUp(self) -> None:
        super().setUp()
        self.use(NatCluster(self))

    def is_settled(self) -> bool:
        """Requires three voters, an active machine and a spare."""
        time.sleep(0.3)  # Each poll starts several processes.
        return (self.system.is_whole() and self.system.active()
                and any(it.get("waiting") for it in self.ask(self.nodes[0], "/names")["names"]))

    def begin(self) -> None:
        self.system.expect_findings(self.system.hosts, set())
        relayed = f"/peers/{self.system.ask(self.system.witness)['id']}/status?node=a:4001"
        self.assertEqual(harness.code_of(self.nodes[0], "GET", relayed), 403,
                         "expected the relay to refuse a client without the secret")

    def schedule(self) -> list[str]:
        chosen = [*ALL_FAULTS, *super().schedule()][:self.options.rounds]
        return [*chosen, "witness_away"] if self.options.away_s else chosen

    def inject(self, fault: str) -> None:
        active = self.until("exactly one host responds on the VIPs", self.system.active,
                            self.system.probe.now)
        self.owners = self.system.commands.owners()
        getattr(self.system, fault)(active)

    def check(self, fault: str) -> list[str]:
        if fault in (*HARMLESS, "witness_away"):
            self.assertEqual(self.system.commands.owners(), self.owners,
                             f"expected {fault} not to interrupt the service")
        return self.violations()

    def finish(self) -> None:
        self.system.expect_findings(self.system.hosts, set())


if __name__ == "__main__":
    parser = driver.parser(__doc__, "worker", rounds=50)
    parser.add_argument("--behind", choices=("witness", "pair"), required=True)
    parser.add_argument("--promise-ms", type=int, default=1000)
    parser.add_argument("--delay-ms", type=int, default=50, help="in each direction")
    parser.add_argument("--away-s", type=int, default=0)
    parser.set_defaults(earlier=None)
    options = parser.parse_args()
    namespaces.enter(4)
    driver.main(f"{options.behind} behind NAT", NatRounds, options)
