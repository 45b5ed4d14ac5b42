"""Tests that `status --all` tells a node behind a slow network from a frozen one.

usage: slow_node.py PROGRAM; needs root
"""

import json
import signal
import subprocess

from tests.faults.cluster import Cluster
from tests.support import harness, namespaces, processes, slow_network


class SlowNode(harness.ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        cluster = Cluster(self.folder, 1000 * harness.PROMISE_S)
        self.nodes = list(cluster.hosts)
        links = [host.link for host in cluster.hosts]
        slow_network.isolate_ports(links)
        self.network = slow_network.SlowNetwork(links, 0)
        self.addCleanup(self.network.close)
        cluster.bootstrap()
        harness.until("the cluster is complete", cluster.is_whole)
        # A frozen goose would be killed by its keeper.
        goose = self.goose_of(cluster.hosts)
        self.near, self.far = (it for it in cluster.hosts if it is not goose)

    def advice(self) -> list[str]:
        """What the near host reports about the far one. A request takes two round trips."""
        done = subprocess.run([*self.near.wrapper, harness.PROGRAM, "status", self.near.address,
                               "--all", "--json", "--timeout", "1s"], env=harness.environment(),
                              capture_output=True, text=True, timeout=harness.LIMIT, check=False)
        return [it["what"] for it in json.loads(done.stdout)["findings"]
                if it["code"] == "unreachable" and it["nodes"] == [self.far.address]]

    def until_reported(self, text: str) -> None:
        harness.until(f"`status --all` reports {text!r}",
                      lambda: any(text in it for it in self.advice()))

    def test_blames_the_network_if_even_connecting_is_slow(self) -> None:
        self.network.delay_s = 0.3
        self.until_reported("did not respond in time, because the network is slow")

    def test_blames_a_frozen_node_at_an_ordinary_distance(self) -> None:
        self.network.delay_s = 0.02
        processes.send(self.far.pid(), signal.SIGSTOP)
        self.addCleanup(processes.send, self.far.pid(), signal.SIGCONT)
        self.until_reported("accepts connections but is not responding")


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
