#include <algorithm>

#include "parties.hpp"

namespace duckduckgoose::names {
namespace {

// Rule N3: a new goose does not know what its predecessors granted.
TEST(NameAllocator, does_not_grant_a_free_name_for_two_promise_periods_after_its_election) {
  Goose goose;
  EXPECT_EQ(goose.ask(0s, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(1999ms, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "mail 1011001 late");
}

TEST(NameAllocator, wakes_up_and_grants_names_when_its_initial_wait_ends) {
  Goose goose;
  goose.take(1500ms, node(2), {waits("mail")});
  EXPECT_EQ(goose.effects(1500ms).wake_at, at(2s));
  EXPECT_EQ(Goose::told(node(2), goose.effects(2s)), "mail 1011001 late");
}

// Rule N4: services keep running when the goose changes.
TEST(NameAllocator, renews_a_grant_from_an_earlier_tenure) {
  Goose goose;
  EXPECT_EQ(goose.ask(10ms, node(3), {runs("mail", earlier)}), "mail 1009003");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(2s, node(3), {runs("mail", earlier)}), "mail 1009003");
}

TEST(NameAllocator, ignores_a_claim_from_an_earlier_tenure_after_its_initial_wait) {
  Goose goose;
  EXPECT_EQ(goose.ask(2s, node(3), {runs("mail", earlier)}), "");
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail")}), "mail 1011001 late");
}

// Rule N1.
TEST(NameAllocator, responds_only_with_a_valid_lease_and_an_acknowledged_configuration) {
  struct Case {
    const char* what;
    bool may_answer;
    Duration lease;
    Duration its_promise;
    bool answers;
  };
  for (const Case& it :
       {Case{"a valid lease", true, 1ms, 1s, true}, Case{"an expired lease", true, 0ms, 1s, false},
        Case{"an unacknowledged configuration", false, 1s, 1s, false},
        Case{"the longest promise that names allow", true, 1s, 5s, true},
        Case{"a promise that is too long for names", true, 1s, 5001ms, false}}) {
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

TEST(NameAllocator, answers_a_holder_immediately_and_a_spare_with_the_next_heartbeat) {
  Goose goose;
  for (const Duration now : {0ms, 50ms}) {
    goose.take(now, node(2), {runs("mail", earlier)}, Transport::heartbeat);
    EXPECT_EQ(Goose::told(node(2), goose.effects(now)), "mail 1009003");
  }
  goose.take(50ms, node(3), {waits("mail")}, Transport::heartbeat);
  EXPECT_TRUE(goose.effects(50ms).responses.empty());

  const auto response = goose.allocator.response(at(100ms), goose.authority(100ms), node(3));
  ASSERT_TRUE(response);
  EXPECT_EQ(words(*response), "");
  EXPECT_EQ(response->lasts, 2s);
  EXPECT_FALSE(goose.allocator.response(at(200ms), goose.authority(200ms), node(3)))
      << "expected no second response, because n3 has not sent a new request";
  EXPECT_FALSE(goose.allocator.response(at(200ms), goose.authority(200ms), node(3, 2)))
      << "expected no response for a restarted n3, because it has not sent a request";
}

// Rule N5. n3 holds the token `first`. Each case gives the request that arrives at 3 s, and whether
// n2 then gets the name immediately.
TEST(NameAllocator, frees_a_name_early_only_if_its_holder_reports_the_end_of_that_turn) {
  struct Case {
    const char* what;
    std::uint64_t from;
    std::uint64_t starts;
    std::vector<Claim> says;
    bool frees;
  };
  const std::vector<Case> cases{
      {"the holder is waiting again", 3, 1, {waits("mail", first)}, true},
      {"the holder no longer wants the name", 3, 1, {over("mail", first)}, true},
      {"the holder's command is still running", 3, 1, {runs("mail", first)}, false},
      {"the holder sends no claim", 3, 1, {}, false},
      {"the holder reports no turn", 3, 1, {waits("mail")}, false},
      {"the holder reports an earlier turn", 3, 1, {waits("mail", earlier)}, false},
      {"the holder has restarted", 3, 2, {waits("mail")}, false},
      {"another node reports the end of the turn", 4, 1, {over("mail", first)}, false},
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

TEST(NameAllocator, reassigns_a_name_when_the_grant_of_an_unresponsive_holder_expires) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  ASSERT_EQ(goose.ask(3s, node(3), {runs("mail", first)}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(4999ms, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(5s, node(2), {waits("mail")}), "mail 1011002 late");
}

// If an unresponsive holder is known to free its virtual IP in time, the next holder does not have
// to wait before adding the address.
TEST(NameAllocator, does_not_delay_the_next_holders_vip_if_the_last_holder_frees_it_in_time) {
  for (const bool is_over : {false, true}) {
    Goose goose;
    ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
    Claim claim = runs("mail", first);
    claim.frees_vip = true;
    ASSERT_EQ(goose.ask(3s, node(3), {claim}), "mail 1011001 late");
    // The node might be alive, and report the end of the turn when its dead runner's lease expires.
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

// Rule N9.
TEST(NameAllocator, moves_a_failing_service_only_to_a_machine_where_it_has_not_failed) {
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

TEST(NameAllocator, repeats_a_lost_response_with_the_same_token) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(4s, node(2), {waits("mail")}), "");
}

// Rule N7: the earlier incarnation might have used the token.
TEST(NameAllocator, does_not_reuse_a_token_for_a_restarted_node) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(2100ms, node(3, 2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(4s, node(3, 2), {waits("mail")}), "mail 1011002 late");
}

TEST(NameAllocator, renews_the_grant_of_a_running_command_after_its_node_restarts) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3, 2), {runs("mail", first)}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(3s, node(3, 1), {waits("mail", first)}), "-")
      << "expected no response to a request from before n3 restarted";
  EXPECT_EQ(goose.ask(3s, node(3, 2), {runs("mail", first)}), "mail 1011001 late");
}

// Rule N6.
TEST(NameAllocator, ignores_a_request_for_another_term) {
  Goose goose;
  goose.allocator.on_request(at(2s), node(3),
                             {.number = 1, .term = Term{3}, .list = {waits("mail")}},
                             Transport::own_frame);
  EXPECT_TRUE(goose.effects(2s).responses.empty());
  EXPECT_FALSE(goose.allocator.has_names());
}

TEST(NameAllocator, accepts_a_request_that_refers_to_the_claims_of_an_earlier_request) {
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
  EXPECT_EQ(ask_as(had_list + 1), "-")
      << "expected no response, because the request refers to one that carried no list of claims";
}

// Rule N7.
TEST(NameAllocator, requests_a_new_configuration_version_when_it_runs_out_of_tokens) {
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

// Rule N9. Each case gives the node that gets the free name `mail`.
TEST(NameAllocator, chooses_a_holder_by_priority_and_then_by_fewest_names_held) {
  struct Case {
    const char* what;
    std::vector<std::pair<std::uint64_t, std::vector<Claim>>> nodes;
    std::uint64_t gets;
  };
  const std::vector<Case> cases{
      {"only one node is waiting", {{2, {waits("mail")}}}, 2},
      {"the priorities differ",
       {{2, {waits("mail", {}, 100)}}, {3, {waits("mail", {}, 101)}}, {4, {waits("mail", {}, 99)}}},
       3},
      {"the numbers of names held differ",
       {{2, {runs("a", earlier), waits("mail")}},
        {3, {waits("mail")}},
        {4, {runs("b", earlier), waits("mail")}}},
       3},
      {"the node with the higher priority holds more names",
       {{2, {runs("a", earlier), waits("mail", {}, 2)}}, {3, {waits("mail", {}, 1)}}},
       2},
  };
  for (const Case& it : cases) {
    Goose goose;
    for (const auto& [id, claims] : it.nodes) goose.take(1900ms, node(id), claims);
    goose.effects(1900ms);  // renews the existing grants
    goose.effects(2s);
    const auto views = goose.allocator.view(at(2s));
    const auto mail = std::ranges::find(views, std::string{"mail"}, &NameAllocator::View::name);
    ASSERT_NE(mail, views.end()) << "expected the allocator to list mail if " << it.what;
    EXPECT_EQ(mail->holder, NodeId{it.gets}) << it.what;
  }
}

TEST(NameAllocator, spreads_free_names_evenly_across_the_waiting_nodes) {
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

TEST(NameAllocator, prefers_another_node_to_the_one_that_just_gave_the_name_up) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail", {}, 200)}), "mail 1011001 late");
  goose.take(3s, node(2), {waits("mail")});
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail", first, 200)}), "");
  EXPECT_EQ(goose.ask(3s, node(2), {waits("mail", second)}), "");
  EXPECT_EQ(goose.ask(3s, node(3), {waits("mail", first, 200)}), "mail 1011003");
}

TEST(NameAllocator, does_not_grant_a_name_to_a_node_that_has_stopped_sending_requests) {
  Goose goose;
  goose.take(1s, node(2), {waits("mail")}, Transport::heartbeat);
  goose.take(1s, node(3), {waits("mail")}, Transport::own_frame);  // sends one request per promise
  goose.effects(2s);
  EXPECT_EQ(goose.allocator.view(at(2s)).front().holder, NodeId{3});
}

TEST(NameAllocator, moves_a_name_at_an_operators_request) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  using MoveResult = NameAllocator::MoveResult;
  EXPECT_EQ(goose.allocator.move(at(2s), "web", {}), MoveResult::not_held);
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", {}), MoveResult::none_waiting);
  goose.take(2s, node(2), {waits("mail", {}, 200)});
  goose.take(2s, node(4), {waits("mail")});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{5}), MoveResult::successor_not_waiting);
  EXPECT_FALSE(goose.allocator.view(at(2s)).front().is_moving);
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{4}), MoveResult::started);
  EXPECT_TRUE(goose.allocator.view(at(2s)).front().is_moving);
  EXPECT_EQ(Goose::told(node(3), goose.effects(2s)), "mail 1011001 late, end mail");
  goose.take(2100ms, node(3), {waits("mail", first)});
  EXPECT_EQ(Goose::told(node(4), goose.effects(2100ms)), "mail 1011002");
}

TEST(NameAllocator, moves_a_name_that_its_holder_offers_once_another_node_is_waiting) {
  Goose goose;
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_EQ(goose.ask(2s, node(3), {leaves("mail", first)}), "mail 1011001 late");
  EXPECT_FALSE(goose.allocator.view(at(2s)).front().is_moving);
  goose.take(2s, node(2), {waits("mail")});
  EXPECT_TRUE(goose.allocator.view(at(2s)).front().is_moving);
  EXPECT_EQ(goose.ask(2s, node(3), {leaves("mail", first)}), "mail 1011001 late, end mail");
}

// Rule N8.
TEST(NameAllocator, shortens_grants_before_the_promise_is_shortened) {
  Goose goose;
  const auto next = [&goose](Duration now, Duration wanted) {
    return goose.allocator.next_promise(at(now), wanted);
  };
  EXPECT_EQ(goose.ask(0s, node(3), {waits("mail")}), "");
  EXPECT_EQ(next(0s, 1s), 1s) << "expected the current promise to be accepted";
  EXPECT_EQ(next(0s, 2s), 2s) << "expected a longer promise to be accepted immediately";
  EXPECT_FALSE(next(0s, 6s))
      << "expected a 6 s promise to be refused, because names allow at most 5 s";
  EXPECT_FALSE(next(1999ms, 400ms))
      << "expected no shorter promise yet, because the last goose's grants might still be valid";
  EXPECT_EQ(next(2s, 400ms), 500ms) << "expected the promise to be at most halved in one step";
  EXPECT_EQ(next(2s, 1s), 1s);
  ASSERT_EQ(goose.ask(2s, node(3), {waits("mail")}), "mail 1011001 late");
  EXPECT_FALSE(next(2s, 400ms));
  goose.take(2900ms, node(3), {runs("mail", first)});
  EXPECT_EQ(goose.effects(2900ms).responses.front().response.lasts, 1s);
  EXPECT_FALSE(next(2999ms, 400ms));
  EXPECT_EQ(next(3s, 400ms), 500ms);
}

// A service's command can keep running after its node has died, so a new goose that has received no
// claims cannot yet be sure that there are no names.
TEST(NameAllocator, does_not_change_the_promise_until_it_knows_that_no_names_are_in_use) {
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
  EXPECT_EQ(without_names.next_promise(at(0s), 100ms), 100ms)
      << "expected an immediate change, because no names can be in use with a 6 s promise";
}

// The runner and its keeper have died, so their node reports the end of the turn only when the
// lease expires.
TEST(NameAllocator, delays_the_next_holders_vip_if_the_last_holder_timed_out) {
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

TEST(NameAllocator, limits_the_number_of_nodes_that_it_tracks) {
  Goose goose;
  for (std::uint64_t id = 1; id <= NameAllocator::nodes_max; ++id) goose.take(0s, node(id), {});
  EXPECT_EQ(goose.ask(2s, node(NameAllocator::nodes_max + 1), {waits("mail")}), "-");
  EXPECT_EQ(goose.ask(21s, node(NameAllocator::nodes_max + 1), {waits("mail")}),
            "mail 1011001 late");
}

TEST(NameAllocator, detects_a_holder_timeout_by_the_original_grant_length_if_the_promise_drops) {
  Goose goose;
  goose.ask(2s, node(2), {waits("mail")});
  goose.ask(2s, node(2), {runs("mail", first)});
  goose.take(3200ms, node(3), {waits("mail")});
  static_cast<void>(goose.allocator.next_promise(at(3200ms), promise / 2));
  // 0.8 s remain: less than half of this grant, but more than half of a new one.
  goose.take(3200ms, node(2), {over("mail", first)});
  EXPECT_EQ(Goose::told(node(3), goose.effects(3200ms)), "mail 1011002 late");
}

}  // namespace
}  // namespace duckduckgoose::names
