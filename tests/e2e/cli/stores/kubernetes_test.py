"""`run --elector kubernetes:`, `--kubernetes-service` and `copy-to` with a fake API server."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time

from tests.support import ROOT, harness, sandbox
from tests.support.fake_api_server import ACCOUNT, LEASE, RECORD, SLICE, FakeApiServer
from tests.support.probes import metrics_of, probe, until_probe
from tests.support.processes import alive, kill
from tests.support.run_fixture import RunTest
from tests.support.runner_fixture import Runner

TOKEN = "duckduckgoose/token"


class PodTest(RunTest):
    def setUp(self):
        # The servers must outlive the pods, whose keepers release the lease before they exit.
        self.servers = self.enterContext(contextlib.ExitStack())
        super().setUp()
        self.start_api_server()

    def start_api_server(self):
        self.api = FakeApiServer()
        self.servers.callback(self.api.close)

    def pod(self, *options, lease="60s"):
        it = self.node(Runner)
        return it.start_as([harness.PROGRAM, "run", "--elector", "kubernetes:mail", "--lease",
                            lease, *options, "--", *self.stays()],
                           DUCK_DATA=it.data, DUCK_PROBE_PORT=it.port, **self.api.variables)

    def token(self):
        """Returns the token with which the command was last started."""
        return [it.split()[1] for it in self.lines() if it.startswith("start ")][-1]

    def until_requests(self, method, path, count):
        """Waits for `count` more matching requests."""
        wanted = len(self.api.bodies(method, path)) + count
        harness.until(f"the API server has received {count} more {method} request(s) for {path}",
                      lambda: len(self.api.bodies(method, path)) >= wanted)

    def fail_connections_until_request(self, status, path):
        """Responds with `status` on all existing connections, and waits for a new connection."""
        self.api.failing_ports = {it[0]: status for it in self.api.requests}
        harness.until(f"a new connection requests {path} after HTTP status {status}", lambda: any(
            it[2] == path and it[0] not in self.api.failing_ports for it in self.api.requests),
            show=lambda: [it[:3] for it in self.api.requests])


class LeaseTest(PodTest):
    def start_holder(self, **options):
        """Starts a pod on a free Lease. Returns its runner and the PID of its command."""
        self.api.free_lease()
        return self.pod(**options), self.started()[0]

    def test_missing_lease_is_created_with_a_record_that_makes_every_pod_wait(self):
        self.pod(lease="10s")
        self.started()
        made = self.api.bodies("PUT", LEASE)[0]
        self.assertNotIn("resourceVersion", made["metadata"])
        self.assertRegex(made["metadata"]["annotations"][RECORD], "^holder=,token=0,wait_ms=10000,")
        self.assertEqual(made["spec"]["holderIdentity"], "nobody")
        self.assertEqual(self.api.server_names, {"localhost"})

    def test_holder_recreates_a_deleted_lease_and_keeps_running(self):
        _, command = self.start_holder()
        with self.api.changed:
            del self.api.objects[LEASE]
        harness.until("the runner holds the recreated Lease", lambda: "." in self.api.objects.get(
            LEASE, {}).get("spec", {}).get("holderIdentity", ""), show=lambda: self.api.objects)
        self.assertEqual(self.api.bodies("PUT", LEASE)[0]["spec"]["holderIdentity"], "nobody")
        self.assertTrue(alive(command))

    def test_command_moves_immediately_after_a_stop_or_a_crash(self):
        first, _ = self.start_holder(lease="10m")
        ends = [lambda it: it.signal(signal.SIGTERM), lambda it: kill(it.pid())]
        for number, end in enumerate(ends, 2):
            second = self.pod(lease="10m")
            until_probe(second, "/readyz", 200)
            end(first)
            self.started(number)
            first = second

    def test_handover_does_not_write_to_the_lease_of_another_elector(self):
        self.api.put(LEASE, {"spec": {"holderIdentity": "old_" + 70 * "1",
                                      "leaseDurationSeconds": 15}})
        for options in [], ["--timeout", "1s"]:
            answer = harness.call("handover", "--elector", "kubernetes:mail", *options,
                                  env=harness.environment(**self.api.variables))
            self.assert_refused(answer, 1, "another elector")
        self.assertEqual({it[1] for it in self.api.requests}, {"GET"})

    def test_connection_is_reused_until_it_stops_responding(self):
        runner, command = self.start_holder()
        self.until_requests("PATCH", LEASE, 1)
        ports = {it[0] for it in self.api.requests}
        self.assertEqual(len(ports), 1)
        self.api.silent_ports = ports
        self.assert_says(runner, "did not send a complete response within 12000 ms")
        self.until_requests("PATCH", LEASE, 1)
        self.assertTrue(alive(command))

    def test_connection_closed_by_the_server_is_not_an_error(self):
        self.api.hangs_up = True
        runner, _ = self.start_holder()
        self.assertNotIn("event=store", runner.words())

    def test_holder_reconnects_after_a_server_error(self):
        _, command = self.start_holder()
        for status in 401, 429, 500, 503:
            self.fail_connections_until_request(status, LEASE)
            self.until_requests("PATCH", LEASE, 1)
        self.assertTrue(alive(command))

    def test_watch_reconnects_after_a_server_error(self):
        self.api.watches_fail = True
        self.pod()
        harness.until("the runner retries the watch on a new connection",
                      lambda: len(set(self.api.failed_watches)) > 1,
                      show=lambda: f"failed watches from ports {self.api.failed_watches}")

    def test_pod_trusts_a_rotated_certificate_authority(self):
        self.start_holder()
        self.api.rotate_certificate()
        ports = {it[0] for it in self.api.requests}
        self.api.hangs_up = True
        harness.until("the runner has reconnected", lambda: self.api.requests[-1][0] not in ports,
                      show=lambda: f"client port {self.api.requests[-1][0]}, old ports {ports}")

    def start_spare_and_break_its_watch(self, lease):
        held = "holder=a.1,token=7,wait_ms=600000,nonce=0000000000000001"
        self.api.put(LEASE, {"metadata": {"annotations": {RECORD: held}},
                             "spec": {"holderIdentity": "a.1"}})
        self.pod(lease=lease)
        harness.until("the spare has received a watch event and has read the Lease twice",
                      lambda: self.api.watchers and len(self.api.bodies("GET", LEASE)) >= 2)
        self.api.watches_fail = True
        harness.until("the spare's watch is closed", lambda: not self.api.watchers,
                      show=lambda: f"open watches from ports {self.api.watchers}")

    def test_spare_polls_frequently_while_watches_fail(self):
        """The spare reads the Lease every 2 s instead of 10 s, and retries the watch every 5 s."""
        self.start_spare_and_break_its_watch(lease="100s")

        def surplus():
            return len(self.api.bodies("GET", LEASE)) - len(self.api.failed_watches)
        before = surplus()
        harness.until(f"Lease reads outnumber failed watches by at least {before + 4}",
                      lambda: surplus() >= before + 4)
        self.assertEqual(self.lines(), [])

    def test_spare_takes_over_promptly_after_its_watch_has_failed(self):
        """With a working watch, the next read would be due after 60 s."""
        self.start_spare_and_break_its_watch(lease="10m")
        self.api.free_lease()
        self.started()

    def test_pod_becomes_unhealthy_if_denied_access_for_a_whole_lease_period(self):
        """The pods run concurrently, each with its own API server."""
        pods = {}
        for why, token, forbidden in (("rejected this pod's token", "other", None),
                                      ("is not allowed to patch", "good", "PATCH"),
                                      ("Lease shop/mail does not exist", "good", "PUT")):
            self.start_api_server()
            self.api.token, self.api.forbidden = token, {(forbidden, LEASE)}
            if forbidden != "PUT":
                self.api.free_lease()
            pods[why] = self.pod(lease="25s"), self.api
        for why, (runner, api) in pods.items():
            with self.subTest(why):
                until_probe(runner, "/readyz", 503, why)
                until_probe(runner, "/healthz", 503, why, 3 * harness.LIMIT)
                self.assertIn(why, runner.words())
                harness.until("the store_refuses metric is 1", lambda it=runner: metrics_of(it)[
                    "duckduckgoose_store_refuses{name=mail}"] == 1)
                api.is_away = True
                until_probe(runner, "/healthz", 200)
        for runner, _ in pods.values():
            runner.kill()

    def test_pod_stays_healthy_during_a_brief_denial_and_rereads_its_token(self):
        self.api.free_lease()
        self.api.token = "new"
        runner = self.pod(lease="10m")
        until_probe(runner, "/readyz", 503, "rejected this pod's token")
        self.assertEqual(probe(runner, "/healthz")[0], 200)
        (ACCOUNT / "token").write_text("new\n")
        self.started()

    def test_pod_with_a_rejected_token_exits_without_waiting_for_its_lease(self):
        runner, _ = self.start_holder(lease="10m")
        self.api.token = "other"
        self.assertEqual(runner.stop(), 0)

    def test_status_does_not_create_a_lease(self):
        code, _, errors = harness.call("status", "--elector", "kubernetes:mail",
                                       env=harness.environment(**self.api.variables))
        self.assertEqual(code, harness.NOBODY)
        self.assertIn("Lease shop/mail does not exist", errors)
        self.assertEqual(self.api.objects, {})

    def test_status_beside_a_sidecar_does_not_blame_a_missing_lease(self):
        code, output, errors = harness.call("status", env=harness.environment(
            DUCK_ELECTOR="kubernetes:mail", DUCK_LIBRARY_SOCKET=f"{self.folder}/mail.sock",
            **self.api.variables))
        self.assertEqual((code, errors), (harness.TRY_AGAIN, ""))
        self.assertIn("on this machine: no sidecar is listening", output)
        self.assertEqual(self.api.objects, {})

    def test_lease_needs_a_namespace_outside_a_pod(self):
        (ACCOUNT / "namespace").unlink()
        code, _, errors = harness.call("run", "--elector", "kubernetes:mail", "--", "true")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("cannot determine the namespace for kubernetes:mail", errors)


class ServiceTest(PodTest):
    def setUp(self):
        super().setUp()
        self.api.free_lease()

    def until_published(self, is_ready=True, **fields):
        conditions = {"ready": True} if is_ready else {"ready": False, "serving": False}
        wanted = [{"addresses": ["127.0.0.1"], "conditions": conditions, **fields}]

        def published():
            it = self.api.objects.get(SLICE, {})
            has_token = it.get("metadata", {}).get("annotations") == {TOKEN: self.token()}
            return it if has_token and it.get("endpoints") == wanted else None
        return harness.until(f"the EndpointSlice has this pod's token and the endpoints {wanted}",
                             published, show=lambda: self.api.objects.get(SLICE))

    def until_endpoints(self, wanted):
        harness.until(f"the EndpointSlice's endpoints are {wanted}",
                      lambda: self.api.objects[SLICE]["endpoints"] == wanted,
                      show=lambda: self.api.objects.get(SLICE))

    def test_holder_creates_an_empty_slice_and_then_adds_its_endpoint(self):
        self.pod("--kubernetes-service", "mail:http=8080, dns=53/udp")
        self.started()
        written = self.until_published()
        self.assertEqual(written["ports"], [{"name": "http", "port": 8080, "protocol": "TCP"},
                                            {"name": "dns", "port": 53, "protocol": "UDP"}])
        self.assertEqual(written["metadata"]["labels"]["kubernetes.io/service-name"], "mail")
        made = self.api.bodies("PATCH", SLICE)[0]
        self.assertEqual((set(made), set(made["metadata"])), (
            {"apiVersion", "kind", "addressType", "metadata"}, {"name", "labels"}))
        with self.api.changed:
            del self.api.objects[SLICE]
        self.until_published()

    def start_holder(self):
        runner = self.pod("--kubernetes-service", "mail:8080")
        self.started()
        self.assert_says(runner, "shop/mail now points to this pod")
        return runner

    def stop(self, pod):
        self.assertEqual(pod.stop(), 0)

    def test_holder_empties_the_endpoints_after_it_has_released_the_lease(self):
        runner = self.start_holder()
        holders = []
        self.api.before_patch[SLICE] = lambda: holders.append(
            self.api.objects[LEASE]["spec"]["holderIdentity"])
        self.stop(runner)
        self.until_endpoints([])
        self.assertEqual(holders, [""])
        self.assertEqual(self.api.objects[SLICE]["metadata"]["annotations"], {TOKEN: self.token()})

    def test_goose_empties_the_endpoints_when_it_exits(self):
        node = self.run_one("--kubernetes-service", "mail:8080", **self.api.variables)
        self.started()
        self.until_published()
        stopped = time.monotonic()
        self.stop(node)
        self.assertGreater(time.monotonic() - stopped, 0.9,
                           "expected the goose to give a successor time to write the EndpointSlice")
        self.until_endpoints([])

    def test_exiting_holder_keeps_the_endpoint_of_a_successor_that_writes_first(self):
        runner = self.start_holder()
        later = {"metadata": {"annotations": {TOKEN: str(2 ** 53)}},
                 "endpoints": [{"addresses": ["10.0.0.2"]}]}
        self.api.before_patch[SLICE] = lambda: self.api.put(SLICE, later)
        self.stop(runner)
        self.until_endpoints(later["endpoints"])

    def test_exiting_holder_retries_removing_its_endpoint_after_a_server_error(self):
        runner = self.start_holder()
        self.api.fails_once = {("PATCH", SLICE)}
        self.stop(runner)
        self.assertEqual(self.api.fails_once, set())
        self.assertEqual(self.api.objects[SLICE]["endpoints"], [])

    def test_holder_exits_even_if_the_slice_is_unreachable(self):
        runner = self.start_holder()
        self.api.silent_paths = {SLICE}
        self.stop(runner)
        self.assertIn("cannot remove this pod from EndpointSlice shop/mail", runner.words())

    def test_goose_exits_even_if_the_slice_is_unreachable(self):
        node = self.run_one("--kubernetes-service", "mail:8080", **self.api.variables)
        self.started()
        self.until_published()
        self.api.silent_paths = {SLICE}
        self.stop(node)
        self.assertIn("cannot remove this pod from EndpointSlice shop/mail", node.words())

    def test_endpoint_names_its_kubernetes_node_and_pod(self):
        self.api.variables |= {"DUCK_KUBERNETES_NODE": "n1.example", "DUCK_KUBERNETES_POD": "a-0"}
        runner = self.pod("--kubernetes-service", "mail:8080")
        self.started()
        self.until_published(nodeName="n1.example",
                             targetRef={"kind": "Pod", "namespace": "shop", "name": "a-0"})
        self.assert_says(runner, "shop/mail now points to this pod")

    def test_refuses_an_invalid_node_or_pod_name(self):
        for option in "--kubernetes-node", "--kubernetes-pod":
            code, _, errors = harness.call("run", "--kubernetes-service", "mail:80", option,
                                           "Not_Valid", "--", "true")
            self.assertEqual(code, harness.USAGE)
            self.assertIn("expected a Kubernetes object name", errors)

    def test_publisher_reconnects_after_a_server_error(self):
        self.pod("--kubernetes-service", "mail:8080")
        self.started()
        self.until_published()
        self.fail_connections_until_request(500, SLICE)

    def test_goose_of_a_cluster_publishes_its_endpoint(self):
        self.run_one("--kubernetes-service", "mail:8080", **self.api.variables)
        self.started()
        self.until_published()

    def test_endpoint_is_ready_once_the_health_check_passes(self):
        up = pathlib.Path(self.folder, "up")
        launched = time.monotonic()
        self.pod("--kubernetes-service", "mail:8080", "--health", f"test -e {up}",
                 "--start-timeout", "10m")
        self.started()
        self.until_published(is_ready=False)
        self.assertGreater(time.monotonic() - launched, 0.9,
                           "expected the runner to wait before publishing an unready endpoint")
        up.touch()
        self.until_published()

    def test_higher_token_is_not_overwritten_even_if_it_arrives_between_read_and_write(self):
        later = {"metadata": {"annotations": {TOKEN: str(2 ** 53)}}, "endpoints": []}
        self.api.put(SLICE, {})
        self.api.before_patch[SLICE] = lambda: self.api.put(SLICE, later)
        runner = self.pod("--kubernetes-service", "mail:8080")
        until_probe(runner, "/readyz", 503, "has a higher fencing token")
        self.until_requests("GET", SLICE, 2)
        self.assertEqual(self.api.objects[SLICE]["endpoints"], [])

    def test_pod_is_not_ready_until_it_is_allowed_to_write_the_slice(self):
        self.api.forbidden = {("PATCH", SLICE)}
        runner = self.pod("--kubernetes-service", "mail:8080")
        until_probe(runner, "/readyz", 503, "grants get, patch and create")
        self.api.forbidden = set()
        self.assert_says(runner, "shop/mail now points to this pod")
        self.api.token = "other"
        self.until_requests("GET", SLICE, 2)
        self.assertEqual(probe(runner, "/readyz")[0], 200)

    def test_refuses_an_invalid_service_or_a_start_outside_a_pod(self):
        for text in "mail", "mail:", "Mail:80", "mail:0", "mail:80,81", "mail:80/x", "a/b:80":
            with self.subTest(text):
                code, _, errors = harness.call("run", "--kubernetes-service", text, "--", "true")
                self.assertEqual(code, harness.USAGE)
                self.assertIn("such as mail:8080", errors)
        (ACCOUNT / "namespace").unlink()
        code, _, errors = harness.call("run", "--kubernetes-service", "mail:80", "--", "true")
        self.assertEqual(code, harness.CONFIGURATION)
        self.assertIn("only in a Kubernetes pod", errors)


class NoShellTest(PodTest):
    def pod_without_shell(self, *words):
        self.api.free_lease()
        it = self.node(Runner)
        it.wrapper = ("unshare", "--mount", "sh", "-c",
                      'mount -t tmpfs none "$(realpath /bin)" && exec "$0" "$@"')
        return it.start_as([harness.PROGRAM, "run", "--elector", "kubernetes:mail", *words],
                           DUCK_DATA=it.data, **self.api.variables)

    def test_warm_library_program_becomes_active_without_a_shell(self):
        worker = pathlib.Path(self.folder, "worker")
        subprocess.run(["g++", f"-I{ROOT / 'library'}", ROOT / "examples/library/worker.cpp", "-x",
                        "c", ROOT / "library/duckduckgoose.c", "-o", worker], check=True)
        runner = self.pod_without_shell("--warm", "--", worker)
        self.assert_says(runner, "on-goose hook succeeded")

    def test_url_check_needs_no_shell(self):
        sleep = shutil.copy(shutil.which("sleep"), self.folder)
        port = harness.free_port()
        runner = self.pod_without_shell("--probe-port", str(port), "--health",
                                        f"http://localhost:{port}/none", "--", sleep, "1000")
        self.assert_says(runner, "HTTP status 404")

    def test_check_that_cannot_start_logs_the_missing_program_or_shell(self):
        sleep = shutil.copy(shutil.which("sleep"), self.folder)
        for check, why in (("no-curl -fs localhost", r'cannot find program \"no-curl\"'),
                           ("true | true", "`true | true` needs a shell")):
            runner = self.pod_without_shell("--health", check, "--", sleep, "1000")
            self.assert_says(runner, why)
            runner.process.terminate()
            runner.wait()


class CopyTest(harness.ClusterTest):
    def test_copy_is_executable_by_everyone_and_can_replace_a_running_binary(self):
        copy = pathlib.Path(self.folder, "duckduckgoose")
        self.assertEqual(harness.call("copy-to", self.folder)[0], 0)
        self.assertEqual((os.listdir(self.folder), copy.stat().st_mode & 0o777),
                         ([copy.name], 0o755))
        node = self.node()
        node.start_as([copy], DUCK_PORT=node.port, DUCK_DATA=node.data)
        harness.until("the node that runs the copied binary is the goose", node.is_goose)
        subprocess.run([copy, "copy-to", self.folder], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(copy.read_bytes(), pathlib.Path(harness.PROGRAM).read_bytes())

    def test_reports_a_missing_directory(self):
        code, _, errors = harness.call("copy-to", f"{self.folder}/none")
        self.assertEqual(code, harness.DISK)
        self.assertIn("No such file or directory", errors)


if __name__ == "__main__":
    sandbox.main()
