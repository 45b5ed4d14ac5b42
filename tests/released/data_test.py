"""Checks that the current binary can use the files that earlier releases wrote.

The samples are the data directories of a three-node cluster, a shared secret and certificates.
README.md explains where they come from.
"""

import json
import pathlib
import re
import shutil

from tests.support import ROOT, harness, secret_fixture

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


class Data(harness.ClusterTest):
    def nodes_of(self, release):
        nodes = []
        for folder in sorted((release / "data").iterdir()):
            nodes.append(self.node())
            shutil.copytree(folder, nodes[-1].data)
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

    def go_on(self, release):
        nodes = self.nodes_of(release)
        records = [self.read_whole(node) for node in nodes]
        history = [json.loads((node.data / "history").read_text(encoding="utf-8"))["tenures"]
                   if (node.data / "history").exists() else [] for node in nodes]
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
                                           if key != "because"})
            config = self.record_of(node)["config"]
            for key in "token_base", "promise_us", "limits", "removed":
                self.assertEqual(config[key], record["config"][key])


class Secret(secret_fixture.SecretTest):
    def check(self, release):
        for name in "secret", "operator.pem", "node.pem":
            shutil.copyfile(release / name, pathlib.Path(self.folder, name))
        self.secret.chmod(0o600)
        goose = self.first(DUCK_SECRET_FILE=self.secret)
        operator, node = (self.caller(goose.port, pathlib.Path(self.folder, f"{role}.pem"))
                          for role in ("operator", "node"))
        self.assertEqual(operator.ask("POST", "/settings", {"voters": 3})[0], 200)
        self.assertEqual((operator.link(), node.link()), (403, 101))


def add(case, check, releases):
    for release in releases:
        setattr(case, f"test_that_of_{release.parent.name}",
                lambda self, folder=release.parent: check(self, folder))


add(Data, Data.go_on, SAMPLES.glob("*/data"))
add(Secret, Secret.check, SAMPLES.glob("*/secret"))

if __name__ == "__main__":
    harness.main()
