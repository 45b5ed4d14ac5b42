"""The packaged units raise the priority of a node or runner that cannot do so itself.

usage: priority_test.py DIRECTORY-OF-THE-PACKAGE; needs what machines.py needs
"""

import pathlib

from tests.packaging import machines
from tests.support import harness
from tests.support.protection import OWN_NICE, priority_of

OOM_SCORE = 300
# Each case has a unit, its drop-in, our processes' nice value, and that of the user's programs.
CASES = (("duckduckgoose", "Nice=4", 4, 4),
         ("duckduckgoose", "", OWN_NICE, 0),
         ("duckduckgoose@mail", "Nice=-4", OWN_NICE, -4),
         ("duckduckgoose@mail", "SystemCallFilter=~@resources", OWN_NICE, 0),
         ("duckduckgoose@mail", "User=daemon", OWN_NICE, 0))


class Priority(machines.MachinesTest):
    def test_commands_keep_the_settings_of_their_unit(self) -> None:
        self.machine = self.machines["a"]
        self.machine.run(f"""dpkg --install *.deb
            printf 'DUCK_ALONE=yes\\nDUCK_PROMISE={harness.PROMISE}\\n' >/etc/default/duckduckgoose
            cd /etc/duckduckgoose; duckduckgoose secret secret
            echo CMD=sleep infinity >names.d/mail
            cd /etc/systemd/system; mkdir duckduckgoose{{,@mail}}.service.d
            printf '[Service]\\nExecStart=\\nExecStart=duckduckgoose run -- sleep infinity\\n' \\
              >duckduckgoose.service.d/run.conf""")
        for unit, setting, ours, theirs in CASES:
            with self.subTest(unit=unit, setting=setting):
                if setting.startswith("User="):
                    self.machine.run("chown daemon /etc/duckduckgoose/names.d/mail")
                    self.restart("duckduckgoose", "PrivateUsers=no")
                keeper = self.restart(unit, setting)
                # The first command might have started before the priority was raised.
                first = self.child(keeper, "sleep")
                self.machine.run(f"kill {first}; tail --pid={first} --follow /dev/null")
                self.assertEqual(self.priority(self.child(keeper, "sleep")), (theirs, OOM_SCORE))
                for nice, score in map(self.priority, (keeper, self.child(keeper, "ddg-"))):
                    self.assertEqual(nice, ours)
                    self.assertIn(score, range(-999, 1))

    def restart(self, unit: str, setting: str) -> str:
        """Returns the PID of the new keeper."""
        return self.machine.run(f"""
            printf '[Service]\\nNice=0\\nOOMScoreAdjust={OOM_SCORE}\\n{setting}\\n' \\
              >/etc/systemd/system/{unit}.service.d/test.conf
            systemctl daemon-reload; systemctl restart {unit}
            systemctl show --value --property=MainPID {unit}""").strip()

    def child(self, parent: str, name: str) -> str:
        return harness.until(f"process {parent} has a child named {name}",
                             lambda: self.machine.call(f"pgrep -P {parent} {name}")[1].strip())

    def priority(self, pid: str) -> tuple[int, int]:
        return priority_of(pathlib.Path(self.machine.proc(), pid))


if __name__ == "__main__":
    machines.main(Priority)
