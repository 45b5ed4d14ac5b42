"""GET /events and GET /names/NAME/events send the current state first, and then each change."""

import json
import re
import subprocess
import sys
import time
import urllib.request

from tests.support import ROOT, fake_runner, harness

PAGE = ROOT / "docs/api.md"


class EventsTest(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.answers = []
        self.addCleanup(self.close_all)

    def close_all(self):
        for answer in self.answers:
            answer.close()

    def events(self, node, path="/events"):
        """Opens the stream, and returns an iterator of (event name, data) pairs."""
        answer = urllib.request.urlopen(f"http://{node.address}{path}", timeout=harness.LIMIT)
        self.answers.append(answer)
        self.assertEqual(answer.headers["Content-Type"], "text/event-stream")
        return self.parsed(answer)

    def parsed(self, lines):
        event, deadline = {}, time.monotonic() + harness.LIMIT
        for line in lines:  # Keepalive comments prevent the socket from timing out.
            assert time.monotonic() < deadline, f"expected an event within {harness.LIMIT} s"
            key, _, value = line.decode().rstrip("\n").partition(": ")
            if key:
                event[key] = value
            elif event:
                yield event["event"], json.loads(event["data"])
                event, deadline = {}, time.monotonic() + harness.LIMIT

    def until_event(self, events, name):
        """Returns the data of the next event with this name."""
        return next(data for found, data in events if found == name)


class Events(EventsTest):
    def test_report_a_change_of_goose(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        duck = next(node for node in nodes if node is not old)
        events = self.events(duck)
        name, state = next(events)
        self.assertEqual((name, state["id"]), ("state", duck.status()["id"]))
        self.assertEqual(state["goose"]["address"], old.address)
        self.assertEqual(old.command("handover")[0], 0)
        self.assertIn(f"{old.address} handed over", self.until_event(events, "no_goose")["cause"])
        told = self.until_event(events, "goose")
        new = self.until_one_goose(nodes).status()
        self.assertEqual(told["goose"], {"id": new["id"], "address": new["address"]})
        self.assertEqual(told["token"], new["token"])
        self.assertEqual(told["previous"], {"id": state["goose"]["id"], "token": state["token"]})
        self.assertLess(told["gap_ms"], 4000, "expected a gap shorter than the election timeout")

    def test_report_new_members_and_lost_connections(self):
        goose = self.first()
        events = self.events(goose)
        duck = self.joined(goose)
        added = self.until_event(events, "members")["added"]
        self.assertEqual(added, [duck.status()["id"]])
        others = [self.joined(goose)]
        self.until_voters([goose, duck, *others], 3)
        duck.kill()
        lost = ("link", {"id": added[0], "connected": False})
        self.assertIn(lost, events)

    def test_can_be_read_with_curl_and_include_keepalive_comments(self):
        node = self.first()
        with subprocess.Popen(["curl", "-sN", f"{node.address}/events"],
                              stdout=subprocess.PIPE) as curl:
            self.assertEqual(next(self.parsed(curl.stdout))[0], "state")
            self.assertEqual(curl.stdout.readline(), b":\n")
            curl.kill()

    def test_documented_example_client_prints_each_goose(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        program = re.search("(?s)```python\n(.*?)```", PAGE.read_text(encoding="utf-8"))[1]
        reader = subprocess.Popen(
            [sys.executable, "-c", program.replace("localhost:4001", goose.address)],
            stdout=subprocess.PIPE, text=True)
        self.addCleanup(reader.wait)
        self.addCleanup(reader.stdout.close)
        self.addCleanup(reader.kill)
        self.assertEqual(reader.stdout.readline(), f"{goose.address}\n")
        self.assertEqual(goose.command("handover")[0], 0)
        self.assertIn(f"{self.until_one_goose(nodes).address}\n", reader.stdout)

    def test_are_limited_to_32_subscribers(self):
        node = self.first()
        readers = [self.events(node) for _ in range(32)]
        for reader in readers:
            self.assertEqual(next(reader)[0], "state")
        self.assertEqual(harness.code_of(node, "GET", "/events"), 503)
        self.assertEqual(harness.code_of(node, "HEAD", "/events"), 200)
        self.assertTrue(node.is_goose())
        self.close_all()
        harness.until("/events accepts a subscriber again",
                      lambda: harness.code_of(node, "GET", "/events") == 200)


class EventsOfNames(EventsTest, fake_runner.FakeRunnersTest):
    def test_report_the_active_machine_on_every_node(self):
        nodes = self.cluster_for_services()
        all_events = [self.events(node, "/names/mail/events") for node in nodes]
        for events in all_events:
            name, state = next(events)
            self.assertEqual((name, state["goose"]), ("state", None))
            self.assertIn("no machine is running mail or waiting to run it", state["cause"])
        for node in nodes[:2]:
            self.runners.append(fake_runner.FakeRunner(self.book, node, "mail"))
            harness.until("service mail is active on a machine", lambda: self.book.holder("mail"))
        first, second = self.runners
        for runs in first, second:
            for node, events in zip(nodes, all_events):
                told = self.until_event(events, "goose")
                self.assertEqual((told["goose"]["address"], told["token"]),
                                 (runs.node.address, runs.token))
                self.assertEqual(told["mode"], "goose" if node is runs.node else "duck")
            if runs is first:
                first.end()
                harness.until("service mail moves to the spare",
                              lambda: self.book.holder("mail") is second)
        second.end()
        for events in all_events:
            self.assertIsNone(self.until_event(events, "no_goose")["goose"])

    def test_stream_stays_open_while_the_cluster_has_no_goose(self):
        nodes = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE)
        goose = self.until_one_goose(nodes)
        asked, holder = (node for node in nodes if node is not goose)
        self.runners.append(fake_runner.FakeRunner(self.book, holder, "mail"))
        harness.until("service mail is active on a machine", lambda: self.book.holder("mail"))
        events = self.events(asked, "/names/mail/events")
        self.assertEqual(next(events)[1]["goose"]["address"], holder.address)
        for node in goose, holder:
            node.kill()
        self.assertIn("voters", self.until_event(events, "no_goose")["cause"])
        for node in goose, holder:
            node.start(DUCK_PROMISE=harness.SHORT_PROMISE)
        self.assertEqual(self.until_event(events, "goose")["goose"]["address"], holder.address)

    def test_have_a_limit_of_32_subscribers_separate_from_cluster_events(self):
        node = self.first()
        for _ in range(32):
            self.assertEqual(next(self.events(node, "/names/mail/events"))[0], "state")
        self.assertEqual(harness.code_of(node, "GET", "/names/mail/events"), 503)
        self.assertEqual(harness.code_of(node, "HEAD", "/names/mail/events"), 200)
        self.assertEqual(harness.code_of(node, "GET", "/events"), 200,
                         "expected /events to have its own subscriber limit")


if __name__ == "__main__":
    harness.main()
