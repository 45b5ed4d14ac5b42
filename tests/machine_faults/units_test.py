"""Tests UNIT= with units that use mounts, sockets, sandboxing or containers, on real systemd.

usage: units_test.py FOLDER-OF-THE-PACKAGE; needs what machines.py needs
"""

import json

from tests.packaging import machines
from tests.support import harness, namespaces, pages, status_client

SLEEP = "ExecStart=/bin/sleep infinity"
ENABLED = "[Install]\nWantedBy=multi-user.target"
# Imitates a unit that runs a container: systemd-run is the container client, and a transient unit
# is the container. Both ignore SIGTERM.
CONTAINER = """[Service]
ExecStart=env --ignore-signal=TERM systemd-run --wait --collect --unit=container \\
  env --ignore-signal=TERM sleep infinity
ExecStopPost=/bin/sleep %s
ExecStopPost=-/bin/systemctl kill --signal=KILL container
"""


class Units(machines.MachinesTest):
    def write(self, unit: str, text: str) -> None:
        (self.shared / "package" / unit).write_text(text + "\n")
        self.on_each(f"cp {unit} /usr/lib/systemd/system; systemctl daemon-reload")

    def share(self, name: str, lines: str = "") -> None:
        self.on_each(f"printf 'UNIT={name}\\n{lines}' >/etc/duckduckgoose/names.d/{name}; "
                     f"systemctl enable --now duckduckgoose@{name}")

    def places(self, unit: str) -> list[machines.Machine]:
        return [it for it in self.machines.values()
                if it.call(f"systemctl is-active {unit}")[0] == 0]

    def place(self, unit: str) -> machines.Machine:
        machine, = harness.until(f"the unit {unit} is active", lambda: self.places(unit))
        return machine

    def until_note(self, part: str, is_there: bool = True) -> None:
        def is_so() -> bool:
            survey = self.a.status("--all")
            has_note = part in json.dumps(survey["notes"])
            return not status_client.problems(survey) and has_note == is_there
        harness.until(f"`status --all` finds no problem and has {'a' if is_there else 'no'} note "
                      f"that contains {part!r}", is_so)

    def test_units_with_mounts_sockets_sandboxes_or_containers_are_handled_safely(self) -> None:
        self.set_up_cluster()
        for step in (self.notes_come_and_go, self.starts_without_a_network_in_a_second_cluster,
                     self.tells_of_a_masked_socket, self.ends_its_container_after_a_cut,
                     self.ignores_a_second_cgroup_mount):
            with self.subTest(step.__name__):
                step()

    def notes_come_and_go(self) -> None:
        self.write("srv.mount", "[Mount]\nWhat=tmpfs\nWhere=/srv\nType=tmpfs")
        self.write("shop.service", "[Unit]\nRequiresMountsFor=/srv\nWants=cron.service "
                   f"network-online.target\n[Service]\nPrivateTmp=yes\n{SLEEP}\n{ENABLED}")
        self.on_each("systemctl enable shop")
        self.share("shop")
        self.until_note("shop.service pulls in srv.mount; ")
        self.until_note("systemctl disable --now shop.service")
        self.on_each("systemctl disable --now shop")
        self.until_note("systemctl disable --now shop.service", False)

        holder = self.place("shop")
        other = self.b if holder is not self.b else self.c
        other.run("sed --in-place s/shop/shpo/ /etc/duckduckgoose/names.d/shop")
        other.reboot()
        self.assertNotIn(other, self.places("shop") + self.places("srv.mount"))
        other.run("sed --in-place s/shpo/shop/ /etc/duckduckgoose/names.d/shop; "
                  "duckduckgoose wait; systemctl restart duckduckgoose@shop")

        self.write("shop.service", f"[Service]\nUser=daemon\nPAMName=login\n{SLEEP}")
        self.until_note("pulls in", False)
        self.place("shop").run("systemctl restart shop")
        self.until_note("the main process of shop.service is in ")
        self.until_note(", outside the unit's control group")
        self.on_each("systemctl disable --now duckduckgoose@shop")

    def starts_without_a_network_in_a_second_cluster(self) -> None:
        self.follow(pages.section("operating.md", "Run a second cluster on the same machines"))
        self.a.run("duckduckgoose wait --node localhost:4002; "
                   f"duckduckgoose set promise {harness.PROMISE} --node localhost:4002")
        self.write("closed.service", f"[Service]\nPrivateNetwork=yes\nIPAddressDeny=any\n{SLEEP}")
        self.share("closed", "DUCK_PORT=4002")
        self.place("closed")
        self.on_each("systemctl restart closed")
        self.place("closed")
        self.on_each("systemctl stop duckduckgoose@closed report")

    def tells_of_a_masked_socket(self) -> None:
        self.write("asked.socket", "[Socket]\nListenStream=/run/asked")
        self.write("asked.service", f"[Unit]\nRequires=asked.socket\n[Service]\n{SLEEP}")
        journal = "journalctl --unit=duckduckgoose@asked --output=cat"
        self.a.run("echo UNIT=asked >/etc/duckduckgoose/names.d/asked; "
                   "! systemctl start duckduckgoose@asked")
        self.a.until_printed(["... does not require asked.socket..."], journal)
        self.a.run("systemctl mask --now asked.socket; systemctl start duckduckgoose@asked")
        self.a.until_printed(["...asked.socket is masked..."], journal)
        self.assertNotIn("is not responding", self.a.run(journal))
        self.a.run("systemctl stop duckduckgoose@asked")

    def ends_its_container_after_a_cut(self) -> None:
        """The keeper must kill the client in one variant, and ExecStopPost= in the other."""
        self.write("boxed.service", CONTAINER % 0)
        self.share("boxed")
        for text in CONTAINER % 0, CONTAINER % 1 + "KillSignal=SIGKILL":
            self.write("boxed.service", text)
            cut = self.place("container")
            namespaces.do(f"ip link set {cut.link} down")
            harness.until("the container is only on another machine", lambda it=cut: (
                   found := self.places("container")) and it not in found)
            namespaces.do(f"ip link set {cut.link} up")
            self.a.until_printed(["... 3 of 3 voters, ...", "boxed ... 3"], "duckduckgoose status")

    def ignores_a_second_cgroup_mount(self) -> None:
        """The unit has its own mount namespace, which lists the mounts in another order."""
        self.on_each("mount --mkdir -t cgroup2 none /tmp/second")
        self.write("bound.service", f"[Service]\nBindReadOnlyPaths=/etc:/opt\n{SLEEP}")
        self.share("bound")
        self.place("bound")


if __name__ == "__main__":
    machines.main()
