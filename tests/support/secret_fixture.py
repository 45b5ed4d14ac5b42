"""Nodes with a secret, and clients with certificates made from it."""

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
        """Makes a file with a certificate, its key and the authorities."""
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
    """TLS settings with the certificate, key and authorities of a file."""
    context = ssl.create_default_context(cafile=certificate)
    context.load_cert_chain(certificate)
    return context


class Caller:
    """A client with one connection to a node. With a certificate it uses TLS."""

    def __init__(self, host, port, certificate=None):
        if certificate is None:
            self.connection = http.client.HTTPConnection(host, port, timeout=harness.LIMIT)
            return
        self.connection = http.client.HTTPSConnection(host, port, timeout=harness.LIMIT,
                                                      context=trusting(certificate))

    def ask(self, method, path, body=None, headers=()):
        """The HTTP status and the body of the answer."""
        headers = dict(headers)
        if method == "POST":
            headers["Content-Type"] = "application/json"
        self.connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = self.connection.getresponse()
        return answer.status, answer.read().decode()

    def link(self):
        """The node's answer to a request for a link, as other nodes send it."""
        return self.ask("GET", "/peer", headers={
            "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="})[0]
