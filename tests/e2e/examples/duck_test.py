"""A node in Python beside nodes of the program: it listens, it votes, and it can be the goose.

usage: duck_test.py PROGRAM; needs examples/python-node/ in PYTHONPATH
"""

import json
import os
import pathlib
import random
import signal
import sys

import election
import record
import rules
import websockets  # noqa: F401  # duck.py needs it

from tests.support import ROOT, harness, pollers

EXAMPLES = ROOT / "examples/python-node"
DUCK = EXAMPLES / "duck.py"
HOLD_MS_MAX = 1000  # Of a promise of 4 s. The node in Python knows no holds.


class PythonDuck(harness.Node):
    """The example, with the same methods as a node of the program."""

    def __init__(self, folder, port):
        super().__init__(folder, port)
        self.more = []

    def start(self, *words, **variables):
        command = [sys.executable, "-B", DUCK, "--port", self.port, "--data", self.data]
        return self.start_as([*map(str, command), *self.more, *words], **variables)


class Duck(harness.ClusterTest):
    def python(self, to, *words):
        duck = self.node(PythonDuck)
        duck.more = ["--join", ",".join(it.address for it in to), *words]
        return duck.start()

    def test_listens_and_prints_each_change(self):
        nodes = self.cluster(3)
        duck = self.python(nodes[:1])
        old = self.until_one_goose(nodes)
        harness.until("duck.py logs the goose",
                      lambda: f"{old.address} is the goose" in duck.words())
        self.assertEqual(duck.status()["goose"]["address"], old.address)
        old.kill()
        new = self.until_one_goose([it for it in nodes if it is not old])
        harness.until("duck.py logs the new goose",
                      lambda: f"{new.address} is the goose" in duck.words())
        self.assertEqual(new.status()["voters"], 3, "expected a node that only listens not to vote")

    def secret_and_certificate(self):
        secret, certificate = pathlib.Path(self.folder, "secret"), pathlib.Path(self.folder, "pem")
        self.assertEqual(harness.call("secret", secret)[0], 0)
        code, pem, err = harness.call("secret", "--for", "node", "--secret-file", secret)
        self.assertEqual(code, 0, err)
        certificate.write_text(pem, encoding="ascii")
        return secret, str(certificate)

    def test_joins_a_cluster_with_a_secret_by_a_certificate(self):
        secret, certificate = self.secret_and_certificate()
        first = self.first(DUCK_SECRET_FILE=secret)
        duck = self.python([first], "--certificate", certificate)
        harness.until("duck.py logs the goose",
                      lambda: f"{first.address} is the goose" in duck.words())
        self.assertEqual([it["key"] for it in first.status()["members"]], ["current"] * 2)

    def test_goes_on_when_it_is_refused(self):
        duck = rules.Rules(record.Record(self.folder, "default", True), True, list)
        duck.receive({"id": "9f3c1a7be204d856"}, {"type": "rejected", "body": {"refusal": "clone"}})
        self.assertEqual(duck.out, [])

    def test_believes_no_death_that_is_not_proven(self):
        duck = rules.Rules(record.Record(self.folder, "default", True), True, list)
        ids = [duck.me["id"], "a" * 16, "b" * 16]
        duck.enrol("default", "5b0e4c1d77aa9e20", {
            "term": 1, "version": 1, "promise_us": 1_000_000, "removed": [],
            "members": [{"id": it, "address": "localhost:1", "may_lead": True} for it in ids]})
        proof = "07" * 32
        goose = {"id": "a" * 16, "starts": 3, "nonce": election.nonce_of(proof)}
        duck.receive(goose, {"type": "heartbeat", "saves": 5, "term": 1,
                             "stamp": {"term": 1, "version": 1},
                             "body": {"round": 1, "promise_us": 1_000_000, "cause": {}}})
        for change in {"starts": 4}, {"id": "b" * 16}, {"nonce": election.nonce_of("08" * 32)}:
            duck.hear_death(goose | change, proof)
            self.assertEqual(duck.goose, goose)
        claim = {"incarnation": goose, "term": 1, "reason": "dead"}
        for change in {}, {"proof": "08" * 32}, {"proof": proof, "successor": "b" * 16}:
            duck.hear(claim | change)
            self.assertEqual(duck.goose, goose)
        duck.hear_death(goose, proof)
        self.assertIsNone(duck.goose)

    def whole(self):
        """Two nodes of the program and one in Python, which all vote."""
        first = self.first()
        second = self.joined(first)
        duck = self.python([first, second], "--voter")
        nodes = [first, second, duck]
        self.until_three_vote(nodes)
        return nodes

    def until_three_vote(self, nodes):
        def settled():
            statuses = [node.status() for node in nodes]
            known = {s["goose"]["id"] for s in statuses if s and s["goose"]}
            voters = {s.get("voters", 3) for s in statuses if s}
            linked = {s.get("voters_connected", 3) for s in statuses if s and s["mode"] == "goose"}
            return all(statuses) and len(known) == 1 and voters == {3} and linked == {3} and \
                all(s["goose"] for s in statuses)
        harness.until("all nodes follow one goose, which has 3 of 3 voters connected", settled)

    def test_votes(self):
        first, second, duck = nodes = self.whole()

        def is_cordoned():
            """As a candidate, duck.py could win without ever granting a vote."""
            if self.until_one_goose(nodes) is duck:  # Only another goose can cordon it.
                duck.stop()
                self.until_one_goose([first, second])
                duck.start()
                self.until_three_vote(nodes)
            return first.command("cordon", duck.address)[0] == 0
        harness.until("duck.py is cordoned", is_cordoned)
        old = self.until_one_goose(nodes)
        other = second if old is first else first
        old.kill()  # two of three voters are left, so the one in Python has to vote
        self.assertIs(self.until_one_goose([other, duck]), other)
        old.start()
        self.until_three_vote(nodes)

    def test_hears_inside_tls_of_a_death_that_was_proven_in_clear(self):
        """To the other voter, which passes the proof on when it asks for a vote."""
        secret, certificate = self.secret_and_certificate()
        first = self.first(DUCK_SECRET_FILE=secret, DUCK_PROMISE=harness.LONG)
        second = self.joined(first, DUCK_SECRET_FILE=secret)
        self.python([first], "--voter", "--certificate", certificate)
        self.until_voters([first, second], 3)
        dead = first.status()["id"]
        os.kill(first.pid(), signal.SIGKILL)
        # Either of the two may win. Both need the one in Python to know of the death.
        harness.until("the surviving duckduckgoose node sees a new goose",
                      lambda: (second.status()["goose"] or {"id": dead})["id"] != dead)

    def test_is_bound_by_a_longer_promise_for_no_longer_than_that(self):
        first, _, duck = nodes = self.whole()
        def longest():
            return json.loads((duck.data / "duck.json").read_text(encoding="utf-8"))["promise_max"]
        for promise, microseconds in (("6s", 6_000_000), ("4s", 4_000_000)):
            code, _, err = first.command("set", "promise", promise)
            self.assertEqual(code, 0, err)
            harness.until(f"duck.py saves promise_max={promise}", lambda: longest() == microseconds)
        self.until_one_goose(nodes)

    def test_tells_the_voters_its_configuration_when_it_knows_no_goose(self):
        duck = rules.Rules(record.Record(self.folder, "default", True), False, list)
        duck.enrol("default", "5b0e4c1d77aa9e20", {
            "term": 3, "version": 2, "promise_us": 50_000, "removed": [],
            "members": [{"id": "9f3c1a7be204d856", "address": "localhost:1", "may_lead": True}]})
        def told():
            duck.tick()
            return duck.out
        to, kind, body, has_config = harness.until("the Python node queues a message", told)[0]
        self.assertEqual((to, kind, has_config), ("9f3c1a7be204d856", "notice", True))
        self.assertNotIn("leader", body)

    def test_is_the_goose_and_hands_over_when_it_is_stopped(self):
        first, second, duck = nodes = self.whole()
        def handed_over():
            if duck.is_goose():
                return True
            code, out, err = first.command("handover", "--to", duck.address)
            self.assertIn(code, (0, harness.TRY_AGAIN), out + err)  # another node may be quicker
            return False
        harness.until("duck.py is the goose", handed_over)
        self.assertIs(self.until_one_goose(nodes), duck)
        token = duck.status()["token"]
        duck.process.terminate()
        self.assertEqual(duck.wait(), 0, duck.words())
        new = self.until_one_goose([first, second])
        self.assertEqual(new.status()["cause_code"], "handover")
        self.assertGreater(new.status()["token"], token)

    def test_agrees_with_the_others_whichever_node_is_killed(self):
        chance = random.Random(7)
        nodes = self.whole()
        askers = self.enterContext(pollers.Pollers(nodes, HOLD_MS_MAX))
        for kills_goose in 4 * [False, True]:
            goose = self.until_one_goose(nodes)
            ducks = [it for it in nodes if it is not goose]
            victim = goose if kills_goose else chance.choice(ducks)
            victim.kill()
            self.until_one_goose([it for it in nodes if it is not victim])
            victim.start()
            self.until_three_vote(nodes)
        askers.verify()
        self.assertGreater(len(askers.tokens()), 3)


if __name__ == "__main__":
    harness.main()
