"""A unit that asks for a long stop gets a takeover delay by default.

As in unit_test.py, a script stands in for systemctl.
"""

import time

from tests.e2e.cli.units import unit_test
from tests.support import harness, sandbox
from tests.support.runner_fixture import Runner

NOT_GRANTED = "the default takeover delay gives the service no extra time"


class WithDatabase(unit_test.WithRunner):
    def long_stop(self, file: str = "web.service",
                  line: str = "TimeoutStopSec=0") -> dict[str, object]:
        """Writes a file of the unit, and returns the properties that it results in."""
        path = self.home / "units" / file
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"[Service]\n{line}\n")
        if "/" not in file:
            return {"TimeoutStopUSec": "infinity", "FragmentPath": path}
        return {"TimeoutStopUSec": "infinity",
                "DropInPaths": f"{path} {unit_test.LOADED['DropInPaths']}"}

    def entry(self, node: harness.Node) -> dict[str, object]:
        return next(iter(self.ask(node, "/names")["names"]), {})

    def has_note(self, node: harness.Node) -> bool:
        return NOT_GRANTED in node.command("status", "--all", "--json")[1]


class Selection(WithDatabase):
    def delay_with(self, properties: dict[str, object], lines: str = "") -> str:
        """Returns what `status --name` says about the delay."""
        node = self.first()
        self.unit_is("inactive", **properties)
        runner = self.runner(node.port, lines)
        harness.until("the goose knows the runner", lambda: self.entry(node).get("runners"))
        lines_shown = node.command("status", "--name", "web")[1].splitlines()
        runner.stop()
        node.kill()
        return "".join(it for it in lines_shown if it.startswith("takeover delay"))

    def test_unit_or_its_drop_in_asks_for_it(self) -> None:
        for file, line in (("web.service", "TimeoutStopSec = 0"),
                           ("web.service.d/a.conf", "TimeoutSec=0")):
            self.assertIn("10 s (the default", self.delay_with(self.long_stop(file, line)))

    def test_timeout_of_90_s_is_not_enough(self) -> None:
        self.assertEqual(self.delay_with(self.long_stop() | {"TimeoutStopUSec": "1min 30s"}), "")

    def test_timeout_of_91_s_is_enough(self) -> None:
        self.assertIn("10 s (the default",
                      self.delay_with(self.long_stop() | {"TimeoutStopUSec": "1min 31s"}))

    def test_timeout_that_the_unit_has_not_chosen_does_not_count(self) -> None:
        self.assertEqual(self.delay_with(self.long_stop() | {"SourcePath": "/etc/init.d/web"}), "")
        self.assertEqual(self.delay_with(self.long_stop(line="#TimeoutStopSec=0")), "")
        self.assertEqual(self.delay_with(self.long_stop("service.d/all.conf")), "")

    def test_explicit_delay_overrides_it(self) -> None:
        self.assertEqual(self.delay_with(self.long_stop(), "DUCK_TAKEOVER_DELAY=0s"), "")
        self.assertIn("10 s (from the service's settings)",
                      self.delay_with(self.long_stop(), "DUCK_TAKEOVER_DELAY=10s"))


class ExtraTime(WithDatabase):
    def test_unit_outlives_its_lease_once_every_voter_has_confirmed_the_delay(self) -> None:
        node, second, third = self.cluster_for_services()
        third.kill()
        self.runs(node, **self.long_stop())
        harness.until("`status --all` has the note", lambda: self.has_note(node))
        third.start()
        harness.until("the note is gone", lambda: not self.has_note(node))
        self.assertEqual((second.data / "delayed").read_text(), "web\n")
        self.group_has(7)
        self.on("stop", ":")
        began = time.monotonic()
        node.kill()
        harness.until("the keeper has killed the unit", self.is_killed)
        self.assertGreater(time.monotonic() - began, 7)

    def test_voter_confirms_the_delay_only_once_it_can_save_it(self) -> None:
        node = self.first_for_services()
        obstacle = node.data / "delayed.new"
        obstacle.mkdir()
        self.runs(node, **self.long_stop())
        self.assert_says(node, f"cannot write {node.data}/delayed")
        harness.until("`status --all` has the note", lambda: self.has_note(node))
        obstacle.rmdir()
        harness.until("the note is gone", lambda: not self.has_note(node))
        self.assertEqual((node.data / "delayed").read_text(), "web\n")


class FailedHook(WithDatabase):
    def test_does_not_keep_the_service_from_moving(self) -> None:
        node, second, _ = self.cluster_for_services()
        broken, moved = self.home / "broken", self.home / "moved"
        self.runs(node, f"DUCK_ON_DUCK=test ! -e {broken}", **self.long_stop())
        harness.until("the service is running", lambda: self.entry(node).get("state") == "running")
        (unit_test.NAMES / "web").unlink()
        spare = self.node(Runner, second.port)
        spare.log = self.home / "spare.log"
        spare.start_for("web", "--", "sh", "-c", f"touch {moved}; exec sleep infinity")
        harness.until("the spare is waiting", lambda: self.entry(node).get("waiting"))
        broken.touch()
        self.ask(node, "/names/web/handover", b"{}")
        harness.until("the spare has started the service", moved.exists)


if __name__ == "__main__":
    sandbox.main()
