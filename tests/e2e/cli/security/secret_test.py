"""The cluster's shared secret: generating it, using it, and rotating it without downtime."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import urllib.request

from tests.support import harness
from tests.support.secret_fixture import UNAUTHORISED, SecretTest, trusting


class Command(SecretTest):
    def test_generates_a_secret_that_only_its_owner_can_read(self):
        self.assertEqual(self.secret.stat().st_mode & 0o777, 0o600)
        self.assertRegex(self.secret.read_text(), r"\Aduckduckgoose_[a-z2-7]{56}\n\Z")

    def test_never_overwrites_a_file(self):
        before = self.secret.read_text()
        self.assert_refused(harness.call("secret", self.secret), harness.DISK, "already exists")
        self.assertEqual(self.secret.read_text(), before)

    def test_requires_either_a_file_or_a_valid_role(self):
        for words in ((), ("--for", "operator", self.secret), ("--for", "nobody")):
            self.assert_refused(harness.call("secret", *words), harness.USAGE, "operator")

    def test_prints_a_certificate_its_key_and_the_ca_certificate(self):
        env = harness.environment(CREDENTIALS_DIRECTORY=self.folder)
        for role in ("node", "operator"):
            code, out, err = harness.call("secret", "--for", role, env=env)
            self.assertEqual(code, 0, err)
            self.assertEqual(re.findall("BEGIN (.*)-----", out),
                             ["CERTIFICATE", "PRIVATE KEY", "CERTIFICATE"])

    def test_fails_if_the_certificate_cannot_be_written(self):
        with open("/dev/full", "wb") as full:
            done = subprocess.run(
                [harness.PROGRAM, "secret", "--for", "operator", "--secret-file", self.secret],
                stdout=full, stderr=subprocess.PIPE, timeout=harness.LIMIT, check=False)
        self.assertEqual(done.returncode, harness.DISK)
        self.assertIn(b"cannot write to standard output", done.stderr)

    def test_warns_when_others_can_read_the_key_that_it_prints(self):
        for umask, warns in ((0o022, True), (0o077, False)):
            with open(os.open(pathlib.Path(self.folder, f"{umask}.pem"), os.O_WRONLY | os.O_CREAT,
                              0o666 & ~umask), "wb") as output:
                done = subprocess.run(
                    [harness.PROGRAM, "secret", "--for", "operator", "--secret-file", self.secret],
                    stdout=output, stderr=subprocess.PIPE, timeout=harness.LIMIT, check=True)
            self.assertEqual(b"chmod go-r" in done.stderr, warns)


class Node(SecretTest):
    def test_does_not_start_with_an_unusable_secret_file(self):
        self.secret.chmod(0o622)
        node = self.node().start(DUCK_SECRET_FILE=self.secret)
        self.assert_ends(node, harness.CONFIGURATION, f"chmod go-w {self.secret}")
        self.secret.chmod(0o600)
        for text, why in (("duckduckgoose_abc\n", "line 1 is truncated"),
                          ("", "does not contain a secret")):
            self.secret.write_text(text)
            node.start(DUCK_SECRET_FILE=self.secret)
            self.assert_ends(node, harness.CONFIGURATION, self.secret, why)

    def test_says_whether_a_secret_that_systemd_did_not_pass_on_exists(self):
        installed = pathlib.Path(self.folder, "installed")
        self.secret.write_text(f"missing {installed}")  # SetCredential= in the node's unit
        node = self.node().start(CREDENTIALS_DIRECTORY=self.folder)
        self.assert_ends(node, harness.CONFIGURATION, f"{installed}: No such file")
        installed.touch()
        node.start(CREDENTIALS_DIRECTORY=self.folder)
        self.assert_ends(node, harness.CONFIGURATION, "it exists, but systemd did not pass it on",
                         "LoadCredential=")

    def test_does_not_log_a_secret_given_in_place_of_its_path(self):
        secret = self.secret.read_text().strip()
        for text in (secret, f'"{secret}"', f"{secret}\r", f" {secret} "):
            with self.subTest(text=text):
                node = self.node().start(DUCK_SECRET_FILE=text)
                self.assert_ends(node, harness.CONFIGURATION, "the secret itself", "path")
                self.assertNotIn(secret[20:], node.words())

    def test_cannot_join_without_the_clusters_secret(self):
        first, *_ = nodes = self.cluster(3, DUCK_SECRET_FILE=self.secret)
        status = self.until_one_goose(nodes).status()
        self.assertTrue(status["secure"])
        self.assertEqual([it["key"] for it in status["members"]], ["current"] * 3)
        stranger = self.joined(first)
        other = self.joined(first, DUCK_SECRET_FILE=self.new_secret("other"))
        self.assert_says(stranger, "have the same shared secret")
        self.assert_says(other, "another secret")
        self.assert_says(other, "need the same secret")
        self.assertNotIn("need the same secret", stranger.words())
        self.assertEqual(len(first.status()["members"]), 3)

    def test_proof_of_death_works_with_a_secret(self):
        goose, *ducks = self.cluster(3, DUCK_SECRET_FILE=self.secret)
        os.kill(goose.pid(), signal.SIGKILL)
        heir = self.until_one_goose(ducks)
        self.assertEqual(heir.status()["cause_code"], "proof_of_death")

    def test_requires_tls_1_3_and_issues_no_session_tickets(self):
        """Without a ticket, a client cannot send early data, which an attacker could replay."""
        node = self.first(DUCK_SECRET_FILE=self.secret)
        certificate = self.certificate("operator")
        caller = self.caller(node.port, certificate)
        self.assertEqual(caller.ask("GET", "/ping")[0], 200)
        self.assertEqual(caller.connection.sock.version(), "TLSv1.3")
        self.assertFalse(caller.connection.sock.session.has_ticket)
        older = trusting(certificate)
        older.maximum_version = ssl.TLSVersion.TLSv1_2
        with socket.create_connection(("localhost", node.port),
                                      timeout=harness.LIMIT) as connection, \
                self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION"):
            older.wrap_socket(connection, server_hostname="localhost")

    def test_redirects_a_tls_client_to_the_goose_over_tls(self):
        first = self.first(DUCK_SECRET_FILE=self.secret)
        duck = self.joined(first, DUCK_SECRET_FILE=self.secret)
        self.until_one_goose([first, duck])
        with urllib.request.urlopen(f"https://{duck.address}/goose?redirect", timeout=harness.LIMIT,
                                    context=trusting(self.certificate("operator"))) as answer:
            self.assertEqual(answer.url, f"https://{first.address}/goose")

    def test_accepts_changes_from_the_cli_only_with_the_secret(self):
        first = self.first(DUCK_SECRET_FILE=self.secret)
        second = self.joined(first, DUCK_SECRET_FILE=self.secret)
        harness.until("the cluster has two members", lambda: len(first.status()["members"]) == 2)
        self.assert_refused(first.command("set", "promise", "5s"), UNAUTHORISED,
                            "requires the cluster's shared secret")
        for words in (("set", "promise", "5s"), ("remove", second.address)):
            code, out, err = first.command(*words, "--secret-file", self.secret)
            self.assertEqual(code, 0, out + err)

    def test_accepts_changes_from_curl_with_an_operator_certificate(self):
        node = self.first(DUCK_SECRET_FILE=self.secret)
        pem = self.certificate("operator")
        done = subprocess.run(["curl", "-sS", "--fail-with-body", "--cert", pem, "--cacert", pem,
                               "--json", '{"promise_ms":5000}',
                               f"https://localhost:{node.port}/settings"],
                              text=True, capture_output=True, timeout=harness.LIMIT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertTrue(json.loads(done.stdout)["in_force"])


class Rotation(SecretTest):
    def until_keys(self, nodes, *expected):
        harness.until(f"each queried node's members use the keys {set(expected)}", lambda: all(
               {it.get("key") for it in node.status()["members"]} == {*expected} for node in nodes))

    def test_replaces_the_secret_without_a_failover(self):
        early = pathlib.Path(shutil.copy(self.secret, f"{self.folder}/early"))
        first = self.first(DUCK_SECRET_FILE=early)
        nodes = [first, *(self.joined(first, DUCK_SECRET_FILE=self.secret) for _ in range(2))]
        self.until_voters(nodes, 3)
        token = self.until_one_goose(nodes).status()["token"]
        old, new = self.secret.read_text(), self.new_secret("new").read_text()
        pem = self.certificate("operator")
        caller = self.caller(nodes[0].port, pem)
        change = ("POST", "/settings", {"promise_ms": 5000})
        self.assertEqual(caller.ask(*change)[0], 200)

        for file in early, self.secret:
            file.write_text(old + new)
        for node in nodes:
            self.assert_says(node, "and trusting 1 more")
        early.write_text(new + old)  # Switch one node first, so the "old" state can be observed.
        self.until_keys([first], "current", "old")
        self.secret.write_text(new + old)
        self.until_keys(nodes, "current")
        self.assertEqual(caller.ask(*change)[0], 200)

        for file in early, self.secret:
            file.write_text(new)
        harness.until("the old secret's certificate is rejected on an existing connection",
                      lambda: caller.ask(*change)[0] == 403)
        with self.assertRaises(OSError):
            self.caller(nodes[0].port, pem).ask(*change)
        self.until_voters(nodes, 3)
        self.until_keys(nodes, "current")
        self.assertEqual(self.until_one_goose(nodes).status()["token"], token)

    def test_disconnects_a_node_that_uses_a_removed_secret(self):
        old = self.new_secret("old")
        self.secret.write_text(old.read_text())
        first = self.first(DUCK_SECRET_FILE=self.secret)
        left_behind = self.joined(first, DUCK_SECRET_FILE=old)
        self.until_one_goose([first, left_behind])
        self.secret.write_text(self.new_secret("new").read_text())
        harness.until("the node with the new secret lists only one member",
                      lambda: len(first.status()["members"]) == 1)
        harness.until("the disconnected node reports a secret mismatch",
                      lambda: "another secret" in left_behind.status()["cause"])
        codes = [it.get("trouble_code") for it in left_behind.status()["members"]]
        self.assertCountEqual(codes, [None, "other_secret"])

    def test_failover_cause_mentions_a_secret_that_was_removed_too_early(self):
        """Two of the three voters drop the old secret while the goose is still using it."""
        old, new = self.secret.read_text(), self.new_secret("new").read_text()
        files = [pathlib.Path(self.folder, name) for name in "abc"]
        for file in files:
            file.write_text(old + new)
            file.chmod(0o600)
        goose = self.first(DUCK_SECRET_FILE=files[0])
        others = [self.joined(goose, DUCK_SECRET_FILE=file) for file in files[1:]]
        self.until_voters([goose, *others], 3)
        for file in files[1:]:
            file.write_text(new)
        heir = self.until_one_goose(others)
        self.assertRegex(heir.status()["cause"], f"goose, {goose.address}, did not respond for "
                                                 f".*: {heir.address} rejected {goose.address} "
                                                 r"\(the connection was authenticated with a "
                                                 "shared secret that is no longer trusted")
        for node in others:
            harness.until(
                f"{node.address} logs that it rejects the old goose's removed secret",
                lambda log=node.words: re.search(f"rejecting connections from .*{goose.address}.*: "
                                                 "their secret has been removed", log()))

    def test_node_stays_secure_if_the_secret_file_is_truncated_or_deleted(self):
        node = self.first(DUCK_SECRET_FILE=self.secret)
        text = self.secret.read_text()
        for broken, why in (("", "does not contain a secret"), (text[:40], "is truncated")):
            self.secret.write_text(broken)
            self.assert_says(node, why)
            self.assertEqual(node.command("handover")[0], UNAUTHORISED)
        self.secret.unlink()
        self.assert_says(node, "No such file")
        self.assertEqual(node.command("handover")[0], UNAUTHORISED)
        self.assertTrue(node.status()["secure"])

    def test_adds_a_secret_to_an_insecure_cluster_one_node_at_a_time(self):
        nodes = self.cluster(3, DUCK_INSECURE="yes")
        for variables in ({"DUCK_INSECURE": "yes"}, {}):
            for node in nodes:
                self.assertEqual(node.stop(), 0)
                node.start(DUCK_SECRET_FILE=self.secret, **variables)
                self.until_voters(nodes, 3)
                if variables and node is nodes[0]:
                    self.until_keys([node], "current", "none")
            self.until_keys(nodes, "current")
        self.assertEqual(nodes[0].command("handover")[0], UNAUTHORISED)


class Leak(SecretTest):
    def test_secret_does_not_appear_in_logs_responses_or_the_commands_environment(self):
        seen = pathlib.Path(self.folder, "seen")
        look = f"env >{seen}; ls -l /proc/$$/fd >>{seen}; echo END >>{seen}; sleep 60"
        node = self.node().start("run", "--", "sh", "-c", look, DUCK_SECRET_FILE=self.secret,
                                 DUCK_LOG_LEVEL="debug")
        harness.until("the command has recorded its environment",
                      lambda: seen.exists() and seen.read_text().endswith("END\n"))
        caller = self.caller(node.port)
        answers = [caller.ask("GET", path)[1] for path in ("/status", "/members", "/duck")]
        environment, files = seen.read_text().split("total", 1)
        self.assertNotIn(str(self.secret), files)
        secret = self.secret.read_text()[len("duckduckgoose_"):][:20]
        for text in (environment, node.words(), *answers):
            self.assertNotIn(secret, text)


if __name__ == "__main__":
    harness.main()
