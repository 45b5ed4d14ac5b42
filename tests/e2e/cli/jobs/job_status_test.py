"""How scheduled jobs appear in the commands that do not run them."""

import json
import urllib.request

from tests.e2e.cli.jobs.job_test import UNTIL_DONE, JobTest
from tests.support import fake_runner, harness


class Status(JobTest):
    def assert_is_not_a_service(self, node: harness.Node) -> None:
        for words, code in ((["status"], harness.TRY_AGAIN), (["history"], 0), (["handover"], 1),
                            (["wait", "--timeout", "1s"], harness.TRY_AGAIN)):
            with self.subTest(command=words[0], node=node.address):
                result, out, err = node.command(*words, "--name", self.name)
                self.assertEqual(result, code)
                self.assertIn(f"{self.name} is a scheduled job", out + err)
        self.assert_refused(harness.call("only", "--name", self.name, "--node", node.address, "--",
                                         "true"), harness.TRY_AGAIN, "is a scheduled job")
        self.assertEqual(self.ask(node, "/names")["names"], [])
        self.assertEqual(node.command("spread")[1], "there are no services\n")
        survey = node.survey()
        codes = {it["code"] for it in survey["findings"] if self.name in it["what"]}
        self.assertEqual(codes - {"job_failing"}, set())
        with urllib.request.urlopen(f"http://{node.address}/metrics") as page:
            self.assertNotIn("duckduckgoose_name_", page.read().decode())

    def test_a_job_is_never_shown_as_a_service_that_is_down(self) -> None:
        first = self.invoke(self.b, f"{UNTIL_DONE}; exit 3")
        self.until_starts(1)
        second = self.waiting(self.c)
        self.assert_is_not_a_service(self.b)
        self.assert_is_not_a_service(self.c)
        self.finish()
        first.wait()
        second.wait()
        self.assert_is_not_a_service(self.a)

    def test_status_does_not_show_a_job_that_declines_the_lease_as_a_service(self) -> None:
        self.assertEqual(self.call(self.a)[0], 0)
        with fake_runner.connect_to(self.b) as line, line.makefile() as responses:
            line.settimeout(harness.LIMIT)
            say = fake_runner.FakeRunner.say
            say(line, type="runner", protocol=[1, 1], version="test", run="0" * 32, name=self.name,
                priority=100, job=True)
            say(line, type="report", state="aside", why="db is elsewhere", trouble="no db")
            say(line, type="ask", number=1, **{"is": "over"})
            self.assertTrue(any(json.loads(it).get("number") == 1 for it in responses))
            self.assert_is_not_a_service(self.b)
            self.assert_is_not_a_service(self.c)

    def test_a_non_voter_does_not_mistake_a_job_for_a_service(self) -> None:
        goose = self.first()
        self.assertEqual(goose.command("set", "voters", "1")[0], 0)
        observer = self.node().start(DUCK_JOIN=goose.address)
        self.until_one_goose([goose, observer])
        self.assertEqual(self.call(goose)[0], 0)
        self.assert_is_not_a_service(observer)

    def test_history_does_not_report_a_job_as_down_when_there_is_no_goose(self) -> None:
        lonely = self.node().start(DUCK_JOIN=f"localhost:{harness.free_port()}")
        harness.until("the node without a goose responds", lonely.status)
        self.assertIn("no history of a service", lonely.command("history", "--name", self.name)[1])

    def test_json_lists_the_jobs(self) -> None:
        self.assertEqual(self.call(self.b, "exit 3")[0], 3)
        for words, key in ([], "mode"), (["--all"], "findings"):
            out = self.c.command("status", *words, "--json")[1]
            self.assertEqual(out.count("\n"), 1)
            self.assertIn(key, json.loads(out))
            self.assertIn((self.name, "failed", 3, self.b.address),
                          [(it["name"], it["state"], it["exit_code"], it["address"])
                           for it in json.loads(out)["jobs"]])

    def test_json_has_an_empty_job_list_if_there_are_no_jobs(self) -> None:
        node = self.first()
        for words in [], ["--all"]:
            self.assertEqual(json.loads(node.command("status", *words, "--json")[1])["jobs"], [])

    def test_a_successful_run_clears_the_finding_about_a_failed_job(self) -> None:
        self.assertEqual(self.call(self.b, "exit 3")[0], 3)
        self.assertEqual(len(self.notes("findings")), 1)
        self.assertEqual(self.call(self.b, "true")[0], 0)
        self.assertEqual(self.notes("findings"), [])


class ElectionTimeout(JobTest):
    def test_set_promise_warns_about_jobs_it_would_block_even_after_a_failover(self) -> None:
        self.hand_over_to(self.a, self.b)
        self.assertEqual(self.call(self.a)[0], 0)
        self.assertRegex(self.c.command("set", "promise", "6s")[2], f"warning: .* {self.name}\n")
        self.assertEqual(self.c.command("set", "promise", harness.PROMISE)[::2], (0, ""))
        self.a.kill()  # Otherwise it would report the job's last lease to the next goose.
        harness.until("`set promise 6s` succeeds",
                      lambda: self.c.command("set", "promise", "6s")[0] == 0)
        code, out, err = self.c.command("set", "promise", "7s", "--json")
        self.assertEqual(code, 0)
        self.assertIn("is 7s", json.loads(out)["detail"])
        self.assertRegex(err, f"warning: these jobs cannot run .* above 5s: {self.name}\n")
        self.assertEqual(self.c.command("set", "promise", "8s", "--quiet"), (0, "", ""))

    def test_there_is_no_warning_from_set_promise_if_there_are_no_jobs(self) -> None:
        self.assertEqual(self.first().command("set", "promise", "6s")[::2], (0, ""))


if __name__ == "__main__":
    harness.main()
