"""Processes left behind when a runner and its keeper are killed together. Usually there are none.
If there are, the local node kills them before another machine gets the service.
"""

import json
import os
import pathlib
import shutil
import signal
import socket
import time

from tests.support import harness, processes, sandbox
from tests.support.processes import alive, kill
from tests.support.run_fixture import Starts
from tests.support.runner_fixture import Runner, RunnersTest

OTHER_USER = 1234  # Needs no entry in /etc/passwd.


class LeftBehindTest(RunnersTest):
    def begin(self, **variables):
        """Starts a cluster and a runner on its first node. Returns the nodes, the runner and the
        command's PIDs.
        """
        nodes = self.cluster(3, DUCK_PROMISE=harness.SHORT_PROMISE, **variables)
        runner = self.run_at(nodes[0].port)
        return nodes, runner, self.started()

    def cause(self, node):
        """Returns the problem that this node reports for the service."""
        return self.ask(node, f"/names/{self.name}/status").get("cause", "")

    def test_leftovers_die_before_another_machine_gets_the_service(self):
        nodes, runner, (command, daemon) = self.begin()
        self.run_at(nodes[1].port, cmd=self.script(f"""
            for pid in {command} {daemon}; do [ -e /proc/$pid ] && echo "overlap $pid" >>$BOOK; done
            echo second >>$BOOK; exec sleep 1000"""))
        runner.kill()
        self.until_line("second")
        self.enterContext(Starts(self.book)).verify()
        self.assert_says(nodes[0], "its leftover processes have now been stopped")

    def test_leftovers_are_killed_even_if_the_keeper_is_frozen(self):
        nodes, runner, (command, daemon) = self.begin()
        self.enterContext(processes.never_resumed(runner.process.pid))
        runner.signal(signal.SIGSTOP)
        kill(runner.pid())
        killed = time.monotonic()
        self.until_dead(command, daemon)
        took = time.monotonic() - killed
        self.assert_says(nodes[0], "its leftover processes have now been stopped")
        runner.signal(signal.SIGCONT)
        self.assertEqual(runner.wait(), 128 + signal.SIGKILL)
        self.assertLess(took, 2 * harness.SHORT_PROMISE_S,
                        "expected the leftover processes to die within two election timeouts")

    def test_service_is_not_released_if_the_node_cannot_kill_the_leftovers(self):
        program = pathlib.Path("/run/ddg")  # A path that OTHER_USER can read.
        shutil.copy(harness.PROGRAM, program)
        self.addCleanup(program.unlink)
        pathlib.Path(self.folder).chmod(0o777)
        as_other = ("setpriv", f"--reuid={OTHER_USER}", "--clear-groups")
        node = self.node()
        node.wrapper = as_other
        node.start_as([program], DUCK_PORT=node.port, DUCK_DATA=node.data,
                      DUCK_PROMISE=harness.SHORT_PROMISE)
        harness.until("the node is the goose", node.is_goose)
        runner = self.run_at(node.port, DUCK_DATA=node.data)
        _, daemon = self.started()
        runner.kill()
        harness.until(f"the service's status names the leftover daemon (PID {daemon})",
                      lambda: f"({daemon})" in self.cause(node))
        harness.until("`status --all` says that a process cannot be killed",
                      lambda: "a process cannot be killed" in json.dumps(node.survey()["findings"]))
        self.assertTrue(alive(daemon))
        # Anyone can read the run ID, but another service's runner must not be able to use it to
        # release this service.
        environment = pathlib.Path(f"/proc/{daemon}/environ").read_text(encoding="utf-8")
        mark = environment.split("DUCK_RUN_ID=")[1][:16]
        hello = {"type": "runner", "protocol": [1, 1], "version": "1", "run": mark + 16 * "0",
                 "name": "another", "priority": 100}
        with socket.socket(socket.AF_UNIX) as line:
            line.connect(str(node.data / "runners.sock"))
            line.sendall(json.dumps(hello).encode() + b"\n")
            self.assertNotIn(b"refused", line.recv(4096) or b"refused")
        self.assertIn(f"({daemon})", self.cause(node))
        second = self.run_at(node.port, "--on-duck", "true", DUCK_DATA=node.data)
        self.until_dead(daemon)  # The next runner runs as root, so it can kill the daemon.
        self.started(2)
        self.assertTrue(second.runs())


class CommandTest(RunnersTest):
    """The CMD= line in a service file."""

    def setUp(self):
        super().setUp()
        self.machine = self.first_for_services()
        self.file = pathlib.Path("/etc/duckduckgoose/names.d", self.name)
        self.addCleanup(self.file.unlink)

    def run_file(self, *lines, **variables):
        self.file.write_text("\n".join(lines) + "\n")
        runner = self.node(Runner, self.machine.port)
        runner.log = pathlib.Path(self.folder, f"runner-{len(self.nodes)}.log")
        return runner.start_for(self.name, **variables)

    def test_runs_without_a_shell_and_dies_with_its_keeper(self):
        runner = self.run_file("CMD=sleep '1000'")
        pid = harness.until("the command is running",
                            lambda: processes.child_named(runner.process.pid, "sleep"))
        self.machine.kill()  # Otherwise the node might be the one that kills the command.
        runner.kill()
        self.until_dead(pid)

    def test_has_the_same_syntax_and_exit_codes_as_a_shell_command(self):
        script = pathlib.Path(self.folder, "script")
        script.write_text('echo "[$0] [$1] [$PWD]"; exit 7\n')
        script.chmod(0o755)
        for command, exit_code, output in (
                (f"{script} 'a b'", 7, f"[{script}] [a b] [{os.getcwd()}]"),  # no shebang
                ("no-such-program -v", 127, "sh: 1: no-such-program: not found"),
                ("exit 3", 3, ""),
                ("A=b; echo \"<$A $DUCK_NAME>\"; exit 4", 4, f"<b {self.name}>")):
            runner = self.run_file(f"CMD={command}", "DUCK_ON_EXIT=stop")
            self.assertEqual(runner.wait(), exit_code, runner.words())
            self.assertIn(output, runner.words())


if __name__ == "__main__":
    sandbox.main()
