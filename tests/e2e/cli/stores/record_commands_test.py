"""Commands that query an external store: `status`, `handover` and `try-elector`."""

import pathlib
import time

from tests.support import harness
from tests.support.run_fixture import RunTest
from tests.support.runner_fixture import Runner

# Keeps the lease record in a file. The store is unreachable while $STORE.away exists.
SCRIPT = """#!/bin/sh
[ ! -e "$STORE.away" ] || exit 1
case $1 in
read) cat "$STORE" 2>/dev/null || : ;;
swap)
  exec 9>"$STORE.lock"
  flock 9
  [ "$(cat "$STORE" 2>/dev/null)" = "$2" ] || exit 0
  echo "$3" >"$STORE.new"
  mv "$STORE.new" "$STORE" ;;
watch)
  while :; do
    now=$(cat "$STORE" 2>/dev/null)
    [ "$now" = "$last" ] || echo changed
    last=$now
    sleep 0.05
  done ;;
esac
"""


class RecordCommandsTest(RunTest):
    def setUp(self):
        super().setUp()
        self.store = pathlib.Path(self.folder, "record")
        self.file = self.write(SCRIPT)

    def write(self, text):
        file = pathlib.Path(self.folder, "store.sh")
        file.write_text(text)
        file.chmod(0o755)
        return f"script:{file}"

    def run_one(self):
        runner = self.node(Runner)  # The port only names its files.
        return runner.start_as([harness.PROGRAM, "run", "--elector", self.file, "--name", "mail",
                                "--lease", "5s", "--", *self.stays()],
                               STORE=self.store, DUCK_DATA=runner.data)

    def check(self, code, sentence, *words):
        done = harness.call(*words, env=harness.environment(STORE=self.store))
        self.assertEqual(done[0], code, done)
        self.assertIn(sentence, done[1] + done[2])

    def test_status_shows_where_a_service_runs_and_handover_moves_it(self):
        def check(code, sentence, command, *words):
            self.check(code, sentence, command, "--elector", self.file, "--name", "mail", *words)
        check(harness.TRY_AGAIN, "has no lease record for mail", "status")
        self.store.write_text("holder=,token=7,wait_ms=0,nonce=1,why=was-stopped,from=b.1\n")
        check(1, "mail is down", "handover")
        self.run_one()
        self.started()
        check(0, ") because b was stopped", "status")
        check(0, "", "status", "--quiet")
        check(1, "b is not a spare", "handover", "b")
        second = self.run_one()
        self.assert_says(second, "waiting as a spare for mail, which is on")
        check(0, "mail is on", "handover")
        self.started(2)
        check(0, "handed over", "status")
        check(harness.USAGE, "cannot be used with --elector", "status", "--all")
        pathlib.Path(f"{self.store}.away").touch()
        check(harness.NOBODY, "is not responding", "status")

    def test_status_waits_for_a_renewal_unless_the_record_was_written_recently(self):
        words = "status", "--elector", self.file, "--name", "mail"
        now = int(time.time() * 1000)
        for written in "", f",at_ms={now - 3_600_000}", f",at_ms={now + 3_600_000}":
            self.store.write_text(f"holder=a.1,token=7,wait_ms=2000,nonce=1{written}\n")
            self.check(harness.TRY_AGAIN, "a is not renewing its lease on mail", *words)
        self.check(1, "", *words, "--quiet")
        self.store.write_text(f"holder=a.1,token=7,wait_ms=3600000,nonce=1,at_ms={now}\n")
        self.check(0, "mail is on a", *words)
        self.store.write_text("holder=,token=7,wait_ms=0,nonce=1\n")
        self.run_one()
        self.started()
        self.assertIn(",at_ms=", self.store.read_text())

    def test_handover_does_not_take_the_holders_request_for_an_unfailed_spare_for_its_own(self):
        # The holder a renews once. The work has failed on b, which responds only to its own name.
        script = self.write("""#!/bin/sh
case $1,$3 in
read,) cat "$STORE"; sed -i s/nonce=1/nonce=2/ "$STORE" ;;
swap,*asks=b*) echo holder=b.1,token=8,wait_ms=5000,nonce=3 >"$STORE" ;;
esac
""")
        self.store.write_text("holder=a.1,token=7,wait_ms=5000,nonce=1,asks=any-unfailed\n")
        self.check(0, "mail is on b", "handover", "b", "--elector", script, "--name", "mail",
                   "--timeout", "5s")

    def test_try_elector_accepts_a_correct_script_and_diagnoses_broken_ones(self):
        compare = SCRIPT.partition("  flock 9\n")[2].partition("\n")[0]
        # Use unequal delays. Otherwise two racing swaps might write at the same moment, only one
        # would appear to succeed, and the missing lock would go unnoticed.
        uneven = 'mkdir "$STORE.turn" && sleep 0.3 || { rmdir "$STORE.turn"; sleep 1; }'
        for code, sentence, old, new in [
                (0, "passed the test", "", ""),
                (1, "a single atomic operation", f"  flock 9\n{compare}", f"{compare}\n  {uneven}"),
                (1, "only if it still equals OLD", "|| exit 0", ""),
                (1, "must print only the record", "read) ", "read) echo connected; "),
                (1, "did not replace the record", "swap)", "swap) exit 0"),
                (1, "that it had just written", "swap)", 'swap) [ -z "$2" ] || exit 0')]:
            with self.subTest(sentence):
                self.store.unlink(missing_ok=True)
                self.assertIn(old, SCRIPT)
                self.check(code, sentence, "try-elector", self.write(SCRIPT.replace(old, new, 1)))

    def test_status_expects_no_renewal_of_another_electors_lease(self):
        # A Lease of client-go is read as a record without a nonce, which a renewal does not change.
        self.store.write_text("holder=a.1,token=7,wait_ms=2000,nonce=0\n")
        self.check(0, "mail is on a", "status", "--elector", self.file, "--name", "mail")


if __name__ == "__main__":
    harness.main()
