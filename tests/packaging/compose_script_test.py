"""Runs the script that packaging/compose.yml gives to each container, without a container engine.

usage: compose_script_test.py PROGRAM
"""

import os
import pathlib
import re
import signal
import sys
import textwrap
import time

from tests.support import ROOT, harness, processes

HOLD_S = 0.5  # As in examples/http/.
FORWARDED = signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2
# Keeps serving after SIGTERM, until SIGALRM makes it exit.
APPLICATION = """
import http.server, os, signal, sys, threading
signals = {signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200)
        self.end_headers()
server = http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Health)
threading.Thread(target=server.serve_forever, daemon=True).start()
os.write(1, f"application {os.getpid()} got {sys.argv[2:]}\\n".encode())
while (it := signal.sigwait(signals)) != signal.SIGALRM:
    os.write(1, f"application got {it.name}\\n".encode())
os._exit(7)
"""
# Passes the checks, and exits on SIGTERM.
SERVER = sys.executable, "-c", APPLICATION.replace("signal.SIGTERM, ", ""), "8080"


class Container(harness.Node):
    """The script, in a process group of its own."""

    wrapper = ("setsid",)

    def processes(self):
        return filter(processes.alive, processes.marked(f"CONTAINER={self.port}"))

    def kill(self):
        if self.process:
            processes.kill_all(self.processes)
            self.process.wait()

    def child(self, name):
        """Returns the keeper of "ddg-node" or "ddg-runner", or None."""
        return next((it for it in processes.children(self.process.pid)
                     if processes.child_named(it, name)), None)

    def serves_mail(self):
        return self.command("wait", "--name", "mail", "--running", "--timeout", "1s")[0] == 0


class Script(harness.ClusterTest):
    shell = ("sh",)

    def start(self, *command, **variables):
        text = (ROOT / "packaging/compose.yml").read_text()
        script = textwrap.dedent(re.search(r"(?s)    - \|\n(.*)    - sh\n", text)[1])
        self.assertNotIn("$", script.replace("$$", ""), "expected nothing for Compose to expand")
        port = str(harness.free_port())
        script = script.replace("$$", "$").replace("8080", port)
        programs = pathlib.Path(self.folder, "bin")
        if not programs.exists():
            programs.mkdir()
            (programs / "duckduckgoose").symlink_to(harness.PROGRAM)
            self.container = self.node(Container)
            self.container.data.mkdir(mode=0o700)  # In a container, this is a volume.
        it = self.container
        command = [word.replace("8080", port) for word in
                   command or (sys.executable, "-c", APPLICATION, "8080", "two words")]
        it.start_as([*self.shell, "-c", script, "sh", *command], **{
            "CONTAINER": it.port, "PATH": f"{programs}:{os.environ['PATH']}", "DUCK_DATA": it.data,
            "DUCK_PORT": it.port, "DUCK_PROMISE": harness.SHORT_PROMISE} | variables)

    def start_application(self):
        """Waits until the replica leads, and returns the application's PID."""
        self.start()
        harness.until("the service is running", self.container.serves_mail)
        return int(harness.until("the application has its arguments", lambda: re.search(
            r"application (\d+) got \['two words'\]", self.container.words()))[1])

    def assert_exits(self, code):
        self.assertEqual(self.container.wait(), code)
        harness.until("all processes have exited", lambda: not any(self.container.processes()))

    def suspend(self, name):
        """Suspends a keeper, so that a signal to it stays pending. Returns its PID."""
        keeper = self.container.child(name)
        os.kill(keeper, signal.SIGSTOP)
        harness.until("the keeper is suspended", lambda: processes.stands_still(keeper))
        return keeper

    @staticmethod
    def has_sigterm(pid):
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        return bool(int(re.search(r"ShdPnd:\s+(\w+)", status)[1], 16) >> (signal.SIGTERM - 1) & 1)

    def test_sigterm_stops_the_application_then_the_runner_then_the_node(self):
        application = self.start_application()
        runner, node = self.suspend("ddg-runner"), self.suspend("ddg-node")
        self.container.signal(signal.SIGTERM)
        self.assert_says(self.container, "application got SIGTERM")
        for it in signal.SIGTERM, *FORWARDED:  # These must not interrupt the script's wait.
            self.container.signal(it)
        self.assertFalse(self.has_sigterm(runner), "expected the application to stop first")
        os.kill(application, signal.SIGALRM)
        harness.until("the runner has been sent SIGTERM", lambda: self.has_sigterm(runner))
        self.assertFalse(self.has_sigterm(node), "expected the runner to stop before the node")
        resumed = time.monotonic()
        os.kill(runner, signal.SIGCONT)
        harness.until("the node has been sent SIGTERM", lambda: self.has_sigterm(node))
        self.assertGreater(time.monotonic() - resumed, HOLD_S, "expected time for a hold to expire")
        self.assertTrue(self.container.runs(), "expected the script to wait for the node")
        os.kill(node, signal.SIGCONT)
        self.assert_exits(7)

    def test_reload_signals_reach_the_application_and_stop_nothing(self):
        application = self.start_application()
        for it in FORWARDED:
            self.container.signal(it)
            self.assert_says(self.container, f"application got {it.name}")
        harness.until("the service is running", self.container.serves_mail)
        self.assertNotIn("application got SIGTERM", self.container.words())
        os.kill(application, signal.SIGALRM)
        self.assert_exits(7)

    def test_application_that_exits_stops_the_container(self):
        os.kill(self.start_application(), signal.SIGALRM)
        self.assert_exits(7)

    def test_replica_has_a_lower_priority_after_a_crash_until_it_stops_cleanly(self):
        def priority():
            return harness.until("the runner has joined", lambda: self.container.serves_mail()
                                 and self.ask(self.container, "/names/mail/status")["priority"])

        self.start("false")
        self.assert_exits(1)
        self.start(*SERVER)
        self.assertEqual(priority(), 50)
        self.container.signal(signal.SIGTERM)
        self.assert_exits(128 + signal.SIGTERM)
        self.start(*SERVER)
        self.assertEqual(priority(), 100)

    def test_sigterm_during_the_start_stops_everything(self):
        self.start("sh", "-c", "kill $PPID; exec sleep 1000")
        self.assert_exits(128 + signal.SIGTERM)

    def test_missing_command_stops_the_container(self):
        self.start("no-such-command")
        self.assert_exits(127)

    def test_node_and_runner_restart_without_the_application(self):
        application = self.start_application()
        for name in "ddg-node", "ddg-runner":
            old = self.container.child(name)
            processes.kill(old)
            harness.until(f"{name} has restarted",
                          lambda: self.container.child(name) not in (None, old))
            harness.until("the service is running", self.container.serves_mail)
        self.assertTrue(processes.alive(application))
        self.assertNotIn("application got SIGTERM", self.container.words())

    def test_invalid_setting_stops_the_container(self):
        self.start("sleep", "1000", DUCK_PROMISE="soon")
        self.assert_exits(harness.USAGE)

    def test_missing_secret_stops_the_container(self):
        self.start("sleep", "1000", DUCK_SECRET_FILE=f"{self.folder}/missing")
        self.assert_exits(harness.CONFIGURATION)

    def test_unusable_data_directory_stops_the_container(self):
        self.start("sleep", "1000", DUCK_DATA="/proc/data")
        self.assert_exits(harness.DISK)


if __name__ == "__main__":
    harness.main()
