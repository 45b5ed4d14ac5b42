"""The last table of `duckduckgoose demo --once` shows the killed goose as dead."""

import re
import unittest

from tests.support import harness

RUNS = 25  # The election finishes before the killed node's keeper has exited in only some runs.


class LastTable(unittest.TestCase):
    def test_only_the_killed_node_is_dead(self):
        for _ in range(RUNS):
            code, out, err = harness.call("demo", "--once", timeout=2 * harness.LIMIT)
            self.assertEqual(code, 0, out + err)
            _, killed, rest = re.split(r"killing node (\d)", out)
            states = dict(re.findall(r"(?m)^  (\d)  localhost:.* (\w+)$", rest))
            self.assertEqual(states, dict.fromkeys("123", "running") | {killed: "dead"}, out)


if __name__ == "__main__":
    harness.main()
