"""Compiles the library's examples and runs them against real nodes."""

import os
import pathlib
import re
import runpy
import shutil
import signal
import subprocess
import sys
import unittest
from unittest import mock

from tests.support import ROOT, fake_store, harness
from tests.support.library_fixture import WorkersTest, library_folder

EXAMPLES = ROOT / "examples/library"
PAGE = (ROOT / "docs/library.md").read_text(encoding="utf-8")


class Examples(WorkersTest):
    def compiled(self, name):
        program = pathlib.Path(self.folder, name)
        subprocess.run(["g++", "-std=c++17", "-Wall", "-Wextra", "-Werror", f"-I{ROOT / 'library'}",
                        EXAMPLES / f"{name}.cpp", "-o", program, f"-L{library_folder()}",
                        "-lduckduckgoose"],
                       check=True)
        return [program]

    @staticmethod
    def script(name):
        return [sys.executable, "-B", EXAMPLES / name]

    def check_turns(self, command, start):
        """Runs two copies on one node. The second must take over when the first is stopped."""
        node = self.first()
        first = self.worker(node, *command)
        first.until_line(start)
        second = self.worker(node, *command)
        first.signal(signal.SIGTERM)
        second.until_line(start)
        return first.wait()

    def test_cpp_worker_hands_over_on_sigterm(self):
        """The worker is compiled with the command from docs/library.md."""
        command = re.search(r"^g\+\+ .*(?= -o worker$)", PAGE, re.MULTILINE)[0]
        program = pathlib.Path(self.folder, "worker")
        subprocess.run(f"{command} -o {program}", shell=True, check=True, cwd=ROOT)
        self.assertEqual(self.check_turns([program], "sending mail"), 0)

    def test_event_loop_hands_over_on_sigterm(self):
        self.check_turns(self.compiled("event_loop"), "leading with token")

    def test_python_worker_hands_over_on_sigterm(self):
        self.assertEqual(self.check_turns(self.script("worker.py"), "sending mail"), 0)

    def test_cancelled_asyncio_worker_keeps_its_turn_until_its_thread_ends(self):
        program = f"""if True:
            import asyncio, duckduckgoose, runpy, threading
            run, asyncio.run = asyncio.run, lambda main: main.close()
            lead = runpy.run_path({str(EXAMPLES / "async_worker.py")!r})["lead"]
            join, began, may_end = duckduckgoose.join, threading.Event(), threading.Event()
            duckduckgoose.join = lambda name, **_: join(name, "memory")
            lead.__globals__["send_digest"] = lambda _: (began.set(), may_end.wait())
            async def main():
                task = asyncio.create_task(lead())
                await asyncio.to_thread(began.wait)
                spare = duckduckgoose.join("digest")
                for _ in range(20):
                    for it in asyncio.all_tasks() - {{asyncio.current_task()}}:
                        it.cancel()  # asyncio.run() does the same when it exits.
                    await asyncio.sleep(0)
                early = spare.wait(0)
                may_end.set()
                await asyncio.wait([task])
                print("result", early, task.cancelled(), bool(spare.wait(0)))
            run(main())"""
        worker = self.worker(self.node(), sys.executable, "-B", "-c", program)
        self.assertEqual(worker.until_line("result"), "result None True True")

    def test_unit_test_examples_pass(self):
        for command in self.compiled("lost_name"), self.script("lost_name.py"):
            program = self.worker(self.node(), *command)
            self.assertEqual(program.wait(), 0, program.words())

    def test_portable_application_leads_on_linux(self):
        self.assertEqual(self.check_turns(self.script("portable.py"), "sending mail"),
                         -signal.SIGTERM)

    def test_portable_application_needs_the_package_only_on_linux(self):
        def start(platform):
            return self.worker(self.node(), sys.executable, "-B", "-c", f"""if True:
                import runpy, sys
                sys.platform, sys.modules["duckduckgoose"] = {platform!r}, None
                runpy.run_path({str(EXAMPLES / "portable.py")!r})""")
        mac, linux = start("darwin"), start("linux")
        mac.until_line("serving requests")
        self.assertIn("not sending mail", mac.words())
        self.assertEqual(linux.wait(), 1)
        self.assertIn("ModuleNotFoundError", linux.words())

    def test_report_job_runs_and_exits(self):
        program = self.worker(self.first(), *self.script("report.py"))
        self.assertEqual(program.wait(), 0, program.words())
        program.until_line("writing the report with token")

    def check_warning_without_a_node(self, *command):
        node = self.node()
        warning = self.worker(node, *command).until_line("cannot request")
        self.assertIn(f" /run/duckduckgoose/{node.port}.sock or ", warning)
        self.assertIn(f" or {node.data}/runners.sock", warning)
        self.assertIn("needs a local node in the same cluster as the other replicas", warning)

    def test_warning_without_a_node_names_the_sockets_and_the_cluster(self):
        self.check_warning_without_a_node(*self.script("worker.py"))

    def check_client(self, *command):
        """Checks that a client without the library hands the service over and gets it back."""
        nodes = self.cluster(3)
        client = self.worker(nodes[1], *command, "mail")
        client.until_line("starting with token")
        other = self.worker(nodes[2], *self.script("worker.py"))
        for to, start, times in (other, "sending mail", 1), (client, "starting with token", 2):
            harness.until("the service has a spare",
                          lambda: self.ask(nodes[0], "/names")["names"][0]["waiting"])
            self.assertEqual(nodes[0].command("handover", "--name", "mail")[0], 0)
            to.until_line(start, times)
        self.check_under_runner(*command, "mail")
        self.check_warning_without_a_node(*command, "mail")

    def warm(self, name, *command):
        """Runs `command` under a runner for `name` with a store of its own, and without a node."""
        node = self.node()
        os.mkdir(node.data)
        runner = self.worker(node, "env", "-u", "DUCK_PORT", harness.PROGRAM, "run", "--warm",
                             "--name", name, "--elector", fake_store.in_a_file(node.data), "--",
                             "env", f"DUCK_PORT={node.port}", *command)
        self.addCleanup(runner.stop)
        return runner

    def check_under_runner(self, *command):
        """Checks that a client for "mail" uses the socket of that service's runner only."""
        other = self.warm("scheduler", *command)
        self.warm("mail", *command).until_line("starting with token")
        self.assertRegex(other.until_line("cannot request"), "service mail: .* service scheduler$")
        self.assertEqual(other.lines("starting with token"), [])

    def test_runner_refuses_a_program_that_joins_another_service_on_its_socket(self):
        runner = self.warm("scheduler", sys.executable, "-B", "-c", """if True:
            import duckduckgoose, os
            duckduckgoose.join("mail", os.environ["DUCK_LINE"]).wait()""")
        self.assert_says(runner, "joined service mail, but its runner is for service scheduler")
        self.assert_says(runner, "has not called ddg_join() for service scheduler")

    def test_runner_and_program_both_warn_that_a_takeover_delay_does_not_apply(self):
        runner = self.warm("mail", "PORT=0", *self.script("web_app.py"))
        runner.until_line("sending mail")
        self.assert_says(runner, "takeover_delay gives service mail no extra time")
        self.assert_says(runner, "under --warm, the program's takeover delay gives it no extra")
        self.assert_says(runner, "DUCK_LEASE is at least four times the delay")

    @unittest.skipUnless(shutil.which("node"), "there is no Node.js")
    def test_javascript_client_hands_over_and_takes_over(self):
        self.check_client("node", EXAMPLES / "wait.js")

    @unittest.skipUnless(shutil.which("go"), "there is no Go")
    def test_go_client_hands_over_and_takes_over(self):
        program = pathlib.Path(self.folder, "wait")
        environment = harness.environment(GOCACHE=self.folder, HOME=self.folder, GO111MODULE="off",
                                          CGO_ENABLED=0)
        subprocess.run(["go", "build", "-o", program, EXAMPLES / "wait.go"], check=True,
                       env=environment)
        self.check_client(program)

    def test_gunicorn_hook_stops_the_task_but_never_imports_the_application(self):
        hook = runpy.run_path(EXAMPLES / "gunicorn_hooks.py")["worker_exit"]
        hook(None, None)  # In the master. There is no such module here, so an import would fail.
        with mock.patch.dict(sys.modules, app=mock.Mock()):
            hook(None, None)
            sys.modules["app"].mail.stop.assert_called_once_with()

    def test_recipes_have_a_takeover_delay_that_the_timeouts_cover(self):
        for call in re.findall(r'duckduckgoose\.(?:join|lead)\(".*', PAGE):
            self.assertRegex(call, 'takeover_delay=|"memory"')
        delay = max(map(int, re.findall(r"takeover_delay=(\d+)", PAGE)))
        timeout, graceful = map(int, re.search(r"--timeout (\d+) --graceful-timeout (\d+)",
                                               PAGE).groups())
        self.assertGreater(timeout, 2 * delay)
        manifest = (ROOT / "packaging/kubernetes-sidecar-library.yml").read_text()
        self.assertGreaterEqual(int(re.search(r"GracePeriodSeconds: (\d+)", manifest)[1]),
                                graceful + delay + 10)

    def test_code_blocks_in_the_manual_match_the_example_files(self):
        files = "\n".join(it.read_text() for it in EXAMPLES.iterdir() if it.is_file())
        pages = PAGE + "".join((ROOT / it).read_text(encoding="utf-8")
                               for it in ("README.md", "docs/applications.md"))
        blocks = re.findall(r"^```(?:cpp|python)\n(.*?)^```", pages, re.MULTILINE | re.DOTALL)
        self.assertEqual(len(blocks), 13)
        for block in blocks:
            self.assertIn(block, files)

    def test_python_examples_pass_mypy_with_the_types_of_the_library(self):
        subprocess.run(["mypy", "--strict", "--ignore-missing-imports", "--cache-dir=/dev/null",
                        ROOT / "library/duckduckgoose.py", *EXAMPLES.glob("*.py")], check=True)


if __name__ == "__main__":
    harness.main()
