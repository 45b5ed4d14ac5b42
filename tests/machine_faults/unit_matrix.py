"""Checks that every kind of systemd unit either fails over safely or is refused.

usage: unit_matrix.py DIRECTORY-OF-THE-PACKAGE [--rows NAME,...] [--batch N] [--list]

The units of unit_matrix_rows.py run in batches on three machines with systemd (see machines.py).
Each is started by hand on a spare, partitioned and handed over, and then its runner is killed in
two ways. The units' own processes send heartbeats (see unit_matrix_work.py). A row fails if:

- it runs on two machines, except when a partition follows a failed stop of work outside the control
  group, which docs/systemd.md lists as a limit;
- it does not run again after a stop that succeeded;
- a failed stop does not block the service until `systemctl reset-failed`, or is not reported;
- another unit's Upholds= on it is not reported. The test removes that line after the partition.

The output has the journals of the failed rows, and then one line for each of them.
"""

import concurrent.futures
import contextlib
import math
import os
import shutil
import signal
import sys
import threading
import time
import unittest

from tests.machine_faults import unit_matrix_rows
from tests.machine_faults import unit_matrix_work as work
from tests.packaging import machines, observers
from tests.support import driver, harness

PATIENCE_S = 60  # A service can take up to 30 s to resume after `systemctl reset-failed`.
SURVEY_INTERVAL_S = 1


class Workload:
    """Tracks the processes of one row, without querying systemd or a runner."""

    def __init__(self, test, name):
        self.locks, address = (test.shared / f"matrix/{name}.{it}" for it in ("lock", "sock"))
        self.recorder = test.enterContext(observers.Recorder(address))
        self.locks.touch()
        for path in self.locks, address:
            path.chmod(0o666)

    def processes(self, machine, roles=work.ROLES):
        with self.locks.open() as file:
            return [pid for it in roles if (pid := work.holder(file, machine.name, it))]

    def has_started(self, machine, since):
        """True if a running daemon started after both the time `since` and the last failure."""
        since = max(self.recorder.times("failure", work.MACHINES, since), default=since)
        return (self.recorder.times("daemon", [machine.name], since)
                and self.processes(machine, ["daemon"]))

    def kill(self, machine):
        def is_dead():
            for pid in (pids := self.processes(machine)):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not pids
        harness.until(f"the unit's processes on {machine.name} have exited", is_dead)


class Survey:
    """The findings of `status --all`. The rows share them, because the command is expensive."""

    def __init__(self, machine):
        self.machine, self.lock, self.taken, self.findings = machine, threading.Lock(), 0, []

    def about(self, text, since):
        """Returns the findings that contain `text`, if `status --all` was run after `since`."""
        with self.lock:
            if time.time() > self.taken + SURVEY_INTERVAL_S:
                self.taken = time.time()
                self.findings = [it["what"] for it in self.machine.status("--all")["findings"]]
            return [it for it in self.findings if text in it and self.taken > since]


class Trial:
    """Takes one row through the steps. A step raises AssertionError if the row fails."""

    def __init__(self, test, row):
        self.row, self.name, self.survey = row, row.name, test.survey
        self.machines = self.a, self.b, self.c = list(test.machines.values())
        self.workload = Workload(test, row.name)
        self.runner = f"duckduckgoose@{row.name}"
        self.home = self.a
        self.failure = None
        self.began, self.may_overlap = 0, False

    def play(self, *steps):
        for step in steps:
            if self.failure or (self.row.refusal and step is not Trial.start):
                return
            self.began = time.time()
            try:
                step(self)
                self.check_overlaps()
            except AssertionError as error:
                self.failure = f"{step.__name__}: {' '.join(str(error).split())}"

    def check_overlaps(self):
        if self.may_overlap:
            self.workload.recorder.new_violations()
        else:
            self.workload.recorder.assert_no_violations()

    def until(self, what, check):
        return harness.until(what, lambda: self.check_overlaps() or check(), PATIENCE_S)

    def block(self):
        return self.survey.about(f"`systemctl reset-failed {self.name}.service`", self.began)

    def new_home(self):
        return next((it for it in self.machines if self.workload.has_started(it, self.began)
                     and it.call(f"systemctl is-active {self.name}")[0] == 0), None)

    def lift_block(self, machine):
        """Unblocks the service by following the advice in the finding."""
        self.workload.kill(machine)
        machine.run(f"systemctl reset-failed {self.name}")

    def until_running(self, may_block=False):
        """Waits until the service is running. Returns whether it was blocked first."""
        found = self.until("the unit has started, or `status --all` asks for `reset-failed`",
                           lambda: self.new_home() or self.block())
        is_blocked = found not in self.machines
        if is_blocked:
            assert may_block, f"expected the service to start without `reset-failed`: {found[0]}"
            self.lift_block(self.home)
            found = self.until("the unit starts after `systemctl reset-failed`", self.new_home)
        self.home = found
        return is_blocked

    def until_restarted(self):
        was_blocked = self.until_running(self.row.stop_fails)
        assert was_blocked or not self.row.stop_fails, "expected a failed stop to block the service"

    def start_neighbour(self, machine):
        if self.row.neighbour():
            machine.run(f"systemctl start --no-block {self.name}-neighbour")

    def start(self):
        self.a.call(f"systemctl start {self.runner}")
        if self.a.run(f"systemctl show -P ExecMainStatus {self.runner}") == "78\n":
            message = self.a.run(f"journalctl -u {self.runner} -t duckduckgoose -o cat").strip()
            assert self.row.refusal and self.row.refusal in message, (
                f"expected the runner to accept the unit, but it logged: {message}"
                if not self.row.refusal else
                f"expected the runner's refusal to mention {self.row.refusal}: {message}")
            print(f"{self.name} is refused: {message}", flush=True)
            return
        assert not self.row.refusal, "expected the runner to refuse the unit"
        if self.row.start_fails:
            self.until("the unit's first start fails on machine a, as planned",
                       lambda: self.workload.recorder.times("failure", ["a"], 0))
        self.until_running(may_block=self.row.start_fails and self.row.remains)
        # A start that has exceeded JobTimeoutSec= has failed, even if the unit is active. If there
        # were spares already, the service could leave machine a before the partition.
        self.until("the runner on machine a reports that the service is running",
                   lambda: self.a.status(f"--name {self.name}").get("state") == "running")
        for machine in self.b, self.c:
            machine.run(f"systemctl start {self.runner}")

    def manual_start(self):
        code, output = self.c.call(f"systemctl start {self.name}")
        self.until("the unit is stopped on the spare", lambda: self.c.call(
            f"systemctl is-active {self.name}")[1] in ("inactive\n", "failed\n"))
        may_fail = "1" in self.row.settings["success"].partition("=")[2].split()
        assert code == 0 or may_fail, f"expected `systemctl start` to succeed, got {code}: {output}"

    def start_neighbours(self):
        for machine in self.machines:
            self.start_neighbour(machine)

    def partition(self):
        self.may_overlap = self.row.stop_fails and self.row.remains == "outside"
        self.home = self.until("the unit starts again during the partition", self.new_home)

    def remove_upholder(self):
        self.until("`status --all` reports the other unit's Upholds=", lambda: self.survey.about(
            f"Upholds= in {self.name}-neighbour.service", self.began))
        for machine in self.machines:
            machine.run(f"sed -i /^Upholds=/d /usr/lib/systemd/system/{self.name}-neighbour.service"
                        "; systemctl daemon-reload")
        # A queued start survives the reload, and would fail the unit again after `reset-failed`.
        self.until("the other unit's last start on machine a has finished",
                   lambda: not self.a.run(f"systemctl show -P Job {self.name}").strip())

    def rejoin(self):
        self.check_overlaps()
        self.may_overlap = False
        if self.row.settings["neighbour"] == "upholder":
            self.remove_upholder()
        if self.row.stop_fails:
            self.until("`status --all` asks for `reset-failed` after the failed stop", self.block)
            self.lift_block(self.a)
            self.until("`status --all` no longer asks for `reset-failed`", lambda: not self.block())
        assert not self.workload.processes(self.a), (
            f"expected no process of the unit on machine a: {self.workload.processes(self.a)}")

    def handover(self):
        old, new = self.home, self.c if self.home is self.b else self.b

        def has_begun():
            """Requests the handover, which is refused until the target machine is a spare."""
            old.call(f"duckduckgoose handover --name {self.name} --to {new.name} --timeout 1s")
            status = old.status(f"--name {self.name}")
            return status["mode"] != "goose" or status.get("state") == "stopping"
        self.start_neighbour(old)
        self.until(f"the service is stopping on machine {old.name} or has left it", has_begun)
        self.until_restarted()
        assert self.home is new or self.row.stop_fails, (
            f"expected the service to move to machine {new.name}, but it is on {self.home.name}")

    def kill_runner(self):
        self.start_neighbour(self.home)
        self.home.run(f"kill -KILL $(pgrep --parent $(systemctl show -P MainPID {self.runner}) "
                      "ddg-runner)")
        self.until_restarted()

    def kill_runner_and_keeper(self):
        self.start_neighbour(self.home)
        self.home.call(f"systemctl kill --signal=KILL {self.runner}")
        self.until_restarted()

    def journal(self):
        """Returns this row's journal entries from all machines, in chronological order."""
        command = f"journalctl --quiet -o short-precise -u {self.name} -u {self.runner} -n 80"
        return "\n".join(sorted((line for it in self.machines
                                 for line in it.run(command).splitlines()),
                                key=lambda line: line.split()[:3]))


class Batch(machines.MachinesTest):
    """Runs one batch of rows on a fresh set of machines."""

    def __init__(self, rows):
        super().__init__()
        self.rows, self.trials = rows, []

    def collect_logs(self):
        """Prints no logs, because the journals of all rows would bury those of the failed rows."""

    def install(self):
        self.set_up_cluster(promise="3s")
        self.shared.chmod(0o755)
        (self.shared / "matrix").mkdir()
        (self.shared / "matrix").chmod(0o777)  # Some units run as other users.
        files = self.shared / "package"
        shutil.copy(work.__file__, files / "work")
        (files / "names.d").mkdir()
        for row in self.rows:
            (files / f"{row.name}.service").write_text(row.unit())
            (files / "names.d" / row.name).write_text(row.service_file())
            if row.neighbour():
                (files / f"{row.name}-neighbour.service").write_text(row.neighbour())
        self.on_each("install work /usr/local/bin; cp *.service /usr/lib/systemd/system; "
                     "cp -r names.d /etc/duckduckgoose; systemctl daemon-reload")

    def check_observer(self):
        """Checks that the observer reports a deliberate overlap, but not an orderly move."""
        workload = Workload(self, "planted")
        a, b, c = self.machines.values()
        start = "systemd-run -p Type=notify work planted start foreground 0 none"
        a.run(f"{start}; work planted stop")
        b.run(start)
        c.run(start)
        workload.recorder.until_heard("daemon", ["c"], 0)
        self.assertRegex("\n".join(workload.recorder.violations()), r"^.*'b'.* and .*'c'.*$",
                         "expected exactly one overlap, between machines b and c")
        for machine in b, c:
            workload.kill(machine)

    def play(self, *steps, at_a_time=None):
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(at_a_time or len(self.trials)) as pool:
            list(pool.map(lambda it: it.play(*steps), self.trials))
        print(f"{', '.join(it.__name__ for it in steps)}: {time.monotonic() - began:.0f} s",
              flush=True)

    def runTest(self):
        self.install()
        self.check_observer()
        self.survey = Survey(self.machines["c"])
        self.trials = [Trial(self, it) for it in self.rows]
        self.play(Trial.start)
        # JobTimeoutSec= includes the time in systemd's queue, so systemd must be idle here: no
        # daemon-reload, no other row's start, and no neighbour that retries its Upholds=.
        self.play(Trial.manual_start, at_a_time=1)
        self.play(Trial.start_neighbours)
        with machines.partitioned(self.machines["a"]):
            self.play(Trial.partition)
        self.play(Trial.rejoin)  # Run separately, so no daemon-reload disturbs a unit's stop.
        self.play(Trial.handover, Trial.kill_runner, Trial.kill_runner_and_keeper)
        failed = [it for it in self.trials if it.failure]
        for trial in failed:
            print(f"--- {trial.name}: {trial.workload.recorder.heard}\n{trial.journal()}",
                  flush=True)
        self.assertFalse([it.name for it in failed], "expected all test units to pass")


def summarize(batches):
    trials = [trial for batch in batches for trial in batch.trials]
    failed = [it for it in trials if it.failure]
    for trial in failed:
        print(f"FAILED {trial.name} in {trial.failure} | {trial.row}")
    print(f"{len(trials)} of {sum(len(it.rows) for it in batches)} rows ran, {len(failed)} failed; "
          f"the full matrix has {len(unit_matrix_rows.FACTORS)} factors and "
          f"{len(unit_matrix_rows.all_pairs())} pairs of settings")


def main():
    known = {it.name: it for it in unit_matrix_rows.all_rows()}
    parser = driver.parser(__doc__, seed=False)
    parser.add_argument("--rows", type=driver.comma_separated, default=list(known),
                        help="comma-separated names of the rows to run (default: all)")
    parser.add_argument("--batch", type=int, default=21, help="maximum number of rows at a time")
    parser.add_argument("--list", action="store_true", help="print the rows and exit")
    options = parser.parse_args()
    if unknown := set(options.rows) - set(known):
        parser.error(f"unknown rows {sorted(unknown)}; see --list")
    rows = [known[it] for it in options.rows]
    if options.list:
        print(*(f"{it.name}: {it}" for it in rows), sep="\n")
        return 0
    count = math.ceil(len(rows) / options.batch)
    batches = [Batch(rows[it::count]) for it in range(count)]
    machines.prepare(Batch)
    with harness.testing(options.program):
        result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(batches))
    summarize(batches)
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
