"""Grows a cluster from one node to nine and shrinks it back, while a client polls for the goose.

usage: sizes.py PROGRAM [TEST...]

At each size there must be one goose, and the number of voters that docs/internals/membership.md
specifies. The responses to the client must not contradict each other.
"""

import signal
import subprocess

from tests.support import harness, watch

VOTERS_OF = {1: 1, 2: 1, 3: 3, 4: 3}  # Voters by cluster size. Five or more nodes have five voters.


class Sizes(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.living = [self.first(DUCK_LEAVE_ON_STOP=1)]
        self.token = 0
        self.watch = self.enterContext(
            watch.Watch(lambda: [it for it in list(self.nodes) if it.runs()], seed=1))

    def settle(self):
        """Waits for one goose and the expected number of voters. The token must not decrease."""
        self.until_voters(self.living, VOTERS_OF.get(len(self.living), 5))
        goose = self.until_one_goose(self.living)
        token = goose.status()["token"]
        self.assertGreaterEqual(token, self.token)
        self.token = token
        return goose

    def grow(self, size):
        """Adds nodes up to `size`. They all join through one node, a duck if there is one."""
        goose = self.until_one_goose(self.living)
        to = next((it for it in self.living if it is not goose), goose)
        self.living = self.living + [self.joined(to, DUCK_LEAVE_ON_STOP=1)
                                     for _ in range(size - len(self.living))]
        return self.settle()

    def leavers(self, count):
        """Returns `count` nodes that will leave, including the goose, and the nodes that stay."""
        goose = self.settle()
        others = [it for it in self.living if it is not goose]
        return [goose, *others[:count - 1]], others[count - 1:]

    def stop_at_once(self, size):
        gone, left = self.leavers(len(self.living) - size)
        token = self.token
        for node in gone:
            node.signal(signal.SIGTERM)
        for node in gone:
            self.assertEqual(node.wait(), 0, node.words())
            self.assert_says(node, "left the cluster")
        self.assert_handed_over(token, gone, left)

    def assert_handed_over(self, token, gone, left):
        """Checks that there was at most one handover per departing node, so those nodes did not
        keep handing over to each other.
        """
        self.living = left
        self.settle()
        self.assertGreater(self.token, token, "expected the new goose to have a higher token")
        self.assertLessEqual(self.token, token + len(gone))

    def remove_at_once(self, size):
        """Removes several nodes concurrently. Each request goes to the node being removed or to
        another node, which might also be leaving.
        """
        gone, left = self.leavers(len(self.living) - size)
        token = self.token
        ways = [gone[-1], gone[0], *left, *gone]
        commands = [subprocess.Popen([harness.PROGRAM, "remove", node.address, "--node",
                                      way.address, "--confirm", "default"],
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                    for node, way in zip(gone, ways)]
        for command in commands:
            with command:
                words = command.communicate(timeout=harness.LIMIT)[0]
            self.assertEqual(command.returncode, 0, words)
        self.assert_handed_over(token, gone, left)
        for node in gone:
            harness.until(f"{node.address} reports that it was removed",
                          lambda it=node: it.status()["role"] == "removed")
            node.kill()

    def assert_true(self):
        self.watch.verify()
        self.assertGreater(self.watch.tenures(), 2, "expected the goose to change at least twice")

    def test_grows_and_shrinks_one_node_at_a_time(self):
        for size in range(2, 10):
            self.grow(size)
        for size in range(8, 0, -1):
            goose = self.settle()
            gone = goose if size % 2 else next(it for it in self.living if it is not goose)
            left = [it for it in self.living if it is not gone]
            code, out, err = left[0].command("remove", gone.address, "--confirm", "default")
            # On a busy machine the command can stop waiting before the removal has finished.
            self.assertIn(code, (0, harness.TRY_AGAIN), out + err)
            harness.until(f"{gone.address} reports that it was removed",
                          lambda it=gone: (it.status() or {}).get("role") == "removed")
            self.living = left
            self.settle()
            gone.kill()
        self.assert_true()

    def test_grows_and_shrinks_by_several_nodes_at_a_time(self):
        for size in (3, 5, 9):
            self.grow(size)
        for size in (3, 1):
            self.remove_at_once(size)
        for size in (3, 9):
            self.grow(size)
        for size in (3, 1):
            self.stop_at_once(size)
        self.assert_true()


if __name__ == "__main__":
    harness.main()
