#include <gtest/gtest.h>

#include "scene.hpp"

/// How a leader hands over, and what delays its Release: rule 8.
namespace duckduckgoose::test {
namespace {

// The tenure is withdrawn in the same step that sends the Release, so perform() withdraws it first.
TEST(Handover, withdraws_the_tenure_and_releases_the_voters_in_one_step) {
  auto [raft, now] = settled_leader();
  const auto tenure = raft.leadership().own_tenure;
  const Effects effects = raft.step(now + 1ms, DrainRequest{.successor = n3, .ticket = Ticket{4}});
  EXPECT_EQ(effects.withdraw, tenure);
  ASSERT_EQ(sent<Release>(effects).size(), 2U);
  EXPECT_EQ(sent<Release>(effects).front(),
            (Release{raft.self(), Term{2}, ReleaseReason::handover, n3}));
  EXPECT_EQ(outcome_in(effects), Outcome::in_force);
  EXPECT_FALSE(raft.leader());
}

TEST(Handover, chooses_the_voter_that_responded_most_recently_as_successor) {
  auto [raft, now] = settled_leader();
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, now + 101ms, n3, round_in(round)));
  const Effects effects = raft.step(now + 102ms, DrainRequest{});
  EXPECT_EQ(sent<Release>(effects).front().successor, n3);
}

TEST(Handover, frees_the_old_leader_to_vote_for_another_node) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now + 1ms, DrainRequest{}));
  const Sender next{.id = n2, .term = Term{3}, .config = raft.record().config};
  EXPECT_EQ(vote_of(raft, now + 2ms, next), Ballot::granted);
}

// A leader that has handed over never leads again in that term.
TEST(Handover, makes_the_old_leader_wait_a_promise_period_before_campaigning_again) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now + 1ms, DrainRequest{}));
  const Instant asks = wait_until_it_asks(raft, now + 1ms);
  EXPECT_GE(asks, now + 1001ms);
  EXPECT_EQ(std::get<PreCandidate>(raft.role()).asked, Term{3});
}

// A handover has two phases. In the first, the command is stopping and the lease is still being
// renewed.
TEST(Handover, waits_for_the_workload_to_stop) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  const Effects drains = raft.step(now + 1ms, DrainRequest{.ticket = Ticket{4}});
  EXPECT_TRUE(drains.answers.empty());
  EXPECT_TRUE(sent<Release>(drains).empty());
  EXPECT_TRUE(raft.leader());
  EXPECT_EQ(raft.step(now + 2ms, Hold{1s}).held_until, now + 2ms)
      << "expected the leader to grant no new hold during a handover";
  EXPECT_FALSE(sent<Heartbeat>(raft.step(raft.leader()->heartbeat_at, Tick{})).empty());
  const Effects ended = raft.step(raft.leader()->heartbeat_at, WorkEnded{});
  EXPECT_EQ(outcome_in(ended), Outcome::in_force);
  EXPECT_EQ(sent<Release>(ended).size(), 2U);
}

// n2 has just failed to run the leader's workload. If n1 handed over to n2, there would be no
// leader until n3 noticed.
TEST(Handover, does_not_choose_a_successor_that_stands_aside) {
  auto [raft, now] = settled_leader();
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  const Instant then = now + 150ms;
  static_cast<void>(acknowledge(raft, then, n3, round_in(round)));
  static_cast<void>(acknowledge(raft, then, n2, round_in(round), 1s));
  const Effects refused = raft.step(then, DrainRequest{.successor = n2});
  ASSERT_EQ(refused.answers.size(), 1U);
  EXPECT_EQ(refused.answers.front().outcome, Outcome::voters_silent);
  const auto releases = sent<Release>(raft.step(then, DrainRequest{}));
  ASSERT_FALSE(releases.empty());
  EXPECT_EQ(releases.front().successor, n3);
}

TEST(Handover, is_refused_if_all_other_voters_stand_aside) {
  auto [raft, now] = settled_leader();
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  const Instant then = now + 150ms;
  for (const NodeId it : {n2, n3}) {
    static_cast<void>(acknowledge(raft, then, it, round_in(round), 100ms));
  }
  const Effects refused = raft.step(then, DrainRequest{});
  ASSERT_EQ(refused.answers.size(), 1U);
  EXPECT_EQ(refused.answers.front().outcome, Outcome::no_successor);
  EXPECT_NE(raft.leader(), nullptr);
  EXPECT_FALSE(sent<Release>(raft.step(then + 100ms, DrainRequest{})).empty())
      << "expected the handover to succeed once the voters no longer stand aside";
}

// If the on-duck hook fails, the Release is delayed until the lease, as it stood at the time of the
// failure, has expired.
TEST(Handover, waits_for_the_lease_to_expire_if_the_workload_failed_to_stop) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  static_cast<void>(raft.step(now + 1ms, DrainRequest{}));
  const Instant lease_end = raft.lease_end().value();
  ASSERT_TRUE(sent<Release>(raft.step(now + 2ms, WorkEnded{.ok = false})).empty());
  EXPECT_EQ(raft.held_until(), lease_end);
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, now + 150ms, n2, round_in(round)));
  EXPECT_TRUE(sent<Release>(raft.step(lease_end - 1us, Tick{})).empty());
  EXPECT_EQ(sent<Release>(raft.step(lease_end, Tick{})).size(), 2U);
}

TEST(Handover, waits_for_a_hold_to_expire) {
  auto [raft, now] = settled_leader();
  const Instant held = raft.step(now, Hold{300ms}).held_until.value();
  EXPECT_EQ(held, now + 300ms);
  ASSERT_TRUE(raft.step(now + 1ms, DrainRequest{}).answers.empty());
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, now + 150ms, n2, round_in(round)));
  const Effects inside = raft.step(held - 1us, Tick{});
  EXPECT_TRUE(sent<Release>(inside).empty());
  EXPECT_EQ(inside.wake_at, held);
  EXPECT_EQ(sent<Release>(raft.step(held, Tick{})).size(), 2U);
}

TEST(Handover, waits_for_the_longest_hold_to_expire) {
  auto [raft, now] = settled_leader();
  const Instant held = raft.step(now, Hold{300ms}).held_until.value();
  static_cast<void>(raft.step(now + 1ms, Hold{10ms}));
  static_cast<void>(raft.step(now + 2ms, DrainRequest{}));
  EXPECT_TRUE(sent<Release>(raft.step(held - 1us, LinkDown{n5})).empty());
  EXPECT_EQ(sent<Release>(raft.step(held, Tick{})).size(), 2U);
}

TEST(Hold, ends_no_later_than_the_lease) {
  auto [raft, now] = settled_leader();
  EXPECT_EQ(raft.step(now, Hold{1h}).held_until, raft.lease_end());
}

TEST(Hold, is_not_granted_by_a_follower) {
  Raft follower = node();
  EXPECT_EQ(follower.step(at(1ms), Hold{1s}).held_until, at(1ms));
}

// A leader is deposed during its own hold, campaigns and loses. It must not send a losing
// candidate's Release yet, because that would also end the promises that back the hold.
TEST(Hold, from_an_earlier_tenure_delays_the_release_after_a_lost_election) {
  auto [raft, now] = settled_leader();
  const Instant held = raft.step(now, Hold{800ms}).held_until.value();
  static_cast<void>(raft.step(now + 1ms, term_refusal(raft, n3, Term{5})));
  const Instant asks = wait_until_it_asks(raft, now + 1ms);
  static_cast<void>(answer_vote(raft, asks, n2));
  const Effects lost = answer_vote(raft, asks, n2, Ballot::vote_is_given);
  EXPECT_TRUE(has_trace(lost, TraceKind::lost_election));
  EXPECT_TRUE(sent<Release>(lost).empty());
  EXPECT_TRUE(sent<Release>(raft.step(held - 1us, LinkDown{n5})).empty());
  EXPECT_FALSE(sent<Release>(raft.step(held, LinkDown{n5})).empty());
}

TEST(Handover, is_refused_without_a_possible_successor) {
  auto [raft, now] = settled_leader();
  EXPECT_EQ(outcome_in(raft.step(now, DrainRequest{.successor = n4})), Outcome::unknown_node);
  auto [alone, then] = leader({.config = voters({n1})});
  for (const auto reason :
       {ReleaseReason::handover, ReleaseReason::stopped, ReleaseReason::removed}) {
    EXPECT_EQ(outcome_in(alone.step(then, DrainRequest{.reason = reason})), Outcome::no_successor);
  }
  EXPECT_TRUE(alone.leader());
  static_cast<void>(alone.step(then, StandAside{then + 1s}));
  EXPECT_EQ(outcome_in(alone.step(then, DrainRequest{})), Outcome::in_force);
  EXPECT_FALSE(alone.leader());
}

TEST(Handover, to_an_unresponsive_voter_is_refused) {
  auto [raft, now] = leader();
  EXPECT_EQ(outcome_in(raft.step(now, DrainRequest{.successor = n3})), Outcome::voters_silent);
}

// n3 has the newest configuration, but has not responded for a whole promise period, so it might be
// dead.
TEST(Handover, to_a_voter_that_has_not_responded_for_a_promise_period_is_refused) {
  auto [raft, now] = settled_leader();
  const Instant heard_at = raft.leader()->find(n3)->heard_at;
  while (raft.leader()->heartbeat_at < heard_at + 1s) {
    now = run_round(raft, {n2});
  }
  ASSERT_EQ(raft.leader()->find(n3)->acked_stamp, raft.record().config.stamp);
  EXPECT_EQ(outcome_in(raft.step(heard_at + 1s, DrainRequest{.successor = n3})),
            Outcome::voters_silent);
  EXPECT_TRUE(raft.leader());
}

// n2 has the configuration under which the leader was elected, but not the later change. Voters
// that have the change would refuse to vote for n2.
TEST(Handover, to_a_voter_with_an_outdated_configuration_is_refused) {
  auto [raft, now] = campaigning_node();
  const Effects first = answer_vote(raft, now, n2);
  static_cast<void>(acknowledge(raft, now, n2, round_in(first)));
  now = run_round(raft, {n3});
  const Effects changed = raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{1}});
  static_cast<void>(acknowledge(raft, now, n3, round_in(changed)));
  EXPECT_EQ(outcome_in(raft.step(now, DrainRequest{.successor = n2})), Outcome::voters_silent);
}

TEST(Handover, is_refused_while_another_handover_is_in_progress) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  static_cast<void>(raft.step(now, DrainRequest{}));
  EXPECT_EQ(outcome_in(raft.step(now, DrainRequest{})), Outcome::draining);
}

TEST(Handover, is_refused_by_a_follower) {
  Raft follower = node();
  EXPECT_EQ(outcome_in(follower.step(at(1ms), DrainRequest{})), Outcome::not_leader);
}

TEST(Handover, fails_with_leadership_lost_if_the_lease_expires_first) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  static_cast<void>(raft.step(now, DrainRequest{.ticket = Ticket{4}}));
  const Effects lapsed = raft.step(raft.lease_end().value(), Tick{});
  EXPECT_EQ(outcome_in(lapsed), Outcome::leadership_lost);
  EXPECT_TRUE(sent<Release>(lapsed).empty())
      << "expected no Release, because the command might still be running";
}

// Delayed heartbeats from n1 would bind n2 and n3 for another promise period, although n1 is no
// longer the leader. The Release prevents that.
TEST(Leader, releases_its_voters_when_its_lease_expires) {
  auto [raft, now] = settled_leader();
  const Effects lapsed = raft.step(raft.lease_end().value(), Tick{});
  EXPECT_TRUE(lapsed.withdraw);
  const Release expected{raft.self(), Term{2}, ReleaseReason::lease_ran_low, std::nullopt};
  EXPECT_EQ(sent<Release>(lapsed), (std::vector{expected, expected}));
}

// The command can outlive the lease if no process was able to kill it in time.
TEST(Leader, with_an_expired_lease_does_not_release_its_voters_until_its_command_is_dead) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  const Instant end = raft.lease_end().value();
  EXPECT_TRUE(sent<Release>(raft.step(end, Tick{})).empty());
  EXPECT_EQ(sent<Release>(raft.step(end + 1ms, WorkEnded{})).size(), 2U);
}

TEST(Candidate, releases_its_voters_when_it_stands_aside) {
  auto [raft, now] = campaigning_node();
  const Effects effects = raft.step(now, StandAside{now + 1s});
  EXPECT_EQ(sent<Release>(effects).size(), 2U);
}

}  // namespace
}  // namespace duckduckgoose::test
