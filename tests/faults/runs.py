"""`duckduckgoose run` on three nodes, for run_rounds.py."""

import signal

from tests.support import faults, harness
from tests.support.processes import send

# With these levels the kernel kills all processes when the keeper dies.
KERNEL_KILLS = ("pidns", "pid1")
# The processes of these behaviours cannot be found by their environment, or are gone when it is
# read.
EVASIVE = ("executes_bare", "combined", "wanders")
AN_INSTANT_S = 0.05  # A process killed this soon after another one may have had no core in between.
REFUSALS = ("cannot use --contain", "unshare: unshare failed")
FIRST_PROCESS = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")


class Runner(faults.Kept):
    """A node that runs the command. `_number` is its place among the three."""

    def __init__(self, folder, _number, words, port=None):
        super().__init__(folder, port or harness.free_port())
        self.run_words, self.variables = words, {}

    def start(self, **variables):
        self.variables |= variables
        return super().start(*self.run_words, **self.variables)


class NotHere(Exception):
    """This machine or this user cannot contain commands in this way."""


class Runs:
    """Three nodes. All processes of the goose are dead before another node starts its command."""
    fault_kind, node_kind = faults.CommandFaults, Runner

    def __init__(self, folder, commands, chance, contain):
        self.commands = commands
        promise_ms = chance.randrange(300, 901)
        self.about = self.setting = f"promise {promise_ms} ms"
        self.faults = self.fault_kind(chance, promise_ms / 1000, commands)
        self.nodes = []
        for number, on_exit in enumerate(("restart", "handover", "stop"), 1):
            words = ["run", *(["--contain", contain] if contain else []), "--on-exit", on_exit,
                     "--stop-timeout", "200ms", "--", *commands.words]
            node = self.node_kind(folder, number, words)
            if contain == "pid1":
                node.wrapper += FIRST_PROCESS
            self.nodes.append(node)
        first, *others = self.nodes
        self.start_first(first, f"{promise_ms}ms")
        status = harness.until("the first node runs", lambda: first.status() or not first.runs())
        if not first.runs() and any(why in first.words() for why in REFUSALS):
            raise NotHere(first.words())
        if not first.runs():
            raise AssertionError(f"the first node has ended: {first.words()}")
        self.containment = status["containment"]
        for node in others:
            node.start(DUCK_JOIN=first.address)

    def start_first(self, first, promise):
        first.start(DUCK_PROMISE=promise)

    @classmethod
    def fault_names(cls):
        return faults.names(cls.fault_kind)

    def is_claimed(self, fault, word):
        """Whether docs/safety.md promises that the command is dead in time."""
        waited = self.faults.waited_s
        if fault == "both_stopped":
            return self.containment == "pidns"  # A stopped keeper cannot kill, but it dies in time.
        if self.containment in KERNEL_KILLS:
            return True
        if fault == "both_killed_at_once":
            return False
        if fault.endswith(("_then_keeper", "_then_node")) and waited <= AN_INSTANT_S:
            return False
        if fault.startswith("keeper_killed") and self.containment == "sweep":
            return word not in EVASIVE  # The node finds these processes by their environment.
        return True

    def play(self, fault, chance):
        geese = [node for node in self.nodes if node.is_goose()]
        of_goose = geese and (fault.startswith("command") or chance.random() < 0.85)
        victim = geese[0] if of_goose else chance.choice(self.nodes)
        self.faults.waited_s = 0
        getattr(self.faults, fault)(victim)
        self.about = (f"{self.setting}, victim {victim.address}, waited "
                      f"{1000 * self.faults.waited_s:.1f} ms")

    def until_settled(self):
        """Waits until all nodes run and the goose runs its command. Starts nodes that have ended.
        """
        harness.until("three voters, linked, and a command where their goose is", self.is_settled,
                      faults.PATIENCE_S)

    def is_settled(self):
        for node in self.nodes:
            if not node.runs():
                node.start()  # as its service manager would
        statuses = [node.status() for node in self.nodes]
        if not all(it and it["goose"] and it.get("voters_connected") == 3 for it in statuses):
            return False
        geese = [it for it in statuses if it["mode"] == "goose"]
        if len(geese) != 1 or {it["goose"]["id"] for it in statuses} != {geese[0]["id"]}:
            return False
        return bool(self.commands.pids()) and self.commands.newest == geese[0]["token"]

    def stop(self):
        """Stops the nodes as an operator would."""
        for node in self.nodes:
            if node.runs():
                send(node.keeper(), signal.SIGTERM)

    @staticmethod
    def give_back(_folder):
        """Removes everything that is not a file in the folder. Call it when all processes have
        ended.
        """

    def words(self):
        return "\n".join(f"--- {node.address}: {node.status()}\n{node.words()[-4000:]}"
                         for node in self.nodes)
