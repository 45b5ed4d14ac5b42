"""What an eavesdropper between the nodes can read, and how running nodes handle forged, replayed or
altered proofs of death.
"""

import contextlib
import json
import os
import secrets
import signal
import socket
import socketserver
import threading

from tests.support import harness
from tests.support.secret_fixture import SecretTest

STARTS_MAX = 2**53 - 1


def pass_on(source, target, note=lambda part: None):
    with contextlib.suppress(OSError):
        while part := source.recv(65536):
            note(part)
            target.sendall(part)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


class Tap(socketserver.ThreadingTCPServer):
    """A proxy in front of a node that forwards and records all traffic."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, port, node):
        super().__init__(("127.0.0.1", port), self.listen_in)
        self.node = node
        self.heard = []  # For each connection: the caller's bytes and the node's bytes.
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def proofs(self):
        return [bytes(said) for said, _ in self.heard if said.startswith(b"POST /death")]

    def listen_in(self, caller, _address, _server):
        said, answered = bytearray(), bytearray()
        self.heard.append((said, answered))
        with contextlib.suppress(OSError), \
                socket.create_connection(("127.0.0.1", self.node.port)) as node:
            back = threading.Thread(target=pass_on, args=(node, caller, answered.extend),
                                    daemon=True)
            back.start()
            pass_on(caller, node, said.extend)
            back.join()


def death(node_id, starts, proof, **more):
    return json.dumps({"id": node_id, "starts": starts, "proof": proof, **more}).encode()


def as_request(body):
    head = ["POST /death HTTP/1.1", "Host: localhost", "Connection: close",
            "Content-Type: application/json", f"Content-Length: {len(body)}"]
    return "\r\n".join([*head, "", ""]).encode() + body


def show(node, request):
    """Sends a raw request to the node, and returns the HTTP status."""
    with socket.create_connection(("localhost", node.port), timeout=harness.LIMIT) as connection:
        connection.sendall(request)
        return int(connection.recv(4096).split()[1])


class Tapped(SecretTest):
    def tapped(self, to, **variables):
        """Starts a node that joins through `to`. The others reach it through a Tap."""
        node = self.node()
        tap = Tap(harness.free_port(), node)
        self.addCleanup(tap.server_close)
        self.addCleanup(tap.shutdown)
        node.start(DUCK_JOIN=to.address, DUCK_ADVERTISE=f"localhost:{tap.server_address[1]}",
                   **variables)
        return node, tap


class Wire(Tapped):
    def heard(self, **variables):
        """Kills the first of three nodes. Returns the IDs of the other two and their recorded
        traffic, without the keeper's proofs of death.
        """
        first = self.first(**variables)
        nodes, taps = zip(*(self.tapped(first, **variables) for _ in range(2)))
        self.until_voters([first, *nodes], 3)
        os.kill(first.pid(), signal.SIGKILL)
        self.until_one_goose(nodes)
        harness.until("the keeper has sent a proof of death to both voters",
                      lambda: all(tap.proofs() for tap in taps))
        heard = [pair for tap in taps for pair in tap.heard
                 if pair[0] and not pair[0].startswith(b"POST /death")]
        return [node.status()["id"].encode() for node in nodes], heard

    def test_secret_encrypts_everything_except_proofs_of_death(self):
        for variables, can_be_read in (({}, True), ({"DUCK_SECRET_FILE": self.secret}, False)):
            ids, heard = self.heard(**variables)
            said = b"".join(part for pair in heard for part in pair)
            self.assertEqual(any(it in said for it in ids), can_be_read)
            self.assertEqual({pair[0][:1] == b"\x16" for pair in heard}, {not can_be_read})


class Proof(Tapped):
    def assert_still_goose(self, goose, token):
        status = self.ask(goose, "/status?confirm=quorum")
        self.assertEqual((status["mode"], status["token"]), ("goose", token))

    def test_forged_proof_for_a_future_incarnation_does_not_disrupt_the_cluster(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        token, ids = goose.status()["token"], {node: node.status()["id"] for node in nodes}
        for node in nodes:
            for other in nodes:
                for starts in (1, 2, STARTS_MAX) if other is not node else ():
                    claim = death(ids[other], starts, secrets.token_hex(32))
                    self.assertEqual(show(node, as_request(claim)), 204)
        self.assert_still_goose(goose, token)
        for node in nodes:
            if node is not goose:
                self.hand_over_to(node, goose)
                self.assertIs(self.until_one_goose(nodes), node)

    def test_replayed_or_altered_proof_has_no_effect(self):
        first = self.first()
        tapped, tap = self.tapped(first)
        nodes = [first, tapped, self.joined(first)]
        self.until_voters(nodes, 3)
        os.kill(first.pid(), signal.SIGKILL)
        proof = harness.until("the keeper has sent a proof of death", lambda: tap.proofs())[0]
        first.wait()
        first.start()
        self.until_voters(nodes, 3)
        if not first.is_goose():
            self.hand_over_to(first, first)
        self.assertIs(self.until_one_goose(nodes), first)
        token = first.status()["token"]

        said = json.loads(proof.split(b"\r\n\r\n")[1])
        others = [node.status()["id"] for node in nodes]
        forged = [proof] + [
            as_request(death(other, starts, said["proof"], term=STARTS_MAX, successor=others[1]))
            for other in others for starts in range(said["starts"] + 3)]
        for node in nodes:
            for request in forged:
                self.assertEqual(show(node, request), 204, request)
        self.assert_still_goose(first, token)


if __name__ == "__main__":
    harness.main()
