"""Builds Debian 12 root file systems for the test machines. Needs root and debootstrap.

Set DEBIAN_SUITE=trixie to get Debian 13 instead.

Each set of packages is installed once from the host's apt sources, and is cached for all clones in
~/.cache/duckduckgoose/debian/. To get newer packages or to free the space, remove that directory
while no test is running.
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
# The packages that every machine has.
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
    """Returns the URI, suite and component of each of the host's Debian apt sources."""
    form = "$(ORIGIN) $(REPO_URI) $(CODENAME) $(COMPONENT)"
    lines = output_of("apt-get", "indextargets", "--format", form, "Created-By: Packages")
    found = (it.split()[1:] for it in lines.splitlines() if it.startswith("Debian "))
    return sorted({(uri, re.sub("^(bookworm|trixie)", SUITE, suite), component)
                   for uri, suite, component in found if suite.startswith(("bookworm", "trixie"))})


def sources_list():
    return "".join(f"deb {' '.join(it)}\n" for it in sources())


def mirror():
    """Returns the URL of the mirror for debootstrap."""
    if not sources():  # Container images ship without apt's package lists.
        subprocess.run(["apt-get", "-qq", "update"], check=False)
    found = [uri for uri, suite, _ in sources() if suite == SUITE]
    return found[0] if found else skips.skip_all(f"needs an apt source for Debian {SUITE}")


def proxies():
    """Returns the proxy settings from the host's apt configuration."""
    return "".join(f"{it}\n" for it in output_of("apt-config", "dump").splitlines()
                   if re.match(r"Acquire::\w+::.*Proxy", it))


def variables():
    """Returns the scripts' environment. debootstrap does not read apt's configuration."""
    known = {f"{scheme}_proxy": proxy for scheme, proxy in re.findall(
        r'(?m)^Acquire::(https?)::Proxy "(http.*)";', proxies())}
    return known | {key: it for key, it in os.environ.items() if key.endswith("_proxy")} | {
        "MIRROR": mirror(), "SOURCES": sources_list(), "PROXIES": proxies(), "LC_ALL": "C.UTF-8",
        "DEBIAN_FRONTEND": "noninteractive", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}


def kept(script, *words, environment=dict):
    """Returns the directory that the script populates, running the script unless it is cached.

    The directory gets its final name only once the script has succeeded. The script runs in its own
    mount and PID namespaces, and its processes inherit the lock. So when the next run removes the
    directory of an interrupted run, nothing is mounted below it and nothing is writing to it.
    """
    done = ROOTS / hashlib.sha256(repr((script, words)).encode()).hexdigest()[:16]
    if done.exists():
        return done
    ROOTS.mkdir(mode=0o700, parents=True, exist_ok=True)  # It contains setuid binaries.
    partial, log = done.with_suffix(".partial"), done.with_suffix(".log")
    with open(done.with_suffix(".lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if done.exists():
            return done
        print(f"making {done}, which takes some minutes once", file=sys.stderr, flush=True)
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
    """Returns a Debian root with these extra packages. Callers must not write to it."""
    usual = kept(BASE + INSTALL, *USUAL, environment=variables)
    if not packages:
        return usual
    return kept(f'cp --archive "$1/../{usual.name}/." "$1"' + INSTALL, *sorted(packages),
                environment=variables)
