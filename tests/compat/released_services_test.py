"""The default takeover delay and the owner of a virtual IP, beside the previous release.

    released_services_test.py PROGRAM RELEASED
"""

from tests.e2e.cli.services import shared_vip_test
from tests.e2e.cli.units import default_delay_test
from tests.support import harness, release_fixture, sandbox
from tests.support.release_fixture import EARLIER, NOW
from tests.support.runner_fixture import Runner


class OldOwner(shared_vip_test.SharedVip):
    def owner_program(self) -> str:
        return release_fixture.other_program()


class DefaultDelay(default_delay_test.WithDatabase, release_fixture.ReleasesTest):
    def test_is_not_granted_beside_an_old_goose_or_voter(self) -> None:
        for releases in (EARLIER, NOW, NOW), (NOW, NOW, EARLIER):
            nodes = self.cluster_of(*releases, promise="1s")
            (self.home / "calls").write_text("")
            runner = self.runs(nodes[1], **self.long_stop())
            harness.until("`status --all` has the note", lambda it=nodes[1]: self.has_note(it))
            runner.stop()
            self.end_all()

    def test_holds_up_an_old_spare_when_the_goose_is_lost_with_the_service(self) -> None:
        goose, other, third = self.cluster_of(NOW, NOW, EARLIER, promise="1s")
        self.runs(goose, **self.long_stop())
        harness.until("`status --all` has the note", lambda: self.has_note(goose))
        third.stop()
        third.restart_as(NOW)
        harness.until("the note is gone", lambda: not self.has_note(goose))
        seen = self.home / "seen"
        spare = self.node(Runner, other.port)
        spare.log = self.home / "spare.log"
        script = f"cp {self.group}/cgroup.kill {seen}.new; mv {seen}.new {seen}; exec sleep 1d"
        spare.start_as([release_fixture.other_program(), "run", "--name", "web", "--port",
                        str(other.port), "--", "sh", "-c", script])
        harness.until("the spare is waiting", lambda: self.entry(goose).get("waiting"))
        self.group_has(7)
        self.on("stop", ":")
        goose.kill()
        harness.until("the spare has started", seen.exists)
        self.assertEqual(seen.read_text(), "1", "expected the unit to have been killed by then")


if __name__ == "__main__":
    sandbox.main()
