"""Runs that no machine has completed, but that must not raise the finding `job_failing`."""

import json

from tests.e2e.cli.jobs import job_retry_test, job_test
from tests.support import harness


class Unfinished(job_retry_test.ServiceJobTest):
    def miss_three_runs(self) -> None:
        """The third invocation ends the second run, so two runs count without any wait."""
        words = self.words_for(self.b, "", every="2s", options=f"--name {self.name}.db")
        for _ in range(3):
            self.assertEqual(harness.call(*words)[0], harness.TRY_AGAIN)

    def test_missed_runs_count_only_while_their_service_is_enabled(self) -> None:
        self.service_on(self.a)
        self.assertEqual(self.a.command("disable", f"{self.name}.db")[0], 0)
        self.miss_three_runs()
        self.assertNotIn("failing", self.record())
        self.assertEqual(self.a.command("enable", f"{self.name}.db")[0], 0)
        self.miss_three_runs()
        self.assertIn("failing", self.record())

    def test_interrupted_run_counts_only_once_no_invocation_is_waiting(self) -> None:
        # A run that --now has started has no window, so only the invocation can keep it open.
        self.assertEqual(self.call(self.a)[0], 0)
        active = self.invoke(self.a, job_test.UNTIL_DONE, options="--now")
        self.until_starts(2)
        spare = self.beside(self.b, "")  # It cannot start an attempt without its service.
        jobs = self.b.data / "jobs"
        harness.until("the spare has joined the run", lambda: jobs.exists() and any(
            it["name"] == self.name for it in json.loads(jobs.read_text()).get("joined", [])))
        active.stop()
        record = harness.until("the run is interrupted",
                               lambda: (it := self.record())["state"] == "interrupted" and it)
        self.assertNotIn("failing", record)
        spare.stop()
        harness.until("the job is failing", lambda: "failing" in self.record())


if __name__ == "__main__":
    harness.main()
