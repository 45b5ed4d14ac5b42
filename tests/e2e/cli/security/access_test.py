"""Access control on a node with a shared secret, for callers on other machines. Needs root.

The tests run in their own network namespace, which has one extra address. A connection to that
address also has it as its source, so the node treats the caller as remote.
"""

import contextlib
import http.client
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import threading

from tests.support import harness, skips
from tests.support.secret_fixture import UNAUTHORISED, SecretTest

ELSEWHERE = "192.0.2.77"
MISLED = "elsewhere.example"  # An attacker's hostname that resolves to this machine.
INSIDE = "ACCESS_TEST_INSIDE"
MACHINE_SECRET = "/etc/duckduckgoose/secret"


def enter():
    """Re-executes this script in a new network namespace, with a private copy of /etc."""
    if INSIDE in os.environ:
        return
    skips.need_namespaces()
    os.environ[INSIDE] = "yes"
    setup = (f"ip link set lo up && ip address add {ELSEWHERE}/32 dev lo && "
             "mount -t tmpfs none /mnt && cp -a /etc/. /mnt && mount --bind /mnt /etc && "
             f"echo {ELSEWHERE} {MISLED} >>/etc/hosts && "
             'exec "$0" "$@"')
    os.execvp("unshare", ["unshare", "--net", "--mount", "sh", "-c", setup, *sys.orig_argv])


class AccessTest(SecretTest):
    def reachable(self, *words, kind=harness.Node):
        """Starts a goose that other machines can reach."""
        node = self.node(kind)
        # A long election timeout lets a job finish before its hold expires, even under load.
        words = ["--promise", harness.LONG, "--listen", "0.0.0.0",
                 "--advertise", f"{ELSEWHERE}:{node.port}", *words]
        code, _, err = harness.call("init", "--data", node.data, "--port", node.port, *words)
        self.assertEqual(code, 0, err)
        node.start(*words)
        harness.until("the node is the goose", node.is_goose)
        return node


class Table(AccessTest):
    """The permissions table in docs/security.md. 200 and 101 mean allowed, and 403 denied."""

    READ = ("GET", "/members")
    CHANGE = ("POST", "/settings", {"promise_ms": 5000})
    LEAVE = ("POST", "/leave", {})

    def setUp(self):
        super().setUp()
        self.goose = self.reachable("--secret-file", self.secret)

    def row(self, role, host):
        """Returns the HTTP statuses for reading, holding, confirming, changing and peering."""
        pem = self.certificate(role) if role else None
        node = f"node={ELSEWHERE}:{self.goose.port}"
        asked = [self.READ, ("GET", f"/status?hold=10&{node}"),
                 ("GET", f"/status?confirm=quorum&{node}"), self.CHANGE]
        caller = self.caller(self.goose.port, pem, host)
        return [caller.ask(*it)[0] for it in asked] + [caller.link()]

    def test_caller_without_a_certificate_can_only_read_unless_it_is_local(self):
        self.assertEqual(self.row(None, ELSEWHERE), [200, 403, 403, 403, 403])
        self.assertEqual(self.row(None, "127.0.0.1"), [200, 200, 200, 403, 403])
        for path in ("/status", "/metrics"):
            self.assertEqual(self.caller(self.goose.port, host=ELSEWHERE).ask("GET", path)[0], 200)

    def test_connection_from_another_machine_to_loopback_is_dropped(self):
        """The kernel routes remote connections to loopback if route_localnet is set."""
        asker = http.client.HTTPConnection("127.0.0.1", self.goose.port, timeout=harness.LIMIT,
                                           source_address=(ELSEWHERE, 0))
        self.addCleanup(asker.close)
        with self.assertRaises(ConnectionError):
            asker.request("GET", "/status")
            asker.getresponse()

    def test_operator_can_do_everything_except_connect_as_a_peer(self):
        for host in (ELSEWHERE, "127.0.0.1"):
            self.assertEqual(self.row("operator", host), [200, 200, 200, 200, 403])

    def test_node_certificate_grants_full_access(self):
        for host in (ELSEWHERE, "127.0.0.1"):
            self.assertEqual(self.row("node", host), [200, 200, 200, 200, 101])

    def test_only_a_local_operator_can_make_the_node_leave(self):
        pem = self.certificate("operator")
        for host, certificate in ((ELSEWHERE, None), ("127.0.0.1", None), (ELSEWHERE, pem)):
            caller = self.caller(self.goose.port, certificate, host)
            self.assertEqual(caller.ask(*self.LEAVE)[0], 403)
        caller = self.caller(self.goose.port, pem)
        self.assertEqual(caller.ask(*self.LEAVE)[0], 409,
                         "expected status 409, because the last node cannot leave")


class Poor(harness.Node):
    """A node whose file descriptor limit leaves room for only 44 clients."""
    wrapper = ("prlimit", "--nofile=300")


class Crowd(AccessTest):
    def test_flood_of_connections_does_not_evict_a_voter(self):
        goose = self.reachable("--secret-file", self.secret, kind=Poor)
        voter = self.caller(goose.port, host=ELSEWHERE)  # Connects from the voter's address.
        self.assertEqual(voter.ask("GET", "/ping")[0], 200)
        strangers = [socket.create_connection(("127.0.0.1", goose.port), timeout=harness.LIMIT)
                     for _ in range(50)]
        for stranger in strangers:
            self.addCleanup(stranger.close)
        self.assertEqual(strangers[0].recv(1), b"",
                         "expected the node to close the oldest connection")
        self.assertEqual(voter.ask("GET", "/ping")[0], 200)


class File(AccessTest):
    def machine_secret(self):
        self.addCleanup(os.unlink, MACHINE_SECRET)
        return self.new_secret(MACHINE_SECRET)

    def test_default_secret_is_used_only_if_other_machines_can_connect(self):
        self.machine_secret()
        self.assertTrue(self.reachable().status()["secure"])
        self.assertFalse(self.first().status()["secure"],
                         "expected a node that listens on loopback to ignore the default secret")

    def test_default_secret_that_the_node_does_not_use_does_not_block_the_only_command(self):
        self.machine_secret()
        here = ["--node", self.first(DUCK_PROMISE=harness.LONG).address]
        self.assertEqual(harness.call("only", *here, "--", "echo", "ran"), (0, "ran\n", ""))

    def test_default_secret_makes_the_only_command_need_tls_if_another_user_owns_the_port(self):
        self.machine_secret()
        node = self.node()
        node.wrapper = ["setpriv", "--reuid=65534", "--clear-groups"]
        os.chmod(self.folder, 0o777)
        node.start()
        harness.until("the node is the goose", node.is_goose)
        self.assert_refused(harness.call("only", "--node", node.address, "--", "echo", "ran"),
                            harness.PROTOCOL, "without TLS, use --insecure")

    def test_secret_is_taken_from_the_option_then_credentials_then_the_default_path(self):
        places = [self.new_secret("named"), self.new_secret("credentials/secret"),
                  self.machine_secret()]
        env = harness.environment(CREDENTIALS_DIRECTORY=places[1].parent)
        for place in places:
            words = ["--secret-file", place] if place == places[0] else []
            found = harness.call("secret", "--for", "node", *words, env=env)[1]
            named = harness.call("secret", "--for", "node", "--secret-file", place)[1]
            self.assertEqual(self.authority(found), self.authority(named),
                             f"expected `secret --for node` to use the secret in {place}")
            if place == places[1]:
                place.unlink()

    @staticmethod
    def authority(pem):
        """Returns the subject of the CA certificate, which is derived from the secret."""
        last = pem[pem.rindex("-----BEGIN"):]
        return subprocess.run(["openssl", "x509", "-noout", "-subject"], input=last, text=True,
                              capture_output=True, timeout=harness.LIMIT, check=True).stdout


class Commands(AccessTest):
    def test_use_tls_for_a_remote_node_when_given_a_secret(self):
        secure, lab = self.reachable("--secret-file", self.secret), self.reachable("--insecure")
        with_secret = ["--secret-file", self.secret, "--node"]
        at_lab = [*with_secret, f"{ELSEWHERE}:{lab.port}"]
        for words in (["status"], ["set", "promise", "5s"]):
            code, out, err = harness.call(*words, *with_secret, f"{ELSEWHERE}:{secure.port}")
            self.assertEqual(code, 0, out + err)
            self.assert_refused(harness.call(*words, *at_lab), harness.PROTOCOL,
                                "has no shared secret", "--insecure")
            self.assertEqual(harness.call(*words, *at_lab, "--insecure")[0], 0)


class Port(AccessTest):
    """The node's systemd unit might use a port other than 4001, set in its configuration file."""

    def settings(self, name, text):
        path = pathlib.Path("/etc/default", name)
        path.write_text(text, encoding="ascii")
        self.addCleanup(path.unlink)

    def test_port_in_the_configuration_file_is_used_if_no_node_is_specified(self):
        node = self.first()
        self.settings("duckduckgoose", f'#DUCK_PORT=1\nDUCK_PORT="{node.port}"\nDUCK_HOST=a\n')
        name = f"job-{node.port}"
        self.addCleanup(shutil.rmtree, f"/run/duckduckgoose-names/{name}", ignore_errors=True)
        for words in ("status", "status --all", "wait", "members", "history", "only -- true",
                      f"run --name {name} --once -- true"):
            with self.subTest(words=words):
                code, out, err = harness.call(*words.split())
                self.assertEqual(code, 0, out + err)
                self.assertNotIn("sets DUCK_PORT", err)
        for words in ("set promise 5s", "spread", "uncordon"):
            code, out, err = harness.call(*words.split())
            self.assertEqual((code, err), (0, f"duckduckgoose: using {node.address} because "
                                              "/etc/default/duckduckgoose sets "
                                              f"DUCK_PORT={node.port}\n"), out)
        usual = self.node(port=4001).start()
        harness.until("the node on port 4001 is the goose", usual.is_goose)
        self.assertIn("localhost:4001", harness.call("status")[1])
        self.assertEqual(harness.call("only", "--", "printenv", "DUCK_TOKEN")[1].strip(),
                         str(node.status()["token"]), "expected `only` to use the configured port")
        node.kill()
        # Each cluster has its own goose, so a job that accepted either would run twice.
        self.assert_refused(harness.call("only", "--", "true"), harness.NOBODY, node.address)
        usual.kill()
        self.assert_refused(harness.call("status"), harness.NOBODY, node.address)

    def test_error_suggests_the_port_of_another_local_node(self):
        self.settings("report", "DUCK_PORT=4002\n")
        for words in (["only", "--", "true"], ["handover"]):
            self.assert_refused(harness.call(*words), harness.NOBODY, "localhost:4001 refused",
                                "another node on this machine", "--node localhost:4002")
        self.assertNotIn("4002", harness.call("status", "--node", "localhost:4001")[2])

    def test_unreadable_configuration_file_is_mentioned_in_the_error(self):
        self.settings("duckduckgoose", "DUCK_PORT=4002\n")
        os.chmod("/etc/default/duckduckgoose", 0o600)
        stranger = ["setpriv", "--reuid=65534", "--clear-groups", harness.PROGRAM, "status"]
        done = subprocess.run(stranger, env=harness.environment(), capture_output=True, text=True,
                              check=False, timeout=harness.LIMIT)
        self.assertIn("might set a different DUCK_PORT, but you do not have permission to read it",
                      done.stderr)


class ManInTheMiddle:
    """Forwards each connection to the next of the given ports, and keeps using the last one. Nodes
    can connect at any moment, so their connections always go to the last port.
    """

    def __init__(self, test, *ports):
        self.test, self.to = test, list(ports)
        self.listener = socket.create_server((ELSEWHERE, 0))
        test.addCleanup(self.listener.close)
        self.address = "%s:%d" % self.listener.getsockname()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                caller, (_, its_port) = self.listener.accept()
                is_first = len(self.to) > 1 and self.is_of_a_command(its_port)
                port = self.to.pop(0) if is_first else self.to[-1]
                node = socket.create_connection((ELSEWHERE, port))
                for pair in ((caller, node), (node, caller)):
                    self.test.addCleanup(pair[0].close)
                    threading.Thread(target=self.pass_on, args=pair, daemon=True).start()

    @staticmethod
    def is_of_a_command(port):
        owner = subprocess.run(["ss", "-Htnp", f"sport = :{port}"], capture_output=True, text=True,
                               check=True).stdout
        return '"duckduckgoose"' in owner  # A node's process is named ddg-node.

    @staticmethod
    def pass_on(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class Misled(AccessTest):
    def setUp(self):
        super().setUp()
        self.goose = self.reachable("--secret-file", self.secret)
        # Two attacks: a proxy in front of the goose, and a spoofed DNS name.
        self.traps = [ManInTheMiddle(self, self.goose.port).address, f"{MISLED}:{self.goose.port}"]

    def test_commands_reject_a_response_from_a_spoofed_address(self):
        for trap in self.traps:
            there = ["--node", trap, "--secret-file", self.secret]
            self.assertEqual(harness.call("status", "--quiet", *there),
                             (harness.CONFIGURATION, "", ""))
            for words in ["members"], ["set", "promise", "5s"]:
                self.assert_refused(harness.call(*words, *there), harness.CONFIGURATION, trap)
        self.assertNotEqual(self.goose.status()["promise_ms"], 5000)

    def test_leave_cannot_be_tricked_into_removing_another_node(self):
        """The proxy sends the first request, for the node's ID, to the goose, and all later
        requests to the duck.
        """
        duck = self.node()
        trap = ManInTheMiddle(self, duck.port)
        duck.start("--listen", "0.0.0.0", "--advertise", trap.address, "--secret-file", self.secret,
                   DUCK_JOIN=f"{ELSEWHERE}:{self.goose.port}")
        harness.until("the new duck sees a goose", lambda: (duck.status() or {}).get("goose"))
        trap.to = [self.goose.port, duck.port]
        leave = ["leave", "--node", trap.address, "--secret-file", self.secret]
        self.assert_refused(harness.call(*leave), harness.CONFIGURATION, trap.address)
        self.assertEqual(len(self.goose.status()["members"]), 2)

    def test_only_does_not_run_its_command_through_a_spoofed_address(self):
        job = ["--secret-file", self.secret, "--", "echo", "ran"]
        for trap in self.traps:
            self.assert_refused(harness.call("only", "--node", trap, *job), harness.CONFIGURATION,
                                trap)
        to_goose = ["--node", f"{ELSEWHERE}:{self.goose.port}"]
        self.assertEqual(harness.call("only", *to_goose, *job), (0, "ran\n", ""))

    def test_only_uses_tls_even_for_the_local_node_when_given_a_secret(self):
        """While the node is down, any process can listen on its port."""
        job = ["--secret-file", self.secret, "--", "echo", "ran"]
        own = ["--node", f"localhost:{self.goose.port}"]
        self.assertEqual(harness.call("only", *own, *job), (0, "ran\n", ""))
        self.assert_refused(harness.call("only", "--node", self.first().address, *job),
                            harness.PROTOCOL, "without TLS, use --insecure")

    def test_only_does_not_trust_an_insecure_remote_node(self):
        to_lab = ["--node", f"{ELSEWHERE}:{self.reachable('--insecure').port}"]
        job = ["--", "echo", "ran"]
        self.assert_refused(harness.call("only", *to_lab, *job), UNAUTHORISED,
                            "cannot verify responses", "without the shared secret")
        self.assertEqual(harness.call("only", *to_lab, "--insecure", *job), (0, "ran\n", ""))

    def test_hold_request_with_a_missing_or_wrong_node_address_is_refused(self):
        caller = self.caller(self.goose.port, self.certificate("operator"), ELSEWHERE)
        for path in ("/status?hold=10", "/status?confirm=quorum"):
            self.assertEqual(caller.ask("GET", path)[0], 400)
            for trap in self.traps:
                self.assertEqual(caller.ask("GET", f"{path}&node={trap}")[0], 421)

    def test_hold_request_can_address_the_node_by_its_hostname(self):
        """The machine's hostname is also a valid Host header: an outsider cannot rebind it."""
        caller = self.caller(self.goose.port, self.certificate("operator"), ELSEWHERE)
        name = f"{socket.gethostname()}:{self.goose.port}"
        self.assertEqual(caller.ask("GET", f"/status?hold=10&node={name}",
                                    headers={"Host": name})[0], 200)


if __name__ == "__main__":
    enter()
    harness.main()
