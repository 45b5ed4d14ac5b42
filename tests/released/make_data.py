"""Runs a cluster that stores every kind of data, and saves its data directories as samples.

make.py runs this with the binary of a release. The nodes listen on ports 1 to 3, so that a test
that restarts them cannot reach an unrelated node.
"""

import pathlib
import shutil
import signal

from tests.support import fake_runner, harness, runner_fixture

FILES = "record", "record.held", "history", "jobs", "cordoned", "delayed", "expected"


class MakeData(harness.ClusterTest):
    samples = None  # The directory that gets a subdirectory for each node.

    def test_data(self):
        self.voters = [self.node(port=port) for port in (1, 2, 3)]
        first, second, third = self.voters
        first.start(DUCK_PROMISE="1s")
        harness.until("the first node is the goose", first.is_goose)
        for node in second, third:
            node.start(DUCK_JOIN=first.address)
        self.until_voters(self.voters, 3)
        for node in second, third, first:
            self.hand_over_to(node, second)
        self.succeed("set", "replace-after", "1h")
        runners = [self.runner(node) for node in (first, second)]
        self.move_service()
        self.stop_slowly_for_cordon()
        self.let_lease_lapse()
        self.run_jobs()
        self.succeed("disable", "mail", "--because", "restore")
        self.succeed("enable", "mail")
        self.succeed("wait", "--name", "mail")
        self.succeed("disable", "mail", "--because", "migration")
        self.succeed("cordon", third.address)
        harness.until("the third node stores its cordon", (third.data / "cordoned").exists)
        for runner in runners:
            runner.stop()
        self.announce_services()
        self.save()

    def succeed(self, *words):
        harness.until(f"`{' '.join(words)}` succeeds",
                      lambda: self.voters[0].command(*words)[0] == 0)

    def runner(self, node):
        runner = self.node(runner_fixture.Runner, node.port)
        runner.log = node.log.with_stem(f"runner-{node.port}")
        self.addCleanup(shutil.rmtree, "/run/duckduckgoose-names/mail", ignore_errors=True)
        return runner.start_for("mail", "--", "sh", "-c",
                                f"cd {self.folder}; echo $$ >pid; "
                                "trap 'rm slow && sleep 3; exit 0' TERM; sleep infinity & wait")

    def move_service(self):
        for node in self.voters[0], self.voters[1], self.voters[0]:
            self.succeed("handover", "--name", "mail", "--to", node.address, "--because", "test")

    def stop_slowly_for_cordon(self):
        pathlib.Path(self.folder, "slow").touch()
        self.succeed("cordon", self.voters[0].address)
        self.succeed("uncordon", self.voters[0].address)
        self.succeed("handover", "--name", "mail", "--to", self.voters[0].address)

    def announce_services(self):
        """Announces a unit with the default takeover delay, and a task of the library."""
        for name, hello in (("db", {"delay_us": 10_000_000, "default_delay": True}),
                            ("task", {"stays": True})):
            runner = fake_runner.FakeRunner(fake_runner.Book(), self.voters[0], name, **hello)
            self.addCleanup(runner.kill)
        files = [node.data / name for node in self.voters for name in ("delayed", "expected")]
        harness.until("each node stores both services", lambda: all(it.exists() for it in files))

    def let_lease_lapse(self):
        first, *others = self.voters
        for node in others:
            node.stop()
        harness.until("the service stops for lack of a quorum",
                      lambda: first.command("status", "--quiet", "--name", "mail")[0] != 0)
        # The history records a lost quorum only if it lasts for a second.
        self.assertEqual(first.command("wait", "--timeout", "2s")[0], 75)
        for node in others:
            node.start()
        self.until_voters(self.voters, 3)
        self.succeed("wait", "--name", "mail")

    def run_job(self, name, script, *options):
        return harness.call("only", "--job", name, "--every", "1d", *options, "--node",
                            self.voters[0].address, "--", "sh", "-c", script)[0]

    def run_jobs(self):
        self.assertEqual(self.run_job("backup", "true"), 0)
        self.assertEqual(self.run_job("report", "exit 7"), 7)
        self.run_job_with_notes()

    def run_job_with_notes(self):
        """The job leaves a process behind, and kills its service."""
        self.succeed("handover", "--name", "mail", "--to", self.voters[0].address)
        self.succeed("wait", "--name", "mail")
        self.run_job("dump", f"sleep 1000 & kill -9 $(cat {self.folder}/pid)", "--name", "mail")
        harness.until("the job's record has both notes", lambda: any(
            it.get("killed") and it.get("service_down")
            for it in self.ask(self.voters[0], "/jobs")["jobs"]))

    def save(self):
        for node in self.voters:
            node.signal(signal.SIGTERM)
        for number, node in enumerate(self.voters, 1):
            self.assertEqual(node.wait(), 0, node.words())
            folder = self.samples / str(number)
            folder.mkdir(parents=True)
            for name in FILES:
                if (node.data / name).exists():
                    shutil.copyfile(node.data / name, folder / name)
