"""Checks that Debian's daemons fail over with their units unmodified.

usage: unit_daemons.py DIRECTORY-OF-THE-PACKAGE; needs what machines.py needs

DEBIAN_SUITE=trixie runs the test on Debian 13.

Each daemon is a service on three machines with systemd (see machines.py). It is started by hand on
a spare, handed over and partitioned. An observer looks for the daemon's processes anywhere on each
machine, whatever their control group, and a daemon counts as running once it listens on its port.
The output ends with a table that shows how each daemon stopped.
"""

import collections
import concurrent.futures
import re
import time

from tests.packaging import machines, observers
from tests.support import debian, harness

IS_DEBIAN_12 = debian.SUITE == "bookworm"
# `processes` is the set of process names, and `settings` holds extra lines for the service file.
Daemon = collections.namedtuple("Daemon", "name unit processes port settings", defaults=[""])
DAEMONS = [
    Daemon("tomcat", "tomcat10", {"java"}, 8080),
    Daemon("mosquitto", "mosquitto", {"mosquitto"}, 1883),
    Daemon("dnsmasq", "dnsmasq", {"dnsmasq"}, 5300),
    Daemon("bind", "named", {"named"}, 953),
    Daemon("apache", "apache2", {"apache2"}, 80),
    Daemon("postfix", "postfix@-" if IS_DEBIAN_12 else "postfix",
           {"master", "pickup", "qmgr"}, 25),
    Daemon("openvpn", "openvpn-server@test", {"openvpn"}, 1194),
    Daemon("mariadb", "mariadb", {"mariadbd"}, 3306, "DUCK_TAKEOVER_DELAY=10s"),
    Daemon("haproxy", "haproxy", {"haproxy"}, 8404)]
# These umbrella units only group other units, so the runner must refuse them.
UMBRELLAS = ("postfix", "openvpn") if IS_DEBIAN_12 else ("openvpn",)
# dnsmasq needs another port because BIND uses 53, and a container might have no tun device for
# OpenVPN.
CONFIGURE = """
systemctl disable --now tomcat10 mosquitto dnsmasq named apache2 postfix openvpn mariadb haproxy
systemctl stop postfix@-
echo port=5300 >/etc/dnsmasq.d/port.conf
echo 'options { directory "/var/cache/bind"; recursion no; };' >/etc/bind/named.conf.options
printf 'dev null\\nport 1194\\n' >/etc/openvpn/server/test.conf
printf 'frontend test\\n  bind :8404\\n' >>/etc/haproxy/haproxy.cfg
"""
PATIENCE_S = 120


class Daemons(machines.MachinesTest):
    programs = ("apache2", "bind9", "dnsmasq", "mariadb-server", "mosquitto", "openvpn", "postfix",
                "tomcat10")

    def setUp(self):
        super().setUp()
        self.on_each(CONFIGURE)
        self.set_up_cluster(promise="3s")
        self.scanner = self.enterContext(observers.Scanner(
            self.machines.values(), {it.name: "|".join(it.processes) for it in DAEMONS}))

    def for_each(self, step):
        with concurrent.futures.ThreadPoolExecutor(len(DAEMONS)) as pool:
            return list(pool.map(step, DAEMONS))

    def until_running(self, daemon, *places):
        def is_running():
            time.sleep(0.2)  # Nine of these loops would otherwise keep a core busy.
            return any(it.call(f"ss -Hlntu sport = {daemon.port} | grep --quiet .; "
                               f"systemctl is-active {daemon.unit}")[0] == 0 for it in places)
        harness.until(f"{daemon.unit} is active and listens on port {daemon.port} on machine "
                      f"{' or '.join(it.name for it in places)}", is_running, PATIENCE_S)
        self.assertTrue(self.scanner.places(daemon.name),
                        f"expected the observer to see {daemon.name}, which is running")

    def check_observer(self):
        """Starts an unmanaged daemon on all machines, to check that the observer detects overlaps.
        """
        self.on_each("systemctl start mosquitto")
        harness.until("the observer sees mosquitto on all three machines at once", lambda: (
            ("mosquitto", ("a", "b", "c")) in (it[:2] for it in self.scanner.overlaps)),
            show=lambda: self.scanner.overlaps)
        self.on_each("systemctl stop mosquitto")
        looks = self.scanner.looks
        harness.until("the observer has scanned twice more", lambda: self.scanner.looks > looks + 1)
        self.scanner.overlaps.clear()

    def check_refusals(self):
        for unit in UMBRELLAS:
            code, output = self.a.call(f"duckduckgoose run --name umbrella --unit {unit}")
            print(f"UNIT={unit} is refused: {output}", end="")
            self.assertEqual(code, harness.CONFIGURATION)

    def start(self, daemon):
        enable = f"systemctl enable --now --no-reload duckduckgoose@{daemon.name}"
        self.a.run(enable)
        self.until_running(daemon, self.a)
        for spare in self.b, self.c:
            spare.run(enable)
        self.c.run(f"systemctl start {daemon.unit}")

    def hand_over(self, daemon):
        harness.until(f"the handover of {daemon.name} to machine b succeeds", lambda: self.a.call(
            f"duckduckgoose handover --name {daemon.name} --to b")[0] == 0)
        self.until_running(daemon, self.b)
        return self.outcome(daemon, self.a)

    def fail_over(self, daemon):
        self.until_running(daemon, self.a, self.c)
        return self.outcome(daemon, self.b)

    def outcome(self, daemon, machine):
        """Describes how the daemon stopped on its previous machine."""
        self.assertNotIn(machine.name, [it.name for it in self.scanner.places(daemon.name)],
                         f"expected {daemon.name} to have stopped on its previous machine")
        journal = machine.run(f"journalctl --boot _PID=1 UNIT={daemon.unit}.service -o cat")
        last_run = journal.rpartition(f"Started {daemon.unit}.service")[2]
        problems = re.findall(r"\w+ process exited, .*|Failed with result .*", last_run)
        return "; ".join(problems) or "clean"

    def test_daemons_run_on_exactly_one_machine(self):
        self.check_observer()
        self.check_refusals()
        self.on_each("".join(
            f"printf 'UNIT={it.unit}\\n{it.settings}\\n' >/etc/duckduckgoose/names.d/{it.name}\n"
            for it in DAEMONS) + "systemctl daemon-reload")
        self.for_each(self.start)
        handovers = self.for_each(self.hand_over)
        with machines.partitioned(self.b):
            partitions = self.for_each(self.fail_over)
        print("| unit | settings | stop in a handover | stop in a partition |", "|---|---|---|---|",
              sep="\n")
        for daemon, handover, partition in zip(DAEMONS, handovers, partitions):
            print(f"| {daemon.unit} | {daemon.settings} | {handover} | {partition} |")
        self.a.until_healthy()
        print(f"{self.scanner.looks} scans of all machines", flush=True)
        self.scanner.verify()


if __name__ == "__main__":
    machines.main(Daemons)
