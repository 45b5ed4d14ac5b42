"""Faults that a test can inject into a node, its keeper and the command that it runs."""

import resource
import signal
import time

from . import harness, processes
from .processes import send

PATIENCE_S = 60  # How long a test waits for an event.
A_TURN_S = 0.0002  # Enough CPU time to notice another process's death.


class Kept(harness.Node):
    """A node that runs under a keeper, with access to the PIDs of both."""

    child_name = "ddg-node"  # The name of the keeper's child in /proc.

    def keeper(self):
        """Returns the keeper's PID: the started process, or its child if the wrapper forks."""
        if not self.runs():
            return None
        started = self.process.pid
        if "--fork" not in self.wrapper:
            return started
        return next(iter(processes.children(started)), None)

    def pid(self):
        keeper = self.keeper()
        return keeper and processes.child_named(keeper, self.child_name)

    def kill(self):
        # Kill the node first, because its keeper's death would resume it if it were stopped.
        both = [pid for pid in (self.pid(), self.keeper()) if pid]
        processes.kill_at_once(both)
        if self.process is not None:
            self.process.wait()
        for pid in both:
            harness.until(f"pid {pid} exits", lambda pid=pid: not processes.exists(pid), PATIENCE_S)


class Faults:
    """Each public method injects one fault, and returns when the fault has taken effect."""

    def __init__(self, rounds, promise_s):
        self._chance, self._until, self._promise_s = rounds.chance, rounds.until, promise_s
        self.waited_s = 0  # How long the last _wait() took.

    def _wait(self, promises):
        """Sleeps for up to `promises` election timeouts, to randomise the timing of the fault."""
        self.waited_s = self._chance.random() * promises * self._promise_s
        time.sleep(self.waited_s)

    def _wait_beside(self, survivor):
        """Like _wait(1), but `waited_s` excludes the time that `survivor` spent waiting for a CPU.

        All threads are counted, because a node does not kill processes from its main thread.
        """
        before = processes.core_times_s(survivor)
        self._wait(1)
        is_busy = processes.is_busy(survivor)
        after = processes.core_times_s(survivor)
        if not before or not after:
            return
        ran, waited = (sum(times[i] - before.get(thread, (0, 0))[i]
                           for thread, times in after.items()) for i in (0, 1))
        if is_busy:
            self.waited_s = ran  # The kernel does not report the length of a wait in progress.
        else:
            self.waited_s = max(0, self.waited_s - waited) if ran >= A_TURN_S else 0

    @staticmethod
    def _gone(victim, *pids):
        victim.wait(PATIENCE_S)
        for pid in pids:
            harness.until(f"pid {pid} exits", lambda pid=pid: not processes.exists(pid), PATIENCE_S)

    def node_killed(self, victim):
        send(victim.pid(), signal.SIGKILL)
        self._gone(victim)

    def keeper_killed(self, victim):
        node = victim.pid()
        send(victim.keeper(), signal.SIGKILL)
        self._gone(victim, node)

    def node_killed_then_keeper(self, victim):
        node, keeper = victim.pid(), victim.keeper()
        send(node, signal.SIGKILL)
        self._wait_beside(keeper)
        send(keeper, signal.SIGKILL)
        self._gone(victim)

    def keeper_killed_then_node(self, victim):
        node, keeper = victim.pid(), victim.keeper()
        send(keeper, signal.SIGKILL)
        self._wait_beside(node)
        send(node, signal.SIGKILL)
        self._gone(victim, node)

    def both_killed_at_once(self, victim):
        victim.kill()

    def node_stopped(self, victim):
        node = victim.pid()
        send(node, signal.SIGSTOP)
        self._wait(2)
        send(node, signal.SIGCONT)

    def keeper_stopped(self, victim):
        keeper = victim.keeper()
        send(keeper, signal.SIGSTOP)
        self._wait(2)
        send(keeper, signal.SIGCONT)

    def both_stopped(self, victim):
        both = [victim.pid(), victim.keeper()]
        self._chance.shuffle(both)
        for pid in both:
            send(pid, signal.SIGSTOP)
        self._wait(2)
        self._chance.shuffle(both)
        for pid in both:
            send(pid, signal.SIGCONT)

    def terminated(self, victim):
        send(victim.keeper(), signal.SIGTERM)
        self._gone(victim)

    def interrupted_twice(self, victim):
        keeper = victim.keeper()
        send(keeper, signal.SIGINT)
        self._wait(0.1)
        send(keeper, signal.SIGINT)
        self._gone(victim)

    def handed_over(self, victim):
        harness.call("handover", "--node", victim.address)

    def disk_refuses(self, victim):
        """Makes the node's disk writes fail, then forces a write with a handover.

        A handover starts a new term, which must be saved. It is retried, because it is refused if
        the other nodes have only just started.
        """
        resource.prlimit(victim.pid(), resource.RLIMIT_FSIZE, (0, 0))

        def has_ended():
            # The command keeps asking a node that has exited, and the test cannot restart any other
            # node until it gives up.
            harness.call("handover", "--node", victim.address, "--timeout", "2s")
            return not victim.runs()
        self._until(f"{victim.address} exits after a failed disk write", has_ended)


class CommandFaults(Faults):
    """Adds faults that target the command that the node runs."""

    def __init__(self, rounds, promise_s, commands):
        super().__init__(rounds, promise_s)
        self._commands = commands

    def command_killed(self, _victim):
        for pid in self._commands.pids()[:1]:
            send(pid, signal.SIGKILL)
            harness.until(f"pid {pid} exits", lambda: not processes.exists(pid), PATIENCE_S)

    def command_stopped(self, victim):
        """Suspends the command's processes so that they cannot handle SIGTERM, then hands over."""
        for pid in self._commands.pids():
            send(pid, signal.SIGSTOP)
        self.handed_over(victim)


def names(faults):
    return [it for it in dir(faults) if not it.startswith("_") and callable(getattr(faults, it))]


def deck(chance, cards):
    """Yields all cards in random order, then reshuffles and repeats indefinitely."""
    while True:
        yield from chance.sample(cards, len(cards))
