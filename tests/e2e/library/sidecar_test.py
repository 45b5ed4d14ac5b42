"""Runs lead() in several workers beside sidecars that share a store, and looks for overlaps.

usage: sidecar_test.py PROGRAM LIBRARY
"""

import concurrent.futures
import os
import pathlib
import signal
import sys

from tests.support import fake_store, harness, overlap
from tests.support.library_fixture import SlowWorkersTest
from tests.support.runner_fixture import Runner

DELAY_S = 12
LEASE_S = 2 * DELAY_S

PROBLEM = """
import duckduckgoose, os, signal, sys
task = lambda turn: turn.report_problem("no relay" if os.path.exists(sys.argv[2]) else None)
duckduckgoose.lead("mail", task, 0.1, where=sys.argv[1])
signal.pause()
"""


class SidecarTest(SlowWorkersTest):
    def setUp(self):
        super().setUp()
        self.store = fake_store.FakeStore(self.folder)

    def sidecar(self, lease_s=LEASE_S):
        """Starts a sidecar that loses the store while its file `partition` exists."""
        it = self.node(Runner)
        it.socket = f"{self.folder}/{it.port}.sock"
        it.partition = pathlib.Path(self.folder, f"{it.port}.partition")
        script = pathlib.Path(self.folder, f"{it.port}.sh")
        script.write_text(f"#!/bin/sh\n[ ! -e '{it.partition}' ] && "
                          f"exec '{self.store.elector.removeprefix('script:')}' \"$@\"\n")
        script.chmod(0o755)
        it.variables = {"DUCK_ELECTOR": f"script:{script}", "DUCK_LEASE": f"{lease_s}s",
                        "DUCK_LIBRARY_SOCKET": it.socket, "DUCK_DATA": it.data}
        return self.launch(it)

    @staticmethod
    def launch(sidecar):
        return sidecar.start_as([harness.PROGRAM, "run", "--name", "mail"], **sidecar.variables)

    def workers(self, sidecar, delay_s=DELAY_S):
        return [self.start(sidecar, where=sidecar.socket, takeover_delay=delay_s) for _ in range(3)]

    @staticmethod
    def command(sidecar, *words):
        return harness.call(*words, "--name", "mail", env=harness.environment(**sidecar.variables))

    def until_status(self, sidecar, text):
        harness.until(f"`status` says {text!r}", lambda: text in self.command(sidecar, "status")[1])

    @staticmethod
    def leader_among(workers):
        return harness.until("one of the workers is in a call", lambda: next(
            (it for it in workers if it.runs() and len(it.lines("begin")) > len(it.lines("sent"))),
            None), LEASE_S + harness.LIMIT)

    def times_s(self):
        """Returns the time of each line that the workers have logged."""
        return [it.at / 1e9 for it in overlap.parse(self.book("mail").read_text())]


class Handover(SidecarTest):
    def test_waits_for_a_call_that_outlasts_the_default_timeout(self):
        a, b = self.sidecar(120), self.sidecar(120)
        self.until_status(a, "on this machine: no program has joined service mail")
        on_a = self.workers(a, 60)
        leader = self.leader_among(on_a)
        on_b = self.workers(b, 60)
        self.until_status(b, "on this machine: waiting as a spare")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            handover = pool.submit(self.command, a, "handover")
            self.until_status(a, "is finishing its call")
            end = self.times_s()[-1] + 16
            self.assert_refused(self.command(a, "handover", "--timeout", "1s"), harness.TRY_AGAIN,
                                "within 1s")
            harness.until("the call has lasted 16 s more", lambda: self.times_s()[-1] > end)
            self.finish(leader)
            self.assertEqual(handover.result()[0], 0, handover.result())

        leader = self.leader_among(on_b)
        b.signal(signal.SIGTERM)
        self.finish(leader)
        self.assertEqual(b.wait(), 0)
        self.leader_among(on_a)
        self.assertTrue(all(it.runs() for it in on_a + on_b))


class Crashes(SidecarTest):
    def test_sibling_takes_over_from_a_killed_worker_after_the_delay(self):
        workers = self.workers(self.sidecar())
        self.leader_among(workers).kill()
        before = self.times_s()
        self.leader_among(workers)
        self.assertGreater(self.times_s()[len(before)] - before[-1], DELAY_S)

    def test_call_that_outlives_its_sidecar_is_killed_before_the_next_begins(self):
        sidecar = self.sidecar()
        workers = self.workers(sidecar)
        leader = self.leader_among(workers)
        os.kill(sidecar.pid(), signal.SIGKILL)
        sidecar.wait()
        self.until_status(sidecar, "no sidecar is listening")
        self.launch(sidecar)
        self.assertEqual(leader.wait(), -signal.SIGKILL)
        self.leader_among(workers)


class Partition(SidecarTest):
    def test_call_finishes_before_the_other_side_takes_over(self):
        a, b = self.sidecar(), self.sidecar()
        leader = self.leader_among(self.workers(a))
        on_b = self.workers(b)
        a.partition.touch()
        leader.until_line("turn is ending")
        end = self.times_s()[-1] + DELAY_S / 3
        harness.until("the call has outlasted its grant", lambda: self.times_s()[-1] > end)
        self.finish(leader)
        self.leader_among(on_b)
        self.assert_refused(self.command(a, "status"), harness.NOBODY, "on this machine: ")
        a.partition.unlink()
        self.until_status(a, "on this machine: waiting as a spare")
        self.assertTrue(leader.runs())


class Problems(SidecarTest):
    def test_status_fails_while_the_task_reports_a_problem(self):
        sidecar = self.sidecar()
        switch = pathlib.Path(self.folder, "failing")
        self.worker(self.node(), sys.executable, "-B", "-c", PROBLEM, sidecar.socket, switch)
        harness.until("`status` succeeds", lambda: self.command(sidecar, "status")[0] == 0,
                      LEASE_S + harness.LIMIT)
        switch.touch()
        self.until_status(sidecar, "no relay")
        harness.until("`status` fails",
                      lambda: self.command(sidecar, "status")[0] == harness.TRY_AGAIN)
        self.assertEqual(self.command(sidecar, "status", "--quiet")[0], 0)
        switch.unlink()
        harness.until("`status` succeeds again", lambda: self.command(sidecar, "status")[0] == 0)


class Setup(SidecarTest):
    def test_worker_and_status_name_the_lease_that_the_delay_needs(self):
        sidecar = self.sidecar(15)
        worker = self.start(sidecar, where=sidecar.socket, takeover_delay=20)
        self.assert_says(worker, "set DUCK_LEASE to at least 40s")
        self.until_status(sidecar, "set DUCK_LEASE to at least 40s")

    def test_deleted_socket_is_recreated(self):
        sidecar = self.sidecar()
        self.until_status(sidecar, "no program has joined")
        os.unlink(sidecar.socket)
        self.until_status(sidecar, "no program has joined")

    def test_option_needs_a_store_a_usable_path_and_no_command(self):
        store = ["--name", "mail", "--elector", self.store.elector, "--data", self.folder]
        socket = f"{self.folder}/mail.sock"
        for path, words, code, text in [
                (socket, ["--name", "mail"], harness.USAGE, "requires --elector"),
                (socket, ["--", "true"], harness.USAGE, "requires --elector"),
                (socket, [*store, "--", "true"], harness.USAGE, "runs no command"),
                ("mail.sock", store, harness.USAGE, "absolute path"),
                ("/" + "x" * 107, store, harness.USAGE, "at most 107 bytes"),
                (f"{self.folder}/a/b/mail.sock", store, harness.CONFIGURATION, "cannot listen")]:
            with self.subTest(path=path, words=words):
                result = harness.call("run", *words, env=harness.environment(
                    DUCK_LIBRARY_SOCKET=path, DUCK_PORT=harness.free_port()))
                self.assertEqual(result[0], code, result)
                self.assertIn(text, result[2])


if __name__ == "__main__":
    harness.main()
