"""Tests the library in a 32-bit program, and the CLI with mixed-case service names."""

import os
import pathlib
import platform
import shutil
import subprocess
import sys
import unittest

from tests.support import ROOT, harness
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
