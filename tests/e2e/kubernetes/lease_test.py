"""Tests `duckduckgoose store` and `run` against a real API server, with the permissions that the
manifests grant.

usage: lease_test.py PROGRAM; see api_server.py for the requirements.
"""

import json
import pathlib
import subprocess
import threading
import unittest

from tests.support import api_server, harness
from tests.support.fake_store import held_record
from tests.support.probes import until_probe
from tests.support.run_fixture import RunTest
from tests.support.runner_fixture import Runner

ROUNDS = 20


def call(*words, name="mail"):
    return harness.call("store", f"kubernetes:default/{name}", *words)


class Lease(unittest.TestCase):
    def setUp(self):
        SERVER.kubectl("delete", "lease", "mail", "--ignore-not-found")
        self.apply()

    def apply(self):
        manifest = pathlib.Path(SERVER.folder, "lease.yml")
        manifest.write_text("apiVersion: coordination.k8s.io/v1\nkind: Lease\n"
                            "metadata: {name: mail}", encoding="utf-8")
        SERVER.kubectl("apply", f"--filename={manifest}")

    def read(self):
        code, text, errors = call("read")
        self.assertEqual((code, errors), (0, ""))
        return text.rstrip("\n")

    def swap(self, *words):
        self.assertEqual(call("swap", *words), (0, "", ""))

    def test_starts_empty_and_keeps_its_record_when_the_manifest_is_reapplied(self):
        new = self.read()
        self.assertRegex(new, r"^version=\d+$")
        self.swap(new, held_record("a", 1))
        held = self.read()
        self.assertRegex(held, rf"^{held_record('a', 1)},version=\d+$")
        self.apply()
        self.assertEqual(self.read(), held)

    def test_only_one_of_two_concurrent_swaps_succeeds(self):
        old = self.read()
        for number in range(ROUNDS):
            new = [held_record(holder, number) for holder in "ab"]
            threads = [threading.Thread(target=self.swap, args=(old, it)) for it in new]
            for it in threads:
                it.start()
            for it in threads:
                it.join()
            now = self.read()
            self.assertIn(now.rsplit(",", 1)[0], new)
            self.swap(old, held_record("late", number))
            self.assertEqual(self.read(), now)
            old = now

    def test_reports_a_holder_set_by_another_elector(self):
        self.swap(self.read(), held_record("a", 1))
        SERVER.kubectl("patch", "lease", "mail", "--type=merge", "--patch",
                       '{"spec": {"holderIdentity": "old_1", "leaseDurationSeconds": 15}}')
        self.assertRegex(self.read(), "^holder=old_1,token=1,wait_ms=60000,")

    def test_reports_each_change_to_the_lease_while_watching(self):
        with subprocess.Popen([harness.PROGRAM, "store", "kubernetes:default/mail", "watch"],
                              stdout=subprocess.PIPE, text=True) as watch:
            self.assertEqual(watch.stdout.readline(), "changed\n")
            self.swap(self.read(), held_record("a", 1))
            self.assertEqual(watch.stdout.readline(), "changed\n")
            watch.kill()

    def test_reports_which_permissions_are_missing(self):
        for what in ["read"], ["swap", "version=1", held_record("a", 1)], ["watch"]:
            code, text, errors = call(*what, name="other")
            self.assertEqual((code, text), (77, ""))
            self.assertIn("needs a Role that grants get, watch and patch", errors)


class Pods(RunTest):
    def pod(self):
        it = self.node(Runner)
        return it.start_as([harness.PROGRAM, "run", "--elector", "kubernetes:mail", "--lease", "5s",
                            "--kubernetes-service", "mail:8080", "--", *self.stays()],
                           DUCK_DATA=it.data, DUCK_PROBE_PORT=it.port)

    def until_published(self, times):
        self.started(times)
        token = [it.split()[1] for it in self.lines() if it.startswith("start ")][times - 1]

        def is_published():
            found = json.loads(SERVER.kubectl("get", "endpointslice", "mail", "--output=json",
                                              check=False) or "{}")
            return (found.get("metadata", {}).get("annotations") == {"duckduckgoose/token": token}
                    and found["endpoints"] == [{"addresses": [api_server.ADDRESS],
                                                "conditions": {"ready": True}}])
        harness.until(f"the EndpointSlice has token {token} and one ready pod", is_published)

    def test_create_the_lease_and_endpoint_slice_and_hand_both_over(self):
        SERVER.kubectl("delete", "lease", "mail", "--ignore-not-found")
        first = self.pod()
        self.until_published(1)
        until_probe(self.pod(), "/readyz", 200)
        SERVER.kubectl("delete", "lease,endpointslice", "mail")
        self.until_published(1)
        first.process.terminate()
        self.until_published(2)

    def test_manifests_satisfy_the_restricted_pod_security_profile(self):
        for name in ("kubernetes", "kubernetes-lease", "kubernetes-sidecar-lease",
                     "kubernetes-sidecar-library", "kubernetes-sidecar-node"):
            SERVER.kubectl("create", "namespace", name)
            SERVER.kubectl("label", "namespace", name, "pod-security.kubernetes.io/warn=restricted")
            self.assertIn("created", SERVER.kubectl(
                "apply", f"--namespace={name}", "--warnings-as-errors",
                f"--filename={api_server.ROOT}/packaging/{name}.yml"))


if __name__ == "__main__":
    api_server.enter()
    SERVER = api_server.ApiServer()
    harness.main()
