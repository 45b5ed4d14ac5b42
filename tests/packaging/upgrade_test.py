"""Upgrades three machines with systemd from the previous release, and rolls them back.

The machines are set up as that release's documentation describes. Everything keeps running during
the upgrade to the current package and during the rollback.

usage: upgrade_test.py FOLDER-OF-THE-PACKAGE [WithData | WithTakeoverDelay]; needs what
machines.py needs, and the commit of the previous release.

Every service sends the test 50 heartbeats a second, so the test knows where each one ran and how
long it was down.
"""

import itertools
import json
import re
import shutil
import time

from tests.packaging import machines, observers
from tests.released import building
from tests.support import harness, pages, skips

HOME = "10.0.0.254", observers.RECORDER_PORT
SERVICE = f"""#!/bin/bash
exec 3>/dev/udp/{HOME[0]}/{HOME[1]} 4<> <(:)
while true; do
  echo "${{0##*/}} $HOSTNAME $$ ${{DUCK_TOKEN:-0}} $EPOCHREALTIME" >&3
  read -rt 0.02 -u 4 || true
done
"""
PROMISE_S = 3  # On a busy host, a node's restart might take too long for a timeout of 1 s.
SETTINGS = """
find /etc/default /etc/duckduckgoose /etc/systemd -type f -exec sha256sum {} +
duckduckgoose record --json --data /var/lib/duckduckgoose
"""
# WARM and LINKED read the clock before checking that they are still active, so a heartbeat's
# timestamp always falls before the program lost the service.
WARM = f"""#!/bin/bash
exec 3>/dev/udp/{HOME[0]}/{HOME[1]} 4<> <(:)
while now=$EPOCHREALTIME; do
  read -r token 2>/dev/null </run/warm && echo "warm $HOSTNAME $$ $token $now" >&3
  read -rt 0.02 -u 4
done
"""
LINKED = f"""#!/usr/bin/python3
import os, socket, time, duckduckgoose
home = socket.socket(type=socket.SOCK_DGRAM)
for turn in duckduckgoose.join("linked"):
    while (now := time.time()) and turn.goes_on():
        beat = f"linked {{socket.gethostname()}} {{os.getpid()}} {{turn.token}} {{now}}"
        home.sendto(beat.encode(), {HOME})
        time.sleep(0.02)
"""
STORE = """#!/bin/sh -e
exec 9>>/shared/record.lock
flock 9
touch /shared/record
case $1 in
  read) cat /shared/record ;;
  swap) [ "$(cat /shared/record)" = "$2" ]
        printf %s "$3" >/shared/record.new
        mv /shared/record.new /shared/record ;;
esac
"""
KINDS = """
install warm linked store /usr/local/bin
install service /usr/local/bin/stored
apt install --yes ./library/*.deb
cd /etc/duckduckgoose/names.d
cat >warm <<'END'
CMD=/usr/local/bin/warm
DUCK_WARM=yes
DUCK_ON_GOOSE=echo $DUCK_TOKEN >/run/warm
DUCK_ON_DUCK=rm -f /run/warm
END
printf 'CMD=stored\\nDUCK_ELECTOR=script:/usr/local/bin/store\\nDUCK_LEASE=15s\\n' >stored
systemctl enable --now duckduckgoose@stored duckduckgoose@warm
systemd-run --unit=linked /usr/local/bin/linked
"""
DELAY_S = 5
# Like SERVICE, but it keeps running for 1 s after SIGTERM.
SLOW_TO_STOP = SERVICE.replace("while true;", """trap 'left=50' TERM
while [ -z "$left" ] || ((--left));""")
GROUP = f"""
install service /usr/local/bin/cache
install slow /usr/local/bin/shop
for it in cache shop; do
  printf '[Service]\\nExecStart=/usr/local/bin/%s\\n' $it >/etc/systemd/system/$it.service
done
cat >/etc/duckduckgoose/names.d/group <<END
UNIT=cache shop
DUCK_TAKEOVER_DELAY={DELAY_S}s
DUCK_READY=test ! -e /run/unready
END
systemctl daemon-reload
systemctl disable --now duckduckgoose@mail duckduckgoose@web duckduckgoose@render
systemctl enable --now duckduckgoose@group
"""


class Upgrade(machines.NamesTest):
    """The steps of an upgrade."""

    service = SERVICE
    names = "mail", "web"
    install_command = "apt install --yes --allow-downgrades ./duckduckgoose_*.deb"
    version_command = "dpkg-query --show --showformat='${Version}' duckduckgoose"

    def setUp(self):
        self.beats = self.enterContext(observers.Recorder())
        super().setUp()

    def until_all_run(self, count):
        self.beats.heard.clear()  # Before the setup, nginx was running on all machines.
        harness.until(f"exactly {count} services have sent a heartbeat",
                      lambda: len(self.beats.all_starts()) == count)

    def until_each_beats_again(self):
        """Waits for the first heartbeat of any service that has just moved."""
        since = time.time()
        for service in list(self.beats.heard):
            self.beats.until_heard(service, self.machines, since)

    def settings(self):
        """Yields each machine's configuration checksums and its node's saved cluster settings."""
        for output in self.on_each(SETTINGS):
            files, text = output.split("\n{")
            record = json.loads("{" + text)
            yield (files, record["node"]["id"], record["cluster"],
                   {key: record["config"][key] for key in ("promise_us", "limits", "removed")})

    def complaints(self):
        """Returns the level and event of each warning and error in the logs."""
        lines = self.on_each("journalctl --priority=warning --output=cat "
                             "--identifier=duckduckgoose")
        return set(re.findall("level=(warn|error) event=([a-z_]+)", "".join(lines)))

    def install(self, folder):
        """Installs the package from this directory on all machines."""
        before = self.beats.all_starts()
        shutil.copy(next(folder.glob(self.package_files)), self.package)
        for output in self.on_each(self.install_command):
            self.assertIn("systemctl restart duckduckgoose && duckduckgoose wait", output)
        self.assertEqual(self.beats.all_starts(), before, "expected no restart on installation")

    def restart_nodes(self):
        """Restarts the nodes one at a time, the goose last."""
        before = self.beats.all_starts()
        for machine in sorted(self.machines.values(),
                              key=lambda it: it.call("duckduckgoose status --quiet")[0] == 0):
            machine.run("systemctl restart duckduckgoose && duckduckgoose wait")
            for it in self.machines.values():
                it.until_printed(["... 3 of 3 voters, ..."], "duckduckgoose status")
        self.assertEqual(self.beats.all_starts(), before,
                         "expected the node restarts to restart no service")

    def restart_runners(self):
        for machine in self.machines.values():
            machine.run("systemctl restart 'duckduckgoose@*'")
            machine.until_printed([f"{it} ... 3" for it in self.names], "duckduckgoose status")
            # systemd can mark a unit as failed if the next move interrupts its start.
            self.until_each_beats_again()
        self.machines["a"].run("duckduckgoose spread")
        self.until_each_beats_again()

    def replace(self, folder):
        """Installs this directory's package and restarts everything, per docs/upgrading.md."""
        settings = [*self.settings()]
        self.install(folder)
        self.restart_nodes()
        self.restart_runners()
        version = self.machines["a"].run(self.version_command)
        for output in self.on_each("duckduckgoose members --json"):
            self.assertEqual({it["version"] for it in json.loads(output)["members"]}, {version})
        self.assertEqual([*self.settings()], settings)
        self.assertEqual(self.on_each("systemctl --failed --no-legend"), [""] * 3)

    def assert_none_ran_twice(self):
        self.beats.verify()
        for service, starts in self.beats.all_starts().items():
            tokens = [it.token for it in starts]
            self.assertEqual(tokens, sorted(tokens), f"expected no decrease in {service}'s token")


class WithEachKindOfService(Upgrade):
    """UNIT=, CMD=, a warm standby, a command with an external store, and a library client."""

    names = "linked", "mail", "warm", "web"

    def setUp(self):
        super().setUp()
        self.machines["a"].run(f"duckduckgoose set promise {PROMISE_S}s")
        for file, text in ("warm", WARM), ("linked", LINKED), ("store", STORE):
            (self.shared / "package" / file).write_text(text)
        self.copy_library(self.packages)
        self.on_each(KINDS)
        self.until_all_run(5)

    def copy_library(self, folder):
        library = self.shared / "package/library"
        shutil.rmtree(library, ignore_errors=True)
        library.mkdir()
        for it in folder.glob("library/*.deb"):
            shutil.copy(it, library)

    def restarts(self, service, text):
        """Runs `text` on the service's active machine, and waits for the service to start again."""
        starts = self.beats.starts(service)
        self.machines[starts[-1][0][0]].run(text)
        harness.until(f"{service} starts again after `{text}`",
                      lambda: len(self.beats.starts(service)) > len(starts))

    def move_each(self):
        self.on_each("systemctl start nginx")  # This must take effect only on the active machine.
        self.restarts("nginx", "systemctl restart nginx")
        for service, name in ("nginx", "web"), ("warm", "warm"), ("linked", "linked"):
            self.restarts(service, f"duckduckgoose handover --name {name}")
        self.restarts("stored", "duckduckgoose handover --name stored "
                                "--elector script:/usr/local/bin/store")

    def restart_runners(self):
        """Before the restart, checks that the runners work with a node of a different version."""
        self.move_each()
        super().restart_runners()
        self.on_each("apt install --yes --allow-downgrades ./library/*.deb")
        for machine in self.machines.values():
            machine.run("systemctl restart linked")
            machine.until_printed(["linked ... 3"], "duckduckgoose status")
        self.until_each_beats_again()

    def test_upgrade_and_rollback_keep_each_service_on_one_machine(self):
        for folder in machines.current_packages(), self.packages:
            self.copy_library(folder)
            self.replace(folder)
        self.assert_none_ran_twice()


class WithTakeoverDelay(Upgrade):
    """A group of units with a takeover delay and a readiness check."""

    names = ("group",)

    def setUp(self):
        super().setUp()
        self.machines["a"].run(f"duckduckgoose set promise {PROMISE_S}s")
        (self.shared / "package/slow").write_text(SLOW_TO_STOP)
        self.on_each(GROUP)
        # The setup can stop nginx just as it starts, which leaves that unused unit failed.
        self.on_each("systemctl reset-failed 'nginx*'")
        self.machines["a"].until_printed(["group ... running ... 3"], "duckduckgoose status")
        self.until_all_run(2)

    def holder(self):
        (machine, _, _), _, _ = self.beats.starts("shop")[-1]
        return self.machines[machine]

    def move(self, text):
        """Runs `text` on the active machine, and waits until the group runs on another one."""
        old = self.holder()
        old.run(text)
        harness.until("shop starts on another machine", lambda: self.holder() is not old)
        self.holder().until_printed(["group ... running ..."], "duckduckgoose status")

    def check_readiness_and_confirmed_stop(self):
        unready, ready = (it for it in self.machines.values() if it is not self.holder())
        unready.run("touch /run/unready")
        line = (f"{unready.name}:4001 is not available as a spare: "
                "the readiness check (DUCK_READY) is failing")
        harness.until(f"`status` reports that the readiness check fails on machine {unready.name}",
                      lambda: line in ready.call("duckduckgoose status --name group")[1])
        handover = "duckduckgoose handover --name group"
        self.assertEqual(ready.call(f"{handover} --to {unready.name}")[0], 1)
        self.move(handover)
        self.assertIs(self.holder(), ready)
        self.assertLess(self.beats.away("shop"), DELAY_S)
        unready.run("rm /run/unready")
        ready.until_printed(["group ... running ... 3"], "duckduckgoose status")

    def check_delay(self):
        """With its node down, a machine cannot confirm the stop, so the takeover delay applies."""
        old = self.holder()
        self.move("systemctl stop duckduckgoose")
        self.assertGreater(self.beats.away("cache"), DELAY_S - 2)  # `shop` stops before `cache`.
        old.run("systemctl start duckduckgoose && duckduckgoose wait")
        old.until_printed(["group ... running ... 3"], "duckduckgoose status")

    def restart_runners(self):
        """Before the restart, checks that the runners work with a node of a different version."""
        self.check_readiness_and_confirmed_stop()
        self.check_delay()
        for machine in self.machines.values():
            machine.run("systemctl restart duckduckgoose@group")
            machine.until_printed(["group ... running ... 3"], "duckduckgoose status")
        self.until_each_beats_again()

    def test_upgrade_and_rollback_keep_the_group_on_one_ready_machine(self):
        for folder in machines.current_packages(), self.packages:
            self.replace(folder)
            self.check_readiness_and_confirmed_stop()
        self.assert_none_ran_twice()
        # If one unit started before the other had stopped, the machines would alternate.
        beats = sorted(self.beats.heard["cache"] + self.beats.heard["shop"])
        visits = [machine for machine, _ in itertools.groupby(it[1][0] for it in beats)]
        starts = (start[0] for start, *_ in self.beats.starts("shop"))
        self.assertEqual(visits, [machine for machine, _ in itertools.groupby(starts)])


class WithData(WithEachKindOfService):
    """Also checks that job records, the history and a disabled service survive both directions."""

    job = "duckduckgoose only --job backup --every 1d --"

    def setUp(self):
        super().setUp()
        # A second invocation on one machine starts a new run, so each machine invokes the job once.
        first, *self.not_invoked = self.machines.values()
        first.run(f"{self.job} true")
        first.run("duckduckgoose disable render --because migration")

    def data(self):
        """Returns a set of saved facts. It omits times, because nodes estimate them."""
        history = self.a.get("/history?names&limit=100")
        render, = (it for it in self.a.get("/names")["names"] if it["name"] == "render")
        return {
            ("disabled", render["disabled"]["because"]),
            *(("was disabled", it["name"]) for it in history["disabled"]),
            *(("goose", it["term"], it["goose"]["id"]) for it in history["tenures"]),
            *((service["name"], it["token"], it["goose"]["id"])
              for service in history["names"] for it in service["tenures"]),
            *((it["name"], it["state"], it["id"], it["lasted_ms"], "last_success" in it)
              for it in self.a.get("/jobs")["jobs"])}

    def run_job_with_notes(self):
        """Saves a record with the optional fields `killed` and `service_down`."""
        self.a.until_printed(["mail ... running ... 3"], "duckduckgoose status")
        (_, pid, _), _, _ = self.beats.starts("mailer")[-1]
        self.restarts("mailer", "duckduckgoose only --job dump --every 1d --name mail -- "
                                f"sh -c 'sleep 1000 & kill -9 {pid}'")
        for machine in self.machines.values():
            machine.until_printed(
                ['[["sleep",true]]'], "jq -c '[.. | select(.killed?) | [.killed, .service_down]]' "
                                      "/var/lib/duckduckgoose/jobs")

    def replace(self, folder):
        if folder == self.packages:
            self.run_job_with_notes()
        data = self.data()
        super().replace(folder)
        self.assertEqual(data - self.data(), set(), "expected the package change to lose no data")
        # The other nodes would make up for a file that one node could not read.
        self.assertEqual({event for _, event in self.complaints()} & {"jobs", "history"}, set())
        self.not_invoked.pop().run(f"{self.job} false")  # Fails if the finished run is repeated.


if __name__ == "__main__":
    skips.need_namespaces()
    earlier = building.packaged(building.PREVIOUS_COMMIT)
    Upgrade.packages, pages.DOCS = earlier / "package", earlier / "docs"
    machines.main()
