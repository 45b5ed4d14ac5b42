"""`duckduckgoose cordon` returns once the machine is drained, or reports what is still running. The
fake runners follow docs/protocol.md.
"""

import json
import subprocess
import threading

from tests.support import fake_runner, harness, run_fixture, runner_fixture


class SlowRunner(fake_runner.FakeRunner):
    """A runner that ignores a request to stop its command until the test sets `may_end`."""

    def __init__(self, *words):
        self.may_end, self.was_asked = threading.Event(), threading.Event()
        super().__init__(*words)

    def ask(self, line, state=None):
        is_leaving = self.until and self.was_asked.is_set()
        super().ask(line, state or ("leaves" if is_leaving else None))

    def hear(self, line, said):
        if said.get("end") and self.until and not self.may_end.is_set():
            self.was_asked.set()
            said = said | {"end": False}
        super().hear(line, said)


class Cordon(fake_runner.FakeRunnersTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.cluster_for_services()

    def wait_for(self, name, node, kind=fake_runner.FakeRunner):
        """Starts a runner, and returns it once the goose has registered it."""
        def runners():
            return sum(it["runners"] for it in self.ask(node, "/names")["names"])
        before = runners()
        self.runners.append(kind(self.book, node, name))
        harness.until(f"/names counts the new runner and service {name} is active",
                      lambda: runners() == before + 1 and self.book.holder(name))
        return self.runners[-1]

    def test_returns_only_after_the_command_has_stopped(self):
        first, second, _ = self.nodes
        slow = self.wait_for("mail", first, SlowRunner)
        self.wait_for("mail", second)
        words = [harness.PROGRAM, "cordon", "--node", first.address]
        with subprocess.Popen(words, env=harness.environment(), text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as command:
            self.addCleanup(command.kill)
            self.assertIn("is cordoned", command.stdout.readline())
            self.assertIn("mail has not moved yet", command.stdout.readline())
            self.assertIsNone(command.poll())
            self.assertIs(self.book.holder("mail"), slow)
            slow.may_end.set()
            self.assertEqual(command.wait(harness.LIMIT), 0)
        self.assertIsNot(self.book.holder("mail"), slow)

    def test_reports_the_services_that_are_still_running_on_timeout(self):
        first, second, _ = self.nodes
        slow = self.wait_for("mail", first, SlowRunner)
        self.wait_for("mail", second)

        def cordon(*words):
            return first.command("cordon", "--timeout", "3s", *words)
        code, out, err = cordon("--json")
        self.assertEqual(code, harness.TRY_AGAIN, err)
        self.assertTrue(json.loads(out)["in_force"])
        self.assertIn("mail has not moved yet because", err)
        self.assertEqual(cordon("--quiet"), (harness.TRY_AGAIN, "", ""))
        slow.may_end.set()
        code, out, err = first.command("cordon")
        self.assertEqual((code, err), (0, ""), out)
        self.assertIn("is already cordoned", out)
        self.assertIsNot(self.book.holder("mail"), slow)

    def test_cordoning_the_goose_waits_until_its_services_have_left_the_machine(self):
        goose = self.until_one_goose(self.nodes)
        other = next(it for it in self.nodes if it is not goose)
        self.wait_for("mail", goose)
        self.wait_for("mail", other)
        code, out, err = goose.command("cordon")
        self.assertEqual((code, err), (0, ""), out)
        holder = self.book.holder("mail")
        self.assertTrue(holder is None or holder.node is other)

    def test_drains_observers_and_witnesses(self):
        for setting in "DUCK_OBSERVER", "DUCK_WITNESS":
            node = self.joined(self.nodes[0], **{setting: "yes"})
            harness.until(f"the new node with {setting}=yes sees a goose",
                          lambda it=node: (it.status() or {}).get("goose"))
            name = setting.lower()
            self.wait_for(name, node)
            self.wait_for(name, self.nodes[1])
            code, out, err = self.nodes[2].command("cordon", node.address)
            self.assertEqual((code, err), (0, ""), out)
            holder = self.book.holder(name)
            self.assertTrue(holder is None or holder.node is self.nodes[1], out)
            self.assertEqual(node.command("uncordon")[0], 0)
            harness.until("the uncordoned node is a spare again", lambda it=node, name=name: any(
                   waiting["address"] == it.address for known in self.ask(it, "/names")["names"]
                   if known["name"] == name for waiting in known["waiting"]))


class DecliningRunner(fake_runner.FakeRunner):
    """Mimics a client that sends no reports, and that declines the lease without saying why."""

    def ask(self, line, state=None):
        super().ask(line, "over")


class SilentRunner(fake_runner.FakeRunnersTest):
    def test_cordon_fails_if_a_spare_without_reports_declines_the_service(self):
        first, second, _ = self.cluster_for_services()
        self.runners += [fake_runner.FakeRunner(self.book, first, "mail"),
                         DecliningRunner(self.book, second, "mail")]
        harness.until("service mail is active and the spare's runner is connected",
                      lambda: self.book.holder("mail") and self.runners[1].hello)
        code, _, err = first.command("cordon")
        self.assertEqual(code, 1, err)
        self.assertIn(f"{second.address} is not taking over", err)


class ServiceThatCannotMove(runner_fixture.ServiceTest):
    def setUp(self):
        super().setUp()
        self.run_at(self.a.port)
        self.started()

    def assert_cordon_fails(self, cause, *words):
        code, out, err = self.c.command("cordon", self.a.address, *words)
        self.assertEqual(code, 1, out + err)
        self.assertIn(f"cannot move {self.name} to another machine: {cause}", err)
        harness.until("the node is listed as cordoned although `cordon` failed", lambda: any(
            it.get("cordoned") for it in self.a.status()["members"]
            if it["address"] == self.a.address))
        return out

    def test_makes_cordon_fail_until_the_spare_is_ready(self):
        self.run_at(self.b.port, "--ready", f"test -e {self.switch}")
        self.until_machines("running", "aside")
        cause = f"{self.b.address} is not taking over (the readiness check (DUCK_READY) "
        self.assert_cordon_fails(cause)
        self.assertTrue(json.loads(self.assert_cordon_fails(cause, "--json"))["in_force"])
        self.assertEqual(self.a.command("cordon", "--quiet"), (1, "", ""))
        self.assertEqual(self.entry()["goose"]["address"], self.a.address)
        self.switch.touch()
        self.started(2)
        self.assertEqual(self.a.command("cordon")[0], 0)

    def test_makes_cordon_fail_if_the_spare_is_cordoned(self):
        self.run_at(self.b.port)
        self.assertEqual(self.b.command("cordon")[0], 0)
        self.until_machines("running", "aside")
        self.assert_cordon_fails(f"{self.b.address} is not taking over (its node is cordoned)")

    def test_makes_cordon_fail_if_the_spares_on_duck_hook_fails(self):
        self.run_at(self.b.port, "--on-duck", "false")
        self.until_machines("running", "aside")
        self.assert_cordon_fails(f"{self.b.address} is not taking over")

    def test_makes_cordon_fail_while_a_possible_spare_is_unreachable(self):
        self.hand_over_to(self.c, self.c)
        self.b.kill()
        self.assert_cordon_fails(f"{self.b.address} is unreachable")
        self.b.start()
        self.until_voters([self.a, self.b, self.c], 3)
        code, out, err = self.a.command("cordon")
        self.assertEqual((code, err), (0, ""))
        self.assertIn(f"{self.name} stays on {self.a.address}", out)

    def test_makes_cordon_fail_if_the_spare_becomes_unready_while_the_service_stops(self):
        holder = self.nodes[-1]
        holder.stop()
        self.run_at(self.a.port, "--stop-timeout", "5m", "--kill-mode", "mixed", cmd=self.stays(
            f"trap 'touch {self.switch}' TERM"))
        self.started(2)
        self.run_at(self.b.port, "--ready", f"test ! -e {self.switch}")
        self.until_machines("running", "waiting")
        self.assert_cordon_fails(f"{self.b.address} is not taking over", "--timeout", "40s")
        self.until_machines("stopping", "aside")


class Goose(run_fixture.RunTest):
    def test_cordon_fails_to_move_the_command_only_if_an_ineligible_spare_exists(self):
        goose = self.run_one()
        self.started()
        plain = [self.joined(goose) for _ in range(2)]
        self.until_voters([goose, *plain], 3)
        code, out, err = goose.command("cordon")
        self.assertEqual((code, err), (0, ""), out)
        self.assertEqual(goose.command("uncordon")[0], 0)
        plain[0].kill()
        spare = plain[0].start("run", "--", *self.stays())
        self.until_voters([goose, *plain], 3)
        harness.until("`cordon` succeeds on the spare", lambda: spare.command("cordon")[0] == 0)
        harness.until("the first node is the goose", goose.is_goose)
        self.until_voters([goose, *plain], 3)
        code, out, err = goose.command("cordon")
        self.assertEqual(code, 1, out + err)
        self.assertIn("cannot move the goose's workload (a command) to another machine: "
                      f"{spare.address} is cordoned", err)

    def test_handover_reports_that_the_command_is_still_stopping(self):
        goose = self.cluster_of_three(cmd=self.stays("trap '' TERM"), DUCK_STOP_TIMEOUT="60s")[0]
        self.started()
        self.assert_refused(goose.command("handover"), harness.TRY_AGAIN,
                            "will hand over as soon as its workload has stopped")
        self.assertEqual(goose.command("cordon")[0], harness.TRY_AGAIN)
        self.assertTrue(goose.is_goose())


if __name__ == "__main__":
    harness.main()
