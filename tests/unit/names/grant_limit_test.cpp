#include "names/grant_limit.hpp"

#include <array>

#include "names/grant_history.hpp"
#include "parties.hpp"

/// Rules N14 and N15: how long a new goose waits before it grants names, and how grants are limited
/// so that this wait is sufficient.
namespace duckduckgoose::names {
namespace {

/// A goose whose electors have reported that all earlier grants expire at 1.1 s.
Goose informed_goose() {
  Goose goose;
  goose.allocator = {
      {.who = node(1), .term = term, .token = Token{1004}}, promise, at(0s), {at(1100ms)}};
  return goose;
}

Claim unguarded(Claim claim) {
  claim.keeps_vip = true;
  return claim;
}

TEST(GrantLimit, new_goose_waits_one_to_two_promise_periods_before_granting_a_name) {
  const auto wait = [](std::optional<Duration> end) {
    return earliest_grant_at(at(0s), promise, {end.transform(at)}) - at(0s);
  };
  EXPECT_EQ(wait(1100ms), 1100ms);
  EXPECT_EQ(wait(700ms), 1s)
      << "expected at least one promise period, because machines need time to report blocks";
  EXPECT_EQ(wait(2200ms), 2s) << "expected a cap of two promise periods, the length of a grant";
  EXPECT_EQ(wait(0s), 2s)
      << "expected the full wait, because machines reconnect slowly after a long outage";
  EXPECT_EQ(wait(std::nullopt), 2s);
}

TEST(GrantLimit, new_goose_grants_a_name_early_if_its_electors_report_when_old_grants_expire) {
  Goose goose = informed_goose();
  EXPECT_EQ(goose.ask(1099ms, node(2), {waits("mail")}), "");
  EXPECT_EQ(goose.ask(1100ms, node(2), {waits("mail")}), "mail 1011001");
  EXPECT_FALSE(goose.allocator.is_cautious(at(1100ms)));
}

TEST(GrantLimit, grant_is_shortened_only_when_the_gooses_lease_is_about_to_expire) {
  Goose goose = informed_goose();
  const auto response = [&goose](Duration lease) {
    goose.lease = lease;
    goose.take(0s, node(2), {runs("mail", earlier)});
    return goose.effects(0s).responses.at(0).response;
  };
  EXPECT_EQ(response(800ms).lasts, 2s);
  EXPECT_EQ(response(800ms).promise, 0s);
  EXPECT_EQ(response(300ms).lasts, 1500ms);
  EXPECT_EQ(response(300ms).promise, promise);
}

TEST(GrantLimit, name_with_an_unguarded_vip_is_granted_only_after_a_quorum_has_been_warned) {
  Goose goose = informed_goose();
  EXPECT_EQ(goose.ask(3s, node(2), {unguarded(waits("mail"))}), "");
  EXPECT_TRUE(goose.allocator.is_cautious(at(3s)));
  EXPECT_EQ(Goose::told(node(2), goose.effects(3100ms)), "mail 1011001 late");
  EXPECT_TRUE(goose.allocator.is_cautious(at(3100ms + 2s + vip_linger_max - 1ms)));
  EXPECT_FALSE(goose.allocator.is_cautious(at(3100ms + 2s + vip_linger_max)));
}

TEST(GrantLimit, promise_is_shortened_only_when_all_grants_fit_the_new_limit) {
  Goose goose = informed_goose();
  goose.ask(2s, node(2), {waits("mail")});  // The grant lasts until 4 s.
  EXPECT_FALSE(goose.allocator.next_promise(at(2s), 500ms));
  goose.lease = 100ms;
  goose.effects(3s);
  EXPECT_FALSE(goose.allocator.next_promise(at(3s), 500ms));
  goose.lease = 900ms;
  goose.effects(3s);
  EXPECT_EQ(goose.allocator.next_promise(at(3s), 500ms), 500ms);
}

TEST(GrantLimit, runner_with_an_unguarded_vip_does_not_inherit_a_grant_requested_without_one) {
  Node node;
  node.request_name(0s);
  node.agent.detach(at(1ms), r1);
  ASSERT_TRUE(node.agent.attach(at(1ms), r2, "mail", priority_default, {}, true));
  node.wait(1ms, r2);
  node.read(2ms, {{"mail", first}});
  EXPECT_FALSE(node.wait(2ms, r2).token);
  node.ask(3ms);
  EXPECT_TRUE(node.request->list.at(0).keeps_vip);
  node.read(4ms, {{"mail", first}});
  EXPECT_EQ(node.wait(4ms, r2).token, first);
}

TEST(GrantHistory, derives_grant_expiry_from_its_last_promise_unless_the_goose_was_cautious) {
  GrantHistory witness;
  EXPECT_FALSE(witness.grants_left(at(0s), promise));
  witness.on_heartbeat(term, Round{1}, false, at(1s));
  EXPECT_EQ(witness.grants_left(at(1100ms), promise), 1100ms);
  witness.on_vote(at(2s));
  EXPECT_EQ(witness.grants_left(at(2s), promise), 1200ms);
  witness.on_heartbeat(term, Round{3}, true, at(3s));
  witness.on_heartbeat(term, Round{2}, false, at(3s));
  EXPECT_FALSE(witness.grants_left(at(3s), promise));
}

TEST(GrantHistory, does_not_report_a_grant_expiry_after_acknowledging_an_outdated_heartbeat) {
  GrantHistory witness;
  witness.on_heartbeat(term, Round{2}, false, at(1s));
  witness.on_heartbeat(term, Round{1}, false, at(1s), true);
  EXPECT_FALSE(witness.grants_left(at(1s), promise));
  witness.on_heartbeat(term, Round{3}, false, at(1s), true);
  EXPECT_FALSE(witness.grants_left(at(1s), promise));
  witness.on_heartbeat(term, Round{4}, false, at(1s));
  EXPECT_TRUE(witness.grants_left(at(1s), promise));
}

TEST(GrantHistory, former_goose_accounts_for_a_full_length_grant_made_after_its_last_heartbeat) {
  GrantHistory witness;
  witness.on_leading(at(0s), promise, term, true, at(980ms));  // the goose's last heartbeat
  const Instant grant_end = at(500ms) + grant_length(promise);
  witness.on_leading(at(600ms), promise, term, false, at(980ms));
  EXPECT_GE(witness.grants_left(at(1s), promise), grant_end - at(1s));
}

TEST(GrantHistory, new_goose_needs_a_grant_expiry_from_every_elector_and_uses_the_latest) {
  const std::array electors{NodeId{1}, NodeId{2}};
  GrantHistory witness;
  const auto end = [&](Term in) { return witness.grants_end(at(1s), promise, in, electors, {1}); };
  witness.on_heartbeat(Term{3}, Round{1}, false, at(900ms));
  EXPECT_FALSE(end(term));
  witness.on_elector(at(1s), term, NodeId{2}, std::nullopt);
  EXPECT_FALSE(end(term));
  witness.on_elector(at(1s), Term{5}, NodeId{2}, 1150ms);
  EXPECT_EQ(end(Term{5}), at(2150ms));
  EXPECT_FALSE(end(Term{6})) << "expected no expiry for term 6, because n2's report was for term 5";
  witness.on_elector(at(1s), Term{6}, NodeId{2}, 0ms);
  EXPECT_EQ(end(Term{6}), at(2100ms));
}

TEST(GrantHistory, keeps_the_first_report_of_a_voter_that_repeats_its_vote) {
  const std::array electors{NodeId{1}, NodeId{2}};
  GrantHistory witness;
  witness.on_heartbeat(Term{3}, Round{1}, false, at(900ms));
  witness.on_elector(at(1s), term, NodeId{2}, 1150ms);
  witness.on_elector(at(1050ms), term, NodeId{2}, 2150ms);
  EXPECT_EQ(witness.grants_end(at(1050ms), promise, term, electors, {1}), at(2150ms));
}

}  // namespace
}  // namespace duckduckgoose::names
