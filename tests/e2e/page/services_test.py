"""How the web UI shows services, in a real Chromium."""

import shlex

from tests.e2e.page.fixture import PageTest, main
from tests.support import harness
from tests.support.runner_fixture import ServiceTest

A, B, C = ({"id": it * 16, "address": f"{it}:1"} for it in "abc")


def service(name, **changes):
    """An entry of /names: the service runs on a, with spares b and c. None removes a key."""
    entry = {"name": name, "goose": A, "token": 7, "since_ms": 7200000, "state": "running",
             "state_ms": 7200000, "runners": 3, "waiting": [B, C]} | changes
    return {key: value for key, value in entry.items() if value is not None or key == "goose"}


def at(time):
    """Converts MM:SS to a timestamp in the hour before the fake node's current time."""
    return f"2026-01-01T03:{time}.000Z"


def disabled(name, stopped=True, **changes):
    """An entry of /names for a service that was disabled at 03:30."""
    return {"name": name, "goose": None, "runners": 2, "waiting": [B, C], "cause": "it is disabled",
            "disabled": {"since": at("30:00"), "because": "<b>restore", "stopped": stopped}
            } | changes


def finding(code, what, **more):
    return {"code": code, "nodes": ["a:1"], "what": what, "on": []} | more


class ServicesTest(PageTest):
    def show(self, *services, past=(), periods=(), findings=()):
        """Opens the web UI on node b, in a cluster whose goose is node a."""
        node = self.fake_node(**B, goose=A, voters=3, voters_connected=3, tolerates=1, members=[
            it | {"voter": True, "connected": True} for it in (A, B, C)])
        node.names = {"names": services}
        node.findings |= {"findings": findings}
        node.history = node.history | {"names": past, "disabled": periods,
                                       "now": "2026-01-01T04:00:00.000Z"}
        self.look_at(node)
        return node

    def until_look(self, look, *parts, without=()):
        self.until_shown(*parts, without=without)
        harness.until(f"the headline looks {look!r}", show=self.browser.text,
                      check=lambda: self.run_in_page("document.body.dataset.look") == look)

    def count(self, selector):
        return self.run_in_page(f"document.querySelectorAll('{selector}').length")


class Services(ServicesTest):
    def test_are_summarised_in_the_headline_only_if_the_cluster_has_any(self):
        node = self.show(service("web", vips=["10.0.0.7"]), service("mail"), service("db"))
        self.until_look("good", "All 3 services are running", "a is the goose. It was elected at",
                        "web 10.0.0.7 running on a for 2 h spares: b and c")
        node.names = {"names": []}
        self.until_shown("a is the goose", without=["ervice"])
        self.assertEqual(self.browser.errors(), [])

    def test_show_faults_as_warnings_or_errors(self):
        bad = "<img src=x>"
        nowhere = {"goose": None, "state": None, "since_ms": None, "waiting": []}
        for changes, look, *parts in (
            ({"state": "failing", "why": bad}, "bad", "web is failing", f"on a for 2 h {bad}"),
            (nowhere, "bad", "web is down"),
            ({"state": None, "free_in_ms": 5400}, "bad", "web is down"),
            (nowhere | {"cause": bad}, "bad", "web is down", bad),
            ({"state": "starting", "state_ms": 9000}, "warn", "web is starting"),
        ):
            with self.subTest(changes):
                self.show(service("mail"), service("web", **changes))
                self.until_look(look, *parts)
                self.assertIn("c8322b", self.run_in_page("$('icon').href"))
                self.assertEqual(self.run_in_page("document.images.length"), 0)

    def test_harmless_states_are_shown_as_healthy(self):
        for changes, *parts in (
            ({"state": None, "state_ms": None}, "web is on a", "state unknown"),
            ({"state": "later", "machines": [B | {"state": "later"}]}, "unknown spares: b and c"),
            ({"machines": [B | {"state": "stopped"}]}, "spares: c runner stopped: b"),
            ({"waiting": []}, "web is running on a", "spares: none"),
        ):
            with self.subTest(changes):
                self.show(service("web", **changes))
                self.until_look("good", *parts)

    def test_machine_that_cannot_take_over_is_not_shown_as_a_spare(self):
        node = self.show(service("web"))
        self.until_shown("spares: b and c")
        a, b, c = node.status["members"]
        node.say(members=[a, b, c | {"connected": False}], voters_connected=2, tolerates=0)
        self.until_shown("spares: b unreachable: c")

    def test_show_the_reason_of_each_machine_that_stands_aside(self):
        for why, words in (("cordoned", "not a spare: b and c (cordoned)"),
                           ("full", "not a spare: b (cordoned) not a spare: c (full)")):
            self.show(service("web", waiting=[], machines=[
                B | {"state": "aside", "why": "cordoned"}, C | {"state": "aside", "why": why}]))
            self.until_shown(words)

    def test_first_service_or_job_is_looked_for_as_often_as_any_other(self):
        node = self.show()
        self.until_shown("a is the goose")
        self.run_in_page("events = 0; stream.addEventListener('state', () => ++events)")
        harness.until("the page has asked twice for both lists",
                      lambda: min(map(node.asked.count, ("/names", "/jobs"))) >= 2)
        self.assertLess(self.run_in_page("events"), 15, "expected a request every few events")

    def test_narrow_bars_show_the_part_in_which_similar_names_differ(self):
        tenures = [{"goose": {"id": str(it) * 16, "address": f"frankfurt-production-{it}:1"},
                    "token": 7 - it, "from": at(f"{10 - 5 * it:02}:00")} for it in range(3)]
        self.browser.look_like(1120, 800)
        self.show(service("web"), past=[{"name": "web", "tenures": tenures}])
        self.until_shown("web started on frankfurt-production-2")
        ends = self.run_in_page("""[...document.querySelectorAll('#lanes .tenure')].map((bar) => {
            const range = new Range(), text = bar.lastChild;
            range.setStart(text, text.length - 1);
            range.setEnd(text, text.length);
            const overflow = range.getClientRects()[0].right - bar.getClientRects()[0].right;
            return overflow < 1 && `${range}`;
        })""")
        self.assertEqual(ends, ["2", "1", "0"])

    def test_are_shown_as_unknown_if_the_service_list_cannot_be_refreshed(self):
        node = self.show(service("web"))
        self.until_shown("web is running on a")
        names, node.names = node.names, None
        self.until_look("warn", "Service status is unknown", "web last seen on a spares: unknown")
        node.names = names
        self.until_look("good", "web is running on a")
        node.say(goose=None)
        self.until_shown("Services cannot run without a goose", "web last seen on a",
                         without=["running on"])

    def test_that_nothing_asks_for_keep_a_dim_row_and_their_history_for_a_day(self):
        turn = {"goose": C, "token": 6, "from": "2025-12-01T00:00:00.000Z", "cause_code": "free"}
        past = [{"name": "mail", "tenures": [turn | {"until": at("30:00")}]},
                {"name": "ancient", "tenures": [turn | {"until": "2025-12-31T03:00:00.000Z"}]}]
        for others, look, headline in ([service("web")], "good", "web is running"), ([], "", ""):
            self.show(*others, past=past)
            self.until_look(look, headline, "mail last seen on c until", "no machine asks for it",
                            "mail started on c.", without=["ancient", "down"])

    def test_that_went_down_with_the_goose_keep_their_row_although_their_turn_has_no_end(self):
        turn = {"goose": C, "token": 6, "from": "2025-12-01T00:00:00.000Z", "cause_code": "free"}
        node = self.show(past=[{"name": "mail", "tenures": [turn]}])
        node.history["tenures"] = [node.history["tenures"][0] | {"from": at("30:00")}, turn]
        self.look_at(node)
        self.until_shown("mail last seen on c until")

    def test_history_shows_failovers_and_outages(self):
        first = {"goose": C, "token": 6, "from": at("00:00"), "cause": "", "cause_code": "free"}
        last = {"goose": A, "token": 7, "from": at("10:00"), "gap_ms": 2500,
                "cause": "c:1 fell silent", "cause_code": "silent"}
        node = self.show(service("web"), service("mail"), past=[
            {"name": it, "tenures": [last, first]} for it in ("web", "mail")])
        self.until_shown("mail and web moved to a after c stopped responding. Downtime: 2.5 s.",
                         "mail and web started on c.", "was down for 2.5 s")
        outage = {"from": at("20:00"), "until": at("20:42"), "why": "its check fails"}
        node.history["names"][0]["tenures"][0] = last | {"outages": [outage]}
        node.names = {"names": [service("web", state_ms=0), service("mail")]}
        self.until_shown("web failed on a for 42 s: its check fails.",
                         "web was failing on a for 42 s")
        self.assertEqual(self.run_in_page("document.querySelectorAll('#lanes .gap').length"), 3)

    def test_timeline_explains_a_cordon_a_lost_quorum_and_a_slow_stop(self):
        slow = {"from": at("09:00"), "why": "it was slow to stop", "slow_stop": True}
        first = {"goose": C, "token": 5, "from": at("00:00"), "outages": [slow]}
        second = {"goose": B, "token": 6, "from": at("10:00"), "cause": "c:1 was cordoned",
                  "cause_code": "cordoned"}
        last = {"goose": A, "token": 7, "from": at("20:00"), "gap_ms": 26000, "quorum_lost": True,
                "cause": "b:1 is silent; the cluster had lost its quorum", "cause_code": "silent"}
        self.show(service("web"), past=[{"name": "web", "tenures": [last, second, first]}])
        self.until_shown("web moved to b after c was cordoned.", "web was down for 26 s")
        self.assertIn("lost its quorum", self.run_in_page("$('lanes-picked').innerText"))
        self.run_in_page("document.querySelector('#lanes .gap').click()")
        self.until_shown("web was stopping on c for 1 min")

    def test_top_line_mentions_a_lost_quorum(self):
        node = self.show(service("web"))
        cause = "the previous goose, c:1, did not respond"
        node.history["tenures"] = [
            {"goose": A, "token": 99, "from": at("20:00"), "cause_code": "promise_ran_out",
             "cause": f"{cause}; the cluster had lost its quorum", "quorum_lost": True},
            {"goose": C, "token": 5, "from": at("00:00")}]
        node.status |= {"token": 99, "cause": cause}
        self.look_at(node)
        self.until_shown("ago) after c stopped responding. The cluster had lost its quorum.",
                         without=["reports:"])

    def test_node_that_is_cut_off_from_one_voter_does_not_claim_that_there_is_no_goose(self):
        node = self.show(service("web"))
        node.status |= {"goose": None, "voters_connected": 2}
        self.look_at(node)
        self.until_shown("b sees no goose", without=["There is no goose"])

    def test_share_a_line_of_the_history_only_if_they_moved_at_the_same_time(self):
        starts = {"web": "10:00", "mail": "10:01", "db": "10:05"}
        self.show(*map(service, starts), past=[
            {"name": name, "tenures": [{"goose": A, "token": 7, "from": at(time)}]}
            for name, time in starts.items()])
        self.until_shown("db started on a.", "mail and web started on a.")

    def test_fit_the_screen_width_and_show_a_failing_one_among_256(self):
        names = [f"{i}-".ljust(64, "x") for i in range(255)]
        self.show(*map(service, names), service("web", state="failing"))
        self.until_shown("web failing on a", without=[names[-1]])
        self.run_in_page("$('more').click()")
        self.until_shown(names[-1])
        for width in 320, 780, 1280:
            self.browser.look_like(width, 800)
            self.assertLessEqual(self.run_in_page("document.scrollingElement.scrollWidth"), width)

    def test_fit_their_timeline_on_a_phone_screen_at_any_time_of_day(self):
        """The labels of the time axis move with the clock, and the date at midnight is wider."""
        self.browser.look_like(320, 800)
        self.show(service("web"))
        self.until_shown("web running on a")
        too_wide = self.run_in_page("""[...Array(24 * 60).keys()].filter((minutes) => {
          const now = new Date(2026, 11, 28).getTime() + minutes * minute, begin = now - 3 * hour;
          const percent = (time) => 100 * (time - begin) / (now - begin);
          document.querySelector('#services .plot').replaceWith(plotOf({ begin, now, percent }));
          return document.scrollingElement.scrollWidth > 320;
        })""")
        self.assertEqual(too_wide, [])


class Findings(ServicesTest):
    STARTING = finding("name_down", "a:1 is the active machine for web, but it is still starting")

    def test_are_shown_as_text_with_their_remedies(self):
        bad = "<img src=x> `ping b:1`"
        node = self.show(service("web"), findings=[
            finding("from_the_future", bad, on=["b", "c"], command=bad), finding("busy", "slow")])
        self.until_look("warn", "2 problems need attention", f"{bad}. On b and c, run {bad}")
        self.assertEqual(self.count("img"), 0)
        node.findings |= {"omitted": 3}
        self.until_look("warn", "5 problems need attention", "3 more did not fit")

    def test_page_is_never_green_without_a_complete_answer(self):
        for services, look in ([], ""), ([service("web")], "good"):
            node = self.show(*services)
            well = node.findings
            for answer, words in (
                (503, "Cannot check for problems"), (404, "Cannot check everything"),
                (well | {"findings": [finding("unchecked", "c is old")]}, "everything c is old"),
            ):
                node.findings = answer
                self.until_look("warn", words)
            node.findings = well
            self.until_look(look, "a is the goose", without=["Cannot check"])

    def test_that_a_proxy_forbids_do_not_reload_the_page(self):
        node = self.show(service("web"))
        loads = node.asked.count("/")
        node.findings = 403
        self.until_look("warn", "Cannot check everything A proxy is blocking /findings")
        self.assertEqual(node.asked.count("/"), loads)

    def test_of_a_start_or_handover_are_held_back(self):
        for changes in ({"state": "starting", "since_ms": 0}, {"since_ms": 0}):
            with self.subTest(changes):
                self.show(service("web", state_ms=0, **changes), findings=[self.STARTING])
                self.until_shown("web is ")
                # A busy machine might take so long that the warning is due.
                self.assertTrue(self.run_in_page("""performance.now() > 5000
                    || (document.body.dataset.look === 'good' && !$('findings').innerText)"""))

    def test_of_the_previous_goose_bridge_a_handover_but_not_a_failover(self):
        for code, look in ("handover", "good"), ("promise_ran_out", "warn"):
            self.show(service("web"))
            self.until_look("good", "web is running")
            # The script ends before the page can get a response from the new goose.
            self.assertEqual(look, self.run_in_page(f"""
                listing.came = checkup.came = Date.now();
                accept({{ ...state, token: state.token + 1, cause_code: "{code}" }});
                document.body.dataset.look"""))

    def test_expire_unless_they_are_from_the_current_goose_and_recent(self):
        for change in "checkup.token -= 1", "checkup.came -= answerLasts":
            with self.subTest(change):
                self.show()
                harness.until("the findings have arrived", lambda: self.run_in_page(
                    "document.body?.matches('.known') && checkup !== null"))
                self.assertEqual("Checking for problems", self.run_in_page(
                    f"came = Date.now(); {change}; draw(); $('goose').innerText"))

    def test_of_a_restart_or_of_another_service_are_not_held_back(self):
        for services in ([service("web", state="starting", state_ms=0)],
                         [service("web", state_ms=0)],
                         [service("web"), service("mail", since_ms=0, state_ms=0)]):
            with self.subTest(services):
                self.show(*services, findings=[self.STARTING])
                self.until_look("warn", self.STARTING["what"])

    def test_of_two_services_are_not_held_back_by_the_start_of_one(self):
        what = "a:1 is the only machine that can run mail and web"
        self.show(service("mail"), service("web", state="starting", since_ms=0, state_ms=0),
                  findings=[finding("name_alone", what)])
        self.until_shown(what)
        # The start is held back for only 5 s, so waiting proves nothing.
        self.assertEqual(1, self.run_in_page("""reported.clear();
            services.find((it) => it.name === "web").left = listing.came;
            checkup.came = Date.now();
            findingsNow(servicesNow(true)).length"""))

    def test_of_a_start_are_shown_after_5_s(self):
        self.show(service("web", state="starting", since_ms=0, state_ms=0),
                  findings=[self.STARTING])
        self.until_look("warn", "web is starting", self.STARTING["what"])


class Disabled(ServicesTest):
    FIRST = {"goose": C, "token": 6, "from": at("00:00"), "until": at("30:01"), "cause": "",
             "cause_code": "free"}
    RED = "#services :is(.gap, .bad, .warn), #findings li, #changes .bad"

    def test_disabled_service_is_not_flagged_once_it_has_stopped(self):
        self.show(service("web"), service("mail"),
                  disabled("db", machines=[B | {"state": "failed", "why": "it crashed"}]),
                  past=[{"name": "db", "tenures": [self.FIRST]}])
        self.until_look("good", "2 services are running; db is disabled", "db disabled since",
                        "db was disabled. Reason: \u201c<b>restore\u201d",
                        "duckduckgoose enable db --node b:1", without=["enable web"])
        self.assertEqual((self.count(self.RED), self.count("#lanes .off")), (0, 1))
        self.show(disabled("db"), disabled("web"))
        self.until_look("good", "2 services are disabled", "db and web were disabled")
        self.assertEqual(self.browser.errors(), [])

    def test_disabled_service_does_not_hide_the_failure_of_another_service(self):
        self.show(disabled("db"), service("web", state="failing"))
        self.until_look("bad", "web is failing")

    def test_disabled_service_is_flagged_until_its_stop_is_confirmed(self):
        held = {"goose": A, "token": 7, "cause": None}
        for changes, look, words in (
            (held | {"state": "stopping"}, "warn", "still stopping on a"),
            (held | {"free_in_ms": 900}, "warn", "might still be running on a"),
            ({"stopping": A, "cause": "fix it"}, "bad", "might still be running on a"),
            ({}, "warn", "might still be running"),
        ):
            with self.subTest(changes):
                self.show(service("web"), disabled("db", stopped=False, **changes))
                self.until_look(look, f"db is disabled, but {words}", "duckduckgoose enable db")

    def test_timeline_counts_only_time_outside_the_disabled_period_as_downtime(self):
        last = {"goose": A, "token": 7, "from": at("40:01"), "gap_ms": 600000,
                "cause": "an operator enabled it", "cause_code": "enabled"}
        for periods, gaps in (
            ([("30:00", "40:01")], 0),
            ([("30:00", "55:00")], 0),  # The node learned of `enable` late.
            ([], 0),  # The node was down for the whole period.
            ([("32:00", "38:00")], 2),
        ):
            with self.subTest(periods):
                self.show(service("db"), past=[{"name": "db", "tenures": [last, self.FIRST]}],
                          periods=[{"name": "db", "from": at(begin), "until": at(end)}
                                   for begin, end in periods])
                self.until_look("good", "db was disabled", "db started on a after being enabled.")
                self.assertEqual((self.count("#lanes .gap"), self.count("#lanes .off")), (gaps, 1))
                self.assertEqual(self.count(self.RED) > 0, gaps > 0)


class RealService(ServicesTest, ServiceTest):
    def test_enable_command_shown_on_the_page_restarts_a_disabled_service(self):
        for it in self.b, self.c:
            self.run_at(it.port)
        self.until_state("running")
        self.look_at(self.a)
        self.until_shown(f"{self.name} running on")
        code, out, err = self.a.command("disable", self.name, "--because", "restore")
        self.assertEqual(code, 0, out + err)
        self.until_shown(f"{self.name} disabled since", "\u201crestore\u201d",
                         without=["disabled, but"])
        self.assertEqual(self.run_in_page("document.body.dataset.look"), "good")
        self.assertEqual(self.count(Disabled.RED), 0)
        words = shlex.split(self.run_in_page("document.querySelector('#commands code').innerText"))
        self.assertEqual(words[:3], ["duckduckgoose", "enable", self.name])
        code, out, err = harness.call(*words[1:])
        self.assertEqual(code, 0, out + err)
        self.until_shown(f"{self.name} running on", f"{self.name} was disabled",
                         without=["duckduckgoose enable"])
        self.assertEqual(self.browser.errors(), [])


if __name__ == "__main__":
    main()
