"""Runs the Ansible role with the inventory and the playbook of docs/ansible.md on three machines.

usage: ansible_test.py FOLDER-OF-THE-PACKAGE [CLASS]; needs what machines.py needs, ansible-core,
ansible-lint and an SSH client

Both services report to this test 50 times a second, so it sees every start and every overlap
without asking the cluster.
"""

import base64
import hashlib
import json
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from tests.packaging import ansible_hosts, machines, upgrade_test
from tests.released import building
from tests.support import harness, pages, skips

NODE, MAIL = "duckduckgoose", "duckduckgoose@mail"
SECRET = "/etc/duckduckgoose/secret"
QUICKLY = "--extra-vars", "duckduckgoose_timeout=10"
FILTERS = ansible_hosts.ROLE / "filter_plugins/duckduckgoose.py"
YAML_LINES_LIMIT = 350
OMIT = "{{ missing | default(omit) }}"
EMPTY_RPM = f"""
printf '%s\\n' 'Name: {NODE}' 'Version: 0.2.0' 'Release: 1' 'Summary: Empty' 'License: MIT' \\
  %description %files >empty.spec
rpmbuild -bb --define "_rpmdir $PWD" --define '_rpmfilename empty.rpm' empty.spec
"""
# The role identifies a machine by its node, so a second node on c is outside the inventory.
OUTSIDER = f"{machines.IPS['c']}:4002"
START_OUTSIDER = f"""
systemd-run --setenv=DUCK_PORT=4002 {NODE} --join a:4001 --advertise {OUTSIDER} --data /srv/outside
systemd-run --setenv=DUCK_PORT=4002 {NODE} run --name old -- sleep infinity
"""


class Source(unittest.TestCase):
    def test_passes_ansible_lint(self):
        done = subprocess.run(
            ["ansible-lint", "--offline", "--strict", "--profile=production", ansible_hosts.ROLE],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_role_stays_below_the_line_limit(self):
        lines = sum(it.read_text().count("\n") for it in ansible_hosts.ROLE.rglob("*.yml"))
        self.assertIn(lines, range(1, YAML_LINES_LIMIT))

    @staticmethod
    def wait_module():
        with mock.patch.dict(sys.modules, {"ansible.module_utils.basic": mock.Mock()}):
            utils = runpy.run_path(str(ansible_hosts.ROLE / "module_utils/duckduckgoose.py"))
            sys.modules["ansible.module_utils.duckduckgoose"] = mock.Mock(
                has_runner=utils["has_runner"])
            return runpy.run_path(str(ansible_hosts.ROLE / "library/duckduckgoose_wait.py"))

    def test_a_worker_with_short_batches_is_stable_but_a_crash_loop_is_not(self):
        """Each poll has the states of two machines. The first poll finds `running waiting`."""
        for polls, is_stable in ((("starting waiting", "running waiting"), True),
                                 (("stopping waiting", "waiting running"), True),
                                 (("failing waiting", "running waiting"), False),
                                 (("aside running", "aside running"), False),
                                 (("failed running", "waiting running"), False)):
            stability, node = self.wait_module()["Stability"](), mock.Mock()
            for now, poll in zip((0, 5, 11), ("running waiting", *polls)):
                states = poll.split()
                active = int(states[1] == "running")
                node.service.return_value = {
                    "goose": {"id": active}, "token": active, "state": states[active],
                    "state_ms": 1000,
                    "machines": [{"id": id_, "state": it} for id_, it in enumerate(states)]}
                with mock.patch("time.monotonic", return_value=now):
                    why = stability.why_not(node, "batch")
            self.assertEqual(why is None, is_stable, polls)

    def test_a_slow_voter_does_not_block_a_restart_but_a_missing_one_does(self):
        wait = self.wait_module()
        node = mock.Mock(**{"is_leader.return_value": False})
        slow = {"slow": True}
        for voters, connected, member, is_blocked in ((3, 3, slow, False), (3, 2, slow, True),
                                                      (2, 2, slow, True), (3, 3, {}, True)):
            node.status.return_value = {"goose": {"id": "a"}, "tolerates": 0, "voters": voters,
                                        "voters_connected": connected, "members": [member]}
            self.assertEqual(bool(wait["why_not_restartable"](node, "")), is_blocked)

    def test_accepts_only_valid_schedules_and_periods(self):
        filters = runpy.run_path(str(FILTERS))
        for name, valid, invalid in (
                ("schedule_problem", ["@daily", "0 22-2,5 * * *",
                                      "*/90  0-23/2 01,15 Jan-jun mon-fri,7"],
                 ["@DAILY", "* * * *", "* * * * *\n", "* * 0 * *", "* * * * montue",
                  "* * * * mon-sun", "* 22-2 * * *",
                  *(f"{it} * * * *" for it in "0/5 */0 */ 1, ,1 1- -1 1-* 5-60 jan".split())]),
                ("period_problem", ["5m", "1.5 Hours", "366d"], ["1", "0m", "1.2.3m", "53w"])):
            self.assertEqual(list(filter(filters[name], valid + invalid)), invalid)

    def test_accepts_the_malformed_schedules_that_cron_tolerates(self):
        """The expected results come from `crontab -n` on Debian 12."""
        problem = runpy.run_path(str(FILTERS))["schedule_problem"]
        tolerated = "1-2-3 ** *5 *-5 1* */2/3 1-2-3,0/5 0000001 */1000000".split()
        rejected = "10/5 1-20/0 1-60-3 1--2 */0/3 */2x 0/5,1-2-3".split()
        self.assertEqual([it for it in tolerated + rejected if problem(f"{it} * * * *")], rejected)


class Omit(unittest.TestCase):
    """Renders the role's templates for host a, without machines. `--limit` excludes b and c."""

    def render(self, shared, of_a, of_b):
        """Takes the variables of the group and of two hosts. Maps each template to its text."""
        mail = hashlib.sha256(b"# Managed by Ansible.\nCMD=mailer\n").hexdigest()
        machine = {"port": None, "has_cluster": True, "secret_hash": "same", "has_cron": True,
                   "is_debian": True, "loaded_hashes": {"mail": mail}}
        found = {"_ddg_machines": {it: machine | {"id": it, "services": services} for it, services
                                   in (("a", []), ("b", ["web"]), ("c", []))},
                 "_ddg_play_hosts": ["a"], "_ddg_join": list("abc"),
                 "turn": {"unit": {"name": MAIL}}, "duckduckgoose_package": "any.deb"}
        inventory = {NODE: {"hosts": {"a": of_a, "b": of_b, "c": {}}, "vars": shared}}
        texts = {it: f"{{{{ lookup('template', '{ansible_hosts.ROLE}/templates/{it}.j2') }}}}"
                 for it in ("node", "services", "jobs", "problems", "spares")}
        texts["errors"] = "{{ query('duckduckgoose_errors') | join }}"
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        play = {"hosts": "a", "gather_facts": False, "vars": {"of_the_play": "x"},
                "roles": [{"role": str(ansible_hosts.ROLE), "when": False}],
                "tasks": [{"debug": {"msg": texts}}]}
        for name, content in ("inventory", inventory), ("site", [play]):
            (folder / f"{name}.yml").write_text(json.dumps(content))
        done = subprocess.run(
            ["ansible-playbook", "--inventory", "inventory.yml", "site.yml",
             "--extra-vars", json.dumps(found)],
            cwd=folder, env=os.environ | {"ANSIBLE_HOME": str(folder), "LC_ALL": "C.UTF-8"},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return json.loads(re.search(r"(?ms)^ok: \[a\] => (.*?^})", done.stdout)[1])["msg"]

    def test_an_omitted_value_is_treated_as_if_the_inventory_lacked_it(self):
        def inventory(omitted):
            job = {"schedule": "@daily", "every": "1d", "command": "true"}
            services = {"mail": {"CMD": "mailer"} | omitted("DUCK_HEALTH")} | omitted("web")
            return ({"duckduckgoose_settings": {"DUCK_PORT": 4002, "DUCK_PRIORITY": 5}
                     | omitted("DUCK_JOIN", "DUCK_HEALTH"),
                     "duckduckgoose_jobs": {"backup": job | omitted("user", "service")}
                     | omitted("report")},
                    {"duckduckgoose_host_settings": omitted("DUCK_PORT", "DUCK_PRIORITY"),
                     "duckduckgoose_services": services | {
                         "units": {"UNIT": ["one", *omitted("two").values()]}}},
                    {"duckduckgoose_host_settings": {"DUCK_HOST": "{{ of_the_play }}"},
                     "duckduckgoose_services": services | {"other": {"CMD": "{{ of_the_play }}"}}}
                    | omitted("duckduckgoose_address"))

        plain = self.render(*inventory(lambda *keys: {}))
        self.assertIn("DUCK_JOIN=a:4002,b:4002,c:4002\n", plain["node"])
        self.assertIn('b has a service file or runner "web"', plain["problems"])
        self.assertEqual(plain["spares"].strip(), "- b")
        self.assertEqual(self.render(*inventory(lambda *keys: dict.fromkeys(keys, OMIT))), plain)

    def test_a_whole_variable_can_be_omitted(self):
        names = (f"{NODE}_{it}" for it in ("settings", "host_settings", "services", "jobs"))
        self.assertEqual(self.render(dict.fromkeys(names, OMIT), {}, {}), self.render({}, {}, {}))


class RoleTest(ansible_hosts.AnsibleTest):
    def assert_healthy(self):
        """Avoids `status --all`, which also reports a problem if the host is merely busy."""
        self.machines["a"].until_printed(
            ["... 3 of 3 voters, survives 1 failure",
             *(f"{it} ... running ... 2" for it in sorted(self.services))], f"{NODE} status")

    def assert_no_secret_in(self, output):
        secret = self.machines["a"].run(f"cat {SECRET}")
        self.assertNotIn(secret.strip(), output)
        self.assertNotIn(base64.b64encode(secret.encode()).decode(), output)

    def files(self):
        return self.on_each(f"tail -n 99 /etc/default/{NODE} /etc/{NODE}/names.d/* || true")

    def play_is_refused(self, reason, *words):
        before = self.files(), self.invocations()
        output = self.play_fails(reason, *words)
        self.assertEqual((self.files(), self.invocations()), before)
        return output


class NewCluster(RoleTest):
    def test_is_set_up_by_the_first_play_and_unchanged_by_the_second(self):
        self.refuses_bad_input()
        self.machines["b"].run("systemctl start nginx")  # It must stop on b before it starts on a.
        self.variables["duckduckgoose_jobs"]["stamp"] = {
            "schedule": "* * * * *", "every": "1 minute", "service": "mail", "user": "admin",
            "command": "echo \"$USER's\" $(date +%H:\\%M) >>/tmp/stamps"}
        self.assert_no_secret_in(self.play("-vvv", "--diff"))
        self.assert_healthy()
        self.assertEqual(self.on_each("systemctl is-enabled nginx || true"),
                         ["disabled\n", "disabled\n", "enabled\n"])
        self.assertEqual(self.on_each(f"stat --format=%a {SECRET}"), ["600\n"] * 3)
        self.assertEqual(self.machines["c"].run(f"{NODE} status --json | jq -r .role"), "witness\n")
        starts = self.starts()
        self.play_changes_nothing()
        self.play_changes_nothing("--check")
        self.assertEqual(self.starts(), starts)
        self.assert_no_overlap()

        stamps = harness.until("the cron job writes to /tmp/stamps", lambda: "".join(
            self.on_each("cat /tmp/stamps 2>/dev/null || true")).splitlines(), 120)
        self.assertRegex(stamps[0], r"^admin's \d\d:\d\d$")
        self.assertEqual(len(set(stamps)), len(stamps), "expected at most one run per minute")

    def refuses_bad_input(self):
        web = {"CMD": "a \\\n b \\ \r\n c\n", "UNIT": ["a\n", "b\n"], "DUCK_ON_DUCK": "a\nb",
               "DUCK_HEALTH": "a\n# a comment\n"}
        settings = {"DUCK_ON_CHANGE": "a;\nb\n", "DUCK_ON_GOOSE": "a\rb", "DUCK_VIP": ["a\nb"]}
        bad = {"duckduckgoose_services": {"Web": web},
               "duckduckgoose_settings": settings, "duckduckgoose_jobs": {
            "late": {"schedule": "0 24 * * *", "every": "1d", "command": "true"},
            "unitless": {"schedule": "@daily", "every": 1, "command": "true"},
            "poll": {"schedule": "0/5 * * * *", "every": "5m", "command": "true"},
            "long": {"schedule": "@daily", "every": "1d", "command": "%" * 500},
            "split": {"schedule": "@daily", "every": "1d", "command": "true", "user": "admin\n"}}}
        self.hosts["b"] = {"duckduckgoose_address": "{{ ansible_facts.missing }}"}
        output = self.play_fails("cannot create a cluster without b, c", "--limit", "a",
                                 "--extra-vars", json.dumps(bad))
        self.hosts["b"] = None
        for reason in ("invalid service name", "from 0 to 23 instead of 24", "invalid period",
                       "1-5/2 instead of", "is too long", "invalid user",
                       "cannot determine the address of b"):
            self.assertIn(reason, output)
        self.assertEqual(set(re.findall(r"invalid value of (\w+)", output)),
                         {"DUCK_ON_DUCK", *settings})
        for key, value, reason in ("serial", 1, "remove `serial`"), ("strategy", "free", "free"):
            self.playbook[0][key] = value
            self.play_fails(reason)
            del self.playbook[0][key]
        self.assertEqual(self.on_each("find /etc /usr/bin -name 'duckduckgoose*'"), [""] * 3)


class ChangedService(RoleTest):
    def test_moves_only_once_and_never_runs_on_two_machines(self):
        self.variables["duckduckgoose_private"] = []  # Otherwise, --diff shows nothing.
        self.play()
        starts, before = self.starts(), self.invocations(MAIL)
        active = starts["mailer"][-1][0]
        spare = "b" if active == "a" else "a"

        self.services["mail"]["DUCK_HELTH"] = "true"
        self.play_is_refused("did you mean DUCK_HEALTH")
        del self.services["mail"]["DUCK_HELTH"]

        self.services["mail"]["DUCK_READY"] = "test -e /run/ready"
        files = self.files()
        self.assertIn("+DUCK_READY=test -e /run/ready", self.play("--check", "--diff"))
        self.assertEqual((self.files(), self.invocations(MAIL)), (files, before))
        self.play_fails("no machine can take over", *QUICKLY)
        self.assertEqual(self.starts(), starts)
        self.on_each("touch /run/ready")
        # Imitate a play that was interrupted between the change and the restart.
        path = "etc/duckduckgoose/names.d/mail"
        shutil.copyfile(*(self.machines[it].disk / path for it in (spare, active)))
        self.play()
        self.assertEqual(self.restarted(MAIL, before), [spare, active])
        after = self.starts()
        self.assertEqual([it[0] for it in after["mailer"][len(starts["mailer"]):]], [spare])
        self.assertEqual(after["nginx"], starts["nginx"])

        self.services["post"] = self.services.pop("mail")
        self.remove_mail_from(active)
        self.play_is_refused(f"{spare} has a service file", "--limit", active)
        self.remove_mail_from(spare)
        self.play()
        self.assert_healthy()
        self.assert_no_overlap()

    def remove_mail_from(self, name):
        block, = machines.readme.blocks_of(
            pages.section("ansible.md", "Remove or rename a service"))
        self.machines[name].run(block.text)


class Rpm(RoleTest):
    def test_is_installed_only_with_permission(self):
        self.a.run(EMPTY_RPM)
        # RPM 6 has this policy by default.
        self.on_each("mkdir -p /etc/rpm; echo '%_pkgverify_level all' >/etc/rpm/macros")
        self.variables["duckduckgoose_package"] = "empty.rpm"
        self.hosts["b"] = {"duckduckgoose_allow_unsigned": True}
        self.playbook[0] |= {"gather_facts": False, "roles": [], "tasks": [
            {"import_role": {"name": NODE, "tasks_from": "package"}}]}
        self.play_fails("no signature")
        self.assertEqual(self.on_each("HOME=/root rpm --query --all --queryformat '%{NAME}'"),
                         ["", NODE, ""])


class Success(RoleTest):
    def test_is_reported_only_if_the_cluster_matches_the_inventory(self):
        self.use_a_condition_facts_and_the_vault()
        active = self.shows_findings()
        self.assertIn("DUCK_ON_CHANGE=true TOKEN\n", self.files()[0])
        self.assertEqual(self.a.run(f"stat --format=%a /etc/default/{NODE}"), "600\n")
        self.assertIn("sh -c 'true TOKEN'\n", self.a.run(f"cat /etc/cron.d/{NODE}"))
        logged = self.a.run("journalctl --output=cat | grep 'Invoked with'")
        self.assertIn("upgrade_runners=", logged)
        self.assertNotIn("TOKEN", logged)
        self.adds_no_service_while_an_outsider_runs_an_unlisted_one()

        spare = "b" if active == "a" else "a"
        self.services["mail"]["CMD"] = "sleep 8; exit 1"
        self.play_is_refused(f"old file on {spare}:4001", "--limit", active)
        # An interrupted play can leave the spare with a new file that its runner has not loaded.
        self.machines[spare].run(f"sed --in-place '/^CMD=/c CMD={self.services['mail']['CMD']}' "
                                 f"/etc/{NODE}/names.d/mail")
        self.play_is_refused(f"old file on {spare}:4001", "--limit", active)
        self.assertIn(f'[WARNING]: {OUTSIDER} has the service "old"', self.play("--limit", spare))
        self.assertEqual(len(self.starts()["mailer"]), 1)
        self.assert_no_overlap()
        self.play_fails("did not stay up for 10 s", "--limit", active, *QUICKLY)

    def use_a_condition_facts_and_the_vault(self):
        """With --limit, an address that lacked its fact would change the node's file."""
        self.inventory["all"] = {"hosts": {"0-other": {"ansible_host": "c"}}}
        self.playbook[0] |= {"hosts": "all", "order": "sorted", "roles": [
            {"role": NODE, "when": f"'{NODE}' in group_names"}]}
        self.variables["duckduckgoose_address"] = "{{ ansible_facts.hostname }}"
        command = self.encrypted("true TOKEN")
        self.variables["duckduckgoose_settings"]["DUCK_ON_CHANGE"] = command
        self.variables["duckduckgoose_jobs"]["backup"]["command"] = command
        self.services["web"] = self.encrypted("UNIT=nginx.service\nDUCK_READY=test -e /run/up\n")

    def shows_findings(self):
        """Returns the active machine of `mail`."""
        self.a.run("touch /run/up")
        self.assertRegex(self.play(), r"\[WARNING\]: status --all: [^[]*\bweb\b")
        return self.starts()["mailer"][-1].machine

    def adds_no_service_while_an_outsider_runs_an_unlisted_one(self):
        self.c.run(START_OUTSIDER)
        self.a.until_printed(["old ... running ..."], f"{NODE} status")
        self.services["new"] = {"HOLD": True}
        output = self.play_is_refused("cannot add the service", "--limit", "a")
        self.assertIn(f"{OUTSIDER} has the service", output)
        del self.services["new"]


class Passwords(RoleTest):
    FILES = f"/etc/default/{NODE} /etc/{NODE}/names.d/mail /etc/{NODE}/names.d/web"

    def test_are_not_printed_and_their_files_are_private(self):
        self.variables["duckduckgoose_private"] = []
        settings = self.variables["duckduckgoose_settings"]
        settings |= {"DUCK_PORT": 4100, "DUCK_ON_CHANGE": self.encrypted("true 'TOKEN' \"1\"")}
        self.hosts["a"] = self.hosts["b"] = {"vault_word": self.encrypted("TOKEN2")}
        self.variables["duckduckgoose_jobs"]["backup"]["command"] = "true {{ vault_word }}"
        self.services["mail"] |= {"DUCK_READY": self.encrypted("true TOKEN3"),
                                  "DUCK_ON_CHANGE": "{{ vault_wrod }}"}
        self.assertNotIn("TOKEN", self.play_fails("'vault_wrod' is undefined"))
        self.services["mail"]["DUCK_ON_CHANGE"] = "{{ vault_word | qoute }}"  # Fails on c too.
        self.assertNotIn("TOKEN", self.play_fails("mail.DUCK_ON_CHANGE: its template failed"))
        self.services["mail"] |= {"DUCK_READY": None, "DUCK_ON_CHANGE": "true {{ vault_word }}"}
        output = self.play_privately("644 600 644")
        self.assertIn("+UNIT=nginx.service", output)
        self.assertIn("[WARNING]: all users can read a Vault value", output)
        self.a.run(f"runuser -u admin -- {NODE} status --name mail")

        self.services["mail"]["DUCK_HEALTH_RETRIES"] = "{{ vault_word }}"
        self.assertNotIn("TOKEN", self.play_is_refused("DUCK_HEALTH_RETRIES", "--diff"))
        del self.services["mail"]["DUCK_HEALTH_RETRIES"]
        self.variables["duckduckgoose_jobs"]["backup"]["command"] = "true"
        self.variables["duckduckgoose_private"] = ["settings", "services"]
        before = self.invocations()
        self.play_privately("600 600 600")
        self.assertEqual(self.invocations(), before)

    def test_are_private_by_default_but_readable_by_the_runners_user(self):
        self.variables["word"] = "TOKEN"  # As from a wholly encrypted file.
        self.services["mail"] = {"CMD": "PASSWORD={{ word }} exec sleep infinity"}
        self.variables["duckduckgoose_jobs"]["backup"]["command"] = "true {{ word }}"
        self.on_each(f"cd /etc/systemd/system; mkdir -p {NODE}@mail.service.d {NODE}.service.d; "
                     f"printf '[Service]\\nUser=admin\\n' >{NODE}@mail.service.d/user.conf; "
                     f"printf '[Service]\\nPrivateUsers=no\\n' >{NODE}.service.d/names.conf")
        self.play_privately("644 600 600")
        self.assertEqual(self.a.run(f"stat --format=%U {self.FILES}").split(),
                         ["root", "admin", "root"])

    def play_privately(self, modes):
        output = self.play("-vvv", "--diff")
        self.assertNotIn("TOKEN", output)
        self.assertEqual(self.a.run(f"stat --format=%a {self.FILES}").split(), modes.split())
        return output


class SecondAttempt(RoleTest):
    def test_play_completes_a_failed_bootstrap_and_can_then_add_an_enabled_unit(self):
        self.variables["duckduckgoose_settings"] |= {"DUCK_LISTEN": "127.0.0.1"}
        self.play_fails("gave up", *QUICKLY)
        del self.variables["duckduckgoose_settings"]["DUCK_LISTEN"]
        self.play()
        self.on_each("printf '[Service]\\nExecStart=sleep infinity\\n[Install]\\n"
                     "WantedBy=multi-user.target\\n' >/etc/systemd/system/cache.service; "
                     "systemctl enable cache")
        self.services["web"]["UNIT"] = ["cache.service", "nginx.service"]
        self.play()
        self.assert_healthy()
        self.assert_no_overlap()


class Upgrade(RoleTest):
    """Starts from the previous release, which has been set up by hand."""

    def test_restarts_the_goose_last_and_does_not_interrupt_services(self):
        self.set_up_by_hand()
        self.upgrade_nodes()
        version = self.machines["a"].run(f"dpkg-query --show {NODE}").split()[1]
        members = json.loads(self.machines["a"].run(f"{NODE} members --json"))["members"]
        self.assertEqual({it["version"] for it in members}, {version})

        # Upgrade again with unchanged settings. Imitate an interrupted play that has already
        # installed the new package on machine a.
        self.machines["a"].run(
            f"dpkg-deb --raw-extract {NODE}_*.deb /tmp/next; "
            "sed --in-place '/^Version:/s/$/.1/' /tmp/next/DEBIAN/control; "
            "dpkg-deb -Znone --build /tmp/next next.deb; dpkg --install next.deb")
        self.play_is_refused("--allow-downgrades")
        self.variables["duckduckgoose_package"] = "next.deb"
        self.upgrade_nodes()

        starts = self.starts()
        self.play("--extra-vars", "duckduckgoose_upgrade_runners=true")
        for service, after in self.starts().items():
            self.assertEqual(len(after), len(starts[service]) + 1,
                             f"expected {service} to move once")
        self.assert_healthy()
        self.assert_no_overlap()

    def set_up_by_hand(self):
        earlier = building.packaged(building.PREVIOUS_COMMIT)
        shutil.copy(next(earlier.glob("package/*.deb")), self.package)
        self.set_up_with_a_witness()
        shutil.copy(next(self.packages.glob(self.package_files)), self.package)
        self.machines["a"].run(f"{NODE} set promise {upgrade_test.PROMISE_S}s")
        for name, settings in self.services.items():
            self.services[name] = "".join(f"{key}={it}\n" for key, it in settings.items())
            for host in "ab":
                self.machines[host].run(
                    f"systemctl disable nginx; printf '{self.services[name]}' "
                    f">/etc/{NODE}/names.d/{name}; systemctl enable --now {NODE}@{name}")

    def upgrade_nodes(self):
        # Make the inventory's first host the goose, to check that the role still restarts it last.
        if self.goose() != "a":
            harness.until("the handover to machine a succeeds", lambda: self.machines["a"].call(
                f"{NODE} handover --to a")[0] == 0)
        starts, before = self.starts(), self.invocations(NODE)
        self.play()
        self.assertEqual(self.restarted(NODE, before), ["b", "c", "a"])
        self.assertEqual(self.starts(), starts, "expected no service to restart")


class Faults(RoleTest):
    def test_failed_play_stops_early_and_the_next_play_repairs_the_cluster(self):
        self.hosts["b"] = {"duckduckgoose_address": machines.IPS["b"],
                           "duckduckgoose_host_settings": {"DUCK_LISTEN": machines.IPS["b"]}}
        self.play()
        self.stops_at_the_first_node_that_does_not_rejoin()
        starts = self.starts()
        self.restarts_nothing_while_a_member_is_down()
        self.assertEqual(self.starts(), starts, "expected no service to restart")
        self.replaced_machine_joins_the_cluster()
        self.assert_no_overlap()

    def stops_at_the_first_node_that_does_not_rejoin(self):
        before, files = self.invocations(NODE), self.files()
        self.on_each(f"{NODE} secret /etc/wrong; chmod 644 /etc/wrong")
        settings = self.variables["duckduckgoose_settings"]
        settings["DUCK_SECRET_FILE"] = "/etc/wrong"
        self.play_fails("has not joined the cluster", *QUICKLY)
        self.assertEqual(len(self.restarted(NODE, before)), 1)
        self.assertEqual(sum(old != new for old, new in zip(files, self.files())), 1)
        del settings["DUCK_SECRET_FILE"]
        self.play()
        self.assertEqual(len(self.restarted(NODE, before)), 1)
        self.assert_healthy()

    def restarts_nothing_while_a_member_is_down(self):
        witness = self.machines.pop("c")
        witness.run("systemctl disable nginx")  # The role does not touch a witness's units.
        witness.cut_power()
        self.services["new"] = {"HOLD": True}
        self.play_is_refused("cannot add the service")
        del self.services["new"]
        self.variables["duckduckgoose_settings"]["DUCK_PRIORITY"] = 150
        self.play_is_refused("cannot survive a failure", *QUICKLY)
        del self.variables["duckduckgoose_settings"]["DUCK_PRIORITY"]
        self.machines["c"] = witness
        self.boot("c")
        self.assert_healthy()

    def replaced_machine_joins_the_cluster(self):
        """Replaces machine a, because it is the one that generates a new cluster's secret."""
        identity = f"cat {SECRET}; {NODE} status --json | jq .cluster_id"
        before = self.on_each(identity)
        self.reinstall("a")
        self.machines["a"].run(f"mkdir /etc/{NODE}; echo other >{SECRET}")
        self.play_is_refused("different shared secrets", "--limit", "a")
        self.machines["a"].run(f"rm {SECRET}")
        self.assert_no_secret_in(self.play("--limit", "a", "-vvv", "--diff"))
        self.assertEqual(self.on_each(identity), before)
        self.assert_healthy()


if __name__ == "__main__":
    skips.need_namespaces()
    building.packaged(building.PREVIOUS_COMMIT)  # git has no network in the test's namespaces.
    machines.main(RoleTest)
