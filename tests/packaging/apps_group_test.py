"""Applications in the group duckduckgoose-apps use the library on machines with a shared secret.

usage: apps_group_test.py DIRECTORY-OF-THE-PACKAGE; needs what machines.py needs
"""

import shutil

from tests.packaging import machines
from tests.support import skips

GROUP = "duckduckgoose-apps"
MEMBER = f"SupplementaryGroups={GROUP}"
APPLICATION = """import signal, sys, duckduckgoose
duckduckgoose.lead(sys.argv[1], lambda turn: print("leading", flush=True), takeover_delay=1)
signal.pause()
"""
NODE_PID = "$(systemctl show --value --property=MainPID duckduckgoose)"
RESTART = "systemctl restart duckduckgoose && duckduckgoose wait"
INSTALL_RUN_CONF = """mkdir -p /etc/systemd/system/duckduckgoose.service.d
sed 's|/usr/local/bin/worker|sleep infinity|; %s' /usr/share/doc/duckduckgoose/examples/run.conf \\
  >/etc/systemd/system/duckduckgoose.service.d/run.conf
"""
AS_DAEMON = "s/^#User=.*/User=daemon/; s/^#DynamicUser/DynamicUser/"


class Applications(machines.MachinesTest):
    def setUp(self):
        super().setUp()
        self.set_up_cluster()
        shutil.copytree(self.packages / "library", self.shared / "package/library")
        (self.shared / "package/app.py").write_text(APPLICATION)
        self.on_each("dpkg --install library/*.deb; install app.py /usr/local/bin")

    def start(self, machine, name, *settings, prints="leading"):
        properties = " ".join(f"--property={it}" for it in settings)
        machine.run(f"systemd-run --unit={name} {properties} python3 /usr/local/bin/app.py {name}")
        machine.until_printed([prints], f"journalctl --unit={name} --output=cat")

    def groups(self):
        """Returns the name of each node's group, or "" if the group is dynamic."""
        return [it.strip() for it in self.on_each(
            f"getent --service=files group $(ps -o gid= {NODE_PID}) | cut -d: -f1")]

    def test_members_lead_and_can_read_nothing_and_other_users_are_refused(self):
        self.start(self.a, "web", "User=www-data", MEMBER)
        self.start(self.a, "dynamic", "DynamicUser=yes", MEMBER)
        self.start(self.a, "stranger", "User=www-data", prints=f"...add {MEMBER} ...")
        self.assertIn("=yes", self.a.run("systemctl show --property=PrivateUsers duckduckgoose"))
        as_member = f"setpriv --reuid=www-data --regid={GROUP} --clear-groups"
        for path in ("/etc/duckduckgoose/secret", "/var/lib/duckduckgoose/record",
                     "/run/credentials/duckduckgoose.service/secret",
                     f"/proc/{NODE_PID}/environ"):
            self.a.run(f"test -r {path}; {as_member} test ! -r {path}")
        self.a.run(f"{as_member} test ! -w /run/duckduckgoose")

        # A disabled unit is unloaded when it stops, so it reads a new drop-in without a reload.
        self.a.run("systemctl disable --now duckduckgoose\n"
                   + INSTALL_RUN_CONF % AS_DAEMON + RESTART)
        self.b.run(f"groupdel {GROUP}; {RESTART}")
        self.c.run("systemctl stop duckduckgoose; useradd --system --user-group duckduckgoose; "
                   f"systemctl daemon-reload; {RESTART}")
        self.assertEqual(self.groups(), ["daemon", "", GROUP])
        self.assertIn(self.c.run("id --group duckduckgoose").strip(),
                      self.c.run(f"grep ^Groups: /proc/{NODE_PID}/status").split())
        self.start(self.a, "beside-command", "DynamicUser=yes", MEMBER)
        self.start(self.c, "beside-permanent-user", "DynamicUser=yes", MEMBER)


if __name__ == "__main__":
    skips.need_namespaces()
    machines.main(Applications)
