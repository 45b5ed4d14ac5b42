"""Tests the container image on three machines with Podman.

Runs the commands from docs/containers.md verbatim and kills the goose. Also copies the binary into
an application's image, as that page describes.

usage: image_test.py FOLDER-OF-THE-IMAGE; needs what machines.py needs
"""

import re

from tests.lint.readme import readme
from tests.packaging import machines
from tests.support import harness, pages, podman

APPLICATION = r"""
mkdir application && cd application
cp /bin/busybox sh
cp /bin/busybox sleep
printf '#!/bin/sh\nexec sleep infinity\n' >worker && chmod +x worker
printf 'FROM scratch\nCOPY sh sleep worker /bin/\n' >Containerfile
"""


class Image(machines.MachinesTest):
    package_files = "*.image.tar"
    programs = "podman", "runc", "busybox-static"
    nspawn_options = ("--capability=all", "--system-call-filter=@keyring bpf",
                      "--tmpfs=/var/lib/containers")

    def setUp(self):
        super().setUp()
        self.on_each(f"echo '{podman.SETTINGS}' >/etc/containers/containers.conf")

    def goose(self):
        """Returns the machine that runs the goose, or None if there is no goose."""
        ask = "podman exec duckduckgoose duckduckgoose status --quiet"
        return next((it for it in self.machines.values() if it.call(ask)[0] == 0), None)

    def kill_goose(self):
        """Kills the goose's container, waits for the failover and starts the container again."""
        killed = harness.until("there is a goose", self.goose)
        killed.run("podman kill duckduckgoose")
        harness.until("a surviving node is the goose", self.goose)
        killed.run("podman start duckduckgoose")

    def test_documented_cluster_survives_a_failover_and_an_upgrade(self):
        setup, _, upgrade = pages.section(
            "containers.md", "Run nodes in containers").partition("**To upgrade**")
        self.follow(setup)
        record = "podman exec duckduckgoose duckduckgoose record | grep ^node.id"
        ids = self.on_each(record)
        harness.until("Podman finds all nodes healthy", lambda: set(self.on_each(
            "podman inspect --format '{{.State.Health.Status}}' duckduckgoose")) == {"healthy\n"})

        self.kill_goose()
        *_, start, status = readme.blocks_of(setup)
        remove, = readme.blocks_of(upgrade)
        all_are_back = ["... 3 of 3 voters, survives 1 failure"]
        for machine in self.machines.values():
            machine.until_printed(all_are_back, status.text)
            machine.run(remove.text)
            machine.run(start.text)
            machine.until_printed(all_are_back, status.text)
        self.assertEqual(self.on_each(record), ids)

    def test_binary_works_when_copied_into_an_application_image(self):
        recipe, = re.findall("(?s)```dockerfile\n(.*?)```", pages.section(
            "containers.md", "Add it to your application's image"))
        (self.shared / "package/recipe").write_text(recipe)
        self.machines["a"].run(APPLICATION)
        self.on_each("podman load --input duckduckgoose-*.image.tar; "
                     "podman build --tag application application; "
                     "podman build --tag worker --file recipe application; "
                     "podman run --detach --name duckduckgoose --network host --volume data:/data "
                     "--cap-add NET_ADMIN --cap-add NET_RAW --env DUCK_VIP=10.0.0.5@eth0 "
                     "--env DUCK_INSECURE=yes worker")
        self.until_one_works()
        self.kill_goose()
        self.until_one_works()

        goose = harness.until("there is a goose", self.goose)
        goose.run("podman stop duckduckgoose")
        how = "podman inspect --format '{{.State.ExitCode}}' duckduckgoose"
        self.assertEqual(goose.run(how), "0\n", "expected exit code 0 after `podman stop`")

    def until_one_works(self):
        """Waits until the goose's machine, and no other, has the application and the virtual IP."""
        def places(look):
            return [it for it in self.machines.values() if it.call(look)[0] == 0]

        harness.until("the goose, and no other machine, has the application and the VIP", lambda: [
               self.goose()] == places("pgrep --exact sleep") == places(
                   "ip -brief address | grep -F 10.0.0.5/"))


if __name__ == "__main__":
    machines.main(Image)
