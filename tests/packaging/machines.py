"""Three machines with systemd, and tests that run the documented commands on them verbatim.

Each test sets up a cluster as docs/install.md describes. The first then runs a command on the
goose, recovers from quorum loss (docs/troubleshooting.md) and uninstalls everything. The second
moves a virtual IP between two machines (docs/virtual-ip.md). The third runs services
(docs/services.md) while nodes, services and a machine fail.

usage: machines.py FOLDER-OF-THE-PACKAGE; needs root, systemd-nspawn and debootstrap

Each machine is a container with its own Debian root (see debian.py), and boots all enabled units.
Its writes stay in memory. The only host directory that it sees is the test's, as /shared. Only
`scp` is faked: the test itself copies the files to the other machine.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

from tests.lint.readme import readme
from tests.support import (debian, driver, harness, namespaces, pages, processes, scratch, skips,
                           status_client)

# The disks are mounted here, in the test's mount namespace. They are not under the test's
# directory, because an interrupted test deletes that directory along with anything still mounted in
# it.
DISKS = pathlib.Path("/mnt")
IPS = {name: f"10.0.0.{number}" for number, name in enumerate("abc", 1)}
SCP = """#!/bin/sh
# scp -p FILE MACHINE:FOLDER
to="$(dirname "$0")/../${3%%:*}${3#*:}"
mkdir -p "$to" && cp -p "$2" "$to"
"""
# The mount points of the cgroup hierarchies: v1, v2 or both.
GROUPS = [it for it in map(pathlib.Path, (
    "/sys/fs/cgroup", "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified"))
          if (it / "cgroup.procs").exists()]
NETWORK = """[Match]
Name=eth0
[Network]
Address={}/24
LinkLocalAddressing=no
IPv6AcceptRA=no
"""


def current_packages():
    """The directory of the packages under test, which these tests take in place of the binary."""
    return pathlib.Path(harness.PROGRAM).resolve()


class Machine:
    def __init__(self, name, shared, root, options):
        self.name, self.shared, self.options = name, shared, options
        self.link = f"duck{IPS[name][-1]}"  # The name of its bridge port and network namespace.
        self.groups = [it / f"ddg-test-{os.getpid()}-{name}" for it in GROUPS]
        (shared / name).mkdir()  # Receives the files that other machines send with `scp`.
        self.console = open(shared / f"{name}.console", "wb")
        self.disk = self.make_disk(root)
        self.set_up()
        self.start()

    def __repr__(self):
        return f"machine {self.name}"

    def make_disk(self, root):
        """Mounts an in-memory overlay on `root`. Changes survive a simulated power cut."""
        memory = DISKS / self.name
        namespaces.do(f"mount --mkdir -t tmpfs none {memory}")
        for it in "root", "upper", "work", "disk":
            (memory / it).mkdir()
        subprocess.run(["mount", "-o", "bind,ro", root, memory / "root"], check=True)
        namespaces.do(f"mount -t overlay none {memory}/disk -o lowerdir={memory}/root,"
                      f"upperdir={memory}/upper,workdir={memory}/work")
        return memory / "disk"

    def set_up(self):
        """Configures the machine like Debian's installer, so its own name resolves to loopback."""
        hosts = "".join(f"{'127.0.1.1' if it == self.name else ip} {it}\n"
                        for it, ip in IPS.items())
        for file, text in {"hostname": f"{self.name}\n", "hosts": f"127.0.0.1 localhost\n{hosts}",
                           "machine-id": f"{os.urandom(16).hex()}\n",
                           "systemd/network/eth0.network": NETWORK.format(IPS[self.name])}.items():
            (self.disk / "etc" / file).write_text(text)
        systemctl = f"systemctl --quiet --root={self.disk}"
        namespaces.do(f"{systemctl} enable systemd-networkd")
        namespaces.do(f"{systemctl} mask console-getty apt-daily.timer apt-daily-upgrade.timer")

    def start(self):
        """Boots the machine with a new network stack, so no address or firewall rule survives."""
        for line in (f"link delete {self.link}", f"netns delete {self.link}",
                     f"netns add {self.link}",
                     f"link add {self.link} type veth peer name eth0 netns {self.link} "
                     f"address 02:00:0a:00:00:0{IPS[self.name][-1]}",
                     f"link set {self.link} master net0 up"):
            namespaces.do(f"ip {line}")
        self.process = subprocess.Popen(
            ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--console=pipe",
             f"--directory={self.disk}", f"--bind={self.shared}:/shared", f"--machine={self.name}",
             "--resolv-conf=off", "--timezone=off", "--link-journal=no",
             f"--network-namespace-path=/run/netns/{self.link}", "--capability=CAP_NET_ADMIN",
             *self.options, "--boot"],
            # Use cgroup v2, as Debian does, even if the host also has v1 hierarchies.
            env=os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1",
                              # Allow `sysctl` to configure the machine's own network namespace.
                              "SYSTEMD_NSPAWN_API_VFS_WRITABLE": "network"},
            stdin=subprocess.DEVNULL, stdout=self.console, stderr=self.console,
            preexec_fn=self.enter_groups)

    def enter_groups(self):
        """Moves this process into new control groups, because each systemd needs its own."""
        for it in self.groups:
            it.mkdir()
            (it / "cgroup.procs").write_text(str(os.getpid()))

    def first_process(self):
        return processes.child_named(self.process.pid, "systemd")

    def proc(self):
        """The machine's own /proc, which does not exist while the machine is down."""
        first = self.first_process() or processes.child_named(self.process.pid, "systemd-shutdow")
        return os.path.join("/proc", str(first), "root", "proc")

    def has_power(self):
        return self.process.poll() is None

    def is_up(self):
        assert self.process.poll() is None, (self.shared / f"{self.name}.console").read_text()
        return self.first_process() and self.call("systemctl is-active multi-user.target")[0] == 0

    def until_up(self):
        harness.until(f"machine {self.name} has booted", self.is_up, 2 * harness.LIMIT)

    def reboot(self, command="systemctl poweroff"):
        """With --keep-unit, systemd-nspawn exits even on a reboot, so this boots it again."""
        self.call(command)  # The shutdown might kill the shell, so ignore its exit code.
        self.process.wait(harness.LIMIT)
        self.cut_power()
        self.start()
        self.until_up()

    def call(self, text):
        """Runs a script as root in the package directory. Returns its exit code and output."""
        # A shutdown briefly stops every process. If nsenter were the parent, it would then stop
        # itself and never reap the script, which blocks the shutdown. So timeout(1) forks instead.
        done = subprocess.run(
            ["nsenter", f"--target={self.first_process()}", "--all", "--no-fork",
             "timeout", "--foreground", "0", "env", "-i", "--chdir=/shared/package",
             "PATH=/shared/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
             "bash", "-euc", text],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, timeout=harness.LIMIT, check=False)
        return done.returncode, done.stdout

    def run(self, text):
        """Like call(), but the command must succeed. Returns only the output."""
        code, output = self.call(text)
        assert code == 0, (
            f"expected `{text}` to succeed on machine {self.name}, but it exited with {code}:\n"
            f"{output}{self.why_units_failed(output)}")
        return output

    def status(self, options):
        """Returns the parsed output of `duckduckgoose status`."""
        command = f"duckduckgoose status {options} --json"
        return status_client.printed_by(lambda: self.call(command)[1])

    def get(self, path):
        """Returns the parsed body of the local node's response."""
        return status_client.printed_by(lambda: self.call(f"curl -fsS 'localhost:4001{path}'")[1])

    def until_connected(self):
        self.until_printed(["... 3 of 3 voters, survives 1 failure"], "duckduckgoose status")

    def is_healthy(self):
        """Whether `status --all` finds no problem, other than a busy test host."""
        return not status_client.problems(self.status("--all"))

    def until_healthy(self):
        harness.until(f"`status --all` on machine {self.name} finds no problem", self.is_healthy)

    def why_units_failed(self, output):
        """systemctl reports that a job failed, but only the journal has the cause."""
        return "".join(self.call(f"journalctl --unit={it} --output=short-precise --lines=20")[1]
                       for it in re.findall(r"Job for (\S+) failed", output))

    def until_printed(self, lines, text):
        harness.until(f"`{text}` on machine {self.name} prints {lines}",
                      lambda: readme.is_printed(lines, self.call(text)[1]),
                      show=lambda: self.call(text)[1])

    def cut_power(self):
        if self.first_process():
            os.kill(self.first_process(), signal.SIGKILL)
        self.process.wait()
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)

    def end(self):
        self.cut_power()
        self.console.close()
        try:
            scratch.check_logs(self.disk / "var/log/journal")  # Short messages are not compressed.
        finally:
            namespaces.do(f"umount --recursive {DISKS / self.name}")


@contextlib.contextmanager
def partitioned(*victims):
    """Partitions these machines. Their links stay up, so they notice only through timeouts."""
    def set_ports(change):
        subprocess.run(["ip", "-batch", "-"], check=True, text=True,
                       input="".join(f"link set {it.link} {change}\n" for it in victims))
    set_ports("nomaster")
    try:
        yield
    finally:
        set_ports("master net0")


class MachinesTest(harness.ClusterTest):
    """A test that has the machines a, b and c."""

    packages = None  # The directory from which to install. The default is current_packages().
    package_files = "*.deb"  # The pattern for the package file that the test installs.
    programs = ()  # Extra Debian packages to preinstall on the machines.
    nspawn_options = ()  # Extra arguments for systemd-nspawn.
    machines = {}

    def setUp(self):
        super().setUp()
        self.shared = pathlib.Path(self.folder)
        for name in "bin", "package":
            (self.shared / name).mkdir()
        (self.shared / "bin/scp").write_text(SCP)
        (self.shared / "bin/scp").chmod(0o755)
        self.packages = self.packages or current_packages()
        package, = self.packages.glob(self.package_files)
        self.package = shutil.copy(package, self.shared / "package")
        root = debian.root_with(*self.programs)
        self.machines = {}
        for name in IPS:
            self.machines[name] = self.make_machine(name, root)
            self.addCleanup(self.machines[name].end)
        self.a, self.b, self.c = self.machines.values()
        for machine in self.machines.values():
            machine.until_up()

    def make_machine(self, name, root):
        return Machine(name, self.shared, root, self.nspawn_options)

    def collect_logs(self):
        logs = self.on_each("journalctl --identifier=duckduckgoose --output=cat")
        self.logs_text = "\n".join(logs)

    def on_each(self, text):
        """Runs a script on all machines in parallel, and returns their outputs."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda it: it.run(text), self.machines.values()))

    def follow(self, page):
        """Runs the commands of a documentation page on the machines that the page specifies."""
        self.type(readme.blocks_of(page))

    def type(self, blocks):
        for block in blocks:
            for machine in map(self.machines.get, block.machines):
                if block.how == "until printed":
                    machine.until_printed(block.prints, block.text)
                else:
                    machine.run(block.text)
            if "scp" in block.text:
                for name, machine in self.machines.items():
                    machine.run(f"cp -a ../{name}/. /")

    def set_up_cluster(self, promise=harness.PROMISE):
        """Follows docs/install.md, and raises the election timeout to allow for a busy host."""
        self.follow(pages.section("install.md", "Set up three machines"))
        self.a.run(f"duckduckgoose set promise {promise}")

    def set_up_with_a_witness(self):
        """Follows "Two machines and a witness" in docs/install.md."""
        start = "systemctl enable --now duckduckgoose"
        blocks = readme.blocks_of(pages.section("install.md", "Set up three machines"))
        block, = (it for it in blocks if start in it.text)
        block.text = block.text.replace(start, "")
        after = blocks.index(block) + 1
        self.type(blocks[:after])
        self.machines["c"].run("echo DUCK_WITNESS=yes >>/etc/default/duckduckgoose")
        for machine in self.machines.values():
            machine.run(start)
        self.type(blocks[after:])

    def restart_one_after_the_other(self):
        """Follows "Rolling upgrade" in docs/upgrading.md."""
        install, restart = readme.blocks_of(pages.section("upgrading.md", "Rolling upgrade"))
        self.type([install])
        for machine in self.machines.values():
            machine.run(restart.text)
            machine.until_connected()


class Machines(MachinesTest):
    def test_documented_steps_run_a_command_recover_from_quorum_loss_and_uninstall(self):
        self.follow(pages.section("install.md", "Set up three machines"))
        for record in self.on_each("duckduckgoose record"):
            self.assertIn("cluster.name", record, "expected `record` to find the state file")

        drop_in = (pages.DOCS.parent / "packaging/run.conf").read_text()
        (self.shared / "package/run.conf").write_text(
            drop_in.replace("/usr/local/bin/worker", "/bin/sleep infinity"))
        self.on_each("install -D run.conf /etc/systemd/system/duckduckgoose.service.d/run.conf; "
                     "systemctl daemon-reload")
        self.restart_one_after_the_other()
        copies = "duckduckgoose status --quiet && echo goose; pgrep --exact sleep | wc --lines"
        harness.until("the goose runs the only copy of the command",
                      lambda: sorted(self.on_each(copies)) == ["0\n", "0\n", "goose\n1\n"])

        block = drop_in[drop_in.index("#User="):drop_in.index("# For a command")]
        lifted = re.sub("(?m)^#(?=[A-Z])", "", block).replace("User=worker", "User=daemon")
        self.on_each(f"cat >/etc/systemd/system/duckduckgoose.service.d/sudo.conf <<'END'\n"
                     f"[Service]\n{lifted}END\nsystemctl daemon-reload")
        self.restart_one_after_the_other()
        self.on_each("grep --quiet 'NoNewPrivs:.0' /proc/$(pgrep --oldest duckduckgoose)/status")

        self.lose_the_majority()

        # Forbid packages to start services, as many OS images do.
        self.on_each("printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; "
                     "chmod +x /usr/sbin/policy-rc.d")
        self.follow(pages.section("install.md", "Uninstall"))
        self.assertEqual(self.on_each("pgrep --count 'duck|ddg|sleep' || true"),
                         ["0\n"] * 3, "expected no process to remain after uninstalling")
        self.assertEqual(self.on_each("find /etc /usr /var -name '*duckduckgoose*'"), [""] * 3)

    def lose_the_majority(self):
        """Recovers from quorum loss as documented. The lost machines then rejoin one at a time."""
        self.follow(pages.section("operating.md", "Cordon a machine for maintenance"))
        page = (pages.DOCS / "troubleshooting.md").read_text(encoding="utf-8")
        diagnose, recover = readme.blocks_of(page)
        self.type([diagnose])
        a, *others = self.machines.values()
        for machine in others:
            machine.run("systemctl stop duckduckgoose")
        self.type([recover])
        a.until_printed(["GOOSE ... 1 of 1 voter, cannot survive a failure"],
                        "duckduckgoose status")
        for machine in others:
            machine.run("systemctl start duckduckgoose && duckduckgoose wait")
        a.until_connected()


# A stand-in service that puts its own name in its command line.
SERVICE = """#!/bin/bash
exec -a "service-${0##*/}" sleep infinity
"""
# The warm standby command from docs/services.md. A GET returns the path of the last POST (/pause or
# /resume) and the PID.
RENDERER = """#!/usr/bin/python3
import http.server, os
class Orders(http.server.BaseHTTPRequestHandler):
    last = "/pause"
    def do_POST(self):
        Orders.last = self.path
        self.do_GET()
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{Orders.last} {os.getpid()}".encode())
http.server.HTTPServer(("", 8081), Orders).serve_forever()
"""
NGINX = """[Service]
ExecStart=/usr/local/bin/nginx
[Install]
WantedBy=multi-user.target
"""
KILL_NODE = "kill -KILL $(pgrep --parent $(systemctl show --value --property=MainPID " \
            "duckduckgoose) ddg-node); duckduckgoose wait"


class Address(MachinesTest):
    def has_it(self, machine):
        return machine.call("ip address show eth0 | grep --quiet 10.0.0.5/")[0] == 0

    def test_virtual_ip_fails_over_between_two_machines_with_a_witness(self):
        self.set_up_with_a_witness()
        self.follow((pages.DOCS / "virtual-ip.md").read_text(encoding="utf-8"))
        for _ in range(2):
            holder, = harness.until("a machine has the VIP", lambda: [
                it for it in self.machines.values() if self.has_it(it)])
            self.assertNotEqual(holder.name, "c")
            holder.run("systemctl stop duckduckgoose")
            other = self.machines["b" if holder.name == "a" else "a"]
            harness.until(f"machine {other.name} has the VIP", lambda it=other: self.has_it(it))
            self.assertFalse(self.has_it(holder))
            holder.run("systemctl start duckduckgoose")
            other.until_printed(["GOOSE ... 3 of 3 voters, survives 1 failure"],
                                "duckduckgoose status")


class NamesTest(MachinesTest):
    """A test whose machines have been set up as docs/services.md describes."""

    service = SERVICE  # The script that each service runs.
    promise = None  # The election timeout, set before any service starts. None keeps the default.

    def setUp(self):
        super().setUp()
        for file, text in ("service", self.service), ("nginx.service", NGINX), ("render", RENDERER):
            (self.shared / "package" / file).write_text(text)
        self.on_each(
            "useradd --system worker; "
            "install service /usr/local/bin/mailer; install service /usr/local/bin/nginx; "
            "install render /usr/local/bin/renderer; "
            "cp nginx.service /etc/systemd/system; systemctl enable --now nginx")
        self.follow(pages.section("install.md", "Set up three machines"))
        if self.promise:
            self.machines["a"].run(f"duckduckgoose set promise {self.promise}")
        text = (pages.DOCS / "services.md").read_text(encoding="utf-8")
        self.follow(text.partition("## Run a second cluster")[0])


class Services(NamesTest):
    promise = harness.PROMISE  # The services' leases must outlast a node's restart.

    def setUp(self):
        super().setUp()
        self.eight = "auth billing chat feed orders search stock upload".split()
        self.on_each(f"for it in {' '.join(self.eight)}; do "
                     "install service /usr/local/bin/$it; "
                     "echo CMD=/usr/local/bin/$it >/etc/duckduckgoose/names.d/$it; "
                     "systemctl enable --now duckduckgoose@$it; done")
        self.follow(pages.section("upgrading.md", "Upgrade the runners"))

    def look(self):
        """Maps each service to (machine, PID). Returns None unless each one runs exactly once."""
        found = [(line.split()[1].removeprefix("service-"), (machine, line.split()[0]))
                 for machine, output in zip(self.machines.values(), self.on_each(
                     "pgrep --list-full '^sleep$' || true"))
                 for line in output.splitlines()]
        names = ["mailer", "nginx", *self.eight]
        return dict(found) if sorted(it for it, _ in found) == sorted(names) else None

    def all_run(self):
        return harness.until("exactly one copy of each service is running", self.look)

    def warnings(self):
        return "".join(self.on_each("journalctl --identifier=duckduckgoose --priority=warning "
                                    "--output=short-precise --lines=15"))

    def moves(self, service, text):
        """Runs `text` on the service's active machine, and waits for the service to move."""
        machine, _ = self.all_run()[service]
        machine.run(text)
        harness.until(f"{service} has left machine {machine.name} and each service runs once",
                      lambda: (self.look() or {}).get(service, [machine])[0] is not machine)
        return machine

    def test_are_spread_across_machines_and_survive_failures(self):
        before = self.all_run()
        self.assertEqual(len({machine for machine, _ in before.values()}), 3,
                         "expected the services to be spread over three machines")
        machine, process = before["mailer"]
        self.assertEqual(machine.run(f"stat --format=%U /proc/{process}"), "worker\n")

        # Imitate systemd 247, under which the node cannot use the socket directory.
        # Only a runner that runs as root can then find the node.
        old = next(it for it in self.machines.values() if it is not machine)
        old.run("printf '[Service]\\nRuntimeDirectory=\\n' "
                ">/etc/systemd/system/duckduckgoose.service.d/old.conf; "
                "systemctl daemon-reload; systemctl stop duckduckgoose; "
                "rm -rf /run/duckduckgoose; systemctl start duckduckgoose")
        self.restart_one_after_the_other()
        self.machines["b"].run(KILL_NODE)
        self.machines["b"].until_connected()
        for service, place in self.all_run().items():
            if place != before[service]:
                self.fail(f"expected {service} to survive a node restart:\n{self.warnings()}")

        self.moves("mailer", "systemctl stop duckduckgoose@mail").run(
            "systemctl start duckduckgoose@mail")
        has_address = "ip address show eth0 | grep --quiet 10.0.0.7"
        self.moves("nginx", f"{has_address}; duckduckgoose handover --name web")
        harness.until("the VIP is on the machine that runs nginx",
                      lambda: self.look()["nginx"][0].call(has_address)[0] == 0)
        self.systemd_starts_its_service_only_with_the_name()
        self.warm_command_moves_without_a_restart()
        self.does_nothing_without_its_file()
        self.survive_the_death_of_a_machine()

        for block in readme.blocks_of(pages.section("install.md", "Uninstall")):
            self.on_each(block.text)
        self.assertEqual(self.on_each("pgrep --count 'duck|ddg|sleep' || true"), ["0\n"] * 2)
        self.assertEqual(self.on_each("find /etc /run /usr /var -name '*duckduckgoose*'"), [""] * 2)
        self.assertNotIn("10.0.0.7", "".join(self.on_each("ip address")))

    def systemd_starts_its_service_only_with_the_name(self):
        here, _ = self.all_run()["nginx"]
        self.on_each("systemctl start nginx")
        here.run("systemctl restart nginx")
        self.assertIs(self.all_run()["nginx"][0], here)
        _, process = self.look()["nginx"]
        here.run("systemctl kill --signal=KILL duckduckgoose@web")
        harness.until("the old nginx process is gone", lambda: here.call(f"kill -0 {process}")[0])
        broken = self.moves("nginx", "chmod -x /usr/local/bin/nginx; systemctl restart nginx")
        broken.run("chmod +x /usr/local/bin/nginx")

    def renderers(self):
        """Returns the machines whose renderer is active, and the PIDs of all renderers."""
        answers = [it.split() for it in self.on_each("curl -fsS localhost:8081")]
        return ([name for name, it in zip(self.machines, answers) if it[0] == "/resume"],
                [process for _, process in answers])

    def warm_command_moves_without_a_restart(self):
        self.machines["a"].until_printed(["render ... 3"], "duckduckgoose status")
        before, = harness.until("a renderer is active", lambda: self.renderers()[0])
        _, pids = self.renderers()
        self.machines[before].run("duckduckgoose handover --name render")
        after, = harness.until("a renderer is active again", lambda: self.renderers()[0])
        self.assertNotEqual(after, before)
        self.assertEqual(self.renderers()[1], pids)

    def does_nothing_without_its_file(self):
        name = self.eight[0]
        unit, file = f"duckduckgoose@{name}", f"/etc/duckduckgoose/names.d/{name}"
        for text, why in (f"mv {file} /root", f"cannot read {file}"), \
                         (f"echo DUCK_VIP=10.0.0.8 >{file}", f"{file} does not define what"), \
                         (f"echo DUCK_GRACE=3 >>{file}", f"{file}: DUCK_GRACE"):
            machine = self.moves(name, f"{text}; ! systemctl restart {unit}")
            self.assertIn(why, machine.run(f"journalctl --unit={unit} --output=cat"))
            machine.until_printed(
                [f"{machine.name}:4001: its runner rejected the configuration ..."],
                f"duckduckgoose status --name {name}")
            machine.run(f"echo CMD=/usr/local/bin/{name} >{file}; systemctl start {unit}")

    def survive_the_death_of_a_machine(self):
        dead, _ = self.all_run()["nginx"]
        namespaces.do(f"ip link set {dead.link} down")
        del self.machines[dead.name]
        dead.cut_power()
        self.all_run()


class Rounds(driver.Rounds, MachinesTest):
    """Rounds of faults on machines that have been set up as docs/install.md describes."""

    patience_s = 120  # After three failures on a machine, a service is retried a minute later.

    def setUp(self):
        super().setUp()
        self.follow(pages.section("install.md", "Set up three machines"))

    def logs(self):
        seconds = time.monotonic() - self.began + 2
        script = (f"journalctl --since=-{seconds:.0f}s --output=short-precise; set +e; "
                  "systemctl list-jobs; systemctl --failed; duckduckgoose status --all")
        return "\n".join(f"--- {name}\n{it.call(script)[1]}" for name, it in self.machines.items())


def prepare(test):
    """Enters the namespaces for machines with the packages in `test.programs`."""
    skips.need_namespaces()
    debian.root_with(*test.programs)  # apt has no network access in the test's namespaces.
    namespaces.enter()
    namespaces.do(f"mount -t tmpfs none {DISKS}")


def main(test=MachinesTest):
    prepare(test)
    harness.main()


if __name__ == "__main__":
    del Rounds  # unittest would load this base class as a test, because it has runTest().
    main()
