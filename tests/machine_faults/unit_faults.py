"""The faults for unit_rounds.py. takeover_rounds.py builds on them."""

import collections
import contextlib
import os
import pathlib
import signal
import time

from tests.packaging import observers
from tests.support import harness, namespaces

Service = collections.namedtuple("Service", "name unit process")


def is_checking_start(machine, unit):
    """Whether systemd is running the check that guards the start of this unit."""
    for it in observers.processes_on(machine):
        if it.name == "duckduckgoose":
            with contextlib.suppress(OSError):
                if f"/{unit}" in pathlib.Path(machine.proc(), it.pid, "cgroup").read_text():
                    return True
    return False


class Faults:
    """Each public method injects one fault into the machine that runs the service."""

    def __init__(self, chance, all_machines):
        self._chance, self._machines = chance, all_machines

    def _wait(self, seconds):
        """Sleeps for a random time, so that the fault hits at an arbitrary moment."""
        time.sleep(self._chance.random() * seconds)

    def _start_elsewhere(self, victim, service):
        for it in self._machines:
            if it is not victim:
                it.call(f"systemctl --no-block start {service.unit}")

    def _move(self, victim, service):
        """Forces the service off this machine in a randomly chosen way."""
        ways = self.handover, self.link_cut, self.node_stopped
        self._chance.choice(ways)(victim, service)

    def handover(self, victim, service):
        victim.call(f"duckduckgoose handover --name {service.name} --no-verify")

    def runner_killed(self, victim, service):
        victim.call(f"pkill --signal KILL --full 'ddg-runner run --name {service.name}'")

    def keeper_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL --kill-whom=main duckduckgoose@{service.name}")

    def runner_and_keeper_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL duckduckgoose@{service.name}")

    def node_killed(self, victim, _):
        victim.call("systemctl kill --signal=KILL duckduckgoose")

    def node_stopped(self, victim, _):
        victim.call("pkill --signal STOP ddg-node")
        self._wait(5)
        victim.call("pkill --signal CONT ddg-node")

    def link_cut(self, victim, _):
        namespaces.do(f"ip link set {victim.link} down")
        self._wait(5)
        namespaces.do(f"ip link set {victim.link} up")

    def service_killed(self, victim, service):
        victim.call(f"systemctl kill --signal=KILL {service.unit}")

    def service_restarted(self, victim, service):
        victim.call(f"systemctl --no-block restart {service.unit}")
        self._wait(0.3)
        self._move(victim, service)

    def jobs_everywhere(self, victim, service):
        self._start_elsewhere(victim, service)
        self._move(victim, service)
        self._start_elsewhere(None, service)

    def systemd_hangs(self, victim, service):
        os.kill(victim.first_process(), signal.SIGSTOP)
        self._wait(2)
        self._move(victim, service)
        self._wait(5)
        os.kill(victim.first_process(), signal.SIGCONT)

    def systemd_hangs_in_a_start(self, victim, service):
        """Suspends systemd in the middle of starting the unit, until the service has moved."""
        def is_asking():
            """Restarts the unit and looks for its start check, which is brief and easy to miss."""
            victim.call(f"systemctl --no-block restart {service.unit}")
            end = time.monotonic() + 2
            while time.monotonic() < end:
                if is_checking_start(victim, service.unit):
                    return True
            return False
        harness.until(f"systemd runs duckduckgoose's start check for {service.unit}", is_asking)
        os.kill(victim.first_process(), signal.SIGSTOP)
        self.handover(victim, service)
        os.kill(victim.first_process(), signal.SIGCONT)

    def late_job(self, victim, service):
        """systemd processes the restart job only after the service has moved to another machine."""
        os.kill(victim.first_process(), signal.SIGSTOP)
        victim.call(f"timeout 1 systemctl --no-block restart {service.unit}")
        self._move(victim, service)
        os.kill(victim.first_process(), signal.SIGCONT)

    def reboot(self, victim, _):
        victim.cut_power()
        self._wait(3)
        victim.start()
        victim.until_up()
