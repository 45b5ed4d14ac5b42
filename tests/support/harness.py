"""Runs nodes as real processes on loopback, and kills them all after each test.

A test's first argument is the path of the binary. Read further paths with path_argument(). Tests
must not depend on the speed of the machine, so they wait for events and use long election timeouts.
"""

import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import unittest
import urllib.request
import uuid

from . import processes, scratch, skips, status_client
from .waiting import LIMIT, PAUSE, until  # noqa: F401  # Tests use them through this module.

PROGRAM = None  # The path of the binary, once testing() has begun.
# This election timeout exceeds LIMIT, so a test that uses it cannot pass merely because it expires.
LONG = "60s"
# The election timeouts that most tests use. PROMISE is the default, and is long enough that no
# lease is lost on a busy machine. SHORT_PROMISE is only for a test that waits for something to
# expire.
PROMISE_S, SHORT_PROMISE_S = 4, 2
PROMISE, SHORT_PROMISE = f"{PROMISE_S}s", f"{SHORT_PROMISE_S}s"
# Test ports are below the kernel's ephemeral ports, some of which are always in use when tests run
# in parallel. They are above port 10080, because Chromium refuses to connect to that port.
PORTS = range(10081, 30000)
RANDOM = random.SystemRandom()

# A shell starts background jobs with these signals ignored, and the programs under test would
# inherit that.
for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
    if signal.getsignal(number) is signal.SIG_IGN:
        signal.signal(number, signal.default_int_handler)

# With this variable, print() writes each word separately, so the lines of processes that share a
# log would interleave.
os.environ.pop("PYTHONUNBUFFERED", None)

USAGE, NOBODY, IN_USE, DISK, TRY_AGAIN, PROTOCOL, CONFIGURATION = 2, 69, 73, 74, 75, 76, 78


def environment(**variables):
    """Returns our environment plus `variables`, minus inherited settings that affect the binary."""
    ours = ("CREDENTIALS_DIRECTORY", "STATE_DIRECTORY", "XDG_STATE_HOME", "NO_COLOR")
    clean = {k: v for k, v in os.environ.items() if not k.startswith("DUCK_") and k not in ours}
    return clean | {k: str(v) for k, v in variables.items()}


def call(*words, env=None, timeout=LIMIT, typed="", **more):
    """Runs the binary to completion. Returns (exit code, stdout, stderr)."""
    done = subprocess.run([PROGRAM, *map(str, words)], env=env or environment(), text=True,
                          input=typed, capture_output=True, timeout=timeout, **more)
    scratch.check_output(done.stderr.encode(errors="replace"), words)
    return done.returncode, done.stdout, done.stderr


def free_port():
    """Returns a port that is currently free on IPv4 and IPv6 loopback.

    The port is reserved by binding an abstract Unix socket named after it. No other call, in this
    test or another, can return it while this process is running.
    """
    while True:
        port = RANDOM.choice(PORTS)
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as name, \
                socket.socket() as v4:
            name.bind(f"\0duckduckgoose-test-port-{port}")
            name.detach()  # It stays bound until this process exits.
            v4.bind(("127.0.0.1", port))
            if not socket.has_ipv6:
                return port
            with socket.socket(socket.AF_INET6) as v6:
                v6.bind(("::1", port))
                return port


def preloading(library):
    """Returns the environment variables that preload this library.

    LD_PRELOAD gets only the file name, because the loader splits it at spaces and the directory's
    name might contain one.
    """
    folder, name = os.path.split(os.path.abspath(library))
    folders = filter(None, (folder, os.environ.get("LD_LIBRARY_PATH")))
    return {"LD_PRELOAD": name, "LD_LIBRARY_PATH": ":".join(folders)}


def code_of(node, method, target, body=None, **headers):
    """Sends a request and returns its HTTP status. Write "_" for "-" in header names."""
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=LIMIT)) as connection:
        connection.request(method, target, body, headers)
        return connection.getresponse().status


class Node:
    """A node under test: its port, data directory, log and process."""

    wrapper = ()  # A command prefix that forks or execs the binary.
    input = subprocess.DEVNULL

    def __init__(self, folder, port):
        self.port, self.address = port, f"localhost:{port}"
        self.data = pathlib.Path(folder, f"data-{port}")
        self.log = pathlib.Path(folder, f"{port}.log")
        self.process = None
        self.log_offset = 0  # The size of the log at the last start, in bytes.

    def start(self, *words, restore_signals=True, **variables):
        variables = {"DUCK_PORT": self.port, "DUCK_DATA": self.data,
                     "DUCK_PROMISE": PROMISE} | variables
        return self.start_as([PROGRAM, *words], restore_signals, **variables)

    def start_as(self, command, restore_signals=True, **variables):
        with open(self.log, "ab") as log:
            self.log_offset = log.tell()
            self.process = subprocess.Popen([*self.wrapper, *command], env=environment(**variables),
                                            stdin=self.input, stdout=log, stderr=log,
                                            restore_signals=restore_signals)
        return self

    def signal(self, number):
        self.process.send_signal(number)

    def pid(self):
        """Returns the PID of the node itself, not of its keeper, or None if it is not running."""
        if not self.runs():
            return None
        return processes.child_named(self.process.pid, "ddg-node") or self.process.pid

    def kill(self):
        """Kills the node and its keeper together, like a machine crash, and waits for both."""
        node = self.pid()
        if node is None:
            return
        # Suspend the keeper first, so that it does not see its node die. Kill the node before the
        # keeper, because the keeper's death would resume a suspended node.
        with processes.never_resumed(self.process.pid):
            with contextlib.suppress(ProcessLookupError):
                self.signal(signal.SIGSTOP)
                os.kill(node, signal.SIGKILL)
            self.process.kill()
        self.process.wait()
        until(f"node process {node} has exited", lambda: not processes.exists(node))

    def wait(self, seconds=LIMIT):
        """Waits for the node to exit, and returns its exit code."""
        return self.process.wait(seconds)

    def stop(self):
        """Stops the node with SIGTERM, as a service manager would. Returns its exit code."""
        self.signal(signal.SIGTERM)
        return self.wait()

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def status(self, limit=None, query=""):
        return status_client.get(self.address, query, limit)

    def survey(self):
        """Returns the parsed output of `status --all`."""
        return status_client.printed_by(lambda: self.command("status", "--all", "--json")[1])

    def is_goose(self, limit=None):
        status = self.status(limit)
        return bool(status) and status["mode"] == "goose"

    def command(self, *words):
        return call(*words, "--node", self.address)

    def words(self):
        return self.log.read_text(errors="replace")

    def words_since_start(self):
        return self.log.read_bytes()[self.log_offset:].decode(errors="replace")

    def was_killed_as_hung(self):
        """Whether the keeper has killed the node for not responding since the last start."""
        # The keeper logs the same event and fields for any kill, so only the message differs.
        return "stopped responding and was killed (signal" in self.words_since_start()


class ClusterTest(unittest.TestCase):
    """A test with its own temporary directory. Its nodes are killed when it finishes."""

    nodes = ()
    logs_text = ""  # The logs of the nodes, printed if the test fails.

    def setUp(self):
        self.folder = self.enterContext(scratch.folder())
        self.nodes = []
        self.addCleanup(self.end_all)

    def end_all(self):
        for node in self.nodes:
            node.kill()
            with contextlib.suppress(OSError):  # The next test must not find a dead node's socket.
                os.unlink(f"/run/duckduckgoose/{node.port}.sock")

    def run(self, result=None):
        # If a process outlives this test, scripts/test reads DDG_TEST to report which test leaked
        # it.
        os.environ["DDG_TEST"] = self.id().replace("__main__", pathlib.Path(sys.argv[0]).stem)
        failures, errors = len(result.failures), len(result.errors)
        super().run(result)
        if problems := result.failures[failures:] + result.errors[errors:]:
            # Print the failure before the logs, so that it is visible even if the output is
            # truncated.
            print(*(trace for _, trace in problems), self.logs_text, sep="\n", file=sys.stderr)

    def doCleanups(self):
        self.addCleanup(self.collect_logs)  # Unlike tearDown(), this runs even if setUp() fails.
        return super().doCleanups()

    def collect_logs(self):
        self.logs_text = "\n".join(f"--- {node.log.name}\n{node.words()}"
                                   for node in self.nodes if node.log.exists())

    def node(self, kind=Node, port=None):
        """Creates a node without starting it. For a runner, `port` is its node's port."""
        self.nodes.append(kind(self.folder, port or free_port()))
        return self.nodes[-1]

    def first(self, **variables):
        """Starts a node, and waits until it has bootstrapped a cluster and is the goose."""
        node = self.node().start(**variables)
        until(f"{node.address} is the goose", node.is_goose)
        return node

    def joined(self, to, **variables):
        """Starts a node that joins the cluster through `to`."""
        return self.node().start(DUCK_JOIN=to.address, **variables)

    def cluster(self, count, **variables):
        """Starts `count` nodes and waits for them to form a cluster. Returns all, goose first."""
        return self.cluster_around(self.first(**variables), count, **variables)

    def first_for_services(self):
        """Like first(), but the node grants services sooner.

        Before it grants services, a new goose waits twice the election timeout that it was elected
        with. The node therefore starts with the short default timeout, and is then set to PROMISE.
        """
        node = self.first(DUCK_PROMISE="")
        until(f"`set promise {PROMISE}` succeeds",
              lambda: node.command("set", "promise", PROMISE)[0] == 0)
        return node

    def cluster_for_services(self):
        """Like cluster(3), but the goose grants services sooner."""
        return self.cluster_around(self.first_for_services(), 3)

    def cluster_around(self, first, count, **variables):
        """Adds nodes to a lone node until there are `count`. Returns all, the goose first."""
        nodes = [first] + [self.joined(first, **variables) for _ in range(count - 1)]
        goose = self.until_voters(nodes, min(count - (count + 1) % 2, 5))
        return sorted(nodes, key=lambda node: node is not goose)

    def until_voters(self, nodes, count):
        """Waits until the goose has `count` connected voters, and returns the goose.

        All nodes must also agree on the goose and on the number of voters.
        """
        def settled():
            statuses = [node.status() for node in nodes]
            goose = status_client.agreed_goose(statuses)
            return (status_client.are_connected([goose], count)
                    and all(it.get("voters") == count for it in statuses)
                    and nodes[statuses.index(goose)])
        return until(f"all nodes agree on one goose and {count} voter(s), all connected", settled,
                     show=lambda: status_client.describe(nodes))

    def goose_of(self, nodes):
        """Waits for a goose among the nodes, and returns it. Other nodes can be unresponsive."""
        def goose():
            return next((it for it in nodes if it.is_goose(status_client.ATTEMPT_S)), None)
        return until("one of the nodes is the goose", goose,
                     show=lambda: status_client.describe(nodes))

    def until_one_goose(self, nodes):
        """Waits until all nodes agree that one of them is the goose, and returns that node."""
        def agreed():
            statuses = [node.status() for node in nodes]
            goose = status_client.agreed_goose(statuses)
            return goose and nodes[statuses.index(goose)]
        return until("all nodes agree on one goose", agreed,
                     show=lambda: status_client.describe(nodes))

    def hand_over_to(self, to, through, name=None):
        """Makes `to` the goose by sending `handover` to `through`, with `name` or else its ID.

        The command is retried on TRY_AGAIN, which has two causes. A handover is refused for one
        election timeout after `to` connects, because `to` might have just started. And on a busy
        machine, another node might win the election.
        """
        def handed_over():
            code, out, err = through.command("handover", "--to", name or to.status()["id"])
            self.assertIn(code, (0, TRY_AGAIN), out + err)
            return code == 0
        until(f"`handover` to {to.address} succeeds", handed_over)

    @staticmethod
    def ask(node, path, body=None):
        """Sends a GET request, or a POST request if there is a `body`. Returns the parsed JSON."""
        headers = {"Content-Type": "application/json"} if body else {}
        request = urllib.request.Request(f"http://{node.address}{path}", body, headers)
        with urllib.request.urlopen(request, timeout=LIMIT) as answer:
            return json.load(answer)

    def assert_refused(self, answer, exit_code, *parts):
        """Asserts this exit code, no stdout, and a one-line error that contains all `parts`."""
        code, out, err = answer
        self.assertEqual(code, exit_code, f"expected exit code {exit_code}; output: {out}{err}")
        self.assertEqual(out, "")
        self.assertEqual(err.count("\n"), 1, f"expected a one-line error, got: {err}")
        for part in parts:
            self.assertIn(str(part), err)

    def assert_says(self, node, part, times=None):
        """Waits for `part` in the node's log, which is written asynchronously."""
        def has_said():
            count = node.words().count(part)
            return count > 0 if times is None else count == times
        until(f"{node.log.name} contains {part!r}"
              + ("" if times is None else f" exactly {times} time(s)"), has_said)

    def assert_ends(self, node, exit_code, *parts):
        """Asserts the node's exit code, and that its last log line contains all `parts`."""
        self.assertEqual(node.wait(), exit_code, node.words())
        last = node.words().strip().split("\n")[-1]
        for part in parts:
            self.assertIn(str(part), last)


def path_arguments():
    """The paths at the start of the command line. The remaining arguments are for unittest."""
    paths = itertools.takewhile(lambda it: "/" in it or os.path.exists(it), sys.argv[1:])
    return [os.path.abspath(it) for it in paths]


def path_argument(position):
    """The absolute path at this position of the command line, or None if there is none."""
    return dict(enumerate(path_arguments(), 1)).get(position)


def fail_if_left_behind(mark):
    """Reports and kills leaked processes that carry `mark`, and fails if there were any.

    scripts/test also checks for leaks, but only at the end, when a `sleep 1000` might have exited.
    """
    with contextlib.suppress(AssertionError):
        until("all processes have exited", lambda: not any(processes.marked(mark)))
        return
    for pid in processes.marked(mark):
        entries = processes.words_of(f"/proc/{pid}/environ")
        variables = dict(it.partition("=")[::2] for it in entries)
        print(f"left behind by {variables.get('DDG_TEST', 'the setup of a class')}:",
              *processes.words_of(f"/proc/{pid}/cmdline"), file=sys.stderr)
        processes.kill(pid)
    sys.exit(1)


@contextlib.contextmanager
def testing(program):
    """The context in which tests run `program`. They leave no processes, and nothing in /run."""
    global PROGRAM
    PROGRAM = program
    scratch.isolate_run_directories()
    # Exit through the cleanup handlers when ctest terminates the test, so that its nodes are
    # killed.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    mark = os.environ["DDG_TEST_RUN"] = uuid.uuid4().hex
    try:
        yield
    finally:
        fail_if_left_behind(mark)


def main():
    with testing(path_argument(1)):
        skips.main([sys.argv[0], *sys.argv[1 + len(path_arguments()):]])
