"""Our own processes lock their memory and raise their priority. The user's programs do neither."""

import os
import pathlib
import subprocess

from tests.support import harness, processes, sandbox
from tests.support.protection import OWN_NICE, locks_of, priority_of
from tests.support.runner_fixture import RunnersTest

# A positive OOM score can be lowered even where root lacks CAP_SYS_RESOURCE.
NICE, OOM_SCORE = 3, 300
OPERATOR = "nice", f"-n{NICE - os.nice(0)}", "choom", f"-n{OOM_SCORE}", "--"
# Root in a user namespace appears to have every capability, but the limits still apply.
CONTAINER = "prlimit", "--memlock=8388608", "--nice=0", "unshare", "--map-root-user"
WARNING = "cannot lock memory on a machine with swap"


def directory_of(pid):
    return pathlib.Path(f"/proc/{pid}")


class Protection(RunnersTest):
    def start(self, *words, wrapper=()):
        started = self.node()
        started.wrapper = *OPERATOR, *wrapper
        self.addCleanup(started.start(*map(str, words)).process.terminate)
        return started

    def report(self, label):
        return f"echo {label} $(nice) $(cat /proc/self/oom_score_adj) >>{self.book}"

    def command(self):
        return "--", "sh", "-c", f"{self.report('command')}; exec sleep 1000"

    def assert_inherited(self, *labels):
        for label in labels:
            self.assertEqual(self.until_line(label), f"{label} {NICE} {OOM_SCORE}")

    def assert_protected(self, started, *helpers):
        """Checks the process that was started, and its descendants with these names."""
        def named(name):
            family = started.process.pid, *processes.descendants(started.process.pid)
            return next(filter(None, (processes.child_named(it, name) for it in family)), None)
        found = [harness.until(f"process {name} is running", lambda it=name: named(it))
                 for name in helpers]
        for process in map(directory_of, (started.process.pid, *found)):
            name = (process / "comm").read_text()
            harness.until(f"process {name.strip()} has locked all of its writable memory",
                          lambda it=process: locks_of(it) == {True})
            nice, score = priority_of(process)
            self.assertEqual(nice, OWN_NICE, name)
            self.assertIn(score, range(-999, 1), name)
            self.assertEqual(os.sched_getscheduler(int(process.name)), os.SCHED_OTHER)

    def test_node_with_a_command_and_hooks(self):
        labels = "on-goose", "on-duck", "on-change", "health"
        node = self.start("run", *(f"--{it}={self.report(it)}" for it in labels), *self.command())
        self.assert_inherited("command", *labels)
        self.assert_protected(node, "ddg-node", "ddg-memory", "ddg-on-change")
        command = harness.until("the command is running",
                                lambda: processes.child_named(node.process.pid, "sleep"))
        self.assertEqual(locks_of(directory_of(command)), {False})

    def test_node_without_a_keeper(self):
        node = self.start("--no-keeper")
        self.goose_of([node])
        self.assert_protected(node)

    def test_runner_with_a_pid_namespace(self):
        runner = self.start("run", "--name", self.name, "--port", self.first_for_services().port,
                            "--contain=pidns", "--ready", self.report("ready"), *self.command())
        self.assert_inherited("command", "ready")
        self.assert_protected(runner, "ddg-runner", "ddg-memory", "ddg-init", "ddg-ready")

    def test_runner_with_a_store(self):
        script = pathlib.Path(self.folder, "store")
        script.write_text(f"#!/bin/sh\n{self.report('store')}\n")
        script.chmod(0o755)
        runner = self.start("run", "--name", self.name, f"--elector=script:{script}",
                            *self.command())
        self.assert_inherited("store")
        self.assert_protected(runner, "ddg-runner", "ddg-elector")

    def only(self, *words):
        only = self.start("only", "--node", self.first_for_services().address, *words,
                          *self.command())
        self.assert_inherited("command")
        return only

    def test_only(self):
        self.assert_protected(self.only(), "ddg-standby")

    def test_job(self):
        self.assert_protected(self.only("--job", self.name, "--every=1h", "--now"),
                              "ddg-runner", "ddg-standby")

    def fake_swap(self, *areas):
        """Makes /proc/swaps list these swap areas. Returns the file that replaces it."""
        swaps = pathlib.Path(self.folder, "swaps")
        swaps.write_text("\n".join(("Filename", *areas, "")))
        subprocess.run(["mount", "--bind", swaps, "/proc/swaps"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/proc/swaps"], check=True)
        return swaps

    def test_node_without_privileges_runs_and_warns_of_swap(self):
        self.fake_swap("/swap")
        node = self.start("run", *self.command(), wrapper=CONTAINER)
        self.assert_inherited("command")
        self.assertEqual(locks_of(directory_of(node.pid())), {False},
                         "expected an unprivileged node not to lock its memory")
        self.assert_says(node, WARNING)

    def test_node_advises_a_systemd_setting_except_in_a_pod(self):
        self.fake_swap("/swap")
        for pod, times in ((), 2), (("env", "KUBERNETES_SERVICE_HOST=127.0.0.1"), 0):
            node = self.start(wrapper=(*pod, *CONTAINER, "prlimit", "--memlock=0"))
            self.assert_says(node, WARNING)
            self.assertIn("cannot lock the binary", node.words())
            self.assertEqual(node.words().count("LimitMEMLOCK="), times, node.words())

    def test_note_appears_when_swap_is_turned_on(self):
        swaps = self.fake_swap()
        node = self.goose_of([self.start(wrapper=CONTAINER)])
        self.assertNotIn(WARNING, node.command("status", "--all", "--json")[1])
        swaps.write_text("Filename\n/swap\n")
        harness.until("`status --all` warns about swap",
                      lambda: WARNING in node.command("status", "--all", "--json")[1])

    def test_cron_job_without_privileges_prints_nothing_although_there_is_swap(self):
        self.fake_swap("/swap")
        node = self.first_for_services()
        for words in (), ("--job", self.name, "--every=1h", "--now"):
            only = self.start("only", "--node", node.address, *words, "--", "true",
                              wrapper=CONTAINER)
            self.assertEqual((only.wait(), only.words()), (0, ""))
        self.assertNotIn(WARNING, node.command("status", "--all", "--json")[1])


if __name__ == "__main__":
    sandbox.main()
