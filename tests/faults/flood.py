"""Nodes keep working while an attacker opens thousands of connections to each of them.

usage: flood.py PROGRAM [TEST...]
"""

import contextlib
import itertools
import multiprocessing
import os
import resource
import select
import signal
import socket
import ssl

from tests.support import harness, secret_fixture, watch

HELD_OPEN = 15_000  # More than three nodes accept together.
UPGRADE = (b"GET /peer HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
           b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n")


def tls_greeting():
    """Returns a TLS ClientHello. Every replay of it makes the server do cryptographic work."""
    context = ssl.create_default_context()
    out = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), out, server_hostname="localhost").do_handshake()
    return out.read()


def flood(ports, beginnings, opened, is_full):
    """Opens many connections, sends one of `beginnings` on each, and then leaves them idle. Each
    connection that a node closes is replaced immediately. `opened` counts the connections.
    """
    os.nice(5)  # Leaves CPU time for the nodes. At nice 10, a busy machine would starve the flood.
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    connections, ended = {}, select.epoll()
    for port, beginning in itertools.cycle(itertools.product(ports, beginnings)):
        with contextlib.suppress(OSError):
            connection = socket.create_connection(("localhost", port), timeout=1)
            connections[connection.fileno()] = connection
            ended.register(connection, select.EPOLLRDHUP)
            opened.value += 1
            connection.send(beginning)
        if len(connections) >= min(HELD_OPEN, files - 100):
            is_full.set()
            for number, _ in ended.poll():
                connections.pop(number).close()


class Flood(secret_fixture.SecretTest):
    def attack(self, nodes, *beginnings):
        """Starts an attack, and returns when all connections are open."""
        opened, is_full = multiprocessing.Value("L"), multiprocessing.Event()
        attacker = multiprocessing.Process(
            target=flood, args=([it.port for it in nodes], beginnings, opened, is_full))
        attacker.start()
        self.addCleanup(attacker.join)
        self.addCleanup(attacker.kill)
        before = 0
        while not is_full.wait(harness.LIMIT):  # On two busy cores it takes minutes.
            self.assertGreater(opened.value, before, "expected the flood to open more connections")
            before = opened.value

    def attack_in_all_ways(self, nodes):
        hello = tls_greeting()
        many = b"GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n" * 100
        self.attack(nodes, b"", b"GET /status HTTP/1.1\r\n", many, hello[:100], hello,
                    hello + hello, UPGRADE)

    @staticmethod
    def status_of_goose(nodes):
        return harness.until("a node responds as the goose", lambda: next(
            (it for it in (node.status() for node in nodes) if it and it["mode"] == "goose"), None))

    def test_goose_keeps_its_lease_during_a_connection_flood(self):
        secret = {"DUCK_SECRET_FILE": self.secret}
        nodes = self.cluster(3, **secret)
        token = self.goose_of(nodes).status()["token"]
        asker = self.enterContext(watch.Watch(lambda: nodes[:3], seed=1))
        self.attack_in_all_ways(nodes)
        since = self.status_of_goose(nodes)["since_ms"]
        nodes += [self.joined(nodes[1], **secret), self.joined(nodes[2], **secret)]
        self.until_voters(nodes, 5)
        harness.until("the goose has led for another 4 s", lambda: (
               self.status_of_goose(nodes)["since_ms"] > since + 4000))
        self.assertEqual(self.status_of_goose(nodes)["token"], token)
        asker.verify()

    def test_idle_peer_connections_do_not_block_new_voters(self):
        nodes = self.cluster(3)
        self.attack(nodes, UPGRADE)
        nodes += [self.joined(nodes[1]), self.joined(nodes[2])]
        self.until_voters(nodes, 5)

    def test_keeper_delivers_proof_of_death_during_a_connection_flood(self):
        nodes = self.cluster(3, DUCK_PROMISE=harness.LONG)
        goose = self.goose_of(nodes)
        self.attack_in_all_ways(nodes)
        os.kill(goose.pid(), signal.SIGKILL)
        self.until_one_goose([it for it in nodes if it is not goose])


if __name__ == "__main__":
    harness.main()
