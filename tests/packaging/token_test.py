"""Tests the fencing trigger from the PostgreSQL recipe in docs/recipes.md.

The trigger must reject every write from an old goose, and must let the new goose write promptly.
The same must hold for each service, even while the earlier single-sequence trigger is being
replaced.

usage: token_test.py; needs root and Debian's package postgresql
"""

import itertools
import os
import re
import signal
import subprocess

from tests.support import harness, pages, postgres

OLD, NEW = 1, 2  # Fencing tokens.
MANY = 20  # With this many writers, the old goose always has a transaction open.
WRITE = "INSERT INTO bill VALUES (1)"
BUSY = f"BEGIN;\n{WRITE};\n\\sleep 200 ms\nCOMMIT;\n"
LONG_ANSWER = "COPY (SELECT repeat('x', 1000) FROM generate_series(1, 100000)) TO STDOUT"
MAIL, REPORT = 1000, 2000  # The first tokens of two services.
SEND = "INSERT INTO outbox VALUES (1)"
FILE = "INSERT INTO archive VALUES (1)"
# The trigger that the recipe installed before it supported services. Existing databases still have
# it.
ONE_SEQUENCE = """
CREATE SEQUENCE goose_token MINVALUE 0;
CREATE OR REPLACE FUNCTION refuse_old_goose() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  mine bigint = current_setting('duck.token');
  writers bigint = 'goose_token'::regclass::oid;
BEGIN
  SET LOCAL idle_in_transaction_session_timeout = '10s';
  SET LOCAL tcp_user_timeout = '10s';
  IF mine > (SELECT last_value FROM goose_token) THEN
    PERFORM pg_advisory_xact_lock(writers);
    PERFORM setval('goose_token', greatest(mine, last_value)) FROM goose_token;
  END IF;
  PERFORM pg_advisory_xact_lock_shared(writers);
  IF mine < (SELECT last_value FROM goose_token) THEN
    RAISE 'token % is old: there was a newer goose', mine;
  END IF;
  RETURN NULL;
END $$;
""" + "".join(f"""
CREATE TRIGGER refuse_old_goose BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON {table}
  EXECUTE FUNCTION refuse_old_goose();""" for table in ("bill", "outbox", "archive"))


def first_step():
    return re.search("(?ms)psql <<'END'\n(.*?)^END$", pages.section("recipes.md", "PostgreSQL"))[1]


def for_service(name="mail", table="outbox"):
    """Returns the statements that give a service its own sequence."""
    block = re.search("(?s)```sql\n(.*?)```", pages.section("recipes.md", "PostgreSQL"))[1]
    return block.replace("mail_token", f"{name}_token").replace("outbox", table)


def statements_of(text):
    """Splits SQL at the semicolons that are outside function bodies."""
    return re.findall(r"(?s)(?:\$\$.*?\$\$|[^;$])+(?=;)", re.sub("--.*", "", text))


class Client:
    """A psql session whose writes carry this fencing token."""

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
        """Sends these commands without waiting for their results."""
        print(*commands, r"\echo END", sep=";\n", file=self.psql.stdin, flush=True)

    def answer(self):
        """Returns the output of the commands sent by begin(). A successful write prints nothing."""
        return "".join(itertools.takewhile("END\n".__ne__, self.psql.stdout)).strip()

    def run(self, *commands):
        self.begin(*commands)
        return self.answer()


class Database(postgres.ServerTest):
    def setUp(self):
        self.port = harness.free_port()
        # Use TCP, because only TCP has a timeout for responses that the client does not read.
        self.settings = f"listen_addresses='127.0.0.1'\nport={self.port}"
        super().setUp()
        self.environment |= {"PGHOST": "127.0.0.1", "PGPORT": str(self.port)}
        self.start_as_user("postgres")
        self.addCleanup(self.run_as_user, "pg_ctl stop -m immediate")
        harness.until("PostgreSQL is ready", lambda: self.run_as_user("pg_isready").returncode == 0)
        self.admin = Client(self, NEW)
        for table in "bill", "outbox", "archive":
            self.apply(f"CREATE TABLE {table} (cents int)")

    def apply(self, *commands):
        self.assertNotIn("ERROR", self.admin.run(*commands))

    def until_waiting(self, client, what="Lock"):
        """Waits until the client's backend is blocked on this wait event."""
        harness.until(f"the client's backend is blocked on {what}", lambda: self.admin.run(
               f"SELECT concat(wait_event_type, wait_event) LIKE '%{what}%' FROM pg_stat_activity "
               f"WHERE pid = {client.connection}") == "t")

    def assert_refused(self, answer, token=OLD):
        self.assertIn(f"token {token} is old", answer)


class Token(Database):
    def setUp(self):
        super().setUp()
        self.assertEqual(self.admin.run(first_step()), "")
        self.old, self.new = Client(self, OLD), Client(self, NEW)
        self.assertEqual(self.old.run(WRITE), "")

    def test_old_goose_cannot_start_a_write_while_the_new_goose_is_waiting(self):
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.new.begin(WRITE)
        self.until_waiting(self.new)
        late = Client(self, OLD)
        late.begin(WRITE)
        self.until_waiting(late)
        self.assertEqual(self.old.run(WRITE, "COMMIT"), "",
                         "expected the old goose's open transaction to write and commit")
        self.assertEqual(self.new.answer(), "")
        self.assert_refused(late.answer())

    def test_first_write_of_the_new_goose_fences_all_busy_old_writers(self):
        script = f"{self.folder}/busy.sql"
        with open(script, "w", encoding="utf-8") as file:
            file.write(BUSY)
        writers = self.start_as_user(
            "pgbench", "--no-vacuum", f"--client={MANY}", f"--file={script}", "--time=3600",
            env=self.environment | {"PGOPTIONS": f"-c duck.token={OLD}"})
        count = "SELECT count(*) FROM bill"
        harness.until(f"pgbench has written more than {10 * MANY} rows",
                      lambda: int(self.admin.run(count)) > 10 * MANY)
        at_once = self.new.run(WRITE, count)
        self.assertNotEqual(writers.wait(harness.LIMIT), 0, "expected pgbench to be fenced")
        self.assertEqual(self.admin.run(count), at_once)

    def test_frozen_clients_of_the_old_goose_do_not_block_the_new_goose(self):
        """One client is suspended between two commands, and the other stops reading its results."""
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        os.kill(self.old.psql.pid, signal.SIGSTOP)
        reading = Client(self, OLD)
        reading.begin("BEGIN", WRITE, LONG_ANSWER)
        self.until_waiting(reading, "ClientWrite")
        self.assertEqual(self.new.run(WRITE), "")

    def test_writers_with_the_same_token_do_not_block_each_other(self):
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.assertEqual(Client(self, OLD).run("SET lock_timeout = 1", "BEGIN", WRITE), "")

    def test_concurrent_writers_do_not_consume_multixact_members(self):
        """Shared row locks use up multixact members, and about 4 billion force a vacuum."""
        def members():
            return self.admin.run("CHECKPOINT", "SELECT next_multi_offset FROM "
                                  "pg_control_checkpoint()")
        before = members()
        self.assertEqual(self.old.run("BEGIN", WRITE), "")
        self.assertEqual(Client(self, OLD).run(WRITE), "")
        self.assertEqual(members(), before)

    def test_rolled_back_write_of_the_new_goose_still_fences_the_old_goose(self):
        self.new.run("BEGIN", WRITE)
        other = Client(self, NEW)
        other.begin(WRITE)
        self.until_waiting(other)
        self.new.run("ROLLBACK")
        self.assertEqual(other.answer(), "")
        self.assert_refused(self.old.run(WRITE))

    def test_clients_that_share_a_connection_need_a_token_in_each_transaction(self):
        """Imitates PgBouncer, which keeps the connection open when a client disconnects."""
        shared = Client(self, "")
        self.assertEqual(shared.run("BEGIN", f"SET LOCAL duck.token = {NEW}", WRITE, "COMMIT"), "")
        self.assertIn('type bigint: ""', shared.run(WRITE))
        self.assert_refused(shared.run("BEGIN", f"SET LOCAL duck.token = {OLD}", WRITE))

    def test_old_goose_is_fenced_even_if_its_snapshot_predates_the_new_token(self):
        for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
            with self.subTest(level):
                old, new = (Client(self, token) for token in (OLD, NEW))
                self.admin.run(f"SELECT setval('goose_token', {OLD})")
                old.run(f"BEGIN ISOLATION LEVEL {level}", "SELECT FROM bill")
                self.assertEqual(new.run(f"BEGIN ISOLATION LEVEL {level}", WRITE, "COMMIT"), "")
                self.assertRegex(old.run(WRITE), "is old|could not serialize access")

    def test_trigger_also_fences_other_tables_and_roles(self):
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

    def test_services_and_the_goose_are_fenced_independently(self):
        self.apply(for_service(), for_service("report", "archive"))
        writers = (REPORT, FILE), (MAIL, SEND), (OLD, WRITE)
        for token, write in writers:
            self.assertEqual(Client(self, token).run(write), "")
        for token, write in writers:
            self.assertEqual(Client(self, token + 1).run(write), "")
            self.assert_refused(Client(self, token).run(write), token)

    def test_new_instance_of_a_service_waits_only_for_writers_of_the_same_service(self):
        self.apply(for_service(), for_service("report", "archive"))
        old, new = Client(self, MAIL), Client(self, MAIL + 1)
        self.assertEqual(old.run("BEGIN", SEND), "")
        self.assertEqual(Client(self, REPORT).run("SET lock_timeout = '1s'", FILE), "")
        new.begin(SEND)
        self.until_waiting(new)
        self.assertEqual(old.run("COMMIT"), "")
        self.assertEqual(new.answer(), "")
        self.assert_refused(old.run(SEND), MAIL)

    def test_writers_to_a_table_shared_by_services_must_select_a_token_sequence(self):
        self.apply(for_service("report", "archive"),
                   for_service().replace("('mail_token');", "('mail_token', 'goose_token');"))
        for token, name in (MAIL, "mail"), (OLD, "goose"):
            write = f"SET duck.sequence = {name}_token", SEND
            self.assertEqual(Client(self, token + 1).run(*write), "")
            self.assert_refused(Client(self, token).run(*write), token)
        other = Client(self, REPORT)
        self.assertRegex(other.run(SEND), "ERROR.*duck.sequence")
        for name in "", "report_token":
            self.assertIn("must be one of", other.run(f"SET duck.sequence = '{name}'", SEND))
        self.assertEqual(self.admin.run("SELECT count(*) FROM outbox"), "2")


class Upgrade(Database):
    """Starts with the old single-sequence trigger, after one write by the service `mail`."""

    def setUp(self):
        super().setUp()
        self.apply(ONE_SEQUENCE)
        self.old, self.new = Client(self, MAIL), Client(self, MAIL + 1)
        self.assertEqual(self.old.run(SEND), "")

    def test_old_token_is_rejected_at_every_step_even_if_the_upgrade_is_repeated(self):
        self.assertEqual(self.new.run(SEND), "")
        self.old.run("SET lock_timeout = '50ms'")
        for statement in 2 * statements_of(first_step() + for_service()):
            self.admin.run(statement)
            self.assertRegex(self.old.run(SEND), "is old|lock timeout", statement)
        self.assert_refused(self.old.run(SEND), MAIL)
        self.assertEqual(Client(self, REPORT).run(FILE), "")
        self.assertEqual(self.new.run(SEND), "")

    def test_token_that_arrives_while_the_trigger_is_replaced_is_kept(self):
        self.admin.run(first_step())
        self.assertEqual(self.old.run("BEGIN", SEND), "")
        self.new.begin(SEND)
        self.until_waiting(self.new)
        installer, late = Client(self, ""), Client(self, MAIL)
        installer.begin(for_service())
        self.until_waiting(installer)
        late.begin(SEND)
        self.until_waiting(late)
        self.assertEqual(self.old.run("COMMIT"), "")
        self.assertEqual(self.new.answer(), "")
        self.assertNotIn("ERROR", installer.answer())
        self.assert_refused(late.answer(), MAIL)
        self.assertEqual(Client(self, REPORT).run(FILE), "")
        self.assertEqual(self.new.run(SEND), "")

    def test_writers_locked_out_by_the_old_trigger_can_write_after_the_upgrade(self):
        self.assertEqual(Client(self, REPORT).run(FILE), "")
        self.admin.run(first_step())
        self.apply(for_service(), for_service("report", "archive"),
                   f"SELECT setval('goose_token', {NEW})")
        self.assert_refused(Client(self, OLD).run(WRITE))
        self.assert_refused(self.old.run(SEND), MAIL)
        for token, write in (REPORT + 1, SEND), (REPORT, FILE), (NEW, WRITE):
            self.assertEqual(Client(self, token).run(write), "")


if __name__ == "__main__":
    harness.main()
