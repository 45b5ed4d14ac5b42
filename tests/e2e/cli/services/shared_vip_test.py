"""Of two services with the same virtual IP, only one runs. The address stays in a sandbox."""

import subprocess

from tests.support import harness, sandbox, status_client
from tests.support.runner_fixture import Runner


class SharedVip(harness.ClusterTest):
    def owner_program(self) -> str:
        return harness.PROGRAM

    def setUp(self) -> None:
        super().setUp()
        subprocess.run("ip link add lan up type veth peer other && ip link set other up && "
                       "ip address add 10.0.0.1/24 dev lan", shell=True, check=True)
        self.addCleanup(subprocess.run, ["ip", "link", "delete", "lan"], check=True)

    def runner(self, program: str, node: harness.Node, name: str) -> None:
        runner = self.node(Runner, node.port)
        runner.log = node.log.with_stem(f"{name}-{node.port}")
        runner.start_as([program, "run", "--name", name, "--port", str(node.port),
                         "--vip", "10.0.0.7@lan", "--", "sleep", "infinity"])

    def until_shown(self, node: harness.Node, name: str, key: str, value: str) -> None:
        harness.until(f"{name} has the {key} {value}", lambda: any(
            (it["name"], it.get(key)) == (name, value) for it in self.ask(node, "/names")["names"]))

    def test_copy_waits_until_the_owner_is_disabled(self) -> None:
        a, b, c = self.cluster_for_services()
        self.runner(self.owner_program(), a, "web")
        self.until_shown(c, "web", "state", "running")
        self.runner(harness.PROGRAM, b, "copy")
        self.until_shown(c, "copy", "vip_owner", "web")
        code, out, _ = c.command("status", "--name", "copy")
        self.assertNotEqual(code, 0)
        self.assertIn("its virtual IP 10.0.0.7 belongs to the service web", out)
        self.assertEqual({"name_nowhere", "name_differs"} & status_client.problem_codes(c.survey()),
                         {"name_nowhere"})
        self.assertEqual(c.command("spread")[0], 0)
        self.assertIn("belongs to the service web", c.command("handover", "--name", "copy")[2])
        for _ in range(2):
            code, out, err = c.command("cordon", b.address)
            self.assertEqual((code, "copy is still starting" in out + err), (0, False), out + err)
        self.assertEqual(c.command("uncordon", b.address)[0], 0)
        self.assertEqual(c.command("disable", "web")[0], 0)
        self.until_shown(c, "copy", "state", "running")
        self.assertNotIn("name_differs", status_client.problem_codes(c.survey()))
        self.assertIn("10.0.0.7 belongs to copy", c.command("enable", "web")[1])
        self.until_shown(c, "web", "vip_owner", "copy")


if __name__ == "__main__":
    sandbox.main()
