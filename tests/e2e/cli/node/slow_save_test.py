"""Slow writes of the state file. The goose stays the goose if a write finishes within its lease."""

import itertools
import json
import pathlib
import subprocess
import urllib.request

from tests.support import harness
from tests.support.processes import alive, kill
from tests.support.run_fixture import RunTest


class SlowSave(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.slowness = pathlib.Path(self.folder, "slowness")
        self.slowness.write_text("0")
        slow = PRELOAD | {"SLOW_SAVE": self.slowness}
        self.goose = self.first(**slow)
        self.ducks = [self.joined(self.goose) for _ in range(2)]
        self.until_voters([self.goose, *self.ducks], 3)

    def save(self, milliseconds):
        """Makes the goose save its state once, with this delay, by removing an observer."""
        observer = self.joined(self.goose)
        harness.until("the observer has joined",
                      lambda: (observer.status() or {}).get("role") == "observer")
        id = observer.status()["id"]
        self.slowness.write_text(str(milliseconds // 2))  # A save syncs a file and its directory.
        code, _, words = self.goose.command("remove", id)
        self.slowness.write_text("0")
        observer.kill()
        return code, words

    def test_save_that_finishes_within_the_lease_does_not_disturb_the_goose(self):
        before = self.goose.status()
        for milliseconds in (5, 50, 1200):
            code, words = self.save(milliseconds)
            after = self.goose.status()
            self.assertEqual((code, after["token"], after["starts"], after["mode"]),
                             (0, before["token"], before["starts"], "goose"),
                             "expected `remove` to exit with 0, and the goose to keep its token, "
                             f"start count and mode, after a {milliseconds} ms save: {words}")

    def test_save_that_outlasts_the_lease_causes_an_election_but_not_a_restart(self):
        before = self.goose.status()
        self.save(7_000)  # longer than the lease, but too short for the keeper to kill the node
        harness.until("the old goose reports a higher token", lambda: (
               (self.goose.status() or {}).get("token", 0) > before["token"]))
        self.assertEqual(self.goose.status()["starts"], before["starts"],
                         "expected the old goose's start count to stay the same")
        self.until_one_goose([self.goose, *self.ducks])


class SlowDisk(harness.ClusterTest):
    def test_is_reported_by_status_all(self):
        slowness = pathlib.Path(self.folder, "slowness")
        slowness.write_text("0")  # The goose would not promote a slow node to voter.
        goose = self.first()
        slow = self.joined(goose, **PRELOAD, SLOW_SAVE=slowness)
        self.until_voters([goose, slow, self.joined(goose)], 3)
        slowness.write_text("300")  # Two syncs per save exceed a tenth of the election timeout.
        values = itertools.count(100)

        def is_found():
            goose.command("set", "replace-after", f"{next(values)}s")  # All nodes save it.
            return f"{slow.address} has a slow disk" in goose.command("status", "--all")[1]
        harness.until("`status --all` reports the slow disk", is_found)

    def test_pending_write_is_reported_until_it_ends(self):
        def pending_ms():
            with urllib.request.urlopen(f"http://{node.address}/status?figures") as answer:
                return json.load(answer)["figures"].get("pending_write_ms", 0)
        slowness = pathlib.Path(self.folder, "slowness")
        slowness.write_text("0")
        node = self.first(**PRELOAD, SLOW_SAVE=slowness)
        slowness.write_text("8000")
        # If the node has already written its history, the next write is a minute away.
        harness.until("a write has been pending for 1 s", lambda: pending_ms() > 1000,
                      60 + harness.LIMIT)
        slowness.write_text("0")
        harness.until("no write is pending", lambda: pending_ms() == 0)


class SlowSaveOfRun(RunTest):
    def test_command_waits_for_a_renewal_if_little_lease_is_left(self):
        """The goose's first save after its election uses up nearly all of its lease."""
        slowness = pathlib.Path(self.folder, "slowness")
        slowness.write_text("2000")
        node = self.run_one("--once", "--grace", "2s", cmd=["true"], **PRELOAD,
                            SLOW_SAVE=slowness)
        self.assertEqual(node.wait(), 0, node.words())
        self.assert_says(node, "waiting for the next lease renewal before starting the command")

    def test_command_is_killed_if_the_keeper_dies_during_a_slow_save(self):
        slowness = pathlib.Path(self.folder, "slowness")
        slowness.write_text("0")
        goose = self.run_one(DUCK_PROMISE=harness.LONG, **PRELOAD, SLOW_SAVE=slowness)
        harness.until("the node is the goose", goose.is_goose)
        self.addCleanup(kill, goose.pid())
        command, daemon = self.started()
        observer = self.joined(goose)
        harness.until("the observer has joined",
                      lambda: (observer.status() or {}).get("role") == "observer")
        slowness.write_text("30000")
        words = [harness.PROGRAM, "remove", observer.status()["id"], "--node", goose.address]
        with subprocess.Popen(words, env=harness.environment(), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as remove:
            harness.until("the goose stops responding", lambda: goose.status(0.2) is None)
            goose.process.kill()
            harness.until("the command and its daemon are dead",
                          lambda: not alive(command) and not alive(daemon))
            self.assertIsNone(goose.status(0.2), "expected the slow save to still block the goose")
            remove.kill()


if __name__ == "__main__":
    PRELOAD = harness.preloading(harness.path_argument(2))
    harness.main()
