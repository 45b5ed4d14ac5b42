"""A spare that lacks the program in its service file. Needs root, for a private /etc and /run."""

import pathlib

from tests.support import harness, sandbox
from tests.support.runner_fixture import Runner, ServiceTest

NAMES = pathlib.Path("/etc/duckduckgoose/names.d")


class MissingProgram(ServiceTest):
    def blamed(self):
        return [it["nodes"] for it in self.a.survey()["findings"] if "program in CMD" in it["what"]]

    def start_spare(self, node, *words):
        runner = self.node(Runner, node.port)
        runner.log = pathlib.Path(self.folder, f"spare-{node.port}.log")
        runner.start_for(self.name, *words)

    def test_is_a_finding_until_it_is_installed_unless_a_hook_might_provide_it(self):
        self.run_at(self.a.port)
        self.until_state("running")
        program = pathlib.Path(self.folder, "mailer")
        (NAMES / self.name).write_text(f"CMD={program}\n")
        # The spare with the hook starts first, so that it also finishes its check first.
        self.start_spare(self.b, "--on-goose", "true")
        self.until_machines("running", "waiting")
        self.start_spare(self.c)
        harness.until("the spare without a hook is a finding",
                      lambda: [self.c.address] in self.blamed())
        self.assertEqual(self.blamed(), [[self.c.address]])
        program.symlink_to("/bin/true")
        harness.until("the finding is gone", lambda: not self.blamed())

    def test_makes_a_handover_prefer_another_spare(self):
        self.run_at(self.a.port)
        self.until_state("running")
        self.run_at(self.b.port, "--priority", "1")
        self.until_machines("running", "waiting")
        (NAMES / self.name).write_text(f"CMD={self.folder}/mailer\n")
        self.start_spare(self.c)
        harness.until("the spare is a finding", self.blamed)
        code, out, err = self.a.command("handover", "--name", self.name)
        self.assertEqual((code, err), (0, ""))
        self.assertIn(self.b.address, out)


if __name__ == "__main__":
    sandbox.main()
