"""Two examples from the manual that depend on systemd: mail through Debian's Exim, delivered
locally, and floating-ip.sh as another user, with files in place of a cloud provider.

usage: systemd_test.py DIRECTORY-OF-THE-PACKAGE; needs what tests/packaging/machines.py needs
"""

import re

from tests.packaging import machines
from tests.support import harness, pages

MONITORING = (pages.DOCS / "monitoring.md").read_text()
ADDRESS = (pages.DOCS / "virtual-ip.md").read_text()
PROVIDER = """cd /usr/local/bin
echo hostname >my-id
echo '[ ! -e /shared/api/down ] && cat /shared/api/route' >where-is-ip
echo 'hostname >/shared/api/route' >route-ip-here
chmod +x my-id where-is-ip route-ip-here
"""


class Examples(machines.MachinesTest):
    programs = "exim4-daemon-light", "bsd-mailx"

    def setUp(self):
        super().setUp()
        self.set_up_cluster()

    def start(self, name, text):
        for machine in self.machines.values():
            machine.run(f"cat >/etc/duckduckgoose/names.d/{name} <<'END'\n{text}\nEND\n"
                        f"systemctl enable --now duckduckgoose@{name}\n"
                        f"duckduckgoose wait --name {name} --running")

    def test_mail_hook_delivers_a_message_when_a_service_starts_or_stops(self):
        self.on_each("systemctl stop exim4")  # A retry by Exim would hide a killed delivery.
        hook = re.search(r"(?m)^DUCK_ON_CHANGE=.*\| mail.*", MONITORING)[0]
        self.start("web", f"HOLD=yes\n{hook}")
        inbox = "grep -h ^Subject: /var/mail/*"
        self.a.until_printed(["Subject: web is running on a"], inbox)
        self.a.run("duckduckgoose handover --name web --to b")
        self.a.until_printed(["Subject: web is stopped on a"], inbox)
        self.b.until_printed(["Subject: web is running on b"], inbox)

    def test_floating_ip_script_works_and_reports_an_outage_as_a_non_root_user(self):
        api = self.shared / "api"
        api.mkdir()
        (api / "route").touch()
        for path, mode in (self.shared, 0o755), (api, 0o755), (api / "route", 0o666):
            path.chmod(mode)
        self.on_each(PROVIDER + "useradd worker")
        command = re.search(r"(?m)^CMD=HOME=/root (.*floating-ip.*)", ADDRESS)[1]
        self.start("mail", f"CMD=POLL_INTERVAL=0.2 REPORT_AFTER=1 {command}")
        self.follow(pages.section("services.md", "Run a service as another user"))
        self.a.until_healthy()
        self.assertNotIn("CMD", self.a.run("duckduckgoose status --all"))
        target = "b" if (api / "route").read_text() == "a\n" else "a"
        self.a.run(f"duckduckgoose handover --name mail --to {target}")
        self.a.until_printed([target], "cat /shared/api/route")
        (api / "down").touch()
        harness.until("`status --all` mentions mail-route",
                      lambda: "mail-route" in self.a.call("duckduckgoose status --all")[1])

        # The user `worker` can report problems as mail-route, but must not be able to run a
        # command under that or any other service name.
        run = "runuser -u worker -- env XDG_RUNTIME_DIR=/tmp/worker timeout 3 duckduckgoose run"
        spare = self.c if target == "a" else self.a
        spare.call(f"{run} --name mail-route --contain sweep -- touch /tmp/ran")
        spare.run("test ! -e /tmp/ran")
        self.assertIn("not allowed", spare.call(f"{run} --name other-route -- true")[1])


if __name__ == "__main__":
    machines.main(Examples)
