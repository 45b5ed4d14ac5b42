"""Each failure produces one clear message and the documented exit code."""

import json
import os
import shutil
import socket
import stat
import threading

from tests.support import harness


class JsonLog(harness.ClusterTest):
    """Log collectors reject any line that is not JSON."""

    def assert_only_json(self, words, *parts):
        lines = [json.loads(line) for line in words.splitlines()]
        for level, part in parts:
            self.assertTrue(any(it["level"] == level and part in it["msg"] for it in lines),
                            f"expected a log line of level {level} with {part!r} in:\n{words}")

    def test_startup_warnings_are_json(self):
        node = self.node()
        node.start("--port", str(node.port), DUCK_PORT="tcp://10.0.0.1:80", DUCK_LOG_FORMAT="json",
                   DUCK_JION="a:4001", DUCK_ON_CHANGE=": M\udcfcnster")  # invalid UTF-8
        harness.until("the node is the goose", node.is_goose)
        self.assert_only_json(node.log.read_bytes().decode(), ("warn", "Kubernetes"),
                              ("warn", "did you mean DUCK_JOIN?"))

    def test_startup_errors_are_json(self):
        env = harness.environment(DUCK_LOG_FORMAT="json")
        for words, part in ((["--promise", "5"], "invalid duration"), (["--prot", "5"], "--port"),
                            (["run", "--", "no-such-program"], "no-such-program")):
            _, out, err = harness.call(*words, env=env)
            self.assertEqual(out, "")
            self.assert_only_json(err, ("error", part))
        self.assert_refused(harness.call("status", "--timeout", "5", env=env), harness.USAGE,
                            "duckduckgoose: --timeout")


class Start(harness.ClusterTest):
    def test_listening_beyond_loopback_is_refused_without_a_secret(self):
        for host in ("0.0.0.0", "::", "192.0.2.1"):
            with self.subTest(host=host):
                node = self.node().start("--listen", host, "--advertise", f"192.0.2.1:{4001}")
                self.assert_ends(node, harness.CONFIGURATION, host,
                                 "`duckduckgoose secret /etc/duckduckgoose/secret`", "--insecure")
                self.assertFalse((node.data / "record").exists())

    def test_listening_beyond_loopback_does_not_create_a_cluster_without_init(self):
        node = self.node().start("--listen", "0.0.0.0", "--insecure", "--advertise", "127.0.0.1:1")
        self.assert_ends(node, harness.CONFIGURATION, "init", "join")

    def test_init_on_all_addresses_requires_an_advertised_address(self):
        node = self.node()
        self.assert_refused(harness.call("init", "--data", node.data, "--port", node.port,
                                         "--listen", "0.0.0.0", "--insecure"),
                            harness.CONFIGURATION, "--advertise", f":{node.port}")
        self.assertFalse((node.data / "record").exists())

    def test_joining_a_remote_host_listens_on_all_addresses_and_needs_a_secret(self):
        for host in ("n1", "192.0.2.1", "[2001:db8::1]"):
            with self.subTest(host=host):
                node = self.node().start("--join", f"localhost:1,{host}:4001")
                self.assert_ends(node, harness.CONFIGURATION, "a shared secret is required",
                                 f"listen on all addresses to communicate with {host}:4001",
                                 "--insecure", "--listen localhost")

    def test_listening_beyond_loopback_works_with_init_and_insecure(self):
        node = self.node()
        words = ["--listen", "0.0.0.0", "--insecure", "--advertise", f"127.0.0.1:{node.port}"]
        code, out, err = harness.call("init", "--data", node.data, "--port", node.port,
                                      "--cluster", "lab", *words)
        self.assertEqual(code, 0, err)
        self.assertIn("lab", out)
        node.start(*words)
        status = harness.until("the node is the goose", lambda: node.is_goose() and node.status())
        self.assertTrue(status["insecure"])
        self.assertEqual(status["cluster"], "lab")
        self.assertIn("insecure", node.command("status")[1])

    def test_is_refused_if_the_state_file_belongs_to_another_cluster(self):
        first = self.first(DUCK_CLUSTER="one")
        node = self.node()
        code, _, err = harness.call("init", "--data", node.data, "--cluster", "two",
                                    "--port", node.port)
        self.assertEqual(code, 0, err)
        node.start(DUCK_CLUSTER="three", DUCK_JOIN=first.address)
        self.assert_ends(node, harness.CONFIGURATION, "two", "three")

    def test_single_node_cluster_on_loopback_must_be_reset_to_join_remote_hosts(self):
        node = self.first()
        before = node.status()["cluster_id"]
        node.kill()
        words = ["--listen", "0.0.0.0", "--insecure"]
        node.start(*words, DUCK_JOIN="192.0.2.1:4001")
        self.assert_ends(node, harness.CONFIGURATION, "192.0.2.1:4001", node.address,
                         f"`duckduckgoose reset --data {node.data}`", "without --join")
        node.start(*words)
        harness.until("the node is the goose", node.is_goose)
        self.assertEqual(node.status()["cluster_id"], before)

    def test_joining_a_cluster_with_a_different_name_is_refused(self):
        first = self.first(DUCK_CLUSTER="one")
        node = self.node().start(DUCK_CLUSTER="two", DUCK_JOIN=first.address)
        self.assert_ends(node, harness.CONFIGURATION, "one", "two")
        self.assertEqual(first.status()["peers"], [])

    def test_is_refused_if_the_data_directory_is_in_use(self):
        first = self.first()
        node = self.node()
        node.data = first.data
        node.start()
        self.assert_ends(node, harness.IN_USE, first.data, first.pid())
        self.assert_refused(harness.call("reset", "--data", first.data),
                            harness.IN_USE, first.data, first.pid())
        self.assertTrue(first.is_goose())

    def test_copy_of_a_running_node_displaces_the_original(self):
        goose, first, _ = self.cluster(3)
        harness.until("the duck has the same cluster configuration as the goose", lambda: (
               first.status()["config"] == goose.status()["config"]))
        second = self.node()
        second.data.mkdir()
        for name in ("record", "record.held"):
            shutil.copy(first.data / name, second.data)
        second.start()
        harness.until("the original node reports its rejection as a possible old copy", lambda: (
               "rejected: the rejected node's data directory is an old copy, or another process "
               "has the same ID" in (first.status() or {}).get("cause", "")))
        status = harness.until("the copied node sees a goose", lambda: (
            (it := second.status()) and it["goose"] and it))
        self.assertEqual(status["id"], first.status()["id"])
        self.assertEqual(sum(it.is_goose() for it in self.nodes), 1)

    def test_node_restored_from_a_backup_is_advised_to_reset(self):
        goose, duck, _ = nodes = self.cluster(3)
        duck.kill()
        backup = shutil.copytree(duck.data, f"{duck.data}.backup")
        duck.start()
        self.until_voters(nodes, 3)
        duck.kill()
        shutil.copytree(backup, duck.data, dirs_exist_ok=True)
        duck.start()
        harness.until("`status --all` reports the duck as an old copy and suggests `reset`",
                      lambda: [duck.address] in [
                          it["nodes"] for it in goose.survey()["findings"]
                          if it["code"] == "old_copy" and "reset" in it["command"]])

    def test_is_refused_if_the_state_file_is_corrupt(self):
        node = self.first()
        node.kill()
        record = node.data / "record"
        text = bytearray(record.read_bytes())
        text[len(text) // 2] ^= 1
        record.write_bytes(text)
        node.start()
        self.assert_ends(node, harness.CONFIGURATION, record)
        self.assert_refused(harness.call("record", "--data", node.data), harness.CONFIGURATION,
                            record)
        # `reset` makes the node usable again, and keeps a copy of the corrupt state file.
        code, out, err = harness.call("reset", "--data", node.data)
        self.assertEqual(code, 0, err)
        self.assertEqual((node.data / "record.reset-1").read_bytes(), bytes(text))
        self.assertIn("record.reset-1", out)
        node.start()
        harness.until("the node is the goose", node.is_goose)

    def test_is_refused_if_the_state_file_has_disappeared(self):
        node = self.first()
        node.kill()
        (node.data / "record").unlink()
        node.start()
        self.assert_ends(node, harness.CONFIGURATION, node.data)

    def test_fails_if_the_data_directory_is_not_writable(self):
        node = self.node()
        node.data.mkdir()
        os.chmod(node.data, stat.S_IRUSR | stat.S_IXUSR)
        if os.geteuid() == 0:  # Drop CAP_DAC_OVERRIDE, which lets root write anywhere.
            node.wrapper = ("setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override")
        node.start()
        self.assert_ends(node, harness.DISK, node.data)

    def test_fails_if_the_port_is_in_use(self):
        for family, host in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
            with self.subTest(host=host), socket.socket(family) as taken:
                node = self.node()
                taken.bind((host, node.port))
                taken.listen()
                node.start()
                self.assert_ends(node, harness.IN_USE, node.port, host, "already in use")
                self.assertFalse((node.data / "record").exists(),
                                 "expected no state file from a node that cannot listen")

    def test_is_refused_if_an_option_is_invalid(self):
        for words, variables, parts in (
                (["--promise", "1000"], {}, ["--promise", "1000", "unit"]),
                ([], {"DUCK_PROMISE": "1h"}, ["DUCK_PROMISE", "1h", "50ms"]),
                (["--join", "localhost"], {}, ["--join", "localhost", "port"]),
                (["--join", "a:1;b:1"], {}, ["--join", "semicolon", "comma"]),
                (["--join", "http://a:1"], {}, ["--join", "without a scheme", "HOST:PORT"]),
                (["--contain", "bottle"], {}, ["--contain", "bottle", "cgroup"]),
                (["--expect", "3"], {}, ["--expect 3", "it lists none"]),
                (["--grace", "5"], {}, ["--grace", "5", "unit"]),
                ([], {"DUCK_STOP_TIMEOUT": "soon"}, ["DUCK_STOP_TIMEOUT", "soon"]),
                (["--prot", "1"], {}, ["--prot", "--port"]),
                (["--init"], {}, ["--init"])):
            with self.subTest(words=words, variables=variables):
                self.assert_ends(self.node().start(*words, **variables), harness.USAGE, *parts)


class Warnings(harness.ClusterTest):
    def test_report_unknown_variables_and_a_port_injected_by_kubernetes(self):
        node = self.node()
        words = ["--port", str(node.port), "--data", str(node.data)]
        node.start(*words, DUCK_JION="localhost:1", DUCK_INIT="yes", DUCK_SERVICE_HOST="10.0.0.1",
                   DUCK_PORT="tcp://10.0.0.1:80")
        harness.until("the node is the goose", node.is_goose)
        self.assert_says(node, "ignoring DUCK_JION: this version has no such setting; "
                         "did you mean DUCK_JOIN?")
        self.assert_says(node, "ignoring DUCK_INIT: this version has no such setting")
        self.assert_says(node, "tcp://10.0.0.1:80")
        self.assertNotIn("DUCK_SERVICE_HOST", node.words())

    def test_report_a_wildcard_in_allowed_hosts(self):
        node = self.first(DUCK_ALLOWED_HOSTS="*.example.org")
        self.assert_says(node, "DUCK_ALLOWED_HOSTS: wildcards (*) never match")

    def test_report_an_unexpanded_placeholder_as_the_failure_domain(self):
        node = self.first(DUCK_HOST="$(hostname)")
        self.assert_says(node, 'ignoring DUCK_HOST: "$(hostname)" is an unexpanded placeholder')

    def test_report_settings_that_have_no_effect_without_a_command(self):
        node = self.node().start("--grace", "100ms", "--contain", "sweep", DUCK_STOP_TIMEOUT="1s")
        harness.until("the node is the goose", node.is_goose)
        for source in ("--grace", "--contain", "DUCK_STOP_TIMEOUT"):
            self.assert_says(node, f"{source} has no effect: this node has no command or hook")

    def test_log_names_the_source_of_each_setting(self):
        node = self.first(DUCK_LOG_FORMAT="logfmt")
        for part in ("DUCK_PORT", str(node.port), "DUCK_DATA", str(node.data), "default"):
            self.assert_says(node, part)


class Clients(harness.ClusterTest):
    def test_exit_with_69_if_no_node_responds(self):
        address = f"localhost:{harness.free_port()}"
        for words in (["status"], ["members"], ["remove", "0123456789abcdef"], ["handover"],
                      ["leave"], ["wait", "--timeout", "100ms"]):
            with self.subTest(words=words):
                self.assert_refused(harness.call(*words, "--node", address), harness.NOBODY,
                                    address)

    def test_quiet_option_suppresses_all_output_except_usage_errors(self):
        self.assertEqual(harness.call("status", "--quiet", "--node",
                                      f"localhost:{harness.free_port()}"),
                         (harness.NOBODY, "", ""))
        self.assert_refused(harness.call("status", "--quiet", "--timeout", "5"), harness.USAGE,
                            "--timeout", "unit")
        node = self.first()
        self.assertEqual(node.command("status", "--quiet"), (0, "", ""))
        duck = self.joined(node)
        harness.until("the duck sees a goose", lambda: (s := duck.status()) and s["goose"])
        self.assertEqual(duck.command("status", "--quiet"), (1, "", ""))

    def test_exit_with_75_if_there_is_no_goose(self):
        lonely = self.node().start(DUCK_JOIN=f"localhost:{harness.free_port()}")
        harness.until("the node responds", lonely.status)
        code, out, err = lonely.command("status")
        self.assertEqual((code, err), (harness.TRY_AGAIN, ""), out)
        self.assertIn("no goose", out)
        self.assertEqual(lonely.command("status", "--json")[0], harness.TRY_AGAIN)
        self.assertEqual(lonely.command("status", "--quiet"), (harness.TRY_AGAIN, "", ""))

    def test_exit_with_75_if_the_node_is_frozen(self):
        with socket.socket() as silent:
            silent.bind(("127.0.0.1", 0))
            silent.listen()
            address = f"127.0.0.1:{silent.getsockname()[1]}"
            self.assert_refused(harness.call("status", "--timeout", "200ms", "--node", address),
                                harness.TRY_AGAIN, address)

    def test_wait_reports_the_last_response_before_the_node_stopped_responding(self):
        with socket.socket() as listener:
            listener.bind(("127.0.0.1", 0))
            listener.listen()

            def answer_once():
                with listener.accept()[0] as line:
                    line.recv(4096)
                    body = (b'{"type":"unknown_name","title":"","status":404,'
                            b'"detail":"No machine has mail."}')
                    line.sendall(b"HTTP/1.1 404 Not Found\r\nConnection: close\r\n"
                                 b"Content-Type: application/problem+json\r\n"
                                 b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
            threading.Thread(target=answer_once, daemon=True).start()
            address = f"127.0.0.1:{listener.getsockname()[1]}"
            self.assert_refused(harness.call("wait", "--name", "mail", "--timeout", "1s",
                                             "--node", address), harness.TRY_AGAIN,
                                "No machine has mail. Gave up waiting after 1s.")

    def test_suggest_a_fix_for_an_invalid_node_argument(self):
        self.assert_refused(harness.call("status", "--node", "nowhere.invalid:1"), harness.NOBODY,
                            "check the hostname")
        for port in self.first().port, harness.free_port():
            own = harness.environment(DUCK_PORT=port)
            self.assert_refused(harness.call("wait", "10s", env=own), harness.USAGE, "--timeout")

    def test_find_the_local_node_from_a_port_argument_or_duck_port(self):
        node = self.first()
        self.assertEqual(harness.call("status", node.port)[0], 0)
        code, out, _ = harness.call("status", env=harness.environment(DUCK_PORT=node.port))
        self.assertEqual(code, 0)
        self.assertTrue(out.startswith(f"GOOSE  {node.address}  term 1  token "), out)
        self.assertNotIn("\x1b", out, "expected no colour codes in piped output")

    def test_status_json_prints_the_response_as_one_compact_line(self):
        node = self.first()
        code, out, _ = node.command("status", "--json")
        self.assertEqual(code, 0)
        self.assertEqual(out.count("\n"), 1)
        self.assertTrue(out.startswith('{"mode":"goose","peers":[]'), out)

    def test_record_prints_the_state_file(self):
        node = self.first()
        code, out, err = harness.call("record", "--data", node.data)
        self.assertEqual(code, 0, err)
        self.assertEqual(out, (node.data / "record").read_text())
        code, out, _ = harness.call("record", "--data", node.data, "--json")
        self.assertIn(node.status()["id"], out)
        none = node.data / "none"
        self.assert_refused(harness.call("record", "--data", none), 1, none)

    def test_reset_succeeds_if_the_data_directory_does_not_exist(self):
        code, out, _ = harness.call("reset", "--data", f"{self.folder}/none")
        self.assertEqual(code, 0)
        self.assertIn("nothing to reset", out)

    def test_init_refuses_to_run_twice(self):
        words = ["init", "--data", f"{self.folder}/data", "--port", harness.free_port()]
        self.assertEqual(harness.call(*words)[0], 0)
        before = harness.call("record", "--data", f"{self.folder}/data")[1]
        self.assert_refused(harness.call(*words), harness.CONFIGURATION, "default")
        self.assertEqual(harness.call("record", "--data", f"{self.folder}/data")[1], before)


if __name__ == "__main__":
    harness.main()
