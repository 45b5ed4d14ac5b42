"""Tests HAProxy on two machines with a virtual IP.

Runs the recipe from docs/virtual-ip.md verbatim, then stops HAProxy on one machine and on both.

usage: proxy_test.py FOLDER-OF-THE-PACKAGE; needs what machines.py needs
"""

import contextlib
import urllib.request

from tests.packaging import machines
from tests.support import harness, pages

ADDRESS = "10.0.0.7"
STATUS = "duckduckgoose status --all"


def is_served():
    """True if a client on the same network can reach the application through the virtual IP."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.suppress(OSError), direct.open(f"http://{ADDRESS}/hostname", timeout=1) as it:
        return it.read() == b"c\n"
    return False


class Proxy(machines.MachinesTest):
    def setUp(self):
        super().setUp()
        self.witness = self.machines["c"]
        self.witness.run("systemd-run --quiet python3 -m http.server --directory /etc 8080")
        self.set_up_with_a_witness()
        self.follow(pages.section("virtual-ip.md", "Set up HAProxy with a virtual IP"))
        # With an election timeout of 1 s, the goose might lose its lease on a busy host.
        self.witness.run(f"duckduckgoose wait; duckduckgoose set promise {harness.PROMISE}")

    def holders(self):
        return [it for it in self.machines.values() if f" {ADDRESS}/" in it.run("ip address")]

    def until_well(self):
        """Waits until the service is healthy. Returns the active machine and the spare."""
        self.witness.until_healthy()
        harness.until("the application responds through the VIP", is_served)
        holder, = self.holders()
        return holder, self.machines["b" if holder.name == "a" else "a"]

    def until_red(self, *parts):
        def is_red():
            code, text = self.witness.call(STATUS)
            return code != 0 and all(it in " ".join(text.split()) for it in parts)
        harness.until(f"`{STATUS}` fails and prints all of {list(parts)}", is_red)

    def until_only_on(self, machine):
        harness.until(f"only machine {machine.name} has the VIP",
                      lambda: self.holders() == [machine])
        harness.until("the application responds through the VIP", is_served)

    def test_virtual_ip_stays_if_haproxy_stops_on_the_spare(self):
        holder, spare = self.until_well()
        for text in "systemctl stop haproxy", "systemctl restart duckduckgoose@proxy":
            spare.run(text)
            self.until_red(f"{spare.name}:4001 is not ready to take over proxy")
            self.assertNotEqual(holder.call("duckduckgoose handover --name proxy")[0], 0)
            self.assertEqual(self.holders(), [holder])
            harness.until("the application responds through the VIP", is_served)

        spare.reboot()  # HAProxy must start at boot, although the other machine has the virtual IP.
        self.assertEqual(self.until_well(), (holder, spare))

    def test_virtual_ip_moves_if_haproxy_hangs(self):
        holder, spare = self.until_well()
        holder.run("pkill -STOP --exact --newest haproxy")
        self.until_only_on(spare)

    def test_virtual_ip_moves_if_haproxy_stops_on_the_active_machine(self):
        holder, spare = self.until_well()
        holder.run("systemctl stop haproxy")
        self.until_only_on(spare)

        # The previous holder must become a spare as soon as its HAProxy is back, not a minute
        # later.
        holder.run("systemctl start haproxy")
        self.assertEqual(self.until_well(), (spare, holder))
        spare.run("systemctl stop haproxy")
        self.until_only_on(holder)

    def test_virtual_ip_moves_to_the_first_haproxy_that_recovers(self):
        holder, spare = self.until_well()
        spare.run("systemctl stop haproxy")
        self.until_red(f"{spare.name}:4001 is not ready to take over proxy")
        holder.run("systemctl stop haproxy")
        self.until_red("proxy", f"{holder.name}:4001", "fail")
        self.assertNotIn(spare, self.holders())
        spare.run("systemctl start haproxy")
        self.until_only_on(spare)


if __name__ == "__main__":
    machines.main()
