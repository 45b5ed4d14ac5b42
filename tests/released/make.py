"""Generates the compatibility samples for a release.

    python3 -m tests.released.make COMMIT

Builds the binary of that commit and writes tests/released/COMMIT/, which README.md explains. Run
this as root, because the nodes in the sample data directories listen on ports 1 to 3. Those ports
ensure that a test that restarts the nodes cannot reach an unrelated node.
"""

import hashlib
import json
import os
import pathlib
import shutil
import signal
import sys

from tests.released import building
from tests.support import ROOT

COMMIT = building.full_name_of(sys.argv[1] if len(sys.argv) == 2 else sys.exit(__doc__))
BUILT = building.built(COMMIT, "duckduckgoose", "wire_frames_tool")
sys.argv[1:] = [str(BUILT / "duckduckgoose")]  # harness.py reads the binary's path from here.

from tests.released import options, uses  # noqa: E402
from tests.support import harness  # noqa: E402

FOLDER = pathlib.Path(__file__).resolve().parent / COMMIT[:7]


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
        for code, use in uses.USES:
            def answered(line=use, wanted=code):
                self.last = self.answer(line)
                return self.last["code"] == wanted
            with self.subTest(use):
                harness.until(f"the answer {code}", answered, seconds=10)
            answers.append({"use": use} | self.last)
        write("uses.json", answers)
        write("events.json", self.events.seen)

    def test_data(self):
        nodes = [harness.Node(self.folder, port) for port in (1, 2, 3)]
        self.nodes += nodes
        nodes[0].start(DUCK_PROMISE="1s")
        harness.until("it is the goose", nodes[0].is_goose)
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


def make():
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir()
    (FOLDER / "commit").write_text(COMMIT + "\n", encoding="ascii")
    write("options.json", options.offered_by(harness.PROGRAM))
    frames = options.asked(BUILT / "tests/unit/wire/wire_frames_tool", "print")
    (FOLDER / "frames").write_text(frames, encoding="utf-8")
    command("secret", FOLDER / "secret")
    os.chmod(FOLDER / "secret", 0o644)
    for role in ("operator", "node"):
        pem = command("secret", "--for", role, "--secret-file", FOLDER / "secret")
        (FOLDER / f"{role}.pem").write_text(pem, encoding="ascii")
    source = ROOT / "build" / "released" / COMMIT[:7]
    shutil.copyfile(source / "docs/protocol.schema.json", FOLDER / "protocol.schema.json")
    (FOLDER / "examples").mkdir()
    unchanged = ""
    for it in sorted((source / "examples").glob("*.py")):
        present = ROOT / "examples" / it.name
        if present.exists() and present.read_bytes() == it.read_bytes():
            unchanged += f"{hashlib.sha256(it.read_bytes()).hexdigest()}  {it.name}\n"
        else:
            shutil.copyfile(it, FOLDER / "examples" / it.name)
    (FOLDER / "examples" / "unchanged").write_text(unchanged, encoding="ascii")


if __name__ == "__main__":
    make()
    harness.main()
