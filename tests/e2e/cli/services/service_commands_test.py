"""Commands that manage services, with real nodes and fake runners that follow docs/protocol.md."""

import json
import re

from tests.support import fake_runner, harness


class SharedNamesTest(fake_runner.FakeRunnersTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.cluster_for_services()
        self.goose = self.until_one_goose(self.nodes)

    def wait_for(self, name, *nodes):
        """Starts a runner on each of these nodes. The first one gets the service."""
        for node in nodes:
            self.runners.append(fake_runner.FakeRunner(self.book, node, name))
            harness.until(f"service {name} is active on a machine", lambda: self.book.holder(name))
        harness.until(f"the goose lists exactly {len(nodes)} runner(s) for service {name}",
                      lambda: self.runners_of(name) == len(nodes))
        return self.book.holder(name).node

    def runners_of(self, name):
        names = {it["name"]: it for it in self.ask(self.goose, "/names")["names"]}
        return names.get(name, {"runners": 0})["runners"]

    def machines(self):
        return [it["goose"]["address"] for it in self.ask(self.goose, "/names")["names"]]

    def test_status_has_a_service_table_only_if_there_are_services(self):
        first, second, _ = self.nodes
        code, before, err = second.command("status")
        self.assertEqual((code, err), (0, ""))
        self.assertNotIn("RUNNERS", before)
        self.assertEqual(self.ask(second, "/names"), {"names": []})
        self.assert_refused(second.command("status", "--name", "mail"), harness.TRY_AGAIN,
                            "No machine is running mail")
        self.wait_for("mail", first, second)
        code, out, err = second.command("status")
        self.assertEqual((code, err), (0, ""))
        self.assertEqual(len(out.splitlines()), len(before.splitlines()) + 2)
        self.assertRegex(out, rf"(?m)^  SERVICE  ON +STATE +TOKEN +FOR +RUNNERS\n"
                              rf"  mail     {first.address}  unknown  " r"\d{16}  [\d.]+ m?s +2$")
        code, out, err = second.command("status", "--name", "mail")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, rf"^mail is on {first.address} \(for \d.*\), token \d+\n"
                              rf"its state is unknown.*\nspare: {second.address}\n$")
        self.assertEqual(first.command("status", "--name", "mail", "--quiet"), (0, "", ""))
        self.assertEqual(second.command("status", "--name", "mail", "--quiet"), (1, "", ""))
        shown = json.loads(first.command("status", "--name", "mail", "--json")[1])
        self.assertEqual((shown["mode"], shown["name"]), ("goose", "mail"))

    def test_wait_returns_once_a_machine_has_the_service(self):
        first, second, _ = self.nodes
        code, _, err = first.command("wait", "--name", "mail", "--timeout", harness.SHORT_PROMISE)
        self.assertEqual(code, harness.TRY_AGAIN)
        self.assertIn("No machine is running mail or waiting to run it", err)
        self.wait_for("mail", first)
        code, out, err = second.command("wait", "--name", "mail")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, rf"^mail is on {first.address}, token \d+\n$")
        self.assertEqual(first.command("wait", "--goose", "--name", "mail", "--quiet")[0], 0)
        code, _, err = second.command("wait", "--goose", "--name", "mail",
                                      "--timeout", harness.SHORT_PROMISE)
        self.assertEqual(code, harness.TRY_AGAIN)
        self.assertIn(f"mail is still not on {second.address}", err)

    def test_handover_moves_the_service_and_not_the_goose(self):
        first, second, third = self.nodes
        self.wait_for("mail", first, second)
        self.assert_refused(first.command("handover", "--name", "mail", "--to", third.address), 1,
                            f"{third.address} is not a spare for mail")
        for words in ("--to", second.address), (first.address,):
            code, out, err = third.command("handover", "--name", "mail", *words)
            self.assertEqual((code, out, err), (0, f"mail is on {words[-1]}.\n", ""))
            self.assertEqual(self.machines(), [words[-1]])
        self.assertTrue(self.goose.is_goose())

    def test_only_runs_the_command_on_the_active_machine(self):
        first, second, third = self.nodes

        def only(node, *options):
            return harness.call("only", "--node", node.address, "--name", "report", *options, "--",
                                "sh", "-c", 'echo "$DUCK_NAME $DUCK_TOKEN ${DUCK_TERM-none}"')
        self.assert_refused(only(first), harness.TRY_AGAIN, "did not run the command",
                            "no machine is running report or waiting to run it")
        self.wait_for("report", first, second)
        token = self.book.holder("report").token
        self.assertEqual(only(first), (0, f"report {token} none\n", ""))
        self.assertEqual(only(second), (0, "", ""))
        self.assertEqual(only(third, "-E", "3"), (3, "", ""))

    def test_only_reports_that_the_service_is_stopping_if_a_cordon_ends_its_command(self):
        first, second, _ = self.nodes
        self.wait_for("report", first, second)
        cordon = f"{harness.PROGRAM} cordon --node {first.address} >/dev/null 2>&1; exec sleep 1000"
        answer = harness.call("only", "--node", first.address, "--name", "report", "--",
                              "sh", "-c", cordon)
        self.assert_refused(answer, harness.TRY_AGAIN, f"report is stopping on {first.address}")

    def test_spread_moves_services_to_the_least_loaded_machines(self):
        names = ["a", "b", "c", "d", "e"]
        for name in names:
            self.wait_for(name, *self.nodes)
            if self.machines()[-1] != self.nodes[0].address:
                self.nodes[1].command("handover", "--name", name, "--to", self.nodes[0].address)
        self.assertEqual(set(self.machines()), {self.nodes[0].address})
        code, out, err = self.nodes[2].command("spread")
        self.assertEqual((code, err), (0, ""))
        *moves, last = out.splitlines()
        self.assertEqual(len(moves), 3, out)
        self.assertRegex(moves[0], rf"^moving \w from {self.nodes[0].address} to ")
        self.assertEqual(sorted(re.findall(r"has (\d) service", last)), ["1", "2", "2"])
        self.assertEqual(sorted(self.machines().count(it.address) for it in self.nodes), [1, 2, 2])
        self.assertEqual(self.nodes[2].command("spread")[1], last + "\n")

    def test_spread_respects_priorities(self):
        first, second, _ = self.nodes
        for name in "a", "b":
            for node, priority in (first, 200), (second, 100):
                self.runners.append(fake_runner.FakeRunner(self.book, node, name, priority))
                harness.until(f"service {name} is active", lambda name=name: self.book.holder(name))
            harness.until("the goose lists both runners",
                          lambda name=name: self.runners_of(name) == 2)
        self.assertEqual(self.machines(), [first.address] * 2)
        code, out, err = second.command("spread")
        self.assertEqual((code, err), (0, ""))
        self.assertCountEqual(out.strip().split(", "), [f"{first.address} has 2 services",
                                                        f"{second.address} has 0 services"])

    def test_history_shows_where_a_service_ran_and_why_it_moved(self):
        first, second, third = self.nodes
        self.wait_for("mail", first, second)
        harness.until("the handover of service mail succeeds", lambda: first.command(
               "handover", "--name", "mail", "--because", "a new disk")[0] == 0)

        def rows():
            code, out, err = third.command("history", "--name", "mail")
            self.assertEqual((code, err), (0, ""))
            return out.splitlines()[1:]
        last, before = harness.until("the history of service mail has exactly two rows",
                                     lambda: len(rows()) == 2 and rows())
        self.assertRegex(last, rf"^{second.address} .* an operator moved the service from "
                               rf"{first.address}: a new disk$")
        self.assertRegex(before, rf"^{first.address} .* the service was not active on any machine$")
        self.assertEqual(self.goose.command("handover")[0], 0)
        harness.until("a node other than the old goose has the service's history", lambda: any(
               self.ask(it, "/names/mail/history")["tenures"] for it in self.nodes
               if it is not self.goose))
        expected = [it.split()[:4] for it in (last, before)]
        harness.until(f"the history rows start with {expected}",
                      lambda: [it.split()[:4] for it in rows()] == expected)

    def test_cordon_lists_the_services_that_have_no_spare(self):
        first, second, _ = self.nodes
        self.wait_for("alone", first)
        self.wait_for("mail", first, second)
        code, out, err = second.command("cordon", first.address)
        self.assertEqual((code, err), (0, ""))
        self.assertIn(f"\nalone stays on {first.address} because it has no spare\n",
                      out)
        self.assertNotIn("mail", out)
        harness.until("service mail has moved to the second node",
                      lambda: self.book.holder("mail") and self.book.holder("mail").node is second)
        self.assertIs(self.book.holder("alone").node, first)


if __name__ == "__main__":
    harness.main()
