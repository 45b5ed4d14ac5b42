"""Tests jobs in a cluster with nodes of a release that does not support them.

usage: old_jobs_test.py PROGRAM
"""

import signal
import subprocess

from tests.e2e.cli import job_test
from tests.released import building
from tests.support import harness

WITHOUT_JOBS = "63b6baf8e0fed97cf3c9e33016fe88bbce20d6ff"


class OldNodes(job_test.JobTest):
    def old_node(self, goose: harness.Node) -> harness.Node:
        package, = (building.packaged(WITHOUT_JOBS) / "package").glob("*.deb")
        subprocess.run(["dpkg-deb", "--extract", package, self.home / str(len(self.nodes))],
                       check=True)
        program = self.home / str(len(self.nodes)) / "usr/bin/duckduckgoose"
        node = self.node()
        return node.start_as([program], DUCK_PORT=node.port, DUCK_DATA=node.data,
                             DUCK_JOIN=goose.address)

    def test_jobs_run_after_an_upgrade_and_do_not_hang_under_an_old_goose(self) -> None:
        goose = self.first()
        nodes = goose, upgraded, old = goose, self.old_node(goose), self.old_node(goose)
        self.until_voters(nodes, 3)
        term = goose.status()["term"]
        self.assert_refused(self.call(goose), harness.CONFIGURATION, "older version")
        upgraded.signal(signal.SIGTERM)
        upgraded.wait()
        upgraded.start()
        self.until_voters(nodes, 3)
        harness.until("the job runs", lambda: self.call(goose, options="--now")[0] == 0)
        self.assertEqual(goose.status()["term"], term, "no election was needed")
        invocation = self.running(goose)
        self.hand_over_to(old, goose)
        self.finish()
        self.assert_ends(invocation, 0, "its result was not saved")


if __name__ == "__main__":
    harness.main()
