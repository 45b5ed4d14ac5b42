"""`duckduckgoose store` with a real API server, and only with the rights of the manifest.

usage: lease_test.py PROGRAM; api_server.py says what it needs.
"""

import subprocess
import threading
import unittest

from tests.support import api_server, harness
from tests.support.fake_store import held_record

ROUNDS = 20


def call(*words, name="mail"):
    return harness.call("store", f"kubernetes:default/{name}", *words)


class Lease(unittest.TestCase):
    def setUp(self):
        SERVER.kubectl("delete", "lease", "mail")
        self.apply()

    def apply(self):
        SERVER.kubectl("apply", f"--filename={api_server.MANIFEST}")

    def read(self):
        code, text, errors = call("read")
        self.assertEqual((code, errors), (0, ""))
        return text.rstrip("\n")

    def swap(self, *words):
        self.assertEqual(call("swap", *words), (0, "", ""))

    def test_is_new_after_the_first_apply_and_stays_after_the_second(self):
        new = self.read()
        self.assertRegex(new, r"^version=\d+$")
        self.swap(new, held_record("a", 1))
        held = self.read()
        self.assertRegex(held, rf"^{held_record('a', 1)},version=\d+$")
        self.apply()
        self.assertEqual(self.read(), held)

    def test_lets_one_of_two_writers_win(self):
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

    def test_has_the_holder_of_another_elector(self):
        self.swap(self.read(), held_record("a", 1))
        SERVER.kubectl("patch", "lease", "mail", "--type=merge", "--patch",
                       '{"spec": {"holderIdentity": "old_1", "leaseDurationSeconds": 15}}')
        self.assertRegex(self.read(), "^holder=old_1,token=1,wait_ms=60000,")

    def test_reports_changes(self):
        with subprocess.Popen([harness.PROGRAM, "store", "kubernetes:default/mail", "watch"],
                              stdout=subprocess.PIPE, text=True) as watch:
            self.assertEqual(watch.stdout.readline(), "changed\n")
            self.swap(self.read(), held_record("a", 1))
            self.assertEqual(watch.stdout.readline(), "changed\n")
            watch.kill()

    def test_says_which_right_is_missing(self):
        for what in ["read"], ["swap", "version=1", held_record("a", 1)], ["watch"]:
            code, text, errors = call(*what, name="other")
            self.assertEqual((code, text), (77, ""))
            self.assertIn("needs a Role with the verbs get, watch and patch", errors)


if __name__ == "__main__":
    api_server.enter()
    SERVER = api_server.ApiServer()
    unittest.main()
