"""Tests virtual IPs on an interface that a real NetworkManager configures.

usage: network_manager.py PROGRAM; needs root, and builds a Debian root with debootstrap
"""

import os
import pathlib
import signal
import subprocess
import sys
import time

from tests.faults import neighbours
from tests.faults.cluster import Cluster, Host, start_runner
from tests.support import debian, harness, namespaces

FOUR, SIX = "10.9.0.50", "fd09::50"
PACKAGES = "dnsmasq-base", "network-manager"
# The keeper would restore a missing address within a second.
WATCH_S = 4
# Three health checks fail within this time.
THREE_CHECKS_S = 10
# With a read-only /sys, NetworkManager does not wait for udev.
BOOT = """
mount -t tmpfs none "$2"
mkdir "$2/upper" "$2/work" "$2/root"
mount -t overlay none -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$2/root"
cd "$2/root"
mount -t proc none proc
mount -t sysfs -o ro none sys
mkdir -p run/dbus
printf %s "$3" >etc/NetworkManager/NetworkManager.conf
chroot . dbus-uuidgen >etc/machine-id
chroot . dbus-daemon --system --fork --nopidfile
exec chroot . NetworkManager --debug
"""
SETTINGS = """[main]
no-auto-default=*
hostname-mode=none
auth-polkit=root-only
[keyfile]
unmanaged-devices=except:interface-name:side
"""
# Like most servers, this command exits if it cannot bind its address.
BIND = f"import signal, socket; it = socket.create_server(('{FOUR}', 80)); signal.pause()"


class Manager:
    """NetworkManager on one host, where it manages the interface `side`."""

    def __init__(self, test: harness.ClusterTest, host: Host) -> None:
        self.host = host
        scratch = pathlib.Path(test.folder, f"manager-{host.number}")
        scratch.mkdir()
        with open(scratch.with_suffix(".log"), "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [*host.wrapper, "unshare", "--mount-proc", "--pid", "--kill-child", "sh", "-euc",
                 BOOT, "sh", debian.root_with(*PACKAGES), scratch, SETTINGS],
                stdout=log, stderr=log)
        test.addCleanup(self.stop)
        harness.until("NetworkManager knows the interface", self.state)

    def first_process(self) -> str:
        pid = self.process.pid
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").strip()

    def stop(self) -> None:
        os.kill(int(self.first_process()), signal.SIGKILL)
        self.process.wait()

    def nmcli(self, line: str) -> str:
        inside = "nsenter", "--target", self.first_process(), "--all", "--root"
        return subprocess.run([*inside, "nmcli", *line.split()], capture_output=True, text=True,
                              env=os.environ | {"LC_ALL": "C"}, check=False).stdout.strip()

    def state(self) -> str:
        return self.nmcli("--get-values GENERAL.STATE device show side")

    def until_state(self, state: str) -> None:
        harness.until(f"`side` is {state} on host {self.host.number}",
                      lambda: self.state().endswith(f" ({state})"))


class NetworkManager(neighbours.AddressTest):
    """The hosts a and b have a second network, on which the test is a client."""

    def setUp(self) -> None:
        super().setUp()
        self.cluster = Cluster(self.folder, 3000)
        self.a, self.b, self.c = self.cluster.hosts
        self.nodes = list(self.cluster.hosts)
        namespaces.do("ip link add outer address 02:00:0a:09:00:fe up type bridge")
        self.addCleanup(namespaces.do, "ip link del outer")
        namespaces.do("ip address add 10.9.0.254/24 dev outer")
        namespaces.do("ip address add fd09::254/64 dev outer nodad")
        self.managers = {}
        for host in self.a, self.b:
            namespaces.do(f"ip link add side{host.number} master outer up type veth "
                          f"peer side netns {host.link}")
            self.addCleanup(namespaces.do, f"ip link del side{host.number}")
            self.managers[host] = Manager(self, host)
            self.serve(host)

    def add_profiles(self, four: str = "manual ipv4.addresses 10.9.0.{}/24") -> None:
        for host, manager in self.managers.items():
            six = f"manual ipv6.addresses fd09::{host.number}/64"
            manager.nmcli(f"connection add type ethernet ifname side ipv4.may-fail no "
                          f"ipv4.method {four.format(host.number)} ipv6.method {six}")
            manager.until_state("connected")

    def start_dhcp_server(self) -> subprocess.Popen:
        server = subprocess.Popen(
            ["chroot", debian.root_with(*PACKAGES), "dnsmasq", "--no-daemon", "--port=0",
             "--leasefile-ro", "--no-ping", "--dhcp-authoritative",
             "--dhcp-range=10.9.0.100,10.9.0.199"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return server

    def start_service(self, vips: str, *command: str, health: str = "true",
                      retries: int = 1) -> None:
        """Starts the service on a, with b as its spare."""
        self.cluster.bootstrap()
        harness.until("the cluster is complete", self.cluster.is_whole)
        words = ("run", "--name", "web", "--vip", vips, "--health", health,
                 "--health-retries", str(retries), "--", *(command or ("sleep", "1000")))
        self.runners = {}
        for host in self.a, self.b:
            self.runners[host] = start_runner(self.folder, host, words)
            self.nodes.append(self.runners[host])
            self.until_running_on(self.a)
        harness.until("b is a spare", lambda: self.service()["waiting"])

    def service(self) -> dict:
        return next(iter(self.ask(self.c, "/names")["names"]), {})

    def until_running_on(self, host: Host) -> None:
        harness.until(f"the service is running on host {host.number}", lambda: (
            (it := self.service()).get("state") == "running"
            and it["goose"]["address"] == host.address))

    def unplug(self, *hosts: Host) -> None:
        for host in hosts:
            namespaces.do(f"ip link set side{host.number} down")
        for host in hosts:
            self.managers[host].until_state("unavailable")

    def plug_in(self, *hosts: Host) -> None:
        for host in hosts:
            namespaces.do(f"ip link set side{host.number} up")

    def assert_stay_unconfigured(self, *hosts: Host, seconds: float = WATCH_S) -> None:
        end = time.monotonic() + seconds

        def has_watched_long_enough() -> bool:
            for host in hosts:
                self.assertNotIn("externally", self.managers[host].state())
            return time.monotonic() >= end
        harness.until("the keeper has had time to restore the addresses", has_watched_long_enough)

    def assert_recovers(self, *vips: str) -> None:
        for manager in self.managers.values():
            manager.until_state("connected")
        for vip in vips:
            self.until_reached(vip)

    def reboot_switch(self) -> None:
        self.unplug(self.a, self.b)
        self.assert_stay_unconfigured(self.a, self.b)
        self.plug_in(self.a, self.b)

    def test_service_stays_in_place_while_the_switch_reboots(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}@side,{SIX}@side,10.9.0.51/24@side,fd09::51/64@side",
                           health=f"tcp://{FOUR}:{neighbours.PORT}")
        token = self.service()["token"]
        self.reboot_switch()
        self.assert_recovers(FOUR, SIX, "10.9.0.51", "fd09::51")
        self.assertEqual(self.service()["token"], token)

    def test_dual_stack_service_stays_in_place_while_all_interfaces_are_set_down(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}/24@side,{SIX}/64@side",
                           health=f"tcp://[{SIX}]:{neighbours.PORT}", retries=3)
        token = self.service()["token"]
        for host in self.managers:
            namespaces.do(f"ip -n {host.link} link set side down")
        self.assert_stay_unconfigured(self.a, self.b, seconds=THREE_CHECKS_S)
        for host in self.managers:
            namespaces.do(f"ip -n {host.link} link set side up")
        self.assert_recovers(FOUR, SIX)
        self.assertEqual(self.service()["token"], token)

    def test_service_stays_in_place_while_all_profiles_are_inactive(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}@side", health=f"tcp://{FOUR}:{neighbours.PORT}", retries=3)
        token = self.service()["token"]
        for manager in self.managers.values():
            manager.nmcli("connection down ethernet-side")
        self.assert_stay_unconfigured(self.a, self.b, seconds=THREE_CHECKS_S)
        for manager in self.managers.values():
            manager.nmcli("connection up ethernet-side")
        self.assert_recovers(FOUR)
        self.assertEqual(self.service()["token"], token)

    def test_vip_of_the_goose_returns_after_the_switch_has_rebooted(self) -> None:
        self.add_profiles()
        self.c.variables["DUCK_WITNESS"] = "yes"
        for host in self.a, self.b:
            host.variables["DUCK_VIP"] = f"{FOUR}@side,{SIX}@side"
        self.cluster.bootstrap()
        self.until_reached(FOUR)
        self.reboot_switch()
        self.assert_recovers(FOUR, SIX)

    def test_service_leaves_an_unplugged_holder_whose_address_then_returns(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}@side")
        self.unplug(self.a)
        self.until_running_on(self.b)
        self.assert_stay_unconfigured(self.a)
        self.plug_in(self.a)
        self.assert_recovers(FOUR)

    def test_takeover_during_the_outage_starts_the_command_once_the_link_is_back(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}@side", sys.executable, "-c", BIND)
        self.unplug(self.a, self.b)
        self.runners[self.a].stop()
        harness.until("b is starting the service", lambda: (
            (it := self.service()).get("state") == "starting"
            and it["goose"]["address"] == self.b.address))
        self.assert_stay_unconfigured(self.a, self.b)
        self.plug_in(self.a, self.b)
        self.assert_recovers(FOUR)
        self.until_running_on(self.b)
        self.assertEqual(self.runners[self.b].words().count("starting the command"), 1)

    def test_vip_does_not_keep_a_profile_from_recovering_after_dhcp_has_failed(self) -> None:
        server = self.start_dhcp_server()
        self.add_profiles("auto ipv4.dhcp-timeout 5 connection.autoconnect-retries 0")
        self.start_service(f"{FOUR}@side")
        server.kill()
        self.reboot_switch()
        log = pathlib.Path(self.folder, "manager-1.log")
        harness.until("DHCP has failed", lambda: "Activation: failed" in log.read_text("utf-8"))
        self.assert_stay_unconfigured(self.a, self.b)
        self.start_dhcp_server()
        self.assert_recovers(FOUR)

    def test_vip_returns_after_the_interface_was_set_down(self) -> None:
        self.add_profiles()
        self.start_service(f"{FOUR}@side,{SIX}/64@side")
        self.runners[self.b].stop()
        namespaces.do(f"ip -n {self.a.link} link set side down")
        self.managers[self.a].until_state("unavailable")
        self.assert_stay_unconfigured(self.a)
        namespaces.do(f"ip -n {self.a.link} link set side up")
        self.assert_recovers(FOUR, SIX)


if __name__ == "__main__":
    if os.geteuid() == 0:
        debian.root_with(*PACKAGES)  # The namespaces cannot reach a package mirror.
    namespaces.enter()
    harness.main()
