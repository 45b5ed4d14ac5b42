"""Takes the Python examples through a handover, a partition, SIGTERM and a crash on three hosts.

usage: replicas_test.py PROGRAM LIBRARY; needs root
"""

import pathlib
import signal
import subprocess
import sys

from tests.faults.cluster import Cluster
from tests.support import ROOT, harness, namespaces, overlap
from tests.support.library_fixture import SOURCES, WorkersTest
from tests.support.observer import Observer

# The example and its speed, by service. At normal speed a turn ends during a pause, which must be
# cut short. At high speed, work items are dense enough to reveal an overlap.
SERVICES = {"mail": ("worker.py", 1), "web": ("web_app.py", 1), "web-fast": ("web_app.py", 1000),
            "digest": ("async_worker.py", 1), "digest-fast": ("async_worker.py", 1000)}
WEB_PORTS = {"web": 8000, "web-fast": 8001}


class WorkItems(Observer):
    """Reads the books that observed.py writes."""

    interval_s = 0.1

    def __init__(self, folder):
        super().__init__()
        self.books = {it: pathlib.Path(folder, f"{it}.book") for it in SERVICES}
        for book in self.books.values():
            book.touch()
        self.size = 0

    def lines(self, service):
        return list(overlap.parse(self.books[service].read_text()))

    def look(self):
        before, self.size = self.size, sum(it.stat().st_size for it in self.books.values())
        return self.size > before

    def violations(self):
        return [it for service in SERVICES for it in overlap.check(self.lines(service))]


class Replicas(WorkersTest):
    def start_on(self, host):
        return [self.worker(host, "env", f"PORT={WEB_PORTS.get(service, 0)}", sys.executable, "-B",
                            SOURCES / "observed.py", ROOT / "examples/library" / example, service,
                            speed, host.link, self.items.books[service], wrapper=host.wrapper)
                for service, (example, speed) in SERVICES.items()]

    def until_active(self, host):
        harness.until(f"the latest work items of all services are from {host.link}", lambda: all(
            [it.owner for it in self.items.lines(service)[-1:]] == [host.link]
            for service in SERVICES))
        self.items.verify()

    def until_spares(self, node):
        harness.until("every service has a spare", lambda: len(SERVICES) == sum(
            bool(it.get("waiting")) for it in self.ask(node, "/names")["names"]))

    def assert_serving(self, host, programs):
        self.assertEqual([it.process.poll() for it in programs], [None] * len(SERVICES),
                         "expected every program to outlive its turn")
        for port in WEB_PORTS.values():
            get = ("import http.client; it = http.client.HTTPConnection('localhost', "
                   f"{port}); it.request('GET', '/'); print(it.getresponse().status)")
            self.assertEqual(subprocess.check_output([*host.wrapper, sys.executable, "-c", get],
                                                     timeout=harness.LIMIT), b"200\n")

    def test_work_items_never_overlap_and_replicas_keep_serving(self):
        cluster = Cluster(self.folder, harness.PROMISE_S * 1000)
        self.nodes += cluster.hosts
        self.items = self.enterContext(WorkItems(self.folder))
        cluster.bootstrap()
        self.until_voters(cluster.hosts, 3)
        # The partition must not cut off the goose, because an election would only add time.
        c = self.goose_of(cluster.hosts)
        a, b = (it for it in cluster.hosts if it is not c)
        on_a = self.start_on(a)
        self.until_active(a)
        on_b = self.start_on(b)

        self.until_spares(c)
        for service in SERVICES:
            code, out, err = c.command("handover", "--name", service)
            self.assertEqual(code, 0, out + err)
        self.until_active(b)
        self.assert_serving(a, on_a)

        self.until_spares(c)
        namespaces.do(f"ip link set {b.link} master away")
        self.until_active(a)
        self.assert_serving(b, on_b)
        namespaces.do(f"ip link set {b.link} master net0")

        self.until_spares(c)
        for program in on_a:
            program.signal(signal.SIGTERM)
        self.assertEqual([it.wait() for it in on_a],
                         [-signal.SIGTERM if it in WEB_PORTS else 0 for it in SERVICES])
        self.until_active(b)

        self.start_on(a)
        self.until_spares(c)
        for program in on_b:
            program.kill()
        self.until_active(a)


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
