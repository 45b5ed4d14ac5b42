"""Operators change the cluster: remove, leave, handover, reset, init. They can ask any node."""

import concurrent.futures
import json
import os
import socket
import subprocess
import urllib.error
import urllib.request

from tests.support import harness


class Remove(harness.ClusterTest):
    def test_says_what_the_cluster_survives(self):
        nodes = self.cluster(5)
        code, out, err = nodes[0].command("remove", nodes[4].address)
        self.assertEqual(code, 0, err)
        self.assertEqual(out.splitlines(), [
            f"{nodes[4].address} has been removed.",
            "The cluster now survives 1 failure (previously it could survive 2)."])

    def test_warns_but_does_not_prompt_if_the_observer_cannot_vote(self):
        nodes = self.cluster(3)
        observer = self.node().start("--observer", "--join", nodes[0].address)
        self.until_one_goose([*nodes, observer])
        # A script that is started by hand inherits the terminal.
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"no\n")
        result = subprocess.run(
            [harness.PROGRAM, "remove", nodes[2].address, "--node", nodes[0].address],
            stdin=terminal, capture_output=True, text=True, timeout=harness.LIMIT, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("now cannot survive any failure", result.stdout)

    def test_that_leaves_one_voter_must_be_confirmed(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        gone, asked = (node for node in nodes if node is not goose)
        words = ("remove", gone.address, "--node", asked.address)
        for more, typed in (((), ""), ((), "yes\n"), (("--confirm", "pond"), "default\n"),
                            (("--quiet",), "default\n"), (("--json",), "default\n")):
            with self.subTest(more=more, typed=typed):
                code, out, err = harness.call(*words, *more, typed=typed)
                self.assertEqual(code, harness.USAGE, out + err)
                self.assertIn("removal cancelled", err)
                self.assertIn("--confirm default", err)
                self.assertEqual(bool(out), not more or more[0] == "--confirm")
        self.assertEqual(goose.status()["voters"], 3)
        code, out, err = harness.call(*words, typed="default\n")
        self.assertEqual(code, 0, err)
        self.assertIn(f"survive 1 failure. Without {gone.address} it cannot survive any", out)
        self.assertIn("now cannot survive any failure (previously it could survive 1)", out)
        self.until_voters([goose, asked], 1)

    def test_does_not_wait_for_ever_for_a_script(self):
        nodes = self.cluster(3)
        words = [harness.PROGRAM, "leave", "--node", nodes[2].address]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as asking:
            self.assertEqual(asking.wait(harness.LIMIT), harness.USAGE)
        self.assertEqual(self.until_one_goose(nodes).status()["voters"], 3)

    def test_a_duck_through_another_duck(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        gone, asked = [node for node in nodes if node is not goose]
        term = goose.status()["term"]
        code, out, err = asked.command("remove", gone.address, "--confirm", "default")
        self.assertEqual(code, 0, out + err)
        status = harness.until("the removed duck reports the role `removed`",
                               lambda: (s := gone.status()) and s["role"] == "removed" and s)
        self.assertEqual(status["mode"], "duck")
        self.assertEqual(goose.status()["term"], term, "expected no election after the removal")
        self.assertNotIn(gone.address, goose.status()["peers"])
        # Removing it once more is no error.
        self.assertEqual(asked.command("remove", status["id"])[0], 0)
        self.assert_not_ready(gone)
        # It never becomes a candidate, also after a restart.
        gone.kill()
        gone.start()
        harness.until("the removed duck reports the role `removed` after its restart",
                      lambda: (s := gone.status()) and s["role"] == "removed")
        self.assert_not_ready(gone)
        self.assertTrue(goose.is_goose())

    def assert_not_ready(self, removed):
        """A load balancer must not send clients to this node."""
        for path in ("/readyz", "/duck", "/goose"):
            with self.assertRaises(urllib.error.HTTPError) as answer:
                urllib.request.urlopen(f"http://{removed.address}{path}", timeout=harness.LIMIT)
            self.assertEqual(answer.exception.code, 503, path)
            if path != "/goose":
                self.assertIn("was removed", json.load(answer.exception)["detail"])
            answer.exception.close()

    def test_the_goose_through_a_duck(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        left = [node for node in nodes if node is not old]
        prefix = old.status()["id"][:6]
        code, out, err = left[0].command("remove", prefix, "--confirm", "default")
        self.assertEqual(code, 0, out + err)
        new = self.until_one_goose(left)
        self.assertIsNot(new, old)
        harness.until("the old goose reports the role `removed`",
                      lambda: (s := old.status()) and s["role"] == "removed")
        self.assertFalse(old.is_goose())

    def test_comes_back_as_a_new_node_after_a_reset(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        gone = next(node for node in nodes if node is not goose)
        old_id = gone.status()["id"]
        self.assertEqual(goose.command("remove", old_id, "--confirm", "default")[0], 0)
        gone.kill()
        code, out, err = harness.call("reset", "--data", gone.data)
        self.assertEqual(code, 0, err)
        self.assertIn("record.reset-1", out)
        self.assertTrue((gone.data / "record.reset-1").exists())
        gone.start(DUCK_JOIN=goose.address)
        self.until_voters(nodes, 3)
        self.assertNotEqual(gone.status()["id"], old_id)

    def test_of_an_unknown_node_is_refused(self):
        node = self.first()
        self.assert_refused(node.command("remove", "localhost:1"), 1, "localhost:1", node.address)
        self.assert_refused(node.command("remove", "0123456789abcdef"), 1, "0123456789abcdef")


class Leave(harness.ClusterTest):
    def test_removes_the_asked_node(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        gone = next(node for node in nodes if node is not goose)
        code, out, err = gone.command("leave", "--confirm", "default")
        self.assertEqual(code, 0, out + err)
        harness.until("the node that left reports the role `removed`",
                      lambda: (s := gone.status()) and s["role"] == "removed")


class Handover(harness.ClusterTest):
    def test_to_a_named_node_can_be_asked_of_any_node(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        new, asked = [node for node in nodes if node is not old]
        before = old.status()
        self.hand_over_to(new, asked)
        self.assertIs(self.until_one_goose(nodes), new)
        after = new.status()
        self.assertEqual(after["cause_code"], "handover")
        self.assertGreater(after["term"], before["term"])
        self.assertEqual(after["voters"], 3, "expected the old goose to remain a voter")

    def test_always_goes_to_the_named_node(self):
        # The others wait promise/20 for the named node. With a short promise a busy machine may
        # take too long to save its vote.
        nodes = self.cluster(5, DUCK_PROMISE="10s")
        for node in nodes:
            self.hand_over_to(node, nodes[0])  # then each of them may be the next goose
        for number in range(10):
            goose = self.until_one_goose(nodes)
            to = nodes[number % 5]
            code, out, err = nodes[0].command("handover", "--to", to.address)
            self.assertEqual(code, 0, f"from {goose.address} to {to.address}: {out}{err}")
            self.assertIs(self.until_one_goose(nodes), to)

    def test_to_a_node_that_does_not_answer_is_refused_and_changes_nothing(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        gone, asked = [node for node in nodes if node is not goose]
        term = goose.status()["term"]
        gone.kill()
        answer = asked.command("handover", "--to", gone.address)
        self.assert_refused(answer, harness.TRY_AGAIN, gone.address)
        self.assertRegex(answer[2], "is not responding|is unreachable")
        gone.start()
        self.assertEqual(self.until_one_goose(nodes).status()["term"], term)

    def test_to_a_node_that_was_linked_less_than_a_promise_ago_can_be_tried_again(self):
        nodes = self.cluster(3, DUCK_PROMISE=harness.LONG)
        goose = self.until_one_goose(nodes)
        to = next(node for node in nodes if node is not goose)
        self.assert_refused(goose.command("handover", "--to", to.address), harness.TRY_AGAIN,
                            to.address, "has just started")

    def test_without_a_name_goes_to_any_node(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        code, out, err = old.command("handover")
        self.assertEqual(code, 0, out + err)
        self.assertIsNot(self.until_one_goose(nodes), old)

    def test_to_an_unknown_node_is_refused(self):
        node = self.first()
        self.assert_refused(node.command("handover", "--to", "localhost:1"), 1, "localhost:1")
        self.assert_refused(node.command("handover", "--to", ""), harness.USAGE,
                            "--to requires a NODE")


class Cordon(harness.ClusterTest):
    def test_keeps_a_node_from_being_the_goose_until_uncordon(self):
        nodes = self.cluster(3)
        old = self.until_one_goose(nodes)
        code, out, err = old.command("cordon")
        self.assertEqual(code, 0, out + err)
        self.assertIn(f"`duckduckgoose uncordon {old.address}`", out)
        new = self.until_one_goose(nodes)
        self.assertIsNot(new, old)
        old.kill()
        old.start()
        self.until_voters(nodes, 3)
        for node in nodes:
            harness.until(f"`status` on {node.address} shows {old.address} as cordoned",
                          lambda it=node: f"{old.address} is cordoned" in it.command("status")[1])
        self.assert_refused(new.command("handover", old.address), 1, old.address)
        code, out, err = new.command("uncordon", old.address)
        self.assertEqual(code, 0, out + err)
        self.assertIn(f"`duckduckgoose handover --to {old.address}`", out)
        self.hand_over_to(old, new)
        harness.until("`status` no longer mentions a cordon on any node", lambda: all(
               "cordoned" not in node.command("status")[1] for node in nodes))

    def test_of_the_only_voter_is_refused(self):
        node = self.first()
        self.assert_refused(node.command("cordon"), 1, node.address, "only voter")


class Name(harness.ClusterTest):
    def test_of_a_node_needs_no_option(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        duck, asked = [node for node in nodes if node is not goose]
        for command in ("status", "wait", "members", "history"):
            with self.subTest(command=command):
                code, out, err = harness.call(command, duck.address)
                self.assertEqual(code, 0, err)
                self.assert_refused(duck.command(command, asked.address), harness.USAGE, "--node")
        self.assertIn(f"* {duck.address}", harness.call("status", duck.address)[1])
        harness.until("`handover NODE` succeeds",
                      lambda: asked.command("handover", duck.address)[0] == 0)
        self.assertIs(self.until_one_goose(nodes), duck)
        self.assert_refused(asked.command("handover", duck.address, "--to", duck.address),
                            harness.USAGE, "--to")

    def test_of_a_node_may_be_its_id_if_the_node_of_this_machine_knows_it(self):
        nodes = self.cluster(3)
        own = harness.environment(DUCK_PORT=nodes[0].port)
        id = nodes[1].status()["id"]
        for words in (("status", id[:8]), ("status", "--node", id)):
            code, out, err = harness.call(*words, env=own)
            self.assertEqual(code, 0, err)
            self.assertIn(f"* {nodes[1].address}", out)

    def test_that_fits_several_nodes_is_refused_with_all_of_them(self):
        nodes = self.cluster(3)
        addresses = [node.address for node in nodes]
        self.assert_refused(nodes[0].command("cordon", "localhost"), harness.USAGE, *addresses)
        self.assert_refused(nodes[0].command("handover", "localhost"), harness.USAGE, *addresses)

    def test_that_leads_nowhere_is_refused_with_the_nodes_that_there_are(self):
        node = self.first()
        own = harness.environment(DUCK_PORT=node.port)
        self.assert_refused(harness.call("status", "nowhere.invalid", env=own), 1,
                            "nowhere.invalid", "its nodes are", node.address)


class Invite(harness.ClusterTest):
    def test_of_many_silent_addresses_leaves_room_for_others(self):
        node = self.first()
        harness.until("the node is the goose", node.is_goose)
        with socket.create_server(("127.0.0.1", 0)) as mute:  # Accepts, but sends no hello.
            address = f"127.0.0.1:{mute.getsockname()[1]}"

            def invite(_number):
                request = urllib.request.Request(
                    f"http://{node.address}/members", json.dumps({"address": address}).encode(),
                    {"Content-Type": "application/json"})
                try:
                    return urllib.request.urlopen(request, timeout=harness.LIMIT).status
                except urllib.error.HTTPError as error:
                    with error:
                        return error.code
            many = 256  # The most that a goose handles at a time.
            with concurrent.futures.ThreadPoolExecutor(many) as pool:
                self.assertEqual(set(pool.map(invite, range(many))), {409})
        code, out, err = node.command("set", "voters", "3")
        self.assertEqual(code, 0, out + err)


class Members(harness.ClusterTest):
    def test_lists_those_that_do_not_vote_too(self):
        nodes = self.cluster(4)
        harness.until("the first two nodes each list three peers",
                      lambda: all(len(it.status()["peers"]) == 3 for it in nodes[:2]))
        code, out, err = nodes[0].command("members")
        self.assertEqual(code, 0, err)
        lines = out.splitlines()
        self.assertEqual(lines[0].split(), ["NODE", "ID", "ROLE", "VOTER", "HEARD", "VERSION"])
        self.assertEqual(len(lines), 5)
        self.assertEqual(sum("  no  " in line for line in lines), 1,
                         f"expected exactly one non-voter in:\n{out}")
        code, out, _ = nodes[1].command("members", "--json")
        self.assertEqual(code, 0)
        self.assertEqual(len(json.loads(out)["members"]), 4)

    def test_lists_all_also_if_the_asked_node_does_not_vote(self):
        first = self.first()
        self.assertEqual(first.command("set", "voters", "1")[0], 0)
        nodes = [first, self.joined(first), self.joined(first)]
        harness.until("the goose counts two observers", lambda: first.status()["observers"] == 2)
        self.until_voters(nodes, 1)
        for node in nodes:
            code, out, err = node.command("members")
            self.assertEqual((code, err), (0, ""))
            for other in nodes:
                self.assertIn(f"{'*' if other is node else ' '} {other.address} ", out)
            code, out, err = node.command("members", "--json")
            self.assertEqual((code, err), (0, ""))
            self.assertEqual(len(json.loads(out)["members"]), 3)
            self.assertNotIn("1 observer", node.command("status")[1])


class Set(harness.ClusterTest):
    def configuration(self, node):
        return json.loads(harness.call("record", "--json", "--data", node.data)[1])["config"]

    def test_changes_a_setting_through_any_node_and_for_good(self):
        nodes = self.cluster(3)
        for setting, value, key, expected in (
                ("promise", "10s", "promise_us", 10_000_000),
                ("promise", "3s", "promise_us", 3_000_000),
                ("replace-after", "5s", "replace_after_us", 5_000_000),
                ("shrink-after", "90s", "shrink_after_us", 90_000_000)):
            for asked in nodes[:2]:
                with self.subTest(setting=setting, value=value, asked=asked.address):
                    code, out, err = asked.command("set", setting, value)
                    self.assertEqual(code, 0, err)
                    self.assertIn(f"{value}", out)
                    for node in nodes:
                        harness.until(f"the state file of {node.address} has {key} = {expected}",
                                      lambda it=node: expected == (
                                          c := self.configuration(it), c | c["limits"])[1][key])
        term = self.until_one_goose(nodes).status()["term"]
        self.assertEqual(term, 1, "expected no election while the settings changed")
        self.end_all()
        for node in nodes:
            node.start()
        self.until_voters(nodes, 3)
        self.assertEqual(self.configuration(nodes[0])["promise_us"], 3_000_000)

    def test_of_fewer_voters_demotes_and_of_more_promotes(self):
        nodes = self.cluster(5)
        for voters in (3, 1, 5):
            code, out, err = nodes[0].command("set", "voters", voters)
            self.assertEqual(code, 0, err)
            self.assertIn(f"at most {voters} nodes vote", out)
            self.until_voters(nodes, voters)

    def test_shrink_after_drops_two_dead_voters_without_replacement(self):
        nodes = self.cluster(5)
        goose = self.until_one_goose(nodes)
        self.assertEqual(goose.command("set", "shrink-after", "1s")[0], 0)
        *dead, _, _ = [node for node in nodes if node is not goose]
        for node in dead:
            node.kill()
        self.until_voters([node for node in nodes if node not in dead], 3)
        self.assert_says(goose, "no replacement nodes are available")
        for node in dead:
            node.start()
        self.until_voters(nodes, 5)

    def test_is_refused_with_the_rule(self):
        node = self.first()
        for words, parts in ((("promise", "1"), ("promise", "with a unit")),
                             (("promise", "1ms"), ("promise must be between 50ms and 60s", "1ms")),
                             (("promise", "100500us"), ("whole milliseconds",)),
                             (("voters", "2"), ("odd",)), (("voters", "x"), ("1 to 63",)),
                             (("replace-after", "1ms"), ("between 1s and 30d",)),
                             (("ducks", "5"), ("shrink-after",)),
                             (("promise",), ("VALUE",)), ((), ("SETTING",))):
            with self.subTest(words=words):
                self.assert_refused(node.command("set", *words), harness.USAGE, "set", *parts)

    def test_without_a_majority_is_not_in_force(self):
        nodes = self.cluster(3, DUCK_PROMISE="10s")
        goose = self.until_one_goose(nodes)
        for node in nodes:
            if node is not goose:
                node.kill()
        code, out, err = goose.command("set", "promise", "5s")
        self.assertEqual(code, harness.TRY_AGAIN, out + err)


class Witness(harness.ClusterTest):
    def test_existing_voter_warns_that_it_cannot_become_a_witness(self):
        node = self.first()
        node.stop()
        node.start(DUCK_WITNESS="yes")
        harness.until("the node logs that it is ignoring --witness",
                      lambda: "ignoring --witness" in node.words())
        self.assertRegex(node.words(), "DUCK_WITNESS.*can still become the goose")
        harness.until("`status --all` notes that DUCK_WITNESS is ignored",
                      lambda: "DUCK_WITNESS is ignored" in str(node.survey()["notes"]))

    def test_votes_and_never_leads(self):
        first = self.first()
        second = self.joined(first)
        witness = self.joined(first, DUCK_WITNESS="1")
        nodes = [first, second, witness]
        self.until_voters(nodes, 3)
        self.assert_refused(first.command("uncordon", witness.address), 1, "--witness")
        self.until_one_goose(nodes).kill()
        left = [node for node in nodes if node.runs()]
        self.assertIs(self.goose_of(left), second)
        self.assertEqual(witness.status()["role"], "witness")


if __name__ == "__main__":
    harness.main()
