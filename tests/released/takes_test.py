"""Checks that the current binary accepts what the previous release did, and responds compatibly.

This covers commands, options, variables, exit codes, paths, keys, events, metrics and frames.

    takes_test.py PROGRAM TOOL [CLIENT]

TOOL is built from tests/unit/wire/frames_tool.cpp. CLIENT is another binary to run the commands
with.
"""

import json
import subprocess
import unittest

import jsonschema

from tests.released import building, options, shape, uses
from tests.support import harness


def sample(name):
    return json.loads((building.PREVIOUS / name).read_text(encoding="utf-8"))


def without_causes(events):
    """Masks the events' cause codes, because they depend on timing."""
    return [event | {"cause_code": "any"} if "cause_code" in event else event for event in events]


class Offers(unittest.TestCase):
    maxDiff = None

    def test_released_commands_options_variables_and_defaults_are_unchanged(self):
        present = options.offered_by(uses.CLIENT or harness.PROGRAM)
        for command, released in sample("options.json").items():
            with self.subTest(command=command):
                self.assertIn(command, present)
                self.assertEqual(released, {it: present[command].get(it) for it in released})


class Frames(unittest.TestCase):
    def frames(self, what, lines=""):
        return subprocess.run([TOOL, what], input=lines, capture_output=True, text=True, check=True,
                              timeout=harness.LIMIT).stdout.splitlines()

    def test_every_released_frame_is_accepted(self):
        lines = (building.PREVIOUS / "frames").read_text(encoding="utf-8")
        self.assertEqual(set(self.frames("judge", lines)), {"accepted"})

    def test_current_frames_match_the_released_schema(self):
        schema = jsonschema.Draft202012Validator(sample("protocol.schema.json"))
        for line in self.frames("print"):
            schema.validate(json.loads(line))


NO_CONTAINMENT = 78  # The exit code if the user is not allowed to create a control group.


class Uses(uses.Scene):
    patience = harness.LIMIT  # In seconds. Drops to 0 after the first failure.

    def test_released_uses_get_compatible_results(self):
        self.build(building.PREVIOUS / "secret")
        for released in sample("uses.json"):
            needs_cgroup = "--contain cgroup" in released["use"]
            if needs_cgroup and self.answer(released["use"])["code"] == NO_CONTAINMENT:
                continue
            with self.subTest(released["use"]):
                self.same(released, lambda it=released: self.answer(it["use"]))
        for name, released in sample("events.json").items():
            with self.subTest(event=name):
                self.same(without_causes(released),
                          lambda it=name: without_causes(self.events.seen.get(it, [])))

    def same(self, released, ask):
        """Retries until the result matches, because a node might be waiting for an election
        timeout.
        """
        self.left = None
        wanted = {name: value for name, value in released.items() if name != "use"} \
            if isinstance(released, dict) else released

        def is_same():
            present = ask()
            self.left = [*shape.broken(wanted, present)]
            return not self.left
        try:
            harness.until("the response matches the sample", is_same, seconds=self.patience)
        except AssertionError:
            self.patience = 0
            self.fail("expected the result to match the sample:\n" + "\n".join(self.left))


if __name__ == "__main__":
    TOOL, uses.CLIENT = map(harness.path_argument, (2, 3))
    harness.main()
