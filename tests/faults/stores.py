"""Runs `duckduckgoose run --elector` on two or three machines for run_rounds.py, with an unreliable
store. Each machine gets its own hostname in a UTS namespace, so this needs root.
"""

import os
import unittest

from tests.faults import runs
from tests.support import fake_store, faults, harness, processes

LEASE_S = 5


class StoreRunner(runs.Runner):
    child_name = "ddg-runner"

    def __init__(self, folder, number, words, store):
        super().__init__(folder, number, words)
        self.name, self.store = f"m{number}", store
        self.wrapper = ("unshare", "--uts", "sh", "-c", f'hostname {self.name} && exec "$0" "$@"')

    def status(self, _limit=None):
        return self.store.record

    def is_goose(self):
        return self.status().startswith(f"holder={self.name}.")


class StoreFaults(faults.CommandFaults):
    disk_refuses = None  # Does not apply, because the record is in the store.
    store = None

    def handed_over(self, victim):
        harness.call("handover", "--name", "mail", "--timeout", "5s",
                     env=harness.environment(**victim.variables))

    def machine_died(self, victim):
        """Kills all processes of the machine and leaves it down for a while."""
        with open(f"/proc/{victim.keeper()}/ns/uts", "rb") as space:
            victim.kill()
            processes.kill_all(lambda: processes.inside("uts", space.fileno()))
        self._wait(2)

    def _while_store(self, **how):
        vars(self.store).update(how)
        self._wait(2)
        self.store.clear_faults()

    def store_away(self, _victim):
        self._while_store(is_away=True)

    def store_slow(self, _victim):
        self._while_store(late_s=LEASE_S / 5)

    def store_repeats_writes(self, _victim):
        self._while_store(again_s=LEASE_S)


class StoreRuns(runs.Runs):
    fault_kind = StoreFaults

    def __init__(self, rounds, commands, contain):
        if os.geteuid() != 0:
            raise unittest.SkipTest("this needs root")
        self.commands, self.containment = commands, contain or "sweep"
        self.faults = StoreFaults(rounds, LEASE_S, commands)
        self.store = self.faults.store = fake_store.FakeStore(rounds.folder)
        count = rounds.chance.choice((2, 3))
        self.about = self.setting = f"{count} machines"
        words = ["run", "--name", "mail", *(["--contain", contain] if contain else []),
                 "--stop-timeout", "200ms", "--", *commands.words]
        self.nodes = [StoreRunner(rounds.folder, i, words, self.store) for i in range(count)]
        for node in self.nodes:
            node.start(DUCK_ELECTOR=self.store.elector, DUCK_LEASE=f"{LEASE_S}s", DUCK_ID=node.port)

    def is_settled(self):
        return bool(self.commands.pids()) and f"token={self.commands.newest}," in self.store.record
