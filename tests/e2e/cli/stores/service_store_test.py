"""A service file with DUCK_ELECTOR: which processes get its variables, which commands query its
store, and whether its unit starts a node. Also covers an oversized file. Needs root.
"""

import os
import pathlib
import re
import shutil
import signal
import subprocess

from tests.support import ROOT, harness, sandbox
from tests.support.processes import kill
from tests.support.run_fixture import RunTest
from tests.support.runner_fixture import Runner

FILE = pathlib.Path("/etc/duckduckgoose/names.d/mail")
UNIT = ROOT / "packaging/duckduckgoose@.service"
NOBODY = 65534
# This script can reach its store only with the variables from the service file.
SCRIPT = """#!/bin/sh
[ "$password" = 'a b' ] || { echo "no password" >&2; exit 1; }
case $1 in
read) cat "$STORE" ;;
swap) [ "$(cat "$STORE")" != "$2" ] || { echo "$3" >"$STORE.new"; mv "$STORE.new" "$STORE"; } ;;
esac
"""


class NameStoreTest(RunTest):
    def setUp(self):
        super().setUp()
        os.chmod(self.folder, 0o755)
        self.store = pathlib.Path(self.folder, "record")
        self.store.write_text("holder=,token=7,wait_ms=0,nonce=1\n")
        self.elector = self.write_script("store.sh")
        self.lines_of_store = f"DUCK_ELECTOR={self.elector}\nSTORE={self.store}\npassword='a b'\n"
        self.addCleanup(FILE.unlink, missing_ok=True)

    def write_script(self, name, text=SCRIPT):
        path = pathlib.Path(self.folder, name)
        path.write_text(text)
        path.chmod(0o755)
        return f"script:{path}"

    def run_name(self, *options):
        runner = self.node(Runner)  # The port only names its files.
        return runner.start_as([harness.PROGRAM, "run", "--name", "mail", *options],
                               DUCK_DATA=runner.data)

    def check(self, code, sentence, *words, **more):
        done = harness.call(*words, "--name", "mail", **more)
        self.assertEqual(done[0], code, done)
        self.assertIn(sentence, done[1] + done[2])

    def test_runner_whose_service_file_is_a_dangling_link_is_not_a_sidecar(self):
        FILE.symlink_to(pathlib.Path(self.folder, "missing"))
        self.assert_ends(self.run_name("--health", "true"), harness.CONFIGURATION,
                         "no command to run")

    def test_only_the_store_script_gets_the_service_files_variables(self):
        tell = 'echo "{} has <$password$STORE>" >>' + str(self.book)
        FILE.write_text(f"{self.lines_of_store}CMD={tell.format('command')}; exec sleep 1000\n"
                        f"DUCK_ON_GOOSE={tell.format('hook')}\n")
        runner = self.run_name()
        self.until_line("command")
        self.assertEqual(self.lines(), ["hook has <>", "command has <>"])
        self.assertNotIn("level=warn", runner.words())
        self.check(0, "mail is on", "status")
        self.check(0, "mail is on", "status", "--elector", self.elector)
        self.check(1, "b is not a spare", "handover", "b")
        self.check(harness.NOBODY, "localhost:4001", "status", "localhost:4001")
        kill(runner.pid())
        runner.wait()
        self.check(harness.TRY_AGAIN, "mail is down", "status")  # released by the keeper

    def test_runner_warns_if_the_grace_period_exceeds_half_the_lease(self):
        FILE.write_text(f"{self.lines_of_store}DUCK_LEASE=8s\nDUCK_GRACE=5s\nCMD=sleep 1000\n")
        self.assertEqual(harness.call("validate", "--strict", str(FILE))[0], 0)
        runner = self.run_name()
        self.assert_says(runner, "limited to 4s, half the lease duration; to give the service "
                                 "more time to stop, raise DUCK_LEASE")
        self.assertEqual(runner.stop(), 0)

    def test_another_store_script_does_not_get_the_service_files_variables(self):
        FILE.write_text(f"{self.lines_of_store}HOLD=yes\n")
        other = self.write_script("other.sh")
        self.check(harness.NOBODY, "no password", "status", "--elector", other)
        runner = self.run_name("--elector", other)
        self.assert_says(runner, "no password")
        runner.signal(signal.SIGTERM)  # After SIGKILL, its keeper would retry for a minute.
        runner.wait()

    def test_status_does_not_run_a_store_script_that_another_user_could_have_chosen(self):
        # The build directory might be inaccessible to the other user.
        program = shutil.copy(harness.PROGRAM, self.folder)
        as_nobody = {"user": NOBODY, "executable": program}
        FILE.write_text(self.lines_of_store)
        self.check(harness.TRY_AGAIN, "mail is down", "status", **as_nobody)
        FILE.chmod(0o600)
        self.check(harness.NOBODY, "retry with sudo", "status", **as_nobody)
        FILE.chmod(0o666)
        self.check(harness.NOBODY, "can be modified by another user", "status")
        FILE.chmod(0o644)
        os.chown(FILE, NOBODY, NOBODY)
        self.check(harness.NOBODY, "can be modified by another user", "status")
        self.check(harness.TRY_AGAIN, "mail is down", "status", **as_nobody)
        os.chown(FILE, 0, 0)
        FILE.write_text(self.lines_of_store.replace(self.elector, "script:store.sh"))
        self.check(harness.NOBODY, "relative path", "status", cwd=self.folder)

    def test_a_systemd_unit_with_a_store_is_refused(self):
        FILE.write_text(f"{self.lines_of_store}UNIT=nginx\n")
        self.check(harness.CONFIGURATION, "requires a local node", "run")

    def test_instance_unit_starts_the_node_only_if_the_service_has_no_store(self):
        unit = UNIT.read_text().replace("\\\n", " ")
        self.assertNotRegex(unit, r"(?m)^(Wants|Requires)=.*duckduckgoose")
        line, = re.findall(r"(?m)^ExecStartPre=-\+(.*)", unit)
        self.write_script("systemctl", '#!/bin/sh\n[ "$1" = start ] && echo "$*"\n')

        def asks_systemd(text, **variables):
            FILE.write_text(text)
            env = harness.environment(PATH=f"{self.folder}:{os.environ['PATH']}", **variables)
            return subprocess.run(line.replace("%i", "mail").replace("$$", "$"), shell=True,
                                  env=env, capture_output=True, text=True, check=True).stdout
        for text in "CMD=x", "#DUCK_ELECTOR=script:/a", "DUCK_ELECTOR= # script:/a":
            self.assertEqual(asks_systemd(text), "start duckduckgoose.service\n", text)
        for text in self.lines_of_store, " export duck-elector = 'kubernetes:a/mail'\r\n":
            self.assertEqual(asks_systemd(text), "", text)
        self.assertEqual(asks_systemd("CMD=x", DUCK_ELECTOR=self.elector), "")

    def test_a_huge_service_file_is_refused_but_its_unit_still_gets_a_guard(self):
        FILE.write_text("UNIT=nginx\n")
        os.truncate(FILE, 2**40)  # The file is sparse.
        # Limit memory, so that reading the whole file cannot exhaust the machine. AddressSanitizer
        # needs more address space than this limit allows.
        has_sanitizer = b"__asan_init" in pathlib.Path(harness.PROGRAM).read_bytes()
        limited = [] if has_sanitizer else ["prlimit", f"--as={2**29}"]

        def call(*words):
            return subprocess.run([*limited, harness.PROGRAM, *words], capture_output=True,
                                  text=True,
                                  env=harness.environment(), timeout=harness.LIMIT, check=False)
        done = call("run", "--name", "mail")
        self.assertEqual(done.returncode, harness.CONFIGURATION, done)
        self.assertIn("larger than 1 MiB", done.stderr)
        self.assertEqual(call(self.folder, f"{self.folder}/generator.early", "late").returncode, 0)
        self.assertTrue(list(pathlib.Path(self.folder).glob("nginx.service.d/*")))


if __name__ == "__main__":
    sandbox.main()
