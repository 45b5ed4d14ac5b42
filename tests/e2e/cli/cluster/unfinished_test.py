"""A change can outlast the command's timeout. The command then reports what is in progress, and how
to check the outcome.
"""

import itertools
import json
import math
import threading
import unittest

from tests.support import fake_node, harness

SLOW = ["--timeout", "1s"]


class Handover(unittest.TestCase):
    """A node responds within 5 s, but the workload can take longer than that to stop."""

    def hand_over(self, name, *looks, options=()):
        """Runs `handover` against a node that accepts it. Later status requests return each (token,
        machine) pair in `looks` in turn, and then repeat the last.
        """
        shown = itertools.chain(looks, itertools.repeat(looks[-1]))
        late = {"in_force": False, "detail": "It ends as soon as its command has ended."}

        def answer(method, path, _):
            if method == "POST":
                return 202, late
            if path.split("?")[0] == "/names":
                return {"names": []}
            has_begun = any(asked == "POST" for asked, _ in node.asked)
            look = next(shown) if has_begun else (7, 1)
            return fake_node.status_of(name if path.startswith("/names/") else "", *look)
        node = fake_node.start(self, answer)
        words = ["--name", name] if name else []
        return harness.call("handover", *words, "--node", node.address, *options)

    def test_returns_when_another_machine_has_taken_over(self):
        for name, text in ("", "localhost:2 is the goose"), ("db", "db is on localhost:2"):
            with self.subTest(name=name):
                looks = (7, 1), (7, 1), (8, 2)
                self.assertEqual(self.hand_over(name, *looks), (0, f"{text}.\n", ""))
                code, out, _ = self.hand_over(name, *looks, options=["--json"])
                self.assertEqual((code, json.loads(out)),
                                 (0, {"in_force": True, "detail": f"{text}."}))

    def test_fails_if_the_old_holder_or_an_unrequested_node_takes_over(self):
        code, _, err = self.hand_over("db", (7, 1), (8, 1))
        self.assertEqual(code, 1)
        self.assertIn("no other machine took over, so db is on localhost:1 again", err)
        code, _, err = self.hand_over("", (7, 1), (8, 2), options=["--to", "0" * 15 + "3"])
        self.assertEqual(code, 1)
        self.assertIn("the requested node did not take over; localhost:2 is the goose", err)

    def test_stops_waiting_after_its_timeout(self):
        for name in "", "db":
            code, out, err = self.hand_over(name, (7, 1), options=SLOW)
            self.assertEqual((code, out), (harness.TRY_AGAIN, ""))
            self.assertIn("It ends as soon as its command has ended. To limit how long a stop can "
                          "take, set DUCK_STOP_TIMEOUT. The change might still be in progress; run "
                          "`duckduckgoose status", err)


class Listing(unittest.TestCase):
    """A move can be verified only if the services were listed before it."""

    COMMANDS = ["cordon"], ["handover", "--name", "db"]
    NO_GOOSE = 503, {"type": "no_goose", "title": "No goose", "status": 503,
                     "detail": "There is no goose."}

    def move(self, words, failures):
        """Moves a service from port 1 to a machine where it fails, after which it returns. The
        first listings have the responses in `failures`.
        """
        def answer(method, path, _):
            has_moved = any(asked == "POST" for asked, _ in node.asked)
            if method == "POST":
                return {"in_force": True, "detail": "Done."}
            if path.startswith("/jobs"):
                return {"jobs": []}
            if path.split("?")[0] != "/names":
                return fake_node.status_of("db" if path.startswith("/names/") else "", 7, 1)
            spare = {"id": f"{2:016x}", "state": "aside", "gave_up": has_moved}
            service = {"name": "db", "goose": {"id": fake_node.STATUS["id"]}, "state": "running",
                       "token": 7 + has_moved, "runners": 1, "waiting": [], "machines": [spare]}
            return (not has_moved and next(failures, None)) or {"names": [service]}
        node = fake_node.start(self, answer)
        return harness.call(*words, "--node", node.address)

    def test_move_is_verified_if_the_listing_succeeds_on_a_retry(self):
        for words in self.COMMANDS:
            with self.subTest(words[0]):
                code, _, err = self.move(words, iter([self.NO_GOOSE]))
                self.assertEqual(code, 1, err)
                self.assertIn("db failed on", err)

    def test_move_proceeds_with_a_warning_if_the_listing_keeps_failing(self):
        for words in self.COMMANDS:
            with self.subTest(words[0]):
                _, out, err = self.move(words, itertools.repeat(self.NO_GOOSE))
                self.assertIn("Done.", out)
                self.assertRegex(err, "warning: cannot list the services.*There is no goose")
                self.assertNotIn("db failed on", err)

    def test_listing_causes_no_warning_if_it_does_not_matter(self):
        done = self.move(["handover", "--name", "db", "--no-verify"],
                         itertools.repeat(self.NO_GOOSE))
        self.assertEqual(done, (0, "Done.\n", ""))

    def cordon_without(self, broken, failure):
        """Cordons an idle machine whose node responds to the path `broken` with `failure`."""
        def answer(method, path, _):
            bodies = {"/names": {"names": []}, "/jobs": {"jobs": []}, broken: failure}
            if method == "POST":
                return {"in_force": True, "detail": "Done."}
            return bodies.get(path.split("?")[0], fake_node.status_of("", 7, 2))
        return harness.call("cordon", "--node", fake_node.start(self, answer).address, *SLOW)

    def test_cordon_fails_if_it_cannot_list_the_services_or_the_jobs(self):
        self.assertEqual(self.cordon_without("/nothing", None)[0], 0)
        not_found = 404, {"type": "not_found", "title": "Not found", "status": 404, "detail": ""}
        for path, failure in itertools.product(("/names", "/jobs"), (not_found, (502, "proxy"))):
            with self.subTest(path=path, status=failure[0]):
                code, _, err = self.cordon_without(path, failure)
                self.assertEqual(code, harness.TRY_AGAIN, err)
                self.assertRegex(err, "cannot check whether .*; the cordon remains in effect")

    def test_cordon_retries_a_listing_that_fails_while_the_goose_changes(self):
        def answer(method, path, _):
            if method == "POST":
                failures["/names"] = self.NO_GOOSE
                return {"in_force": True, "detail": "Done."}
            path = path.split("?")[0]
            bodies = {"/names": {"names": []}, "/jobs": {"jobs": []}}
            return failures.pop(path, None) or bodies.get(path, fake_node.status_of("", 7, 2))
        failures = {}
        done = harness.call("cordon", "--node", fake_node.start(self, answer).address)
        self.assertEqual((done, failures), ((0, "Done.\n", ""), {}))

    def test_listing_is_retried_for_only_a_quarter_of_the_timeout(self):
        """Attempts are at least 100 ms apart, so a slow machine makes even fewer."""
        failures = iter([self.NO_GOOSE] * 10)
        _, _, err = self.move(["handover", "--name", "db", "--timeout", "4s"], failures)
        self.assertIn("warning: cannot list the services", err)


class Verification(unittest.TestCase):
    """The service keeps failing on port 2, although its command is alive."""

    def cordon(self, *words, left_behind=None, recovers_after=math.inf):
        """Cordons port 1. With `left_behind`, the state of its runner, it is cordoned already and
        the service has left. The service runs after `recovers_after` listings.
        """
        own, listings = fake_node.STATUS["id"], itertools.count()

        def answer(method, path, _):
            if method == "POST":
                return {"in_force": True, "detail": "Done."}
            if path.startswith("/jobs"):
                return {"jobs": []}
            if path.startswith("/members"):
                return {"members": [{"id": own, "address": node.address, "voter": True,
                                     "connected": True, "cordoned": bool(left_behind)}]}
            if path.split("?")[0] != "/names":
                return fake_node.status_of("db" if path.startswith("/names/") else "", 7, 2)
            service = {"name": "db", "goose": {"id": own}, "token": 7, "state": "running",
                       "state_ms": 60_000, "runners": 1, "waiting": []}
            if left_behind or any(asked == "POST" for asked, _ in node.asked):
                service |= {"goose": {"id": f"{2:016x}"}, "token": 8,
                            "machines": [{"id": own, "state": left_behind or "aside"}]}
                if next(listings) < recovers_after:
                    service |= {"state": "failing", "command_alive": True}
            return {"names": [service]}
        node = fake_node.start(self, answer)
        return harness.call("cordon", *words, "--node", node.address)

    def test_explicit_timeout_is_not_extended_for_a_service_that_might_recover(self):
        """Listings are 100 ms apart, so the recovery comes after the timeout."""
        code, _, err = self.cordon("--timeout", "8s", recovers_after=90)
        self.assertEqual(code, 1, err)
        self.assertIn("db failed on", err)

    def test_repeated_cordon_ignores_a_service_whose_runner_there_has_failed_or_stopped(self):
        for state in "failed", "stopped":
            with self.subTest(state):
                self.assertEqual(self.cordon(left_behind=state), (0, "Done.\n", ""))


class Unfinished(unittest.TestCase):
    def change(self, *words, answers=True):
        """Runs a command against a node that takes longer than the command's timeout."""
        is_over = threading.Event()
        self.addCleanup(is_over.set)

        def answer(method, path, _):
            if method != "GET" or not answers:
                is_over.wait(harness.LIMIT)
            return fake_node.status_of("db" if path.startswith("/names/") else "", 7, 1)
        self.node = fake_node.start(self, answer)
        code, out, err = harness.call(*words, *SLOW, "--node", self.node.address)
        self.assertEqual((code, out), (harness.TRY_AGAIN, ""), err)
        return err

    def test_timed_out_handover_reports_which_machine_must_still_stop_the_workload(self):
        err = self.change("handover", "--name", "db")
        self.assertIn("db is on localhost:1 and must stop there before it can move", err)
        self.assertIn("set DUCK_STOP_TIMEOUT", err)
        self.assertIn(f"`duckduckgoose status --name db --node {self.node.address}`", err)
        self.assertIn("The goose, localhost:1, must stop its workload", self.change("handover"))

    def test_timed_out_set_cordon_remove_and_leave_say_how_to_check_the_outcome(self):
        for words, look in ((["set", "promise", "2s"], "status --json"), (["cordon"], "status"),
                            (["remove", "0" * 15 + "2", "--confirm", "default"], "members"),
                            (["leave", "--confirm", "default"], "members")):
            with self.subTest(words=words):
                err = self.change(*words)
                self.assertIn("has not answered the request yet", err)
                self.assertIn(f"`duckduckgoose {look} --node {self.node.address}`", err)

    def test_timeout_error_says_that_the_node_did_not_respond(self):
        self.assertIn("did not send a complete response",
                      self.change("set", "promise", "2s", answers=False))


if __name__ == "__main__":
    harness.main()
