"""Runs the commands of docs/test-a-failover.md on three machines, and checks their results.

usage: failover_test.py DIRECTORY-OF-THE-PACKAGE; needs what tests/packaging/machines.py needs
"""

from tests.lint.readme import readme
from tests.packaging import machines, observers
from tests.support import harness, pages

PAGE = "test-a-failover.md"


def blocks(title: str) -> list[readme.Block]:
    return readme.blocks_of(pages.section(PAGE, title))


class Failover(machines.MachinesTest):
    def setUp(self) -> None:
        super().setUp()
        self.set_up_cluster()
        # Make machine a the goose, so that partitioning it also forces an election.
        harness.until("machine a is the goose", lambda: self.a.call(
            "duckduckgoose status --quiet || duckduckgoose handover --to a")[0] == 0)
        self.scanner = self.enterContext(
            observers.Scanner(self.machines.values(), {"drill": "sleep"}))
        self.scanner.interval_s = 0.05  # Other tests run at the same time and need the CPU.

    def copies(self) -> list[tuple[str, str]]:
        """The machine and the PID of each running copy of the service."""
        return [(it.machine.name, it.pid) for it in self.scanner.processes("drill")]

    def until_only_on(self, *names: str) -> tuple[str, str]:
        def only_copy() -> tuple[str, str] | None:
            copies = self.copies()
            return copies[0] if len(copies) == 1 and copies[0][0] in names else None
        return harness.until(f"the only running copy is on machine {' or '.join(names)}", only_copy)

    def until_a_is_a_spare(self, active: tuple[str, str]) -> None:
        for machine in self.a, self.b:
            machine.until_printed(["... 3 of 3 voters, survives 1 failure",
                                   f"drill ... {active[0]}:4001  running ... 3"],
                                  "duckduckgoose status")
        self.assertEqual(self.copies(), [active], "expected no failback and no restart")

    def test_service_survives_a_crash_a_partition_and_a_reboot(self) -> None:
        self.type(blocks("Create a test service"))
        self.kill_the_process()
        self.pull_the_cable()
        self.reboot_the_machine()
        self.scanner.verify()
        self.type(blocks("Clean up"))
        self.assertEqual(self.copies(), [])
        self.b.until_healthy()

    def kill_the_process(self) -> None:
        killed = self.until_only_on("a")
        self.type(blocks("Kill the process"))
        self.assertNotEqual(self.until_only_on("a"), killed)

    def pull_the_cable(self) -> None:
        pull, status = blocks("Pull the cable")
        # The test decides when the outage ends, so that a busy machine cannot miss it.
        self.assertIn("sleep 30;", pull.text)
        pull.text = pull.text.replace("sleep 30;", "mkfifo /run/plug; cat /run/plug;")
        rules = "ip rule; ip -6 rule"
        before = self.a.run(rules)
        self.type([pull])
        harness.until("the service runs on b or c", lambda: dict(self.copies()).keys() - {"a"})
        self.assertNotIn("a", dict(self.copies()), "expected machine a to stop the service first")
        self.type([status])
        active = self.until_only_on("b", "c")
        self.a.run("echo >/run/plug")
        self.until_a_is_a_spare(active)
        harness.until("machine a's routing rules are restored", lambda: self.a.run(rules) == before)

    def reboot_the_machine(self) -> None:
        commands, history = blocks("Reboot the machine")
        take_back, reboot = commands.text.split(" && ")
        self.a.run(take_back)
        self.until_only_on("a")
        self.a.reboot(reboot)
        self.until_a_is_a_spare(self.until_only_on("b", "c"))
        self.type([history])


if __name__ == "__main__":
    machines.main(Failover)
