#include "names/name_agent.hpp"

#include "parties.hpp"

namespace duckduckgoose::names {
namespace {

TEST(NameAgent, does_not_send_a_request_if_no_runner_is_attached) {
  Node node;
  EXPECT_EQ(node.ask(0s), "-");
  const NameAgent::Effects orders = node.agent.effects(at(0s), term);
  EXPECT_FALSE(orders.must_send);
  EXPECT_FALSE(orders.wake_at);
}

TEST(NameAgent, requests_a_name_immediately_and_wakes_the_runner_when_it_is_granted) {
  Node node;
  node.attach(0s, r1);
  EXPECT_FALSE(node.agent.effects(at(0s), term).must_send);
  EXPECT_FALSE(node.wait(0s, r1).token);
  EXPECT_FALSE(node.agent.effects(at(0s), {}).must_send)
      << "expected no request to be due, because there is no goose";
  EXPECT_TRUE(node.agent.effects(at(0s), term).must_send);
  EXPECT_EQ(node.ask(0s), "mail waits");
  EXPECT_FALSE(node.agent.effects(at(0s), term).must_send);
  node.read(10ms, {{"mail", first}});
  EXPECT_EQ(node.agent.effects(at(10ms), term).wakeups, std::vector{r1});
  EXPECT_TRUE(node.agent.effects(at(10ms), term).wakeups.empty())
      << "expected the runner to be woken only once";
  const RunnerResponse told = node.wait(20ms, r1);
  EXPECT_EQ(told.token, first);
  EXPECT_EQ(told.lasts, minus_clock_drift(2s) - 20ms);
  EXPECT_EQ(node.ask(20ms), "mail runs 1011001");
}

// Rule N2: the grant must expire here before it does on the goose, however late the response is.
TEST(NameAgent, measures_a_grant_from_the_time_of_the_request) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(500ms), "as before");
  node.read(900ms, {{"mail", first}});
  EXPECT_EQ(node.agent.entries().at("mail").until, at(500ms) + minus_clock_drift(2s));
  EXPECT_EQ(node.run(1s, r1, first).lasts, minus_clock_drift(2s) - 500ms);
}

// Rule N16.
TEST(NameAgent, ends_a_turn_early_only_for_a_higher_token_of_the_same_name) {
  Node node;
  node.hold(0s);
  ASSERT_TRUE(node.agent.hold(at(0s), "mail", 1s));
  const auto is_superseded_by = [&](std::vector<OtherTurn> turns) {
    node.ask(100ms);
    node.agent.on_response(
        at(100ms), {.number = node.request->number, .lasts = 2s, .elsewhere = std::move(turns)});
    const bool is_woken = !node.agent.effects(at(100ms), term).wakeups.empty();
    const RunnerResponse response = node.run(100ms, r1, first);
    EXPECT_EQ(is_woken, response.superseded);
    EXPECT_NE(response.token.has_value(), response.superseded);
    return response.superseded;
  };
  const Token later{first.value + 1};
  ASSERT_FALSE(is_superseded_by({}));
  ASSERT_FALSE(is_superseded_by({{"mail", earlier}}));
  ASSERT_FALSE(is_superseded_by({{"mail", first}}));
  ASSERT_FALSE(is_superseded_by({{"web", later}}));
  EXPECT_TRUE(is_superseded_by({{"mail", later}}));
  EXPECT_FALSE(node.agent.hold(at(100ms), "mail", 1s));
}

// Rule N4: services keep running when the goose changes.
TEST(NameAgent, reports_its_names_again_to_each_new_goose) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(100ms), "as before");
  EXPECT_TRUE(node.agent.effects(at(100ms), Term{5}).must_send);
  EXPECT_EQ(node.ask(100ms, Term{5}), "mail runs 1011001");
  EXPECT_EQ(node.ask(200ms, Term{5}), "mail runs 1011001")
      << "expected the full list again, because the new goose has not responded yet";
}

TEST(NameAgent, renews_only_the_names_in_the_gooses_response) {
  Node node;
  node.hold(0s);
  node.ask(1s);
  node.read(1s, {});
  EXPECT_EQ(node.agent.entries().at("mail").until, at(0s) + minus_clock_drift(2s));
}

// Rule N5: losing contact with a runner does not prove that its command has stopped.
TEST(NameAgent, reports_the_end_of_a_turn_only_after_a_runner_confirms_it) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(0s), "as before");
  node.agent.detach(at(100ms), r1);
  EXPECT_EQ(node.ask(100ms), "")
      << "expected no claim, because the detached runner's command might still be running";
  node.attach(200ms, r2);
  EXPECT_FALSE(node.wait(200ms, r2).token)
      << "expected no token for r2, because r1 might have used it";
  EXPECT_EQ(node.ask(200ms), "");
  EXPECT_FALSE(node.wait(300ms, r2, first).token)
      << "expected no token for r2, because it has just reported the end of that turn";
  EXPECT_EQ(node.ask(300ms), "mail waits 1011001");
}

TEST(NameAgent, keeps_reporting_the_end_of_a_turn_until_the_goose_responds) {
  Node node;
  node.hold(0s);
  const RunnerRequest end{
      .number = 9, .is = ClaimState::over, .token = first, .cluster_id = cluster};
  EXPECT_FALSE(node.agent.on_request(at(100ms), r1, end).token);
  node.agent.detach(at(100ms), r1);
  EXPECT_EQ(node.ask(100ms), "mail over 1011001");
  EXPECT_EQ(node.ask(5s), "mail over 1011001");
  node.read(5s, {});
  EXPECT_EQ(node.ask(5s), "");
  node.read(5s, {});
  EXPECT_EQ(node.ask(5s), "-");
  EXPECT_TRUE(node.agent.entries().empty());
}

TEST(NameAgent, does_not_report_a_turn_that_ended_before_the_node_restarted) {
  Node node{2};
  node.attach(0s, r1);
  node.wait(0s, r1, first);
  EXPECT_EQ(node.ask(0s), "mail waits");
}

TEST(NameAgent, lets_a_command_keep_running_across_a_node_restart) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_FALSE(node.run(10ms, r1, first, 0s).token)
      << "expected no token, because the runner's lease has expired";
  EXPECT_EQ(node.ask(10ms), "-");
  const RunnerResponse told = node.run(10ms, r1, first, 1010ms);
  EXPECT_EQ(told.token, first);
  EXPECT_EQ(told.lasts, 979ms)
      << "expected 1010 ms, minus 21 ms for clock drift and 10 ms since the runner attached";
  EXPECT_EQ(node.ask(10ms), "mail runs 1011001");
}

TEST(NameAgent, resumes_the_turn_of_a_runner_that_reconnects_after_its_sibling) {
  Node node{2};
  for (const RunnerId it : {r1, r2}) node.attach(0s, it);
  node.wait(0s, r1);
  EXPECT_EQ(node.run(10ms, r2, first, 1s).token, first);
  EXPECT_FALSE(node.wait(20ms, r1, Token{first.value + 1}).token);
  EXPECT_EQ(node.ask(20ms), "mail runs 1011001");
}

TEST(NameAgent, keeps_the_order_of_runners_that_know_of_no_later_turn_in_this_cluster) {
  Node node;
  node.hold(0s);
  node.attach(0s, r2);
  node.wait(0s, r1, first);
  node.wait(0s, r2, first);
  const RunnerRequest foreign{.token = Token{first.value + 1}, .cluster_id = ClusterId{8}};
  EXPECT_FALSE(node.agent.on_request(at(0s), r2, foreign).token);
  EXPECT_EQ(node.agent.entries().at("mail").runners.front().id, r1);
}

TEST(NameAgent, ignores_a_claim_from_another_cluster) {
  Node node{2};
  node.attach(0s, r1);
  const RunnerRequest ask{
      .number = 1, .is = ClaimState::runs, .token = first, .cluster_id = ClusterId{8}, .left = 1s};
  EXPECT_FALSE(node.agent.on_request(at(0s), r1, ask).token);
  EXPECT_EQ(node.ask(0s), "-");
}

// Rule N6.
TEST(NameAgent, ignores_a_response_meant_for_an_earlier_incarnation) {
  Node before{1};
  before.request_name(0s);
  Node node{2};
  node.request_name(0s);
  node.request = before.request;
  node.read(0s, {{"mail", first}});
  EXPECT_FALSE(node.wait(0s, r1).token);
}

// Rule N7.
TEST(NameAgent, accepts_each_token_only_once) {
  Node node;
  node.hold(0s);
  node.ask(100ms);
  node.wait(100ms, r1, first);
  node.read(100ms, {{"mail", first}});
  EXPECT_FALSE(node.wait(100ms, r1).token)
      << "expected no token, even though the runner does not report having used the old one";
  node.read(100ms, {{"mail", second}});
  EXPECT_EQ(node.wait(100ms, r1, first).token, second);
}

TEST(NameAgent, does_not_revive_an_expired_turn) {
  Node node;
  node.hold(0s);
  node.ask(1900ms);
  node.read(2s, {{"mail", first}});
  EXPECT_FALSE(node.run(2s, r1, first).token);
  EXPECT_EQ(node.ask(2s), "mail over 1011001");
}

TEST(NameAgent, releases_a_name_that_its_runner_does_not_pick_up_in_time) {
  Node node;
  node.request_name(0s);
  node.read(0s, {{"mail", first}});
  EXPECT_EQ(node.ask(999ms), "as before");
  EXPECT_EQ(node.agent.effects(at(999ms), term).wake_at, at(1s));
  EXPECT_EQ(node.ask(1s), "mail over 1011001");
  node.wait(1100ms, r1);
  EXPECT_EQ(node.ask(1100ms), "mail waits 1011001");
}

TEST(NameAgent, stops_claiming_a_name_if_its_runner_hangs) {
  Node node;
  node.hold(0s);
  for (Duration now = 100ms; now < 2s; now += 100ms) {
    EXPECT_EQ(node.ask(now), "as before");
    node.read(now, {{"mail", first}});
  }
  EXPECT_EQ(node.ask(2s), "");
}

TEST(NameAgent, makes_a_second_runner_for_the_same_name_wait_until_the_first_detaches) {
  Node node;
  node.hold(0s);
  node.attach(0s, r2);
  EXPECT_FALSE(node.wait(0s, r2).token);
  node.wait(100ms, r1, first);
  node.agent.detach(at(100ms), r1);
  EXPECT_EQ(node.agent.effects(at(100ms), term).wakeups, std::vector{r2});
  node.wait(100ms, r2);
  EXPECT_EQ(node.ask(100ms), "mail waits 1011001");
}

TEST(NameAgent, wakes_the_runner_only_once_for_a_handover) {
  Node node;
  node.hold(0s);
  for (const Duration now : {100ms, 200ms}) {  // Neither response extends the grant.
    node.read(now, {{"mail", first}}, {"mail"});
    EXPECT_EQ(node.agent.effects(at(now), term).wakeups.size(), now == 100ms ? 1 : 0);
    EXPECT_TRUE(node.run(now, r1, first).end);
  }
}

TEST(NameAgent, releases_a_name_only_after_the_hold_on_it_expires) {
  Node node;
  EXPECT_FALSE(node.agent.hold(at(0s), "mail", 1s));
  node.hold(0s);
  EXPECT_EQ(node.agent.hold(at(0s), "mail", 1s), at(1s));
  EXPECT_EQ(node.agent.hold(at(0s), "mail", 1h), at(0s) + minus_clock_drift(2s))
      << "expected the hold to end when the grant expires";
  node.wait(100ms, r1, first);
  EXPECT_EQ(node.ask(100ms), "");
  EXPECT_EQ(node.agent.effects(at(100ms), term).wake_at, at(1100ms));
  EXPECT_EQ(node.ask(2s), "mail waits 1011001");
}

// The goose has to free the name. Otherwise the next local runner would get it with the same token.
TEST(NameAgent, reports_the_end_of_a_turn_after_a_hold_even_if_the_promise_was_shortened) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_EQ(node.run(0s, r1, first).token, first);
  node.ask(0s);
  node.agent.on_response(at(0s), {node.request->number, promise / 2, {{"mail", first}}, {}});
  node.wait(100ms, r1, first);
  node.agent.detach(at(100ms), r1);
  node.ask(200ms);
  node.agent.on_response(at(200ms), {node.request->number, promise / 2, {}, {}});
  EXPECT_EQ(node.ask(1s), "-")
      << "expected no request, because a hold from before the restart might still be active";
  node.attach(1s, r1);
  node.wait(1s, r1);
  EXPECT_EQ(node.ask(3s), "mail waits " + std::to_string(first.value));
}

// No other node can get the name until the hold expires, so the command keeps running until then.
TEST(NameAgent, asks_the_runner_to_end_its_turn_only_after_a_hold_has_expired) {
  Node node;
  node.hold(0s);
  ASSERT_EQ(node.agent.hold(at(0s), "mail", 500ms), at(500ms));
  node.ask(100ms);
  node.read(100ms, {{"mail", first}}, {"mail"});
  static_cast<void>(node.agent.effects(at(100ms), term));
  EXPECT_FALSE(node.run(100ms, r1, first).end);
  EXPECT_FALSE(node.agent.hold(at(100ms), "mail", 1s))
      << "expected a new hold to be refused, because the goose has asked for the turn to end";
  EXPECT_TRUE(node.agent.effects(at(499ms), term).wakeups.empty());
  EXPECT_EQ(node.agent.effects(at(500ms), term).wakeups, std::vector{r1});
  EXPECT_TRUE(node.run(500ms, r1, first).end);
}

// The command has failed, so there is nothing to keep running until the hold expires.
TEST(NameAgent, lets_a_runner_that_gives_up_its_name_stop_without_waiting_for_a_hold) {
  Node node;
  node.hold(0s);
  ASSERT_EQ(node.agent.hold(at(0s), "mail", 500ms), at(500ms));
  node.ask(100ms);
  node.read(100ms, {{"mail", first}}, {"mail"});
  const RunnerRequest leaves{.number = ++node.number,
                             .is = ClaimState::leaves,
                             .token = first,
                             .cluster_id = cluster,
                             .left = 1s};
  EXPECT_TRUE(node.agent.on_request(at(100ms), r1, leaves).end);
  node.wait(200ms, r1, first);
  EXPECT_EQ(node.ask(200ms), "") << "expected no claim until the hold expires";
  EXPECT_EQ(node.ask(500ms), "mail waits 1011001");
}

TEST(NameAgent, accepts_a_keepers_report_that_the_command_is_dead) {
  Node node;
  node.hold(0s);
  node.attach(0s, r2);
  node.agent.detach(at(100ms), r1);
  constexpr RunnerId r3{3};
  node.attach(100ms, r3);
  for (const RunnerId next : {r2, r3}) node.wait(100ms, next);
  EXPECT_EQ(node.ask(100ms), "")
      << "expected no claim, because the detached runner's command might still be running";
  constexpr RunnerId keeper{4};
  node.attach(100ms, keeper);
  static_cast<void>(node.agent.on_request(at(100ms), keeper,
                                          {.number = 1, .is = ClaimState::over, .token = first}));
  EXPECT_EQ(node.ask(100ms), "mail waits 1011001");
}

// The runner was told to stop before it had read the grant.
TEST(NameAgent, releases_a_name_if_its_runner_exits_without_using_the_grant) {
  Node node;
  node.request_name(0s);
  node.read(0s, {{"mail", first}});
  ASSERT_EQ(node.wait(0s, r1).token, first);
  static_cast<void>(node.agent.on_request(at(0s), r1, {.number = 9, .is = ClaimState::over}));
  EXPECT_EQ(node.ask(0s), "mail over 1011001");
}

TEST(NameAgent, caps_the_lease_that_a_runner_claims_at_the_longest_possible_grant) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_LE(node.run(0s, r1, first, 1h).lasts, 10s);
}

// Each frame carries the node's whole list of claims, and too many frames would break the
// connection to the goose.
TEST(NameAgent, rate_limits_frames_when_many_runners_change_state) {
  Node node;
  int frames = 0;
  for (std::uint64_t i = 1; i <= 100; ++i) {
    node.attach(0s, RunnerId{i}, "n" + std::to_string(i));
    node.wait(0s, RunnerId{i});
    if (!node.agent.effects(at(0s), term).must_send) continue;
    ++frames;
    ASSERT_TRUE(node.agent.request(at(0s), term, Transport::own_frame));
  }
  EXPECT_EQ(frames, NameAgent::frames_max);
  EXPECT_EQ(node.agent.effects(at(0s), term).wake_at, at(100ms));
  EXPECT_TRUE(node.agent.effects(at(100ms), term).must_send);
}

TEST(NameAgent, offers_its_names_to_other_nodes_when_it_is_cordoned) {
  Node node;
  node.hold(0s);
  node.attach(0s, r2, "web");
  node.wait(0s, r2);
  EXPECT_EQ(node.ask(0s), "mail runs 1011001, web waits");
  node.agent.cordon(true);
  EXPECT_EQ(node.ask(0s), "mail leaves 1011001");
  node.agent.cordon(false);
  EXPECT_EQ(node.ask(0s), "mail runs 1011001, web waits");
}

TEST(NameAgent, resends_its_full_list_of_claims_if_the_goose_does_not_respond) {
  Node node;
  node.hold(0s);
  for (int i = 0; i < NameAgent::unanswered_max; ++i) EXPECT_EQ(node.ask(100ms), "as before");
  EXPECT_EQ(node.ask(100ms), "mail runs 1011001");
}

TEST(NameAgent, limits_the_number_of_names) {
  Node node;
  for (std::size_t i = 0; i < names_max; ++i)
    node.attach(0s, RunnerId{i + 1}, "n" + std::to_string(i));
  EXPECT_FALSE(node.agent.attach(at(0s), RunnerId{999}, "more", priority_default));
  EXPECT_TRUE(node.agent.attach(at(0s), RunnerId{999}, "n0", priority_default));
}

}  // namespace
}  // namespace duckduckgoose::names
