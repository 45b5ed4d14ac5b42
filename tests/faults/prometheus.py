"""A real Prometheus watches three nodes with the alerts of packaging/alerts.yml.

usage: prometheus.py PROGRAM

The goose and a duck are killed, so the last node cannot become the goose. The alert must fire, and
must end when the nodes are back. Then a service has each of the troubles for which there is an
alert. Needs Debian's package prometheus.
"""

import json
import pathlib
import re
import subprocess
import urllib.request

from tests.support import ROOT, harness
from tests.support.runner_fixture import RunnersTest

ALERTS = ROOT / "packaging/alerts.yml"
NO_GOOSE = "DuckDuckGooseNoGoose"


class Watched(RunnersTest):
    def setUp(self):
        super().setUp()
        self.ducks = self.cluster(3, DUCK_PROMISE="1s")

    def watch(self):
        """Starts a Prometheus that reads the nodes each second. Its alerts fire after one second.
        """
        folder = pathlib.Path(self.folder)
        rules = re.sub("for: .*", "for: 1s", ALERTS.read_text(encoding="utf-8"))
        (folder / "alerts.yml").write_text(rules, encoding="utf-8")
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "pond", "static_configs": [
                {"targets": [node.address for node in self.ducks]}]}],
        }), encoding="utf-8")
        self.address = f"127.0.0.1:{harness.free_port()}"
        with open(folder / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(
                ["prometheus", f"--config.file={folder}/prometheus.yml",
                 f"--storage.tsdb.path={folder}/figures", f"--web.listen-address={self.address}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.kill)

    def told(self, what):
        """The answer of Prometheus about its targets, rules or alerts. Empty while it starts."""
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/{what}") as answer:
                return json.load(answer)["data"]
        except OSError:
            return {}

    def read_nodes(self):
        """The number of nodes that Prometheus has read without an error."""
        targets = self.told("targets").get("activeTargets", [])
        return sum(it["health"] == "up" and not it["lastError"] for it in targets)

    def rule_states(self):
        return {rule["health"] for group in self.told("rules").get("groups", [])
                for rule in group["rules"]}

    def firing(self):
        return {it["labels"]["alertname"] for it in self.told("alerts").get("alerts", [])
                if it["state"] == "firing"}

    def fires(self):
        return NO_GOOSE in self.firing()

    def until_firing(self, *alerts):
        """Waits until exactly these alerts about services fire."""
        wanted = {f"DuckDuckGoose{it}" for it in alerts}
        harness.until(f"{wanted} fire", lambda: wanted == {
            it for it in self.firing() if "Service" in it or "Name" in it})

    def test_fires_the_alerts_about_a_service(self):
        self.watch()
        broken = pathlib.Path(self.folder, "broken")
        command = self.script(f"while [ ! -e {broken} ]; do sleep 0.1; done; exit 1")
        first, second, _ = self.ducks
        self.run_at(first.port, cmd=command)
        self.until_firing("ServiceHasNoSpare")
        broken.touch()
        self.until_firing("ServiceHasNoSpare", "ServiceKeepsFailing", "NobodyHasName",
                          "NameTrouble")
        broken.unlink()
        self.until_firing("ServiceHasNoSpare")
        other = self.run_at(second.port, "--warm", "--on-goose", "true", "--on-duck", "true")
        self.until_firing("ServiceDiffers")
        other.process.terminate()
        other.wait()
        self.run_at(second.port, cmd=command)
        self.until_firing()
        self.test_finds_nothing_wrong_with_the_metrics()

    def test_fires_the_alert_until_there_is_a_goose(self):
        self.watch()
        harness.until("Prometheus reads all nodes", lambda: self.read_nodes() == 3)
        harness.until("it can follow all rules", lambda: self.rule_states() == {"ok"})
        self.assertFalse(self.fires())
        goose = self.goose_of(self.ducks)
        victims = [goose, next(it for it in self.ducks if it is not goose)]
        for node in victims:
            node.kill()
        harness.until("the alert fires", self.fires)
        for node in victims:
            node.start(DUCK_PROMISE="1s")
        harness.until("the alert is over", lambda: not self.fires())
        self.until_one_goose(self.ducks)

    def test_finds_nothing_wrong_with_the_metrics(self):
        for node in self.ducks:
            with urllib.request.urlopen(f"http://{node.address}/metrics") as answer:
                self.promtool("check", "metrics", given=answer.read())

    def test_accepts_the_alerts_and_their_tests(self):
        self.promtool("check", "rules", ALERTS)
        self.promtool("test", "rules", ROOT / "tests/packaging/alerts_test.yml")

    def promtool(self, *words, given=b""):
        done = subprocess.run(["promtool", *words], input=given, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=harness.LIMIT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout.decode())


if __name__ == "__main__":
    harness.main()
