"""Monitors three nodes with a real Prometheus and the alerts in packaging/alerts.yml.

usage: prometheus.py PROGRAM

The goose and a duck are killed, so the remaining node has no quorum. The alert must fire, and must
resolve when the nodes return. Another test triggers the alerts about services. Needs the Debian
package prometheus.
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
        """Starts Prometheus with a scrape interval of 1 s and alerts that fire after 1 s."""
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
        """Queries the API for targets, rules or alerts. Returns {} while Prometheus is starting."""
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/{what}") as answer:
                return json.load(answer)["data"]
        except OSError:
            return {}

    def read_nodes(self):
        """The number of nodes that Prometheus has scraped without an error."""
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
        harness.until(f"the firing service alerts are exactly {sorted(wanted)}", lambda: wanted == {
            it for it in self.firing() if "Service" in it or "Name" in it})

    def test_service_alerts_fire_and_resolve(self):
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
        self.test_metrics_pass_promtool_check()

    def test_no_goose_alert_fires_until_there_is_a_goose_again(self):
        self.watch()
        harness.until("Prometheus has scraped all nodes", lambda: self.read_nodes() == 3)
        harness.until("all Prometheus rules are healthy", lambda: self.rule_states() == {"ok"})
        self.assertFalse(self.fires())
        goose = self.goose_of(self.ducks)
        victims = [goose, next(it for it in self.ducks if it is not goose)]
        for node in victims:
            node.kill()
        harness.until(f"the alert {NO_GOOSE} fires", self.fires)
        for node in victims:
            node.start(DUCK_PROMISE="1s")
        harness.until(f"the alert {NO_GOOSE} stops firing", lambda: not self.fires())
        self.until_one_goose(self.ducks)

    def test_metrics_pass_promtool_check(self):
        for node in self.ducks:
            with urllib.request.urlopen(f"http://{node.address}/metrics") as answer:
                self.promtool("check", "metrics", given=answer.read())

    def test_alert_rules_pass_promtool_check_and_their_unit_tests(self):
        self.promtool("check", "rules", ALERTS)
        self.promtool("test", "rules", ROOT / "tests/packaging/alerts_test.yml")

    def promtool(self, *words, given=b""):
        done = subprocess.run(["promtool", *words], input=given, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=harness.LIMIT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout.decode())


if __name__ == "__main__":
    harness.main()
