"""Tests examples/electors/s3.sh against mock stores that deviate from S3.

stores_test.py runs the script against a real server.
"""

import hashlib
import http.server
import os
import subprocess
import threading
import unittest

from tests.support import ROOT

SCRIPT = ROOT / "examples/electors/s3.sh"


class Bucket(http.server.HTTPServer):
    """A mock bucket with one object. Tests override its attributes to make it misbehave."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.object = b"old"
        self.error = None  # If set, the HTTP status and S3 error code of every GET response.
        self.has_etag = True
        self.checks_if_none_match = True
        self.status_of_put = lambda condition: 200 if condition == f'"{self.etag()}"' else 412

    def etag(self):
        return hashlib.sha1(self.object).hexdigest()


class Request(http.server.BaseHTTPRequestHandler):
    def reply(self, status, body=b""):
        self.send_response(status)
        if self.server.has_etag:
            self.send_header("ETag", f'"{self.server.etag()}"')
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if self.server.error is None:
            return self.reply(200, self.server.object)
        status, code = self.server.error
        return self.reply(status, f"<?xml?>\n<Error><Code>{code}</Code></Error>".encode())

    def do_PUT(self):
        new = self.rfile.read(int(self.headers["Content-Length"]))
        condition = self.headers["If-Match"]
        status = self.server.status_of_put(condition) if condition else 200
        if self.headers["If-None-Match"] == "*" and self.server.checks_if_none_match:
            status = 412
        if status == 200:
            self.server.object = new
        self.reply(status)

    def log_message(self, *words):
        pass


class S3Script(unittest.TestCase):
    def setUp(self):
        self.bucket = Bucket()
        threading.Thread(target=self.bucket.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.bucket.server_close)
        self.addCleanup(self.bucket.shutdown)

    def call(self, *words, **variables):
        env = {"PATH": os.environ["PATH"], "DUCK_NAME": "mail", "DUCK_TIMEOUT_MS": "50000",
               "S3_FOLDER": f"http://127.0.0.1:{self.bucket.server_port}/bucket",
               "S3_REGION": "here", "S3_CONFIG": "/dev/null"} | variables
        return subprocess.run([SCRIPT, *words], env=env, capture_output=True, text=True,
                              timeout=60, check=False)

    def test_replaces_an_object_whether_or_not_the_store_accepts_quoted_etags(self):
        self.call("swap", "old", "quoted")
        self.assertEqual(self.bucket.object, b"quoted")
        for refusal in 412, 400:
            self.bucket.status_of_put = lambda it, no=refusal: (
                200 if it == self.bucket.etag() else no)
            done = self.call("swap", self.bucket.object.decode(), f"bare {refusal}")
            self.assertEqual((done.returncode, self.bucket.object), (0, b"bare %d" % refusal))

    def test_does_not_retry_with_an_unquoted_etag_after_losing_a_race(self):
        """The mock store ignores an unquoted ETag, so a retry would overwrite the winner."""
        def another_machine_is_earlier(condition):
            self.bucket.object = b"other"
            return 412 if condition.startswith('"') else 200
        self.bucket.status_of_put = another_machine_is_earlier
        self.assertEqual(self.call("swap", "old", "new").returncode, 0)
        self.assertEqual(self.bucket.object, b"other")

    def accepts_stale_write(self, old, name="try"):
        """True if `swap` overwrites a record that differs from `old`, which fails try-elector."""
        self.bucket.object = record = b"@record\n"  # curl must not take this for a file name.
        done = self.call("swap", old, "new", DUCK_NAME=name)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn(self.bucket.object, (record, b"new"))
        return self.bucket.object == b"new"

    def test_try_elector_finds_a_store_that_ignores_if_none_match(self):
        self.assertFalse(self.accepts_stale_write(""))
        self.bucket.checks_if_none_match = False
        self.assertTrue(self.accepts_stale_write(""))

    def test_try_elector_finds_a_store_that_ignores_if_match_in_the_form_that_is_used(self):
        """An unquoted ETag is used only with a store that rejects every quoted one."""
        for quoted, unquoted, is_unsafe in (
                ("checks", "checks", False), ("checks", "ignores", False),
                ("rejects", "checks", False), ("rejects", "ignores", True),
                ("ignores", "checks", True), ("ignores", "ignores", True)):
            def status_of_put(condition, quoted=quoted, unquoted=unquoted):
                statuses = {"checks": 200 if condition.strip('"') == self.bucket.etag() else 412,
                            "ignores": 200, "rejects": 400}
                if condition.count('"') == 1:
                    return 400
                return statuses[quoted if condition.startswith('"') else unquoted]
            self.bucket.status_of_put = status_of_put
            with self.subTest(quoted=quoted, unquoted=unquoted):
                self.assertEqual(self.accepts_stale_write("stale"), is_unsafe)

    def test_never_sends_a_stale_write_for_a_service(self):
        self.bucket.checks_if_none_match = False
        self.bucket.status_of_put = lambda condition: 200
        for old in "", "stale":
            self.assertFalse(self.accepts_stale_write(old, name="retry"))

    def test_refuses_to_overwrite_an_object_that_has_no_etag(self):
        self.bucket.has_etag = False
        self.assertIn("has no ETag", self.call("swap", "old", "new").stderr)
        self.assertEqual(self.bucket.object, b"old")

    def test_read_errors_name_the_http_status_or_the_missing_variable(self):
        for self.bucket.error in (403, "SignatureDoesNotMatch"), (404, "NoSuchBucket"):
            done = self.call("read")
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn("/bucket/mail: the store returned HTTP %d %s" % self.bucket.error,
                          done.stderr)
        self.bucket.error = (404, "NoSuchKey")
        done = self.call("read")
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertIn("S3_REGION", self.call("read", S3_REGION="").stderr)

    def test_reports_a_timeout_if_the_store_does_not_respond(self):
        self.bucket.shutdown()
        self.assertIn("timed out", self.call("read", DUCK_TIMEOUT_MS="300").stderr)


if __name__ == "__main__":
    unittest.main()
