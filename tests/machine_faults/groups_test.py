"""Tests UNIT= with a group of units, including a oneshot unit, on three machines with systemd.

usage: groups_test.py FOLDER-OF-THE-PACKAGE; needs what machines.py needs

The units on all machines log their steps to one file, so its lines are in chronological order.
"""

from collections.abc import Callable

from tests.packaging import machines
from tests.support import harness, namespaces

# `step db start` waits while the file hold-db-start exists, and fails if fail-db-start exists.
STEP = """#!/bin/sh
cd /shared
echo "$(hostname) $1 $2 begins" >>steps
while [ -e hold-$1-$2 ]; do sleep 0.05; done
[ ! -e fail-$1-$2 ] && echo "$(hostname) $1 $2 ends" >>steps
"""
SYSTEMCTL = """#!/bin/sh
echo "$(hostname) $*" >>/shared/calls
exec /bin/systemctl "$@"
"""
WITH_PROCESS = """[Service]
ExecStartPre=/usr/local/bin/step %N start
ExecStart=/bin/sleep infinity
ExecStop=/usr/local/bin/step %N stop
"""
ONESHOT = """[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/bin/step %N start
ExecStop=/usr/local/bin/step %N stop
"""
UNITS = {"db": WITH_PROCESS, "stack": ONESHOT, "app": WITH_PROCESS}


def steps(machine: machines.Machine, verb: str, *units: str) -> list[str]:
    """Returns the expected log lines when these units start or stop one at a time."""
    return [f"{machine.name} {unit} {verb} {it}" for unit in units for it in ("begins", "ends")]


def starts(machine: machines.Machine) -> list[str]:
    return steps(machine, "start", *UNITS)


def stops(machine: machines.Machine) -> list[str]:
    return steps(machine, "stop", *reversed(UNITS))


class Groups(machines.MachinesTest):
    def setUp(self) -> None:
        super().setUp()
        self.set_up_cluster()
        (self.shared / "package/step").write_text(STEP)
        (self.shared / "package/systemctl").write_text(SYSTEMCTL)
        for unit, text in UNITS.items():
            (self.shared / f"package/{unit}.service").write_text(text)
        self.on_each("install step /usr/local/bin; cp *.service /etc/systemd/system")
        self.forget_steps()

    def forget_steps(self) -> None:
        (self.shared / "steps").write_text("")

    def steps(self) -> list[str]:
        return (self.shared / "steps").read_text().splitlines()

    def until_step(self, ending: str) -> machines.Machine:
        """Waits for a line with this ending, and returns the machine that logged it."""
        lines = harness.until(f"a unit logs {ending!r}",
                              lambda: [it for it in self.steps() if it.endswith(ending)])
        return self.machines[lines[0][0]]

    def until_state(self, machine: machines.Machine, state: str) -> None:
        machine.until_printed([f"  shop ...{machine.name}:4001  {state} ..."],
                              "duckduckgoose status")

    def until_running(self) -> machines.Machine:
        """Waits for the last unit of the group to start, and returns its machine."""
        machine = self.until_step("app start ends")
        self.until_state(machine, "running")
        return machine

    def until_spare(self) -> None:
        self.a.until_printed(["... 3 of 3 voters, ...", "  shop ... running ... 3"],
                             "duckduckgoose status")

    def begin_move(self, holder: machines.Machine, has_begun: Callable[[], bool]) -> None:
        """Starts a handover that cannot finish yet. A busy machine might need several attempts."""
        harness.until(f"shop begins to stop on machine {holder.name}", lambda: holder.call(
            "duckduckgoose handover --name shop --timeout 1s") and has_begun())

    def test_units_start_and_stop_in_order_on_one_machine(self) -> None:
        holder = self.start_in_order()
        for step in (self.stop_when_one_fails, self.note_a_stop_by_hand,
                     self.move_when_all_have_stopped,
                     self.stay_after_a_failed_stop, self.finish_a_start_before_a_move,
                     self.stop_in_order_at_a_reboot, self.stop_within_the_delay_after_a_cut,
                     self.end_without_their_runner):
            self.until_spare()
            self.forget_steps()
            try:
                holder = step(holder)
            except AssertionError as error:
                error.add_note(f"in {step.__name__}, after these steps: {self.steps()}")
                raise
        self.run_by_the_option()

    def start_in_order(self) -> machines.Machine:
        file = "/etc/duckduckgoose/names.d/shop"
        self.on_each(f"echo UNIT=db, stack app >{file}")
        self.a.run("! systemctl start duckduckgoose@shop")
        self.a.until_printed(
            ["...stack.service has no long-running process...set DUCK_TAKEOVER_DELAY ..."],
            "journalctl --unit=duckduckgoose@shop --output=cat")
        # A unit that failed before it was added to the service must not block the service.
        (self.shared / "fail-stack-start").touch()
        self.c.run("! systemctl start stack")
        (self.shared / "fail-stack-start").unlink()
        self.forget_steps()
        (self.shared / "hold-app-start").touch()
        self.on_each(f"echo DUCK_TAKEOVER_DELAY=8s >>{file}; "
                     "systemctl enable --now duckduckgoose@shop")
        harness.until("the third unit, app, begins to start", lambda: len(self.steps()) >= 5)
        self.until_state(self.machines[self.steps()[0][0]], "starting")
        (self.shared / "hold-app-start").unlink()
        holder = self.until_running()
        self.on_each("systemctl start db stack app")
        self.assertEqual(self.steps(), starts(holder))
        return holder

    def stop_when_one_fails(self, holder: machines.Machine) -> machines.Machine:
        holder.run("systemctl kill --signal=KILL db")
        self.until_running()
        others = [it for it in self.steps() if "db stop" not in it]
        self.assertEqual(others, steps(holder, "stop", "app", "stack") + starts(holder))
        return holder

    def note_a_stop_by_hand(self, holder: machines.Machine) -> machines.Machine:
        advice, survey = "duckduckgoose disable shop", "duckduckgoose status --all --json"
        self.assertNotIn(advice, holder.call(survey)[1], "expected no such advice after a crash")
        holder.run("systemctl stop app")
        harness.until("`status` suggests `disable`", lambda: advice in holder.call(survey)[1])
        return self.until_running()

    def move_when_all_have_stopped(self, holder: machines.Machine) -> machines.Machine:
        holder.run("duckduckgoose handover --name shop")
        other = self.until_running()
        self.assertEqual(self.steps(), stops(holder) + starts(other))
        return other

    def stay_after_a_failed_stop(self, holder: machines.Machine) -> machines.Machine:
        def failures() -> int:
            return holder.run("journalctl --unit=duckduckgoose@shop --output=cat").count(
                "stack.service failed, so whatever it started might still be running")
        (self.shared / "fail-stack-stop").touch()
        self.begin_move(holder, lambda: f"{holder.name} app stop begins" in self.steps())
        harness.until("`status --all` suggests `systemctl reset-failed`", lambda: (
            "systemctl reset-failed stack.service"
            in self.a.call("duckduckgoose status --all --json")[1]))
        holder.run("! systemctl restart stack")
        count = failures()
        harness.until("the runner logs the failed stop of stack again", lambda: failures() > count)
        expected = [it for it in stops(holder) if not it.endswith("stack stop ends")]
        self.assertEqual(self.steps(), expected)
        (self.shared / "fail-stack-stop").unlink()
        holder.run("systemctl reset-failed stack.service")
        return self.until_running()

    def finish_a_start_before_a_move(self, holder: machines.Machine) -> machines.Machine:
        """A move waits for a unit that is still starting, even if the runner is killed."""
        (self.shared / "hold-stack-start").touch()
        holder.run("duckduckgoose handover --name shop --no-verify")
        slow = self.until_step("stack start begins")
        self.begin_move(slow, lambda: " stopping " in slow.call("duckduckgoose status")[1])
        (self.shared / "calls").touch()
        slow.run("install systemctl /usr/local/bin")
        slow.run("kill -KILL $(pgrep --parent $(systemctl show --value --property=MainPID "
                 "duckduckgoose@shop) ddg-runner)")
        harness.until("`systemctl show stack.service` has run at least 3 times", lambda: (
            self.shared / "calls").read_text().count(f"{slow.name} show stack.service\n") > 2)
        self.forget_steps()
        (self.shared / "hold-stack-start").unlink()
        other = self.until_running()
        self.assertEqual([it for it in self.steps() if "db stop" not in it],
                         [f"{slow.name} stack start ends", *steps(slow, "stop", "stack"),
                          *starts(other)])
        return other

    def stop_in_order_at_a_reboot(self, holder: machines.Machine) -> machines.Machine:
        holder.reboot()
        other = self.until_running()
        self.assertEqual(self.steps(), stops(holder) + starts(other))
        return other

    def stop_within_the_delay_after_a_cut(self, holder: machines.Machine) -> machines.Machine:
        namespaces.do(f"ip link set {holder.link} down")
        other = self.until_running()
        namespaces.do(f"ip link set {holder.link} up")
        self.assertEqual(self.steps(), stops(holder) + starts(other))
        return other

    def end_without_their_runner(self, holder: machines.Machine) -> machines.Machine:
        """The restarted runner rejects its file, so only ExecStopPost= can stop the units."""
        holder.run("echo oops >>/etc/duckduckgoose/names.d/shop; "
                   "systemctl kill --signal=KILL duckduckgoose@shop")
        other = self.until_running()
        self.assertEqual(self.steps(), steps(holder, "stop", "stack") + starts(other))
        self.assertEqual(holder.call("pgrep --exact sleep"), (1, ""))
        return other

    def run_by_the_option(self) -> None:
        self.on_each("systemctl disable --now duckduckgoose@shop; "
                     "rm /etc/duckduckgoose/names.d/shop; systemctl daemon-reload")
        self.forget_steps()
        run = "systemd-run --quiet --unit=by-hand duckduckgoose run --name cart --unit db,app"
        self.a.run(run)
        self.until_step("a app start ends")
        self.b.run(run)
        self.a.until_printed(["  cart ... running ... 2"], "duckduckgoose status")
        self.b.run("systemctl start db app")
        self.a.run("duckduckgoose handover --name cart")
        self.until_step("b app start ends")
        self.a.run("systemctl stop by-hand; systemctl start db app")
        self.assertEqual(self.steps(), steps(self.a, "start", "db", "app")
                         + steps(self.a, "stop", "app", "db") + steps(self.b, "start", "db", "app"))


if __name__ == "__main__":
    machines.main()
