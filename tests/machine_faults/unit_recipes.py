"""Runs the recipes from docs/systemd.md verbatim, with Debian's Redis and Podman.

The test uses three machines with systemd, and injects faults into the active one.

usage: unit_recipes.py FOLDER-OF-THE-PACKAGE; needs what machines.py needs

The test provides what the recipes assume: an application and an image.
"""

from tests.packaging import machines, observers
from tests.support import harness, namespaces, pages

# A web application that responds with its host name, and exits at startup if Redis is not running.
SHOP = """#!/usr/bin/python3
import http.server, socket
redis = socket.create_connection(("127.0.0.1", 6379))
class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        redis.sendall(b"INCR visits\\r\\n")
        assert redis.recv(99).startswith(b":")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(socket.gethostname().encode())
http.server.HTTPServer(("", 8080), Answer).serve_forever()
"""
SHOP_UNIT = "[Service]\nExecStart=/usr/local/bin/shop\n[Install]\nWantedBy=multi-user.target\n"
# The machines are themselves containers. They have no overlay file system and no pids controller,
# and cannot raise their limits. That is also why they use runc: crun needs to raise a limit.
PODMAN = """
cat >/etc/containers/storage.conf <<END
[storage]
driver = "vfs"
runroot = "/run/containers/storage"
graphroot = "/var/lib/containers/storage"
END
cat >/etc/containers/containers.conf <<END
[containers]
pids_limit = 0
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
END
install -D /bin/busybox /tmp/image/busybox
printf %s $(hostname) >/tmp/image/index.html
tar -C /tmp/image -c . |
  podman import --change 'CMD ["/busybox", "httpd", "-f", "-p", "8080"]' - localhost/wiki
"""


class UnitRecipes(machines.MachinesTest):
    programs = "redis-server", "podman", "runc", "busybox-static"
    nspawn_options = "--system-call-filter=@keyring bpf",  # runc needs these system calls.

    def setUp(self) -> None:
        super().setUp()
        self.set_up_cluster()

    def test_application_fails_over_together_with_redis(self) -> None:
        (self.shared / "package/shop").write_text(SHOP)
        (self.shared / "package/shop.service").write_text(SHOP_UNIT)
        self.on_each("install shop /usr/local/bin; cp shop.service /etc/systemd/system; "
                     "systemctl enable shop")
        self.follow(pages.section("systemd.md", "Example: an application with Redis"))
        self.survives_faults("shop", "10.0.0.8", "redis.*|shop")

    def test_podman_container_fails_over(self) -> None:
        self.on_each(PODMAN)
        self.follow(pages.section("systemd.md", "Example: a Podman container"))
        self.survives_faults("wiki", "10.0.0.9", "busybox")

    def holder(self, name: str, address: str) -> machines.Machine:
        """Waits until the service responds, and returns its machine. Fails on any overlap."""
        def answer() -> machines.Machine | None:
            self.scanner.assert_no_violations()
            return next((it for it in self.scanner.places(name) if (0, it.name) == it.call(
                f"curl -fs --max-time 1 {address}:8080 && "
                f"duckduckgoose status | grep -q '{name} .*{it.name}:4001  running'")), None)
        return harness.until(f"{name} responds at {address}, and `status` shows it running",
                             answer, 2 * harness.LIMIT)

    def survives_faults(self, name: str, address: str, pattern: str) -> None:
        self.scanner = self.enterContext(observers.Scanner(self.machines.values(), {name: pattern}))

        def cut(victim: machines.Machine) -> None:
            namespaces.do(f"ip link set {victim.link} down")
            harness.until(f"{name} runs on a machine other than {victim.name}",
                          lambda: self.holder(name, address) is not victim)
            namespaces.do(f"ip link set {victim.link} up")

        def cut_power(victim: machines.Machine) -> None:
            victim.cut_power()
            victim.start()
            victim.until_up()

        faults = (lambda it: it.run(f"duckduckgoose handover --name {name}"), cut,
                  lambda it: it.run(f"kill -KILL $(pgrep --oldest --exact '{pattern}')"),
                  lambda it: it.run(f"systemctl kill --signal=KILL duckduckgoose@{name}"),
                  cut_power, machines.Machine.reboot)
        for fault in faults:
            self.a.until_healthy()
            victim = self.holder(name, address)
            before = self.scanner.processes(name)
            fault(victim)
            harness.until(f"{name} responds and its old processes are gone", lambda old=before: (
                self.holder(name, address) and not old & self.scanner.processes(name)))
        # A machine where the service was killed must be able to start it again.
        for it in self.machines.values():
            harness.until(f"{name} has been handed over to machine {it.name}", lambda to=it: (
                self.a.call(f"duckduckgoose handover --name {name} --to {to.name}")
                and self.holder(name, address) is to))
            self.assertNotIn("Failed to start", it.run(f"journalctl --unit={name} --output=cat"))
        self.scanner.verify()


if __name__ == "__main__":
    machines.main(UnitRecipes)
