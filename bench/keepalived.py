"""Debian's keepalived (VRRP)."""

from pathlib import Path

from cluster import KILL_BOTH, STOP_BOTH, TERM, Setting
from machines import CABLE, POWER, SHARED, NetnsCluster, NetnsHost, ip


class Router(NetnsHost):
    @property
    def processes(self):
        """The process that speaks VRRP, and its parent, which would start it again."""
        pids = map(int, ip("netns", "pids", self.namespace).split())
        return {"node": sorted(pids, reverse=True)}


class Keepalived(NetnsCluster):
    NEEDS = NetnsCluster.NEEDS | {"keepalived": "keepalived"}

    def machine(self, number):
        config = Path(self.folder, f"{number}.conf")
        config.write_text("\n".join([
            "vrrp_instance pond {", "state BACKUP", "interface eth0", "virtual_router_id 51",
            f"priority {250 - number}", *self.arguments,
            "virtual_ipaddress {", f"{SHARED}/24", "}", "}"]) + "\n")
        return Router(number, self.bridge, [
            "keepalived", "--dont-fork", "--vrrp", f"--use-file={config}",
            f"--pid={self.folder}/{number}.pid", f"--vrrp_pid={self.folder}/{number}.vrrp.pid"])


KINDS = (TERM, KILL_BOTH, STOP_BOTH, CABLE, POWER)
SETTINGS = [
    Setting("keepalived", Keepalived, ("advert_int 1",), KINDS, (), size_max=3),
    Setting("keepalived, advert_int 0.01", Keepalived, ("version 3", "advert_int 0.01"), KINDS, (),
            size_max=3),
]
