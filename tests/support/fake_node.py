"""A fake node with a scripted HTTP API, for testing the client commands."""

import contextlib
import http.server
import json
import threading

STATUS = {"mode": "duck", "peers": [], "id": "0" * 15 + "1", "cluster": "default",
          "address": "localhost:1", "goose": None, "members": [], "cause": "", "cause_code": "",
          "sequence": 0, "healthy": True, "draining": False, "guarded": True, "insecure": False,
          "protocol": {"min": 1, "max": 1}, "version": "0.1.0", "starts": 1}


def status_of(name, token, place):
    """Returns a status body for the cluster or service `name`, with the goose on port `place`."""
    goose = {"token": token, "goose": {"id": f"{place:016x}", "address": f"localhost:{place}"}}
    if not name:
        return STATUS | goose
    return goose | {"mode": "duck", "name": name, "id": STATUS["id"], "address": "",
                    "cluster": "default", "cause": "", "insecure": False, "promise_ms": 1000,
                    "version": "0.1.0"}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        length = int(self.headers.get("Content-Length") or 0)
        said = json.loads(self.rfile.read(length)) if length else None
        self.server.asked.append((self.command, self.path))
        answer = self.server.answer(self.command, self.path, said)
        status, answer = answer if isinstance(answer, tuple) else (200, answer)
        body = json.dumps(answer).encode()
        with contextlib.suppress(OSError):  # The client might have timed out.
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


def start(test, answer, port=0):
    """Starts a fake node that runs until the end of the test.

    `answer(method, path, said)` gets the request and its JSON body, and returns either the response
    body or (HTTP status, body). The server listens on `address` and records all requests in
    `asked`.
    """
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    server.answer, server.asked = answer, []
    server.address = f"127.0.0.1:{server.server_port}"
    thread = threading.Thread(target=server.serve_forever, args=[0.01])
    thread.start()
    test.addCleanup(server.server_close)
    test.addCleanup(thread.join)
    test.addCleanup(server.shutdown)
    return server
