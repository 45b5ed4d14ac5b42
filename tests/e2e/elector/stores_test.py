"""Tests the scripts in examples/electors/ against real servers. Each script must replace a record
only if it is unchanged (compare-and-swap), whatever text it contains.

usage: stores_test.py; needs root and the servers: the Debian packages etcd-server, etcd-client and
postgresql, and for S3 the `weed` binary of SeaweedFS, for example from conda-forge. A test is
skipped if its server is missing.
"""

import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest

from tests.support import ROOT, harness, postgres, skips
from tests.support.fake_store import held_record

SCRIPTS = ROOT / "examples" / "electors"
ODD = ["hello", "", " a 'b' \"c\" \\ \\n $(x) `y` %s ;-- ", "two\nlines", "end\n\n", "grün"]
ROUNDS = 20


def needs(*programs):
    """Skips the tests of a class if one of these programs is missing."""
    missing = [it for it in programs if shutil.which(it) is None]
    return unittest.skipIf(missing, f"there is no {' and no '.join(missing)}")


class Store:
    """The tests that every store must pass."""

    script = ""

    def call(self, *words, **variables):
        """Runs the script, and kills it after DUCK_TIMEOUT_MS as duckduckgoose would."""
        env = os.environ | self.environment | {"DUCK_NAME": "mail", "DUCK_TIMEOUT_MS": "40000"}
        env |= variables
        limit = str(int(env["DUCK_TIMEOUT_MS"]) / 1000)
        return subprocess.run(["timeout", "--signal=KILL", limit, SCRIPTS / self.script, *words],
                              capture_output=True, text=True, env=env, stdin=subprocess.DEVNULL,
                              timeout=harness.LIMIT, check=False)

    def assert_fails(self, done, reason):
        self.assertGreater(done.returncode, 0, done)
        self.assertIn(reason, done.stderr)

    def read(self):
        """Returns the record without its final newline, or None if there is no record."""
        done = self.call("read")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        if not done.stdout:
            return None
        self.assertEqual(done.stdout[-1], "\n")
        return done.stdout[:-1]

    def test_creates_a_record_only_if_none_exists(self):
        self.assertIsNone(self.read())
        self.call("swap", held_record("a", 1), held_record("a", 2))
        self.assertIsNone(self.read())
        self.call("swap", "", held_record("a", 1))
        self.assertEqual(self.read(), held_record("a", 1))
        self.call("swap", "", held_record("b", 2))
        self.assertEqual(self.read(), held_record("a", 1))

    def test_swap_requires_an_exact_match_even_with_special_characters(self):
        for number, odd in enumerate(ODD):
            with self.subTest(odd):
                self.write(odd)
                self.assertEqual(self.read(), odd)
                self.call("swap", odd + "x", held_record("b", number))
                self.assertEqual(self.read(), odd)
                self.call("swap", odd, held_record("a", number))
                self.assertEqual(self.read(), held_record("a", number))

    def test_only_one_of_two_concurrent_swaps_succeeds(self):
        old = ""
        for number in range(ROUNDS):
            new = [held_record(holder, number) for holder in "ab"]
            threads = [threading.Thread(target=self.call, args=("swap", old, it)) for it in new]
            for it in threads:
                it.start()
            for it in threads:
                it.join()
            now = self.read()
            self.assertIn(now, new)
            self.call("swap", old, held_record("late", number))
            self.assertEqual(self.read(), now)
            old = now

    def test_read_fails_without_output_if_the_server_is_down(self):
        self.stop()
        done = self.call("read", DUCK_TIMEOUT_MS="6000")
        self.assert_fails(done, "connect")
        self.assertEqual(done.stdout, "")


class Server(harness.ClusterTest):
    """Runs a server process, and kills it when the test finishes."""

    def start(self, *words, **more):
        self.server = subprocess.Popen(words, cwd=self.folder, stdin=subprocess.DEVNULL,
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **more)
        self.addCleanup(self.stop)

    def stop(self):
        self.server.kill()
        self.server.wait()


@needs("etcd", "etcdctl")
class Etcd(Store, Server):
    script = "etcd.sh"

    def setUp(self):
        super().setUp()
        client, peer = (f"http://127.0.0.1:{harness.free_port()}" for _ in range(2))
        self.environment = {"ETCDCTL_ENDPOINTS": client, "ETCDCTL_API": "3"}
        self.start("etcd", f"--data-dir={self.folder}/etcd", f"--listen-client-urls={client}",
                   f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}",
                   f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        harness.until("`etcd.sh read` succeeds", lambda: self.call("read").returncode == 0)

    def write(self, text):
        subprocess.run(["etcdctl", "put", "--", "/duckduckgoose/mail", text], check=True,
                       env=os.environ | self.environment, stdout=subprocess.DEVNULL)

    def test_read_waits_longer_than_the_default_etcdctl_timeout(self):
        """By default, etcdctl times out after 5 s, even if --lease is long."""
        self.write("x")
        self.server.send_signal(signal.SIGSTOP)
        threading.Timer(6, self.server.send_signal, [signal.SIGCONT]).start()
        self.assertEqual(self.read(), "x")

    def test_works_despite_the_users_own_etcdctl_variables(self):
        self.environment |= {"ETCDCTL_COMMAND_TIMEOUT": "5s", "ETCDCTL_DIAL_TIMEOUT": "3s",
                             "ETCDCTL_WRITE_OUT": "table", "ETCDCTL_API": "2"}
        self.call("swap", "", held_record("a", 1))
        self.assertEqual(self.read(), held_record("a", 1))

    def test_watch_prints_a_line_when_the_record_changes(self):
        watch = subprocess.Popen([SCRIPTS / self.script, "watch"], stdout=subprocess.PIPE,
                                 env=os.environ | self.environment | {"DUCK_NAME": "mail"})
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        lines = []
        reader = threading.Thread(target=lambda: lines.append(watch.stdout.readline()))
        reader.start()

        def writes():
            self.write("x")
            return lines
        harness.until("`etcd.sh watch` prints a line after a write", writes)
        reader.join()


@needs("psql", "setpriv")
class Postgresql(Store, postgres.ServerTest):
    script = "postgresql.sh"
    settings = "listen_addresses='127.0.0.1'"

    def setUp(self):
        super().setUp()
        self.environment |= {"PGUSER": "postgres"}
        self.port = str(harness.free_port())
        self.environment |= {"PGPORT": self.port}
        self.start_as_user("postgres")
        harness.until("PostgreSQL is ready", lambda: self.run_as_user("pg_isready").returncode == 0)
        lines = (SCRIPTS / self.script).read_text(encoding="utf-8").splitlines()
        table, = (line.split("'")[1] for line in lines if "CREATE TABLE" in line)
        self.sql(table)

    def sql(self, commands, **variables):
        words = [f"--set={name}={value}" for name, value in variables.items()]
        return subprocess.run(
            ["psql", "-XqAt", "--set=ON_ERROR_STOP=1", *words], input=commands, text=True,
            stdout=subprocess.PIPE, check=True, env=os.environ | self.environment).stdout.strip()

    def write(self, text):
        self.sql("DELETE FROM duckduckgoose; INSERT INTO duckduckgoose VALUES ('mail', :'text')",
                 text=text)

    def stop(self):
        self.run_as_user("pg_ctl stop -m immediate")

    def sessions(self, condition="true"):
        return int(self.sql("SELECT count(*) FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
                            f"AND backend_type = 'client backend' AND {condition}"))

    def start_standby(self):
        """Starts the standby server and returns its port."""
        port = str(harness.free_port())
        self.start_as_user("postgres", "-D", "standby", "-p", port)
        harness.until("the standby accepts connections",
                      lambda: self.run_as_user("pg_isready", PGPORT=port).returncode == 0)
        return port

    def copy_for_standby(self):
        done = self.run_as_user("pg_basebackup -D standby -R --checkpoint=fast --no-sync")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_leaves_only_one_write_waiting_while_the_standby_is_down(self):
        """Unless the script overrides the server settings below, PostgreSQL acknowledges the write
        before it is replicated, or cancels it.
        """
        self.write(held_record("a", 1))
        self.copy_for_standby()
        for setting in ("synchronous_standby_names = '*'", "synchronous_commit = local",
                        "statement_timeout = '2s'", "client_connection_check_interval = 100"):
            self.sql(f"ALTER SYSTEM SET {setting}")
        self.sql("SELECT pg_reload_conf()")
        harness.until("PostgreSQL has reloaded its settings",
                      lambda: self.sql("SHOW synchronous_commit") == "local")
        time.sleep(1)  # Synchronous replication starts once the checkpointer has reloaded too.
        for number in range(2, 7):
            done = self.call("swap", held_record("a", 1), held_record("a", number),
                             DUCK_TIMEOUT_MS="3000")
            self.assertEqual(self.read(), held_record("a", 1))
        harness.until("the script has only one open session", lambda: self.sessions() == 1, 10)
        self.assertEqual(self.sessions("wait_event = 'SyncRep'"), 1)
        self.assert_fails(done, "the synchronous standby might be down")
        self.start_standby()
        harness.until("the pending write can be read", lambda: self.read() == held_record("a", 2))

    def test_read_of_a_locked_table_fails_without_leaking_a_session(self):
        self.start_as_user("psql", "-c", "BEGIN; LOCK duckduckgoose; SELECT pg_sleep(100)")
        harness.until("the table is locked", lambda: self.sessions("wait_event = 'PgSleep'"))
        self.assert_fails(self.call("read", DUCK_TIMEOUT_MS="6000"), "locked")
        harness.until("the failed read's session closes", lambda: self.sessions() == 1, 10)

    def test_finds_the_primary_after_an_unresponsive_server_and_a_standby(self):
        self.copy_for_standby()
        with socket.create_server(("127.0.0.1", 0)) as silent:
            ports = f"{silent.getsockname()[1]},{self.start_standby()},{self.port}"
            servers = {"PGHOST": "127.0.0.1,localhost,127.0.0.1", "PGPORT": ports}
            self.call("swap", "", held_record("a", 1), DUCK_TIMEOUT_MS="6000", **servers)
            self.assertEqual(self.read(), held_record("a", 1))
            # --lease 20s gives a 2 s timeout, which libpq alone would use up on the first server.
            done = self.call("read", DUCK_TIMEOUT_MS="2000", **servers)
            self.assertEqual(done.stdout, held_record("a", 1) + "\n", done)

    def test_explains_how_to_create_a_missing_table(self):
        self.sql("DROP TABLE duckduckgoose")
        self.assert_fails(self.call("read"), "not found in this database; run: CREATE TABLE")


@needs("weed", "curl")
class S3(Store, Server):
    script = "s3.sh"

    def setUp(self):
        super().setUp()
        folder = pathlib.Path(self.folder)
        port = harness.free_port()
        self.environment = {"S3_FOLDER": f"http://127.0.0.1:{port}/bucket", "S3_REGION": "here",
                            "S3_CONFIG": f"{folder}/curl"}
        (folder / "curl").write_text('user = "key:secret"\n', encoding="utf-8")
        keys = {"accessKey": "key", "secretKey": "secret"}
        user = {"name": "a", "credentials": [keys], "actions": ["Admin"]}
        (folder / "users").write_text(json.dumps({"identities": [user]}), encoding="utf-8")
        ports = [f"-{part}.port{kind}={harness.free_port()}"
                 for part in ("master", "volume", "filer")
                 for kind in ("", ".grpc")]
        self.start("weed", "server", f"-dir={folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                   "-s3", f"-s3.port={port}", f"-s3.port.grpc={harness.free_port()}",
                   f"-s3.config={folder}/users", *ports)
        harness.until("the PUT that creates the bucket succeeds", lambda: self.put("", "") == "200")

    def put(self, name, text):
        return subprocess.run(
            ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--aws-sigv4",
             "aws:amz:here:s3", "-u", "key:secret", "-X", "PUT", "--data-binary", "@-",
             "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", self.environment["S3_FOLDER"] + name],
            input=text, text=True, stdout=subprocess.PIPE, check=False).stdout

    def write(self, text):
        self.assertEqual(self.put("/mail", text), "200")


if __name__ == "__main__":
    skips.main()
