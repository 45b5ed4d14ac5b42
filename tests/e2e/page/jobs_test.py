"""How the web UI shows scheduled jobs, in a real Chromium."""

from tests.e2e.page.fixture import PageTest, main
from tests.support import harness

TIME = "2026-01-01T03:00:00.000Z"


def job(name, state, **changes):
    """An entry of /jobs for a daily job. Unless `attempts` is 0, it has started on machine a."""
    attempt = {} if changes.get("attempts") == 0 else {
        "attempts": 1, "id": "a" * 16, "address": "a:1", "started": TIME}
    return {"name": name, "state": state, "period_ms": 86400000, "invoked": TIME,
            "invoked_ms": 1000} | attempt | changes


EVERY_STATE = [
    job("backup", "succeeded", exit_code=0, lasted_ms=120000, last_success=TIME),
    job("certs", "waiting", attempts=0),
    job("dump", "failed", exit_code=3, lasted_ms=40, last_success=TIME),
    job("index", "running", attempts=2, lasted_ms=5000, skipped=TIME),
    job("report", "missed", attempts=0),
    job("sync", "interrupted")]


class Jobs(PageTest):
    def show(self, jobs):
        node = self.fake_node()
        node.jobs = {"jobs": jobs}
        self.look_at(node)
        return node

    def texts(self, selector):
        return self.run_in_page(
            f"[...document.querySelectorAll('{selector}')].map((it) => it.textContent)")

    def test_a_real_job_is_shown_as_a_job_and_not_as_a_service(self):
        node = self.first()
        words = "only", "--job", "backup", "--every", "1d", "--node", node.address, "--"
        self.assertEqual(harness.call(*words, "false")[0], 1)
        self.look_at(node)
        self.until_shown("Jobs backup every 1 day", f"failed on {node.address} (exit code 1)",
                         "last success: none", without=["ervice", "down"])
        self.assertEqual(harness.call(*words, "true")[0], 0)
        self.until_shown(f"succeeded on {node.address}", without=["last success: none"])
        self.assertEqual(self.browser.errors(), [])

    def test_sorts_jobs_that_need_attention_first(self):
        self.show(EVERY_STATE)
        self.until_shown("took 2 min", "running on a:1", "attempt 2", "a later run was skipped",
                         "waiting invoked at", without=["undefined", "NaN"])
        self.assertEqual(self.texts("#jobs .service"),
                         ["dump", "report", "sync", "index", "backup", "certs"])
        self.assertEqual(self.texts("#jobs .bad"),
                         ["failed on a:1 (exit code 3)", "missed", "interrupted on a:1"])

    def test_the_jobs_section_is_hidden_if_there_are_no_jobs(self):
        node = self.show(EVERY_STATE)
        self.until_shown("Jobs")
        node.jobs = {"jobs": []}
        self.until_shown("is the goose", without=["Jobs"])

    def test_a_failed_refresh_shows_the_last_known_state_of_each_job(self):
        node = self.show([job("index", "running")])
        self.until_shown("running on a:1", without=["last known"])
        node.jobs = None
        self.until_shown("last known state: running on a:1")

    def test_many_long_names_fit_on_a_phone(self):
        self.browser.look_like(360, 700)
        self.addCleanup(self.browser.look_like, 1120, 800)
        self.show([job(f"{'x' * 60}{it}", "interrupted", address="<img src=x>")
                   for it in range(128)])
        self.until_shown("116 more", "interrupted on <img src=x>")
        self.assertLessEqual(self.run_in_page("document.documentElement.scrollWidth"), 360)


if __name__ == "__main__":
    main()
