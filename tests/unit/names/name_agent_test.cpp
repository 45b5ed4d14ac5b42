#include "names/name_agent.hpp"

#include "parties.hpp"

namespace duckduckgoose::names {
namespace {

TEST(NameAgent, asks_nothing_without_a_runner) {
  Node node;
  EXPECT_EQ(node.ask(0s), "-");
  const NameAgent::Effects orders = node.agent.effects(at(0s), term);
  EXPECT_FALSE(orders.must_send);
  EXPECT_FALSE(orders.wake_at);
}

TEST(NameAgent, asks_at_once_when_a_runner_begins_to_wait_and_calls_it_when_it_has_the_name) {
  Node node;
  node.attach(0s, r1);
  EXPECT_FALSE(node.agent.effects(at(0s), term).must_send);
  EXPECT_FALSE(node.wait(0s, r1).token);
  EXPECT_FALSE(node.agent.effects(at(0s), {}).must_send) << "there is no goose";
  EXPECT_TRUE(node.agent.effects(at(0s), term).must_send);
  EXPECT_EQ(node.ask(0s), "mail waits");
  EXPECT_FALSE(node.agent.effects(at(0s), term).must_send);
  node.read(10ms, {{"mail", first}});
  EXPECT_EQ(node.agent.effects(at(10ms), term).wakeups, std::vector{r1});
  EXPECT_TRUE(node.agent.effects(at(10ms), term).wakeups.empty()) << "once";
  const RunnerResponse told = node.wait(20ms, r1);
  EXPECT_EQ(told.token, first);
  EXPECT_EQ(told.lasts, minus_clock_drift(2s) - 20ms);
  EXPECT_EQ(node.ask(20ms), "mail runs 1011001");
}

// N2
TEST(NameAgent, counts_a_grant_from_the_question) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(500ms), "as before");
  node.read(900ms, {{"mail", first}});
  EXPECT_EQ(node.agent.entries().at("mail").until, at(500ms) + minus_clock_drift(2s));
  EXPECT_EQ(node.run(1s, r1, first).lasts, minus_clock_drift(2s) - 500ms);
}

TEST(NameAgent, calls_the_runner_if_most_of_its_time_was_over_before_the_goose_answered) {
  Node node;
  node.hold(0s);
  node.ask(500ms);
  node.read(500ms, {{"mail", first}});
  EXPECT_TRUE(node.agent.effects(at(500ms), term).wakeups.empty());
  node.ask(1800ms, Term{5});
  node.read(1800ms, {{"mail", first}});
  EXPECT_EQ(node.agent.effects(at(1800ms), Term{5}).wakeups, std::vector{r1});
}

// N4
TEST(NameAgent, claims_its_names_from_each_new_goose) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(100ms), "as before");
  EXPECT_TRUE(node.agent.effects(at(100ms), Term{5}).must_send);
  EXPECT_EQ(node.ask(100ms, Term{5}), "mail runs 1011001");
  EXPECT_EQ(node.ask(200ms, Term{5}), "mail runs 1011001") << "not answered yet";
}

TEST(NameAgent, prolongs_only_the_names_that_the_goose_names) {
  Node node;
  node.hold(0s);
  node.ask(1s);
  node.read(1s, {});
  EXPECT_EQ(node.agent.entries().at("mail").until, at(0s) + minus_clock_drift(2s));
}

// N5
TEST(NameAgent, says_that_a_turn_is_over_only_if_its_runner_says_so) {
  Node node;
  node.hold(0s);
  EXPECT_EQ(node.ask(0s), "as before");
  node.agent.detach(at(100ms), r1);
  EXPECT_EQ(node.ask(100ms), "") << "the command may still run";
  node.attach(200ms, r2);
  EXPECT_FALSE(node.wait(200ms, r2).token) << "another runner may have taken the token";
  EXPECT_EQ(node.ask(200ms), "");
  EXPECT_FALSE(node.wait(300ms, r2, first).token) << "it has killed what was left";
  EXPECT_EQ(node.ask(300ms), "mail waits 1011001");
}

TEST(NameAgent, repeats_that_a_turn_is_over_until_the_goose_has_heard_it) {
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

TEST(NameAgent, names_no_turn_that_ended_before_this_start_of_the_node) {
  Node node{2};
  node.attach(0s, r1);
  node.wait(0s, r1, first);
  EXPECT_EQ(node.ask(0s), "mail waits");
}

TEST(NameAgent, lets_a_command_go_on_that_has_outlived_its_node) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_FALSE(node.run(10ms, r1, first, 0s).token) << "its time is over";
  EXPECT_EQ(node.ask(10ms), "-");
  const RunnerResponse told = node.run(10ms, r1, first, 1010ms);
  EXPECT_EQ(told.token, first);
  EXPECT_EQ(told.lasts, 979ms) << "989 ms, from the hello of the node";
  EXPECT_EQ(node.ask(10ms), "mail runs 1011001");
}

TEST(NameAgent, passes_on_no_claim_of_another_cluster) {
  Node node{2};
  node.attach(0s, r1);
  const RunnerRequest ask{
      .number = 1, .is = ClaimState::runs, .token = first, .cluster_id = ClusterId{8}, .left = 1s};
  EXPECT_FALSE(node.agent.on_request(at(0s), r1, ask).token);
  EXPECT_EQ(node.ask(0s), "-");
}

// N6
TEST(NameAgent, reads_no_answer_to_an_earlier_start) {
  Node before{1};
  before.attach(0s, r1);
  before.wait(0s, r1);
  before.ask(0s);
  Node node{2};
  node.attach(0s, r1);
  node.wait(0s, r1);
  node.ask(0s);
  node.request = before.request;
  node.read(0s, {{"mail", first}});
  EXPECT_FALSE(node.wait(0s, r1).token);
}

// N7
TEST(NameAgent, takes_a_token_only_once) {
  Node node;
  node.hold(0s);
  node.ask(100ms);
  node.wait(100ms, r1, first);
  node.read(100ms, {{"mail", first}});
  EXPECT_FALSE(node.wait(100ms, r1).token) << "also if the next runner knows nothing of that turn";
  node.read(100ms, {{"mail", second}});
  EXPECT_EQ(node.wait(100ms, r1, first).token, second);
}

TEST(NameAgent, revives_no_turn_whose_time_is_over) {
  Node node;
  node.hold(0s);
  node.ask(1900ms);
  node.read(2s, {{"mail", first}});
  EXPECT_FALSE(node.run(2s, r1, first).token);
  EXPECT_EQ(node.ask(2s), "mail over 1011001");
}

TEST(NameAgent, gives_a_name_back_that_its_runner_does_not_take) {
  Node node;
  node.attach(0s, r1);
  node.wait(0s, r1);
  node.ask(0s);
  node.read(0s, {{"mail", first}});
  EXPECT_EQ(node.ask(999ms), "as before");
  EXPECT_EQ(node.agent.effects(at(999ms), term).wake_at, at(1s));
  EXPECT_EQ(node.ask(1s), "mail over 1011001");
  node.wait(1100ms, r1);
  EXPECT_EQ(node.ask(1100ms), "mail waits 1011001");
}

TEST(NameAgent, claims_no_name_for_a_runner_that_hangs) {
  Node node;
  node.hold(0s);
  for (Duration now = 100ms; now < 2s; now += 100ms) {
    EXPECT_EQ(node.ask(now), "as before");
    node.read(now, {{"mail", first}});
  }
  EXPECT_EQ(node.ask(2s), "");
}

TEST(NameAgent, lets_a_second_runner_wait_for_the_first) {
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

TEST(NameAgent, tells_the_runner_once_that_another_node_gets_the_name) {
  Node node;
  node.hold(0s);
  for (const Duration now : {100ms, 200ms}) {
    node.ask(now);
    node.read(now, {{"mail", first}}, {"mail"});
    EXPECT_EQ(node.agent.effects(at(now), term).wakeups.size(), now == 100ms ? 1 : 0);
    EXPECT_TRUE(node.run(now, r1, first).end);
  }
}

TEST(NameAgent, gives_a_name_back_only_after_a_hold) {
  Node node;
  EXPECT_FALSE(node.agent.hold(at(0s), "mail", 1s));
  node.hold(0s);
  EXPECT_EQ(node.agent.hold(at(0s), "mail", 1s), at(1s));
  EXPECT_EQ(node.agent.hold(at(0s), "mail", 1h), at(0s) + minus_clock_drift(2s))
      << "no longer than the grant";
  node.wait(100ms, r1, first);
  EXPECT_EQ(node.ask(100ms), "");
  EXPECT_EQ(node.agent.effects(at(100ms), term).wake_at, at(1100ms));
  EXPECT_EQ(node.ask(2s), "mail waits 1011001");
}

// The goose has to free the name. Otherwise the next runner here would get it with the same token.
TEST(NameAgent, says_after_a_hold_that_a_turn_is_over_although_the_promise_is_shorter_now) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_EQ(node.run(0s, r1, first).token, first);
  node.ask(0s);
  node.agent.on_response(at(0s), {node.request->number, promise / 2, {{"mail", first}}, {}});
  node.wait(100ms, r1, first);
  node.agent.detach(at(100ms), r1);
  node.ask(200ms);
  node.agent.on_response(at(200ms), {node.request->number, promise / 2, {}, {}});
  EXPECT_EQ(node.ask(1s), "-") << "the earlier start may have given a hold";
  node.attach(1s, r1);
  node.wait(1s, r1);
  EXPECT_EQ(node.ask(3s), "mail waits " + std::to_string(first.value));
}

// Nobody else gets the name before the end of the hold, so the command goes on until then.
TEST(NameAgent, asks_the_runner_to_end_its_turn_only_after_a_hold) {
  Node node;
  node.hold(0s);
  ASSERT_EQ(node.agent.hold(at(0s), "mail", 500ms), at(500ms));
  node.ask(100ms);
  node.read(100ms, {{"mail", first}}, {"mail"});
  static_cast<void>(node.agent.effects(at(100ms), term));
  EXPECT_FALSE(node.run(100ms, r1, first).end);
  EXPECT_FALSE(node.agent.hold(at(100ms), "mail", 1s)) << "no more holds";
  EXPECT_TRUE(node.agent.effects(at(499ms), term).wakeups.empty());
  EXPECT_EQ(node.agent.effects(at(500ms), term).wakeups, std::vector{r1});
  EXPECT_TRUE(node.run(500ms, r1, first).end);
}

// Its command has failed, so there is nothing that could go on until the end of the hold.
TEST(NameAgent, lets_a_runner_end_its_turn_during_a_hold_if_it_gives_the_name_up) {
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
  EXPECT_EQ(node.ask(200ms), "") << "the hold is not over";
  EXPECT_EQ(node.ask(500ms), "mail waits 1011001");
}

TEST(NameAgent, hears_of_a_dead_command_from_the_keeper_of_its_runner) {
  Node node;
  node.hold(0s);
  node.attach(0s, r2);
  node.agent.detach(at(100ms), r1);
  constexpr RunnerId r3{3};
  node.attach(100ms, r3);
  for (const RunnerId next : {r2, r3}) node.wait(100ms, next);
  EXPECT_EQ(node.ask(100ms), "") << "the command may still run";
  constexpr RunnerId keeper{4};
  node.attach(100ms, keeper);
  static_cast<void>(node.agent.on_request(at(100ms), keeper,
                                          {.number = 1, .is = ClaimState::over, .token = first}));
  EXPECT_EQ(node.ask(100ms), "mail waits 1011001");
}

// The runner was told to end before it had read that it has the name.
TEST(NameAgent, gives_a_name_back_that_its_runner_never_took) {
  Node node;
  node.attach(0s, r1);
  node.wait(0s, r1);
  node.ask(0s);
  node.read(0s, {{"mail", first}});
  ASSERT_EQ(node.wait(0s, r1).token, first);
  static_cast<void>(node.agent.on_request(at(0s), r1, {.number = 9, .is = ClaimState::over}));
  EXPECT_EQ(node.ask(0s), "mail over 1011001");
}

TEST(NameAgent, believes_no_runner_that_has_more_time_than_any_grant) {
  Node node{2};
  node.attach(0s, r1);
  EXPECT_LE(node.run(0s, r1, first, 1h).lasts, 10s);
}

// Each frame has the whole list, and too many of them would end the link to the goose.
TEST(NameAgent, sends_few_frames_when_many_runners_change_their_state) {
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

TEST(NameAgent, gives_its_names_up_when_it_is_cordoned) {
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

TEST(NameAgent, repeats_its_list_if_the_goose_does_not_answer) {
  Node node;
  node.hold(0s);
  for (int i = 0; i < NameAgent::unanswered_max; ++i) EXPECT_EQ(node.ask(100ms), "as before");
  EXPECT_EQ(node.ask(100ms), "mail runs 1011001");
}

TEST(NameAgent, speaks_for_a_limited_number_of_names) {
  Node node;
  for (std::size_t i = 0; i < names_max; ++i)
    node.attach(0s, RunnerId{i + 1}, "n" + std::to_string(i));
  EXPECT_FALSE(node.agent.attach(at(0s), RunnerId{999}, "more", priority_default));
  EXPECT_TRUE(node.agent.attach(at(0s), RunnerId{999}, "n0", priority_default));
}

}  // namespace
}  // namespace duckduckgoose::names
