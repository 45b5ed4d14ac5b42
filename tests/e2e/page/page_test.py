"""The page that a node shows at /, in a real Chromium."""

import contextlib
import http.client
import os
import shlex
import signal
import sys
import tempfile
import urllib.request

from tests.support import browser, harness
from tests.support.fake_page_node import FakePageNode

READERS_MAX = 16  # pages that read the events of one node
A, B, C = ({"id": it * 16, "address": f"{it}:1"} for it in "abc")


def service(name, **changes):
    """An entry of /names: the service runs on a, and b and c wait. None takes a key away."""
    entry = {"name": name, "goose": A, "token": 7, "since_ms": 7200000, "state": "running",
             "state_ms": 7200000, "runners": 3, "waiting": [B, C]} | changes
    return {key: value for key, value in entry.items() if value is not None or key == "goose"}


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
        self.browser.open("about:blank")  # The page of the last test still looks for its nodes.
        self.browser.errors()
        self.browser.events.clear()
        self.page = None

    def look_at(self, node):
        self.browser.open(f"http://{node.address}/")

    def run_in_page(self, script):
        return self.browser.run(script)

    def until_shown(self, *parts, without=()):
        """Waits until a reader sees all these words, and none of the others."""
        def seen():
            text = " ".join(self.browser.text().split())
            return all(it in text for it in parts) and not any(it in text for it in without)
        try:
            harness.until(f"the page shows {parts}, and not {without}", seen)
        except AssertionError as error:
            raise AssertionError(f"{error}. It shows:\n{self.browser.text()}") from None

    def fake_node(self, **changes):
        """One more fake node. It has the page and the state of a real one."""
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


class Page(PageTest):
    def test_tells_of_an_election_and_a_death(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        asked, other = (it for it in nodes if it is not goose)
        self.look_at(asked)
        self.until_shown(f"{goose.address} is the goose", "founded the cluster",
                         "This cluster survives 1 failure.", f"as seen by {asked.address}")
        os.kill(goose.pid(), signal.SIGKILL)
        next_goose = self.until_one_goose([asked, other])
        self.until_shown(f"{next_goose.address} is the goose",
                         "died, and its keeper told the voters",
                         f"{goose.address} is cut off. Now this cluster survives no failure.")
        self.assertEqual(self.browser.errors(), [])

    def test_says_what_a_new_cluster_waits_for(self):
        node, second, third = (self.node() for _ in range(3))
        join = ",".join(it.address for it in (node, second, third))
        node.start(DUCK_EXPECT=3, DUCK_JOIN=join)
        harness.until("it answers", node.status)
        self.look_at(node)
        self.until_shown("There is no goose", f"{node.address} waits to found cluster default",
                         f"missing: {second.address} (refused)", "To change something",
                         without=["Machines", "What happened"])
        self.assertEqual(self.browser.errors(), [])

    def test_says_that_a_cut_node_cannot_know_the_goose(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        asked, other = (it for it in nodes if it is not goose)
        self.look_at(asked)
        self.until_shown(f"{goose.address} is the goose")
        for it in goose, other:
            it.kill()
        self.until_shown(f"{asked.address} knows no goose",
                         "2 of 3 voters unreachable", "cut off for", "No goose for")
        self.assertEqual(self.run_in_page("document.querySelectorAll('.gap').length"), 1)

    def test_goes_to_another_node_when_its_own_one_dies(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose", f"as seen by {goose.address}")
        goose.kill()
        rest = [it for it in nodes if it is not goose]
        next_goose = self.until_one_goose(rest)
        self.until_shown(f"{next_goose.address} is the goose",
                         f"{goose.address} does not answer any more")
        for it in rest:
            it.kill()
        self.until_shown("No machine answers", "was the goose", "What you see is old")
        links = self.run_in_page("[...document.querySelectorAll('#moved a')].map((it) => it.href)")
        self.assertIn(f"http://{goose.address}/", links)

    def test_shows_the_words_of_people_as_text(self):
        bad = "<script>document.title='bad'</script><img src=x onerror=document.title='bad'>"
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose")
        harness.until("it hands over", lambda: goose.command("handover", "--because", bad)[0] == 0)
        self.until_shown(f"\u201c{bad}\u201d")
        named = self.fake_node(cluster=bad)
        member = named.status["members"][0]
        named.status |= {"address": bad, "goose": named.status["goose"] | {"address": bad},
                         "members": [member | {"address": bad, "trouble": bad}]}
        self.look_at(named)
        self.until_shown(f"{bad} is the goose", f"Cluster {bad}")
        self.assertEqual(self.run_in_page("document.images.length + document.scripts.length"), 1)
        self.assertIn("is the goose", self.run_in_page("document.title"))

    def test_and_a_page_of_another_site_see_nothing_of_each_other(self):
        node = self.first()
        site = FakePageNode("<p>a site</p>", {"Content-Type": "text/html"}, harness.free_port())
        self.addCleanup(site.close)
        self.browser.open(f"http://{site.address}/")
        self.until_shown("a site")
        read = "fetch('http://{}/status').then((it) => it.text()).catch((it) => it.name)"
        self.assertEqual(self.run_in_page(read.format(node.address)), "TypeError")
        self.run_in_page(f"""new Promise((done) => {{
            const frame = document.createElement("iframe");
            frame.onload = done;
            frame.src = "http://{node.address}/";
            document.body.append(frame);
        }})""")
        self.browser.event("Log.entryAdded", lambda it: "frame-ancestors" in it["entry"]["text"])
        self.look_at(node)
        self.until_shown("is the goose")
        asked = len(site.asked)
        self.assertEqual(self.run_in_page(read.format(site.address)), "TypeError")
        self.assertEqual(len(site.asked), asked, "the page has asked another site")

    def test_never_takes_an_older_answer_for_a_newer_one(self):
        old = self.fake_node()
        token, goose = old.status["token"], old.status["goose"]
        new = {"token": token + 1, "sequence": old.status["sequence"] + 1,
               "goose": goose | {"address": "new:1"}}
        other = self.fake_node(id="0" * 16)
        node = self.fake_node(**new)
        # The page of `node` may go to `other`.
        node.headers["Content-Security-Policy"] = node.headers["Content-Security-Policy"].replace(
            "'self'", f"'self' {other.address}")
        member = node.status["members"][0]
        node.status["members"] = [member, member | {"id": "0" * 16, "address": other.address}]
        self.look_at(node)
        self.until_shown("new:1 is the goose")
        self.run_in_page("""titles = [];
            new MutationObserver(() => titles.push($("goose").textContent))
                .observe($("goose"), { childList: true, subtree: true })""")
        newer = node.status
        node.say(**{key: old.status[key] for key in new})
        node.say(**newer | {"cluster": "later"})
        self.until_shown("Cluster later", "new:1 is the goose")
        self.assertEqual(self.run_in_page("titles"), [])
        node.close()
        self.until_shown("knows no goose", "has not heard of the newest one yet",
                         without=[f"{goose['address']} is the goose"])
        other.say(**new | {"token": token + 2})
        self.until_shown("new:1 is the goose")

    def test_asks_and_links_only_below_the_path_of_a_web_server_in_front(self):
        node = self.fake_node()
        node.prefix = "/ops/goose"
        for end in "/", "":
            node.asked.clear()
            self.browser.open(f"http://{node.address}{node.prefix}{end}")
            self.until_shown("is the goose", "What happened", "as seen by")
            links = self.run_in_page("[...document.querySelectorAll('footer a')]"
                                     ".map((it) => new URL(it.href).pathname)")
            self.assertEqual(links, [node.prefix + path for path in
                                     ("/status", "/members", "/history", "/metrics")])
            self.assertEqual([it for it in node.asked if not it.startswith(node.prefix)], [])
        self.assertEqual(self.browser.errors(), [])
        node.wants_login = True
        node.end_streams()
        self.until_shown("Who are you?")

    def test_leaves_places_for_programs(self):
        node = self.first()
        with contextlib.ExitStack() as stack:
            def code_of(path):
                connection = http.client.HTTPConnection(node.address, timeout=harness.LIMIT)
                connection.request("GET", path)
                return stack.enter_context(connection.getresponse()).status
            self.assertEqual([code_of("/events?state") for _ in range(READERS_MAX + 1)],
                             [200] * READERS_MAX + [503])
            self.assertEqual(code_of("/events"), 200)
            self.look_at(node)
            self.until_shown("is the goose", f"as seen by {node.address}")
            self.joined(node)
            self.until_shown("does not vote")

    def test_hands_out_commands_that_work(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        other = next(it for it in nodes if it is not goose)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose", f"{other.address} votes, can take over")
        self.run_in_page(f"document.querySelector('.name[title=\"{other.address}\"]').click()")
        self.until_shown("Make it the goose")
        command = self.run_in_page("document.querySelector('.panel code').innerText")
        self.run_in_page("document.querySelector('.panel .copy').click()")
        self.until_shown("Copied")
        words = shlex.split(command)
        self.assertEqual(words[:2], ["duckduckgoose", "handover"])
        harness.until(command, lambda: harness.call(*words[1:])[0] == 0)
        self.until_shown(f"{other.address} is the goose")

    def test_explains_each_change_by_keyboard(self):
        node = self.fake_node()
        last = node.history["tenures"][0]
        times = ["2026-01-01T03:00:00.000Z", "2026-01-01T03:10:00.000Z"]
        before = last | {"token": last["token"] - 1, "from": times[0], "until": times[1],
                         "lasted_ms": 600000, "cause": "somebody wished it"}
        last |= {"from": "2026-01-01T03:10:20.000Z", "gap_ms": 20000, "cause": "a cable broke"}
        node.history = {"now": "2026-01-01T03:30:00.000Z", "tenures": [last, before]}
        self.look_at(node)
        picked = "document.getElementById('timeline-picked').innerText"
        self.until_shown("No goose for 20 s")
        self.run_in_page("document.querySelector('.span[aria-pressed=true]').focus()")
        for key, words in ("ArrowLeft", "somebody wished it"), ("End", "has been the goose"):
            for kind in "keyDown", "keyUp":
                self.browser.call("Input.dispatchKeyEvent", type=kind, key=key, code=key)
            harness.until(words, lambda words=words: words in self.run_in_page(picked))
        tree = self.browser.call("Accessibility.getFullAXTree")["nodes"]
        buttons = [it["name"]["value"] for it in tree
                   if it.get("role", {}).get("value") == "button"]
        self.assertTrue(buttons and all(buttons), "a screen reader cannot name a button")

    def test_fits_with_two_hundred_nodes(self):
        node = self.fake_node()
        first = node.status["members"][0]
        members = [first] + [
            first | {"id": f"{i:016x}", "address": f"rack{i}.a-long-name.example.net:4001",
                     "mode": "duck", "voter": i < 5} for i in range(1, 200)]
        node.members = {"members": members}
        node.status |= {"members": members[:69], "observers": 195,
                        "voters": 5, "voters_connected": 5, "tolerates": 2}
        self.look_at(node)
        self.until_shown("This cluster survives 2 failures.", "195 more machines do not vote")
        for width in 320, 390, 1280:
            self.browser.look_like(width, 800)
            self.assertLessEqual(self.run_in_page("document.scrollingElement.scrollWidth"), width)


class Services(PageTest):
    def show(self, *services, past=()):
        """Opens the page of b, in a cluster whose goose is a."""
        node = self.fake_node(**B, goose=A, voters=3, voters_connected=3, tolerates=1, members=[
            it | {"voter": True, "connected": True} for it in (A, B, C)])
        node.names = {"names": services}
        node.history = node.history | {"names": past, "now": "2026-01-01T04:00:00.000Z"}
        self.look_at(node)
        return node

    def until_look(self, look, *parts, without=()):
        self.until_shown(*parts, without=without)
        self.assertEqual(self.run_in_page("document.body.dataset.look"), look)

    def test_are_the_subject_only_if_there_are_some(self):
        node = self.show(service("web", vips=["10.0.0.7"]), service("mail"), service("db"))
        self.until_look("good", "All 3 services run", "a is the goose since",
                        "web 10.0.0.7 runs on a for 2 h spares: b and c")
        node.names = {"names": []}
        self.until_shown("a is the goose", without=["ervice"])
        self.assertEqual(self.browser.errors(), [])

    def test_never_look_well_with_a_fault(self):
        bad = "<img src=x>"
        nowhere = {"goose": None, "state": None, "waiting": []}
        for changes, look, *parts in (
            ({"state": "failing", "why": bad}, "bad", f"web is failing on a: {bad}."),
            ({"free_in_ms": 900, "state": None}, "bad", "web is on no machine: a is silent."),
            (nowhere | {"cause": bad}, "bad", f"web is on no machine: {bad}."),
            ({"state": "starting", "state_ms": 9000}, "warn", "web is starting on a."),
            ({"differs": True}, "warn", "but 1 is at risk", "web has another address"),
            ({"machines": [B | {"state": "failed", "why": bad}]}, "warn",
             f"web has a failed runner on b: {bad}.", "spares: c failed: b"),
            ({"machines": [B | {"state": "aside", "why": bad}, C | {"state": "stopped"}]}, "warn",
             "web has no spare", f"aside: b ({bad}) stopped: c"),
        ):
            with self.subTest(changes):
                self.show(service("mail"), service("web", **changes))
                self.until_look(look, *parts)
                self.assertIn("c8322b", self.run_in_page("$('icon').href"))
                self.assertEqual(self.run_in_page("document.images.length"), 0)

    def test_look_well_without_a_fault(self):
        for changes, *parts in (
            ({"state": None, "state_ms": None}, "web is on a", "state unknown"),
            ({"state": "later", "machines": [B | {"state": "later"}]}, "unknown spares: b and c"),
            ({"machines": [B | {"state": "stopped"}]}, "spares: c stopped: b"),
            ({"state": "starting", "state_ms": 0}, "web is starting"),
        ):
            with self.subTest(changes):
                self.show(service("web", **changes))
                self.until_look("good", *parts)
        node = self.show(service("web", waiting=[]))
        self.until_shown("web has no spare")
        node.say(voters=1, voters_connected=1, members=node.status["members"][:1])
        self.until_look("good", "web runs on a", without=["no spare"])

    def test_have_no_spare_that_cannot_take_over(self):
        node = self.show(service("web"))
        self.until_shown("spares: b and c")
        a, b, c = node.status["members"]
        node.say(members=[a, b, c | {"connected": False}], voters_connected=2, tolerates=0)
        self.until_look("warn", "one more failure ends the majority", "spares: none cut off: c")
        node.say(members=[a | {"voter": False}, b, c | {"connected": False}])
        self.until_shown("spares: b cut off: c")

    def test_are_not_known_without_a_fresh_list(self):
        node = self.show(service("web"))
        self.until_shown("web runs on a")
        names, node.names = node.names, None
        self.until_look("warn", "not known if the services run", "web was on a spares: unknown")
        node.names = names
        self.until_look("good", "web runs on a")
        node.say(goose=None)
        self.until_shown("No service runs without a goose", "web was on a", without=["runs on"])

    def test_have_their_moves_and_outages_told(self):
        def at(time):
            return f"2026-01-01T03:{time}.000Z"
        first = {"goose": C, "token": 6, "from": at("00:00"), "cause": "", "cause_code": "free"}
        last = {"goose": A, "token": 7, "from": at("10:00"), "gap_ms": 2500, "cause": "c:1 died"}
        node = self.show(service("web"), service("mail"), past=[
            {"name": it, "tenures": [last, first]} for it in ("web", "mail")])
        self.until_shown("mail and web moved to a after 2.5 s on no machine, because c died.",
                         "mail and web started on c.", "was on no machine for 2.5 s")
        outage = {"from": at("20:00"), "until": at("20:42"), "why": "its check fails"}
        node.history["names"][0]["tenures"][0] = last | {"outages": [outage]}
        node.names = {"names": [service("web", state_ms=0), service("mail")]}
        self.until_shown("web failed on a for 42 s, because its check fails.",
                         "web was failing on a for 42 s")
        self.assertEqual(self.run_in_page("document.querySelectorAll('#lanes .gap').length"), 3)

    def test_fit_if_there_are_256_and_the_worst_comes_first(self):
        names = [f"{i}-".ljust(64, "x") for i in range(255)]
        self.show(*map(service, names), service("web", state="failing"))
        self.until_shown("web failing on a", without=[names[-1]])
        self.run_in_page("$('more').click()")
        self.until_shown(names[-1])
        for width in 320, 780, 1280:
            self.browser.look_like(width, 800)
            self.assertLessEqual(self.run_in_page("document.scrollingElement.scrollWidth"), width)


if __name__ == "__main__":
    if browser.program() is None:
        print("chromium is not installed: `scripts/bootstrap nightly` does it")
        sys.exit(0)
    harness.main()
