"""`duckduckgoose history` shows which node was the goose, for how long and why."""

import json
import signal

from tests.support import harness
from tests.support.secret_fixture import SecretTest


class History(SecretTest):
    def rows(self, node, *words):
        """Returns the table's rows without the header, and standard error."""
        code, out, err = node.command("history", *words)
        self.assertEqual(code, 0, err)
        title, *rows = out.splitlines()
        self.assertEqual(title.split(), ["GOOSE", "TOKEN", "FROM", "FOR", "GAP", "BECAUSE"])
        return rows, err

    def test_merges_the_histories_of_all_nodes_and_lists_unresponsive_ones(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        rows, err = self.rows(old)
        self.assertEqual((len(rows), err), (1, ""))
        self.assertIn(f"{old.address} created the cluster", rows[0])
        old.kill()
        rest = [node for node in nodes if node is not old]
        new = self.until_one_goose(rest)
        duck = next(node for node in rest if node is not new)
        rows, err = self.rows(duck)
        self.assertEqual([row.split()[0] for row in rows], [new.address, old.address])
        self.assertIn(f"the previous goose, {old.address}, did not respond", rows[0])
        self.assertEqual(err, "duckduckgoose: the history might be incomplete: no response from "
                              f"{old.address}\n")
        self.assertEqual(len(self.rows(duck, "-n", "1")[0]), 1)
        self.assertEqual(len(self.rows(duck, "--since", "24h")[0]), 2)

    def test_restarted_node_learns_the_tenures_that_it_missed(self):
        """The web UI uses only the local history, so a missed tenure would look like an outage."""
        first, *rest = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE)
        first.stop()
        goose = self.until_one_goose(rest)
        harness.until("the new goose has led for more than 1.25 election timeouts",
                      lambda: goose.status()["since_ms"] > 1250 * harness.SHORT_PROMISE_S)
        for _ in range(2):  # The node might have seen the first tenure before it exited.
            self.hand_over_to(next(it for it in rest if it is not goose), through=goose)
            goose = self.until_one_goose(rest)

        def seen_by(node):
            """Returns the last two tokens and the last gap."""
            tenures = self.ask(node, "/history")["tenures"]
            return [it["token"] for it in tenures[:2]], tenures[0].get("gap_ms")

        def agree():
            """The gap can come from any voter, and each has measured its own."""
            (tokens, gap_ms), (goose_tokens, goose_gap_ms) = seen_by(first), seen_by(goose)
            return (tokens == goose_tokens and None not in (gap_ms, goose_gap_ms)
                    and abs(gap_ms - goose_gap_ms) < 500 * harness.SHORT_PROMISE_S)
        first.start()
        self.until_one_goose([first, *rest])
        harness.until("the restarted node and the goose report the same last two tokens and gap",
                      agree)

    def test_is_kept_when_all_nodes_restart(self):
        nodes = self.cluster(3)
        token = self.until_one_goose(nodes).status()["token"]
        for node in nodes:
            harness.until(f"{node.address} has saved its history", (node.data / "history").exists)
        for node in nodes:
            node.signal(signal.SIGTERM)
        for node in nodes:
            node.wait()
            node.start()
        goose = self.until_one_goose(nodes)
        code, out, err = goose.command("history", "--json")
        self.assertEqual((code, err), (0, ""))
        tenures = json.loads(out)["tenures"]
        self.assertEqual(tenures[0]["token"], goose.status()["token"])
        self.assertNotIn("until", tenures[0])
        self.assertEqual(tenures[-1]["token"], token)
        self.assertIn("until", tenures[-1])

    def test_falls_back_to_another_node_or_to_disk_if_the_local_node_is_down(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        for node in nodes:
            harness.until(f"{node.address} has saved its history", (node.data / "history").exists)
        old.kill()
        self.until_one_goose([node for node in nodes if node is not old])
        own = harness.environment(DUCK_PORT=old.port, DUCK_DATA=old.data)
        code, out, err = harness.call("history", env=own)
        self.assertEqual(code, 0, err)
        self.assertEqual(len(out.splitlines()), 3, out)
        self.assertIn(f"{old.address} is not responding; querying localhost:", err)
        for node in nodes:
            node.kill()
        code, out, err = harness.call("history", env=own)
        self.assertEqual(code, harness.NOBODY, err)
        self.assertTrue(out.startswith("this machine has seen no goose since 20"), out)
        self.assertIn(f"\n{old.address} ", out)
        self.assertIn("no node is responding; showing the history saved on this machine", err)

    def test_shows_handover_reasons_only_to_operators(self):
        secret = ("--secret-file", self.secret)
        first = self.node().start(*secret)
        harness.until("the first node is the goose", first.is_goose)
        nodes = [first, *(self.node().start(*secret, DUCK_JOIN=first.address) for _ in range(2))]
        self.until_voters(nodes, 3)
        code, _, err = nodes[1].command("handover", "--because", "kernel update", *secret)
        self.assertEqual(code, 0, err)
        goose = self.until_one_goose(nodes)
        self.assertTrue(self.rows(goose, *secret)[0][0].endswith(": kernel update"))
        self.assertNotIn("kernel update", "".join(self.rows(goose)[0]),
                         "expected `history` to hide the reason without the secret")
        for certificate, expected in ((self.certificate("operator"), True), (None, False)):
            status, body = self.caller(first.port, certificate).ask("GET", "/history")
            self.assertEqual((status, "kernel update" in body), (200, expected))
        path = f"/peers/{first.status()['id']}/history"

        def relayed_history():
            status, body = self.caller(goose.port, None).ask("GET", path)
            return status == 200 and body
        self.assertNotIn("kernel update", harness.until(f"GET {path} succeeds", relayed_history),
                         "expected a relayed history to hide the reason without the secret")

    def test_handover_refuses_an_empty_overlong_or_unprintable_reason(self):
        node = self.first()
        for words in "", "a\nb", "\x1b[2J", "x" * 201:
            self.assert_refused(node.command("handover", "--because", words), harness.USAGE,
                                "--because")

    def test_refuses_an_invalid_limit_or_duration_and_shows_the_expected_form(self):
        node = self.first()
        self.assert_refused(node.command("history", "-n", "0"), harness.USAGE, "--limit",
                            "1 to 100")
        self.assert_refused(node.command("history", "--since", "1"), harness.USAGE, "--since",
                            "unit")


if __name__ == "__main__":
    harness.main()
