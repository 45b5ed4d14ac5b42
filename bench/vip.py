"""A duckduckgoose cluster whose goose has an address."""

from pathlib import Path

from cluster import KILL, KILL_BOTH, KILL_KEEPER, STOP, STOP_BOTH, TERM, Setting
from machines import CABLE, POWER, SHARED, NetnsCluster, NetnsHost, address_of
from ddg import PROGRAM


class Host(NetnsHost):
    @property
    def processes(self):
        keeper = self.process.pid
        node = Path(f"/proc/{keeper}/task/{keeper}/children").read_text().split()
        return {"node": [int(it) for it in node], "keeper": [keeper]}


class Hosts(NetnsCluster):
    NEEDS = NetnsCluster.NEEDS | {str(PROGRAM): "the release build"}

    def machine(self, number):
        slots = ",".join(f"{address_of(it)}:4001" for it in range(self.size))
        return Host(number, self.bridge, [
            PROGRAM, "--listen", "0.0.0.0", "--insecure", "--data", f"{self.folder}/{number}",
            "--expect", str(self.size), "--join", slots, "--vip", f"{SHARED}@eth0",
            *self.arguments])


AT_ONCE = (KILL_BOTH, STOP_BOTH, CABLE, POWER)  # No process is left that could remove the address.
SETTINGS = [
    Setting("duckduckgoose --vip", Hosts, (), (KILL, KILL_KEEPER, STOP, TERM, *AT_ONCE), (),
            size_max=3),
    Setting("duckduckgoose --vip, promise 250 ms", Hosts, ("--promise", "250ms"), AT_ONCE, (),
            size_max=3),
]
AIMS = {(setting.name, kind): aim for setting, aim in zip(SETTINGS, ("<= 1,350 ms", "<= 400 ms"))
        for kind in AT_ONCE}
