"""Generates the compatibility samples for a release.

    python3 -m tests.released.make VERSION COMMIT

Builds the binary of that commit and writes tests/released/VERSION/, which README.md explains. Run
this as root, because the nodes in the sample data directories listen on ports 1 to 3. Those ports
ensure that a test that restarts the nodes cannot reach an unrelated node.
"""

import json
import os
import re
import shutil
import signal
import sys

from tests.released import building, options, uses
from tests.support import ROOT, harness, skips

# These metrics exist only if a request happened to be retried.
TIMING_DEPENDENT = re.compile('code="[45]')
FOLDER = None  # The directory of the new samples, which is named after the release.


def write(name, entries):
    """Writes a dict or a list as JSON, with one entry per line."""
    names = [f"{json.dumps(it)}: " for it in entries] if isinstance(entries, dict) else None
    values = [json.dumps(it, ensure_ascii=False) for it in
              (entries.values() if names else entries)]
    lines = ",\n".join(map(str.__add__, names or [""] * len(values), values))
    text = f"{{\n{lines}\n}}\n" if names else f"[\n{lines}\n]\n"
    (FOLDER / name).write_text(text, encoding="utf-8")


def command(*words):
    code, out, err = harness.call(*words)
    if code != 0:
        sys.exit(f"{words}: {err}")
    return out


class Make(uses.Scene):
    last = None  # The most recent result of answer().

    def test_answers(self):
        self.build(FOLDER / "secret")
        answers = []
        for code, use in uses.supported_by(FOLDER.name):
            def answered(line=use, wanted=code):
                self.last = self.answer(line)
                return self.last["code"] == wanted
            with self.subTest(use):
                harness.until(f"`{use}` returns the code {code}", answered)
            if "/metrics" in use:
                self.last["answer"] = {name: it for name, it in self.last["answer"].items()
                                       if not TIMING_DEPENDENT.search(name)}
            portable = json.dumps(self.last).replace(self.folder, "<folder>")
            answers.append({"use": use} | json.loads(portable))
        write("uses.json", answers)
        (FOLDER / "lease").write_text(self.store.record, encoding="ascii")
        write("events.json", self.events.seen)

    def test_data(self):
        nodes = [harness.Node(self.folder, port) for port in (1, 2, 3)]
        self.nodes += nodes
        nodes[0].start(DUCK_PROMISE="1s")
        harness.until("the first node is the goose", nodes[0].is_goose)
        for node in nodes[1:]:
            node.start(DUCK_JOIN=nodes[0].address)
        self.until_voters(nodes, 3)
        for node in (nodes[1], nodes[2], nodes[0]):
            self.hand_over_to(node, nodes[1])
        command("set", "replace-after", "1h", "--node", nodes[0].address)
        for node in nodes:
            node.signal(signal.SIGTERM)
        for number, node in enumerate(nodes, 1):
            self.assertEqual(node.wait(), 0, node.words())
            (FOLDER / "data" / str(number)).mkdir(parents=True)
            for name in ("record", "record.held", "history"):
                shutil.copyfile(node.data / name, FOLDER / "data" / str(number) / name)


def make(commit):
    built = building.built(commit, "wire_frames_tool")
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir()
    (FOLDER / "commit").write_text(commit + "\n", encoding="ascii")
    write("options.json", options.offered_by(harness.PROGRAM))
    frames = options.asked(built / "tests/unit/wire/wire_frames_tool", "print")
    (FOLDER / "frames").write_text(frames, encoding="utf-8")
    command("secret", FOLDER / "secret")
    os.chmod(FOLDER / "secret", 0o644)
    for role in ("operator", "node"):
        pem = command("secret", "--for", role, "--secret-file", FOLDER / "secret")
        (FOLDER / f"{role}.pem").write_text(pem, encoding="ascii")
    source = building.sources_of(commit)
    shutil.copyfile(source / "docs/protocol.schema.json", FOLDER / "protocol.schema.json")
    (FOLDER / "examples").mkdir()
    unchanged = ""
    for it in building.python_node_in(source):
        present = ROOT / "examples/python-node" / it.name
        if present.exists() and building.digest_of(present) == building.digest_of(it):
            unchanged += f"{building.digest_of(it)}  {it.name}\n"
        else:
            shutil.copyfile(it, FOLDER / "examples" / it.name)
    (FOLDER / "examples" / "unchanged").write_text(unchanged, encoding="ascii")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    FOLDER, COMMIT = building.SAMPLES / sys.argv[1], building.full_name_of(sys.argv[2])
    if not re.fullmatch(r"\d+\.\d+\.\d+", sys.argv[1]):
        sys.exit(f'invalid version "{sys.argv[1]}": expected three numbers, such as 0.3.0')
    with harness.testing(str(building.packaged_program(COMMIT))):
        make(COMMIT)
        skips.main(sys.argv[:1])
