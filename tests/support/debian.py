"""A Debian 12 of their own for the machines of the tests. Needs root and debootstrap.

Set DEBIAN_SUITE=trixie to get Debian 13 instead.

Each set of packages is installed once, from the sources of this system's apt, and is kept in
~/.cache/duckduckgoose/debian/ for all clones. Remove that folder while no test runs, to get newer
packages or the space back.
"""

import fcntl
import hashlib
import os
import re
import subprocess
import sys

from . import CACHE, skips
from .processes import output_of

SUITE = os.environ.get("DEBIAN_SUITE", "bookworm")
ROOTS = CACHE / "debian"
# Each machine has these packages.
USUAL = ("systemd-sysv", "dbus", "libpam-systemd", "iproute2", "procps", "cron", "curl", "jq",
         "haproxy", "python3")
SECONDS_MAX = 1200
# The scripts get the new root as $1.
BASE = f"""
debootstrap --variant=minbase {SUITE} "$1" "$MIRROR"
echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/unsafe-io"
"""
INSTALL = """
cd "$1"
shift
printf %s "$SOURCES" >etc/apt/sources.list
printf %s "$PROXIES" >etc/apt/apt.conf.d/proxies
cp --dereference --remove-destination /etc/resolv.conf /etc/hosts etc
printf '#!/bin/sh\\nexit 101\\n' >usr/sbin/policy-rc.d  # No package may start its service here.
chmod +x usr/sbin/policy-rc.d
mount -t proc proc proc
chroot . apt-get update
chroot . apt-get install --yes --no-install-recommends "$@"
chroot . apt-get clean
rm -r usr/sbin/policy-rc.d etc/apt/apt.conf.d/proxies var/lib/apt/lists/*
: >etc/apt/sources.list
: >etc/resolv.conf
"""


def sources():
    """The addresses, suites and components from which this system gets Debian's packages."""
    form = "$(ORIGIN) $(REPO_URI) $(CODENAME) $(COMPONENT)"
    lines = output_of("apt-get", "indextargets", "--format", form, "Created-By: Packages")
    found = (it.split()[1:] for it in lines.splitlines() if it.startswith("Debian "))
    return sorted({(uri, re.sub("^(bookworm|trixie)", SUITE, suite), component)
                   for uri, suite, component in found if suite.startswith(("bookworm", "trixie"))})


def sources_list():
    return "".join(f"deb {' '.join(it)}\n" for it in sources())


def mirror():
    """The address of the base system."""
    if not sources():  # An image of a container comes without the lists of apt.
        subprocess.run(["apt-get", "-qq", "update"], check=False)
    found = [uri for uri, suite, _ in sources() if suite == SUITE]
    return found[0] if found else skips.skip_all(f"needs an apt source for Debian {SUITE}")


def proxies():
    """The lines of apt's configuration that lead to this system's proxies."""
    return "".join(f"{it}\n" for it in output_of("apt-config", "dump").splitlines()
                   if re.match(r"Acquire::\w+::.*Proxy", it))


def variables():
    """The environment of the scripts. debootstrap does not read the configuration of apt."""
    known = {f"{scheme}_proxy": proxy for scheme, proxy in re.findall(
        r'(?m)^Acquire::(https?)::Proxy "(http.*)";', proxies())}
    return known | {key: it for key, it in os.environ.items() if key.endswith("_proxy")} | {
        "MIRROR": mirror(), "SOURCES": sources_list(), "PROXIES": proxies(), "LC_ALL": "C.UTF-8",
        "DEBIAN_FRONTEND": "noninteractive", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}


def kept(script, *words, environment=dict):
    """The folder that this script has filled, now or in an earlier run.

    The folder gets its name only when the script has succeeded. The script has its own mounts and
    processes, and they hold the lock as well. So nothing is mounted below the folder of an
    interrupted run, and nothing writes there, when the next run removes it.
    """
    done = ROOTS / hashlib.sha256(repr((script, words)).encode()).hexdigest()[:16]
    if done.exists():
        return done
    ROOTS.mkdir(mode=0o700, parents=True, exist_ok=True)  # It has programs with the setuid bit.
    partial, log = done.with_suffix(".partial"), done.with_suffix(".log")
    with open(done.with_suffix(".lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if done.exists():
            return done
        print(f"making {done}, which takes some minutes once", flush=True)
        subprocess.run(["rm", "-rf", "--one-file-system", partial], check=True)
        partial.mkdir()
        with open(log, "w", encoding="utf-8") as output:
            code = subprocess.run(
                ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--pid", "--fork",
                 "--kill-child", "--mount-proc", "sh", "-euc", script, "sh", partial, *words],
                env=environment(), stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                pass_fds=[lock.fileno()], umask=0o022, timeout=SECONDS_MAX, check=False).returncode
        if code != 0:
            sys.exit(log.read_text(encoding="utf-8", errors="replace")[-2000:] + f"see {log}")
        partial.chmod(0o755)
        subprocess.run(["sync", "--file-system", partial], check=True)
        partial.rename(done)
    return done


def root_with(*packages):
    """The root of a Debian that also has these packages. Nobody may write there."""
    usual = kept(BASE + INSTALL, *USUAL, environment=variables)
    if not packages:
        return usual
    return kept(f'cp --archive "$1/../{usual.name}/." "$1"' + INSTALL, *sorted(packages),
                environment=variables)
