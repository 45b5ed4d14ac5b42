"""Provides a private Podman and Docker Compose, without an image registry.

usage: podman.py FOLDER COMMAND...; runs a command, such as bash, with them; needs root and
micromamba

FOLDER keeps the images and the layer cache. The base images are stand-ins that are made from
Debian's packages. All processes and mounts are in namespaces that disappear when the program exits.
"""

import contextlib
import ctypes
import os
import pathlib
import subprocess
import sys

from . import conda, debian, namespaces, skips, waiting

INSIDE = "PODMAN_INSIDE"
CLONE_NEWNET = 0x40000000
SOCKET = pathlib.Path("/run/podman.sock")
# The host might itself be a container that is not allowed to raise its limits.
SETTINGS = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
pids_limit = 0
[engine]
runtime = "runc"
"""
WITHOUT_A_REGISTRY = """compat_api_enforce_docker_hub = false
image_default_format = "v2s2"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
"""
APT = """
printf %s "$SOURCES" >"$1/etc/apt/sources.list"
printf %s "$PROXIES" >"$1/etc/apt/apt.conf.d/proxies"
rm -r "$1"/var/cache/apt/archives/*.deb "$1"/var/lib/apt/lists/*
"""
# Like the real image, this has pip but no compiler. Debian's wheels replace the package index.
PYTHON = r"""FROM debian:12
RUN apt-get update && apt-get install --yes --no-install-recommends python-is-python3 python3-pip \
  python3-setuptools-whl python3-wheel-whl && \
  rm -r /usr/lib/python3*/EXTERNALLY-MANAGED /var/lib/apt/lists/* && ! command -v gcc
ENV PIP_NO_INDEX=1 PIP_FIND_LINKS=/usr/share/python-wheels
"""


def shell(script, folder=None, seconds=3600):
    """Runs a script that must succeed, and returns its standard output."""
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=folder, text=True,
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=seconds,
                          check=False)
    assert done.returncode == 0, f"expected `{script}` to succeed:\n{done.stdout}{done.stderr}"
    return done.stdout


def build(arguments, folder):
    """Builds an image. This needs the host's network for apt, so call it before engine()."""
    shell(f"podman build --format docker --pull=never --network host {arguments}", folder)


def enter(folder):
    """Re-executes this program in new namespaces, and makes the base images."""
    folder = pathlib.Path(folder).resolve()
    if INSIDE not in os.environ:
        skips.need_namespaces()
        (folder / "storage").mkdir(mode=0o700, parents=True, exist_ok=True)
        os.environ[INSIDE] = "yes"
        # The shell is PID 1, and reaps the monitors of the containers.
        os.execvp("flock", ["flock", "--no-fork", folder, "unshare", "--mount", "--pid", "--fork",
                            "--kill-child", "--mount-proc", "bash", "-c", '"$@"; exit', "bash",
                            *sys.orig_argv])
    tools = conda.prefix_with("docker-cli", "docker-compose")
    resolver = pathlib.Path("/etc/resolv.conf").resolve()
    servers = resolver.read_text()
    for it in "/run", "/dev/shm":
        namespaces.do(f"mount -t tmpfs none {it}")
    if not resolver.exists():  # systemd-resolved keeps it in /run.
        resolver.parent.mkdir(parents=True, exist_ok=True)
        resolver.write_text(servers)
    shell("mount --mkdir --bind storage /var/lib/containers", folder)
    pathlib.Path("/run/containers.conf").write_text(SETTINGS + WITHOUT_A_REGISTRY)
    os.makedirs("/run/docker/cli-plugins")
    os.symlink(tools / "bin/docker-compose", "/run/docker/cli-plugins/docker-compose")
    pathlib.Path("/run/docker/config.json").write_text("{}")
    os.environ.update(CONTAINERS_CONF="/run/containers.conf", DOCKER_CONFIG="/run/docker",
                      DOCKER_HOST=f"unix://{SOCKET}", DOCKER_BUILDKIT="0",
                      PATH=f"{tools}/bin:{os.environ['PATH']}")
    os.environ.pop("DOCKER_CONTEXT", None)
    remove_containers()
    shell("podman image exists debian:12 || tar -c . | podman import "
          "--change 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' - localhost/debian:12",
          debian.kept(debian.BASE + APT, environment=debian.variables))
    os.mkdir("/run/python")
    pathlib.Path("/run/python/Dockerfile").write_text(PYTHON)
    build("--tag python:3-slim .", "/run/python")


def remove_containers():
    # `podman rm --all` works in parallel, and fails if containers share a network.
    # An interrupted run can leave half-created containers, which only --external lists.
    shell("podman ps --all --external --quiet | "
          "xargs -rn1 podman rm --force --ignore --depend --time 0; "
          "podman volume prune --force; podman network prune --force")


@contextlib.contextmanager
def engine():
    """Serves Docker's API. Moves this process to a new network, where every port is free."""
    assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "expected to get a network namespace"
    namespaces.do("ip link set lo up")
    with subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{SOCKET}"],
                          start_new_session=True) as service:
        try:
            waiting.until("Podman is listening", SOCKET.exists)
            yield
        finally:
            service.kill()
            remove_containers()


if __name__ == "__main__":
    enter(sys.argv[1])
    with engine():
        sys.exit(subprocess.call(sys.argv[2:]))
