"""Requests from a browser on the node's machine. Cross-site pages have read-only access."""

from tests.support import harness


class Pages(harness.ClusterTest):
    def test_cross_site_requests_cannot_change_anything_or_get_a_hold(self):
        goose = self.first()
        json = {"Content_Type": "application/json", "Origin": "http://elsewhere.example"}
        for headers in {"Sec_Fetch_Site": "cross-site"}, {"Origin": "http://elsewhere.example"}:
            self.assertEqual(harness.code_of(goose, "GET", "/status", **headers), 200)
            for target in "/status?hold=400", "/status?confirm=quorum", "/joincluster/h:1":
                self.assertEqual(harness.code_of(goose, "GET", target, **headers), 403, target)
        for target in "/hold", "/death", "/handover", "/leave":
            self.assertEqual(harness.code_of(goose, "POST", target, "{}", **json), 403, target)

    def test_request_with_a_foreign_host_header_is_rejected_to_prevent_dns_rebinding(self):
        goose = self.first()
        for target in "/status", "/status?hold=400":
            self.assertEqual(harness.code_of(goose, "GET", target, Host="elsewhere.example"), 421)


if __name__ == "__main__":
    harness.main()
