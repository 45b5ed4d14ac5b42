"""GET /metrics on real nodes: its format, documentation and values. Also checks the tables of
alerts and log events in docs/monitoring.md.
"""

import os
import re
import signal
import time
import unittest
import urllib.request

from tests.support import ROOT, harness, openmetrics, status_client
from tests.support.run_fixture import RunTest

PREFIX = "duckduckgoose_"
OF_PROMETHEUS = ("application/openmetrics-text;version=1.0.0,"
                 "application/openmetrics-text;version=0.0.1;q=0.75,"
                 "text/plain;version=0.0.4;q=0.5,*/*;q=0.1")


def scrape(node, accept=OF_PROMETHEUS):
    """Returns the content type and body of /metrics."""
    request = urllib.request.Request(f"http://{node.address}/metrics", headers={"Accept": accept})
    with urllib.request.urlopen(request, timeout=harness.LIMIT) as answer:
        return answer.headers["Content-Type"], answer.read().decode()


def figures(node):
    """Returns the metrics' values, keyed by name without the prefix."""
    found = openmetrics.samples(openmetrics.parse(scrape(node)[1]))
    return {name.removeprefix(PREFIX): value for name, value in found.items()}


def section(page, title):
    """Returns the section with this heading from a page in docs/."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    return text.split(f"\n## {title}\n")[1].split("\n## ")[0]


def first_cells(text):
    """Returns the `backticked` words in the first column of every table."""
    rows = re.findall("^\\| (`.*?) \\|", text, re.MULTILINE)
    return [word for row in rows for word in re.findall("`(.*?)`", row)]


def names_in(text):
    """Returns all metric names in `text`, for example in Prometheus rules."""
    return set(re.findall(PREFIX + "[a-z_]+", text))


def stand_ins(kind, labels, *names):
    """Returns the OpenMetrics text for metrics of this type, each with one sample."""
    end = "_total" if kind == "counter" else ""
    return "".join(f"# HELP {PREFIX}{it} 1: yes.\n# TYPE {PREFIX}{it} {kind}\n"
                   f"{PREFIX}{it}{end}{labels} 0\n" for it in names)


class Stalls(harness.ClusterTest):
    def test_trigger_advice_to_raise_an_election_timeout_that_is_too_short(self):
        node = self.first()

        def has_stalled():
            os.kill(node.pid(), signal.SIGSTOP)
            time.sleep(0.4)  # Simulates a stalled event loop.
            os.kill(node.pid(), signal.SIGCONT)
            seen = figures(node)
            return seen["loop_stall_seconds_count"] - seen["loop_stall_seconds_bucket{le=0.1}"] > 2
        harness.until("the metrics count three event loop stalls longer than 0.1 s", has_stalled)
        code, out, err = node.command("set", "promise", "20s")
        self.assertEqual((code, err, "Warning" in out), (0, "", False), out)
        code, out, err = node.command("set", "promise", "300ms")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, r"Warning: this node has stalled \d+ times for more than 50 ms .* "
                              r"raise the election timeout \(promise\) from \S+ to at least")
        self.assert_says(node, "level=warn")
        self.assert_says(node, "raise the election timeout (promise)")


class Format(harness.ClusterTest):
    def test_is_openmetrics_if_the_accept_header_asks_for_it(self):
        goose, *ducks = self.cluster(3)
        for node in goose, *ducks:
            kind, text = scrape(node)
            self.assertEqual(kind, "application/openmetrics-text; version=1.0.0; charset=utf-8")
            openmetrics.parse(text)

    def test_prometheus_text_has_the_same_samples_as_openmetrics(self):
        node = self.first()
        kind, text = scrape(node, "*/*")
        self.assertEqual(kind, "text/plain; version=0.0.4; charset=utf-8")
        samples, others = [re.findall("^(\\w+)", it, re.MULTILINE)
                           for it in (text, scrape(node)[1])]
        self.assertEqual(set(samples), set(others))
        types = re.findall("# TYPE (\\S+) counter", text)
        self.assertTrue(types and all(name.endswith("_total") for name in types),
                        f"expected at least one counter, and all to end in _total: {types}")
        self.assertNotRegex(text, "# (UNIT|EOF)")


class Docs(harness.ClusterTest):
    # Stand-ins for the metrics of a node with --vip, which would need root.
    WITH_VIP = stand_ins("gauge", "", "has_vip", "vip_trouble")
    # Stand-ins for the service metrics. The store_* ones come from a runner with an external store.
    WITH_NAMES = (
        stand_ins("gauge", '{name="mail"}', "name_is_goose", "name_healthy", "name_running",
                  "name_spare", "name_expects_spare", "name_disabled", "name_state",
                  "name_settings", "job_state", "job_in_doubt", "job_failing", "store_up",
                  "store_refuses")
        + stand_ins("counter", '{name="mail"}', "name_failures", "name_lapses", "name_changes"))
    WITH_JOBS = "".join(f"# TYPE {PREFIX}{name} gauge\n# UNIT {PREFIX}{name} seconds\n"
                        f"# HELP {PREFIX}{name} Of a job.\n"
                        for name in ("job_last_success_timestamp_seconds",
                                     "job_last_run_timestamp_seconds",
                                     "job_last_run_duration_seconds"))

    def setUp(self):
        super().setUp()
        self.metrics = openmetrics.parse(self.WITH_VIP + self.WITH_NAMES + self.WITH_JOBS +
                                         scrape(self.first())[1])

    def test_list_all_metrics_and_no_others(self):
        listed = {it.split("{")[0] for it in first_cells(section("api.md", "GET /metrics"))}
        there = {name.removeprefix(PREFIX) + ("_total" if it.about["TYPE"] == "counter" else "")
                 for name, it in self.metrics.items()}
        self.assertEqual(listed, there)

    def test_docs_and_alerts_refer_only_to_existing_metrics(self):
        there = set(openmetrics.samples(self.metrics)) | set(self.metrics)
        there |= {name.split("{")[0] for name in there}
        alerts = names_in((ROOT / "packaging/alerts.yml").read_text(encoding="utf-8"))
        self.assertTrue(alerts)
        self.assertLessEqual(alerts, there)
        table = section("monitoring.md", "Prometheus metrics")
        watched = {PREFIX + it for it in first_cells(table)}
        self.assertTrue(watched)
        self.assertLessEqual(watched, there)


class Tables(unittest.TestCase):
    """The tables in docs/monitoring.md have one row for each alert and each log event."""

    def test_list_all_alerts(self):
        alerts = (ROOT / "packaging/alerts.yml").read_text(encoding="utf-8")
        self.assertCountEqual(first_cells(section("monitoring.md", "Alerts")),
                              re.findall("- alert: (\\w+)", alerts))

    def test_list_all_log_events(self):
        # The event is the first string in a call such as log.warn("hook", "the hook failed").
        call = re.compile(r"(?:(?:\b(?:log_?|words|step)|[)}])\s*\."
                          r"(?:write|debug|info|warn|error|repeat)|\bnote|\btext_of"
                          r"|\blog\.emplace_back|\bwrite(?=\(level)|\brepeat(?=\(LogLevel))"
                          r'\(([^";{]*)"(\w+)",')
        sources = [it.read_text(encoding="utf-8") for it in (ROOT / "src").rglob("*.cpp")]
        events = {found[1] for text in sources for found in call.findall(text)}
        formats = {"logfmt", "systemd", "terminal", "json"}
        listed = first_cells(section("monitoring.md", "Logs"))
        self.assertCountEqual(set(listed) - formats, events)
        self.assertEqual(len(listed), len(set(listed)),
                         "expected one row per event in monitoring.md")


class Figures(harness.ClusterTest):
    def test_metrics_match_the_values_in_status(self):
        for node in self.cluster(3):
            harness.until(f"{node.address} sees a goose and three connected voters",
                          lambda it=node: status_client.are_connected([it.status()]))
            status, told = node.status(), figures(node)
            self.assertEqual(told["is_goose"], status["mode"] == "goose")
            self.assertEqual(told["has_goose"], 1)
            self.assertEqual(told["build_info{version=%s}" % status["version"]], 1)
            for name, key in (("term", "term"), ("token", "token"), ("voters", "voters"),
                              ("voters_connected", "voters_connected"), ("observers", "observers"),
                              ("failures_tolerated", "tolerates"), ("guarded", "guarded")):
                self.assertEqual(told[name], status[key], name)
            self.assertEqual(told["promise_seconds"] * 1000, status["promise_ms"])
            self.assertEqual(told["lease_remaining_seconds"] > 0, status["mode"] == "goose")
            self.assertGreater(told["process_resident_memory_bytes"], 1e6)

    def test_per_peer_metrics_cover_voters_but_not_observers(self):
        goose, *ducks = self.cluster(4)
        harness.until("the goose counts one observer", lambda: goose.status()["observers"] == 1)
        voters = {it["id"] for it in goose.status()["members"] if it["voter"]}
        others = voters - {goose.status()["id"]}
        for name in "link_up", "heartbeat_round_trip_seconds":
            def peers(of=name):
                return set(re.findall(of + "{peer=(.*?)}", "\n".join(figures(goose))))
            harness.until(f"metric {name} covers exactly the peers {others}",
                          lambda look=peers: look() == others)
        observer = next(it for it in ducks if it.status()["id"] not in voters)
        self.assertEqual(figures(observer)["is_goose"], 0)
        self.assertEqual([figures(it).get("is_voter", 0) for it in (goose, observer)], [1, 0])

    def test_metrics_count_the_death_of_a_goose(self):
        goose, *ducks = self.cluster(3)
        before = [figures(duck) for duck in ducks]
        os.kill(goose.pid(), signal.SIGKILL)
        for duck, old in zip(ducks, before):
            self.assertEqual(old["keeper_releases_total"], 0)
            self.assertEqual(old["goose_changes_total{cause=proof_of_death}"], 0)
            harness.until("the duck's metrics count the release by the dead goose's keeper",
                          lambda it=duck: figures(it)["keeper_releases_total"])
            harness.until("the duck's metrics count a failover caused by `proof_of_death`",
                          lambda it=duck: figures(it)["goose_changes_total{cause=proof_of_death}"])
            told = figures(duck)
            self.assertEqual(told["goose_gap_seconds_count"], old["goose_gap_seconds_count"] + 1)
            self.assertGreater(told["record_write_seconds_count"],
                               old["record_write_seconds_count"])

    def test_metrics_count_a_lost_lease(self):
        goose, *ducks = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE)
        harness.until("the goose reports a nonzero `lease_slack_ms`",
                      lambda: goose.status().get("lease_slack_ms"))
        self.assertRegex(goose.command("status")[1], r"lease .* \(lowest in the last hour: .+\)")
        for duck in ducks:
            duck.kill()
        harness.until("the metrics count a tenure that ended with `lost_majority`",
                      lambda: figures(goose)["tenure_end_total{cause=lost_majority}"] == 1)
        told = figures(goose)
        self.assertEqual((told["is_goose"], told["has_goose"]), (0, 0))
        self.assertNotIn("token", told)
        self.assertEqual(goose.status()["lease_slack_ms"], 0)
        harness.until("the metric no_goose_seconds_total increases", lambda: figures(goose)[
               "no_goose_seconds_total"] > told["no_goose_seconds_total"])


class Command(RunTest):
    def test_starts_and_exits_are_counted(self):
        node = self.run_one(cmd=self.script("echo start >>$BOOK; [ $(wc -l <$BOOK) -gt 1 ] && "
                                            "exec sleep 1000; exit 3"))
        harness.until("the command has restarted", lambda: len(self.lines()) == 2)
        harness.until("the metrics count two starts",
                      lambda: figures(node)["command_starts_total"] == 2)
        self.assertEqual(figures(node)["command_exits_total{how=failure}"], 1)
        self.assertEqual(figures(node)["command_exits_total{how=success}"], 0)


if __name__ == "__main__":
    harness.main()
