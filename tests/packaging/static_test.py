"""Runs the static binary in an otherwise empty root, as if on the oldest supported kernel.

docs/install.md names that kernel version.

usage: static_test.py PROGRAM; needs root
"""

import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import threading

from tests.support import harness, namespaces


def answer_names(server):
    """Runs a DNS server that resolves every name to 127.0.0.1 (RFC 1035 4.1)."""
    while True:
        query, sender = server.recvfrom(512)
        question = query[12:query.index(b"\0", 12) + 5]
        is_for_ipv4 = question[-4:-2] == b"\0\1"
        answer = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4\x7f\0\0\1" if is_for_ipv4 else b""
        counts = bytes([0, 1, 0, is_for_ipv4, 0, 0, 0, 0])
        server.sendto(query[:2] + b"\x81\x80" + counts + question + answer, sender)


class Bare(harness.Node):
    """A node in a chroot that contains only the binary."""

    def __init__(self, folder, port):
        super().__init__(folder, port)
        self.root = pathlib.Path(folder, f"root-{port}")
        self.root.mkdir()
        shutil.copy(harness.PROGRAM, self.root / "duckduckgoose")
        self.wrapper = (sys.executable, str(pathlib.Path(__file__).with_name("old_kernel.py")),
                        "--root", str(self.root), "5.9", "ENOSYS")

    def start(self, *words, **variables):
        variables = {"DUCK_PORT": self.port, "DUCK_DATA": "/data",
                     "DUCK_PROMISE": harness.LONG} | variables
        return self.start_as(["/duckduckgoose", *words], **variables)

    def call(self, *words):
        return subprocess.run([*self.wrapper, "/duckduckgoose", *words], env=harness.environment(),
                              timeout=harness.LIMIT, check=False).returncode


class Static(harness.ClusterTest):
    def node(self, kind=Bare, port=None):
        return super().node(kind, port)

    def test_elects_a_goose_and_fails_over_when_it_is_killed(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        os.kill(goose.pid(), signal.SIGKILL)
        self.until_one_goose([it for it in nodes if it is not goose])

    def test_resolves_host_names_via_dns_and_etc_hosts_regardless_of_nsswitch(self):
        node = self.first(DUCK_ALLOWED_HOSTS="n1.example")
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(("127.0.0.1", 53))  # libc's default name server if there is no resolv.conf.
        threading.Thread(target=answer_names, args=(server,), daemon=True).start()
        status = "status", "--node", f"n1.example:{node.port}"
        self.assertEqual(node.call(*status), 0)

        etc = node.root / "etc"
        etc.mkdir()
        (etc / "nsswitch.conf").write_text("hosts: elsewhere\n")
        self.assertEqual(node.call(*status), 0)
        (etc / "hosts").write_text("127.0.0.9 n1.example\n")
        self.assertEqual(node.call(*status), harness.NOBODY)

    def test_failed_lookup_mentions_that_nsswitch_is_ignored(self):
        node = self.node()
        (node.root / "etc").mkdir()
        (node.root / "etc/resolv.conf").write_text("nameserver 127.0.0.2\n")  # No server.
        node.start("status", "--node", "pi1.local:4001")
        self.assertEqual(node.wait(), harness.NOBODY)
        self.assert_says(node, "the static binary ignores nsswitch.conf")


if __name__ == "__main__":
    namespaces.enter()
    harness.main()
