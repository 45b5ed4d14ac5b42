"""`duckduckgoose cordon` returns when nothing is left on the machine, or says what is left. The
runners speak as docs/protocol.md says.
"""

import json
import subprocess
import threading

from tests.support import fake_runner, harness, run_fixture


class SlowRunner(fake_runner.FakeRunner):
    """Its command ends when the test wants that, and not when it is asked to."""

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
        self.nodes = self.cluster(3, DUCK_PROMISE="2s")

    def wait_for(self, name, node, kind=fake_runner.FakeRunner):
        """Starts a runner, and returns it when the goose knows it."""
        def runners():
            return sum(it["runners"] for it in self.ask(node, "/names")["names"])
        before = runners()
        self.runners.append(kind(self.book, node, name))
        harness.until("the goose knows it", lambda: runners() == before + 1 and
                      self.book.holder(name))
        return self.runners[-1]

    def test_returns_when_the_command_has_ended_and_not_before(self):
        first, second, _ = self.nodes
        slow = self.wait_for("mail", first, SlowRunner)
        self.wait_for("mail", second)
        words = [harness.PROGRAM, "cordon", "--node", first.address]
        with subprocess.Popen(words, env=harness.environment(), text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as command:
            self.addCleanup(command.kill)
            self.assertIn("is cordoned", command.stdout.readline())
            self.assertIn("mail is still there", command.stdout.readline())
            self.assertIsNone(command.poll())
            self.assertIs(self.book.holder("mail"), slow)
            slow.may_end.set()
            self.assertEqual(command.wait(harness.LIMIT), 0)
        self.assertIsNot(self.book.holder("mail"), slow)

    def test_says_what_is_left_when_its_time_is_over(self):
        first, second, _ = self.nodes
        slow = self.wait_for("mail", first, SlowRunner)
        self.wait_for("mail", second)

        def cordon(*words):
            return first.command("cordon", "--timeout", "3s", *words)
        code, out, err = cordon("--json")
        self.assertEqual(code, harness.TRY_AGAIN, err)
        self.assertTrue(json.loads(out)["in_force"])
        self.assertIn("mail is still there, because", err)
        self.assertEqual(cordon("--quiet"), (harness.TRY_AGAIN, "", ""))
        slow.may_end.set()
        code, out, err = first.command("cordon")
        self.assertEqual((code, err), (0, ""), out)
        self.assertIn("was cordoned before", out)
        self.assertIsNot(self.book.holder("mail"), slow)

    def test_of_the_goose_waits_until_the_next_one_has_moved_its_names(self):
        goose = self.until_one_goose(self.nodes)
        other = next(it for it in self.nodes if it is not goose)
        self.wait_for("mail", goose)
        self.wait_for("mail", other)
        code, out, err = goose.command("cordon")
        self.assertEqual((code, err), (0, ""), out)
        holder = self.book.holder("mail")
        self.assertTrue(holder is None or holder.node is other)

    def test_empties_machines_that_are_never_the_goose(self):
        for setting in "DUCK_OBSERVER", "DUCK_WITNESS":
            node = self.joined(self.nodes[0], DUCK_PROMISE="2s", **{setting: "yes"})
            harness.until("it knows the goose", lambda it=node: (it.status() or {}).get("goose"))
            name = setting.lower()
            self.wait_for(name, node)
            self.wait_for(name, self.nodes[1])
            code, out, err = self.nodes[2].command("cordon", node.address)
            self.assertEqual((code, err), (0, ""), out)
            holder = self.book.holder(name)
            self.assertTrue(holder is None or holder.node is self.nodes[1], out)
            self.assertEqual(node.command("uncordon")[0], 0)
            harness.until("it waits again", lambda it=node, name=name: any(
                   waiting["address"] == it.address for known in self.ask(it, "/names")["names"]
                   if known["name"] == name for waiting in known["waiting"]))


class Goose(run_fixture.RunTest):
    def test_that_hands_over_says_that_its_command_still_runs(self):
        goose = self.cluster_of_three(cmd=self.stays("trap '' TERM"), DUCK_STOP_TIMEOUT="60s")[0]
        self.started()
        self.assert_refused(goose.command("handover"), harness.TRY_AGAIN,
                            "hands over as soon as its work has ended")
        self.assertEqual(goose.command("cordon")[0], harness.TRY_AGAIN)
        self.assertTrue(goose.is_goose())


if __name__ == "__main__":
    harness.main()
