"""Commands in a cluster in which some nodes accept no new connections, as behind NAT."""

import contextlib
import json
import select
import socket
import threading

from tests.support import harness, status_client
from tests.support.runner_fixture import RunnersTest


class Firewall:
    """Forwards a port to a node. After close(), only the established connections keep working."""

    def __init__(self, node):
        port = harness.free_port()
        self.node, self.address = node, f"127.0.0.1:{port}"
        self.server = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError), self.server:
            while True:
                client, _ = self.server.accept()
                threading.Thread(target=self.forward, args=(client,), daemon=True).start()

    def forward(self, client):
        with (contextlib.suppress(OSError), client,
              socket.create_connection(("127.0.0.1", self.node.port)) as node):
            while True:
                for source in select.select([client, node], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (node if source is client else client).sendall(data)

    def close(self):
        with contextlib.suppress(OSError):
            self.server.shutdown(socket.SHUT_RDWR)


class Firewalls(RunnersTest):
    def behind_firewalls(self, first, count, **variables):
        """Adds `count` voters to `first`, and returns their firewalls, which are still open."""
        firewalls = [Firewall(self.node()) for _ in range(count)]
        for it in firewalls:
            self.addCleanup(it.close)
            it.node.start(DUCK_JOIN=first.address, DUCK_ADVERTISE=it.address, **variables)
        self.until_voters(self.nodes, count + 1)
        harness.until(f"every node sees a goose and {count + 1} connected voters", lambda: (
            status_client.are_connected([it.status() for it in self.nodes], count + 1)))
        return firewalls

    def test_status_reports_two_voters_that_could_not_reconnect(self):
        def closed_pairs():
            findings = first.survey()["findings"]
            return [it["what"] for it in findings if "cannot open a new connection" in it["what"]]

        first = self.first()
        one, other = self.behind_firewalls(first, 2)
        one.close()
        self.assertEqual(closed_pairs(), [])
        other.close()
        finding, = harness.until("`status --all` finds nodes that cannot reconnect", closed_pairs)
        for part in (one.address, other.address, "firewall"):
            self.assertIn(part, finding)

    def test_status_counts_a_relayed_goose_once_if_it_also_responds_under_an_alias(self):
        first = self.first()
        hidden, _ = self.behind_firewalls(first, 2)
        harness.until("the firewalled node is the goose", lambda: (
            first.command("handover", hidden.address)[0] == 0 and hidden.node.is_goose()))
        hidden.close()
        variables = harness.environment(DUCK_PORT=first.port, DUCK_JOIN=hidden.node.address)
        survey = json.loads(harness.call("status", "--all", "--json", env=variables)[1])
        self.assertNotIn("two_geese", [it["code"] for it in survey["findings"]])
        self.assertEqual(len(survey["nodes"]), 3)

    def test_recover_counts_a_voter_that_dials_in(self):
        secret = f"{self.folder}/secret"
        harness.call("secret", secret)
        first = self.first(DUCK_SECRET_FILE=secret)
        hidden, _ = self.behind_firewalls(first, 2, DUCK_SECRET_FILE=secret)
        self.end_all()
        hidden.close()
        hidden.node.start(DUCK_ADVERTISE=hidden.address, DUCK_SECRET_FILE=secret)
        harness.until("the firewalled node responds after its restart", hidden.node.status)
        before = (first.data / "record").read_bytes()
        code, _, err = harness.call("recover", "--data", first.data, "--confirm", "default",
                                    env=harness.environment(DUCK_SECRET_FILE=secret))
        self.assertEqual(code, harness.CONFIGURATION, err)
        self.assertRegex(err, f"2 of 3 voters are available.*{hidden.address}")
        self.assertEqual((first.data / "record").read_bytes(), before)
        first.start(DUCK_SECRET_FILE=secret)
        self.until_one_goose([first, hidden.node])

    def test_recover_is_refused_if_a_node_that_dials_in_sees_a_goose(self):
        first = self.first()
        firewalls = self.behind_firewalls(first, 2)
        first.stop()
        self.until_one_goose([it.node for it in firewalls])
        for it in firewalls:
            it.close()
        code, _, err = harness.call("recover", "--data", first.data, "--confirm", "default")
        self.assertEqual(code, harness.CONFIGURATION, err)
        self.assertIn("sees a goose", err)

    def test_cordon_asks_a_node_that_it_cannot_dial_through_a_relay(self):
        """A service without a spare blocks a cordon only if an unreachable node might be one."""
        first = self.first_for_services()
        hidden, other = self.behind_firewalls(first, 2)
        hidden.close()
        self.run_at(other.node.port)
        harness.until("the service's /running endpoint returns 200 on its node", lambda: (
            harness.code_of(other.node, "GET", f"/names/{self.name}/running") == 200))
        code, _, err = first.command("cordon", other.address)
        self.assertEqual(code, 0, err)


if __name__ == "__main__":
    harness.main()
