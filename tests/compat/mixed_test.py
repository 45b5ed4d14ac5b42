"""Checks that this release and the next one form a cluster, whichever bootstraps or leads it."""

from tests.support import harness
from tests.support.release_fixture import NEXT, NOW, RUDE_NEXT, ReleasesTest, others

ENOUGH = 10  # The number of frames of an unknown type to wait for.


class Mixed(ReleasesTest):
    def test_next_release_node_works_in_a_cluster_of_current_nodes(self):
        self.live_together(self.cluster_of(NOW, NOW, RUDE_NEXT))

    def test_current_node_works_in_a_cluster_of_next_release_nodes(self):
        self.live_together(self.cluster_of(RUDE_NEXT, RUDE_NEXT, NOW))

    def test_current_nodes_can_join_a_next_release_goose(self):
        nodes = self.cluster_of(NEXT, NOW, NOW)
        self.assertTrue(nodes[0].is_goose())

    def test_both_releases_can_bootstrap_a_cluster_together(self):
        nodes = [self.machine(release) for release in (NOW, RUDE_NEXT, NOW)]
        for node in nodes:
            node.start(DUCK_JOIN=",".join(it.address for it in nodes), DUCK_EXPECT="3")
        self.until_voters(nodes, 3)
        self.assertEqual(len({node.status()["cluster_id"] for node in nodes}), 1)

    def test_new_frame_types_are_sent_only_to_nodes_that_support_them(self):
        old, goose, duck = nodes = self.cluster_of(NOW, NEXT, NEXT)
        self.hand_over(nodes, goose, old)
        self.until_told([(goose, duck, "sends"), (duck, goose, "sends")])
        for node in nodes:
            self.assertNotIn("does not know gossip", node.words())

    def live_together(self, nodes):
        self.ask_all_the_time(nodes)
        for goose in nodes:
            self.hand_over(nodes, goose, goose)
            self.ignore_unknown_frames(nodes, goose)
        self.hand_over_between_all_pairs(nodes)
        self.change_a_setting_through_each(nodes)
        self.end_each_as_goose(nodes)
        self.assertGreater(len(self.tokens_told()), 4 * len(nodes))

    @staticmethod
    def until_told(wanted):
        """Waits until each (node, peer, verb) in `wanted` is logged more than ENOUGH new times."""
        lines = [(by, f"{of.address} {what} gossip") for by, of, what in wanted]
        before = [by.words().count(line) for by, line in lines]

        def told():
            return all(by.words().count(line) > ENOUGH + count
                       for (by, line), count in zip(lines, before))
        harness.until(f"each of {[it for _, it in lines]} is logged over {ENOUGH} more times", told)

    def ignore_unknown_frames(self, nodes, goose):
        """Checks that unknown frames neither close a connection nor depose the goose."""
        term, words = goose.status()["term"], [node.words() for node in nodes]
        links = [(goose, duck) for duck in others(nodes, goose)]
        self.until_told([(by, of, "does not know" if of.release is NOW else "sends")
                         for by, of in links + [link[::-1] for link in links]
                         if by.release is not NOW])
        self.assertIs(self.until_one_goose(nodes), goose)
        self.assertEqual(goose.status()["term"], term)
        for node, before in zip(nodes, words):
            self.assertNotIn("disconnected from", node.words()[len(before):])


if __name__ == "__main__":
    harness.main()
