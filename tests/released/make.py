"""Generates the compatibility samples for a release.

    python3 -m tests.released.make VERSION COMMIT

Builds the binary of that commit and writes tests/released/VERSION/, which README.md explains. Run
this as root, because the nodes in the sample data directories listen on ports 1 to 3.
"""

import json
import os
import re
import shutil
import sys

from tests.released import building, make_data, options, uses
from tests.support import ROOT, harness, skips

# These metrics exist only if a request happened to be retried.
TIMING_DEPENDENT = re.compile('code="[45]')
# Like examples/, these samples are kept only for the latest release.
REPLACED = "commit", "events.json", "frames", "options.json", "protocol.schema.json", "uses.json"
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
        for code, use in uses.USES:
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


class Data(make_data.MakeData):
    def setUp(self):
        super().setUp()
        self.samples = FOLDER / "data"


def make(commit):
    built = building.built(commit, "wire_frames_tool")
    for name in REPLACED:
        (building.PREVIOUS / name).unlink()
    shutil.rmtree(building.PREVIOUS / "examples")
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
    for it in sorted(source.glob("examples/python-node/*.py")):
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
        sys.exit(f'invalid version "{sys.argv[1]}": expected three numbers, such as 1.2.3')
    with harness.testing(str(building.packaged_program(COMMIT))):
        make(COMMIT)
        skips.main(sys.argv[:1])
