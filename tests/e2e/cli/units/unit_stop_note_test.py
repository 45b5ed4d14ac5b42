"""The note about a unit that was stopped by hand. A script stands in for systemctl."""

from tests.e2e.cli.units.unit_test import RUN, WithScript
from tests.support import sandbox


class Follow(WithScript):
    def test_leaves_a_note_after_a_stop_by_hand_but_not_after_a_crash(self) -> None:
        for state, result in ("failed", "signal"), ("inactive", "success"):
            self.unit_is("active")
            follow = self.start("follow")
            self.goes_on(follow)
            self.unit_is(state, Result=result)
            follow.wait()
            self.assertEqual((RUN / "outside-stop").exists(), result == "success")
        self.assertIn("duckduckgoose disable web", (RUN / "outside-stop").read_text())


if __name__ == "__main__":
    sandbox.main()
