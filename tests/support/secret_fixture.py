"""Fixtures for nodes with a shared secret, and clients with certificates derived from it."""

import http.client
import json
import pathlib
import ssl

from . import harness

UNAUTHORISED = 77


class SecretTest(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.secret = self.new_secret("secret")

    def new_secret(self, name):
        path = pathlib.Path(self.folder, name)
        code, _, err = harness.call("secret", path)
        self.assertEqual(code, 0, err)
        return path

    def certificate(self, role, secret=None):
        """Writes a PEM file with a certificate, its key and the CAs, and returns its path."""
        code, out, err = harness.call("secret", "--for", role, "--secret-file",
                                      secret or self.secret)
        self.assertEqual(code, 0, err)
        path = pathlib.Path(self.folder, f"{role}.pem")
        path.write_text(out, encoding="ascii")
        return path

    def caller(self, port, certificate=None, host="localhost"):
        caller = Caller(host, port, certificate)
        self.addCleanup(caller.connection.close)
        return caller


def trusting(certificate):
    """Returns a TLS context that uses the certificate, key and CAs in this PEM file."""
    context = ssl.create_default_context(cafile=certificate)
    context.load_cert_chain(certificate)
    return context


class Caller:
    """A client with one connection to a node. It uses TLS if it is given a certificate."""

    def __init__(self, host, port, certificate=None):
        if certificate is None:
            self.connection = http.client.HTTPConnection(host, port, timeout=harness.LIMIT)
            return
        self.connection = http.client.HTTPSConnection(host, port, timeout=harness.LIMIT,
                                                      context=trusting(certificate))

    def ask(self, method, path, body=None, headers=()):
        """Sends a request, and returns the HTTP status and the response body."""
        headers = dict(headers)
        if method == "POST":
            headers["Content-Type"] = "application/json"
        self.connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = self.connection.getresponse()
        return answer.status, answer.read().decode()

    def link(self):
        """Requests a peer connection as another node would, and returns the HTTP status."""
        return self.ask("GET", "/peer", headers={
            "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="})[0]
