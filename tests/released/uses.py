"""The ways in which users invoke a released binary, and the nodes to run them against.

Each use is one line: a command (`status --json --node <n1>`, optionally preceded by variables), a
request (`GET n1/status`, optionally with a body and headers), `start r1 COMMAND`, which starts a
runner in the background, or `stop n1`, which sends SIGTERM.

Placeholders in <> are looked up in Scene.names. make.py saves the uses with their results, so a
test can replay the previous release's uses even after they have been removed from this file.
"""

import contextlib
import http.client
import http.server
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import threading

from tests.support import fake_store, harness, runner_fixture

CLIENT = None  # The binary that runs the commands. If None, the nodes' binary is used.
PROMISE = "2s"  # A handover to a new node waits one election timeout. No request waits longer.
METHODS = ("GET", "HEAD", "OPTIONS", "POST", "DELETE")
HEADERS = ("Allow", "Cache-Control", "Content-Type", "Location", "Retry-After")
SERVICE_FILE = "CMD=sleep infinity\nDUCK_HEALTH=true\nDUCK_READY=true\nDUCK_TAKEOVER_DELAY=5s\n"

# Pairs of an expected exit code or HTTP status and an invocation. make.py retries each invocation
# until it gets that code, and then saves the result.
USES = [
    # Requests to the goose, to a duck, and to a node that is not in a cluster.
    (200, "GET n1/status"),
    (200, "GET n2/status"),
    (200, "GET lone/status"),
    (200, "HEAD n2/status"),
    (200, "OPTIONS n2/status"),
    (204, "OPTIONS n2/handover"),
    (200, "GET n2/status?confirm=quorum"),
    (503, "GET lone/status?confirm=quorum"),
    (200, "GET n1/status?hold=50"),
    (200, """POST n1/hold '{"ms":50}'"""),
    (200, "GET n1/goose"),
    (503, "GET n2/goose"),
    (307, "GET n2/goose?redirect"),
    (200, "GET n2/duck"),
    (503, "GET n1/duck"),
    (503, "GET lone/duck"),
    (200, "GET n1/ping"),
    (200, "GET n1/healthz"),
    (200, "GET n1/readyz"),
    (503, "GET lone/readyz"),
    (200, "GET n1/members"),
    (200, "GET n1/members?limit=3&after=0000000000000001"),
    (200, "GET n1/peers/<n2.id>/reach/<n3.id>"),
    # Errors.
    (404, "GET n1/nothing"),
    (400, "GET n1/members?limit=0"),
    (405, "GET n1/handover"),
    (415, "POST n1/handover '{}' 'Content-Type: text/plain'"),
    (400, "POST n1/handover '{'"),
    (404, """POST n1/handover '{"to":"ffff"}'"""),
    (411, "POST n1/handover '' 'Transfer-Encoding: chunked'"),
    (413, "POST n1/handover <long>"),
    (414, "GET n1/<long>"),
    (431, "GET n1/status '' 'X-Long: <long>'"),
    (421, "GET n1/status '' 'Host: elsewhere.example'"),
    (421, "GET n1/status?node=elsewhere:1"),
    (403, "POST n1/handover '{}' 'Origin: http://elsewhere.example'"),
    (426, "GET n1/peer"),
    (404, "DELETE n1/members/ffffffffffffffff"),
    (204, """POST n1/death '{"id":"ffffffffffffffff","starts":1,"proof":"<proof>"}'"""),
    # Read-only commands and their exit codes.
    (0, "status --json --node <n1>"),
    (0, "DUCK_NODE=<n1> status"),
    (0, "DUCK_PORT=<n1.port> status"),
    (0, "status --quiet --node <n1>"),
    (1, "status --quiet --node <n2>"),
    (75, "status --quiet --node <lone>"),
    (69, "status --node <silent>"),
    (76, "status --node <stranger>"),
    (0, "wait --json --node <n2>"),
    (0, "wait --goose --quiet --node <n1> --timeout 5s"),
    (75, "wait --goose --node <n2> --timeout 10ms"),
    (0, "members --json --node <n1>"),
    (0, "history --json --node <n1>"),
    (0, "history -n 1 --since 24h --node <n1>"),
    (0, "only --node <n1> -- env"),
    (7, "only --node <n1> -- sh -c 'exit 7'"),
    (127, "only --node <n1> -- /nothing"),
    (126, "only --node <n1> -- /dev/null"),
    (143, "only --node <n1> -- sh -c 'kill $$'"),
    (0, "only --node <n2> -- false"),
    (9, "only -E 9 --node <n2> -- true"),
    (75, "only --node <lone> -- true"),
    # Requests and commands that change the cluster.
    (0, "handover --to <n2> --because upgrade --json --node <n1>"),
    (200, """POST n1/handover '{"to":"<n1>","because":"again"}'"""),
    (0, "handover --to <n2.id> --quiet --node <n3>"),
    (0, "handover --to <n1> --node <n2>"),
    (200, "GET n1/history"),
    (200, """POST n2/settings '{"promise_ms":2100,"voters":5,"replace_after_ms":40000,"""
          """"shrink_after_ms":50000}'"""),
    (0, "set promise 2s --json --node <n2>"),
    (0, "set voters 3 --node <n1>"),
    (0, "set replace-after 30s --node <n1>"),
    (0, "set shrink-after 2m --node <n1>"),
    (2, "set voters 2 --node <n1>"),
    (200, """POST n1/members '{"address":"<lone>"}'"""),
    (200, "GET n1/joincluster/<lone>"),
    (200, "POST lone/leave '{}'"),
    (0, "remove <lone.id> --json --node <n2>"),
    (1, "wait --node <lone>"),
    (200, "GET lone/status"),
    (2, "remove <n3> --node <n1>"),
    (2, "leave --node <n3>"),
    (200, "GET n1/metrics"),
    (200, "GET n1/metrics '' 'Accept: application/openmetrics-text'"),
    # Requests and commands for a node that has a shared secret.
    (200, "GET safe/status"),
    (0, "status --json --node <safe> --secret-file <secret>"),
    (403, "POST safe/handover '{}'"),
    (77, "set voters 3 --node <safe>"),
    (0, "DUCK_SECRET_FILE=<secret> set voters 3 --node <safe>"),
    (78, "secret --for operator --secret-file <folder>/nothing"),
    (0, "secret --for operator --secret-file <secret>"),
    (0, "secret --for node --secret-file <secret>"),
    # Commands and errors that involve data directories.
    (0, "init --port 0 --cluster mail --promise 500ms --data <folder>/new"),
    (0, "record --json --data <folder>/new"),
    (0, "reset --data <folder>/new"),
    (1, "record --data <folder>/new"),
    (78, "recover --confirm mail --data <folder>/new"),
    (73, "reset --data <n1.data>"),
    (73, "--port 0 --data <n1.data>"),
    (73, "--port <n1.port> --data <folder>/other"),
    (74, "--port 0 --data /dev/null/x"),
    (78, "--port 0 --data <damaged>"),
    # A node that runs a command.
    (0, "run --once --port 0 --data <folder>/run -- env"),
    (5, "run --once --port 0 --data <folder>/run -- sh -c 'exit 5'"),
    (127, "run --once --port 0 --data <folder>/run -- /nothing"),
    (0, "run --on-exit stop --port 0 --data <folder>/run --on-goose true --on-duck true "
        "--health true --on-change true --grace 100ms --stop-timeout 1s -- true"),
    # The hooks' environment variables. --on-change runs concurrently with the command.
    (0, "run --once --port 0 --data <folder>/run --on-goose 'env >goose' -- cat goose"),
    (0, "run --once --port 0 --data <folder>/run --on-change 'env >hook && mv hook change' "
        "-- sh -c 'until cat change; do sleep 0.1; done'"),
    # Option values. Exit code 74 means that the node accepted its settings and then failed to open
    # its data directory.
    *((74, f"run --{option} {word} --port 0 --data /dev/null/x -- true") for option, words in {
        "log-level": "debug info warn error off",
        "log-format": "auto logfmt terminal systemd json",
        "contain": "cgroup sweep",
        "on-exit": "restart handover stop",
        "promise": "50ms 1s 1m",
        "listen": "localhost 127.0.0.1 ::1",
        "join": "localhost:1,127.0.0.1:2,[::1]:3",
        "advertise": "localhost:4001",
        "allowed-hosts": "a.example,b.example",
    }.items() for word in words.split()),
    (74, "--witness --leave-on-stop --no-keeper --insecure --port 0 --data /dev/null/x"),
    (74, "DUCK_WITNESS=1 DUCK_LEAVE_ON_STOP=yes DUCK_NO_KEEPER=true --port 0 --data /dev/null/x"),
    # Environment variables. Exit code 2 means that the node read the variable and rejected its
    # value.
    *((2, f"DUCK_{name}=/ run --data /dev/null/x -- true") for name in (
        "PORT LISTEN JOIN EXPECT CLUSTER ADVERTISE PROMISE WITNESS LEAVE_ON_STOP LOG_LEVEL "
        "LOG_FORMAT NO_KEEPER INSECURE GRACE STOP_TIMEOUT CONTAIN ON_EXIT ONCE"
    ).split()),
    (74, "DUCK_DATA=/dev/null/x --port 0"),
    (0, "completion bash"),
    (0, "completion zsh"),
    (0, "completion fish"),
    (0, "version"),
    (2, "--nonsense"),
    # A service. Any user can have sweep containment, so the results do not depend on the machine.
    (0, "validate <folder>/service"),
    (0, "run --once --name <service> --port <n1.port> -- env"),
    (0, "start r1 run --name <service> --port <n1.port> --contain sweep -- sleep infinity"),
    (0, "status --quiet --name <service> --node <n1>"),
    (0, "start r2 run --name <service> --port <n2.port> --contain sweep -- sleep infinity"),
    (0, "handover --name <service> --to <n2> --because upgrade --json --node <n1>"),
    (1, "status --quiet --name <service> --node <n1>"),
    (0, "wait --name <service> --quiet --node <n2>"),
    (7, "only --name <service> --node <n2> -- sh -c 'exit 7'"),
    (9, "only -E 9 --name <service> --node <n1> -- true"),
    (0, "status --json --name <service> --node <n2>"),
    (0, "history --name <service> --node <n1>"),
    (200, "GET n1/names"),
    (200, "GET n2/names/<service>/status"),
    (200, "GET n1/names/<service>/history"),
    (0, "spread --quiet --node <n1>"),
    (0, "cordon --json --node <n3>"),
    (0, "cordon --no-verify --json --node <n3>"),
    (200, "POST n3/uncordon '{}'"),
    # A scheduled job. The second machine joins the run of the first.
    (0, "only --job <job> --every 1d --node <n1> -- env"),
    (9, "only --job <job> --every 1d -E 9 --node <n2> -- false"),
    (7, "only --job <job> --every 1w --now --name <service> --node <n2> -- sh -c 'exit 7'"),
    (2, "only --job <job> --node <n1> -- true"),
    (200, "GET n1/jobs"),
    (200, "GET n1/metrics"),
    (0, "disable <service> --because restore --json --node <n1>"),
    (0, "stop r1"),
    (0, "stop r2"),
    (0, "enable <service> --quiet --node <n1>"),
    # A service with an external store.
    (0, "run --once --name <stored> --elector <store> -- env"),
    (5, "DUCK_ELECTOR=<store> DUCK_LEASE=30s run --once --name <stored> -- sh -c 'exit 5'"),
    (75, "status --name <stored> --elector <store>"),
    (0, "start r3 run --name <stored> --elector <store> --lease 30s -- sleep infinity"),
    (0, "status --name <stored> --elector <store>"),
    (0, "stop r3"),
    (0, "start r4 run --name <stored> --elector <store> --lease 30s --probe-port <probes.port> "
        "--contain sweep -- sleep infinity"),
    (0, "status --name <stored> --elector <store>"),
    (200, "GET probes/names/<stored>/goose"),
    (200, "GET probes/names/<stored>/status?hold=500"),
    (0, "stop r4"),
    (2, "run --name <stored> --elector nonsense -- true"),
    # Finally, n2 is left alone without a quorum.
    (0, "stop n1"),
    (0, "stop n3"),
    (75, "status --json --node <n2>"),
    (200, "GET n2/status"),
]


def parsed(text):
    """Extracts the machine-readable content of some output. Returns {} if there is none."""
    with contextlib.suppress(ValueError):
        return {"answer": [json.loads(line) for line in text.splitlines()]}
    if text.startswith("# HELP"):
        return {"answer": samples_of(text)}
    if variables := dict(re.findall("^(DUCK_[A-Z_]+)=(.*)$", text, re.MULTILINE)):
        return {"answer": variables}
    return {"word": text} if re.fullmatch("[a-z]+!?", text.strip()) else {}


def samples_of(metrics):
    """Maps each sample in the output of GET /metrics to its type."""
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", metrics, re.MULTILINE))
    samples = {}
    for name, labels in re.findall(r"^([a-z_]+)(?:\{(.*)\})? \S+$", metrics, re.MULTILINE):
        labels = re.sub('(peer|version|name|node)="[^"]*"', r"\1", labels)
        base = next((it for it in (name, re.sub("_[a-z]+$", "", name)) if it in types), name)
        samples[f"{name} {labels}".strip()] = {"type": types.get(base, "none")}
    return samples


class Stranger(http.server.BaseHTTPRequestHandler):
    """A web server that is not a node."""

    def do_GET(self):  # noqa: N802  # The name is required by http.server.
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello\n")

    def log_message(self, *_):
        pass


class Scene(harness.ClusterTest):
    """Three voters n1 to n3, a node `lone` with no cluster, and a node `safe` with a secret."""

    def build(self, sample):
        # Copy the secret, because a checkout might make it group-writable, which a node rejects.
        secret = pathlib.Path(self.folder, "secret")
        secret.write_bytes(sample.read_bytes())
        secret.chmod(0o600)
        nodes = dict(zip(("n1", "n2", "n3"), self.cluster(3, DUCK_PROMISE=PROMISE)))
        silent = f"localhost:{harness.free_port()}"
        nodes["lone"] = self.node().start(DUCK_JOIN=silent)
        nodes["safe"] = self.first(DUCK_SECRET_FILE=secret)
        damaged = pathlib.Path(self.folder, "damaged")
        damaged.mkdir()
        (damaged / "record").write_text("duckduckgoose record format 2\n", encoding="ascii")
        web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stranger)
        threading.Thread(target=web.serve_forever, daemon=True).start()
        self.addCleanup(web.server_close)
        self.addCleanup(web.shutdown)
        self.scene = nodes
        self.names = {"silent": silent, "stranger": f"127.0.0.1:{web.server_port}",
                      "folder": self.folder, "damaged": damaged, "secret": secret,
                      "long": 17000 * "x", "proof": 64 * "0"}
        self.prepare_services()
        for name, node in nodes.items():
            harness.until(f"the node {name!r} responds", node.status)
            self.names |= {name: node.address, f"{name}.port": node.port,
                           f"{name}.data": node.data, f"{name}.id": node.status()["id"]}
        self.events = Events(nodes["n2"])

    def prepare_services(self):
        pathlib.Path(self.folder, "service").write_text(SERVICE_FILE, encoding="ascii")
        self.store = fake_store.FakeStore(self.folder)
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)
        self.names["store"] = self.store.elector
        port = harness.free_port()
        self.names |= {"probes": f"localhost:{port}", "probes.port": port}
        for kind in "service", "job", "stored":
            name = self.names[kind] = f"{kind}-{self.scene['n1'].port}"
            self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{name}", ignore_errors=True)

    def answer(self, use):
        """Runs one entry of USES. Returns a dict with its `code` and machine-readable output."""
        words = [re.sub("<([a-z0-9.]+)>", lambda it: str(self.names[it[1]]), word)
                 for word in shlex.split(use)]
        if words[0] == "start":
            runner = self.scene[words[1]] = self.node(runner_fixture.Runner)
            self.addCleanup(runner.start_as([CLIENT or harness.PROGRAM, *words[2:]]).crash)
            return {"code": 0}
        if words[0] == "stop":
            node = self.scene[words[1]]
            if node.runs():
                node.signal(signal.SIGTERM)
            return {"code": node.wait()}
        if words[0] in METHODS:
            return self.request(*words)
        variables = {}
        while re.match("DUCK_[A-Z_]+=", words[0]):
            name, variables[name] = words.pop(0).split("=", 1)
        done = subprocess.run([CLIENT or harness.PROGRAM, *words], text=True, capture_output=True,
                              env=harness.environment(**variables), stdin=subprocess.DEVNULL,
                              cwd=self.folder, timeout=harness.LIMIT, check=False)
        return {"code": done.returncode} | parsed(done.stdout)

    def request(self, method, target, body="", *headers):
        node, path = target.split("/", 1)
        sent = {"Content-Type": "application/json"} if method == "POST" else {}
        sent |= dict(line.split(": ", 1) for line in headers)
        connection = http.client.HTTPConnection(self.names[node], timeout=harness.LIMIT)
        with contextlib.closing(connection):
            connection.request(method, f"/{path}", body or None, sent)
            answer = connection.getresponse()
            text = answer.read().decode()
        if (method, path, answer.status) == ("POST", "members", 200):
            # Wait for the event, because events report only changes since the previous one. If the
            # new node left again immediately, there would be no event.
            harness.until("n2 sends a members event", lambda: "members" in self.events.seen,
                          show=lambda: list(self.events.seen))
        shown = {name: answer.headers[name] for name in HEADERS if name in answer.headers}
        return {"code": answer.status, "headers": shown} | parsed(text)


class Events:
    """Subscribes to a node's GET /events. `seen` maps each event name to the data received."""

    def __init__(self, node):
        self.seen = {}
        self.node = node
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        connection = http.client.HTTPConnection(self.node.address, timeout=harness.LIMIT)
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", "/events")
            name = None
            for line in connection.getresponse():
                key, _, value = line.decode().rstrip("\n").partition(": ")
                if key == "event":
                    name = value
                if key == "data":
                    self.seen.setdefault(name, []).append(json.loads(value))
