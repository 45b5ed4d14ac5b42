#include "parties.hpp"

/// Rules N9 and N17: a name returns to the node on which it lapsed.
namespace duckduckgoose::names {
namespace {

Claim lapsed_claim(Token token = earlier) {
  Claim claim = waits("mail", token, 1);
  claim.lapsed = token;
  return claim;
}

/// A goose whose electors report that the last grant expires at 200 ms.
Goose after_outage(const EarlierGrants& grants = {.end = at(200ms), .has_all_turns = true}) {
  Goose goose;
  goose.allocator = {{.who = node(1), .term = term, .token = Token{1004}}, promise, at(0s), grants};
  return goose;
}

/// Claims that report a lapse, but that lose to any spare.
std::vector<Claim> outranked_lapses(Token token) {
  std::vector<Claim> claims(4, lapsed_claim(token));
  claims[0].flaky = true;
  claims[1].failed = true;
  claims[2].last_resort = true;
  claims[3].link = CarrierState::just_down;
  return claims;
}

TEST(EarlyReturn, happens_exactly_when_the_earlier_grants_expire) {
  Goose goose = after_outage();
  EXPECT_EQ(goose.ask(199ms, node(2), {lapsed_claim(), waits("web")}), "");
  EXPECT_EQ(goose.effects(199ms).wake_at, at(200ms));
  EXPECT_EQ(Goose::told(node(2), goose.effects(200ms)), "mail 1011001");
  EXPECT_FALSE(goose.allocator.view(at(200ms)).front().is_inherited);
}

TEST(UncheckedMachine, gets_the_name_back_only_if_it_was_the_last_to_have_it) {
  Claim claim = lapsed_claim();
  claim.unchecked = true;
  EXPECT_EQ(after_outage().ask(200ms, node(2), {claim}), "mail 1011001");
  Goose goose = after_outage({.end = at(200ms), .turns = {{"mail", Token{earlier.value + 1}}}});
  EXPECT_EQ(goose.ask(3s, node(2), {claim}), "");
  EXPECT_EQ(goose.ask(3100ms, node(2), {lapsed_claim()}), "mail 1011001 late");
}

TEST(EarlyReturn, needs_a_complete_report_from_the_electors_without_a_later_turn) {
  for (const EarlierGrants& grants : std::vector<EarlierGrants>{
           {.has_all_turns = true},
           {.end = at(0s)},
           {.end = at(0s), .is_first_goose = true, .has_all_turns = true},
           {.end = at(0s), .turns = {{"mail", Token{earlier.value + 1}}}, .has_all_turns = true}}) {
    EXPECT_EQ(after_outage(grants).ask(1s, node(2), {lapsed_claim()}), "");
  }
}

TEST(EarlyReturn, is_prevented_by_another_nodes_delay_block_or_later_turn) {
  for (const Claim& other :
       {Claim{.name = "mail", .delay = 1ms},
        Claim{.name = "mail", .is = ClaimState::over, .token = Token{0}, .blocks = true},
        over("mail", Token{earlier.value + 1})}) {
    Goose goose = after_outage();
    goose.take(0s, node(3), {other}, Transport::heartbeat);
    EXPECT_EQ(goose.ask(1s, node(2), {lapsed_claim()}), "");
  }
}

TEST(EarlyReturn, is_denied_to_a_node_that_a_spare_would_outrank) {
  for (const Claim& claim : outranked_lapses(earlier))
    EXPECT_EQ(after_outage().ask(1s, node(2), {claim}), "");
}

/// True if n3 gets `mail` back with this claim, although n2 is waiting with a higher priority.
bool gets_name_back(const Claim& claim, bool was_moved = false) {
  Goose goose;
  goose.ask(2s, node(3), {waits("mail")});
  goose.ask(2s, node(2), {waits("mail")});
  if (was_moved) {
    EXPECT_EQ(goose.allocator.move(at(2s), "mail", {}), NameAllocator::MoveResult::started);
  }
  return goose.ask(2s, node(3), {claim}) == "mail 1011002";
}

TEST(LapsedName, stays_on_its_node_unless_there_is_another_reason_to_move) {
  EXPECT_TRUE(gets_name_back(lapsed_claim(first)));
  EXPECT_FALSE(gets_name_back(lapsed_claim(first), true));
  for (const Claim& claim : outranked_lapses(first)) EXPECT_FALSE(gets_name_back(claim));
}

TEST(Renewal, wakes_the_runner_unless_it_has_yet_to_react_to_the_last_one) {
  Node it;
  it.hold(0s);
  const auto wakeups_after_renewal = [&it](Duration now) {
    it.ask(now);
    it.read(now, {{"mail", first}});
    return it.agent.effects(at(now), term).wakeups.size();
  };
  EXPECT_EQ(wakeups_after_renewal(100ms), 1U);
  EXPECT_EQ(wakeups_after_renewal(200ms), 0U);
  it.run(250ms, r1, first);
  EXPECT_EQ(wakeups_after_renewal(300ms), 1U);
}

/// A node whose runner has asked for repeated answers at 50 ms, with request number 77.
struct RepeatingNode : Node {
  explicit RepeatingNode(ClaimState is = ClaimState::runs) {
    hold(0s);
    static_cast<void>(agent.on_request(
        at(50ms), r1,
        {.number = 77, .is = is, .token = first, .cluster_id = cluster, .repeat = true}));
  }
  NameAgent::Effects renew(Duration now, std::vector<std::string> end = {}) {
    ask(now);
    read(now, {{"mail", first}}, std::move(end));
    return agent.effects(at(now), term);
  }
};

TEST(Renewal, repeats_the_last_answer_measured_from_when_the_request_was_read) {
  RepeatingNode it;
  const NameAgent::Effects effects = it.renew(100ms);
  EXPECT_TRUE(effects.wakeups.empty());
  ASSERT_EQ(effects.repeats.size(), 1U);
  const auto& [runner, response] = effects.repeats.front();
  EXPECT_EQ(runner, r1);
  EXPECT_EQ(response.number, 77U);
  EXPECT_EQ(response.token, first);
  EXPECT_EQ(at(50ms) + response.lasts, it.agent.entries().at("mail").until);
}

TEST(Renewal, wakes_the_runner_once_it_has_had_four_repeats) {
  RepeatingNode it;
  std::string events;
  for (Duration now = 100ms; now <= 700ms; now += 100ms) {
    const NameAgent::Effects effects = it.renew(now);
    events += !effects.repeats.empty() ? 'r' : !effects.wakeups.empty() ? 'w' : '-';
  }
  EXPECT_EQ(events, "rrrrw--");
}

TEST(Renewal, is_not_repeated_if_the_name_is_moving) {
  RepeatingNode it;
  const NameAgent::Effects effects = it.renew(100ms, {"mail"});
  EXPECT_TRUE(effects.repeats.empty());
  EXPECT_EQ(effects.wakeups, std::vector{r1});
  EXPECT_TRUE(RepeatingNode{ClaimState::leaves}.renew(100ms).repeats.empty());
}

// A runner that ignores the request number would measure the lease from a later request.
TEST(Renewal, is_repeated_only_if_the_last_request_allows_it) {
  RepeatingNode it;
  it.run(60ms, r1, first);
  EXPECT_TRUE(it.renew(100ms).repeats.empty());
}

}  // namespace
}  // namespace duckduckgoose::names
