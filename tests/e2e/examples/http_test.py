"""examples/http: replicas beside their sidecars, with a mail API that looks for overlapping work.

usage: http_test.py PROGRAM [CLASS]
"""

import contextlib
import dataclasses
import http.server
import json
import pathlib
import queue
import re
import select
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest

from tests.support import CACHE, ROOT, harness, namespaces, overlap
from tests.support.fake_store import FakeStore
from tests.support.harness import until
from tests.support.library_fixture import Worker
from tests.support.observer import Observer
from tests.support.probes import probe, until_probe
from tests.support.runner_fixture import Runner

EXAMPLES = ROOT / "examples/http"
# A partition cuts a machine off from the lower half of the network, which has the other machines
# and the store. The mail API stays reachable, or it could not see an overlap.
LOWER_HALF, STORE_HOST, MAIL_HOST = "10.0.0.0/25", "10.0.0.100", "10.0.0.254"
# The hold is much longer than a quick call, so that the call ends in time on a busy machine.
QUICK_CALL_S, WORK_MS, HOLD_MS = 0.1, 400, 2000
LEASE_S = 2 * harness.PROMISE_S  # The store's lease is as long as a service's lease with nodes.
ENDLESS_S = 10 * harness.LIMIT


class Server(http.server.ThreadingHTTPServer):
    """Calls respond(request) for each request, and sends the (status, body) that it returns."""

    class Request(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, body = self.server.respond(self)
            with contextlib.suppress(ConnectionError):
                self.send_response(status)
                self.end_headers()
                self.wfile.write(body.encode())

        do_POST = do_GET

        def is_aborted_within(self, seconds):
            return bool(select.select([self.connection], [], [], seconds)[0])

        def log_message(self, *_):
            pass

    def __init__(self, respond):
        super().__init__((MAIL_HOST, 0), self.Request)
        self.respond, self.url = respond, f"http://{MAIL_HOST}:{self.server_port}/"
        threading.Thread(target=self.serve_forever, args=[harness.PAUSE], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class MailApi(Observer):
    """Times each piece of work from its request until its response or abort, on its own clock."""

    interval_s = 0.05

    def __init__(self):
        super().__init__()
        self.call_s = QUICK_CALL_S  # A change also applies to the calls in progress.
        self.lines, self.finished, self.aborted, self._looked_at = [], [], [], 0

    def respond(self, request):
        token, host = int(request.headers["Fencing-Token"]), request.client_address[0]
        self.lines.append(overlap.Line(token, host, 0, "start", time.monotonic_ns()))
        began, is_aborted = time.monotonic(), False
        while not is_aborted and time.monotonic() < began + self.call_s:
            is_aborted = request.is_aborted_within(QUICK_CALL_S)
            self.lines.append(overlap.Line(token, host, 0, "beat", time.monotonic_ns()))
        (self.aborted if is_aborted else self.finished).append(token)
        return 200, ""

    def look(self):
        before, self._looked_at = self._looked_at, len(self.lines)
        return self._looked_at > before

    def violations(self):
        return overlap.check(self.lines[:])

    def starts(self):
        return [it for it in self.lines[:] if it.kind == "start"]

    def tokens(self):
        return [it.token for it in self.starts()]


@unittest.skipUnless(shutil.which("node"), "there is no Node.js")
class JavaScript:
    script = EXAMPLES / "worker.js"

    def command(self):
        return ["node", self.script]

    def edit_script(self, old, new):
        source = JavaScript.script.read_text()
        self.assertIn(old, source)
        self.script = pathlib.Path(self.folder, "worker.js")
        self.script.write_text(source.replace(old, new))


@unittest.skipUnless(shutil.which("go"), "there is no Go")
class Go:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.worker = pathlib.Path(folder, "worker")
        subprocess.run(["go", "build", "-o", cls.worker, EXAMPLES / "worker.go"], check=True,
                       env=harness.environment(GOCACHE=CACHE / "go", HOME=folder,
                                               GO111MODULE="off", CGO_ENABLED=0))

    def command(self):
        return [self.worker]


@unittest.skipUnless(shutil.which("javac"), "there is no JDK")
class Java:
    code_after_sigterm = 128 + signal.SIGTERM

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.classes = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["javac", "--release", "17", "-d", cls.classes, EXAMPLES / "Worker.java"],
                       check=True)

    def command(self):
        # These options save processor time, and leave no file behind if the JVM is killed.
        return ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", self.classes,
                "Worker"]


class ExampleTest(harness.ClusterTest):
    work_ms, period_ms, code_after_sigterm = WORK_MS, 10, 0

    def setUp(self):
        super().setUp()
        self.mail = self.enterContext(MailApi())
        self.mail_url = self.enterContext(Server(self.mail.respond)).url

    def start_example(self, application, status_url, **variables):
        variables = {"WORK_MS": self.work_ms, "HOLD_MS": HOLD_MS,
                     "PERIOD_MS": self.period_ms} | variables
        application.start_as(self.command(), PORT=application.port, STATUS_URL=status_url,
                             MAIL_URL=self.mail_url, **variables)
        until_probe(application, "/healthz", 200)
        return application


class Loop:
    """One replica, whose sidecar is a fake that sends the responses that the test gives it."""

    def start(self, *responses, **variables):
        """Each response is a function of the request. After the last, the replica is a duck."""
        variables = {"HOLD_MS": 1000 * ENDLESS_S} | variables
        self.responses, self.asked = queue.SimpleQueue(), []
        for it in responses:
            self.responses.put(it)
        self.sidecar = self.enterContext(Server(self.respond))
        return self.start_example(self.node(Worker), self.sidecar.url, **variables)

    def respond(self, request):
        self.asked.append(request.path)
        try:
            return self.responses.get_nowait()(request)
        except queue.Empty:
            return 200, json.dumps({"mode": "duck", "token": 99, "held_for_ms": 0})

    @staticmethod
    def hold(token, held_for_ms=50_000, delay_s=0):
        def respond(_):
            time.sleep(delay_s)
            return 200, json.dumps({"mode": "goose", "token": token, "held_for_ms": held_for_ms})
        return respond

    def new_turn(self, token):
        """The responses that take the replica through its wait. Neither of them permits work."""
        return self.hold(token), self.hold(token, 0, delay_s=1.3 * self.work_ms / 1000)

    def until_asked(self, times):
        until(f"the replica has asked for {times} holds", lambda: len(self.asked) >= times)

    def tokens_after(self, *responses, **variables):
        self.start(*responses, **variables)
        self.until_asked(len(responses) + 1)
        return self.mail.tokens()

    def test_begins_only_within_nine_tenths_of_a_hold_that_counts_from_before_the_request(self):
        token = 2**53 - 1
        tokens = self.tokens_after(*self.new_turn(1), self.hold(1, 0),
                                   self.hold(1, 2000, delay_s=1.81),
                                   *self.new_turn(token), self.hold(token), HOLD_MS=50_000)
        self.assertEqual(tokens, [token])
        self.assertEqual(set(self.asked), {f"/?hold=50000&work={self.work_ms}"})

    def test_waits_from_the_arrival_of_the_first_hold(self):
        sent_at = []

        def late_hold(request):
            response = self.hold(1, delay_s=1)(request)
            sent_at.append(time.monotonic_ns())
            return response
        replica = self.start(self.hold(1, 0), late_hold, *[self.hold(1)] * 500, WORK_MS=2000)
        first = until("the replica works", self.mail.starts)[0]
        # Java's clock is rounded down to a millisecond.
        self.assertGreaterEqual((first.at - sent_at[0]) / 1e6, 2500 - 1)
        self.assertEqual(replica.words().count("waiting 2500 ms"), 1, replica.words())

    def test_waits_again_for_each_new_token_but_not_after_a_failed_request(self):
        tokens = self.tokens_after(*self.new_turn(5), self.hold(5), lambda _: (503, ""),
                                   self.hold(5), self.hold(7), *self.new_turn(3), self.hold(3))
        self.assertEqual(tokens, [5, 5, 3])

    def test_does_not_use_a_hold_that_it_requested_during_the_wait(self):
        tokens = self.tokens_after(self.hold(1), self.hold(1, delay_s=5.1), WORK_MS=4000)
        self.assertEqual(tokens, [])

    def test_aborts_work_that_overruns_its_deadline(self):
        self.mail.call_s = ENDLESS_S
        self.start(*[self.hold(1, 300)] * 500)
        until("the replica aborts its request to the mail API", lambda: self.mail.aborted)

    def test_outlasts_a_broken_sidecar_without_flooding_the_log(self):
        def silent(request):
            request.is_aborted_within(2 * harness.LIMIT)
            return 500, ""
        began = time.monotonic()
        replica = self.start(*[lambda _: (404, "no such service")] * 20, lambda _: (200, "<html>"),
                             silent, *[self.hold(1)] * 500, HOLD_MS=HOLD_MS)
        until("the replica works", self.mail.tokens)
        self.assertIn(replica.words().count("cannot send mail"),
                      range(1, 2 + int(time.monotonic() - began) // 10), replica.words())

    def test_asks_for_no_hold_while_idle_and_drains_on_sigterm(self):
        replica = self.start(self.hold(1), self.hold(1), PERIOD_MS=3_600_000)
        self.assert_says(replica, "sent mail with token 1")
        replica.signal(signal.SIGTERM)
        until_probe(replica, "/healthz", 503)
        self.assertEqual(probe(replica, "/")[0], 200)
        self.assertEqual(replica.wait(), self.code_after_sigterm)
        self.assertEqual(len(self.asked), 2)

    def test_only_one_process_for_each_url_asks_until_its_loop_ends_or_it_dies(self):
        def start(work_ms, path=""):
            return self.start_example(self.node(Worker), self.sidecar.url + path, WORK_MS=work_ms)

        def askers():
            return {int(it.rpartition("=")[2]) for it in self.asked[:]}

        first = self.start(WORK_MS=1)
        until("the first process asks", askers)
        second = start(2)
        start(3, "other")
        until("the process with another URL asks", lambda: 3 in askers())
        self.until_asked(len(self.asked) + 50)
        self.assertEqual(askers(), {1, 3})
        first.signal(signal.SIGTERM)
        until_probe(first, "/healthz", 503)
        first.signal(signal.SIGSTOP)
        until("the second process asks while the first is still draining", lambda: 2 in askers())
        start(4)
        second.kill()
        until("the next process asks", lambda: 4 in askers())

    def terminate_during_a_call(self, *responses, signals=(signal.SIGTERM,)):
        """Checks that the replica stays healthy while it works, and waits until it drains."""
        self.mail.call_s = ENDLESS_S
        replica = self.start(*responses)
        until("the replica works", self.mail.tokens)
        for number in signals:
            replica.signal(number)
            for _ in range(20):
                self.mail.verify()  # Waits for a sign that the call is still in progress.
                self.assertEqual(probe(replica, "/healthz")[0], 200)
        self.mail.call_s = QUICK_CALL_S
        until_probe(replica, "/healthz", 503)
        self.assertEqual(self.mail.aborted, [])

    def test_finishes_its_call_after_sigterm_and_begins_no_other(self):
        self.terminate_during_a_call(*self.new_turn(1), *[self.hold(1)] * 5)
        self.assertEqual(self.mail.tokens(), [1])

    def test_finishes_its_call_after_a_second_sigterm(self):
        self.terminate_during_a_call(*self.new_turn(1), self.hold(1), signals=[signal.SIGTERM] * 2)

    def test_finishes_its_call_after_sigint(self):
        # A shell's background job ignores SIGINT, and the JVM would inherit that.
        signal.signal(signal.SIGINT, signal.default_int_handler)
        self.terminate_during_a_call(*self.new_turn(1), self.hold(1), signals=[signal.SIGINT])


@dataclasses.dataclass
class Machine:
    """A network namespace, and the processes in it."""
    number: int
    application: Worker = None
    runner: Runner = None
    node: harness.Node = None

    @property
    def host(self):
        return f"10.0.0.{self.number}"

    def place(self, process):
        process.wrapper = "nsenter", f"--net=/run/netns/duck{self.number}"
        process.address = f"{self.host}:{process.port}"
        return process

    @contextlib.contextmanager
    def partitioned(self):
        route = f"ip -n duck{self.number} route {{}} blackhole {LOWER_HALF}"
        namespaces.do(route.format("add"))
        try:
            yield
        finally:
            namespaces.do(route.format("delete"))


class Replicas:
    """Three replicas. A subclass starts the nodes or the store, and says how to use them."""

    def setUp(self):
        super().setUp()
        self.machines = [Machine(number) for number in (1, 2, 3)]
        self.start_elector()
        for it in self.machines:
            it.application = it.place(self.node(Worker))
            it.runner = it.place(self.node(Runner))
            self.start_application(it)  # It has to do without its sidecar at first.
            self.start_runner(it)

    def start_application(self, machine):
        port = (machine.node or machine.runner).port
        self.start_example(machine.application, f"http://127.0.0.1:{port}/names/mail/status")

    def start_runner(self, machine):
        check = f"http://127.0.0.1:{machine.application.port}/healthz"
        machine.runner.start_as(
            [harness.PROGRAM, "run", "--name=mail", f"--health={check}", f"--ready={check}",
             "--health-interval=200ms", "--health-timeout=10s", *self.runner_options(machine)],
            DUCK_DATA=machine.runner.data)

    def until_working(self, *machines):
        """Waits for new work on one of the machines, and returns it. Fails on any overlap."""
        hosts, known = {it.host: it for it in machines}, len(self.mail.lines)
        working = until(f"one of {list(hosts)} sends mail", lambda: (
            len(self.mail.lines) > known and hosts.get(self.mail.starts()[-1].owner)),
            2 * harness.LIMIT)
        self.mail.verify()
        return working

    def others(self, machine):
        return [it for it in self.machines if it is not machine]

    def hand_over(self, active):
        until("`handover` succeeds",
              lambda: harness.call("handover", "--name=mail", *self.client_options())[0] == 0)
        return self.until_working(*self.others(active))

    def restart_sidecars(self, active):
        for it in *self.others(active), active:
            self.assertEqual(it.runner.stop(), 0)
        token = max(self.mail.tokens())
        self.start_runner(active)
        until("mail is sent with a newer token", lambda: max(self.mail.tokens()) > token)
        for it in self.others(active):
            self.start_runner(it)
        return self.until_working(active)

    def kill_applications(self, active):
        """The health check must end the turn, and the readiness check must choose the successor."""
        def turns_of(machine):
            return machine.runner.words().count("mail is on this machine")

        def unready(machine):
            return machine.runner.words().count("(DUCK_READY) is failing")

        dead, repaired = self.others(active)
        for it in dead, repaired:
            before = unready(it)
            it.application.kill()
            until(f"{it.host} is not ready", lambda it=it, count=before: unready(it) > count)
        turns = turns_of(dead)
        self.assertTrue(turns_of(active), "expected the log to show each turn")
        active.application.kill()
        self.assert_says(active.runner, "health check failed")
        self.start_application(repaired)
        self.until_working(repaired)
        self.assertEqual(turns_of(dead), turns, "expected no turn beside a dead application")
        for it in dead, active:
            self.start_application(it)
        return repaired

    def partition(self, active):
        with active.partitioned():
            return self.until_working(*self.others(active))

    def crash(self, active):
        active.application.kill()
        active.runner.crash()
        if active.node:
            active.node.kill()
        self.machines.remove(active)
        return self.until_working(*self.machines)


class QuickCalls:
    def test_work_moves_without_overlap_while_all_replicas_serve(self):
        active = self.until_working(*self.machines)
        for event in (self.hand_over, self.restart_sidecars, self.kill_applications,
                      self.partition, self.crash):
            active = event(active)
            for it in self.machines:
                self.assertEqual(probe(it.application, "/healthz")[0], 200, event.__name__)


class SlowCalls:
    """Each call outlasts the lease, and each change of leader starts as a call begins."""

    work_ms, period_ms = 2000 * LEASE_S, 250

    def test_no_call_is_aborted_or_overlapped_by_a_handover_or_a_partition(self):
        self.mail.call_s = 1.5 * LEASE_S
        self.partition(self.hand_over(self.until_working(*self.machines)))
        self.assertEqual(self.mail.aborted, [])
        self.assertGreaterEqual(len(set(self.mail.finished)), 2)


class WithNodes(Replicas):
    class Node(harness.Node):
        def start(self, *words, **variables):
            if "DUCK_JOIN" not in variables:  # A node on the network never bootstraps unasked.
                variables |= {"DUCK_JOIN": self.address, "DUCK_EXPECT": 1}
            return super().start(*words, "--insecure", "--listen=0.0.0.0",
                                 f"--advertise={self.address}", **variables)

        def command(self, *words):
            return super().command(*words, "--insecure")

    def node(self, kind=None, port=None):
        """Puts each node that the harness creates on its own machine."""
        if kind:
            return super().node(kind, port)
        machine = next(it for it in self.machines if not it.node)
        machine.node = machine.place(super().node(self.Node))
        return machine.node

    def start_elector(self):
        self.cluster_for_services()

    @staticmethod
    def runner_options(machine):
        return [f"--port={machine.node.port}"]

    def client_options(self):
        return "--insecure", f"--node={self.machines[0].node.address}"


class WithStore(Replicas):
    def start_elector(self):
        self.store = FakeStore(self.folder, STORE_HOST)

    def runner_options(self, machine):
        return [*self.client_options(), f"--lease={LEASE_S}s",
                f"--probe-port={machine.runner.port}"]

    def client_options(self):
        return [f"--elector={self.store.elector}"]


class JavaScriptLoop(Loop, JavaScript, ExampleTest):
    @staticmethod
    def snippets():
        return re.findall(r"(?s)```js\n(.*?)```", (ROOT / "docs/applications.md").read_text())

    def test_manual_shows_the_function_that_is_tested(self):
        self.assertIn(self.snippets()[0], self.script.read_text())

    def test_synchronous_work_can_stop_at_its_deadline(self):
        self.edit_script("  const headers =", """
            const began = performance.now();
            while (performance.now() < deadline);
            if (deadline > began) console.log("worked until the deadline");
            const headers =""")
        self.assert_says(self.start(*[self.hold(1, 300)] * 500), "worked until the deadline")

    def test_only_one_worker_of_a_cluster_asks(self):
        self.edit_script("const env =", """
            const cluster = require("node:cluster");
            if (cluster.isPrimary) {
              for (const WORK_MS of [1, 2]) {
                cluster.fork({ WORK_MS }).on("listening", ({ port }) => {
                  if (port > 0) console.log("worker is serving");
                });
              }
              return;
            }
            const env =""")
        self.start().until_line("worker is serving", 2)
        self.until_asked(len(self.asked) + 50)
        self.assertEqual(len(set(self.asked[:])), 1)

    def use_the_manuals_batch(self):
        self.edit_script("whileLeader(sendOneMail,", """
            const outbox = [1, 2, 3], send = (mail, token) => sendOneMail(token);
            """ + self.snippets()[1] + "whileLeader(sendBatch,")

    def test_finishes_a_whole_batch_after_sigterm(self):
        self.use_the_manuals_batch()
        self.terminate_during_a_call(*self.new_turn(1), *[self.hold(1)] * 10)
        self.assertEqual(self.mail.finished, [1, 1, 1])

    def test_batch_stops_when_the_token_changes(self):
        self.use_the_manuals_batch()
        tokens = self.tokens_after(*self.new_turn(1), self.hold(1), self.hold(1), self.hold(3))
        self.assertEqual(tokens, [1])


class JavaScriptWithNodes(QuickCalls, WithNodes, JavaScript, ExampleTest):
    pass


class JavaScriptWithStore(QuickCalls, WithStore, JavaScript, ExampleTest):
    pass


class JavaScriptSlowWithStore(SlowCalls, WithStore, JavaScript, ExampleTest):
    pass


class WithoutTheWait(WithStore, JavaScript, ExampleTest):
    """The control for SlowCalls. Its calls never end, so even a slow takeover overlaps them."""

    work_ms, period_ms = 1000 * ENDLESS_S, 250

    def start_elector(self):
        self.edit_script("1.25 * WORK_MS", "0")
        super().start_elector()

    def assert_overlap_after(self, event):
        self.mail.call_s = ENDLESS_S
        active = self.until_working(*self.machines)
        with self.assertRaisesRegex(AssertionError, "an overlap of"):
            event(active)
            until("the observer reports an overlap", self.mail.assert_no_violations)

    def test_calls_overlap_after_a_handover(self):
        self.assert_overlap_after(self.hand_over)

    def test_calls_overlap_in_a_partition(self):
        self.assert_overlap_after(self.partition)


class GoLoop(Loop, Go, ExampleTest):
    pass


class GoWithNodes(QuickCalls, WithNodes, Go, ExampleTest):
    pass


class GoWithStore(QuickCalls, WithStore, Go, ExampleTest):
    pass


class GoSlowWithStore(SlowCalls, WithStore, Go, ExampleTest):
    pass


class JavaLoop(Loop, Java, ExampleTest):
    pass


class JavaWithStore(QuickCalls, WithStore, Java, ExampleTest):
    pass


class JavaSlowWithNodes(SlowCalls, WithNodes, Java, ExampleTest):
    pass


if __name__ == "__main__":
    namespaces.enter()
    namespaces.do(f"ip address add {STORE_HOST}/24 dev net0")
    # With reverse-path filtering, a blackhole route drops incoming packets too.
    for number in 1, 2, 3:
        namespaces.do(f"ip netns exec duck{number} sysctl net.ipv4.conf.all.rp_filter=1")
    harness.main()
