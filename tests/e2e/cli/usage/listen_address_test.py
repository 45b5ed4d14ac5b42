"""Commands find a node that listens on a single address, by reading its configuration."""

import pathlib
import subprocess

from tests.support import harness, sandbox


class ListenAddress(harness.ClusterTest):
    def setUp(self):
        super().setUp()
        self.settings = pathlib.Path("/etc/default/duckduckgoose")
        self.addCleanup(self.settings.unlink, missing_ok=True)
        self.goose = self.node()
        self.goose.address = f"127.0.0.9:{self.goose.port}"
        self.goose.start(DUCK_LISTEN="127.0.0.9")
        harness.until("the node is the goose", self.goose.is_goose)

    def test_is_read_from_the_configuration_file(self):
        self.settings.write_text(f"DUCK_PORT={self.goose.port}\nDUCK_LISTEN=\"127.0.0.9\"\n")
        self.assertEqual(harness.call("only", "--", "echo", "quack"), (0, "quack\n", ""))
        for words in "status", "status --all", "wait", "members", "history":
            self.assertEqual(harness.call(*words.split())[0], 0, words)
        self.goose.kill()
        self.assert_refused(harness.call("only", "--", "true"), harness.NOBODY, self.goose.address)

    def test_is_read_from_the_environment(self):
        env = harness.environment(DUCK_PORT=self.goose.port, DUCK_LISTEN="127.0.0.9")
        self.assertEqual(harness.call("status", "--quiet", env=env)[0], 0)

    def test_keeps_a_bare_node_from_taking_over_the_default_port(self):
        self.settings.write_text("DUCK_LISTEN=127.0.0.9\n")
        installed = self.node(port=4001)
        installed.address = "127.0.0.9:4001"
        harness.until("the installed node is the goose",
                      installed.start(DUCK_LISTEN="127.0.0.9").is_goose)
        env = harness.environment(XDG_STATE_HOME=self.folder)
        self.assert_refused(harness.call(env=env), 73, "already running at 127.0.0.9:4001")
        self.settings.chmod(0)
        done = subprocess.run(
            ["setpriv", "--bounding-set=-dac_override,-dac_read_search", harness.PROGRAM],
            env=env, capture_output=True, text=True, timeout=harness.LIMIT, check=False)
        self.assert_refused((done.returncode, done.stdout, done.stderr), 73, "running at port 4001")
        deliberate = self.node(port=4001)
        deliberate.data = pathlib.Path(self.folder, "deliberate")
        harness.until("a node with settings is the goose", deliberate.start().is_goose)


if __name__ == "__main__":
    sandbox.main()
