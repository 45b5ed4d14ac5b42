"""Builds the image from a clone, and runs both Compose files with Docker Compose and Podman.

usage: clone_test.py FOLDER-FOR-PODMAN [TEST...]; needs what tests/support/podman.py needs
"""

import collections
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tarfile
import time
import unittest

from tests.support import ROOT, harness, pages, podman, scratch, skips
from tests.support.podman import shell

CLONE = pathlib.Path("/run/clone")
PRIVATE = ".git/config", "build/release/CMakeCache.txt", "library/build/old", "packaging/secret/key"
CURL = "curl --noproxy '*' --silent --max-time 5"
PATIENCE_S = 180  # After repeated failures, a replica waits a minute before it leads again.
# Python imports this module at startup. It records each mail with the time on the host's clock.
OBSERVER = """
import builtins, os, time
def record(token, begin, end):
    with open("/observer/work", "a") as work:
        work.write(f'[{begin}, {end}, {token}, "{os.environ["REPLICA"]}"]\\n')
def observed(*words, original=print, **options):
    if words[:1] == ("sending mail with token",):
        now = time.monotonic()
        record(words[1], now, now)
    original(*words, **options)
builtins.print = observed
"""
# An application for packaging/compose.yml. Every hold counts as work until it expires.
ASKS_FOR_HOLDS = """
import contextlib, http.server, json, os, signal, sitecustomize, threading, time, urllib.request
class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200 if self.path == "/healthz" else 404)
        self.end_headers()
threading.Thread(target=http.server.HTTPServer(("", 8080), Health).serve_forever).start()
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
while not time.sleep(0.2):
    with contextlib.suppress(Exception):
        asked = time.monotonic()
        url = "http://127.0.0.1:4001/names/mail/status?hold=500"
        status = json.load(urllib.request.urlopen(url, timeout=1))
        begin, end = time.monotonic(), asked + 0.0009 * status["held_for_ms"]
        if begin < end:
            sitecustomize.record(status["token"], begin, end)
"""
Work = collections.namedtuple("Work", "begin end token replica")


def fetch(url):
    return shell(f"{CURL} --include {url} || true")


def look_up(service, field):
    """Waits until a service's container is running, and returns this field of `podman ps`."""
    return harness.until(f"{service} is running", lambda: shell(
        f"podman ps --filter label=com.docker.compose.service={service} "
        "--format {{.%s}}" % field).strip(), PATIENCE_S)


def pid_of(service):
    return harness.until(f"{service} has a process", lambda: int(look_up(service, "Pid")))


def crash(service):
    """Kills a container's process, and waits until the engine has restarted it."""
    pid = pid_of(service)
    os.kill(pid, signal.SIGKILL)
    harness.until(f"{service} has restarted", lambda: pid_of(service) != pid)


def setUpModule():
    """Checks out the working tree as Git for Windows would, and builds both Dockerfiles."""
    shell("export GIT_DIR=/run/git; git init --quiet --bare; export GIT_WORK_TREE=.; git add .; "
          f"git -c core.autocrlf=true -c core.symlinks=false checkout-index -a --prefix={CLONE}/",
          ROOT)
    for it in PRIVATE:
        shell(f"install -D /dev/null {it}", CLONE)
    podman.build("--tag duckduckgoose .", CLONE)
    # These fill the layer cache for Compose, which has no network. Their tags keep the layers.
    for name, folder in ("node", "."), ("application", "examples/compose"):
        podman.build(f"--file {folder}/Dockerfile --target build --tag {name}-build .", CLONE)
    unittest.enterModuleContext(podman.engine())
    shell("podman rmi --ignore duckduckgoose-example-{node,application}; podman image prune -f")


class Image(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(scratch.folder()))

    def contents(self, image):
        """Returns an image's settings, and the owner, mode and size of each of its files."""
        shell(f"podman export $(podman create {image}) >{image}.tar", self.folder)
        found, = json.loads(shell(f"podman image inspect {image}"))
        with tarfile.open(self.folder / f"{image}.tar") as files:
            return found["Config"], found["Healthcheck"], {
                it.name: (it.uid, it.gid, it.mode, it.size) for it in files}

    def test_is_the_same_as_the_released_image(self):
        shell("podman run --rm node-build sh -c 'cat build/release/package/*.tar.gz' | "
              "tar -xz --strip-components=1", self.folder)
        podman.build(f"--layers=false --tag released -f {CLONE}/packaging/Containerfile .",
                     self.folder)
        # Podman's layer cache overlooks a change to --chown, so repeat the last stage without it.
        last_stage = (CLONE / "Dockerfile").read_text().rpartition("\nFROM ")[2]
        (self.folder / "Dockerfile").write_text(f"FROM node-build AS build\nFROM {last_stage}")
        podman.build("--layers=false --tag uncached .", self.folder)
        self.maxDiff = None
        for image in "duckduckgoose", "uncached":
            self.assertEqual(self.contents(image), self.contents("released"), image)

    def test_reports_the_bare_version(self):
        version = re.search(r"duckduckgoose VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())
        self.assertIn(version[1], re.split(r"[\s,]", shell("podman run duckduckgoose version")))

    def test_context_has_no_history_builds_or_secret(self):
        (self.folder / "Dockerfile").write_text("FROM debian:12\nCOPY . /context\n")
        podman.build(f"--tag context --file {self.folder}/Dockerfile .", CLONE)
        files = shell(r"podman run --rm context find /context -printf '%P\n'").splitlines()
        self.assertEqual({"LICENSE", *PRIVATE}.intersection(files), {"LICENSE"})

    def test_manual_shows_the_dockerfile_of_the_example(self):
        self.assertIn((ROOT / "examples/compose/Dockerfile").read_text(),
                      pages.section("library.md", "Add the library to your project"))


class ComposeTest(unittest.TestCase):
    folder = None  # The directory of compose.yml.
    prefix = ""  # What precedes the letter in the name of a replica's service.

    def setUp(self):
        self.observer = pathlib.Path(self.enterContext(scratch.folder()))
        (self.observer / "sitecustomize.py").write_text(OBSERVER)
        shell("chmod -R a+rX .; install -m 666 /dev/null work", self.observer)
        services = {}
        for it in "abc":
            environment = {"DUCK_PROMISE": harness.PROMISE, "PYTHONPATH": "/observer",
                           "REPLICA": it}
            services[it] = {"environment": environment}
            services[self.prefix + it] = {"environment": environment,
                                          "volumes": [f"{self.observer}:/observer"]}
        (self.folder / "compose.override.yml").write_text(json.dumps({"services": services}))
        self.services = json.loads(self.compose("-f compose.yml config --format json"))["services"]
        self.addCleanup(podman.remove_containers)

    def tearDown(self):
        work = self.work()
        for old, new in zip(work, work[1:]):
            if old.replica != new.replica:
                self.assertTrue(old.end < new.begin and old.token < new.token,
                                f"expected no overlap and a higher token: {old}, {new}")

    def compose(self, arguments):
        return shell(f"docker compose {arguments}", self.folder, PATIENCE_S)

    def until(self, what, check):
        # Most checks start several processes, so pause between them.
        return harness.until(what, lambda: check() or time.sleep(0.5), PATIENCE_S,
                             lambda: self.compose("logs --tail 15"))

    def work(self):
        lines = (self.observer / "work").read_text().split("\n")[:-1]
        return sorted(Work(*json.loads(it)) for it in lines)

    def leader(self, but=None):
        """Waits for new work by any replica except `but`, and returns that replica's letter."""
        now = time.monotonic()
        return self.until(f"a replica other than {but} works", lambda: [
            it.replica for it in self.work() if it.begin > now and it.replica != but])[-1]

    def until_complete(self):
        def ask(pid, path):
            return json.loads(shell(f"nsenter --net --target {pid} {CURL} --fail "
                                    f"127.0.0.1:4001{path} || echo {{}}"))

        def is_complete(pid):
            return ask(pid, "/status").get("voters_connected") == 3 and [2] == [
                len(it.get("waiting", ())) for it in ask(pid, "/names").get("names", ())]
        nodes = [pid_of(it) for it in "abc"]
        self.until("there are three voters and two spares", lambda: any(map(is_complete, nodes)))

    def identities(self):
        return shell("for it in a b c; do docker compose exec -T $it duckduckgoose record | "
                     "grep ^node.id; done", self.folder)

    def check_faults(self, *kinds):
        """Kills each kind of the leader's containers: first until a failover, then briefly."""
        for kind in kinds:
            self.until_complete()
            old = self.leader()
            self.compose(f"kill {kind}{old}")
            self.leader(but=old)
            self.compose(f"start {kind}{old}")

            self.until_complete()
            old = self.leader()
            crash(kind + old)
            self.leader()
        self.until_complete()


class Example(ComposeTest):
    folder = CLONE / "examples/compose"
    prefix = "application-"

    def secret(self):
        return shell("cd $(podman volume inspect -f {{.Mountpoint}} duckduckgoose-example_setup); "
                     "cat secret")

    def test_commands_of_the_readme_show_a_failover(self):
        page = (self.folder / "README.md").read_text()
        up, kill, start, down = re.findall(r"```sh\n(.*)\n```", page)
        self.assertIn(f"cd {self.folder.relative_to(CLONE)} && {up}\n",
                      (ROOT / "README.md").read_text())
        log = self.observer / "log"
        terminal = self.enterContext(subprocess.Popen(
            f"exec {up} >{log} 2>&1 </dev/null", shell=True, cwd=self.folder))
        self.addCleanup(shell, f"pkill -KILL --parent {terminal.pid} || true")
        harness.until("a replica works", lambda: self.work() or terminal.poll() is not None, 900)
        self.assertIsNone(terminal.poll(), log.read_text())
        self.until_complete()
        self.assertNotRegex(log.read_text(), "level=|listening on", "expected only warnings")
        self.until("there are two mails", lambda: len(self.work()) > 1)
        first, second, *_ = self.work()
        self.assertGreaterEqual(second.begin - first.begin, 1, "expected a pause between mails")

        urls = re.findall("<(http.*?)>", page)
        self.assertEqual(urls, [f"http://{port.get('host_ip')}:{port['published']}/"
                                for it in self.services.values() for port in it.get("ports", ())])
        for url in urls:
            self.until(f"{url} has the UI", lambda: "<html" in fetch(f"-HAccept:text/html {url}"))

        old = self.leader()
        shell(re.sub(r"\ba\b", old, kill), self.folder)
        new = self.leader(but=old)
        self.until("the log shows the new leader", lambda: re.search(
            rf"application-{new}-1 +\| sending mail with token", log.read_text()))
        shell(re.sub(r"\ba\b", old, start), self.folder)
        self.until_complete()

        secret = self.secret()
        shell(down, self.folder)
        terminal.wait(PATIENCE_S)
        self.compose("up secret")
        self.assertNotEqual(self.secret(), secret, "expected a new secret for a new cluster")

    def test_work_resumes_after_each_fault(self):
        shell("docker compose up --detach", self.folder)
        secret = self.secret()
        self.check_faults("", "application-")
        before = self.identities()
        self.compose("down")
        self.compose("up --detach")
        self.leader()
        self.assertEqual(self.secret(), secret)
        self.assertEqual(self.identities(), before)


class Template(ComposeTest):
    """Follows the manual with an image whose user is not root."""

    user = "1000"

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(scratch.folder()), "project")
        self.folder.mkdir()
        self.manual = pages.section("containers.md", "Docker Compose")
        recipe = re.search("(?s)```dockerfile\n(.*?)```", self.manual)[1]
        (self.folder / "app.py").write_text(ASKS_FOR_HOLDS)
        (self.folder / "Dockerfile").write_text(
            recipe.replace("application", "python:3-slim").replace("1000", self.user)
            + "COPY --chmod=644 app.py /\n")
        podman.build("--tag replica .", self.folder)
        text = (CLONE / "packaging/compose.yml").read_text()
        (self.folder / "compose.yml").write_text(text.replace(
            "REPLACE: your image", "replica").replace("REPLACE: your command", "python /app.py"))
        super().setUp()
        shell("\n".join(re.findall(r"(?m)^#   (.*)", text)), self.folder)
        self.until_complete()

    def until_complete(self):
        super().until_complete()
        for port in 8081, 8082, 8083:
            self.until(f"port {port} serves", lambda: " 200 " in fetch(f"127.0.0.1:{port}/healthz"))

    def commands(self, title):
        """Returns the commands under this heading of the manual."""
        text = self.manual.partition(f"### {title}\n")[2].partition("\n### ")[0]
        return "".join(re.findall("(?s)```sh\n(.*?)```", text))

    def test_work_resumes_after_each_fault(self):
        # Podman hides both faults of a shared network: Docker gives a restarted container a new
        # network, and starts the containers in any order after a reboot.
        self.assertEqual({name: it.get("network_mode") for name, it in self.services.items()},
                         dict.fromkeys("abc"))
        self.check_faults("")

    def test_nodes_keep_their_identities_in_a_deployment(self):
        before, old = self.identities(), [look_up(it, "ID") for it in "abc"]
        shell(self.commands("Deploy a new image"), self.folder, 3 * PATIENCE_S)
        self.leader()
        self.assertEqual(set(old) & {look_up(it, "ID") for it in "abc"}, set())
        self.assertEqual(self.identities(), before)

    def test_deployment_stops_no_replica_while_another_is_down(self):
        first = look_up("a", "ID")
        self.compose("stop b")
        said = shell(f"({self.commands('Deploy a new image')}) || true", self.folder, PATIENCE_S)
        self.assertIn("another replica is down", said)
        self.assertEqual(look_up("a", "ID"), first)

    def test_new_user_takes_over_the_files_of_the_nodes(self):
        before = self.identities()
        self.compose("stop")
        shell("chown -R 65532:65532 secret/secret "
              "$(podman volume inspect -f {{.Mountpoint}} project_data-{a,b,c})", self.folder)
        shell(self.commands("Change the image's user"), self.folder)
        self.until_complete()
        self.leader()
        self.assertEqual(self.identities(), before)


class TemplateAsRoot(Template):
    user = "0"


if __name__ == "__main__":
    podman.enter(sys.argv.pop(1))
    skips.main()
