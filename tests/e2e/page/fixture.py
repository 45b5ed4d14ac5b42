"""Fixtures for the web UI tests: a real Chromium, and fake nodes that serve the real page."""

import tempfile
import urllib.request

from tests.support import browser, harness, skips
from tests.support.fake_page_node import FakePageNode


class PageTest(harness.ClusterTest):
    """All tests use one browser, because it takes seconds to start."""

    @classmethod
    def setUpClass(cls):
        profile = tempfile.TemporaryDirectory(prefix="ddg-test-", ignore_cleanup_errors=True)
        cls.addClassCleanup(profile.cleanup)
        cls.browser = browser.Browser(profile.name)
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        super().setUp()
        # The previous test's page is still trying to reconnect. If it redirects, it might abort
        # this navigation, and open() would treat that as a failure.
        self.browser.call("Page.navigate", url="about:blank")
        self.browser.errors()
        self.browser.events.clear()
        self.page = None

    def look_at(self, node):
        self.browser.open(f"http://{node.address}/")

    def run_in_page(self, script):
        return self.browser.run(script)

    def until_shown(self, *parts, without=()):
        """Waits until the visible text contains all of `parts` and none of `without`."""
        def seen():
            text = " ".join(self.browser.text().split())
            return all(it in text for it in parts) and not any(it in text for it in without)
        try:
            harness.until(f"the page shows all of {list(parts)} and none of {list(without)}", seen)
        except AssertionError as error:
            where = self.run_in_page("[location.href, document.visibilityState]")
            raise AssertionError(f"{error}. The page at {where} shows:\n{self.browser.text()}\n"
                                 f"Browser errors: {self.browser.errors()}") from None

    def fake_node(self, **changes):
        """Starts a fake node that serves the page, status and history copied from a real node."""
        if self.page is None:
            real = self.first()
            request = urllib.request.Request(f"http://{real.address}/",
                                             headers={"Accept": "text/html"})
            with urllib.request.urlopen(request, timeout=harness.LIMIT) as answer:
                policy = answer.headers["Content-Security-Policy"]
                text = answer.read().decode()
            self.page = text, policy, real.status(), self.ask(real, "/history")
        text, policy, status, history = self.page
        node = FakePageNode(text, {"Content-Type": "text/html", "Content-Security-Policy": policy},
                            harness.free_port())
        self.addCleanup(node.close)
        node.status, node.history = status | changes, history
        return node


def main():
    if browser.program() is None:
        skips.skip_all("needs Chromium")
    harness.main()
