"""Installs the RPM on three machines with systemd and firewalld, as docs/install.md says. Then
downgrades, upgrades, reinstalls and removes it while services are running.

usage: rpm_test.py FOLDER-OF-THE-PACKAGES; needs rpmbuild and what upgrade_test.py needs

The machines run Debian, whose RPM database is empty, so a package without files stands in for their
shell and systemd. With DEBIAN_SUITE=bullseye, they have systemd 247, the oldest supported version.
"""

import subprocess

from tests.lint.readme import readme
from tests.packaging import machines, upgrade_test
from tests.released import building
from tests.support import ROOT, harness, pages, skips

INSTALL, OPEN_PORT, REMOVE = readme.blocks_of(pages.section("install.md", "RPM package"))
CREATE_USER, = readme.blocks_of(pages.section("install.md", "Older systemd versions"))
SYSTEMD_SPEC = """
Name: systemd
Version: %{number}
Release: 1
Summary: Stand-in
License: none
BuildArch: noarch
Provides: /bin/sh
%description
%files
"""
PROCESSES = "ps -e -o comm= | sed -En '/duck|ddg|mailer|nginx|renderer/p'"
NEEDRESTART = "/etc/needrestart/conf.d/duckduckgoose.conf"
# Imitates an old systemd that ignores LoadCredential=. Versions before 240 do not set
# STATE_DIRECTORY either.
OLD_SYSTEMD = """
sed -e /Credential=/d -e '/^ExecStart=/i UnsetEnvironment=%s' \\
  /usr/lib/systemd/system/duckduckgoose.service >/etc/systemd/system/duckduckgoose.service
printf '#!/bin/sh\\necho "systemd %d (%d-1)"\\n' >/usr/local/bin/systemctl
chmod +x /usr/local/bin/systemctl
/bin/systemctl daemon-reload
! /bin/systemctl restart duckduckgoose
rm /usr/local/bin/systemctl /etc/systemd/system/duckduckgoose.service
"""


class Rpm(upgrade_test.Upgrade):
    package_files = "*.rpm"
    programs = "firewalld", "netbase", "rpm"  # netbase provides /etc/protocols for firewalld.
    version_command = "rpm --query --queryformat '%{VERSION}' duckduckgoose 2>/dev/null"

    def type(self, blocks):
        """Runs the documented steps, but installs the RPM instead of the Debian package."""
        for block in blocks:
            if block.text.startswith("apt install"):
                self.install_for_the_first_time()
            else:
                super().type([block])

    def pretend_systemd(self, version):
        (self.shared / "systemd.spec").write_text(SYSTEMD_SPEC)
        subprocess.run(["rpmbuild", "-bb", "--quiet", f"--define=number {version}",
                        f"--define=_topdir {self.shared}", self.shared / "systemd.spec"],
                       check=True)
        self.on_each(f"rpm --upgrade /shared/RPMS/noarch/systemd-{version}-1.noarch.rpm")

    def install_for_the_first_time(self):
        self.pretend_systemd(246)
        code, output = self.machines["a"].call(INSTALL.text)
        self.assertNotEqual(code, 0)
        self.assertIn("systemd < 247 conflicts with duckduckgoose", output)

        self.pretend_systemd(247)
        for output in self.on_each(INSTALL.text):
            self.assertNotIn("still running", output)
        self.assertEqual(self.on_each("systemctl is-active duckduckgoose || true"),
                         ["inactive\n"] * 3)
        self.on_each("systemctl start firewalld")
        super().type([OPEN_PORT])
        if int(self.machines["a"].run("systemctl --version").split()[1]) < 252:
            super().type([CREATE_USER])

    def restart_nodes(self):
        """Restarts one duck first, to check a cluster with mixed versions."""
        duck = next(it for it in self.machines.values()
                    if it.call("duckduckgoose status --quiet")[0] != 0)
        duck.run("systemctl restart duckduckgoose && duckduckgoose wait")
        if self.install_command == INSTALL.text:  # Old binaries give no RPM-specific advice.
            duck.until_printed(["... runs version ..."], "duckduckgoose status --all")
            self.assertNotIn("apt install", duck.call("duckduckgoose status --all")[1])
        duck.until_printed(["... 3 of 3 voters, ..."], "duckduckgoose status")
        super().restart_nodes()

    def test_can_be_downgraded_upgraded_reinstalled_and_removed(self):
        self.machines["a"].run(f"duckduckgoose set promise {upgrade_test.PROMISE_S}s")
        self.until_all_run(2)
        self.on_each(f"echo '# edited' >>{NEEDRESTART}; chmod 751 /etc/duckduckgoose/names.d; "
                     "chgrp worker /etc/duckduckgoose/names.d")

        earlier = self.shared / "earlier"
        earlier.mkdir()
        subprocess.run([ROOT / "packaging/rpm/build.sh", self.earlier_packages, earlier],
                       check=True)
        self.install_command = INSTALL.text.replace("--upgrade", "--upgrade --oldpackage")
        self.replace(earlier)
        self.install_command = INSTALL.text
        self.replace(machines.current_packages())
        self.install_command = INSTALL.text.replace("--upgrade", "--reinstall")
        self.install(machines.current_packages())
        self.assertEqual(self.on_each(
            f"systemctl is-active duckduckgoose duckduckgoose@mail; tail -n 1 {NEEDRESTART}; "
            "stat --format='%a %G' /etc/duckduckgoose/names.d"),
            ["active\nactive\n# edited\n751 worker\n"] * 3)

        self.check_removal_keeps_the_data()
        self.assert_none_ran_twice()
        self.check_error_names_an_old_systemd()

        self.on_each(f"{REMOVE.text}\nrm -f /etc/tmpfiles.d/duckduckgoose.conf")
        self.assertEqual(self.on_each(PROCESSES), [""] * 3)
        self.assertEqual(self.on_each("find /etc /run /usr /var -name '*duckduckgoose*'"),
                         [f"{NEEDRESTART}.rpmsave\n"] * 3)

    def check_removal_keeps_the_data(self):
        (name, _, _), _, _ = self.beats.starts("nginx")[-1]
        machine, settings = self.machines[name], [*self.settings()]
        self.assertIn("nginx", machine.run(PROCESSES))
        machine.run("rpm --erase duckduckgoose")
        self.assertEqual(machine.run(PROCESSES), "")
        self.assertNotIn("10.0.0.7", machine.run("ip address"))
        harness.until(f"nginx starts on a machine other than {name}",
                      lambda: self.beats.starts("nginx")[-1][0][0] != name)

        machine.run(INSTALL.text)
        machine.reboot()
        machine.until_printed(["... 3 of 3 voters, ...", "web ... 3"], "duckduckgoose status")
        self.assertEqual([*self.settings()], settings)

    def check_error_names_an_old_systemd(self):
        too_old = "systemd {} does not support LoadCredential=; upgrade to systemd 247 or later"
        for machine, version, unset, cause in zip(
                self.machines.values(), (239, 246, 247), ("STATE_DIRECTORY HOME", "", ""),
                (too_old.format(239), too_old.format(246), "Permission denied")):
            machine.run(OLD_SYSTEMD % (unset, version, version))
            machine.until_printed(
                [f"...cannot read the secret file /etc/duckduckgoose/secret: {cause}...",
                 "...status=78/CONFIG"], "journalctl --unit=duckduckgoose --output=cat")


if __name__ == "__main__":
    skips.need_namespaces()
    Rpm.earlier_packages = building.packaged(building.PREVIOUS_COMMIT) / "package"
    machines.main(Rpm)
