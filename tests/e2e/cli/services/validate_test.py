"""`duckduckgoose validate`. Needs root, for a private /etc and /run."""

import os
import pathlib
import subprocess

from tests.e2e.cli.units import unit_test
from tests.e2e.cli.units.unit_test import NAMES, RUN
from tests.support import harness, sandbox

DEFAULTS = pathlib.Path("/etc/default/duckduckgoose")
INVALID = harness.CONFIGURATION


class Validate(unit_test.WithScript):
    make_group = unit_test.WithRunner.make_group

    def setUp(self) -> None:
        super().setUp()
        DEFAULTS.write_text("")
        self.file = self.home / ".Tmp file~"

    def validate(self, *words: object) -> tuple[int, str, str]:
        code, out, err = harness.call("validate", *words, env=harness.environment(**self.variables))
        return code, out, err

    def check(self, text: str, *words: str) -> tuple[int, str]:
        self.file.write_text(text)
        code, _, err = self.validate(*words, self.file)
        return code, err

    def test_a_valid_file_passes_and_nothing_is_run_or_created(self) -> None:
        touch = f"touch {self.home}/ran"
        script = self.home / "store"
        script.write_text(f"#!/bin/sh\n{touch}\n")
        script.chmod(0o755)
        before = sorted(pathlib.Path("/run").rglob("*"))
        for text in (f"CMD={touch}\nDUCK_READY={touch}\nDUCK_ON_DUCK={touch}\nDUCK_CONTAIN=cgroup",
                     f"CMD={touch}\nDUCK_ELECTOR=script:{script}",
                     "CMD=true\nDUCK_ELECTOR=kubernetes:default/mail",
                     "HOLD=yes\nDUCK_VIP=10.0.0.7@lo\nDUCK_HEALTH=HTTP://[::1]/up  # a comment"):
            with self.subTest(text):
                self.assertEqual(self.check(text), (0, ""))
        self.assertFalse((self.home / "ran").exists())
        self.assertEqual(sorted(pathlib.Path("/run").rglob("*")), before)

    def test_errors_match_those_of_the_runner(self) -> None:
        for text in ("CDM=true", "CMD=true\nHOLD=yes", "HOLD=yes\nDUCK_VIP=10.0.0.7",
                     "HOLD=yes\nDUCK_VIP=10.0.0.7@none0", "HOLD=yes\nDUCK_READY=tcp://localhost",
                     "HOLD=yes\nDUCK_PRIORITY=0", "CMD=true\nDUCK_WARM=yes\nDUCK_ONCE=yes",
                     "CMD=true\nDUCK_ELECTOR=script:/none", "UNIT=web\nDUCK_WARM=yes"):
            with self.subTest(text):
                (NAMES / "web").write_text(text)
                code, _, err = self.validate("--name", "web")
                self.assertEqual(code, INVALID)
                of_runner = harness.call("run", "--name", "web")[2]
                self.assertIn(of_runner.removeprefix("duckduckgoose: "), err)

    def test_warnings_do_not_fail_validation(self) -> None:
        code, err = self.check("HOLD=yes\nDUCK_READY=true\nDUCK_HEALHT=x")
        self.assertEqual((code, err.count("warning: "), err.count(str(self.file))), (0, 2, 2), err)

    def test_invalid_values_fail_validation(self) -> None:
        for name in "DUCK_HEALTH_INTERVAL", "DUCK_HEALTH_RETRIES", "DUCK_EXPECT_SPARE":
            with self.subTest(name):
                code, err = self.check(f"HOLD=yes\nDUCK_HEALTH=true\n{name}=x")
                self.assertEqual(code, INVALID)
                self.assertIn(name, err)

    def test_warns_like_the_runner_about_settings_that_can_never_work(self) -> None:
        (NAMES / "proxy").write_text("HOLD=yes\nDUCK_VIP=10.0.0.6@lo, 10.0.0.7/32@lo")
        self.addCleanup((NAMES / "proxy").unlink)
        for text, warning in (
                ("HOLD=yes\nDUCK_HEALTH=localhost:80/healthz", "DUCK_HEALTH: it looks like a URL"),
                ("CMD=true\nDUCK_READY=/none/ready", "DUCK_READY: cannot find program"),
                ("CMD=mailr --queue mail", "CMD: cannot find program"),
                ('CMD=sleep "infinity', "CMD: it has a quote that is not closed"),
                ("CMD=true\nDUCK_READY=http://localhost/\nDUCK_HEALTH=http://localhost/",
                 "the same local URL"),
                ("HOLD=yes\nDUCK_VIP=10.0.0.7@lo", f"is also set in {NAMES}/proxy")):
            with self.subTest(text):
                (NAMES / "web").write_text(text)
                code, _, err = self.validate("--name", "web")
                self.assertEqual((code, err.count("warning: ")), (0, 1), err)
                self.assertIn(warning, err)
                runner = self.node().start("run", "--name", "web")
                self.assert_says(runner, warning)
                runner.process.terminate()
                runner.wait()

    def test_refuses_a_unit_that_another_running_service_already_manages(self) -> None:
        (NAMES / "shop").write_text("UNIT=web")
        self.addCleanup((NAMES / "shop").unlink)
        for state, expected in ("active", INVALID), ("inactive", 0):
            self.on("show", f"case $2 in *@shop*) echo ActiveState={state}; exit;; esac")
            code, err = self.check("UNIT=web", "--name", "web")
            self.assertEqual((code, "web and shop" in err), (expected, expected != 0), err)
        self.assertEqual(self.check("UNIT=web", "--name", "shop"), (0, ""))

    def test_the_unit_order_check_ignores_the_generated_drop_in(self) -> None:
        own, ours = self.home / "web.service", self.home / "zz-duckduckgoose-web.conf"
        ours.write_text("[Unit]\nAfter=db.service\n")
        self.unit_is("active", "both", After="db.service", FragmentPath=own, DropInPaths=ours)
        with open(self.home / "both", "a", encoding="ascii") as both:
            both.write("\nId=db.service\nLoadState=loaded\nActiveState=active\n")
        self.on("show", 'case "$*" in *db.service*) cat both; exit;; esac')
        for text, expected in ("", 0), ("After=a.target \\\n  db.service\n", INVALID):
            own.write_text(text)
            code, err = self.check("UNIT=web db", "--name", "web")
            self.assertEqual((code, "wrong order" in err), (expected, expected != 0), err)

    def test_names_carriage_returns_as_the_cause_of_a_syntax_error(self) -> None:
        for text in "# mail\rCMD=true\r", "CMD=true\rDUCK_PRIORITY=1\r\n":
            code, err = self.check(text)
            self.assertEqual((code, "(CR)" in err), (INVALID, True), err)
        self.assertEqual(self.check("HOLD=yes\r"), (0, ""))
        DEFAULTS.write_text("# systemd accepts them\rDUCK_ALONE=yes\rDUCK_PORT=abc\r")
        self.assertIn('DUCK_PORT: invalid port "abc"', self.validate(DEFAULTS)[2])

    def test_strict_turns_warnings_into_errors(self) -> None:
        for line in "VIP=10.0.0.7@lo", "DUCK_HEALT=true", "DUCK_HEALTH=htp://localhost/":
            self.file.write_text(f"HOLD=yes\n{line}")
            code, out, err = self.validate("--strict", "--name", "web", self.file)
            self.assertEqual((code, out, err.count("error: ")), (INVALID, "", 1), err)
        self.assertEqual(self.check("HOLD=yes", "--strict"), (0, ""))

    def test_recognises_the_nodes_config_by_any_path_or_with_the_node_file_option(self) -> None:
        DEFAULTS.write_text("DUCK_ALONE=yes")
        link = self.home / "link"
        link.symlink_to(DEFAULTS)
        for path in link, "/etc/default//duckduckgoose", os.path.relpath(DEFAULTS):
            self.assertEqual(self.validate(path), (0, f"{DEFAULTS}: ok\n", ""))
        self.assertEqual(self.check("DUCK_ALONE=yes", "--node-file"), (0, ""))
        self.assertEqual(self.check("DUCK_ALONE=yes\nDUCK_PORT=abc", "--node-file")[0], INVALID)
        self.assertIn("DUCK_ON_CHANGE: cannot find",
                      self.check("DUCK_ALONE=yes\nDUCK_ON_CHANGE=notify", "--node-file")[1])
        self.assertIn(f"line 2 of {self.file}",
                      self.check("DUCK_ALONE=yes\nexport DUCK_PORT=1", "--node-file")[1])
        self.assertEqual(self.validate("--node-file", self.home / "none")[0], INVALID)

    def test_an_inherited_error_names_the_file_that_causes_it(self) -> None:
        DEFAULTS.write_text("DUCK_PORT=abc")
        for text, is_inherited in (("HOLD=yes", True), ("HOLD=yes\nDUCK_PORT=xyz", False)):
            code, err = self.check(text)
            self.assertEqual((code, str(DEFAULTS) in err), (INVALID, is_inherited), err)

    def test_name_option_selects_the_service_that_the_file_is_for(self) -> None:
        text = "CMD=true\nDUCK_ELECTOR=kubernetes:default/mail"
        self.assertEqual([self.check(text, "--name", it)[0] for it in ("mail", "web", "Mail")],
                         [0, INVALID, INVALID])
        self.assertEqual(self.validate("--name", "web", self.file, self.file)[0], harness.USAGE)

    def test_every_file_is_checked_even_after_an_error(self) -> None:
        self.file.write_text("HOLD=yes")
        code, out, err = self.validate(self.home / "none", self.home, self.file)
        self.assertEqual((code, out, err.count("error: ")), (INVALID, f"{self.file}: ok\n", 2))

    def test_a_unit_is_checked_without_its_drop_in_and_without_a_reload(self) -> None:
        self.unit_is("inactive", DropInPaths="", ExecCondition="", UnitFileState="enabled")
        code, err = self.check("UNIT=web", "--name", "web")
        self.assertEqual(code, 0, err)
        self.assertIn("systemctl disable --now web.service", err)
        self.unit_is("inactive", LoadState="not-found")
        self.assertEqual(self.check("UNIT=web")[0], INVALID)
        self.assertEqual((self.jobs(), list(RUN.iterdir())), ([], []))

    def test_without_arguments_the_node_and_all_services_are_checked(self) -> None:
        subprocess.run(["mount", "-t", "tmpfs", "none", "/var/lib"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/var/lib"], check=True)
        (NAMES / "web").write_text("HOLD=yes")
        (NAMES / "web~").write_text("a backup")
        join = "# it's a comment\nDUCK_INSECURE=yes\n DUCK_JOIN = \"a:1,\\\nb:1,c:1\" \n"
        for text, expected in ((join + "DUCK_EXPECT='3'", 0), (join + "DUCK_EXPECT=5", INVALID),
                               (join + "DUCK_PROMISE=5", INVALID), ("DUCK_PORT=4002", INVALID),
                               (join + "DUCK_READY=true", INVALID), ("DUCK_ALONE=yes", 0), ("", 0)):
            with self.subTest(text):
                DEFAULTS.write_text(text)
                code, out, err = self.validate()
                self.assertEqual(code, expected, err)
                self.assertIn(f"{NAMES}/web: ok", out)
        (NAMES / "mail").write_text("CDM=true")
        self.assertEqual(self.validate()[0], INVALID)
        self.assertEqual(list(pathlib.Path("/var/lib").iterdir()), [])


if __name__ == "__main__":
    sandbox.main()
