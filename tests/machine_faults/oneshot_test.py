"""Tests units that a real systemd reports as stopped too early, or does not start at all.

usage: oneshot_test.py DIRECTORY-OF-THE-PACKAGE; needs what machines.py needs

Each case has its own service on machines a and b. Its workload appends to a shared file when it
starts and when it stops, so the order of the lines shows whether two instances overlapped.
"""

import concurrent.futures
import re
import threading

from tests.packaging import machines
from tests.support import harness, pages

# `work CASE begin` and `work CASE end` stand in for `docker compose up` and `down`. `work CASE
# daemon` keeps running for some time after SIGTERM. Each step blocks while its hold file exists.
WORK = """#!/bin/bash
cd /shared
step() {
  while [ -e hold-$1-$2 ]; do sleep 0.1; done
  [ ! -e fail-$1-$2 ] && echo $HOSTNAME $2 >>$1
}
[ $2 = daemon ] || { step $1 $2; exit; }
trap "step $1 end; exit 143" TERM
step $1 begin
while :; do sleep 0.1; done
"""
COMPOSE = """[Service]
RemainAfterExit=yes
ExecStart=/usr/local/bin/work %N begin
ExecStop=/usr/local/bin/work %N end
"""
ONESHOT = COMPOSE + "Type=oneshot\n"
# Like the unit that systemd generates for an init script.
INIT_SCRIPT = """[Service]
Type=forking
RemainAfterExit=yes
GuessMainPID=no
KillMode=process
ExecStart=/sbin/start-stop-daemon -Sbm --pidfile /run/%N.pid --startas /usr/local/bin/work %N daemon
ExecStop=/sbin/start-stop-daemon --stop --oknodo --pidfile /run/%N.pid
"""
# The only action of the init script that is not in the unit itself.
STATUS_ACTION = """#!/bin/sh
file=/run/${0##*/}
case $1 in status) /sbin/start-stop-daemon --status --pidfile $file.pid && touch $file.seen; esac
"""
ONESHOT_SECTION = "Oneshot and RemainAfterExit units"
DAEMON = "[Service]\nExecStart=/usr/local/bin/work %N daemon\n"
# While its hold file exists, this systemctl is as slow as systemd with several reloads queued.
SLOW_SYSTEMCTL = """#!/bin/sh
if [ "$1" = show ] && [ -e /shared/hold-busy-show ]; then sleep 4; fi
exec /bin/systemctl "$@"
"""
# This one leaves the guard of one unit without a response.
FAILING_SYSTEMCTL = """#!/bin/sh
if [ -e /shared/fail-hidden-show ] && grep -q /hidden.service /proc/self/cgroup; then exit 1; fi
exec /bin/systemctl "$@"
"""
# Like the real virsh, this one only requests the shutdown. Another unit stands in for the guest.
VIRSH = """#!/bin/sh
case $1 in
start) systemd-run --collect --unit=guest --property=KillMode=mixed work vm daemon ;;
shutdown) systemctl stop --no-block guest ;;
domstate) touch /shared/vm-was-polled
  if systemctl list-units --no-legend guest.service | grep -q .; then echo running
  else echo 'shut off'; fi ;;
esac
"""
UNITS = {
    "vm": re.search(r"(?s)```ini\n(.*?)```", pages.section("systemd.md", ONESHOT_SECTION))[1],
    "escaped": INIT_SCRIPT.split("ExecStart=")[0] + "ExecStop=systemctl stop escapee\n"
    "ExecStart=systemd-run --collect --unit=escapee work escaped daemon\n",
    "jailed": DAEMON + "RootDirectory=/srv\nBindPaths=/usr /lib -/lib64 /bin /shared\n",
    "crashed": INIT_SCRIPT, "checked": INIT_SCRIPT,
    "asked": INIT_SCRIPT + "[Unit]\nSourcePath=/etc/init.d/asked\n",
    "guessed": INIT_SCRIPT.replace("RemainAfterExit=yes\n", "").replace(
        "/usr/local/bin/work %N daemon", "/bin/sleep 1000")
    + "[Unit]\nSourcePath=/etc/init.d/guessed\n",
    "hollow": INIT_SCRIPT.replace("ExecStart=", "ExecStart=true ")
    + "[Unit]\nSourcePath=/etc/init.d/hollow\n",
    "removed": ONESHOT.replace("/usr/local/bin/work", "/opt/removed"),
    "lingering": "[Service]\nExecStart=sh -c 'work %N daemon & exec sleep 1000'\n",
    "typo": ONESHOT + "ExecStart=test %H != a\n",
    "tidy": ONESHOT + "ExecStartPre=false\nExecStopPost=true\n",
    "overdue": ONESHOT + "TimeoutStartSec=1\n",
    "unprivileged": ONESHOT + "User=nobody\nExecStartPre=false\n",
    "busy": ONESHOT, "init": INIT_SCRIPT, "masked": ONESHOT,
    "simple": COMPOSE + "ExecStartPre=/usr/local/bin/work %N-setup begin\n",
    "stubborn": INIT_SCRIPT.replace("KillMode=process", "TimeoutStopSec=infinity"),
    "template@": ONESHOT.replace("%N", "%p"),
    "failed": ONESHOT, "interrupted": ONESHOT + "SuccessExitStatus=SIGTERM\n",
    "hidden": ONESHOT + "SuccessExitStatus=1 255\n",
    "dashed": ONESHOT.replace("ExecStop=", "ExecStop=-") + "ExecStop=/bin/true\n",
    "unseen": ONESHOT + "ExecReload=/usr/local/bin/work %N reload\n",
    "java": (INIT_SCRIPT.replace("GuessMainPID=no", "PIDFile=/run/%N.pid")
             + "[Unit]\nRefuseManualStart=yes\nRefuseManualStop=yes\nStopWhenUnneeded=yes\n"),
    "slow": DAEMON + "KillMode=mixed\nTimeoutStopSec=1h\n",
    "memory": DAEMON + "KillMode=mixed\nSlice=cpu-heavy.slice\n",
    "unguarded": DAEMON + "SuccessExitStatus=0 1\n",
    "stopped": DAEMON + "KillMode=mixed\n",
    "unfinished": DAEMON + "KillMode=mixed\nExecStartPost=sh -c 'until [ -s /shared/%N ]; "
    "do sleep 0.1; done; exit 1'\n",
    "skipped": DAEMON + "[Unit]\nConditionHost=b\n",
    "copied": DAEMON + 'ExecStopPost=/bin/echo "Subject: stopped\\n\\nJob=1"\n'}
MOVED = ["a begin", "a end", "b begin"]


class Case:
    def __init__(self, test: "Oneshot", name: str) -> None:
        self.test, self.name, self.a, self.b = test, name, test.a, test.b

    def lines(self) -> list[str]:
        file = self.test.shared / self.name
        return file.read_text().splitlines() if file.exists() else []

    def switch(self, kind: str, step: str, is_on: bool) -> None:
        file = self.test.shared / f"{kind}-{self.name}-{step}"
        file.touch() if is_on else file.unlink()

    def start(self, lines: str = "DUCK_TAKEOVER_DELAY=10s", instance: str = "") -> None:
        """Starts the service on a, with b as its spare."""
        file = f"/etc/duckduckgoose/names.d/{self.name}"
        for machine in self.a, self.b:
            # Each start reloads systemd, and a queue of reloads would stall the other cases' units.
            with self.test.starting[machine]:
                machine.run(f"printf 'UNIT={self.name}{instance}\\n{lines}' >{file}; "
                            f"systemctl enable --now duckduckgoose@{self.name}")
            harness.until(f"machine a is active for {self.name}, or its workload has logged a line",
                          lambda: self.status().get("mode") == "goose" or self.lines(),
                          2 * harness.LIMIT)

    def run_on_a(self, *lines: str, instance: str = "") -> None:
        """Like start(), but also waits for the workload to begin."""
        self.start(*lines, instance=instance)
        self.until_lines(["a begin"])

    def until_lines(self, expected: list[str]) -> None:
        harness.until(f"the workload of {self.name} logs as many lines as {expected}",
                      lambda: len(self.lines()) >= len(expected), 2 * harness.LIMIT)
        self.test.assertEqual(self.lines(), expected, self.name)

    def until_finding(self, text: str, key: str = "findings") -> None:
        harness.until(f"the {key} of `status --all` mention {text!r}", lambda: any(
            text in it["what"] for it in self.b.status("--all")[key]))

    def status(self) -> dict:
        return self.a.status(f"--name {self.name}")

    def begin_move(self) -> None:
        """Retries a handover to b, which is refused until b is a spare and might time out."""
        def has_begun() -> bool:
            self.a.call(f"duckduckgoose handover --name {self.name} --to b --timeout 1s")
            status = self.status()
            return status["mode"] != "goose" or status.get("state") == "stopping"
        harness.until(f"the service {self.name} is stopping on machine a or has left it", has_begun)

    def busy(self) -> None:
        """The runner tolerates a slow systemd, even while checking a backup of its service file."""
        self.switch("hold", "show", True)
        self.test.c.run("install slow-systemctl /usr/local/bin/systemctl; "
                        "printf 'UNIT=busy\\nDUCK_TAKEOVER_DELAY=10s' | "
                        "tee /etc/duckduckgoose/names.d/busy{,.bak}; "
                        "systemctl enable --now duckduckgoose@busy")
        self.switch("hold", "show", False)
        self.until_lines(["c begin"])

    def init(self) -> None:
        self.switch("hold", "end", True)
        self.run_on_a()
        self.begin_move()
        self.a.until_printed(
            ["...waiting for leftover processes in the control group of init.service to exit"],
            "journalctl --unit=duckduckgoose@init --output=cat")
        self.switch("hold", "end", False)
        self.until_lines(MOVED)

    def stubborn(self) -> None:
        self.switch("hold", "end", True)
        self.run_on_a("DUCK_TAKEOVER_DELAY=4s\\nDUCK_STOP_TIMEOUT=3s")
        self.begin_move()
        self.until_lines(["a begin", "b begin"])
        self.test.assertEqual(self.a.call("pgrep --full 'work [s]tubborn daemon'"), (1, ""))

    def simple(self) -> None:
        """Delays ExecStart= until b is a spare, because the runner waits only 15 s for it."""
        self.switch("hold", "setup-begin", True)
        self.switch("hold", "begin", True)
        self.start("DUCK_TAKEOVER_DELAY=30s")
        self.b.until_printed(['...waiting as a spare for simple"'],
                             "journalctl --unit=duckduckgoose@simple --output=cat")
        self.switch("hold", "setup-begin", False)
        self.a.until_printed(["running"], "systemctl show --value --property=SubState simple")
        self.begin_move()
        self.switch("hold", "begin", False)
        self.until_lines(MOVED)

    def masked(self) -> None:
        self.run_on_a()
        self.a.run("systemctl mask masked")
        self.begin_move()
        self.until_finding("`systemctl unmask masked.service`")
        self.a.run("systemctl restart duckduckgoose@masked; systemctl reset-failed masked || true")
        self.until_finding("`systemctl unmask masked.service`")
        self.a.run("work masked end; systemctl stop duckduckgoose@masked; systemctl unmask masked")
        self.until_lines(MOVED)

    def template(self) -> None:
        self.run_on_a(instance="@one")
        self.a.run("systemctl mask template@.service")
        self.begin_move()
        self.until_finding("`systemctl unmask template@.service`")

    def failed(self) -> None:
        self.run_on_a()
        self.switch("fail", "end", True)
        self.begin_move()
        self.until_finding("`systemctl reset-failed failed.service`")
        self.a.run("systemctl stop duckduckgoose@failed")
        self.until_lines(["a begin", "b begin"])
        self.until_finding("failed.service failed, so whatever it started might still be running")

    def interrupted(self) -> None:
        self.switch("hold", "begin", True)
        self.start()
        self.a.until_printed(["start"], "systemctl show --value --property=SubState interrupted")
        self.begin_move()
        self.a.run("systemctl stop interrupted")
        self.until_finding("`systemctl reset-failed interrupted.service`")
        self.switch("hold", "begin", False)
        self.a.run("work interrupted end; systemctl stop duckduckgoose@interrupted")
        self.until_lines(MOVED[1:])

    def hidden(self) -> None:
        """The unit's settings make systemd ignore a failed ExecStop=."""
        self.run_on_a()
        self.switch("fail", "end", True)
        self.begin_move()
        self.until_finding(f"`systemctl reset-failed {self.name}.service`")
        refused_start = f"! systemctl start {self.name}; systemctl is-failed {self.name}"
        self.a.run(refused_start)
        self.switch("fail", "show", True)
        self.a.run(refused_start)
        self.switch("fail", "show", False)
        self.switch("fail", "end", False)
        self.a.run(f"work {self.name} end; systemctl reset-failed {self.name}")
        self.until_lines(MOVED)

    def dashed(self) -> None:
        self.hidden()
        warning = 'dashed.service has an ExecStop= with a "-" prefix'
        self.until_finding(warning, "notes")
        self.test.assertIn(warning, self.a.run("duckduckgoose validate --name dashed"))

    def vm(self) -> None:
        """Runs the example from docs/systemd.md, whose ExecStop= waits for a VM to shut down."""
        self.switch("hold", "end", True)
        self.run_on_a("DUCK_TAKEOVER_DELAY=60s")
        self.begin_move()
        harness.until("ExecStop= polls the VM", (self.test.shared / "vm-was-polled").exists)
        self.switch("hold", "end", False)
        self.until_lines(MOVED)

    def escaped(self) -> None:
        self.start()
        self.until_finding("escaped.service is active but its control group is empty", "notes")

    def kill_established_daemon(self) -> None:
        """Waits until the runner has had time to see the daemon for 10 s, and kills it."""
        pid = f"$(cat /run/{self.name}.pid)"
        harness.until(f"the daemon of {self.name} has run for 14 s",
                      lambda: int(self.a.run(f"ps --format etimes= {pid}")) >= 14,
                      2 * harness.LIMIT)
        self.a.run(f"kill -KILL {pid}")

    def until_healthy_metric(self, value: int) -> None:
        self.a.until_printed([f'duckduckgoose_name_healthy{{name="{self.name}"}} {value}'],
                             "curl --silent localhost:4001/metrics")

    def crashed(self) -> None:
        """systemd keeps the unit active after its daemon has crashed."""
        self.run_on_a()
        self.kill_established_daemon()
        self.until_finding("the daemon of crashed.service has exited")
        self.until_healthy_metric(0)
        notes = [it["what"] for it in self.b.status("--all")["notes"]]
        self.test.assertEqual([it for it in notes if "crashed.service is active" in it], [])
        self.test.assertEqual(self.lines(), ["a begin"], "expected neither a restart nor a move")
        self.a.run("systemctl restart crashed")
        self.until_healthy_metric(1)
        self.until_lines(["a begin", "a begin"])

    def checked(self) -> None:
        """A passing health check shows that the real daemon is outside the control group."""
        self.run_on_a("DUCK_TAKEOVER_DELAY=10s\\nDUCK_HEALTH=true")
        self.kill_established_daemon()
        self.until_finding("checked.service is active but its control group is empty", "notes")
        self.until_healthy_metric(1)

    def asked(self) -> None:
        """The init script's `status` action reveals the crash, so the daemon is restarted."""
        self.a.run("install -D status-action /etc/init.d/asked")
        self.run_on_a()
        harness.until("the script has said that its daemon is running",
                      lambda: self.a.call("test -e /run/asked.seen")[0] == 0)
        self.a.run("duckduckgoose wait --name asked --running; kill -KILL $(</run/asked.pid)")
        self.until_lines(["a begin", "a begin"])

    def hollow(self) -> None:
        """The init script exits with 0, but has not started its daemon."""
        self.a.run("install -D status-action /etc/init.d/hollow")
        self.start()
        harness.until("the service is unhealthy", lambda: 'name_healthy{name="hollow"} 0'
                      in self.a.run("curl --silent localhost:4001/metrics"), 2 * harness.LIMIT)
        self.until_finding("hollow.service is active, but it has no process")

    def removed(self) -> None:
        """Only b has the program, so a can run neither ExecStart= nor ExecStop=."""
        self.b.run("install work /opt/removed")
        self.start()
        self.until_lines(["b begin"])

    def guessed(self) -> None:
        """The crash of an init script's daemon does not count as exit code 0."""
        self.start("")
        self.a.run("duckduckgoose wait --name guessed --running; kill -SEGV $(</run/guessed.pid)")
        self.until_exit("exit code 75")

    def lingering(self) -> None:
        """The service is `failing` while the crashed daemon's child is still stopping."""
        self.switch("hold", "end", True)
        self.run_on_a("")
        self.a.run("duckduckgoose wait --name lingering --running; "
                   "systemctl kill --kill-who=main --signal=SEGV lingering")
        harness.until("the service is failing", lambda: self.status().get("state") == "failing")
        self.switch("hold", "end", False)
        self.until_lines(["a begin", "a end", "a begin"])

    def typo(self) -> None:
        """ExecStop= cleans up after a start that fails half-way, and the service moves."""
        self.switch("hold", "begin", True)
        self.start()
        # After a reload, a failed start can go without ExecStop=. Only the first one meets any.
        with self.test.starting[self.a]:
            self.switch("hold", "begin", False)
            harness.until("the service starts on b", lambda: "b begin" in self.lines(),
                          2 * harness.LIMIT)
        self.test.assertEqual(self.lines()[-3:], MOVED)

    def overdue(self) -> None:
        """After a start has timed out, another daemon might still be starting the work."""
        self.switch("hold", "begin", True)
        self.unprivileged()

    def tidy(self) -> None:
        """The unit's ExecStopPost= might have removed what ExecStop= needs to find the work."""
        self.unprivileged()

    def unprivileged(self) -> None:
        """The recorder runs as root, so it must leave this unit's ExecStop= alone."""
        self.start()
        self.until_finding(f"`systemctl reset-failed {self.name}.service`")
        self.test.assertEqual(self.lines(), [])

    def jailed(self) -> None:
        """Following the advice in the error message makes the unit work."""
        code, output = self.test.c.call("duckduckgoose run --name jailed --unit jailed")
        self.test.assertEqual(code, harness.CONFIGURATION, output)
        fix = re.search(r"add (\S+) to the unit", output)[1]
        self.test.c.run(f"echo {fix} >>/usr/lib/systemd/system/jailed.service; "
                        "echo UNIT=jailed >/etc/duckduckgoose/names.d/jailed; "
                        "systemctl daemon-reload; systemctl start duckduckgoose@jailed")
        self.until_lines(["c begin"])

    def unseen(self) -> None:
        """A stop during a reload skips ExecStop=. The runner's command is frozen meanwhile."""
        self.run_on_a()
        self.switch("hold", "reload", True)
        follow = "--full 'unit [f]ollow unseen'"
        self.a.run(f"pkill -STOP {follow}; systemctl reload --no-block unseen")
        self.a.until_printed(["reload"], "systemctl show --value --property=SubState unseen")
        self.a.run(f"systemctl stop unseen; systemctl is-failed unseen; pkill -CONT {follow}")

    def java(self) -> None:
        self.run_on_a()
        self.begin_move()
        self.until_lines(MOVED)

    def slow(self) -> None:
        """The daemon's stop outlasts the runner's poll interval (10 s) and its stop timeout."""
        self.switch("hold", "end", True)
        self.run_on_a("DUCK_STOP_TIMEOUT=2s")
        self.a.run("systemctl restart --no-block slow; "
                   "systemd-run sh -c 'sleep 15; rm /shared/hold-slow-end'")
        self.until_lines(["a begin", "a end", "a begin"])

    def memory(self) -> None:
        """systemd escapes the unit's name and its slice's name in the control group's path."""
        self.run_on_a("")

    def unguarded(self) -> None:
        self.run_on_a("")
        self.b.run("systemctl start unguarded; ! systemctl is-active unguarded")
        self.b.run("mkdir /etc/systemd/system/unguarded.service.d; cd $_; "
                   "printf '[Service]\\nExecCondition=\\n' >zzz.conf; systemctl daemon-reload")
        self.until_finding("zzz.conf, overrides the ExecCondition=")
        # The runner might stop the unit before its workload has written a line.
        self.b.call("systemctl start unguarded")
        self.until_finding("unguarded.service started on this machine")
        self.b.until_printed(["MainPID=0"], "systemctl show --property=MainPID unguarded")
        harness.until("no process of unguarded.service is left on machine b",
                      lambda: self.b.call("pgrep --full '[w]ork unguarded daemon'") == (1, ""))
        self.test.assertEqual([it for it in self.lines() if it.startswith("a ")], MOVED[:1])

    def until_exit(self, text: str) -> None:
        self.a.until_printed([f"...the command exited ({text})..."],
                             f"journalctl --unit=duckduckgoose@{self.name} --output=cat")

    def stopped(self) -> None:
        """Exit code 143 after `systemctl stop` reaches the runner, which sees no late crash."""
        self.run_on_a("")
        self.a.run("duckduckgoose wait --name stopped --running; systemctl stop stopped")
        self.until_exit("signal 15")

    def unfinished(self) -> None:
        """The daemon also exits with 143 after a failed ExecStartPost=, but that is a failure."""
        self.start("")
        self.until_exit("exit code 75")
        for machine in self.b, self.a:
            machine.run("systemctl stop duckduckgoose@unfinished")

    def skipped(self) -> None:
        self.start("")
        self.until_lines(["b begin"])

    def copied(self) -> None:
        self.run_on_a("")
        for machine in self.a, self.b:
            machine.run("cp /etc/duckduckgoose/names.d/copied{,.bak}; systemctl daemon-reload")
        self.b.run("systemctl start copied; ! systemctl start duckduckgoose@copied.bak")
        self.until_finding("has a failed runner for copied.bak")
        self.begin_move()
        self.until_lines(MOVED)


class Oneshot(machines.MachinesTest):
    def test_units_run_on_exactly_one_machine(self) -> None:
        self.set_up_cluster(promise="3s")
        self.starting = {it: threading.Lock() for it in (self.a, self.b)}
        (self.shared / "package/work").write_text(WORK)
        (self.shared / "package/virsh").write_text(VIRSH)
        (self.shared / "package/status-action").write_text(STATUS_ACTION)
        (self.shared / "package/slow-systemctl").write_text(SLOW_SYSTEMCTL)
        (self.shared / "package/failing-systemctl").write_text(FAILING_SYSTEMCTL)
        self.a.run("install failing-systemctl /usr/local/bin/systemctl")
        for name, text in UNITS.items():
            (self.shared / f"package/{name}.service").write_text(text)
        self.on_each("install work virsh /usr/local/bin; cp *.service /usr/lib/systemd/system")
        names = [it.rstrip("@") for it in UNITS]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            runs = {name: pool.submit(getattr(Case(self, name), name)) for name in names}
        for name, run in runs.items():
            with self.subTest(name):
                run.result()
        self.partition_kills_daemons_that_are_slow_to_stop()

    def partition_kills_daemons_that_are_slow_to_stop(self) -> None:
        cases = [Case(self, name) for name in ("slow", "memory")]
        for case in cases:
            case.switch("hold", "end", True)
        self.a.run("systemctl restart --no-block slow")
        self.a.until_printed(["deactivating"], "systemctl is-active slow")
        with machines.partitioned(self.a):
            for case in cases:
                case.until_lines(case.lines()[:3 if case.name == "slow" else 1] + ["b begin"])
                self.assertEqual(self.a.call(f"pgrep --full '[w]ork {case.name} daemon'"), (1, ""))


if __name__ == "__main__":
    machines.main()
