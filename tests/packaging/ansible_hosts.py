"""Machines that Ansible manages through SSH and sudo, and the project from docs/ansible.md."""

import os
import re
import shutil
import signal
import subprocess
import time

import yaml

from tests.packaging import machines, observers, upgrade_test
from tests.support import ROOT, debian, pages

ROLE = ROOT / "packaging/ansible/duckduckgoose"
PLAY_LIMIT_S = 900
PREPARE = """
useradd --create-home admin
install -D -m 644 key.pub ~admin/.ssh/authorized_keys
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
install service /usr/local/bin/mailer
install service /usr/local/bin/nginx
cp nginx.service /etc/systemd/system
systemctl enable nginx
"""
SSH_CONFIG = """User admin
IdentityFile {0}/package/key
IdentitiesOnly yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel ERROR
"""
ANSIBLE_CONFIG = """[defaults]
interpreter_python = auto_silent
timeout = 30
vault_password_file = password
[ssh_connection]
pipelining = true
control_path_dir = sockets
ssh_args = -F ssh_config -o ControlMaster=auto -o ControlPersist=20s -o ServerAliveInterval=5
"""


class Encrypted(str):
    """The output of ansible-vault, which the inventory marks with `!vault`."""


yaml.SafeDumper.add_representer(
    Encrypted, lambda dumper, it: dumper.represent_scalar("!vault", str(it), "|"))


class AnsibleTest(machines.MachinesTest):
    """`self.variables` and `self.hosts` are parts of the inventory, which each play rereads."""

    programs = "openssh-server", "rpm", "sudo"

    def setUp(self):
        self.beats = self.enterContext(observers.Recorder())
        super().setUp()
        files = self.shared / "package"
        (files / "service").write_text(upgrade_test.SERVICE)
        (files / "nginx.service").write_text(machines.NGINX)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", files / "key"],
                       check=True)
        self.on_each(PREPARE)

        self.project = self.shared / "project"
        shutil.copytree(ROLE, self.project / "roles/duckduckgoose")
        (self.project / "files").symlink_to(files)
        (self.project / "ansible.cfg").write_text(ANSIBLE_CONFIG)
        (self.project / "password").write_text("test")
        (self.project / "ssh_config").write_text(SSH_CONFIG.format(self.shared) + "".join(
            f"Host {name}\nHostName {ip}\n" for name, ip in machines.IPS.items()))
        self.inventory, self.playbook = map(yaml.safe_load, re.findall(
            r"(?s)```yaml\n(.*?)```", pages.section("ansible.md", "Set up a cluster with Ansible")))
        self.hosts, self.variables = map(self.inventory["duckduckgoose"].get, ("hosts", "vars"))
        self.variables["duckduckgoose_package"] = os.path.basename(self.package)
        self.variables["duckduckgoose_settings"] = {"DUCK_PROMISE": f"{upgrade_test.PROMISE_S}s"}
        self.services = self.variables["duckduckgoose_services"]

    def environment(self):
        return os.environ | {"ANSIBLE_HOME": str(self.shared / "home"), "LC_ALL": "C.UTF-8",
                             "ANSIBLE_CONFIG": "ansible.cfg"}

    def encrypted(self, text):
        return Encrypted(subprocess.run(
            ["ansible-vault", "encrypt"], input=text, cwd=self.project, env=self.environment(),
            capture_output=True, text=True, check=True).stdout)

    def ansible(self, *words):
        """Returns the exit code and the output of ansible-playbook."""
        for file, content in ("inventory.yml", self.inventory), ("site.yml", self.playbook):
            (self.project / file).write_text(yaml.safe_dump(content))
        began, log = time.monotonic(), self.project / "output"
        with open(log, "wb") as output, subprocess.Popen(
                ["ansible-playbook", "--inventory", "inventory.yml", "site.yml", *words],
                cwd=self.project, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env=self.environment(), start_new_session=True) as self.process:
            try:
                code = self.process.wait(PLAY_LIMIT_S)
            finally:
                if self.process.poll() is None:
                    os.killpg(self.process.pid, signal.SIGKILL)
        print(f"ansible-playbook {' '.join(words)}: exit code {code} after "
              f"{time.monotonic() - began:.0f} s", flush=True)
        return code, log.read_text()

    def play(self, *words):
        code, output = self.ansible(*words)
        self.assertEqual(code, 0, output[-6000:])
        return output

    def play_changes_nothing(self, *words):
        before = self.invocations()
        output = self.play(*words)
        self.assertEqual(set(re.findall(r" changed=(\d+) ", output)), {"0"}, output)
        self.assertEqual(self.invocations(), before)

    def play_fails(self, reason, *words):
        code, output = self.ansible(*words)
        self.assertNotEqual(code, 0, output[-6000:])
        self.assertIn(reason, output)
        return output

    def invocations(self, units="duckduckgoose*"):
        """Maps each machine to the invocation IDs of its units, which change on every restart."""
        return dict(zip(self.machines, self.on_each(
            f"systemctl show --property=InvocationID '{units}' | sort")))

    def restarted(self, unit, before):
        """Returns the machines that restarted the unit since `before`, in order of restart."""
        changed = [name for name, it in self.invocations(unit).items() if it != before[name]]
        return sorted(changed, key=lambda it: int(self.machines[it].run(
            f"systemctl show --value --property=ExecMainStartTimestampMonotonic {unit}")))

    def goose(self):
        name, = (name for name, it in self.machines.items()
                 if it.call("duckduckgoose status --quiet")[0] == 0)
        return name

    def reinstall(self, name):
        """Replaces a machine with one that has an empty disk."""
        machine = self.machines[name]
        machine.cut_power()
        machines.namespaces.do(f"umount --recursive {machines.DISKS / name}")
        machine.make_disk(debian.root_with(*self.programs))
        machine.set_up()
        self.boot(name)
        machine.run(PREPARE)

    def boot(self, name):
        self.machines[name].start()
        self.machines[name].until_up()

    def starts(self):
        """Waits until both services are running, and returns all starts observed so far."""
        since = time.time()
        for service in "mailer", "nginx":
            self.beats.until_heard(service, self.machines, since)
        return self.beats.all_starts()

    def assert_no_overlap(self):
        self.starts()
        self.beats.verify()
