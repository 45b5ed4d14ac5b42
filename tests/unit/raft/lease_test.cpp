#include <gtest/gtest.h>

#include "scene.hpp"

/// The leader's lease: thesis 6.4; rule 5.
namespace duckduckgoose::test {
namespace {

Lease lease_with(std::vector<SentRound> rounds) {
  Lease lease;
  for (const SentRound& it : rounds) lease.on_sent(it);
  return lease;
}

TEST(Lease, starts_when_the_round_is_sent_and_allows_for_clock_drift) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}});
  EXPECT_TRUE(lease.on_acknowledged(n2, Round{1}));
  EXPECT_EQ(lease.expires_at(voters(three), n1), at(989ms))
      << "expected the lease to last 1010 ms * 0.99 / 1.01, minus 1 ms";
}

TEST(Lease, lasts_as_long_as_the_promises_of_a_majority) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}, {Round{2}, at(100ms), 1010ms}});
  const Configuration five = voters({n1, n2, n3, n4, n5});
  lease.on_acknowledged(n2, Round{2});
  EXPECT_EQ(lease.expires_at(five, n1), Instant{})
      << "expected no lease, because two of five voters are not a majority";
  lease.on_acknowledged(n3, Round{1});
  EXPECT_EQ(lease.expires_at(five, n1), at(989ms));
  lease.on_acknowledged(n4, Round{2});
  EXPECT_EQ(lease.expires_at(five, n1), at(1089ms));
}

TEST(Lease, needs_both_voters_in_a_two_voter_cluster) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}});
  lease.on_acknowledged(n1, Round{1});
  EXPECT_EQ(lease.expires_at(voters({n1, n2}), n1), Instant{});
}

TEST(Lease, of_a_single_voter_needs_only_its_own_acknowledgement) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}});
  lease.on_acknowledged(n1, Round{1});
  EXPECT_EQ(lease.expires_at(voters({n1}), n1), at(989ms));
}

TEST(Lease, ignores_acknowledgements_from_observers) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}});
  lease.on_acknowledged(n4, Round{1});
  lease.on_acknowledged(n5, Round{1});
  EXPECT_EQ(lease.expires_at(voters(three), n1), Instant{});
}

// Rule 5: an old round counts with the promise that it carried, not with the current one.
TEST(Lease, counts_each_round_with_the_promise_that_it_carried) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}, {Round{2}, at(100ms), 101ms}});
  lease.on_acknowledged(n2, Round{1});
  lease.on_acknowledged(n2, Round{2});
  EXPECT_EQ(lease.expires_at(voters(three), n1), at(989ms));
}

// n2's replies arrive out of order.
TEST(Lease, is_not_shortened_by_a_late_acknowledgement) {
  Lease lease = lease_with({{Round{1}, at(0ms), 1010ms}, {Round{2}, at(100ms), 1010ms}});
  lease.on_acknowledged(n2, Round{2});
  lease.on_acknowledged(n2, Round{1});
  EXPECT_EQ(lease.expires_at(voters(three), n1), at(1089ms));
  EXPECT_EQ(lease.confirmed_at(voters(three), n1), at(100ms));
}

TEST(Lease, ignores_the_acknowledgement_of_an_unknown_round) {
  Lease lease = lease_with({{Round{5}, at(0ms), 1010ms}});
  EXPECT_FALSE(lease.on_acknowledged(n2, Round{4}));
  EXPECT_FALSE(lease.on_acknowledged(n2, Round{6}));
}

TEST(Lease, keeps_a_bounded_number_of_rounds) {
  Lease lease;
  for (std::uint64_t i = 1; i <= Lease::rounds_max + 1; ++i) lease.on_sent({Round{i}, at(0ms), 1s});
  EXPECT_FALSE(lease.on_acknowledged(n2, Round{1}));
  EXPECT_TRUE(lease.on_acknowledged(n2, Round{2}));
}

// Rule 5: votes are the first acknowledgements. The lease is measured from just before the votes
// were requested.
TEST(Leader, gets_its_first_lease_from_the_votes_that_elected_it) {
  auto [raft, now] = leader();
  EXPECT_EQ(raft.lease_end(), now + minus_clock_drift(1s));
}

TEST(Leader, renews_its_lease_from_the_send_time_of_the_acknowledged_round) {
  auto [raft, now] = settled_leader();
  const Instant sent_at = raft.leader()->heartbeat_at;
  const Effects round = raft.step(sent_at, Tick{});
  static_cast<void>(acknowledge(raft, sent_at + 300ms, n3, round_in(round)));
  EXPECT_EQ(raft.lease_end(), sent_at + minus_clock_drift(1s));
}

// A late reply to an old round only proves that the voter was alive when that round was sent.
TEST(Leader, uses_the_send_time_of_the_acknowledged_round_as_a_voters_last_contact) {
  auto [raft, now] = settled_leader();
  const Instant sent_at = raft.leader()->heartbeat_at;
  const Effects round = raft.step(sent_at, Tick{});
  const Effects next = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, sent_at + 300ms, n3, round_in(round)));
  EXPECT_EQ(raft.leader()->find(n3)->heard_at, sent_at);
  static_cast<void>(acknowledge(raft, sent_at + 300ms, n3, round_in(next)));
  static_cast<void>(acknowledge(raft, sent_at + 301ms, n3, round_in(round)));
  EXPECT_EQ(raft.leader()->find(n3)->heard_at, sent_at + 100ms);
}

// Rule 5: a node leads only while its lease is valid. An acknowledgement cannot renew an expired
// lease.
TEST(Leader, steps_down_on_an_expired_lease_before_handling_the_next_event) {
  auto [raft, now] = settled_leader();
  const auto tenure = raft.leadership().own_tenure;
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  const Instant end = raft.lease_end().value();
  const Effects effects = acknowledge(raft, end, n2, round_in(round));
  EXPECT_EQ(effects.withdraw, tenure);
  EXPECT_TRUE(has_trace(effects, TraceKind::lease_expired));
  EXPECT_FALSE(raft.leader());
  EXPECT_EQ(effects.announce.value().cause.code, CauseCode::lost_majority);
  EXPECT_EQ(effects.announce.value().cause.heard, 1U);
}

TEST(Leader, stops_sending_heartbeats_when_its_lease_expires) {
  auto [raft, now] = settled_leader();
  const Effects effects = raft.step(raft.lease_end().value(), Tick{});
  EXPECT_TRUE(sent<Heartbeat>(effects).empty());
  EXPECT_TRUE(sent<Heartbeat>(raft.step(effects.wake_at.value(), Tick{})).empty());
}

TEST(Leader, needs_a_new_term_to_lead_again_after_its_lease_expires) {
  auto [raft, now] = settled_leader();
  const Term term = raft.record().term;
  Instant later = raft.lease_end().value();
  static_cast<void>(raft.step(later, Tick{}));
  later = wait_until_it_asks(raft, later);
  EXPECT_GT(std::get<PreCandidate>(raft.role()).asked, term);
}

// Rule 4: a leader promises itself not to vote for another node until its lease expires. That
// promise still applies after it is deposed.
TEST(Leader, does_not_vote_for_another_node_during_its_lease_even_if_deposed) {
  auto [raft, now] = settled_leader();
  const Instant end = raft.lease_end().value();
  const Effects deposed = raft.step(end - 500ms, term_refusal(raft, n2, Term{9}));
  EXPECT_TRUE(has_trace(deposed, TraceKind::deposed));
  EXPECT_TRUE(deposed.withdraw);
  const Sender candidate{.id = n3, .term = Term{10}, .config = raft.record().config};
  EXPECT_EQ(vote_of(raft, end - 1us, candidate), Ballot::promised_to_another);
  EXPECT_EQ(vote_of(raft, end, candidate), Ballot::granted);
}

TEST(Leader, can_campaign_during_its_old_lease_after_being_deposed) {
  auto [raft, now] = settled_leader();
  const Instant end = raft.lease_end().value();
  static_cast<void>(raft.step(end - 500ms, term_refusal(raft, n2, Term{9})));
  EXPECT_LT(wait_until_it_asks(raft, end - 500ms), end);
}

// A candidate cannot depose a leader with a valid lease, however high its term is.
TEST(Leader, is_not_deposed_by_a_candidate_with_a_higher_term) {
  auto [raft, now] = settled_leader();
  const Sender candidate{.id = n3, .term = Term{50}, .config = raft.record().config};
  EXPECT_EQ(vote_of(raft, now + 1ms, candidate), Ballot::promised_to_another);
  EXPECT_TRUE(raft.leader());
}

// n3 has raised its own term in an election that it lost. As in Raft, the leader must adopt that
// term, or n3 could never follow it.
TEST(Leader, adopts_the_higher_term_of_a_voter_that_refuses_its_heartbeat) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now + 1ms, term_refusal(raft, n3, Term{5})));
  EXPECT_EQ(raft.record().term, Term{5});
}

// n4 sends a newer configuration, but is not a voter in either that one or the leader's.
TEST(Leader, is_not_deposed_by_a_configuration_from_a_non_voter) {
  auto [raft, now] = settled_leader();
  const Sender outsider{.id = n4, .term = Term{3}, .config = voters(three, {Term{3}, 9})};
  const Effects effects =
      raft.step(now + 1ms, Received{message(outsider, Notice{std::nullopt, {}}, true)});
  EXPECT_FALSE(effects.withdraw);
  EXPECT_TRUE(raft.leader());
}

TEST(Leader, is_not_deposed_by_a_removed_node) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now + 1ms, term_refusal(raft, n4, Term{5})));
  EXPECT_TRUE(raft.leader());
  EXPECT_EQ(raft.record().term, Term{2});
}

// Rule 4: promise_max includes the leader's promise to itself, and is saved before the heartbeat is
// sent.
TEST(Leader, saves_a_longer_promise_before_sending_it_in_a_heartbeat) {
  auto [raft, now] = settled_leader();
  const Effects effects =
      raft.step(now + 1ms, ChangeRequest{ChangeSettings{.promise = 5s}, Ticket{1}});
  EXPECT_EQ(sent<Heartbeat>(effects).front().promise, 5s);
  EXPECT_EQ(effects.persist.value().promise_max, 5s);
}

// Rule 4: round ids are never reused.
TEST(Leader, does_not_reuse_round_ids_after_a_restart) {
  auto [first, now] = leader();
  Record record = first.record();
  const Round last = round_in(first.step(first.leader()->heartbeat_at, Tick{}));
  Raft second{count_start(record), {.nonce = {5}, .seed = 5}, now};
  static_cast<void>(wait_until_it_asks(second, now));
  EXPECT_GT(std::get<PreCandidate>(second.role()).round, last);
}

// Until the longer promise takes effect, the lease still depends on heartbeats that carried the
// shorter promise.
TEST(Leader, keeps_its_heartbeat_interval_until_a_longer_promise_takes_effect) {
  auto [raft, now] = settled_leader();
  Effects effects = raft.step(now + 1ms, ChangeRequest{ChangeSettings{.promise = 60s}, Ticket{1}});
  EXPECT_EQ(raft.leader()->heartbeat_at, now + 101ms);
  effects = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, now + 102ms, n2, round_in(effects)));
  effects = raft.step(raft.leader()->heartbeat_at, Tick{});
  EXPECT_EQ(raft.leader()->heartbeat_at, now + 201ms + 6s);
}

// Thesis 6.4: an earlier round does not prove that the node was still the leader at the time of the
// request.
TEST(Leader, confirms_a_read_only_with_a_round_sent_after_the_request) {
  auto [raft, now] = settled_leader();
  const Effects before = raft.step(raft.leader()->heartbeat_at, Tick{});
  const Instant asked = now + 150ms;
  const Effects effects = raft.step(asked, ConfirmRequest{Ticket{7}});
  EXPECT_TRUE(effects.answers.empty());
  const Effects old_round = acknowledge(raft, asked, n2, round_in(before));
  EXPECT_TRUE(old_round.answers.empty());
  const Effects answered = acknowledge(raft, asked, n2, round_in(effects));
  EXPECT_EQ(answered.answers, (std::vector{Answer{Ticket{7}, Outcome::in_force, {}}}));
}

// The lease remembers a limited number of rounds. With too many rounds, a distant voter's reply
// would arrive too late and the voter would appear unresponsive.
TEST(Leader, batches_read_confirmations_into_few_rounds) {
  auto [raft, now] = settled_leader();
  const Effects first = raft.step(now + 20ms, ConfirmRequest{Ticket{1}});
  EXPECT_EQ(sent<Heartbeat>(first).size(), 2U);
  EXPECT_TRUE(raft.step(now + 21ms, ConfirmRequest{Ticket{2}}).send.empty());
  const Effects soon = raft.step(now + 22ms, ConfirmRequest{Ticket{3}});
  EXPECT_TRUE(soon.send.empty());
  EXPECT_EQ(soon.wake_at, now + 20ms + Duration{1s} / Lease::rounds_max);
  EXPECT_EQ(acknowledge(raft, now + 23ms, n2, round_in(first)).answers.size(), 1U);
  const Effects second = raft.step(soon.wake_at.value(), Tick{});
  EXPECT_EQ(acknowledge(raft, now + 40ms, n2, round_in(second)).answers.size(), 2U);
}

TEST(Leader, fails_pending_read_confirmations_when_its_lease_expires) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now + 1ms, ConfirmRequest{Ticket{1}}));
  const Effects lapsed = raft.step(raft.lease_end().value(), Tick{});
  EXPECT_EQ(lapsed.answers, (std::vector{Answer{Ticket{1}, Outcome::leadership_lost, {}}}));
}

TEST(Leader, limits_the_number_of_pending_read_confirmations) {
  auto [raft, now] = settled_leader();
  for (std::uint64_t i = 0; i < Raft::confirms_max; ++i) {
    EXPECT_TRUE(raft.step(now + 1ms, ConfirmRequest{Ticket{i}}).answers.empty());
  }
  EXPECT_EQ(outcome_in(raft.step(now + 1ms, ConfirmRequest{Ticket{999}})), Outcome::too_many);
}

TEST(Follower, refuses_to_confirm_a_read) {
  Raft follower = node();
  EXPECT_EQ(outcome_in(follower.step(at(1ms), ConfirmRequest{Ticket{1}})), Outcome::not_leader);
}

}  // namespace
}  // namespace duckduckgoose::test
