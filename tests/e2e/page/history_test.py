"""Compares the timelines in every voter's web UI with `duckduckgoose history` after restarts."""

import json

from tests.e2e.page.fixture import PageTest, main
from tests.support import harness
from tests.support.runner_fixture import ServiceTest


class Timelines(PageTest, ServiceTest):
    def printed(self, *words):
        """Returns the tenures that `history` prints, newest first."""
        code, out, err = self.c.command("history", "--json", *words)
        self.assertEqual(code, 0, out + err)
        return json.loads(out)["tenures"]

    def drawn(self, timeline):
        """Returns the token and the description of each tenure's bar, newest first."""
        return sorted(map(tuple, self.run_in_page(
            f"[...document.querySelectorAll('#{timeline} .span.tenure')].map((it) =>"
            " [Number(it.dataset.key.match(/t(\\d+)$/)[1]), it.ariaLabel])")), reverse=True)

    def until_drawn_as_printed(self, node, timeline, *words):
        def agree():
            printed, drawn = self.printed(*words), self.drawn(timeline)
            return [it["token"] for it in printed] == [token for token, _ in drawn] and all(
                it["goose"]["address"].split(":")[-1] in text
                for it, (_, text) in zip(printed, drawn))
        harness.until(f"#{timeline} on {node.address} has the tenures that `history` prints", agree,
                      show=lambda: (self.printed(*words), self.drawn(timeline)))

    def until_running_on(self, node):
        harness.until(f"the service is running on {node.address}", lambda: (
            (it := self.entry()).get("state") == "running"
            and it["goose"]["address"] == node.address))

    def move_to(self, node):
        harness.until(f"`handover --name` to {node.address} succeeds", lambda: self.c.command(
            "handover", "--name", self.name, "--to", node.address)[0] == 0)
        self.until_running_on(node)

    def test_of_every_voter_match_the_history_command_after_restarts(self):
        a, b, c = voters = self.a, self.b, self.c
        self.run_at(b.port)
        self.until_running_on(b)
        self.run_at(c.port)

        # While a is down, it misses a tenure of b and three moves.
        self.hand_over_to(a, through=c)
        self.assertEqual(a.stop(), 0)
        if self.until_one_goose([b, c]) is not b:
            self.hand_over_to(b, through=c)
        for to in c, b, c:
            self.move_to(to)

        # The goose crashes, so quorum is lost until a is back.
        b.kill()
        harness.until("c has no quorum", lambda: (it := c.status())
                      and it["cause_code"] == "no_majority" and it["since_ms"] > 1500)
        a.start()
        self.until_one_goose([a, c])
        self.until_running_on(c)
        b.start()
        self.until_voters(voters, 3)

        self.assertGreaterEqual(len(self.printed("--name", self.name)), 4)
        self.assertIn(True, [it.get("quorum_lost") for it in self.printed()])
        for node in voters:
            with self.subTest(node.address):
                self.look_at(node)
                self.until_drawn_as_printed(node, "timeline")
                self.until_drawn_as_printed(node, "lanes", "--name", self.name)
                self.until_shown("lost its quorum")
        self.assertEqual(self.browser.errors(), [])


if __name__ == "__main__":
    main()
