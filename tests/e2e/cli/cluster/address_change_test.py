"""All nodes stop, and restart at new addresses with their old data."""

from tests.support import harness


class Moved(harness.ClusterTest):
    def stopped(self, count, **variables):
        """Starts a cluster and stops all its nodes."""
        nodes = self.cluster(count, **variables)
        return self.stop(nodes)

    def stop(self, nodes):
        status = self.until_one_goose(nodes).status()
        self.cluster_id, self.token = status["cluster_id"], status["token"]
        self.voters = {it["address"] for it in status["members"] if it["voter"]}
        self.end_all()
        return nodes

    @staticmethod
    def move(*nodes):
        """Assigns each node a port that no node has used before."""
        for node in nodes:
            node.port = harness.free_port()
            node.address = f"localhost:{node.port}"

    def assert_same_cluster(self, nodes, voters):
        """Asserts that the same cluster has a goose again, and that every node knows the voters'
        new addresses.
        """
        self.until_voters(nodes, voters)
        goose = self.until_one_goose(nodes)
        status = goose.status()
        self.assertEqual(status["cluster_id"], self.cluster_id)
        self.assertGreater(status["token"], self.token)
        mine = {it.address for it in nodes}
        for node in nodes:
            harness.until(f"{node.address} has the voters' new addresses", lambda it=node: mine >= {
                   member["address"] for member in it.status()["members"] if member["voter"]})

    def test_cluster_recovers_if_only_the_join_target_keeps_its_address(self):
        for count in (3, 5):
            with self.subTest(nodes=count):
                nodes = self.stopped(count)
                self.move(*nodes[1:])
                for node in nodes:
                    node.start(DUCK_JOIN=nodes[0].address)
                self.assert_same_cluster(nodes, count)
                self.end_all()

    def test_cluster_recovers_if_all_nodes_know_one_new_address(self):
        for count in (3, 5):
            with self.subTest(nodes=count):
                nodes = self.stopped(count)
                self.move(*nodes)
                for node in nodes:
                    node.start(DUCK_JOIN=nodes[-1].address)
                self.assert_same_cluster(nodes, count)
                self.end_all()

    def test_cluster_recovers_if_the_only_known_new_address_belongs_to_a_witness(self):
        first = self.first()
        nodes = [first, self.joined(first), self.joined(first, DUCK_WITNESS=1)]
        self.until_voters(nodes, 3)
        self.stop(nodes)
        self.move(*nodes)
        for node in nodes:
            node.start(DUCK_JOIN=nodes[-1].address)
        self.assert_same_cluster(nodes, 3)

    def test_cluster_recovers_if_the_only_known_new_address_belongs_to_an_observer(self):
        nodes = self.stopped(4)
        observer = next(it for it in nodes if it.address not in self.voters)
        self.move(*nodes)
        for node in nodes:
            node.start(DUCK_JOIN=observer.address)
        self.assert_same_cluster(nodes, 3)

    def test_cluster_recovers_if_the_nodes_rotate_their_addresses(self):
        nodes = self.stopped(3)
        ports = [it.port for it in nodes]
        for node, port in zip(nodes, [*ports[1:], ports[0]]):
            node.port, node.address = port, f"localhost:{port}"
            node.start()
        self.assert_same_cluster(nodes, 3)

    def test_cluster_recovers_if_two_nodes_swap_addresses(self):
        first, second, third = nodes = self.stopped(3)
        first.port, second.port = second.port, first.port
        first.address, second.address = second.address, first.address
        for node in nodes:
            node.start()
        self.assert_same_cluster(nodes, 3)
        third.kill()  # The two swapped nodes now need each other for a quorum.
        self.until_one_goose([first, second])

    def test_new_node_finds_a_moved_sole_voter_through_a_duck(self):
        goose = self.first()
        duck = self.joined(goose)
        harness.until("the new duck sees a goose", lambda: (duck.status() or {}).get("goose"))
        goose.kill()
        self.move(goose)
        goose.start()
        harness.until("the moved node is the goose again", goose.is_goose)
        newcomer = self.node()
        duck.kill()
        duck.start(DUCK_JOIN=goose.address)
        harness.until("the duck sees a goose again", lambda: (duck.status() or {}).get("goose"))
        newcomer.start(DUCK_JOIN=duck.address)
        self.until_voters([goose, duck, newcomer], 3)


if __name__ == "__main__":
    harness.main()
