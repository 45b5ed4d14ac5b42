"""`duckduckgoose status --all` reports what is wrong in a cluster and how to fix it."""

import datetime
import json
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess

from tests.support import fake_node, harness, status_client
from tests.support.secret_fixture import SecretTest

WRONG = 1  # The exit code if the cluster has a goose, but also at least one finding.


class SurveyTest(SecretTest):
    def survey(self, node, *words, **variables):
        """Returns the exit code, the codes of the findings, and the parsed JSON output."""
        words = words or ("--node", node.address)
        code, out, err = harness.call("status", "--all", "--json", *words,
                                      env=harness.environment(**variables))
        self.assertEqual(err, "")
        self.assertEqual(out.count("\n"), 1)
        answer = json.loads(out)
        return code, {it["code"] for it in answer["findings"]}, answer

    def until_found(self, node, *codes):
        """Waits until there are exactly these findings, and returns the parsed output."""
        def found():
            code, _, answer = self.survey(node)
            present = status_client.problem_codes(answer)
            return answer if (code, present) == (WRONG, set(codes)) else None
        return harness.until(f"`status --all` exits with 1 and finds exactly {list(codes)}", found)


class Survey(SurveyTest):
    def test_healthy_cluster_shows_the_goose_and_no_findings(self):
        goose, duck, _ = self.cluster(3)
        harness.until("`status --all` exits with 0 and has no findings",
                      lambda: self.survey(duck)[:2] == (0, set()))
        code, out, err = duck.command("status", "--all")
        self.assertEqual((code, err), (0, ""), out)
        head, verdict, table = out.split("\n\n")
        self.assertTrue(head.startswith(f"GOOSE  {goose.address}  since 20"), head)
        self.assertIn("\nbecause ", head)
        self.assertIn("\n3 of 3 voters, survives 1 failure; goose recognised by 3 of 3 nodes\n",
                      head)
        self.assertIn(" 24 h", head)
        self.assertEqual(verdict, "nothing is wrong")
        self.assertEqual(len(table.splitlines()), 4)
        self.assertLessEqual(max(map(len, out.splitlines())), 80)
        self.assertEqual(duck.command("status", "--all", "--quiet"), (0, "", ""))

    def test_explains_how_to_restart_dead_nodes_and_reports_quorum_loss(self):
        goose, one, two = self.cluster(3)
        one.kill()
        code, out, err = goose.command("status", "--all")
        self.assertEqual((code, err), (WRONG, ""))
        self.assertIn(f"\n1. {one.address} refused the connection", out)
        self.assertIn("restart it with the same --data option", " ".join(out.split()))
        self.assertNotIn("DUCK_PORT=", out,
                         "expected no advice to start a node with DUCK_PORT= instead of --data")
        two.kill()
        harness.until("the remaining node is no longer the goose", lambda: not goose.is_goose())
        code, out, err = goose.command("status", "--all")
        self.assertEqual((code, err), (harness.TRY_AGAIN, ""))
        self.assertTrue(out.startswith("NO GOOSE  since 20"), out)
        self.assertIn("sees no goose: 2 of 3 voters are unreachable", out)
        goose.kill()
        code, out, err = goose.command("status", "--all")
        self.assertEqual((code, err), (harness.NOBODY, ""))
        self.assertTrue(out.startswith("NO ANSWER"), out)

    def test_suggests_a_start_command_only_if_it_would_find_the_state_file(self):
        first, dead = self.first(), self.node()
        dead.data = pathlib.Path(self.folder, "duckduckgoose", str(dead.port))
        dead.data.parent.mkdir()
        dead.start(DUCK_JOIN=first.address)
        nodes = [first, dead, self.joined(first)]
        self.until_voters(nodes, 3)
        dead.kill()
        self.until_one_goose([first, nodes[2]])

        def advice():
            env = harness.environment(XDG_STATE_HOME=self.folder)
            code, out, err = harness.call("status", "--all", "--node", first.address, env=env)
            self.assertEqual((code, err), (WRONG, ""), out)
            return out

        out = advice()
        self.assertIn(f"\n   run: DUCK_PORT={dead.port} duckduckgoose\n", out)
        self.assertNotIn("--data", out)
        # The default directory now has the state file of a different node.
        shutil.copy(first.data / "record", dead.data)
        out = advice()
        self.assertIn("restart it with the same --data option", " ".join(out.split()))
        self.assertNotIn("DUCK_PORT=", out)

    def test_queries_the_other_nodes_if_the_local_node_is_down(self):
        nodes = self.cluster(3)
        nodes[0].kill()
        goose = self.until_one_goose(nodes[1:])
        by_join = {"DUCK_JOIN": nodes[1].address, "DUCK_DATA": self.folder + "/none"}
        for variables in by_join, {"DUCK_DATA": nodes[0].data}:
            code, found, answer = self.survey(None, "--timeout", "20s", DUCK_PORT=nodes[0].port,
                                              **variables)
            self.assertEqual((code, found), (WRONG, {"unreachable"}), variables)
            self.assertEqual(answer["goose"]["address"], goose.address)

    def test_finds_a_node_that_hangs(self):
        goose, duck, _ = self.cluster(3)
        duck.signal(signal.SIGSTOP)  # Otherwise the keeper would kill the node.
        os.kill(duck.pid(), signal.SIGSTOP)
        _, found, answer = self.survey(None, "--node", goose.address, "--timeout", "1s")
        self.assertIn("unreachable", found)
        self.assertIn("accepts connections but is not responding", answer["findings"][0]["what"])

    def test_finds_a_dead_voter_whose_address_leads_to_another(self):
        goose, _, dead = self.cluster(3)
        dead.kill()
        harness.until("two voters are left", lambda: goose.status()["voters_connected"] == 2)
        fake_node.start(self, lambda _, path, __: goose.status(query="?figures")
                        if path.startswith("/status") else (404, {}), dead.port)
        self.until_found(goose, "unreachable")
        out = " ".join(goose.command("status", "--all")[1].split())
        self.assertIn(f"{dead.address} is not responding, and its address leads to", out)
        self.assertIn("goose recognised by 2 of 3 nodes", out)

    def test_finds_a_restarted_voter_that_waits_out_a_longer_promise(self):
        goose, duck, _ = self.cluster(3, DUCK_PROMISE="1s")
        self.assertEqual(goose.command("set", "promise", "60s")[0], 0)
        harness.until("the duck has the promise", lambda: duck.status()["promise_ms"] == 60000)
        duck.stop()
        duck.start()
        harness.until("the duck's usual wait is no finding",
                      lambda: status_client.problem_codes(self.survey(goose)[2]) == set())
        self.assertEqual(goose.command("set", "promise", "1s")[0], 0)
        answer = self.until_found(goose, "cannot_vote")
        self.assertEqual(answer["findings"][0]["nodes"], [duck.address])
        self.assertIn("3 of 3 voters, cannot survive", goose.command("status", "--all")[1])

    def test_finds_a_node_with_a_different_secret(self):
        own = pathlib.Path(self.folder, "third")
        shutil.copy2(self.secret, own)
        first = self.first(DUCK_SECRET_FILE=self.secret)
        second = self.joined(first, DUCK_SECRET_FILE=self.secret)
        third = self.joined(first, DUCK_SECRET_FILE=own)
        self.until_voters([first, second, third], 3)
        third.stop()
        shutil.copy2(self.new_secret("other"), own)
        third.start(DUCK_SECRET_FILE=own)
        answer = self.until_found(first, "other_secret")
        self.assertEqual(answer["findings"][0]["nodes"], [third.address])

    def test_finds_a_node_with_a_different_workload(self):
        first = self.first(DUCK_ON_GOOSE="true")
        same = self.joined(first, DUCK_ON_GOOSE="true")
        other = self.joined(first, DUCK_ON_GOOSE="true # as before")
        self.until_voters([first, same, other], 3)
        answer = self.until_found(first, "other_job")
        self.assertEqual(answer["findings"][0]["nodes"], [other.address])
        self.assertIn("--on-goose", answer["findings"][0]["what"])

    def test_finds_a_removed_node_and_a_node_that_formed_its_own_cluster(self):
        goose, removed, _ = nodes = self.cluster(3)
        self.assertEqual(goose.command("remove", removed.address, "--confirm", "default")[0], 0)
        harness.until("the node learns of its removal",
                      lambda: (removed.status() or {}).get("role") == "removed")
        alone = self.first()
        join = ",".join(node.address for node in [*nodes, alone])
        for asked in goose, alone:  # Whichever node is queried, the larger cluster wins.
            code, found, answer = self.survey(None, "--timeout", "20s", DUCK_JOIN=join,
                                              DUCK_PORT=asked.port)
            self.assertEqual((code, found), (WRONG, {"not_a_member", "other_cluster"}))
            self.assertEqual(answer["goose"]["address"], goose.address)
            self.assertEqual({it["code"]: it["nodes"] for it in answer["findings"]}, {
                "not_a_member": [removed.address], "other_cluster": [alone.address]})

    def test_finds_that_no_node_can_succeed_the_goose(self):
        goose, *ducks = self.cluster(3)
        for node in ducks:
            self.assertEqual(goose.command("cordon", node.address)[0], 0)
        self.until_found(goose, "no_successor")

    def test_finds_a_failure_domain_with_too_many_voters(self):
        first = self.first(DUCK_HOST="rack1")
        self.until_voters([first, self.joined(first, DUCK_HOST="rack1"),
                           self.joined(first, DUCK_HOST="rack2")], 3)
        answer = self.until_found(first, "fatal_host")
        self.assertIn("rack1 hosts 2 of the 3 voters", answer["findings"][0]["what"])

    def test_finds_a_workload_that_no_node_runs(self):
        first = self.first()
        able = self.joined(first, DUCK_ON_GOOSE="true")
        self.until_voters([first, able, self.joined(first)], 3)
        first.command("cordon", able.address)
        harness.until("`status --all` reports `work_undone`",
                      lambda: "work_undone" in self.survey(first)[1])

    def test_finds_a_node_whose_hook_fails(self):
        first = self.first()
        broken = self.joined(first, DUCK_ON_GOOSE="false")
        self.until_voters([first, broken, self.joined(first)], 3)
        first.command("handover", "--to", broken.address)
        harness.until("the failed hook makes the node unhealthy",
                      lambda: not broken.status()["healthy"])
        self.assertIn("unhealthy", self.survey(first)[1])


class WithFakeNode(SurveyTest):
    """Fake nodes report problems that a test cannot cause on a real machine."""

    def setUp(self):
        super().setUp()
        self.servers = [fake_node.start(self, None) for _ in range(3)]
        self.members = [{"id": f"{number:016x}", "address": server.address, "voter": True,
                         "mode": "duck", "connected": True}
                        for number, server in enumerate(self.servers, 1)]
        for number, server in enumerate(self.servers):
            self.answer(server, number)

    def answer(self, server, number, late=0, **more):
        mine = self.members[number]
        status = {"mode": "duck" if number else "goose", "peers": [], "id": mine["id"],
                  "cluster": "default", "cluster_id": f"{9:016x}", "address": mine["address"],
                  "token": 7, "goose": {k: self.members[0][k] for k in ("id", "address")},
                  "members": self.members, "cause": "", "cause_code": "founded", "sequence": 0,
                  "healthy": True, "draining": False, "guarded": True, "insecure": False,
                  "promise_ms": 1000, "protocol": {"min": 1, "max": 1}, "version": "0.2.0",
                  "starts": 1} | more

        def respond(_method, target, _body):
            now = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=late)
            history = {"cluster_id": f"{9:016x}", "tenures": [],
                       "now": now.strftime("%Y-%m-%dT%H:%M:%S.000Z")}
            return {"/status": status, "/history": history,
                    "/members": {"members": self.members}}[target.split("?")[0]]

        server.answer = respond

    def test_finds_version_skew_clock_skew_overload_and_disagreement(self):
        first, second, third = self.servers
        self.assertEqual(self.survey(first)[:2], (0, set()))
        self.answer(second, 1, version="0.1.0")
        self.assertEqual(self.survey(first)[:2], (WRONG, {"other_version"}))
        self.answer(second, 1, late=90)
        self.assertEqual(self.survey(first)[:2], (WRONG, {"wrong_clock"}))
        quick, slow = {"all": 9, "slow": 0}, {"all": 100, "slow": 10}
        self.answer(second, 1, figures={"saves": quick, "recent_writes": quick, "timers": slow,
                                        "recent_timers": slow, "round_trips": [], "names": [],
                                        "ill_names": []})
        self.assertEqual(self.survey(first)[:2], (WRONG, {"busy"}))
        # A malformed address must be rejected, or it could end up in a suggested shell command.
        self.answer(second, 1, address="b:1; rm x")
        self.assertEqual(self.survey(first)[:2], (WRONG, {"unreachable"}))
        self.answer(second, 1)
        self.answer(third, 2, goose=None, cause="2 of 3 voters unreachable")
        self.assertEqual(self.survey(first)[:2], (WRONG, {"disagrees"}))

    def test_new_connections_are_tested_through_the_only_node_that_permits_it(self):
        """A user without the secret can ask only the local node to dial a voter."""
        def answer_dial_tests(server, response):
            respond = server.answer
            server.answer = lambda method, target, body: (
                response if "/reach/" in target else respond(method, target, body))

        local, *others = self.servers
        answer_dial_tests(local, {"reached": False, "why": "connection refused"})
        for server in others:
            answer_dial_tests(server, (403, {}))
        self.assertEqual(self.survey(local)[:2], (WRONG, {"cut_off"}))

    def test_other_members_are_still_trusted_if_the_first_node_fails_after_responding(self):
        self.check_failure_after("/members")

    def test_first_node_does_not_look_healthy_if_it_fails_after_its_last_status(self):
        self.check_failure_after("/history")

    def test_services_are_listed_by_a_node_that_sees_the_goose_if_the_first_node_fails(self):
        # The node that sees no goose has the lowest address, so it would win a tie.
        blind, first, goose = sorted(self.servers, key=lambda it: it.address)
        for member, server in zip(self.members, (goose, first, blind)):
            member["address"] = server.address
        self.answer(goose, 0)
        self.answer(first, 1)
        self.answer(blind, 2, goose=None, cause="2 of 3 voters unreachable")
        self.fail_after(first, "/members")
        self.survey(first)
        self.assertIn("/names", [path.split("?")[0] for _, path in goose.asked])

    def fail_after(self, server, last_path):
        respond = server.answer

        def answer(method, target, body):
            if target.startswith(last_path):
                server.answer = lambda *_: (500, {})
            return respond(method, target, body)

        server.answer = answer

    def check_failure_after(self, last_path):
        goose, first, _ = self.servers
        self.fail_after(first, last_path)
        code, found, answer = self.survey(first)
        self.assertEqual((code, found), (WRONG, {"unreachable"}))
        self.assertEqual(answer["goose"]["address"], goose.address)
        self.assertIn("/names", [path.split("?")[0] for server in self.servers if server != first
                                 for _, path in server.asked])

    def test_unresponsive_node_is_reported_after_the_timeout(self):
        first = self.servers[0]
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.members[2]["address"] = f"127.0.0.1:{silent.getsockname()[1]}"
            self.answer(first, 0)
            code, found, answer = self.survey(None, "--node", first.address,
                                              "--timeout", harness.SHORT_PROMISE)
        self.assertEqual((code, found), (WRONG, {"unreachable"}))
        self.assertIn("accepts connections but is not responding", answer["findings"][0]["what"])
        self.assertEqual([it.get("error") is None for it in answer["nodes"]].count(False), 1)

    def add_unresponsive_nodes(self, count):
        """Returns their listening sockets."""
        listeners = []
        for number in range(1, count + 1):
            silent = socket.create_server((f"127.0.0.{number}", 0))
            self.addCleanup(silent.close)
            listeners.append(silent)
            address = "{}:{}".format(*silent.getsockname())
            self.members.append({"id": f"{number + 99:016x}", "address": address, "voter": False,
                                 "connected": False})
        self.answer(self.servers[0], 0)
        return listeners

    def test_200_unresponsive_nodes_are_all_reported(self):
        first = self.servers[0]
        self.add_unresponsive_nodes(200)
        code, found, answer = self.survey(None, "--node", first.address, "--timeout", "5s")
        self.assertEqual((code, found), (WRONG, {"unreachable"}))
        self.assertEqual(sum(len(it["nodes"]) for it in answer["findings"]), 200)

    def test_200_unresponsive_nodes_are_queried_concurrently(self):
        listeners = self.add_unresponsive_nodes(200)
        # No query times out during the test, so none can make room for another.
        command = self.enterContext(subprocess.Popen(
            [harness.PROGRAM, "status", "--all", "--node", self.servers[0].address,
             "--timeout", "10m"], env=harness.environment()))
        self.addCleanup(command.kill)
        harness.until("`status --all` has connected to all 200 nodes",
                      lambda: len(select.select(listeners, [], [], 0)[0]) == 200)
        self.assertIsNone(command.poll())


if __name__ == "__main__":
    harness.main()
