"""Health and readiness checks: URLs, retries, their output, and DUCK_EXPECT_SPARE."""

import contextlib
import json
import pathlib
import re
import socket
import socketserver
import ssl
import subprocess
import threading
import urllib.request
from collections.abc import Callable

from tests.support import harness
from tests.support.runner_fixture import ServiceTest

OK = b"HTTP/1.1 200 OK\r\n\r\n"


class Server(socketserver.ThreadingTCPServer):
    """An HTTP server that answers every request with `response`, then repeats `more` forever."""

    daemon_threads = True

    def __init__(self, test: harness.ClusterTest, response: bytes = OK, more: bytes = b"",
                 tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.response, self.more, self.tls = response, more, tls
        self.stalls = False  # Keeps the connection open until the client closes it.
        self.requests: list[bytes] = []
        self.address = f"localhost:{self.server_address[1]}"
        self.url = f"http://{self.address}/"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def finish_request(self, request: socket.socket, client_address: object) -> None:
        with contextlib.suppress(OSError):
            with self.tls.wrap_socket(request, server_side=True) if self.tls else request as it:
                self.requests.append(it.recv(4096))
                it.sendall(self.response)
                while self.more:
                    it.sendall(self.more)
                if self.stalls:
                    it.recv(1)


class Probe(harness.ClusterTest):
    """The process that probes a URL."""

    def code_of(self, url: str) -> int:
        proxy = f"http://localhost:{harness.free_port()}"
        env = harness.environment(http_proxy=proxy, https_proxy=proxy, HTTP_PROXY=proxy)
        return harness.call("probe", url, env=env)[0]

    def test_only_a_status_from_200_to_399_passes(self) -> None:
        server = Server(self)
        for response, code in ((b"HTTP/1.0 200 OK\r\n\r\n", 0), (b"HTTP/1.1 399\r\n\r\n", 0),
                               (b"HTTP/1.1 302 Found\r\nLocation: /next\r\n\r\n", 0),
                               (b"HTTP/1.1 103 Hints\r\nLink: x\r\n\r\n" + OK, 0),
                               (b"HTTP/1.1 400 Bad\r\n\r\n", 1), (b"HTTP/1.1 101 Go\r\n\r\n", 1),
                               (b"HTTP/1.1 2000 OK\r\n\r\n", 4), (b"SSH-2.0-200 OpenSSH\r\n", 4),
                               (b"", 4)):
            with self.subTest(response):
                server.response, server.requests = response, []
                self.assertEqual(self.code_of(f"http://{server.address}?a=b&c#d"), code)
                request, = server.requests
                self.assertIn(f"GET /?a=b&c HTTP/1.1\r\nHost: {server.address}\r\n",
                              request.decode())

    def test_probe_exits_even_if_the_response_is_endless(self) -> None:
        self.assertEqual(self.code_of(f"http://{Server(self, OK, b'x' * 999).address}"), 0)
        interim = b"HTTP/1.1 100 Continue\r\n\r\n"
        self.assertEqual(self.code_of(f"http://{Server(self, b'', interim).address}"), 4)

    def test_probe_waits_for_the_response_body_before_exiting(self) -> None:
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(harness.LIMIT)
        url = f"http://127.0.0.1:{listener.getsockname()[1]}/"
        with subprocess.Popen([harness.PROGRAM, "probe", url], stdout=subprocess.DEVNULL) as probe:
            with listener.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n")
                self.assertRaises(subprocess.TimeoutExpired, probe.wait, 0.3)
                connection.sendall(b"fine")
                self.assertEqual(probe.wait(harness.LIMIT), 0)

    def test_tcp_probe_passes_as_soon_as_it_connects(self) -> None:
        self.assertEqual(self.code_of(f"tcp://{Server(self, b'').address}"), 0)
        self.assertEqual(self.code_of(f"tcp://localhost:{harness.free_port()}"), 3)

    def test_https_accepts_any_certificate(self) -> None:
        pem = pathlib.Path(self.folder, "server.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                        "/CN=other", "-keyout", pem, "-out", pem], check=True, capture_output=True)
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(pem)
            tls.maximum_version = version
            server = Server(self, tls=tls)
            self.assertEqual(self.code_of(f"https://{server.address}/"), 0)
            server.response = b"HTTP/1.1 503 Down\r\n\r\n"
            self.assertEqual(self.code_of(f"https://{server.address}/"), 1)
        self.assertEqual(self.code_of(f"https://{Server(self).address}/"), 3)

    def test_invalid_options_are_refused(self) -> None:
        for option, value in (("--health", "http://"), ("--health", "tcp://localhost"),
                              ("--health", "http://localhost:0/"),
                              ("--health", "http://me:password@localhost/"),
                              ("--health", "http://localhost/ && true"),
                              ("--health-interval", "0s"), ("--health-retries", "0")):
            with self.subTest(value):
                answer = harness.call("--port", "0", "--data", self.folder, option, value)
                self.assert_refused(answer, harness.USAGE, option)
                self.assertNotIn("me:password", answer[2])

    def test_node_stays_the_goose_while_its_health_url_never_responds(self) -> None:
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.first(DUCK_HEALTH=f"http://127.0.0.1:{silent.getsockname()[1]}/")
        token = node.status()["token"]
        self.assert_says(node, "it timed out")
        self.assertEqual(node.status()["token"], token)


class Checks(ServiceTest):
    def text_at(self, node: harness.Node, path: str) -> str:
        with urllib.request.urlopen(f"http://{node.address}{path}") as response:
            return str(response.read().decode())

    def systemd(self) -> tuple[pathlib.Path, Callable[[str], None]]:
        """Returns a NOTIFY_SOCKET path, and a function that waits for a matching status."""
        path = pathlib.Path(self.folder, "notify")
        listener = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        listener.bind(str(path))
        listener.settimeout(harness.LIMIT)

        def until_status(text: str) -> None:
            while text not in listener.recv(4096).decode():
                pass
        return path, until_status

    def test_a_failed_url_check_moves_the_service_and_is_the_cause_in_the_history(self) -> None:
        server = Server(self)
        # With the default interval, these retries would take longer than the test waits.
        runner = self.run_at(self.a.port, "--health", server.url, "--ready", server.url,
                             "--health-interval", "100ms", "--health-retries", "40")
        self.until_state("running")
        self.run_at(self.b.port)
        self.until_machines("running", "waiting")
        server.response = b"HTTP/1.1 503 Down\r\n\r\n"
        self.started(2)
        self.assert_says(runner, " of 40")
        self.assert_says(runner, "HTTP status 503")
        harness.until("`history` gives `unhealthy` as the cause of the latest move",
                      lambda: "unhealthy" == json.loads(self.c.command(
                          "history", "--name", self.name, "--json")[1])["tenures"][0]["cause_code"])
        goose = self.goose()
        harness.until("/metrics counts one move of the service with cause `unhealthy`", lambda: (
            f'name="{self.name}",cause="unhealthy"}} 1' in self.text_at(goose, "/metrics")))
        self.assertNotIn(f'name="{self.name}",cause="ended"', self.text_at(goose, "/metrics"))

    def test_http_status_decides_the_check_even_if_the_body_times_out(self) -> None:
        server = Server(self)
        server.stalls = True
        self.run_at(self.a.port, "--health", server.url, "--ready", server.url,
                    "--health-timeout", "500ms", "--health-interval", "100ms")
        self.until_state("running")
        server.response = b"HTTP/1.1 503 Down\r\n\r\n"
        self.until_state("failing", "HTTP error status")

    def test_redirect_passes_the_check_but_causes_a_warning_and_a_status_note(self) -> None:
        server = Server(self, b"HTTP/1.1 301 Moved\r\nLocation: /next\r\n\r\n")
        runner = self.run_at(self.a.port, "--health", server.url, "--ready", server.url,
                             "--health-interval", "100ms")
        node = self.first(DUCK_HEALTH=server.url)

        def until_notes(at: harness.Node, *variables: str) -> None:
            harness.until(f"{at.address} reports a redirect for exactly these checks: {variables}",
                          lambda: list(variables) == re.findall(
                              r"(DUCK_\w+) responds with a redirect", json.dumps(
                                  self.ask(at, "/status?figures")["figures"].get("notes", []))))
        self.until_state("running")
        until_notes(self.a, "DUCK_HEALTH", "DUCK_READY")
        until_notes(node, "DUCK_HEALTH")
        server.response = OK
        until_notes(self.a, "DUCK_READY")
        self.assertEqual(len(re.findall("level=warn.*redirect", runner.words())), 2)

    def test_normal_startup_does_not_log_pending_checks_as_warnings(self) -> None:
        port = harness.free_port()
        check = f"echo $DUCK_NAME is not up; test -e {self.switch}"
        runner = self.run_at(port, "--ready", check + ".ready", "--health", check,
                             "--health-retries", "1", "--start-timeout", "10m")
        self.assert_says(runner, "waiting for the local node")
        self.assert_says(runner, "the readiness check failed")
        # Each message is later repeated as a warning, so check only its first occurrence.
        for words in "waiting for the local node", "the readiness check failed":
            first = next(it for it in runner.words().splitlines() if words in it)
            self.assertIn("level=info", first)
        pathlib.Path(f"{self.switch}.ready").touch()
        self.node(port=port).start(DUCK_JOIN=self.a.address)
        self.assert_says(runner, "the health check has not passed yet")
        self.switch.touch()
        self.until_state("running")
        self.assertNotRegex(runner.words(), "level=warn.*event=health.*health check")

    def test_checks_are_repeated_quickly_until_they_first_pass(self) -> None:
        def passes_third_time(word: str) -> str:
            return self.hook(f"echo {word} >>$BOOK; [ $(grep -c {word} $BOOK) -ge 3 ]")
        self.run_at(self.a.port, "--ready", passes_third_time("ready"), "--health",
                    passes_third_time("health"), "--health-interval", "1h")
        self.until_state("running")
        self.assertEqual([self.lines().count(it) for it in ("ready", "health")], [3, 3])

    def test_last_line_of_a_failing_check_is_shown_only_on_its_own_machine(self) -> None:
        path, until_status = self.systemd()
        check = f"seq 200000; test -e {self.switch} || {{ echo $WORD-%s %s; exit 1; }}"
        runner = self.run_at(self.a.port, "--ready", check % ("ready", ">&2"), "--health",
                             check % ("health", ""), "--health-timeout", "1m", WORD="password",
                             NOTIFY_SOCKET=path)

        def assert_local(line: str) -> None:
            until_status(line)
            self.assert_says(runner, line)
            harness.until("`status` refers to the machine's log for the check's output", lambda: (
                "machine's log" in self.c.command("status", "--name", self.name)[1]))
            for target in "/names", f"/names/{self.name}/status", "/history?names", "/metrics":
                self.assertNotIn("password", self.text_at(self.a, target))
            self.assertNotIn("password", self.c.command("status", "--all", "--json")[1])
        assert_local("password-ready")
        self.switch.touch()
        self.until_state("running")
        self.switch.unlink()
        assert_local("password-health")
        self.assertNotIn("199999", runner.words())

    def test_password_of_a_database_url_given_as_a_check_is_not_logged(self) -> None:
        url = "postgres://app:sesame@db/app"
        for start in (lambda: self.first(DUCK_HEALTH=url),
                      lambda: self.run_at(self.a.port, "--ready", url)):
            process = start()
            self.assert_says(process, "exit code 127")
            self.assertNotIn("sesame", process.words())

    def test_output_of_a_nodes_failing_health_check_appears_in_its_systemd_status(self) -> None:
        path, until_status = self.systemd()
        node = self.first(DUCK_HEALTH="echo $WORD; false", WORD="password", NOTIFY_SOCKET=path)
        until_status("password")
        self.assertNotIn("password", json.dumps(node.status()))

    def test_missing_spare_is_not_reported_if_expect_spare_is_off(self) -> None:
        self.run_at(self.a.port, "--expect-spare", "no", "--ready", "true")
        self.until_state("running")
        self.run_at(self.b.port, "--expect-spare", "no", "--ready", "false")
        self.until_machines("running", "aside")
        self.until_findings()
        self.assertTrue(self.entry()["spare_optional"])
        self.assertNotIn("TROUBLE", self.c.command("status")[1])
        self.assertIn(f'duckduckgoose_name_expects_spare{{name="{self.name}"}} 0\n',
                      self.text_at(self.b, "/metrics"))


if __name__ == "__main__":
    harness.main()
