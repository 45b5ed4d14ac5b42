"""Runs nodes as real processes on loopback, and ends all of them after the test.

The path of the binary is the first argument of the test. Read further paths with path_argument(),
and options with parser(). No test may depend on the speed of the machine: each waits for events,
and the promises are long.
"""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import time
import unittest
import urllib.request
import uuid

from . import processes, scratch, skips

PATH_POSITIONS = set()  # The positions in sys.argv that main() does not pass on to unittest.


def path_argument(position):
    """The absolute path at this position of the command line, or None if there is no argument."""
    PATH_POSITIONS.add(position)
    return os.path.abspath(sys.argv[position]) if position < len(sys.argv) else None


PROGRAM = path_argument(1)
# How many seconds a test waits for an event. Only a failing test waits that long. It is less than
# the longest promise, LONG: so with LONG nothing can succeed by waiting for the end of a promise.
LIMIT, LONG = 50, "60s"
# The two election timeouts of the tests. PROMISE is the default, and is long enough that no lease
# is lost on a busy machine. SHORT_PROMISE is only for a test that waits for something to expire.
PROMISE_S, SHORT_PROMISE_S = 4, 2
PROMISE, SHORT_PROMISE = f"{PROMISE_S}s", f"{SHORT_PROMISE_S}s"
# Below the ports that the kernel gives to outgoing connections. With many tests at once there are
# always some of those. Above 10080, which Chromium refuses to connect to.
PORTS = range(10081, 30000)
RANDOM = random.SystemRandom()
RESERVED = []  # One socket for each port of free_port()
PAUSE = 0.01  # between two polls for an event

# A shell starts background programs with these signals ignored. The programs of the tests would
# ignore them too.
for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
    if signal.getsignal(number) is signal.SIG_IGN:
        signal.signal(number, signal.default_int_handler)

USAGE, NOBODY, IN_USE, DISK, TRY_AGAIN, PROTOCOL, CONFIGURATION = 2, 69, 73, 74, 75, 76, 78


def environment(**variables):
    """This environment without variables that would change the program by accident."""
    ours = ("CREDENTIALS_DIRECTORY", "STATE_DIRECTORY", "XDG_STATE_HOME", "NO_COLOR")
    clean = {k: v for k, v in os.environ.items() if not k.startswith("DUCK_") and k not in ours}
    return clean | {k: str(v) for k, v in variables.items()}


def call(*words, env=None, timeout=LIMIT, typed="", **more):
    """Runs one command until it ends. Returns exit code, stdout and stderr."""
    done = subprocess.run([PROGRAM, *map(str, words)], env=env or environment(), text=True,
                          input=typed, capture_output=True, timeout=timeout, **more)
    scratch.check_output(done.stderr.encode(errors="replace"), words)
    return done.returncode, done.stdout, done.stderr


def until(what, check, seconds=LIMIT):
    """Calls `check` until its result is true, and returns that. Fails if the time is over."""
    began = time.monotonic()
    while True:
        answer = check()
        if answer:
            return answer
        waited = time.monotonic() - began
        if waited > seconds:
            raise AssertionError(f"not in {seconds} s: {what}")
        # Many checks start a process, so polling would otherwise keep the machine busy.
        time.sleep(min(max(PAUSE, waited / 10), 5 * PAUSE))


def free_port():
    """A port that is free on all loopback addresses now. Nobody gets it twice, and no other test
    gets it as long as this one runs: each port has a name that only one process can bind.
    """
    while True:
        port = RANDOM.choice(PORTS)
        name = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError), socket.socket() as v4:
            name.bind(f"\0duckduckgoose-test-port-{port}")
            RESERVED.append(name)
            v4.bind(("127.0.0.1", port))
            if not socket.has_ipv6:
                return port
            with socket.socket(socket.AF_INET6) as v6:
                v6.bind(("::1", port))
                return port


def preloading(library):
    """The variables that make a program preload this library. LD_PRELOAD gets only the name of the
    file, because the loader splits that variable at blanks, and the folder may have one.
    """
    folder, name = os.path.split(os.path.abspath(library))
    folders = filter(None, (folder, os.environ.get("LD_LIBRARY_PATH")))
    return {"LD_PRELOAD": name, "LD_LIBRARY_PATH": ":".join(folders)}


def code_of(node, method, target, body=None, **headers):
    """The status of the answer to a request with these headers. Write "_" for "-" in their names.
    """
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=LIMIT)) as connection:
        connection.request(method, target, body, headers)
        return connection.getresponse().status


class Node:
    """One node: its port, its folder, and its process while it runs."""

    wrapper = ()  # A command that starts the program, or becomes it.
    input = subprocess.DEVNULL

    def __init__(self, folder, port):
        self.port, self.address = port, f"localhost:{port}"
        self.data = pathlib.Path(folder, f"data-{port}")
        self.log = pathlib.Path(folder, f"{port}.log")
        self.process = None

    def start(self, *words, restore_signals=True, **variables):
        variables = {"DUCK_PORT": self.port, "DUCK_DATA": self.data,
                     "DUCK_PROMISE": PROMISE} | variables
        return self.start_as([PROGRAM, *words], restore_signals, **variables)

    def start_as(self, command, restore_signals=True, **variables):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*self.wrapper, *command], env=environment(**variables),
                                            stdin=self.input, stdout=log, stderr=log,
                                            restore_signals=restore_signals)
        return self

    def signal(self, number):
        self.process.send_signal(number)

    def pid(self):
        """The id of the node's own process: the keeper's child, or the only process. None: it does
        not run.
        """
        if not self.runs():
            return None
        return processes.child_named(self.process.pid, "ddg-node") or self.process.pid

    def kill(self):
        """Kills the node and its keeper at the same time, like a crash of their machine. Returns
        when both are gone.
        """
        node = self.pid()
        if node is None:
            return
        # The keeper is stopped first, so that it does not see its node die. The node is killed
        # before the keeper, because the keeper's death would wake a stopped node.
        with contextlib.suppress(ProcessLookupError):
            self.signal(signal.SIGSTOP)
            os.kill(node, signal.SIGKILL)
        self.process.kill()
        self.process.wait()
        until(f"the node {node} is gone", lambda: not processes.exists(node))

    def wait(self, seconds=LIMIT):
        """Waits until the node has ended. Returns its exit code."""
        return self.process.wait(seconds)

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def status(self, limit=5, query=""):
        """The answer to GET /status. None: there is no answer."""
        url = f"http://{self.address}/status{query}"
        try:
            with urllib.request.urlopen(url, timeout=limit) as answer:
                return json.load(answer)
        except (OSError, ValueError, http.client.HTTPException):
            return None

    def is_goose(self):
        status = self.status()
        return bool(status) and status["mode"] == "goose"

    def command(self, *words):
        return call(*words, "--node", self.address)

    def words(self):
        return self.log.read_text(errors="replace")


class ClusterTest(unittest.TestCase):
    """A test with a folder of its own. All its nodes end with it."""

    logs_text = ""  # The logs of the nodes, printed if the test fails.

    def setUp(self):
        self.folder = self.enterContext(scratch.folder())
        self.nodes = []
        self.addCleanup(self.end_all)

    def end_all(self):
        for node in self.nodes:
            node.kill()
            # A killed node leaves its socket for runners behind, and root's is outside the folder.
            with contextlib.suppress(OSError):
                os.unlink(f"/run/duckduckgoose/{node.port}.sock")

    def run(self, result=None):
        # If a process outlives this test, scripts/test uses the variable to name the test.
        os.environ["DDG_TEST"] = self.id().replace("__main__", pathlib.Path(sys.argv[0]).stem)
        failures, errors = len(result.failures), len(result.errors)
        super().run(result)
        if problems := result.failures[failures:] + result.errors[errors:]:
            # The cause comes first, because an excerpt of a long output might end within the logs.
            print(*(trace for _, trace in problems), self.logs_text, sep="\n", file=sys.stderr)

    def tearDown(self):
        self.logs_text = "\n".join(f"--- {node.log.name}\n{node.words()}"
                                   for node in self.nodes if node.log.exists())

    def node(self, kind=Node):
        """One more node, not started yet."""
        self.nodes.append(kind(self.folder, free_port()))
        return self.nodes[-1]

    def first(self, **variables):
        """Starts a node, and waits until it has founded a cluster and is the goose."""
        node = self.node().start(**variables)
        until(f"{node.address} is the goose", node.is_goose)
        return node

    def joined(self, to, **variables):
        """Starts one more node that joins through `to`."""
        return self.node().start(DUCK_JOIN=to.address, **variables)

    def cluster(self, count, **variables):
        """Starts this many nodes, and waits until as many of them vote as possible. Returns the
        nodes, the current goose first.
        """
        return self.cluster_around(self.first(**variables), count, **variables)

    def first_for_services(self):
        """Like first(), but the node grants services sooner.

        A new goose grants none for twice the election timeout that it was elected with. The node
        therefore starts with the program's short default, and gets PROMISE immediately afterwards.
        """
        node = self.first(DUCK_PROMISE="")
        until("the election timeout is set",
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
        """Waits until the goose has this many voters and links to all nodes, and all nodes know the
        goose and the number of voters. Returns the goose.
        """
        def settled():
            statuses = [node.status() for node in nodes]
            if not all(statuses):
                return False
            geese = [status for status in statuses if status["mode"] == "goose"]
            if len(geese) != 1:
                return False
            counts = geese[0].get("voters"), geese[0].get("voters_connected")
            return counts == (count, count) and all(
                status["goose"] and status["goose"]["id"] == geese[0]["id"]
                and status.get("voters") == count for status in statuses
            ) and nodes[statuses.index(geese[0])]
        return until(f"{count} voters among {[node.address for node in nodes]}", settled)

    def goose_of(self, nodes):
        """Waits for a goose among the nodes, and returns it."""
        return until(f"a goose among {[node.address for node in nodes]}",
                     lambda: next((node for node in nodes if node.is_goose()), None))

    def until_one_goose(self, nodes):
        """Waits until all nodes know the same goose and it is one of them. Returns that node."""
        def agreed():
            statuses = {node: node.status() for node in nodes}
            if not all(s and s["goose"] for s in statuses.values()):
                return None
            geese = [node for node, s in statuses.items() if s["mode"] == "goose"]
            known = {s["goose"]["id"] for s in statuses.values()}
            return geese[0] if len(geese) == 1 and known == {statuses[geese[0]]["id"]} else None
        return until(f"{[node.address for node in nodes]} agree on one goose", agreed)

    def hand_over_to(self, to, through):
        """Makes `to` the goose, by a command to any node.

        This is refused for one promise after `to` was linked, because `to` may have just started.
        On a busy machine another node may be faster than the named one. In both cases the answer is
        "try again".
        """
        def handed_over():
            code, out, err = through.command("handover", "--to", to.status()["id"])
            self.assertIn(code, (0, TRY_AGAIN), out + err)
            return code == 0
        until(f"{to.address} is the goose", handed_over)

    @staticmethod
    def ask(node, path, body=None):
        """The JSON answer to a GET request, or to a POST request with `body`."""
        headers = {"Content-Type": "application/json"} if body else {}
        request = urllib.request.Request(f"http://{node.address}{path}", body, headers)
        with urllib.request.urlopen(request, timeout=LIMIT) as answer:
            return json.load(answer)

    def assert_refused(self, answer, exit_code, *parts):
        """The command ended with this code, and with one sentence that has all parts in it."""
        code, out, err = answer
        self.assertEqual(code, exit_code, f"{out}{err}")
        self.assertEqual(out, "")
        self.assertEqual(err.count("\n"), 1, err)
        for part in parts:
            self.assertIn(str(part), err)

    def assert_says(self, node, part, times=None):
        """A node writes its log beside its work, so the words may come a moment later."""
        def has_said():
            count = node.words().count(part)
            return count > 0 if times is None else count == times
        until(f"{node.address} says {part!r}", has_said)

    def assert_ends(self, node, exit_code, *parts):
        """The node ended with this code, and its last log line has all parts in it."""
        self.assertEqual(node.wait(), exit_code, node.words())
        last = node.words().strip().split("\n")[-1]
        for part in parts:
            self.assertIn(str(part), last)


def parser(docstring):
    """An argument parser for a script whose first argument is the binary."""
    def first_argument(word):
        if word != sys.argv[1]:
            raise argparse.ArgumentTypeError("must be the first argument")
        return word
    made = argparse.ArgumentParser(description=docstring.splitlines()[0])
    made.add_argument("program", type=first_argument)
    return made


def fail_if_left_behind(mark):
    """Exits with an error if a process with this mark stays alive, after naming and killing it.

    The check at the end of scripts/test misses a `sleep 1000` if the other tests take that long.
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


def main():
    # When ctest ends a test, the test must end its nodes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    mark = os.environ["DDG_TEST_RUN"] = uuid.uuid4().hex
    try:
        skips.main([it for at, it in enumerate(sys.argv) if at not in PATH_POSITIONS])
    finally:
        fail_if_left_behind(mark)
