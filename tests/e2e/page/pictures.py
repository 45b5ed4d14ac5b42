"""Takes the README's screenshot: the web UI of three real machines with four services.

    python3 -m tests.e2e.page.pictures PROGRAM docs/page-light.png

The machines are network namespaces, so this needs root. It takes three minutes, because the
timeline shows real elapsed time.
"""

import pathlib
import sys
import tempfile
import time

from tests.support import browser, harness, namespaces
from tests.support.runner_fixture import Runner

HOSTS = {"node1": 1, "node2": 2, "node3": 3}
# The preferred machine of each service.
HOMES = {"web": "node1", "proxy": "node2", "mail": "node3", "worker": "node3"}
WIDTH, SCALE = 1120, 1.5


class Machine:
    """One host with its node, and a runner for each service."""

    def __init__(self, folder, host):
        self.host, self.folder = host, pathlib.Path(folder, host)
        self.folder.mkdir()
        self.node = harness.Node(self.folder, namespaces.PORT)
        self.node.address = f"{host}:{namespaces.PORT}"
        # The mail service fails while this file exists.
        self.fault = pathlib.Path(folder, "fault")
        self.services = {
            "web": ["--vip", "10.0.0.7@net0", "--", "sleep", "infinity"],
            "proxy": ["--vip", "10.0.0.8@net0", "--", "sleep", "infinity"],
            "mail": ["--", "sh", "-c", f"until [ -e {self.fault} ]; do sleep 0.1; done; exit 1"],
            "worker": ["--", "sleep", "infinity"]}
        self.runners = {name: Runner(self.folder, namespaces.PORT) for name in self.services}
        # All hosts use the same port, so each needs its own runtime directories under /run.
        mounts = ""
        for name in "duckduckgoose", "duckduckgoose-names":
            (self.folder / name).mkdir()
            mounts += f"mount --bind {self.folder / name} /run/{name} && "
        for it in self.node, *self.runners.values():
            it.wrapper = ("nsenter", f"--net=/run/netns/duck{HOSTS[host]}", "unshare", "--mount",
                          "sh", "-c", mounts + 'exec "$@"', "sh")

    def start(self):
        self.node.start(DUCK_JOIN=",".join(f"{it}:{namespaces.PORT}" for it in HOSTS),
                        DUCK_EXPECT=3, DUCK_ADVERTISE=self.node.address, DUCK_INSECURE="yes",
                        DUCK_PROMISE="1s")
        for name, words in self.services.items():
            priority = 200 if HOMES[name] == self.host else 100
            self.runners[name].start_for(name, "--priority", priority, *words)

    def kill(self):
        for it in self.node, *self.runners.values():
            it.kill()


def play(a, b, c):
    """The mail service fails briefly. Later, the goose (machine a) is down for a while."""
    for it in a, b, c:
        it.start()
    time.sleep(5)
    harness.until(f"the handover to {a.host} succeeds",
                  lambda: b.node.command("handover", a.node.address)[0] == 0)
    time.sleep(45)
    c.fault.touch()
    time.sleep(2.5)
    c.fault.unlink()
    time.sleep(55)
    a.kill()
    time.sleep(15)
    a.start()
    time.sleep(40)


def take_picture(chromium, url, path):
    chromium.look_like(WIDTH, 800, scale=SCALE)
    chromium.open(url)
    harness.until("the page shows the outage", lambda: "was down for" in chromium.text())
    height = chromium.run("$('machines').offsetTop") - 10
    chromium.look_like(WIDTH, height, scale=SCALE)
    chromium.picture(path)


def main(path):
    namespaces.enter(len(HOSTS))
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        hosts = pathlib.Path(folder, "hosts")
        hosts.write_text("".join(f"10.0.0.{i} {host}\n" for host, i in HOSTS.items()))
        namespaces.do(f"mount --bind {hosts} /etc/hosts")
        machines = [Machine(folder, host) for host in HOSTS]
        chromium = browser.Browser(pathlib.Path(folder, "profile"))
        try:
            play(*machines)
            take_picture(chromium, f"http://{machines[1].node.address}/", path)
        finally:
            for it in machines:
                it.kill()
            chromium.close()


if __name__ == "__main__":
    harness.PROGRAM = harness.path_argument(1)
    main(*sys.argv[2:])
