"""A fake node that serves the real web UI with data that the test controls."""

import contextlib
import http.server
import json
import queue
import threading

EVERY = 1  # Seconds between state events, as on a real node.


class FakePageNode:
    """Serves the HTML in `page` with the response headers in `headers`.

    `status`, `history`, `members`, `names`, `jobs` and `findings` are the bodies of the endpoints
    with those names, or an HTTP status to respond with. Set `prefix` to imitate a reverse proxy
    that serves the node under that path, and `wants_login` to make that proxy redirect every
    request to its login page.
    """

    def __init__(self, page, headers, port=0):
        self.page, self.headers = page, headers
        self.status, self.history, self.members = {}, {"tenures": []}, None
        self.names, self.jobs = {"names": []}, {"jobs": []}
        self.findings = {"findings": [], "omitted": 0, "age_ms": 0}
        self.asked = []     # The paths of all requests.
        self.readers = []   # One queue for each subscriber to /events.
        self.has_room = True  # If false, /events rejects new subscribers.
        self.prefix, self.wants_login = "", False
        self.is_closed = False
        node = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def do_GET(self):  # noqa: N802
                if node.is_closed:  # Stop responding on keep-alive connections too.
                    self.close_connection = True
                    return
                node.asked.append(self.path)
                with contextlib.suppress(OSError):
                    node.answer(self)

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.server.daemon_threads = True
        self.address = f"localhost:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def answer(self, request):
        path = request.path.split("?")[0]
        if path == "/login":
            return self.send(request, 200, b"Who are you?", {"Content-Type": "text/html"})
        if self.wants_login:
            return self.send(request, 302, b"", {"Location": "/login"})
        is_inside = f"{path}/".startswith(f"{self.prefix}/")
        path = path.removeprefix(self.prefix) or "/" if is_inside else ""
        bodies = {"/status": self.status, "/history": self.history, "/members": self.members,
                  "/names": self.names, "/jobs": self.jobs, "/findings": self.findings}
        if "?names" not in request.path:
            bodies["/history"] = {key: it for key, it in self.history.items() if key != "names"}
        if path == "/":
            self.send(request, 200, self.page.encode(), self.headers)
        elif path == "/events" and self.has_room:
            self.stream(request)
        elif isinstance(bodies.get(path), int):
            self.send(request, bodies[path], b"", {})
        elif bodies.get(path) is not None:
            self.send(request, 200, json.dumps(bodies[path]).encode(), {})
        else:
            self.send(request, 503 if path == "/events" else 404, b"", {})
        return None

    @staticmethod
    def send(request, code, body, headers):
        request.send_response(code)
        for name, value in {"Content-Length": len(body), **headers}.items():
            request.send_header(name, value)
        request.end_headers()
        request.wfile.write(body)

    def stream(self, request):
        request.send_response(200)
        request.send_header("Content-Type", "text/event-stream")
        request.end_headers()
        changes = queue.Queue()
        self.readers.append(changes)
        request.close_connection = True
        status = self.status
        while status is not None:
            request.wfile.write(f"event: state\ndata: {json.dumps(status)}\n\n".encode())
            try:
                status = changes.get(timeout=EVERY)
            except queue.Empty:
                status = self.status

    def say(self, **changes):
        """Updates the status and pushes it to all subscribers immediately."""
        self.status = self.status | changes
        for reader in self.readers:
            reader.put(self.status)

    def end_streams(self):
        for reader in self.readers:
            reader.put(None)

    def close(self):
        self.is_closed = True
        self.end_streams()
        self.server.shutdown()
        self.server.server_close()
