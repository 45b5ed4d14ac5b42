#include <algorithm>

#include "parties.hpp"

namespace duckduckgoose::names {
namespace {

// N3
TEST(NameAllocator, gives_no_name_away_for_two_promises) {
  Goose goose;
  EXPECT_EQ(goose.ask(0s, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(1999ms, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "mail 1011001 late");
}

TEST(NameAllocator, wakes_when_the_wait_is_over_and_gives_the_names_then) {
  Goose goose;
  goose.take(1500ms, node(2), {waits("mail")});
  EXPECT_EQ(goose.effects(1500ms).wake_at, at(2s));
  EXPECT_EQ(Goose::told(node(2), goose.effects(2s)), "mail 1011001 late");
}

// N4
TEST(NameAllocator, lets_the_holder_of_an_earlier_tenure_go_on) {
  Goose goose;
  EXPECT_EQ(goose.ask(10ms, node(3), {runs("mail", earlier)}), "mail 1009003");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(2s, node(3), {runs("mail", earlier)}), "mail 1009003");
}

TEST(NameAllocator, believes_no_claim_that_comes_after_the_wait) {
  Goose goose;
  EXPECT_EQ(goose.ask(2s, node(3), {runs("mail", earlier)}), "");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "mail 1011001 late");
}

// N1
TEST(NameAllocator, answers_only_with_a_lease_and_a_configuration_in_force) {
  struct Case {
    const char* what;
    bool may_answer;
    Duration lease;
    Duration its_promise;
    bool answers;
  };
  for (const Case& it :
       {Case{"a goose", true, 1ms, 1s, true}, Case{"its lease is over", true, 0ms, 1s, false},
        Case{"a change is under way", false, 1s, 1s, false},
        Case{"the longest promise", true, 1s, 5s, true},
        Case{"names need a shorter one", true, 1s, 5001ms, false}}) {
    Goose goose;
    goose.may_answer = it.may_answer;
    goose.lease = it.lease;
    goose.its_promise = it.its_promise;
    EXPECT_EQ(goose.ask(1s, node(3), {runs("mail", earlier)}), it.answers ? "mail 1009003" : "-")
        << it.what;
    goose.take(1s, node(3), {runs("mail", earlier)}, Transport::heartbeat);
    EXPECT_EQ(goose.allocator.response(at(1s), goose.authority(1s), node(3)).has_value(),
              it.answers)
        << it.what;
  }
}

// The grant of an earlier tenure may end before the next heartbeat.
TEST(NameAllocator, answers_a_question_of_a_heartbeat_with_the_next_one_except_the_first) {
  Goose goose;
  goose.take(0s, node(3), {runs("mail", earlier)}, Transport::heartbeat);
  EXPECT_EQ(Goose::told(node(3), goose.effects(0s)), "mail 1009003");
  goose.take(50ms, node(3), {runs("mail", earlier)}, Transport::heartbeat);
  EXPECT_TRUE(goose.effects(50ms).responses.empty());

  const auto response = goose.allocator.response(at(100ms), goose.authority(100ms), node(3));
  ASSERT_TRUE(response);
  EXPECT_EQ(words(*response), "mail 1009003");
  EXPECT_EQ(response->lasts, 2s);
  EXPECT_FALSE(goose.allocator.response(at(200ms), goose.authority(200ms), node(3)))
      << "nothing new";
  EXPECT_FALSE(goose.allocator.response(at(200ms), goose.authority(200ms), node(3, 2)))
      << "a later start";
}

// N5: what the holder n3 of `first` says at 3 s, and whether n2 gets the name at once.
TEST(NameAllocator, frees_a_name_at_once_only_if_its_node_says_that_this_turn_is_over) {
  struct Case {
    const char* what;
    std::uint64_t from;
    std::uint64_t starts;
    std::vector<Claim> says;
    bool frees;
  };
  const std::vector<Case> cases{
      {"it waits again", 3, 1, {waits("mail", first)}, true},
      {"it does not want the name again", 3, 1, {over("mail", first)}, true},
      {"its command runs", 3, 1, {runs("mail", first)}, false},
      {"it says nothing", 3, 1, {}, false},
      {"it names no turn", 3, 1, {waits("mail")}, false},
      {"it names an earlier turn", 3, 1, {waits("mail", earlier)}, false},
      {"it has started again", 3, 2, {waits("mail")}, false},
      {"another node says it", 4, 1, {over("mail", first)}, false},
  };
  for (const Case& it : cases) {
    Goose goose;
    ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
    goose.take(3s, node(2), {waits("mail")});
    goose.take(3s, node(it.from, it.starts), it.says);
    EXPECT_EQ(Goose::told(node(2), goose.effects(3s)), it.frees ? "mail 1011002" : "") << it.what;
    if (!it.frees) continue;
    EXPECT_EQ(goose.allocator.view(at(3s)).front().holder, NodeId{2}) << it.what;
  }
}

TEST(NameAllocator, gives_a_name_away_when_the_grant_of_a_silent_holder_is_over) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  ASSERT_EQ(goose.ask(3s, node(3), {runs("mail", first)}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(4999ms, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(5s, node(2), {waits("mail")}), "mail 1011002 late");
}

// Nobody has to wait for the address of a silent machine that frees it in time.
TEST(NameAllocator, says_whether_a_silent_holder_may_have_its_address) {
  for (const bool is_over : {false, true}) {
    Goose goose;
    ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
    Claim claim = runs("mail", first);
    claim.frees_vip = true;
    ASSERT_EQ(goose.ask(3s, node(3), {claim}), "mail 1011001 late");
    // The node may live, and say so when the time of a dead runner is over.
    if (is_over) {
      ASSERT_EQ(goose.ask(4990ms, node(3), {over("mail", first)}), "");
    }
    EXPECT_EQ(goose.ask(5s, node(2), {waits("mail")}), "mail 1011002");
  }
}

Claim failed(Claim claim) {
  claim.failed = true;
  return claim;
}

// N9
TEST(NameAllocator, takes_a_failing_service_away_only_for_a_machine_that_has_not_failed) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  ASSERT_EQ(goose.ask(2100ms, node(2), {failed(waits("mail", {}, 200))}), "");
  EXPECT_EQ(goose.ask(2100ms, node(3), {failed(runs("mail", first))}), "mail 1011001 late");
  ASSERT_EQ(goose.ask(2200ms, node(4), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(2200ms, node(3), {runs("mail", first)}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(2200ms, node(3), {failed(runs("mail", first))}),
            "mail 1011001 late, end mail");
  goose.take(2300ms, node(3), {over("mail", first)});
  EXPECT_EQ(Goose::told(node(4), goose.effects(2300ms)), "mail 1011002");
}

TEST(NameAllocator, repeats_an_answer_that_was_lost_under_the_same_token) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(4s, node(2), {waits("mail")}), "");
}

// N7: an earlier start may have taken the token.
TEST(NameAllocator, gives_the_next_start_of_a_node_no_token_of_the_last_one) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(2100ms, node(3, 2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(4s, node(3, 2), {waits("mail")}), "mail 1011002 late");
}

TEST(NameAllocator, lets_a_command_go_on_whose_node_has_started_again) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3, 2), {runs("mail", first)}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3, 1), {waits("mail", first)}), "-") << "an earlier start";
  EXPECT_EQ(goose.ask(3s, node(3, 2), {runs("mail", first)}), "mail 1011001 late");
}

// N6
TEST(NameAllocator, reads_no_question_for_another_goose) {
  Goose goose;
  goose.allocator.on_request(at(2s), node(3),
                             {.number = 1, .term = Term{3}, .list = {waits("mail")}},
                             Transport::own_frame);
  EXPECT_TRUE(goose.effects(2s).responses.empty());
  EXPECT_FALSE(goose.allocator.has_names());
}

TEST(NameAllocator, knows_a_list_by_the_number_of_its_question) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  const std::uint64_t had_list = goose.number;
  const auto ask_as = [&](std::uint64_t as) {
    goose.allocator.on_request(at(2100ms), node(3),
                               {.number = ++goose.number, .term = term, .as = as},
                               Transport::own_frame);
    return Goose::told(node(3), goose.effects(2100ms));
  };
  EXPECT_EQ(ask_as(had_list), "mail 1011001 late");
  EXPECT_EQ(ask_as(had_list + 1), "-") << "it has no list of that question";
}

// N7
TEST(NameAllocator, needs_the_next_version_when_its_tokens_are_used_up) {
  Goose goose;
  Token token;
  for (std::uint64_t turn = 1; turn <= NameAllocator::tokens_max; ++turn) {
    const std::vector<Claim> says{turn == 1 ? waits("mail") : waits("mail", token)};
    token = Token{1011000 + turn};
    const std::string late = turn == 1 ? " late" : "";
    ASSERT_EQ(goose.ask(2s, node(3), says), "mail " + std::to_string(token.value) + late);
  }
  goose.take(2s, node(3), {waits("mail", token)});
  const NameAllocator::Effects orders = goose.effects(2s);
  EXPECT_TRUE(orders.renew_version);
  EXPECT_EQ(Goose::told(node(3), orders), "");
  ++goose.its_version;
  EXPECT_EQ(goose.ask(2s, node(3), {waits("mail", token)}), "mail 1012001");
  EXPECT_FALSE(goose.effects(2s).renew_version);
}

// N9: who gets the name `mail`, which is free.
TEST(NameAllocator, chooses_by_priority_and_then_by_the_number_of_names) {
  struct Case {
    const char* what;
    std::vector<std::pair<std::uint64_t, std::vector<Claim>>> nodes;
    std::uint64_t gets;
  };
  const std::vector<Case> cases{
      {"the only one", {{2, {waits("mail")}}}, 2},
      {"the highest priority",
       {{2, {waits("mail", {}, 100)}}, {3, {waits("mail", {}, 101)}}, {4, {waits("mail", {}, 99)}}},
       3},
      {"the fewest names",
       {{2, {runs("a", earlier), waits("mail")}},
        {3, {waits("mail")}},
        {4, {runs("b", earlier), waits("mail")}}},
       3},
      {"priority before names",
       {{2, {runs("a", earlier), waits("mail", {}, 2)}}, {3, {waits("mail", {}, 1)}}},
       2},
  };
  for (const Case& it : cases) {
    Goose goose;
    for (const auto& [id, claims] : it.nodes) goose.take(1900ms, node(id), claims);
    goose.effects(1900ms);  // the holders may go on
    goose.effects(2s);
    for (const NameAllocator::View& view : goose.allocator.view(at(2s))) {
      if (view.name != "mail") continue;
      EXPECT_EQ(view.holder, NodeId{it.gets}) << it.what;
    }
  }
}

TEST(NameAllocator, spreads_the_names_of_a_dead_machine_over_the_others) {
  Goose goose;
  const std::vector<Claim> all{waits("a"), waits("b"), waits("c"),
                               waits("d"), waits("e"), waits("f")};
  goose.take(1900ms, node(2), all);
  goose.take(1900ms, node(3), all);
  goose.effects(2s);
  const auto views = goose.allocator.view(at(2s));
  EXPECT_EQ(std::ranges::count(views, NodeId{2}, &NameAllocator::View::holder), 3);
  EXPECT_EQ(std::ranges::count(views, NodeId{3}, &NameAllocator::View::holder), 3);
}

TEST(NameAllocator, gives_a_name_back_to_the_node_that_gave_it_up_only_if_no_other_waits) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail", {}, 200)}), "mail 1011001 late");
  goose.take(3s, node(2), {waits("mail")});
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail", first, 200)}), "");
  EXPECT_EQ(goose.ask(3s, node(2), {waits("mail", second)}), "");
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail", first, 200)}), "mail 1011003");
}

TEST(NameAllocator, gives_nothing_to_a_node_that_has_been_silent) {
  Goose goose;
  goose.take(1s, node(2), {waits("mail")}, Transport::heartbeat);
  goose.take(1s, node(3), {waits("mail")}, Transport::own_frame);  // asks once in a promise
  goose.effects(2s);
  EXPECT_EQ(goose.allocator.view(at(2s)).front().holder, NodeId{3});
}

TEST(NameAllocator, moves_a_name_if_an_operator_wants_it) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  using MoveResult = NameAllocator::MoveResult;
  EXPECT_EQ(goose.allocator.move(at(2s), "web", {}), MoveResult::not_held);
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", {}), MoveResult::none_waiting);
  goose.take(2s, node(2), {waits("mail", {}, 200)});
  goose.take(2s, node(4), {waits("mail")});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{5}), MoveResult::successor_not_waiting);
  EXPECT_FALSE(goose.allocator.view(at(2s)).front().leaves);
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{4}), MoveResult::begun);
  EXPECT_TRUE(goose.allocator.view(at(2s)).front().leaves);
  EXPECT_EQ(Goose::told(node(3), goose.effects(2s)), "mail 1011001 late, end mail");
  goose.take(2100ms, node(3), {waits("mail", first)});
  EXPECT_EQ(Goose::told(node(4), goose.effects(2100ms)), "mail 1011002");
}

TEST(NameAllocator, moves_a_name_that_its_holder_leaves_once_another_node_waits) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(2s, node(3), {leaves("mail", first)}), "mail 1011001 late");
  EXPECT_FALSE(goose.allocator.view(at(2s)).front().leaves);
  goose.take(2s, node(2), {waits("mail")});
  EXPECT_TRUE(goose.allocator.view(at(2s)).front().leaves);
  EXPECT_EQ(goose.ask(2s, node(3), {leaves("mail", first)}), "mail 1011001 late, end mail");
}

// N8
TEST(NameAllocator, makes_grants_shorter_before_the_promise_gets_shorter) {
  Goose goose;
  const auto next = [&goose](Duration now, Duration wanted) {
    return goose.allocator.next_promise(at(now), wanted);
  };
  EXPECT_EQ(goose.ask(0s, node(3), {waits("mail")}), "");
  EXPECT_EQ(next(0s, 1s), 1s) << "the present one";
  EXPECT_EQ(next(0s, 2s), 2s) << "a longer one";
  EXPECT_FALSE(next(0s, 6s)) << "too long for names";
  EXPECT_FALSE(next(1999ms, 400ms)) << "grants of the last goose";
  EXPECT_EQ(next(2s, 400ms), 500ms) << "by half at most";
  EXPECT_EQ(next(2s, 1s), 1s);
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_FALSE(next(2s, 400ms));
  goose.take(2900ms, node(3), {runs("mail", first)});
  EXPECT_EQ(goose.effects(2900ms).responses.front().response.lasts, 1s);
  EXPECT_FALSE(next(2999ms, 400ms));
  EXPECT_EQ(next(3s, 400ms), 500ms);
}

// The command of a name may go on although its node is dead. So a new goose that has heard of no
// names does not know yet that there are none.
TEST(NameAllocator, keeps_the_promise_until_it_knows_that_there_are_no_names) {
  Goose goose;
  for (const Duration wanted : {100ms, 10'000ms}) {
    EXPECT_FALSE(goose.allocator.next_promise(at(1999ms), wanted));
    EXPECT_EQ(goose.allocator.next_promise(at(2s), wanted), wanted);
  }
  NameAllocator first_goose{{.who = node(1), .term = term, .token = Token{1004}},
                            promise,
                            at(0s),
                            {.is_first_goose = true}};
  EXPECT_EQ(first_goose.next_promise(at(0s), 100ms), 100ms);
  NameAllocator without_names{{.who = node(1), .term = term, .token = Token{1004}}, 6s, at(0s)};
  EXPECT_EQ(without_names.next_promise(at(0s), 100ms), 100ms) << "6 s are too long for names";
}

// The runner and its keeper have died, so its node says that the turn is over when its time is.
TEST(NameAllocator, warns_the_next_holder_if_the_last_one_has_run_out_of_time) {
  for (const bool is_quick : {true, false}) {
    Goose goose;
    ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
    ASSERT_EQ(goose.ask(2s, node(3), {runs("mail", first)}), "mail 1011001 late");
    const Duration end = is_quick ? 2900ms : 3950ms;
    goose.take(end, node(2), {waits("mail")});
    goose.take(end, node(3), {over("mail", first)});
    EXPECT_EQ(Goose::told(node(2), goose.effects(end)),
              is_quick ? "mail 1011002" : "mail 1011002 late");
  }
}

TEST(NameAllocator, has_a_limit_of_nodes) {
  Goose goose;
  for (std::uint64_t id = 1; id <= NameAllocator::nodes_max; ++id) goose.take(0s, node(id), {});
  EXPECT_EQ(goose.ask(2s, node(NameAllocator::nodes_max + 1), {waits("mail")}), "-");
  EXPECT_EQ(goose.ask(21s, node(NameAllocator::nodes_max + 1), {waits("mail")}),
            "mail 1011001 late");
}

TEST(NameAllocator, judges_a_grant_by_its_own_length_after_the_promise_was_lowered) {
  Goose goose;
  goose.ask(2s, node(2), {waits("mail")});
  goose.ask(2s, node(2), {runs("mail", first)});
  goose.take(3200ms, node(3), {waits("mail")});
  static_cast<void>(goose.allocator.next_promise(at(3200ms), promise / 2));
  // 0.8 s are left: less than half of this grant, but more than half of a new one.
  goose.take(3200ms, node(2), {over("mail", first)});
  EXPECT_EQ(Goose::told(node(3), goose.effects(3200ms)), "mail 1011002 late");
}

}  // namespace
}  // namespace duckduckgoose::names
