"""A strict metrics parser that rejects anything that OpenMetrics 1.0 does not allow."""

import collections
import math
import re

NAME = "[a-z][a-z_]*"
LABEL = f'{NAME}="[^"\\\\\n]*"'
SAMPLE = re.compile(rf"({NAME})(?:\{{({LABEL}(?:,{LABEL})*)\}})? (\S+)")
UNITS = "seconds", "bytes"
SUFFIXES = {"gauge": [""], "counter": ["_total"], "histogram": ["_bucket", "_sum", "_count"]}


class Metric:
    def __init__(self, name):
        self.name, self.about, self.samples = name, {}, {}

    def describe(self, what, text):
        assert not self.samples, f"expected the {what} line of {self.name} before its samples"
        assert what not in self.about, f"{self.name}: expected only one {what} line"
        assert text, f"{self.name}: expected text after {what}"
        self.about[what] = text

    def add(self, name, labels, value):
        suffix = name.removeprefix(self.name)
        assert suffix in SUFFIXES[self.about["TYPE"]], (
            f"expected {name} to be a sample of the {self.about['TYPE']} {self.name}")
        assert (suffix, labels) not in self.samples, f"expected one {name} with the labels {labels}"
        assert math.isfinite(value), f"expected {name} to be finite, but it is {value}"
        assert value >= 0 or self.about["TYPE"] == "gauge", (
            f"expected {name} >= 0, because it is not a gauge, but it is {value}")
        self.samples[suffix, labels] = value

    def check(self):
        assert {"TYPE", "HELP"} <= set(self.about), (
            f"expected {self.name} to have TYPE and HELP lines, got {self.about}")
        unit = next((unit for unit in UNITS if self.name.endswith("_" + unit)), None)
        assert self.about.get("UNIT") == unit, (
            f"expected the UNIT of {self.name} to be {unit}, got {self.about.get('UNIT')}")
        if self.about["TYPE"] == "histogram":
            self.check_histogram()

    def check_histogram(self):
        """Assumes that `le` is the only label, which is true of all our histograms."""
        buckets = [(dict(labels)["le"], count) for (suffix, labels), count in self.samples.items()
                   if suffix == "_bucket"]
        bounds = [float(bound) for bound, _ in buckets]
        counts = [count for _, count in buckets]
        assert bounds == sorted(set(bounds)), f"{self.name}: expected ascending bounds: {bounds}"
        assert buckets[-1][0] == "+Inf", f"{self.name}: expected the +Inf bucket last: {buckets}"
        assert counts == sorted(counts), f"{self.name}: expected cumulative bucket counts: {counts}"
        assert counts[-1] == self.samples["_count", ()], (
            f"expected {self.name}_count to equal the +Inf bucket, got {self.samples}")
        assert ("_sum", ()) in self.samples, f"expected {self.name} to have a _sum"


def parse(text):
    """Returns a dict of all metrics, keyed by name."""
    assert text.endswith("\n# EOF\n"), f"expected # EOF at the end, got {text[-20:]!r}"
    metrics = collections.OrderedDict()
    for line in text.splitlines()[:-1]:
        if line.startswith("# "):
            what, name, words = line.removeprefix("# ").split(" ", 2)
            assert what in ("TYPE", "UNIT", "HELP"), f"expected TYPE, UNIT or HELP: {line}"
            assert re.fullmatch(NAME, name), f"expected a valid metric name: {line}"
            if name not in metrics:
                metrics[name] = Metric(name)
            assert name == next(reversed(metrics)), f"expected the lines of {name} to be adjacent"
            metrics[name].describe(what, words)
        else:
            name, labels, value = SAMPLE.fullmatch(line).groups()
            labels = re.findall(f'({NAME})="([^"]*)"', labels or "")
            assert len(dict(labels)) == len(labels), f"expected unique label names: {line}"
            next(reversed(metrics.values())).add(name, tuple(labels), float(value))
    for metric in metrics.values():
        metric.check()
    return metrics


def samples(metrics):
    """Returns the values, keyed like "duckduckgoose_voters" or "duckduckgoose_link_up{peer=a}"."""
    found = {}
    for metric in metrics.values():
        for (suffix, labels), value in metric.samples.items():
            words = ",".join(f"{label}={word}" for label, word in labels)
            found[metric.name + suffix + (f"{{{words}}}" if words else "")] = value
    return found
