"""A fake Kubernetes API server with only Leases and EndpointSlices, plus a pod's service account.

It responds as the real server does in tests/e2e/kubernetes/lease_test.py. Use it in a sandbox.
"""

import contextlib
import copy
import http.server
import json
import pathlib
import socket
import ssl
import subprocess
import threading

ACCOUNT = pathlib.Path("/run/secrets/kubernetes.io/serviceaccount")
NAMESPACE = "shop"
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases/mail"
SLICE = f"/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices/mail"
RECORD = "duckduckgoose/record"
FREE = "holder=,token=7,wait_ms=0,nonce=0000000000000001"


def merged(old, patch):
    """Applies a JSON merge patch (RFC 7396), without support for null."""
    if not isinstance(old, dict) or not isinstance(patch, dict):
        return patch
    return old | {key: merged(old.get(key), value) for key, value in patch.items()}


def generate_certificate():
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a",
                    "-addext", "subjectAltName=DNS:localhost", "-keyout", ACCOUNT / "key", "-out",
                    ACCOUNT / "new"], check=True, stderr=subprocess.DEVNULL)
    (ACCOUNT / "new").rename(ACCOUNT / "ca.crt")


class FakeApiServer(http.server.ThreadingHTTPServer):
    # Python can crash if a thread that has used TLS ends while OpenSSL is cleaning up at exit.
    daemon_threads = False

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        ACCOUNT.mkdir(parents=True, exist_ok=True)
        if not (ACCOUNT / "ca.crt").exists():
            generate_certificate()
        for name, text in ("token", "good"), ("namespace", NAMESPACE):
            (ACCOUNT / "new").write_text(text)
            (ACCOUNT / "new").rename(ACCOUNT / name)  # Runners might be reading it.
        self.server_names = set()  # The SNI names that clients have sent.
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(ACCOUNT / "ca.crt", ACCOUNT / "key")
        tls.sni_callback = lambda _, name, __: self.server_names.add(name)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.variables = {"KUBERNETES_SERVICE_HOST": "localhost",
                          "KUBERNETES_SERVICE_PORT": self.server_address[1]}
        self.objects, self.version = {}, 0
        self.changed = threading.Condition()
        self.requests = []  # (client port, method, path, body) of each request except watches.
        self.token = "good"
        self.forbidden = set()  # (method, path) pairs that get status 403.
        self.fails_once = set()  # (method, path) pairs whose next request gets status 500.
        self.is_away = False  # If true, connections are closed without a response.
        self.hangs_up = False  # If true, the server closes the connection after each PATCH.
        self.silent_ports = set()  # Requests from these client ports get no response.
        self.silent_paths = set()  # Requests for these paths get no response.
        self.failing_ports = {}  # The error status for all requests from each of these ports.
        self.watches_fail = False  # Open watches are cut off, and new ones get status 500.
        self.failed_watches = []  # The client port of each watch that got status 500.
        self.watchers = set()  # The client ports of the open watches that have sent an event.
        self.before_patch = {}  # Maps a path to a function that runs before its next PATCH.
        self.connections = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def process_request(self, request, client_address):
        self.connections.append(request)
        super().process_request(request, client_address)

    def close(self):
        """Disconnects all clients, and waits for the threads that serve them."""
        self.shutdown()
        with self.changed:
            self.is_away = True
            self.changed.notify_all()
        for it in self.connections:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(it, socket.SHUT_RDWR)  # Leaves the TLS state to its thread.
        self.server_close()

    def handle_error(self, request, client_address):
        """Suppresses the traceback, because tests kill clients in the middle of a request."""

    def rotate_certificate(self):
        generate_certificate()
        self.socket.context.load_cert_chain(ACCOUNT / "ca.crt", ACCOUNT / "key")

    def put(self, path, content):
        with self.changed:
            self.version += 1
            self.objects[path] = merged(content,
                                        {"metadata": {"resourceVersion": str(self.version)}})
            self.changed.notify_all()

    def free_lease(self):
        self.put(LEASE, {"metadata": {"annotations": {RECORD: FREE}}})

    def bodies(self, method, path):
        return [it[3] for it in self.requests if it[1:3] == (method, path)]

    def perform(self, method, path, body, is_apply):
        """Applies the request and returns its HTTP status."""
        old = self.objects.get(path)
        if method == "GET":
            return 200 if old else 404
        if method == "PUT" and old:
            return 422
        if method == "PATCH" and not is_apply:
            if not old:
                return 404
            if body["metadata"]["resourceVersion"] != old["metadata"]["resourceVersion"]:
                return 409
        self.put(path, merged(old, body))
        return 200 if old else 201


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def begin(self, status):
        self.send_response(status)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()

    def chunk(self, text):
        self.wfile.write(f"{len(text):x}\r\n{text}\r\n".encode())

    def watch(self):
        self.begin(200)
        self.close_connection = True
        seen = None
        with contextlib.suppress(OSError):
            while not self.server.is_away and not self.server.watches_fail:
                with self.server.changed:
                    self.server.changed.wait_for(
                        lambda it=seen: self.server.version != it or self.server.is_away, 1)
                    seen, before = self.server.version, seen
                if seen != before:
                    self.chunk("{}\n")
                    self.server.watchers.add(self.client_address[1])
        self.server.watchers.discard(self.client_address[1])

    def respond(self, status, body):
        self.begin(status)
        self.chunk(json.dumps(body))
        self.chunk("")

    def serve(self):
        server, port, path = self.server, self.client_address[1], self.path.split("?")[0]
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        if server.is_away or port in server.silent_ports or path in server.silent_paths:
            self.close_connection = server.is_away
            return
        if port in server.failing_ports:
            self.respond(server.failing_ports[port], {"message": "no"})
            return
        has_token = self.headers["Authorization"] == f"Bearer {server.token}"
        if has_token and "watch=1" in self.path:
            if server.watches_fail:
                server.failed_watches.append(port)
                self.respond(500, {"message": "no"})
            else:
                self.watch()
            return
        server.requests.append((port, self.command, path, body))
        if self.command == "PATCH":
            server.before_patch.pop(path, lambda: None)()
        with server.changed:
            if not has_token or (self.command, path) in server.forbidden:
                status = 403 if has_token else 401
            elif (self.command, path) in server.fails_once:
                server.fails_once.remove((self.command, path))
                status = 500
            else:
                is_apply = "apply" in self.headers.get("Content-Type", "")
                status = server.perform(self.command, path, body, is_apply)
            answer = copy.deepcopy(server.objects[path]) if status < 300 else {"message": "no"}
        self.respond(status, answer)
        self.close_connection = server.hangs_up and self.command == "PATCH"

    do_GET = do_PUT = do_PATCH = serve
