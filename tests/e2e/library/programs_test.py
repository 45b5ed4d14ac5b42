"""Tests a 32-bit program, what a program learns from its runner, and mixed-case service names."""

import os
import pathlib
import platform
import shutil
import subprocess
import sys
import unittest

from tests.support import ROOT, fake_store, harness
from tests.support.library_fixture import SOURCES, WorkersTest


class Programs(WorkersTest):
    @unittest.skipIf(os.geteuid() or platform.machine() != "x86_64", "needs root on x86-64")
    def test_32_bit_program_is_killed_on_lease_expiry_after_a_month_of_uptime(self):
        month = str(30 * 86400)
        wrapper = ("unshare", "--time", "--boottime", month, "--monotonic", month, "--kill-child")
        if subprocess.run([*wrapper, "true"], check=False).returncode:
            self.skipTest("there are no time namespaces here")
        program = pathlib.Path(self.folder, "program")
        # Without -fwrapv, gcc might compute a product in 64 bits, which would hide an overflow.
        subprocess.run(["gcc", "-m32", "-fwrapv", "-idirafter", "/usr/include/x86_64-linux-gnu",
                        f"-I{ROOT / 'library'}", SOURCES / "thirty_two.c",
                        ROOT / "library/duckduckgoose.c", "-o", program], check=True)
        node = self.first(DUCK_PROMISE=harness.SHORT_PROMISE)
        worker = self.worker(node, "sh", "-c", '"$0"; echo ended $?', program, wrapper=wrapper)
        self.assertEqual(worker.until_line("begin"), "begin 1")
        node.kill()
        self.assertEqual(worker.until_line("ended"), "ended 137")
        self.assertEqual(worker.lines("duckduckgoose"), [], "expected the C library to be silent")


class UnderRunner(WorkersTest):
    PROGRAM = """if True:
        import duckduckgoose, os
        election = duckduckgoose.join(os.environ["DUCK_NAME"])
        while not election.wait(0.1):
            print(f"spare [{election.goose()}] {election.why()}", flush=True)
        print(f"active [{election.goose()}]", flush=True)
        election.turn.sleep(1000)"""

    def warm(self, node, *options):
        self.name = f"mail-{node.port}"
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{self.name}", ignore_errors=True)
        runner = self.worker(node, harness.PROGRAM, "run", "--warm", "--name", self.name, *options,
                             "--", sys.executable, "-B", "-c", self.PROGRAM)
        self.addCleanup(runner.stop)
        return runner

    def test_spare_follows_the_holder_of_a_lease_record(self):
        elector = fake_store.in_a_file(self.folder)
        record, new = (pathlib.Path(self.folder, it) for it in ("store.sh.record", "new"))
        record.write_text(fake_store.held_record("a", 8))
        spare = self.warm(self.node(), "--elector", elector, "--lease", "5s")
        spare.until_line(f"spare [a] {self.name} is on a")
        new.write_text(fake_store.held_record("b", 9))
        new.replace(record)
        spare.until_line(f"spare [b] {self.name} is on b")

    def test_spare_learns_why_it_has_no_turn_even_if_the_reason_exceeds_a_line(self):
        elector = fake_store.in_a_file(self.folder)
        pathlib.Path(self.folder, "store.sh.record").unlink()
        # The reason quotes the script's path, which is padded to almost PATH_MAX.
        elector = elector.replace("/", "/" * (4080 - len(elector)), 1)
        spare = self.warm(self.node(), "--elector", elector)
        spare.until_line("spare [] waiting for a response from script:")

    def test_spare_follows_the_holder_in_a_cluster(self):
        a, b, c = self.cluster_for_services()

        def start(node):
            return self.worker(node, sys.executable, "-B", "-c", f"""if True:
                import duckduckgoose
                for turn in duckduckgoose.join("mail-{c.port}"):
                    print("begin", flush=True)
                    turn.sleep(1000)""")
        start(a).until_line("begin")
        start(b)
        spare = self.warm(c)
        spare.until_line(f"spare [{a.address}] {self.name} is on {a.address}")
        harness.until("the service has two spares",
                      lambda: len(self.ask(a, "/names")["names"][0]["waiting"]) == 2)
        self.assertEqual(a.command("handover", "--name", self.name, "--to", b.address)[0], 0)
        spare.until_line(f"spare [{b.address}] {self.name} is on {b.address}")
        self.assertEqual(a.command("handover", "--name", self.name, "--to", c.address)[0], 0)
        self.assertEqual(spare.until_line("active"), f"active [{c.address}]")


class Capitals(WorkersTest):
    def start(self, node, name):
        worker = self.worker(node, sys.executable, "-B", SOURCES / "worker.py", name, 60)
        worker.until_line("waits")
        return worker

    def test_cli_commands_accept_a_mixed_case_name(self):
        a, b, c = self.cluster_for_services()
        self.start(a, "sendMail").until_line("begin")
        second = self.start(b, "sendMail")
        harness.until("sendMail has a spare", lambda: self.ask(c, "/names")["names"][0]["waiting"])
        self.assertEqual(self.ask(c, "/names/sendMail/status")["goose"]["address"], a.address)
        harness.until(f"the history of sendMail mentions {a.address}",
                      lambda: a.address in c.command("history", "--name", "sendMail")[1])
        for command in "status", "wait", "history":
            code, out, err = c.command(command, "--name", "sendMail")
            self.assertEqual((code, a.address in out), (0, True), out + err)
        only = harness.call("only", "--node", a.address, "--name", "sendMail", "--",
                            "printenv", "DUCK_NAME")
        self.assertEqual(only, (0, "sendMail\n", ""))
        hint = harness.call("status", "sendMail", env=harness.environment(DUCK_PORT=c.port))[2]
        self.assertIn("status --name sendMail`", hint)
        self.assertEqual(c.command("handover", "--name", "sendMail")[0], 0)
        second.until_line("begin")

    def test_run_accepts_a_mixed_case_name_only_with_warm(self):
        node = self.first_for_services()
        run = harness.PROGRAM, "run", "--name", f"sendMail{node.port}"
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{run[-1]}", ignore_errors=True)
        self.assertEqual(self.worker(node, *run, "--", "true").wait(), harness.USAGE)
        runner = self.worker(node, *run, "--warm", "--", sys.executable, "-B",
                             SOURCES / "worker.py", run[-1], 60)
        runner.until_line("begin")
        runner.stop()

    def test_cli_suggests_the_right_name_if_only_the_case_differs(self):
        node = self.first_for_services()
        for name in "sendMail", "report":
            self.start(node, name).until_line("begin")
        for command in "status", "wait", "history", "handover":
            self.assert_refused(node.command(command, "--name", "Report"), harness.USAGE,
                                "did you mean report?")
        self.assert_refused(node.command("status", "--name", "sendmail"), harness.TRY_AGAIN,
                            "did you mean sendMail?")


if __name__ == "__main__":
    harness.main()
