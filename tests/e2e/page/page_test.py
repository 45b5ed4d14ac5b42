"""The web UI at /, in a real Chromium: the goose, the machines, and the connection to the node."""

import contextlib
import http.client
import os
import shlex
import signal

from tests.e2e.page.fixture import PageTest, main
from tests.support import harness
from tests.support.fake_page_node import FakePageNode

READERS_MAX = 16  # The maximum number of pages that can stream events from one node.


class Page(PageTest):
    def test_reports_the_first_election_and_a_failover(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        asked, other = (it for it in nodes if it is not goose)
        self.look_at(asked)
        self.until_shown(f"{goose.address} is the goose", "after the cluster was created.",
                         "This cluster survives 1 failure.", f"as seen by {asked.address}")
        os.kill(goose.pid(), signal.SIGKILL)
        next_goose = self.until_one_goose([asked, other])
        self.until_shown(f"{next_goose.address} is the goose",
                         f"ago) after the node on {goose.address} died.",
                         f"{goose.address} is unreachable. This cluster cannot survive another",
                         without=["reports:"])
        # While there is no goose, the node responds with 503 to requests that it would forward.
        self.assertEqual([it for it in self.browser.errors() if "status of 503" not in it], [])

    def test_says_which_nodes_a_new_cluster_is_waiting_for(self):
        node, second, third = (self.node() for _ in range(3))
        join = ",".join(it.address for it in (node, second, third))
        node.start(DUCK_EXPECT=3, DUCK_JOIN=join)
        harness.until("the node responds", node.status)
        self.look_at(node)
        self.until_shown("There is no goose", f"{node.address} reports: ",
                         f"{second.address} (connection refused)", "This page is read-only",
                         without=["Machines", "History"])
        self.assertEqual(self.browser.errors(), [])

    def test_shows_that_an_isolated_node_sees_no_goose(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        asked, other = (it for it in nodes if it is not goose)
        self.look_at(asked)
        self.until_shown(f"{goose.address} is the goose")
        for it in goose, other:
            it.kill()
        self.until_shown(f"{asked.address} sees no goose",
                         "2 of 3 voters", "unreachable for", "No goose for")
        self.assertEqual(self.run_in_page("document.querySelectorAll('.gap').length"), 1)

    def test_redirects_to_another_node_when_its_node_dies(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose", f"as seen by {goose.address}")
        goose.kill()
        rest = [it for it in nodes if it is not goose]
        next_goose = self.until_one_goose(rest)
        self.until_shown(f"{next_goose.address} is the goose",
                         f"{goose.address} stopped responding, so you were redirected")
        for it in rest:
            it.kill()
        self.until_shown("Cannot reach the cluster", "was the goose", "This page is out of date")
        links = self.run_in_page("[...document.querySelectorAll('#moved a')].map((it) => it.href)")
        self.assertIn(f"http://{goose.address}/", links)

    def test_note_about_a_redirect_goes_when_the_node_is_back(self):
        node = self.fake_node()
        me = node.status["members"][0]
        former = me | {"id": "0" * 16, "address": "old:1", "mode": "duck"}
        node.say(members=[me, former | {"connected": False}])
        self.browser.open(f"http://{node.address}/#from=old:1")
        harness.until("the page is 7 s old", lambda: self.run_in_page("performance.now() > 7000"))
        self.until_shown("old:1 stopped responding, so you were redirected")
        node.say(members=[me, former])
        self.until_shown("is the goose", without=["redirected"])

    def test_warns_long_before_it_gives_up_on_a_suspended_goose(self):
        node = self.first()
        self.look_at(node)
        self.until_shown(f"{node.address} is the goose")
        os.kill(node.pid(), signal.SIGSTOP)
        self.until_shown(f"Waiting for {node.address} to respond")
        self.assertNotEqual(self.run_in_page("document.body.dataset.look"), "good")

    def test_keeps_the_focus_and_the_selection_when_it_redraws(self):
        node = self.fake_node()
        self.look_at(node)
        self.until_shown("Machines")
        self.run_in_page("""document.querySelector('.name').click();
            document.querySelector('.panel .copy').focus();
            getSelection().selectAllChildren(document.querySelector('.panel code'))""")
        ask = "[document.activeElement.ariaLabel, getSelection().toString()]"
        before = self.run_in_page(ask)
        self.assertTrue(all(before), f"expected a focus and a selection: {before}")
        me = node.status["members"][0]
        joined = {"id": "0" * 16, "address": "a:1", "voter": False, "connected": True}
        node.say(members=[me, joined])
        self.until_shown("a:1 non-voter")
        self.assertEqual(self.run_in_page(ask), before)

    def test_names_the_time_zone_of_the_browser(self):
        self.browser.call("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        self.addCleanup(self.browser.call, "Emulation.setTimezoneOverride", timezoneId="")
        self.look_at(self.fake_node())
        self.until_shown("times in Asia/Tokyo")

    def test_selected_outage_does_not_cover_the_names_on_a_phone(self):
        node = self.fake_node()
        last = node.history["tenures"][0] | {"from": "2026-01-01T03:29:00.000Z", "gap_ms": 1700000}
        before = last | {"token": last["token"] - 1, "from": "2026-01-01T03:00:00.000Z"}
        node.history = {"now": "2026-01-01T03:30:00.000Z", "tenures": [last, before]}
        self.browser.look_like(390, 1600)
        self.addCleanup(self.browser.look_like, 1120, 800)
        self.look_at(node)
        self.until_shown("No goose for 28 min")
        on_top = self.run_in_page("""{
            const { x, y, width, height } = document.querySelector('.name b').getClientRects()[0];
            document.elementFromPoint(x + width / 2, y + height / 2).textContent }""")
        self.assertEqual(on_top, node.status["address"])

    def test_shows_untrusted_html_as_plain_text(self):
        bad = "<script>document.title='bad'</script><img src=x onerror=document.title='bad'>"
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose")
        harness.until("`handover` succeeds",
                      lambda: goose.command("handover", "--because", bad)[0] == 0)
        self.until_shown(f"\u201c{bad}\u201d")
        named = self.fake_node(cluster=bad)
        member = named.status["members"][0]
        named.status |= {"address": bad, "goose": named.status["goose"] | {"address": bad},
                         "members": [member | {"address": bad, "trouble": bad}]}
        self.look_at(named)
        self.until_shown(f"{bad} is the goose", f"Cluster {bad}")
        self.assertEqual(self.run_in_page("document.images.length + document.scripts.length"), 1)
        self.assertIn("is the goose", self.run_in_page("document.title"))

    def test_blocks_cross_origin_requests_and_framing(self):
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
        self.assertEqual(len(site.asked), asked, "expected the web UI not to contact another site")

    def test_never_replaces_a_newer_status_with_a_stale_one(self):
        old = self.fake_node()
        token, goose = old.status["token"], old.status["goose"]
        new = {"token": token + 1, "sequence": old.status["sequence"] + 1,
               "goose": goose | {"address": "new:1"}}
        other = self.fake_node(id="0" * 16)
        node = self.fake_node(**new)
        # Allow the page served by `node` to redirect to `other`.
        node.headers["Content-Security-Policy"] = node.headers["Content-Security-Policy"].replace(
            "'self'", f"'self' {other.address}")
        member = node.status["members"][0]
        node.status["members"] = [member, member | {"id": "0" * 16, "address": other.address}]
        self.look_at(node)
        self.until_shown("new:1 is the goose")
        self.run_in_page("""titles = [];
            new MutationObserver(() => titles.push($("goose").textContent))
                .observe($("goose"), { childList: true, characterData: true, subtree: true })""")
        newer = node.status
        node.say(**{key: old.status[key] for key in new})
        node.say(**newer | {"cluster": "later"})
        self.until_shown("Cluster later", "new:1 is the goose")
        self.assertEqual(self.run_in_page("titles"), [])
        node.close()
        self.until_shown("sees no goose", "has not heard about the latest election",
                         without=[f"{goose['address']} is the goose"])
        other.say(**new | {"token": token + 2})
        self.until_shown("new:1 is the goose")

    def test_all_requests_and_links_stay_under_the_path_prefix_of_a_reverse_proxy(self):
        node = self.fake_node()
        node.prefix = "/ops/goose"
        for end in "/", "":
            node.asked.clear()
            self.browser.open(f"http://{node.address}{node.prefix}{end}")
            self.until_shown("is the goose", "Machines", "History", "as seen by")
            links = self.run_in_page("[...document.querySelectorAll('footer a')]"
                                     ".map((it) => new URL(it.href).pathname)")
            self.assertEqual(links, [node.prefix + path for path in
                                     ("/status", "/members", "/history", "/metrics")])
            self.assertEqual([it for it in node.asked if not it.startswith(node.prefix)], [])
        self.assertEqual(self.browser.errors(), [])
        node.wants_login = True
        node.end_streams()
        self.until_shown("Who are you?")

    def test_limits_its_event_streams_to_leave_room_for_other_clients(self):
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
            self.until_shown("non-voter")

    def test_shows_a_handover_command_that_works(self):
        nodes = self.cluster(3)
        goose = self.until_one_goose(nodes)
        other = next(it for it in nodes if it is not goose)
        self.look_at(goose)
        self.until_shown(f"{goose.address} is the goose", f"{other.address} voter, can take over")
        self.run_in_page(f"document.querySelector('.name[title=\"{other.address}\"]').click()")
        self.until_shown("Make this machine the goose")
        command = self.run_in_page("document.querySelector('.panel code').innerText")
        # The label lasts 1.5 s, or until the next redraw, so the script that clicks must read it.
        label = self.run_in_page("{ const button = document.querySelector('.panel .copy');"
                                 "  button.click(); button.innerText }")
        self.assertEqual(label, "Copied")
        words = shlex.split(command)
        self.assertEqual(words[:2], ["duckduckgoose", "handover"])
        harness.until(f"`{command}` succeeds", lambda: harness.call(*words[1:])[0] == 0)
        self.until_shown(f"{other.address} is the goose")

    def test_does_not_offer_a_witness_as_the_next_goose(self):
        node = self.fake_node()
        node.say(members=node.status["members"] + [
            {"id": "0" * 16, "address": "w:1", "voter": True, "connected": True, "witness": True}])
        self.look_at(node)
        self.until_shown("w:1 witness (votes only)")
        self.run_in_page("document.querySelector('.name[title=\"w:1\"]').click()")
        self.until_shown("Remove permanently", without=["Make this machine the goose"])

    def test_allows_keyboard_and_screen_reader_use_of_the_timeline(self):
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
            harness.until(f"the description of the selected period contains {words!r}",
                          lambda words=words: words in self.run_in_page(picked))
        tree = self.browser.call("Accessibility.getFullAXTree")["nodes"]
        buttons = [it["name"]["value"] for it in tree
                   if it.get("role", {}).get("value") == "button"]
        self.assertTrue(buttons and all(buttons), f"expected buttons, each with a name: {buttons}")

    def test_explains_an_election_by_its_code_whatever_the_wording(self):
        node = self.fake_node()
        last = node.history["tenures"][0]
        before = last | {"token": last["token"] - 1, "goose": {"id": "0" * 16, "address": "old:1"}}
        coded = "ago) after old:1 stopped responding."
        for code, cause, extra, words in (
            ("promise_ran_out", "no contact with the goose old:1 for 1.0 s", "", coded),
            ("promise_ran_out", "the previous goose, old:1, did not respond for 1.0 s", "", coded),
            ("promise_ran_out", "other:1 is gone", "", "ago): other:1 is gone."),
            ("from_the_future", "old:1 flew south", "", "ago): old:1 flew south."),
            ("handover", "old:1 left", "; a twin exists", "reports: old:1 left; a twin exists."),
        ):
            with self.subTest(cause):
                causes = {"cause_code": code, "cause": cause}
                node.history = node.history | {"tenures": [last | causes, before]}
                node.status |= causes | {"cause": cause + extra}
                self.look_at(node)
                self.until_shown(words)
                self.run_in_page("document.querySelector('.tenure.now').click()")
                self.until_shown(cause)

    def test_updates_the_election_cause_when_the_node_learns_it_late(self):
        node = self.fake_node(since_ms=0)
        self.look_at(node)
        self.until_shown("ago) after the cluster was created.")
        causes = {"cause_code": "recovered", "cause": "the goose knows better"}
        node.history = node.history | {"tenures": [node.history["tenures"][0] | causes]}
        node.say(**causes)
        self.until_shown("ago) after the cluster was recovered.", without=["reports:"])

    def test_shows_a_tenure_that_the_node_fetches_after_it_has_connected(self):
        node = self.fake_node()
        self.look_at(node)
        self.until_shown("became the goose")
        last = node.history["tenures"][0]
        before = last | {"token": last["token"] - 1, "goose": {"id": "0" * 16, "address": "old:1"}}
        node.history = node.history | {"tenures": [last, before]}
        node.say(voters_connected=2)
        self.until_shown("old:1 became the goose")

    def test_fits_the_screen_with_two_hundred_nodes(self):
        node = self.fake_node()
        first = node.status["members"][0]
        members = [first] + [
            first | {"id": f"{i:016x}", "address": f"rack{i}.a-long-name.example.net:4001",
                     "mode": "duck", "voter": i < 5} for i in range(1, 200)]
        node.members = {"members": members}
        node.status |= {"members": members[:69], "observers": 195,
                        "voters": 5, "voters_connected": 5, "tolerates": 2}
        self.look_at(node)
        self.until_shown("This cluster survives 2 failures.", "195 more non-voting machines")
        for width in 320, 390, 1280:
            self.browser.look_like(width, 800)
            self.assertLessEqual(self.run_in_page("document.scrollingElement.scrollWidth"), width)


if __name__ == "__main__":
    main()
