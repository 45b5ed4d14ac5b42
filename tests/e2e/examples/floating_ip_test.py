"""examples/floating-ip.sh, run as in docs/virtual-ip.md, against a mock provider.

usage: floating_ip_test.py PROGRAM
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

from tests.support import ROOT, harness
from tests.support.processes import alive
from tests.support.runner_fixture import RunnersTest

SCRIPT = ROOT / "examples/floating-ip.sh"
# The provider is a directory. While the file `slow` exists, a request hangs, and the test decides
# when the provider carries it out.
WHO = 'cd "$API" && echo "$HERE" && [ ! -e anonymous ]'
WHERE = 'cd "$API" && echo "$HERE" >>lookups && [ ! -e down ] && cat route'
ROUTE = """cd "$API" && echo "$HERE" >>requests && [ ! -e down ] || exit
    [ ! -e slow ] || exec sleep 1000
    echo "$HERE" >"new-$HERE" && mv "new-$HERE" route"""

# Like timeout(1) from uutils, this leads a process group, but kills only its own child.
UUTILS_TIMEOUT = f"""#!{sys.executable}
import os, subprocess, sys
os.setpgid(0, 0)
try:
    sys.exit(subprocess.call(sys.argv[4:], timeout=float(sys.argv[3])))
except subprocess.TimeoutExpired:
    sys.exit(124)
"""


class FloatingIp(RunnersTest):
    """The service runs on machine a. It has two spares, so `status --all` starts out clean."""

    def setUp(self):
        super().setUp()
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{self.name}-route", True)
        self.api = pathlib.Path(self.folder)
        for name in "route", "lookups", "requests":
            (self.api / name).touch()
        (self.api / "duckduckgoose").symlink_to(harness.PROGRAM)
        self.a, self.b, self.c = self.cluster_for_services()
        for here, node in ("a", self.a), ("b", self.b), ("c", self.c):
            who = [here] if here == "c" else ["--id-from", WHO]
            self.run_at(node.port, cmd=[SCRIPT, *who, WHERE, ROUTE], API=self.api, HERE=here,
                        PATH=f"{self.api}:{os.environ['PATH']}", DUCK_PORT=node.port,
                        DUCK_START_TIMEOUT="2s", DUCK_STOP_TIMEOUT="2s",
                        POLL_INTERVAL=0.2, CALL_TIMEOUT=3, REPORT_AFTER=1)
            self.until_routed("a")
        self.until_active(self.a)
        self.until_findings()

    def service(self):
        names = self.ask(self.c, "/names")["names"]
        return next((it for it in names if it["name"] == self.name), {})

    def until_active(self, node):
        """Waits until the service is running on this node and has two spares. Returns its token."""
        def token():
            it = self.service()
            return (it.get("state") == "running" and it["goose"]["address"] == node.address
                    and len(it["waiting"]) == 2 and it["token"])
        return harness.until(f"the service is running on {node.address} with two spares", token)

    def read(self, name):
        return (self.api / name).read_text().split()

    def switch_to(self, here):
        (self.api / "new").write_text(here)
        (self.api / "new").rename(self.api / "route")

    def until_routed(self, here):
        harness.until(f"the IP is routed to machine {here}", lambda: self.read("route") == [here])

    def until_more(self, name, count):
        """Waits for `count` more lookups or requests, and returns the machines that sent them."""
        seen = len(self.read(name))
        harness.until(f"{count} more {name} arrive", lambda: len(self.read(name)) >= seen + count)
        return set(self.read(name)[seen:])

    def until_findings(self, *codes):
        def matches():
            findings = self.c.survey()["findings"]
            ours = [it for it in findings if self.name in json.dumps(it)]
            return ([it["code"] for it in ours] == list(codes)
                    and all(f"{self.name}-route" in json.dumps(it) for it in ours))
        harness.until(f"the service's findings in `status --all` are exactly {list(codes)}, "
                      f"and any finding names {self.name}-route", matches)

    def hand_over(self, node):
        code, out, err = self.c.command("handover", "--name", self.name, "--to", node.address)
        self.assertEqual(code, 0, out + err)
        return self.until_active(node)

    def test_takes_the_machine_id_from_a_command_or_an_argument(self):
        (self.api / "anonymous").touch()
        self.hand_over(self.b)
        self.until_findings("name_nowhere")
        self.assertEqual(self.read("requests"), ["a"])
        (self.api / "anonymous").unlink()
        self.until_routed("b")
        self.until_findings()
        self.hand_over(self.c)
        self.until_routed("c")

    def test_slow_route_change_is_reported_and_does_not_move_the_service(self):
        (self.api / "slow").touch()
        token = self.hand_over(self.b)
        # The script retries after CALL_TIMEOUT, which here exceeds the time limit for hooks.
        harness.until("b retries the route change", lambda: self.read("requests").count("b") >= 2)
        self.until_findings("name_nowhere")
        self.switch_to("b")
        self.until_findings()
        self.assertEqual(self.until_active(self.b), token)

    def test_late_request_from_the_previous_machine_is_undone(self):
        (self.api / "slow").touch()
        self.hand_over(self.b)
        self.until_findings("name_nowhere")
        self.hand_over(self.a)
        self.until_findings()  # The finding about b must clear when b's script stops.
        (self.api / "slow").unlink()
        self.assertEqual(self.until_more("lookups", 3), {"a"})
        self.assertEqual(self.read("requests").count("a"), 1, "expected no second request from a")
        self.switch_to("b")
        self.until_routed("a")

    def test_api_outage_is_reported_and_does_not_move_the_service(self):
        (self.api / "down").touch()
        self.hand_over(self.b)
        token = self.hand_over(self.a)  # The service restarts on a, where the route still points.
        self.until_findings("name_nowhere")
        self.assertEqual(self.until_more("lookups", 10), {"a"})
        self.assertEqual(self.c.command("status", "--all")[0], 1)
        (self.api / "down").unlink()
        self.until_findings()
        self.assertEqual(self.until_active(self.a), token)
        self.assertEqual(self.read("requests"), ["a"])


class Timeout(harness.ClusterTest):
    def test_hung_call_is_killed_even_if_timeout_kills_only_its_child(self):
        folder = pathlib.Path(self.folder)
        (folder / "timeout").write_text(UUTILS_TIMEOUT)
        (folder / "timeout").chmod(0o755)
        # The first lookup hangs in a grandchild of timeout. The second one ends the script.
        where = """cd "$API"; [ ! -e pid ] || exec kill "$(cat script)"
            sleep 1000 & echo $! >pid; wait"""
        script = self.node().start_as(
            ["sh", "-c", 'echo $$ >"$API/script"; exec "$@"', "sh", SCRIPT, "a", where, "true"],
            PATH=f"{folder}:{os.environ['PATH']}", API=folder, DUCK_NAME="web", POLL_INTERVAL=0.2,
            CALL_TIMEOUT=1)
        self.assert_says(script, "cannot look up the route of web; retrying")
        script.wait()
        hung = int((folder / "pid").read_text())
        harness.until("the hung lookup is dead", lambda: not alive(hung))


class Usage(unittest.TestCase):
    def error_of(self, *words, **variables):
        done = subprocess.run([SCRIPT, *words], env=os.environ | {"DUCK_NAME": "web"} | variables,
                              capture_output=True, text=True, timeout=harness.LIMIT, check=False)
        self.assertEqual(done.returncode, 2)
        return done.stderr

    def test_rejects_invalid_variables(self):
        for name, values in {"REPORT_AFTER": ("5s", "1.5", "-1", "9" * 20, "1\n2"),
                             "POLL_INTERVAL": ("0", "0.0", "soon", "5 s", "100ms"),
                             "CALL_TIMEOUT": ("0", "-1", "1min"), "DUCK_PORT": ("a:4001",)}.items():
            for value in values:
                self.assertIn(f'invalid {name} "{value}"',
                              self.error_of("a", "false", "false", **{name: value}))

    def test_accepts_durations_with_the_same_suffixes_as_sleep(self):
        self.assertIn("invalid REPORT_AFTER", self.error_of(
            "a", "false", "false", POLL_INTERVAL=".5s", CALL_TIMEOUT="1m", REPORT_AFTER="never"))

    def test_rejects_missing_arguments(self):
        for words in ("--id-from", "true", "true"), ("--id-from", "", "true", "true"), ():
            self.assertIn("usage:", self.error_of(*words))


if __name__ == "__main__":
    harness.main()
