"""Checks that the current binary can use the files that earlier releases wrote.

The samples are the data directories of a three-node cluster, a lease record, a shared secret and
certificates. README.md explains where they come from.
"""

import datetime
import json
import pathlib
import re
import shutil
import time

from tests.support import ROOT, fake_runner, fake_store, harness, secret_fixture

SAMPLES = ROOT / "tests/released"


def plain(text):
    """Converts a value in a state file to what `duckduckgoose record --json` prints for it."""
    if text.startswith('"'):
        return text.strip('"')
    if text in ("yes", "no"):
        return text == "yes"
    return int(text) if re.fullmatch("0|[1-9][0-9]{0,14}", text) else text


def fields_of(record):
    """Parses the scalar fields and the voters from a state file of any format."""
    lines = [line.split(" ", 1) for line in record.splitlines() if " " in line]
    fields = {re.sub("_unix_ms$", "", name): plain(value) for name, value in lines
              if "=" not in value and name not in ("duckduckgoose", "written_by", "seen.saves")}
    members = [dict(re.findall(r"(\w+)=(\S+)", value)) for name, value in lines
               if name == "config.member"]
    return fields, [{key: plain(value) for key, value in it.items()} for it in members]


def at(value, path):
    for key in path.split("."):
        value = value[key]
    return value


def stored(folder, name):
    """Parses a JSON file in a data directory. Returns {} if there is no such file."""
    file = folder / name
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def facts_in(history):
    """Flattens the services' part of a history into (list, service, time or token, key, value)."""
    entries = [("names", service["name"], it["token"], it)
               for service in history.get("names", []) for it in service["tenures"]]
    entries += [("disabled", it["name"], it["from"], it) for it in history.get("disabled", [])]
    entries += [("lapses", it["name"], it["token"], it) for it in history.get("lapses", [])]
    return {(*entry, key, json.dumps(item)) for *entry, it in entries for key, value in it.items()
            for item in (value if isinstance(value, list) else [value])}


class Data(harness.ClusterTest):
    def nodes_of(self, data):
        nodes = []
        for folder in sorted(data.iterdir()):
            nodes.append(self.node())
            shutil.copytree(folder, nodes[-1].data)
            if jobs := stored(folder, "jobs"):  # Otherwise the records would have expired by now.
                now = datetime.datetime.now(datetime.timezone.utc)
                jobs["saved"] = now.strftime("%Y-%m-%dT%H:%M:%S.000Z")
                (nodes[-1].data / "jobs").write_text(json.dumps(jobs), encoding="utf-8")
        return nodes

    def record_of(self, node):
        code, out, err = harness.call("record", "--json", "--data", node.data)
        self.assertEqual(code, 0, err)
        return json.loads(out)

    def read_whole(self, node):
        """Checks `record --json` against each field of the state file, and returns the JSON."""
        record = self.record_of(node)
        fields, members = fields_of((node.data / "record").read_text(encoding="utf-8"))
        self.assertGreater(len(fields), 15)
        self.assertEqual({name: at(record, name) for name in fields}, fields)
        self.assertEqual(record["config"]["members"], members)
        self.assertEqual(len(members), 3)
        return record

    def go_on(self, data):
        nodes = self.nodes_of(data)
        records = [self.read_whole(node) for node in nodes]
        history = [stored(node.data, "history").get("tenures", []) for node in nodes]
        # This node can get the file back only from a node that has read it.
        (nodes[-1].data / "expected").unlink(missing_ok=True)
        started = time.monotonic()
        for node, record in zip(nodes, records):
            node.start(DUCK_JOIN=",".join(it.address for it in nodes),
                       DUCK_CLUSTER=record["cluster"]["name"])
        self.until_voters(nodes, 3)
        goose = self.until_one_goose(nodes).status()
        self.assertGreater(goose["term"], max(it["term"] for it in records))
        self.assertGreater(goose["token"], max(it["config"]["token_base"] + it["term"]
                                               for it in records))
        for node, record, tenures in zip(nodes, records, history):
            status = node.status()
            self.assertEqual((status["id"], status["cluster_id"], status["starts"]),
                             (record["node"]["id"], record["cluster"]["id"], record["starts"] + 1))
            present = {it["token"]: it for it in self.ask(node, "/history")["tenures"]}
            for tenure in tenures:
                it = present[tenure["token"]]
                self.assertEqual(it, it | {key: value for key, value in tenure.items()
                                           if key not in ("because", "about")})
                # The end of the last tenure can be added as another estimate.
                self.assertLessEqual(set(tenure.get("about", [])), set(it.get("about", [])))
            config = self.record_of(node)["config"]
            for key in "token_base", "promise_us", "limits", "removed":
                self.assertEqual(config[key], record["config"][key])
        samples = sorted(data.iterdir())
        self.check_disabled_services(nodes[0], samples[0])
        self.check_delayed_services(nodes[0], samples[0], started)
        harness.until("the last node has the expected services again", lambda: (
            stored(nodes[-1].data, "expected") == stored(samples[-1], "expected")))
        self.check_cordons(nodes, samples)
        self.check_jobs(nodes[0], samples[0])
        for node, sample in zip(nodes, samples):
            node.stop()  # The node rewrites its history when it stops.
            lost = facts_in(stored(sample, "history")) - facts_in(stored(node.data, "history"))
            self.assertEqual(lost, set(), "expected the services' history to be kept")

    def check_delayed_services(self, node, sample, started):
        """The runner has no delay of its own, so only the file can make it wait."""
        if not (sample / "delayed").exists():
            return
        name, = (sample / "delayed").read_text(encoding="utf-8").split()
        runner = fake_runner.FakeRunner(fake_runner.Book(), node, name)
        self.addCleanup(runner.kill)
        harness.until(f"{name} starts", runner.is_holder)
        self.assertGreater(time.monotonic() - started, 10, "expected the default takeover delay")

    def check_disabled_services(self, node, sample):
        def lines_in(folder):
            return re.findall("(?m)^config.disabled .*", (folder / "record").read_text("utf-8"))
        self.assertEqual(lines_in(node.data), lines_in(sample))
        for line in lines_in(sample):
            name, because = re.search('name="(.*?)".* because="(.*)"', line).groups()
            harness.until(f"{name} is listed as disabled", lambda it=(name, because): it in [
                (service["name"], service["disabled"]["because"])
                for service in self.ask(node, "/names")["names"]])

    def check_cordons(self, nodes, samples):
        members = self.ask(nodes[0], "/members")["members"]
        self.assertEqual({it["id"] for it in members if it.get("cordoned")},
                         {node.status()["id"] for node, sample in zip(nodes, samples)
                          if (sample / "cordoned").exists()})

    def check_jobs(self, node, sample):
        """Runs another job, which makes the node write all records again."""
        if not stored(sample, "jobs"):
            return
        code, out, err = harness.call("only", "--job", "another", "--every", "1d", "--node",
                                      node.address, "--", "true")
        self.assertEqual(code, 0, out + err)

        def records_in(folder):
            return {it["name"]: it for it in stored(folder, "jobs")["table"]["jobs"]}
        harness.until("the node saves the new job", lambda: "another" in records_in(node.data))
        shown = {it["name"]: it for it in self.ask(node, "/jobs")["jobs"]}
        present = records_in(node.data)
        for name, record in records_in(sample).items():
            self.assertEqual(present[name], present[name] | record)
            self.assertEqual(shown[name]["state"], "failed" if record["exit_code"] else "succeeded")


class Lease(harness.ClusterTest):
    def check(self, sample):
        record = sample.read_text(encoding="ascii")
        store = fake_store.in_a_file(self.folder)
        pathlib.Path(self.folder, "store.sh.record").write_text(record, encoding="ascii")
        name = f"stored-{harness.free_port()}"
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{name}", ignore_errors=True)
        code, out, err = harness.call("run", "--once", "--name", name, "--elector", store, "--",
                                      "printenv", "DUCK_TOKEN")
        self.assertEqual(code, 0, err)
        self.assertGreater(int(out), int(re.search(r"token=(\d+)", record)[1]))


class Secret(secret_fixture.SecretTest):
    def check(self, sample):
        for name in "secret", "operator.pem", "node.pem":
            shutil.copyfile(sample.with_name(name), pathlib.Path(self.folder, name))
        self.secret.chmod(0o600)
        goose = self.first(DUCK_SECRET_FILE=self.secret)
        operator, node = (self.caller(goose.port, pathlib.Path(self.folder, f"{role}.pem"))
                          for role in ("operator", "node"))
        self.assertEqual(operator.ask("POST", "/settings", {"voters": 3})[0], 200)
        self.assertEqual((operator.link(), node.link()), (403, 101))


def add(case, check, pattern):
    for sample in SAMPLES.glob(pattern):
        setattr(case, f"test_{sample.name}_of_{sample.parent.name}",
                lambda self, it=sample: check(self, it))


add(Data, Data.go_on, "*/data*")
add(Lease, Lease.check, "*/lease")
add(Secret, Secret.check, "*/secret")

if __name__ == "__main__":
    harness.main()
