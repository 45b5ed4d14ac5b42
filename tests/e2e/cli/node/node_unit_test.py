"""Starts the binary as systemd would, to check that packaging/duckduckgoose.service matches its
behaviour.
"""

import configparser
import contextlib
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys

from tests.support import harness


class Unit(configparser.ConfigParser):
    def __init__(self):
        super().__init__(interpolation=None, delimiters="=", strict=False)
        self.optionxform = str
        self.read(UNIT)

    def says(self, key):
        return self["Service"][key]

    def environment(self):
        return dict(it.split("=", 1) for it in shlex.split(self.says("Environment")))


class Service(harness.ClusterTest):
    """`started` runs the unit's ExecStart= with its own state directory and notify socket. Its
    arguments stand for lines in /etc/default/duckduckgoose, which override the unit's variables.
    """

    def setUp(self):
        super().setUp()
        self.unit = Unit()
        path = pathlib.Path(self.folder, "notify")
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.manager.close)
        self.manager.bind(str(path))
        self.manager.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        self.manager.settimeout(harness.LIMIT)
        self.state = pathlib.Path(self.folder, "lib", self.unit.says("StateDirectory"))
        self.state.mkdir(parents=True)
        self.system = {"NOTIFY_SOCKET": path, "STATE_DIRECTORY": self.state}

    def started(self, **variables):
        return self.configured(**{"DUCK_ALONE": "yes"} | variables)

    def configured(self, node=None, **variables):
        program, *words = self.unit.says("ExecStart").split()
        self.assertEqual(pathlib.Path(program).name, pathlib.Path(harness.PROGRAM).name)
        node = node or self.node()
        variables = {"DUCK_PORT": node.port} | self.system | self.unit.environment() | variables
        variables = {name: value for name, value in variables.items() if value is not None}
        return node.start_as([harness.PROGRAM, *words], **variables)

    def test_does_not_create_a_cluster_without_configuration(self):
        what_to_write = "/etc/default/duckduckgoose", "DUCK_JOIN=a:4001,", "DUCK_ALONE=yes"
        for lines, why in (({}, "no cluster is configured"), ({"DUCK_JOIN": ""}, "no cluster"),
                           ({"DUCK_EXPECT": 3}, "no cluster is configured"),
                           ({"DUCK_ALONE": ""}, "no cluster is configured"),
                           ({"DUCK_ALONE": "yes", "DUCK_JION": "a:4001"},
                            "remove the ignored line"),
                           ({"DUCK_JION": "a:4001"}, "did you mean DUCK_JOIN?")):
            with self.subTest(lines=lines):
                node = self.configured(**lines)
                self.assert_ends(node, harness.CONFIGURATION, why, *what_to_write)
                self.assertFalse((self.state / "record").exists())

    def test_does_not_create_a_cluster_if_join_lists_only_itself(self):
        node = self.node()
        itself = {"DUCK_JOIN": f"127.0.0.1:{node.port}", "DUCK_EXPECT": 1}
        self.configured(node, **itself)
        self.assert_ends(node, harness.CONFIGURATION, "--join lists only this node",
                         "/etc/default/duckduckgoose", "DUCK_JOIN=a:4001,", "DUCK_ALONE=yes")
        self.configured(node, **itself, DUCK_ALONE=None)
        harness.until("the node is the goose", node.is_goose)
        self.assertEqual(node.stop(), 0)
        self.configured(node, **itself)
        warning = "the only member of its cluster, and --join lists no other node"
        harness.until("`status` warns that the node is the only member",
                      lambda: warning in node.command("status")[1])

    def test_existing_single_node_cluster_keeps_running_with_a_warning(self):
        """Older unit files lacked DUCK_ALONE=no, so an unconfigured node created a cluster."""
        warning = "other machines cannot join this node's single-node cluster"
        node = self.configured(DUCK_ALONE=None)
        harness.until("the node is the goose", node.is_goose)
        cluster = node.status()["cluster_id"]
        for lines, warns in (({}, True), ({}, True), ({"DUCK_ALONE": "yes"}, False)):
            self.assertEqual(node.stop(), 0)
            node.log.unlink()
            self.configured(node, **lines)
            harness.until("the restarted node is the goose", node.is_goose)
            self.assertEqual(node.status()["cluster_id"], cluster)
            self.assertEqual(warning in node.command("status")[1], warns)
            if warns:
                self.assert_says(node, f'event=alone msg="--join is not set, and {warning}')

    def test_starts_without_configuration_after_init(self):
        node = self.node()
        words = "init", "--data", self.state, "--advertise", f"127.0.0.1:{node.port}"
        self.assertEqual(harness.call(*words)[0], 0)
        self.configured(node)
        harness.until("the node is the goose", node.is_goose)

    def hear(self):
        """Waits for the next notification, and returns its text and the sender's PID."""
        words, control, _, _ = self.manager.recvmsg(4096, socket.CMSG_SPACE(12))
        sender = next(data for _, kind, data in control if kind == socket.SCM_CREDENTIALS)
        return words.decode(), int.from_bytes(sender[:4], sys.byteorder)

    def hear_until(self, part):
        """Returns all notifications up to and including the first that contains `part`."""
        heard = []
        while not heard or part not in heard[-1]:
            words, sender = self.hear()
            heard.append(words)
            self.assertEqual(sender, self.main, "expected only the main process to notify systemd")
        return heard

    def fill(self):
        """Fills the notify socket's queue, and returns the number of messages sent."""
        count = 0
        while True:
            # Keep opening new sockets, because the kernel also has a limit per sender.
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
                sender.setblocking(False)
                before = count
                with contextlib.suppress(BlockingIOError):
                    while True:
                        sender.sendto(b"of somebody else", str(self.system["NOTIFY_SOCKET"]))
                        count += 1
                if count == before:
                    return count

    def drain(self, count):
        for _ in range(count):
            self.assertEqual(self.hear(), ("of somebody else", os.getpid()))

    def test_notifications_come_from_the_main_process(self):
        self.assertEqual((self.unit.says("Type"), self.unit.says("NotifyAccess")),
                         ("notify", "main"))
        node = self.started()
        self.main = node.process.pid
        heard = self.hear_until("created the cluster")
        self.assertTrue(heard[0].startswith("READY=1\nSTATUS="), heard)
        node.signal(signal.SIGTERM)
        heard = self.hear_until("STOPPING=1")
        self.assertEqual(node.wait(), 0)
        self.manager.setblocking(False)
        with self.assertRaises(BlockingIOError):
            self.fail(f"expected no notification after STOPPING=1, but got {self.hear()[0]}")

    def test_notification_is_retried_if_the_queue_was_full(self):
        count = self.fill()
        node = self.started()
        self.main = node.process.pid
        harness.until("the node is the goose", node.is_goose)
        self.drain(count)
        words, _ = self.hear()
        self.assertTrue(words.startswith("READY=1\nSTATUS="), words)
        self.assertEqual(words.count("STATUS="), 1, "expected only the latest STATUS= to be resent")
        if "created the cluster" not in words:
            self.hear_until("created the cluster")

    def test_full_notification_queue_does_not_block_the_node(self):
        self.fill()
        node = self.started()
        harness.until("the node is the goose", node.is_goose)
        self.assertTrue(node.status()["guarded"])
        self.assertEqual(node.stop(), 0)

    def test_keeps_its_data_in_the_state_directory(self):
        node = self.started()
        harness.until("the node is the goose", node.is_goose)
        self.assertTrue(any(self.state.iterdir()))

    def test_unit_restarts_the_node_except_after_usage_or_configuration_errors(self):
        self.assertEqual(self.unit.says("Restart"), "on-failure")
        useless = {int(code) for code in self.unit.says("RestartPreventExitStatus").split()}
        node = self.started()
        harness.until("the node is the goose", node.is_goose)
        os.kill(node.pid(), signal.SIGKILL)
        self.assertNotIn(node.wait(), {0} | useless)
        self.assertEqual(self.started(DUCK_PROMISE="soon").wait(), harness.USAGE)
        self.assertEqual(self.started(DUCK_CLUSTER="other").wait(), harness.CONFIGURATION)
        self.assertEqual(useless, {harness.USAGE, harness.CONFIGURATION})
        # During boot, the listen address might not be configured yet.
        late = self.started(DUCK_LISTEN="192.0.2.1", DUCK_INSECURE="yes")
        self.assertNotIn(late.wait(), {0} | useless)

    def assert_fine(self, *words):
        """Asserts that systemd-analyze finds no problem with the unit."""
        if shutil.which("systemd-analyze") is None:
            self.skipTest("no systemd here")
        program = self.unit.says("ExecStart").split()[0]
        copy = pathlib.Path(self.folder, UNIT.name)
        copy.write_text(UNIT.read_text().replace(program, harness.PROGRAM))
        done = subprocess.run(["systemd-analyze", *words, copy], text=True, capture_output=True,
                              timeout=harness.LIMIT, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def test_passes_systemd_analyze_verify(self):
        self.assert_fine("verify", "--man=no")

    def test_has_a_low_security_exposure_score(self):
        """A completely unrestricted unit scores 100."""
        self.assert_fine("security", "--no-pager", "--offline=true", "--threshold=15")


if __name__ == "__main__":
    UNIT = pathlib.Path(harness.path_argument(2))
    harness.main()
