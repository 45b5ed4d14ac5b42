"""The present program takes what each released one took, and gives the same answers: commands,
options, variables, exit codes, paths, keys, events, metrics and frames.

    takes_test.py PROGRAM TOOL [CLIENT]

TOOL is tests/unit/wire/frames_tool.cpp. CLIENT is another program, which runs the commands.
"""

import json
import pathlib
import subprocess
import unittest

import jsonschema

from tests.released import options, shape, uses
from tests.support import harness

TOOL, uses.CLIENT = harness.path_argument(2), harness.path_argument(3)
RELEASES = sorted(it.parent for it in pathlib.Path(__file__).resolve().parent.glob("*/uses.json"))


def sample(release, name):
    return json.loads((release / name).read_text(encoding="utf-8"))


def without_causes(events):
    """Chance decides which causes a node sees."""
    return [event | {"cause_code": "any"} if "cause_code" in event else event for event in events]


class Offers(unittest.TestCase):
    maxDiff = None

    def test_each_released_command_option_variable_and_default(self):
        present = options.offered_by(uses.CLIENT or harness.PROGRAM)
        for release in RELEASES:
            for command, released in sample(release, "options.json").items():
                with self.subTest(release=release.name, command=command):
                    self.assertIn(command, present)
                    self.assertEqual(released, {it: present[command].get(it) for it in released})


class Frames(unittest.TestCase):
    def frames(self, what, lines=""):
        return subprocess.run([TOOL, what], input=lines, capture_output=True, text=True, check=True,
                              timeout=harness.LIMIT).stdout.splitlines()

    def test_each_released_frame_is_read(self):
        for release in RELEASES:
            lines = (release / "frames").read_text(encoding="utf-8")
            self.assertEqual(set(self.frames("judge", lines)), {"accepted"}, release.name)

    def test_released_nodes_can_read_the_present_frames(self):
        for release in RELEASES:
            schema = jsonschema.Draft202012Validator(sample(release, "protocol.schema.json"))
            for line in self.frames("print"):
                schema.validate(json.loads(line))


NO_CONTAINMENT = 78  # the exit code for a user who may make no control group


class Uses(uses.Scene):
    patience = harness.LIMIT  # in seconds, until the first failure

    def check(self, release):
        self.build(release / "secret")
        for released in sample(release, "uses.json"):
            needs_cgroup = "--contain cgroup" in released["use"]
            if needs_cgroup and self.answer(released["use"])["code"] == NO_CONTAINMENT:
                continue
            with self.subTest(released["use"]):
                self.same(released, lambda it=released: self.answer(it["use"]))
        for name, released in sample(release, "events.json").items():
            with self.subTest(event=name):
                self.same(without_causes(released),
                          lambda it=name: without_causes(self.events.seen.get(it, [])))

    def same(self, released, ask):
        """The answer may come late, such as when a node waits for the promise of another one."""
        self.left = None
        wanted = {name: value for name, value in released.items() if name != "use"} \
            if isinstance(released, dict) else released

        def is_same():
            present = ask()
            self.left = [*shape.broken(wanted, present)]
            return not self.left
        try:
            harness.until("the same answer", is_same, seconds=self.patience)
        except AssertionError:
            self.patience = 0
            self.fail("\n".join(self.left))


def test_of(release):
    return lambda self: self.check(release)


for folder in RELEASES:
    setattr(Uses, f"test_those_of_{folder.name}", test_of(folder))

if __name__ == "__main__":
    harness.main()
