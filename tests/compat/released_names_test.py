"""Tests services in a cluster with nodes of a release that does not support them.

    released_names_test.py PROGRAM RELEASED

tests/released/with_programs.py builds the released binaries and runs this test with each.
"""

import re
import shlex
import signal
import subprocess
import urllib.request

from tests.support import harness
from tests.support.processes import alive
from tests.support.release_fixture import EARLIER, NOW, ReleasesTest, other_program
from tests.support.run_fixture import NO_OTHER, Starts
from tests.support.runner_fixture import RunnersTest


def call_released(*words):
    """Runs a command with the released binary. Returns its exit code and output."""
    done = subprocess.run([other_program(), *map(str, words)], env=harness.environment(), text=True,
                          capture_output=True, timeout=harness.LIMIT, check=False)
    return done.returncode, done.stdout + done.stderr


class ReleasedNames(ReleasesTest, RunnersTest):
    def start_runners(self, *nodes):
        return [self.run_at(node.port, cmd=self.stays(NO_OTHER)) for node in nodes]

    def until_alone(self, times):
        """Waits until the command has started `times` times, and returns its latest PIDs.

        Fails if an earlier instance was still alive then, or if the token has not increased.
        """
        pids = self.started(times)
        with Starts(self.book) as starts:
            starts.verify()
        tokens = starts.look()
        self.assertEqual(tokens, sorted(set(tokens)))
        return pids

    def assert_released_commands_work(self, old, nodes):
        """Checks that the old node and its commands work as they did before services existed."""
        for node in nodes:
            code, out = call_released("status", "--node", node.address)
            self.assertEqual(code, 0, out)
            code, out = call_released("members", "--node", node.address)
            self.assertEqual(code, 0, out)
            for it in nodes:
                self.assertIn(it.address, out)
        with urllib.request.urlopen(f"http://{old.address}/metrics") as answer:
            metrics = answer.read().decode()
        self.assertEqual(re.findall(r'(?m)"malformed"} (\d+)$', metrics), ["0"], metrics)

    def test_services_stop_under_an_old_goose_and_errors_suggest_a_handover(self):
        first, second, old = nodes = self.cluster_of(NOW, NOW, EARLIER)
        self.start_runners(first, second)
        pids = self.until_alone(1)
        self.assert_released_commands_work(old, nodes)
        for words in (("status", "--name", self.name), ("handover", "--name", self.name),
                      ("spread",), ("cordon",)):
            self.assert_refused(old.command(*words), harness.PROTOCOL, old.address,
                                "runs an older version that does not support this request")
        self.hand_over(nodes, old, first)
        harness.until("the command and its daemon have exited", lambda: not any(map(alive, pids)))
        self.assert_released_commands_work(old, nodes)
        harness.until("a node logs that the goose is too old to support services", lambda: any(
            "the goose runs an older version that does not support services" in it.words()
            for it in nodes))
        for node in first, second:
            remedy = f"duckduckgoose handover --to {node.address}"
            why = f"the goose {old.address} runs an older version that does not support " \
                  f"services; run `{remedy}`"
            self.assertIn(why, node.command("status")[1])
            code, out, _ = node.command("status", "--name", self.name)
            self.assertEqual(code, harness.TRY_AGAIN)
            self.assertIn(f"{self.name} is down: {why}\n", out)
            self.assert_refused(node.command("spread"), harness.TRY_AGAIN, why)
            self.assert_refused(harness.call("only", "--node", node.address, "--name", self.name,
                                             "--",
                                             "true"), harness.TRY_AGAIN, why,
                                "did not run the command")
            for words in ("handover", "--name", self.name), ("cordon",):
                self.assert_refused(node.command(*words), harness.TRY_AGAIN,
                                    f"The goose {old.address} runs an older version that does not "
                                    "support this request; upgrade it")
        self.assertEqual(len(self.lines()), 2, "expected no command to start under the old goose")
        words = shlex.split(remedy)[1:]  # Run the suggested command verbatim.
        harness.until(f"`{remedy}` succeeds", lambda: second.command(*words)[0] == 0)
        self.until_alone(2)
        self.assert_released_commands_work(old, nodes)
        code, out = call_released("remove", first.address, "--confirm", "default",
                                  "--node", old.address)
        self.assertEqual(code, 0, out)

    def test_rollback_to_a_release_without_services_keeps_node_ids_and_history(self):
        nodes = self.cluster_of(EARLIER, EARLIER, EARLIER)
        ids = [node.status()["id"] for node in nodes]
        old = nodes[0].status()["version"]
        self.ask_all_the_time(nodes)
        self.replace_all(nodes, NOW, harness.call("version")[1].split()[1])
        runners = self.start_runners(*nodes)
        self.until_alone(1)
        goose = self.until_one_goose(nodes)
        kept = goose.data / "history"
        harness.until("the goose's history file mentions the service",
                      lambda: self.name in kept.read_text(encoding="utf-8"))
        for runner in runners:
            runner.signal(signal.SIGTERM)
        for runner in runners:
            self.assertEqual(runner.wait(), 0, runner.words())
        before = self.ask(goose, "/history")["tenures"]
        self.replace_all(nodes, EARLIER, old)
        after = self.ask(goose, "/history")["tenures"]
        self.assertEqual([it["token"] for it in after][-len(before):],
                         [it["token"] for it in before])
        self.assertEqual([node.status()["id"] for node in nodes], ids)
        for node in nodes:
            # The released binary logs "cannot be read", and the current one "cannot read".
            self.assertNotRegex(node.words(), "cannot be read|cannot read")
        self.assertEqual(len(self.tokens_told()), 3)


if __name__ == "__main__":
    harness.main()
