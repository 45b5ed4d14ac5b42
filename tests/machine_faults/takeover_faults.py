"""The faults that takeover_rounds.py injects. The victim is the machine that runs all services."""

import concurrent.futures
import time

from tests.machine_faults import takeover_services, unit_faults
from tests.packaging.machines import partitioned
from tests.support import harness

PATIENCE_S = 120  # After three failures on a machine, a service is retried there a minute later.
# These faults give every program time to shut down cleanly, so a killed program fails the test.
GENTLE = {"cut_with_the_goose", "cut_without_the_goose", "short_cuts", "all_cut",
          "cut_then_new_goose", "cut_then_goose_cut", "cut_then_handover", "handover_then_cut",
          "next_machine_cut", "handover", "cordon", "reboot", "slow_restart_of_the_node",
          "stop_fails", "stop_fails_at_a_new_goose", "stop_fails_then_restart"}


def at_once(action, things):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(action, things))


class Faults:
    """Each public method injects one fault and repairs it."""

    def __init__(self, chance, machines, services, delay_s):
        self._chance, self._machines = chance, machines
        self._services, self._delay_s = services, delay_s
        self._for_one = unit_faults.Faults(chance, machines)

    def _wait(self, least_s, most_s):
        """Sleeps for a random time, so that the next step happens at an arbitrary moment."""
        time.sleep(self._chance.uniform(least_s, most_s))

    def _wait_in_the_delay(self):
        self._wait(2, self._delay_s)

    def _other(self, *these):
        return self._chance.choice([it for it in self._machines if it not in these])

    def _until_elsewhere(self, victim):
        others = [it for it in self._machines if it is not victim]
        harness.until(f"each service runs on a machine other than {victim.name}", lambda: all(
            takeover_services.home(it, others) for it in self._services), PATIENCE_S)

    @staticmethod
    def _make_goose(machine):
        harness.until(f"machine {machine.name} is the goose", lambda: machine.call(
            f"duckduckgoose only -E 1 -- true || duckduckgoose handover --to {machine.name}"
        )[0] == 0)

    def _begin_handover(self, asked, to=None):
        """Starts the handovers in the background, because they block until the services stop."""
        target = f"--to {to.name}" if to else ""
        asked.run("".join(f"duckduckgoose handover --name {it.name} {target} &>/dev/null &\n"
                          for it in self._services))

    def _for_each(self, fault, victim):
        at_once(lambda it: fault(victim, it), self._services)

    def _kill_in_any_way(self, victim):
        self._chance.choice((self.runners_killed, self.keepers_killed,
                             self.runners_and_keepers_killed))(victim)

    def cut_with_the_goose(self, victim):
        self._make_goose(victim)
        with partitioned(victim):
            self._until_elsewhere(victim)

    def cut_without_the_goose(self, victim):
        self._make_goose(self._other(victim))
        with partitioned(victim):
            self._until_elsewhere(victim)

    def short_cuts(self, victim):
        """The victim reconnects while its services are still stopping."""
        for _ in range(2):
            with partitioned(victim):
                self._wait(1, 4)
            self._wait(0, 4)

    def all_cut(self, victim):
        with partitioned(victim):
            with partitioned(self._other(victim)):
                self._wait(1, 4)
            self._until_elsewhere(victim)

    def cut_then_new_goose(self, victim):
        goose = self._other(victim)
        self._make_goose(goose)
        with partitioned(victim):
            self._wait(1, 4)
            goose.call(self._chance.choice((
                "duckduckgoose handover", "systemctl restart duckduckgoose",
                "systemctl kill --signal=KILL duckduckgoose")))
            self._until_elsewhere(victim)

    def cut_then_goose_cut(self, victim):
        """The victim is needed for the quorum while its services are still stopping."""
        goose = self._other(victim)
        self._make_goose(goose)
        with partitioned(victim):
            self._wait(1, 4)
        with partitioned(goose):
            self._until_elsewhere(goose)

    def cut_then_handover(self, victim):
        """An operator tries to bypass the takeover delay with two more handovers."""
        first = self._other(victim)
        second = self._other(victim, first)
        with partitioned(victim):
            self._wait(1, 3)
            self._begin_handover(first, first)
            self._wait(0, 1)
            first.call("timeout 1 duckduckgoose cordon")
            self._begin_handover(second, second)
            self._until_elsewhere(victim)
        first.run("duckduckgoose uncordon")

    def handover_then_cut(self, victim):
        self._begin_handover(victim)
        self._wait(0, 3)
        with partitioned(victim):
            self._until_elsewhere(victim)

    def next_machine_cut(self, victim):
        """The successor has taken over some services, while the victim is still stopping others."""
        successor = self._other(victim)
        self._begin_handover(victim, successor)
        self._wait(1, 6)
        with partitioned(successor):
            self._until_elsewhere(successor)

    def handover(self, victim):
        self._for_each(self._for_one.handover, victim)

    def cordon(self, victim):
        victim.call("duckduckgoose cordon")
        self._until_elsewhere(victim)
        victim.run("duckduckgoose uncordon")

    def reboot(self, victim):
        victim.reboot()

    def power_cut(self, victim):
        self._for_one.reboot(victim, None)

    def cut_then_power_cut(self, victim):
        """The victim reboots during the takeover delay, and loses all knowledge of its services."""
        with partitioned(victim):
            self._wait(1, 4)
            self.power_cut(victim)

    def runners_killed(self, victim):
        self._for_each(self._for_one.runner_killed, victim)

    def keepers_killed(self, victim):
        self._for_each(self._for_one.keeper_killed, victim)

    def runners_and_keepers_killed(self, victim):
        self._for_each(self._for_one.runner_and_keeper_killed, victim)

    def killed_while_they_stop(self, victim):
        with partitioned(victim):
            self._wait(1, 3)
            self._kill_in_any_way(victim)
            self._until_elsewhere(victim)

    def slow_restart_of_the_node(self, victim):
        """The node is unresponsive for long enough that its runners' grants expire."""
        victim.run("systemctl kill --signal=STOP duckduckgoose")
        self._wait(2, 6)
        victim.run("systemctl kill --signal=KILL duckduckgoose")

    def stop_fails(self, victim, meanwhile=None):
        """Makes the stop fail for longer than the takeover delay.

        The victim stays connected, because the others would take over from an unreachable machine
        once the delay has passed.
        """
        victim.run(f"touch {takeover_services.OBSTACLE}")
        self._begin_handover(victim)
        if meanwhile:
            self._wait_in_the_delay()
            meanwhile()
        self._wait(self._delay_s + 6, self._delay_s + 9)
        # The hook is retried but ExecStop= is not, so an operator has to stop the container.
        victim.run(f"rm {takeover_services.OBSTACLE}; if systemctl --quiet is-failed stack; then "
                   "systemctl stop container; systemctl reset-failed stack; fi")

    def stop_fails_at_a_new_goose(self, victim):
        self.stop_fails(victim, lambda: victim.call("duckduckgoose handover"))

    def stop_fails_then_restart(self, victim):
        runners = takeover_services.runners(self._services)
        self.stop_fails(victim, lambda: victim.run(f"systemctl restart {runners}"))

    def stop_fails_then_killed(self, victim):
        self.stop_fails(victim, lambda: self._kill_in_any_way(victim))
