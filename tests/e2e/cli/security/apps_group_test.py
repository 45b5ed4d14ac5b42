"""Who can use the library, and who can write a service file. Needs root, for a private /etc."""

import json
import os
import pathlib
import shutil
import subprocess

from tests.support import ROOT, fake_runner, fake_store, harness, sandbox, secret_fixture
from tests.support.runner_fixture import Runner

NAMES = pathlib.Path("/etc/duckduckgoose/names.d")
USER, APPS, OTHER, NOGROUP = 12345, 23456, 34567, 65534
ADVICE = "add SupplementaryGroups=duckduckgoose-apps"


def define_group(number=APPS):
    lines = f"root:x:0:\nduckduckgoose-apps2:x:{OTHER}:\n"
    pathlib.Path("/etc/group").write_text(
        lines + (f"duckduckgoose-apps:x:{number}:\n" if number else ""))


class GroupTest(secret_fixture.SecretTest):
    def setUp(self):
        super().setUp()
        define_group()
        shutil.rmtree(NAMES)
        NAMES.mkdir()

    def refusal(self, *groups, primary=USER, **hello):
        """Returns the node's reason for refusing the library, or "" if it accepts."""
        before = os.getgroups()
        os.setgroups(groups)
        os.setegid(primary)
        try:
            response = fake_runner.hello(self.local, USER, **{"version": "library"} | hello)
        finally:
            os.setegid(0)
            os.setgroups(before)
        return response.get("refused", "")


class Sidecar(GroupTest):
    def setUp(self):
        super().setUp()
        self.local = self.node(Runner)
        self.local.data.mkdir()
        for it in self.local.data, pathlib.Path(self.folder):
            it.chmod(0o755)
        socket = self.local.data / "runners.sock"
        self.local.start_as([harness.PROGRAM, "run", "--name", "mail", "--library-socket", socket,
                             "--elector", fake_store.in_a_file(self.folder)])
        # The socket's file exists a moment before the sidecar listens on it.
        harness.until("the sidecar is listening",
                      lambda: fake_runner.connect_to(self.local)).close()

    def test_admits_only_root_and_members(self):
        self.assertIn(ADVICE, self.refusal(OTHER))
        self.assertEqual(self.refusal(APPS), "")
        self.assertNotIn("refused", fake_runner.hello(self.local, 0, version="library"))

    def test_admits_anyone_if_there_is_no_group(self):
        define_group(None)
        self.assertEqual(self.refusal(), "")

    def test_admits_anyone_who_can_enter_a_restricted_directory(self):
        os.chown(self.folder, 0, OTHER)
        os.chmod(self.folder, 0o750)
        self.assertEqual(self.refusal(OTHER), "")


class Members(GroupTest):
    def start(self, group, private_users=True):
        """Like PrivateUsers=yes, `private_users` hides every group except the node's own."""
        self.local = self.node()
        self.local.wrapper = ("setpriv", f"--regid={group}", "--clear-groups",
                              *(("unshare", "--map-current-user") if private_users else ()))
        self.local.start(DUCK_SECRET_FILE=self.secret)
        self.assert_says(self.local, "event=goose")

    def test_node_in_a_user_namespace_accepts_only_members(self):
        self.start(APPS)
        self.assertEqual(self.refusal(*range(1, 2000), APPS), "")
        self.assertEqual(self.refusal(primary=APPS, name="report"), "")
        self.assertIn(ADVICE, self.refusal())
        self.assertIn("usermod --append --groups duckduckgoose-apps", self.refusal())
        self.assertNotIn("PrivateUsers", self.refusal())

    def test_status_has_a_note_about_the_latest_refusal_until_the_refusals_stop(self):
        def status():
            return self.local.command("status", "--all", "--json", "--secret-file", self.secret)[1]

        def status_after_refusals():
            for name in "mail", "report":
                self.assertIn(ADVICE, self.refusal(name=name))
            return "is refusing" in (text := status()) and json.loads(text)

        self.start(APPS)
        survey = harness.until("`status --all` mentions a refusal", status_after_refusals)
        note, = (it["what"] for it in survey["notes"] if "is refusing" in it["what"])
        self.assertRegex(note, f"for service report: .*{ADVICE}")
        self.assertNotIn("is refusing", str(survey["findings"]))
        harness.until("the note has gone",
                      lambda: "notes" in (text := status()) and "is refusing" not in text)
        harness.until("a later refusal brings the note back", status_after_refusals)

    def test_no_other_group_counts_even_if_it_is_the_group_of_the_node(self):
        self.start(OTHER, private_users=False)
        self.assertIn(ADVICE, self.refusal(0, OTHER, primary=OTHER))
        self.assertEqual(self.refusal(APPS), "")

    def test_group_with_the_id_of_unmapped_groups_has_no_members(self):
        define_group(NOGROUP)
        self.start(OTHER)
        self.assertIn(ADVICE, self.refusal(USER, NOGROUP))

    def test_refusal_explains_a_missing_or_hidden_group(self):
        define_group(None)
        self.start(OTHER)
        refusal = self.refusal(APPS, OTHER)
        self.assertIn("groupadd --system duckduckgoose-apps", refusal)
        self.assertIn("in a container, run the program as the node's user instead", refusal)
        define_group()
        self.assertIn("PrivateUsers=no", self.refusal(APPS))

    def test_member_is_refused_unless_the_service_file_is_known_to_be_missing(self):
        self.start(APPS)
        (NAMES / "mail").touch()
        (NAMES / "link").symlink_to("missing")
        for name in "mail", "link":
            self.assertIn(f"{NAMES / name} exists", self.refusal(APPS, name=name))
        os.chown(NAMES, OTHER, OTHER)
        NAMES.chmod(0o700)
        self.assertIn("Permission denied", self.refusal(APPS, name="report"))

    def test_member_gets_only_what_the_library_uses(self):
        self.start(APPS)
        for key, value in (("version", "0.7.0"), ("job", True), ("records", True), ("hook", True),
                           ("vips", ["10.0.0.7"])):
            with self.subTest(key):
                self.assertIn("root", self.refusal(APPS, name=key, **{key: value}))

    def test_owner_of_the_service_file_needs_no_group(self):
        self.start(OTHER, private_users=False)
        (NAMES / "mail").touch()
        os.chown(NAMES / "mail", USER, USER)
        self.assertEqual(self.refusal(), "")


class WritableFile(GroupTest):
    def test_root_runner_warns_but_validate_does_not(self):
        for name, owner, group, mode, warns in (
                ("owner", USER, 0, 0o444, True), ("group", 0, APPS, 0o664, True),
                ("all", 0, 0, 0o646, True), ("readable", 0, APPS, 0o644, False),
                ("root", 0, 0, 0o664, False)):
            with self.subTest(name):
                file = NAMES / name
                file.write_text("CMD=true\n")
                os.chown(file, owner, group)
                file.chmod(mode)
                runner = self.node(Runner).start_for(name)
                self.assert_says(runner, "waiting for the local node")
                self.assertEqual(f"another user can write {file}" in runner.words(), warns)
                code, _, err = harness.call("validate", file)
                self.assertEqual((code, err), (0, ""))


class Generator(GroupTest):
    def setUp(self):
        super().setUp()
        self.units = pathlib.Path("/etc/systemd/system")
        shutil.rmtree(self.units, ignore_errors=True)
        self.link = self.units / "multi-user.target.wants/duckduckgoose.service"
        self.link.parent.mkdir(parents=True)
        self.link.symlink_to(shutil.copy(ROOT / "packaging/duckduckgoose.service", self.units))

    def sets_group(self, text="", path="duckduckgoose.service.d/test.conf"):
        """Runs the generator while this file exists."""
        file, output = self.units / path, pathlib.Path(self.folder, "generator")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"[Service]\n{text}")
        shutil.rmtree(output, ignore_errors=True)
        subprocess.run([ROOT / "packaging/duckduckgoose-apps", output], check=True)
        file.unlink()
        return any("\nGroup=duckduckgoose-apps\n" in it.read_text() for it in output.glob("*/*"))

    def test_packaged_unit_gets_the_group_despite_unrelated_settings(self):
        self.assertTrue(self.sets_group("Nice=4\n#User=worker\nEnvironment=DUCK_PORT=4002"))

    def test_node_with_a_user_a_command_or_writable_paths_keeps_its_group(self):
        for text in (" User = worker", "Group=worker", "DynamicUser=no", "ReadWritePaths=/srv",
                     "ExecStart=/usr/bin/duckduckgoose \\\n  run -- worker", "ExecStartPre=fetch",
                     "StateDirectoryMode=0750", (ROOT / "packaging/run.conf").read_text()):
            with self.subTest(text):
                self.assertFalse(self.sets_group(text))
        for path in "service.d/all.conf", "/run/systemd/system/duckduckgoose.service.d/run.conf":
            with self.subTest(path):
                self.assertFalse(self.sets_group("User=worker", path))

    def test_unit_that_runs_as_root_keeps_its_group(self):
        self.assertFalse(self.sets_group("ExecStart=/usr/bin/duckduckgoose", self.link.name))

    def test_disabled_unit_keeps_its_group(self):
        self.link.unlink()
        self.assertFalse(self.sets_group())

    def test_missing_group_is_not_used(self):
        define_group(None)
        self.assertFalse(self.sets_group())


if __name__ == "__main__":
    sandbox.main()
