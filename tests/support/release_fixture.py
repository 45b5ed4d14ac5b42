"""Fixtures that start real nodes of different releases in one cluster, and poll them.

The test's second argument is the binary of the other release. If that is the simulated future
release, environment variables select its behaviour (see next_release.hpp).
"""

import os
import signal

from . import harness, pollers, probes

NOW = None
NEXT = {"NEXT_PROTOCOL": "2-3"}
RUDE_NEXT = NEXT | {"NEXT_GOSSIP": "all"}  # Sends its new frame type even to older nodes.
AFTER_NEXT = {"NEXT_PROTOCOL": "3-4"}
PREVIOUS = {"NEXT_PROTOCOL": "1-1"}  # Announces the previous release's protocol version.
EARLIER = {}  # The other program is a real earlier release.
HOLD_MS_MAX = 300  # Kept short, because a handover has to wait for a hold to expire.


def others(nodes, node):
    return [it for it in nodes if it is not node]


def other_program():
    return harness.path_argument(2)


class UpgradableNode(harness.Node):
    """A node that can be restarted with a different release."""

    release = NOW

    def start(self, *words, **variables):
        if self.release is NOW:
            return super().start(*words, **variables)
        variables = {"DUCK_PORT": self.port, "DUCK_DATA": self.data,
                     "DUCK_PROMISE": harness.PROMISE} | self.release | variables
        return self.start_as([other_program(), *words], **variables)

    def restart_as(self, release):
        self.release = release
        return self.start()


class ReleasesTest(harness.ClusterTest):
    """A test with nodes that run different releases."""

    def machine(self, release):
        node = self.node(UpgradableNode)
        node.release = release
        return node

    def cluster_of(self, *releases, promise=harness.SHORT_PROMISE):
        """Starts one voter per release. The first bootstraps the cluster, and the others join it.

        The election timeout is short, because most tests wait for it after each restart.
        """
        first, *others = nodes = [self.machine(release) for release in releases]
        first.start(DUCK_PROMISE=promise)
        harness.until(f"{first.address} is the goose", first.is_goose)
        for node in others:
            node.start(DUCK_JOIN=first.address)
        self.until_voters(nodes, len(nodes))
        return nodes

    def ask_all_the_time(self, nodes):
        """Starts polling each node, with occasional holds, until tokens_told() is called."""
        self.pollers = self.enterContext(pollers.Pollers(nodes, HOLD_MS_MAX))

    def tokens_told(self):
        """Stops polling and returns the tokens of all geese seen. Fails if two geese overlapped."""
        self.pollers.verify()
        self.pollers.stop()
        return self.pollers.tokens()

    def hand_over(self, nodes, to, through):
        """Makes `to` the goose by sending `handover` to `through`, which can be a duck."""
        self.hand_over_to(to, through, to.address)  # Also retries while a poller has a hold.
        self.assertIs(self.until_one_goose(nodes), to)

    def hand_over_between_all_pairs(self, nodes):
        """Hands over to each node, through each of the other nodes."""
        for to in nodes:
            for through in others(nodes, to):
                # Make the third node the goose first, so that `through` is a duck and the goose has
                # to change.
                third = next(it for it in others(nodes, to) if it is not through)
                self.hand_over(nodes, third, third)
                self.hand_over(nodes, to, through)

    def change_a_setting_through_each(self, nodes):
        for at, node in enumerate(nodes):
            code, out, err = node.command("set", "replace-after", f"{20 + at}s")
            self.assertEqual(code, 0, out + err)

    def kill_it_alone(self, node):
        """Kills only the node. Its keeper must notify the other voters, whatever release they run.
        """
        os.kill(node.pid(), signal.SIGKILL)
        node.wait()
        last_words = node.words().split("\n")[-2]
        self.assertIn("was killed (signal 9); other voters were notified within", last_words)

    def end_as_goose(self, nodes, node, end):
        """Makes the node the goose, stops it with `end`, waits for the failover and restarts it."""
        self.hand_over(nodes, node, node)
        token = node.status()["token"]
        end(node)
        new = self.until_one_goose(others(nodes, node))
        self.assertGreater(new.status()["token"], token)
        node.start()
        self.until_voters(nodes, len(nodes))

    def end_each_as_goose(self, nodes):
        # This order avoids waiting for a node that has just started and is not yet allowed to vote.
        for end in (self.kill_it_alone, harness.Node.kill, harness.Node.stop):
            for node in nodes:
                self.end_as_goose(nodes, node, end)

    def replace_all(self, nodes, release, version):
        """Performs a rolling upgrade, goose last, waiting for each node to rejoin."""
        goose = self.until_one_goose(nodes)
        for node in [it for it in nodes if it is not goose] + [goose]:
            self.assertEqual(node.stop(), 0)
            self.until_one_goose([it for it in nodes if it is not node])
            node.restart_as(release)
            probes.until_probe(node, "/readyz", 200)
            self.until_voters(nodes, 3)
        for node in nodes:
            for other in self.ask(node, "/members")["members"]:
                if other["address"] != node.address:
                    self.assertEqual(other["version"], version)
