"""Runs the README's demo, test and install commands on machines with only Debian's base system.

usage: bare.py README FOLDER [NAME]; needs root, debootstrap and Debian's packages

Each machine is a subdirectory of FOLDER with the base system and its own mount and PID namespaces.
It shares the host's network so that it can install packages. It gets a copy of the sources, without
.git, in a directory whose name contains a space. On the first machine (Debian 13), root runs the
commands in the README's order, and then repeats the demo and the installation. On the second
(Debian 12), a user with sudo runs them in reverse order.

Both machines share the packages and compiler cache in FOLDER/cache, so everything is downloaded and
compiled only once, even if an earlier run was interrupted. Remove that directory to measure how
long a user waits. CPU time is printed too, because the host might be busy with other work.
"""

import pathlib
import re
import resource
import shutil
import socket
import subprocess
import sys
import time
import unittest

from tests.support import debian
from tests.support.processes import output_of

NOT_COPIED = shutil.ignore_patterns("build", ".git", "__pycache__")
BLOCK = re.compile(r"<!-- not run: tests/packaging/bare\.py [^\n]*-->\n```sh\n(.*?)```", re.DOTALL)
# There is nobody to answer apt's prompt.
TYPED = {"apt install": "apt install --yes"}
CLONE = "/srv/a clone"  # Identical on both machines, because object files embed this path.
# Makes $1 the root directory and runs the remaining arguments in it. This shell stays PID 1, so
# that it reaps orphaned processes.
ENTER = """
mount --make-rprivate /
mount --bind "$1" "$1"
for it in apt/archives ccache; do mount --bind "$1/../cache/$it" "$1/var/cache/$it"; done
cd "$1"
shift
mount --rbind /dev dev
mount --rbind /sys sys
mount -t proc proc proc
mount -t tmpfs tmpfs run
mkdir -p before
pivot_root . before
umount --lazy before
rmdir before
status=0
env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@" || status=$?
exit "$status"
"""
ADD_USER = """
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends sudo
useradd --create-home --shell /bin/bash anna
echo 'anna ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/anna
rm -rf /var/lib/apt/lists/*
"""


def commands():
    """Returns the commands of the README blocks that are marked for this test, without comments."""
    text = "".join(BLOCK.findall(README.read_text()))
    return re.findall(r"^(\S.*?)\s*(?:#.*)?$", text, re.MULTILINE)


def processor_seconds():
    """Returns the total CPU time of all child processes that have been waited for."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class BareSystem:
    def __init__(self, name, suite):
        self.root = FOLDER / name
        shutil.rmtree(self.root, ignore_errors=True)
        output_of("debootstrap", "--variant=minbase", f"--cache-dir={FOLDER / 'cache/base'}",
                  suite, str(self.root), debian.mirror())
        (self.root / "var/cache/ccache").mkdir()
        (self.root / "etc/ccache.conf").write_text("cache_dir = /var/cache/ccache\numask = 000\n")
        apt = self.root / "etc/apt"
        (apt / "sources.list").write_text(debian.sources_list().replace(debian.SUITE, suite))
        (apt / "apt.conf.d/proxies").write_text(debian.proxies())
        shutil.copy("/etc/resolv.conf", self.root / "etc")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n")
        shutil.rmtree(self.root / "var/lib/apt/lists")  # As if `apt-get update` had never run.

    def run(self, *words):
        """Runs a command as root. Its output goes to FOLDER/NAME.log. Returns its exit code."""
        with open(f"{self.root}.log", "ab") as log:
            return subprocess.run(
                ["unshare", "--mount", "--pid", "--fork", "--kill-child", "bash", "-euc", ENTER,
                 "enter", str(self.root), *words],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False).returncode


class Bare(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        for it in "base", "apt/archives/partial", "ccache":
            (FOLDER / "cache" / it).mkdir(parents=True, exist_ok=True)

    def follow(self, machine, user, typed):
        shutil.copytree(README.parent, machine.root / CLONE.lstrip("/"), ignore=NOT_COPIED)
        self.assertEqual(machine.run("chown", "-R", f"{user}:", CLONE), 0)
        for command in typed:
            for short, whole in TYPED.items():
                command = command.replace(short, whole)
            begin, used = time.monotonic(), processor_seconds()
            code = machine.run("su", "--login", user, "-c", f"cd '{CLONE}' && {command}")
            seconds, used = time.monotonic() - begin, processor_seconds() - used
            print(f"{machine.root.name}: {command}: {seconds:.0f} s, of processors {used:.0f} s",
                  flush=True)
            self.assertEqual(code, 0, f"expected `{command}` to succeed; see {machine.root}.log")

    def test_root_can_run_the_readme_commands_in_order(self):
        demo, test, install = commands()
        self.follow(BareSystem("root", "trixie"), "root", [demo, test, install, demo, install])

    def test_user_can_run_the_readme_commands_in_reverse_order(self):
        machine = BareSystem("user", "bookworm")
        self.assertEqual(machine.run("bash", "-euc", ADD_USER), 0)
        self.follow(machine, "anna",
                    [it.replace("apt ", "sudo apt ") for it in reversed(commands())])


if __name__ == "__main__":
    README, FOLDER = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
    unittest.main()
