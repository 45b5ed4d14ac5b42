"""All nodes are stopped, and start again at other addresses with their old data."""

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
        """Gives the nodes ports that no node had before."""
        for node in nodes:
            node.port = harness.free_port()
            node.address = f"localhost:{node.port}"

    def assert_same_cluster(self, nodes, voters):
        """The cluster has a goose again. All nodes know that goose, and it has the right address
        for each of them.
        """
        self.until_voters(nodes, voters)
        goose = self.until_one_goose(nodes)
        status = goose.status()
        self.assertEqual(status["cluster_id"], self.cluster_id)
        self.assertGreater(status["token"], self.token)
        mine = {it.address for it in nodes}
        for node in nodes:
            harness.until(f"{node.address} knows where the voters are", lambda it=node: mine >= {
                   member["address"] for member in it.status()["members"] if member["voter"]})

    def test_except_one_whose_address_all_nodes_know(self):
        for count in (3, 5):
            with self.subTest(nodes=count):
                nodes = self.stopped(count)
                self.move(*nodes[1:])
                for node in nodes:
                    node.start(DUCK_JOIN=nodes[0].address)
                self.assert_same_cluster(nodes, count)
                self.end_all()

    def test_and_all_nodes_know_the_new_address_of_one(self):
        for count in (3, 5):
            with self.subTest(nodes=count):
                nodes = self.stopped(count)
                self.move(*nodes)
                for node in nodes:
                    node.start(DUCK_JOIN=nodes[-1].address)
                self.assert_same_cluster(nodes, count)
                self.end_all()

    def test_and_all_nodes_know_only_a_witness(self):
        first = self.first()
        nodes = [first, self.joined(first), self.joined(first, DUCK_WITNESS=1)]
        self.until_voters(nodes, 3)
        self.stop(nodes)
        self.move(*nodes)
        for node in nodes:
            node.start(DUCK_JOIN=nodes[-1].address)
        self.assert_same_cluster(nodes, 3)

    def test_and_all_nodes_know_only_an_observer(self):
        nodes = self.stopped(4)
        observer = next(it for it in nodes if it.address not in self.voters)
        self.move(*nodes)
        for node in nodes:
            node.start(DUCK_JOIN=observer.address)
        self.assert_same_cluster(nodes, 3)

    def test_to_addresses_that_other_nodes_had(self):
        nodes = self.stopped(3)
        ports = [it.port for it in nodes]
        for node, port in zip(nodes, [*ports[1:], ports[0]]):
            node.port, node.address = port, f"localhost:{port}"
            node.start()
        self.assert_same_cluster(nodes, 3)

    def test_and_two_of_them_exchange_addresses(self):
        first, second, third = nodes = self.stopped(3)
        first.port, second.port = second.port, first.port
        first.address, second.address = second.address, first.address
        for node in nodes:
            node.start()
        self.assert_same_cluster(nodes, 3)
        third.kill()  # So the other two need each other.
        self.until_one_goose([first, second])

    def test_a_goose_alone_is_found_through_a_duck(self):
        goose = self.first()
        duck = self.joined(goose)
        harness.until("it has joined", lambda: (duck.status() or {}).get("goose"))
        goose.kill()
        self.move(goose)
        goose.start()
        harness.until("it is the goose again", goose.is_goose)
        newcomer = self.node()
        duck.kill()
        duck.start(DUCK_JOIN=goose.address)
        harness.until("it is back", lambda: (duck.status() or {}).get("goose"))
        newcomer.start(DUCK_JOIN=duck.address)
        self.until_voters([goose, duck, newcomer], 3)


if __name__ == "__main__":
    harness.main()
