"""Killing commands and waiting for hooks works without the system calls that Linux 4.4 lacks."""

import os
import platform
import signal
import subprocess
import sys
import unittest
from unittest import mock

from tests.e2e.cli.units.unit_test import WithScript
from tests.packaging import old_kernel
from tests.support import harness, sandbox
from tests.support.processes import alive, child_named
from tests.support.runner_fixture import RunnersTest

WARNING = "system calls of Linux 5.9 are unavailable"


def notes_of(node):
    return [it["what"] for it in node.survey()["notes"]]


@unittest.skipIf(platform.machine() != "x86_64", "needs the system call numbers of x86-64")
class OldKernel(RunnersTest):
    error = "ENOSYS"

    def setUp(self):
        super().setUp()
        self.wrapper = (sys.executable, old_kernel.__file__, "4.4", self.error)
        self.enterContext(mock.patch.object(harness.Node, "wrapper", self.wrapper))

    def run_swept(self, node, *options):
        """Starts a service with sweep containment, which kills its processes one by one."""
        return self.run_at(node.port, "--contain", "sweep", *options)

    def test_a_runner_kills_the_service_when_its_keeper_dies(self):
        node = self.first_for_services()
        runner = self.run_swept(node)
        processes = self.started()
        runner.process.kill()
        self.until_dead(*processes)
        self.assert_says(runner, "killed all of the workload's processes")

    def test_the_node_kills_the_leftovers_of_a_dead_runner(self):
        node = self.first_for_services()
        runner = self.run_swept(node)
        processes = self.started()
        runner.kill()
        self.until_dead(*processes)
        self.assert_says(node, "its leftover processes have now been stopped")

    def test_a_restarted_node_kills_the_leftovers_of_its_previous_run(self):
        node = self.run_one("--contain", "sweep")
        _, daemon = self.started()
        node.kill()
        node.start("run", "--", *self.stays())
        self.started(2)
        self.assertFalse(alive(daemon))

    def start_job(self, node):
        only = self.node().start("only", "--node", node.address, "--contain", "sweep", "--",
                                 *self.stays())
        return only.process, self.started()

    def test_a_job_dies_when_the_only_command_is_killed(self):
        only, processes = self.start_job(self.first())
        only.kill()
        self.until_dead(*processes)

    def test_a_job_dies_promptly_when_the_only_command_is_killed_and_reaped(self):
        only, processes = self.start_job(self.first(DUCK_PROMISE=harness.LONG))
        # Suspend the watchdog, so that it cannot see `only` as a zombie.
        watchdog = harness.until("`only` has started its watchdog (ddg-standby)",
                                 lambda: child_named(only.pid, "ddg-standby"))
        os.kill(watchdog, signal.SIGSTOP)
        only.kill()
        only.wait()
        os.kill(watchdog, signal.SIGCONT)
        harness.until(f"the job's processes {processes} are killed long before its hold expires",
                      lambda: not any(map(alive, processes)), seconds=20)

    def test_a_pid_namespace_starts_and_dies_with_its_keeper(self):
        self.need("pidns")
        node = self.run_one("--contain", "pidns")
        self.started()
        first = harness.until("the keeper has started ddg-init",
                              lambda: child_named(node.process.pid, "ddg-init"))
        node.kill()
        self.until_dead(first)

    def test_a_checks_exit_is_noticed_and_it_does_not_inherit_descriptors(self):
        """The interval is so long that only the check's exit can wake the process that runs it."""
        check = self.hook("sleep 0.1; [ -e /dev/fd/9 ]; echo test $? >>$BOOK")
        self.wrapper = ("sh", "-c", 'exec "$@" 9</dev/null', "sh", *self.wrapper)
        node = self.first_for_services()
        with mock.patch.object(harness.Node, "wrapper", self.wrapper):
            self.run_swept(node, "--ready", check, "--health-interval", "10m")
        self.started()
        self.assertEqual(self.until_line("test"), "test 1")

    def test_the_node_and_the_runner_both_warn_about_missing_syscalls_but_share_one_note(self):
        node = self.first_for_services()
        runner = self.run_swept(node)
        self.started()
        self.assert_says(node, WARNING, times=1)
        self.assert_says(runner, WARNING, times=1)
        self.assertEqual(sum(WARNING in it for it in notes_of(node)), 1)


class BlockedCalls(OldKernel):
    """An old container runtime's seccomp filter rejects newer system calls with EPERM. That also
    prevents threads, because libc falls back from clone3 only on ENOSYS."""

    error = "EPERM"


@unittest.skipIf(platform.machine() != "x86_64", "needs the system call numbers of x86-64")
class ForbiddenMemoryLocks(RunnersTest):
    def test_only_runs_its_command_without_the_lock(self):
        node = self.first_for_services()
        for job in (), ("--job", self.name, "--every", "1h", "--now"):
            done = subprocess.run(
                [harness.PROGRAM, "only", "--node", node.address, *job, "--", "echo", "ran"],
                env=harness.environment(), preexec_fn=old_kernel.forbid_memory_locking,
                capture_output=True, text=True, timeout=harness.LIMIT, check=False)
            self.assertEqual((done.returncode, done.stdout), (0, "ran\n"), done.stderr)


@unittest.skipIf(platform.machine() != "x86_64", "needs the system call numbers of x86-64")
class UnitWithForbiddenMemoryLocks(WithScript):
    def test_is_started_without_the_lock(self):
        _, _, err = harness.call("unit", "follow", "web.service", self.group,
                                 env=harness.environment(DUCK_NAME="web", **self.variables),
                                 preexec_fn=old_kernel.forbid_memory_locking)
        self.assertEqual(self.jobs(), ["start --no-block web.service"], err)


class Notes(RunnersTest):
    def test_name_a_mistyped_hook_without_quoting_it(self):
        hook = "https://hooks.example/PASSWORD"
        node = self.first_for_services()
        runner = self.run_at(node.port, "--on-change", hook)
        other = self.node().start("--on-change", hook, "--on-duck", "true")
        for process, serving in (runner, node), (other, other):
            self.assert_says(process, hook)
            harness.until("a note names the setting", lambda it=serving: any(
                "--on-change" in note for note in notes_of(it)))
            self.assertNotIn("PASSWORD", str(serving.status(query="?figures")))

    def test_mention_an_old_kernel(self):
        node = self.node()
        node.wrapper = ("setarch", "--uname-2.6")
        harness.until("the node is the goose", node.start().is_goose)
        self.assert_says(node, "is older than 5.9")
        self.assertRegex(" ".join(notes_of(node)), r"Linux 2\.6\.\S+ is older than 5\.9")

    def test_mention_a_virtual_ip_on_an_interface_without_arp(self):
        for line in ("link add tunnel type veth peer name cable", "link set tunnel arp off up",
                     "link set cable up"):
            subprocess.run(["ip", *line.split()], check=True)
        node = self.run_one("--vip", "10.1.0.5/24@tunnel,10.2.0.5/24@cable")
        self.started()
        self.assert_says(node, "tunnel does not use ARP")
        (note,) = notes_of(node)
        self.assertIn("tunnel does not use ARP or NDP, so clients are not told when 10.1.0.5", note)


if __name__ == "__main__":
    sandbox.main()
