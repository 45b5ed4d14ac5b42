"""The web UI gives the same verdict as `status --all`, for real faults of each kind.

usage: verdict_test.py PROGRAM LIBRARY
"""

import pathlib
import sys

from tests.e2e.page.fixture import PageTest, main
from tests.support import harness
from tests.support.library_fixture import SOURCES, WorkersTest
from tests.support.runner_fixture import ServiceTest

VERDICT = """document.body?.matches('.known') && {
    warns: document.querySelector('.no-goose, [data-look=warn], [data-look=bad], #top .warn')
        !== null,
    findings: [...document.querySelectorAll('#findings li')].map(
        (it) => [it.dataset.code, it.querySelector('code')?.textContent ?? '']).sort() }"""


class VerdictTest(PageTest):
    def until_both_find(self, node, *codes):
        """Waits until the page and the command have the same findings and remedies, with `codes`.

        Without `codes`, both must find nothing.
        """
        def verdicts():
            found = node.survey()["findings"]
            ours = sorted([it["code"], it.get("command") or ""] for it in found)
            return {"warns": bool(found), "findings": ours}, self.run_in_page(VERDICT)

        def agree():
            command, page = verdicts()
            found = {code for code, _ in command["findings"]}
            return page == command and (found >= set(codes) if codes else not found)
        harness.until(f"`status --all` and the page agree on {list(codes)}", agree,
                      show=lambda: (verdicts(), self.browser.text()))


class Nodes(VerdictTest):
    def test_forgotten_cordon_beside_a_witness_and_a_dead_node(self):
        first = self.first()
        second, witness = self.joined(first), self.joined(first, DUCK_WITNESS="yes")
        goose = self.until_voters([first, second, witness], 3)
        duck = second if goose is first else first
        self.look_at(duck)
        self.until_both_find(duck)
        harness.until("`cordon` succeeds", lambda: goose.command("cordon", duck.address)[0] == 0)
        self.until_both_find(duck, "no_successor")
        self.until_shown("1 problem needs attention", without=["survives"])
        harness.until("`uncordon` succeeds",
                      lambda: goose.command("uncordon", duck.address)[0] == 0)
        self.until_both_find(duck)
        witness.kill()
        self.until_both_find(duck, "unreachable")

    def test_failed_job_on_a_single_node(self):
        node = self.first_for_services()
        self.look_at(node)
        self.until_both_find(node)
        words = "only", "--job", "backup", "--every", "1d", "--node", node.address, "--"
        self.assertEqual(harness.call(*words, "false")[0], 1)
        self.until_both_find(node, "job_failing")
        self.assertEqual(harness.call(*words, "true")[0], 0)
        self.until_both_find(node)


class Services(VerdictTest, ServiceTest):
    def test_missing_spare_and_crash_loop(self):
        crashes = self.script(f"until [ -e {self.switch} ]; do sleep 0.1; done; exit 4")
        self.look_at(self.c)
        self.run_at(self.a.port, cmd=crashes)
        self.until_both_find(self.c, "name_alone")
        self.run_at(self.b.port, cmd=crashes)
        self.until_both_find(self.c)
        self.switch.touch()
        self.until_both_find(self.c, "name_unhealthy")


class Library(VerdictTest, WorkersTest):
    def test_task_that_keeps_failing_while_its_service_is_running(self):
        node, mode = self.first_for_services(), pathlib.Path(self.folder, "mode")
        mode.write_text("fail")
        self.look_at(node)
        self.worker(node, sys.executable, "-B", SOURCES / "unreliable_worker.py", mode)
        self.until_both_find(node, "name_unhealthy")
        self.until_shown("the task raised ConnectionRefusedError", "mail running on")
        mode.write_text("work")
        self.until_both_find(node)


if __name__ == "__main__":
    main()
