"""`duckduckgoose run` on three nodes, for run_rounds.py."""

import signal
import unittest

from tests.support import faults, harness, status_client
from tests.support.processes import send

LEVELS = ("pidns", "cgroup", "pid1", "sweep")
# At these containment levels, the kernel kills all processes when the keeper dies.
KERNEL_KILLS = ("pidns", "pid1")
# Processes with these behaviours cannot be identified by their environment, or exit before it can
# be read.
EVASIVE = ("executes_bare", "combined", "wanders")
AN_INSTANT_S = 0.05  # The second victim might have no time to react to a kill this recent.
REFUSALS = ("cannot use --contain", "unshare: unshare failed")
FIRST_PROCESS = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")


class Runner(faults.Kept):
    """A node that runs the command. `_number` is its index among the three nodes."""

    def __init__(self, folder, _number, words, port=None):
        super().__init__(folder, port or harness.free_port())
        self.run_words, self.variables = words, {}

    def start(self, **variables):
        self.variables |= variables
        return super().start(*self.run_words, **self.variables)


class Runs:
    """Three nodes. The old goose's processes must be dead before the next command starts."""
    fault_kind, node_kind = faults.CommandFaults, Runner

    def __init__(self, rounds, commands, contain):
        self.commands = commands
        promise_ms = rounds.chance.randrange(300, 901)
        self.about = self.setting = f"promise {promise_ms} ms"
        self.faults = self.fault_kind(rounds, promise_ms / 1000, commands)
        self.nodes = []
        for number, on_exit in enumerate(("restart", "handover", "stop"), 1):
            words = ["run", *(["--contain", contain] if contain else []), "--on-exit", on_exit,
                     "--stop-timeout", "200ms", "--", *commands.words]
            node = self.node_kind(rounds.folder, number, words)
            if contain == "pid1":
                node.wrapper += FIRST_PROCESS
            self.nodes.append(node)
        first, *others = self.nodes
        self.start_first(first, f"{promise_ms}ms")
        status = harness.until("the first node responds or exits",
                               lambda: first.status() or not first.runs())
        if not first.runs() and any(why in first.words() for why in REFUSALS):
            raise unittest.SkipTest(first.words())
        if not first.runs():
            raise AssertionError(f"expected the first node to keep running: {first.words()}")
        self.containment = status["containment"]
        for node in others:
            node.start(DUCK_JOIN=first.address)

    def start_first(self, first, promise):
        first.start(DUCK_PROMISE=promise)

    @classmethod
    def fault_names(cls):
        return faults.names(cls.fault_kind)

    def is_claimed(self, fault, word):
        """Whether docs/internals/safety.md guarantees a timely kill after this fault."""
        waited = self.faults.waited_s
        if fault == "both_stopped":
            return self.containment == "pidns"  # The frozen keeper itself is killed in time.
        if self.containment in KERNEL_KILLS:
            return True
        if fault == "both_killed_at_once":
            return False
        if fault.endswith(("_then_keeper", "_then_node")) and waited <= AN_INSTANT_S:
            return False
        if fault.startswith("keeper_killed") and self.containment == "sweep":
            return word not in EVASIVE  # The node identifies processes by their environment.
        return True

    def play(self, fault, chance, victims):
        geese = [node for node in self.nodes if node.is_goose()]
        of_goose = geese and (fault.startswith("command") or chance.random() < 0.85)
        victim = geese[0] if of_goose else chance.choice(self.nodes)
        self.faults.waited_s = 0
        victims.add(victim)
        getattr(self.faults, fault)(victim)
        self.about = (f"{self.setting}, victim {victim.address}, waited "
                      f"{1000 * self.faults.waited_s:.1f} ms")

    def is_settled(self):
        """Whether the goose is running its command."""
        statuses = [node.status() for node in self.nodes]
        goose = status_client.agreed_goose(statuses)
        # With `--on-exit stop`, a victim hands over first, and could exit in the next round.
        is_stopping = any(" event=stop " in node.words_since_start() for node in self.nodes)
        return (goose and not is_stopping and status_client.are_connected(statuses)
                and self.commands.pids() and self.commands.newest == goose["token"])

    def stop(self):
        """Stops the nodes as an operator would."""
        for node in self.nodes:
            if node.runs():
                send(node.keeper(), signal.SIGTERM)

    @staticmethod
    def give_back(_folder):
        """Releases resources in the directory other than ordinary files, such as mounts. Call this
        after all processes have exited.
        """
