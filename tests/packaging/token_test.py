"""The recipe for PostgreSQL of docs/recipes.md: does its trigger refuse each write of an old goose,
and does it let the new one write soon?

usage: token_test.py; needs root and Debian's package postgresql
"""

import itertools
import os
import re
import signal
import subprocess

from tests.support import harness, pages, postgres

OLD, NEW = 1, 2  # Tokens
MANY = 20  # Writers of the old goose. One of them is always in a transaction.
WRITE = "INSERT INTO bill VALUES (1)"
BUSY = f"BEGIN;\n{WRITE};\n\\sleep 200 ms\nCOMMIT;\n"
LONG_ANSWER = "COPY (SELECT repeat('x', 1000) FROM generate_series(1, 100000)) TO STDOUT"


class Client:
    """A psql with one connection, whose writes have this token."""

    def __init__(self, server, token, user="postgres"):
        limit = f"-c statement_timeout={harness.LIMIT}s"
        variables = {"PGOPTIONS": f"-c duck.token={token} {limit}", "PGUSER": user}
        self.psql = server.start_as_user(
            "psql", "--quiet", "--no-align", "--tuples-only", env=server.environment | variables,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        server.addCleanup(self.psql.stdout.close)
        server.addCleanup(self.psql.stdin.close)
        self.connection = self.run("SELECT pg_backend_pid()")

    def begin(self, *commands):
        """Sends these commands, and does not wait for their answers."""
        print(*commands, r"\echo END", sep=";\n", file=self.psql.stdin, flush=True)

    def answer(self):
        """What has been printed since the last answer. Empty: everything has succeeded."""
        return "".join(itertools.takewhile("END\n".__ne__, self.psql.stdout)).strip()

    def run(self, *commands):
        self.begin(*commands)
        return self.answer()


class Token(postgres.ServerTest):
    def setUp(self):
        self.port = harness.free_port()
        # Only TCP has a time limit for answers that nobody reads.
        self.settings = f"listen_addresses='127.0.0.1'\nport={self.port}"
        super().setUp()
        self.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(self.port)}
        self.start_as_user("postgres")
        self.addCleanup(self.run_as_user, "pg_ctl stop -m immediate")
        harness.until("it answers", lambda: self.run_as_user("pg_isready").returncode == 0)
        self.admin = Client(self, NEW)
        commands = re.search("(?s)psql <<'END'\n(.*?)^END$",
                             pages.section("recipes.md", "PostgreSQL"), re.M)[1]
        self.assertEqual(self.admin.run("CREATE TABLE bill (cents int)", commands), "")
        self.old, self.new = Client(self, OLD), Client(self, NEW)
        self.assertEqual(self.old.run(WRITE), "")

    def until_waiting(self, client, what="Lock"):
        """Waits until the server waits for this, and so the client for the server."""
        harness.until(f"it waits: {what}", lambda: self.admin.run(
               f"SELECT concat(wait_event_type, wait_event) LIKE '%{what}%' FROM pg_stat_activity "
               f"WHERE pid = {client.connection}") == "t")

    def assert_refused(self, answer):
        self.assertIn(f"token {OLD} is old", answer)

    def test_old_goose_begins_no_write_while_the_new_one_waits(self):
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.new.begin(WRITE)
        self.until_waiting(self.new)
        late = Client(self, OLD)
        late.begin(WRITE)
        self.until_waiting(late)
        self.assertEqual(self.old.run(WRITE, "COMMIT"), "", "it has begun before")
        self.assertEqual(self.new.answer(), "")
        self.assert_refused(late.answer())

    def test_many_busy_writers_end_at_the_first_write_of_the_new_goose(self):
        script = f"{self.folder}/busy.sql"
        with open(script, "w", encoding="utf-8") as file:
            file.write(BUSY)
        writers = self.start_as_user(
            "pgbench", "--no-vacuum", f"--client={MANY}", f"--file={script}", "--time=3600",
            env=self.environment | {"PGOPTIONS": f"-c duck.token={OLD}"})
        count = "SELECT count(*) FROM bill"
        harness.until("they write", lambda: int(self.admin.run(count)) > 10 * MANY)
        at_once = self.new.run(WRITE, count)
        self.assertNotEqual(writers.wait(harness.LIMIT), 0, "each of them is refused")
        self.assertEqual(self.admin.run(count), at_once)

    def test_frozen_clients_of_the_old_goose_stop_nobody(self):
        """One client is frozen between two commands. Nobody reads what the other one prints."""
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        os.kill(self.old.psql.pid, signal.SIGSTOP)
        reading = Client(self, OLD)
        reading.begin("BEGIN", WRITE, LONG_ANSWER)
        self.until_waiting(reading, "ClientWrite")
        self.assertEqual(self.new.run(WRITE), "")

    def test_writers_of_one_goose_do_not_wait_for_each_other(self):
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.assertEqual(Client(self, OLD).run("SET lock_timeout = 1", "BEGIN", WRITE), "")

    def test_writers_at_the_same_time_use_up_no_numbers_of_the_server(self):
        """A server has some 4 billion members of shared row locks until it needs a vacuum."""
        def members():
            return self.admin.run("CHECKPOINT", "SELECT next_multi_offset FROM "
                                  "pg_control_checkpoint()")
        before = members()
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.assertEqual(Client(self, OLD).run(WRITE), "")
        self.assertEqual(members(), before)

    def test_a_write_that_is_rolled_back_shows_that_there_is_a_newer_goose(self):
        self.new.run("BEGIN", WRITE)
        other = Client(self, NEW)
        other.begin(WRITE)
        self.until_waiting(other)
        self.new.run("ROLLBACK")
        self.assertEqual(other.answer(), "")
        self.assert_refused(self.old.run(WRITE))

    def test_clients_that_share_a_connection_need_a_token_in_each_transaction(self):
        """As behind PgBouncer, which keeps the connection when a client goes."""
        shared = Client(self, "")
        self.assertEqual(shared.run("BEGIN", f"SET LOCAL duck.token = {NEW}", WRITE, "COMMIT"), "")
        self.assertIn('type bigint: ""', shared.run(WRITE))
        self.assert_refused(shared.run("BEGIN", f"SET LOCAL duck.token = {OLD}", WRITE))

    def test_an_old_snapshot_does_not_hide_the_new_goose(self):
        for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
            with self.subTest(level):
                old, new = (Client(self, token) for token in (OLD, NEW))
                self.admin.run(f"SELECT setval('goose_token', {OLD})")
                old.run(f"BEGIN ISOLATION LEVEL {level}", "SELECT FROM bill")
                self.assertEqual(new.run(f"BEGIN ISOLATION LEVEL {level}", WRITE, "COMMIT"), "")
                self.assertRegex(old.run(WRITE), "is old|could not serialize access")

    def test_other_tables_and_roles_are_refused_too(self):
        trigger = re.search("(?s)CREATE TRIGGER.*?;",
                            pages.section("recipes.md", "PostgreSQL"))[0]
        self.assertEqual(self.admin.run(
            "CREATE TABLE item (name text)", trigger.replace(" bill", " item"),
            "CREATE ROLE clerk LOGIN", "GRANT SELECT, UPDATE ON goose_token TO clerk",
            "GRANT ALL ON bill, item TO clerk"), "")
        old, new = (Client(self, token, "clerk") for token in (OLD, NEW))
        self.assertEqual(old.run("BEGIN", "TRUNCATE item", WRITE, "COMMIT"), "")
        self.assertEqual(new.run("DELETE FROM bill WHERE false"), "")
        for write in "TRUNCATE item", "UPDATE item SET name = ''", "DELETE FROM bill", WRITE:
            self.assert_refused(old.run(write))


if __name__ == "__main__":
    harness.main()
