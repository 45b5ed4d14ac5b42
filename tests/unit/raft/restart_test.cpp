#include <gtest/gtest.h>

#include "scene.hpp"

/// The restrictions on a restarted node, which has forgotten to whom it made its promises (rule 6).
namespace duckduckgoose::test {
namespace {

TEST(Restart, increments_the_start_and_save_counts) {
  const Record before = record_of({});
  const Record after = count_start(before);
  EXPECT_EQ(after.starts, before.starts + 1);
  EXPECT_EQ(after.saves, before.saves + 1);
}

TEST(Restart, during_a_promise_blocks_votes_and_pre_votes_until_the_promise_expires) {
  Raft voter = node({.promised = 3s});
  EXPECT_EQ(vote_of(voter, at(2999ms), {.id = n2, .term = Term{2}}), Ballot::restarted);
  EXPECT_EQ(voter.record().term, Term{1})
      << "expected an unchanged term, because a pre-restart promise might still apply (4.2.3)";
  EXPECT_EQ(ballot_in(voter.step(at(2999ms), request_pre_vote({.id = n2}))), Ballot::restarted);
  EXPECT_EQ(vote_of(voter, at(3s), {.id = n2, .term = Term{2}}), Ballot::granted);
}

TEST(Restart, during_a_promise_blocks_campaigning_until_the_promise_expires) {
  Raft voter = node({.promised = 3s});
  EXPECT_GE(wait_until_it_asks(voter, at(0ms)), at(3s));
}

TEST(Restart, during_a_promise_does_not_block_heartbeat_acknowledgements) {
  Raft voter = node({.promised = 3s});
  const Effects effects = voter.step(at(1ms), heartbeat({.id = n2}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value().refused, std::nullopt);
}

TEST(Restart, keeps_promise_max_until_the_earlier_promises_have_expired) {
  Raft voter = node({.promised = 3s});
  EXPECT_FALSE(voter.step(at(2999ms), heartbeat({.id = n2}, Round{1}, 1s)).persist);
  EXPECT_EQ(voter.step(at(3s), heartbeat({.id = n2}, Round{2}, 1s)).persist.value().promise_max,
            1s);
}

// If a hold or a command relied on its lease, a single voter waits after a restart like any other
// node.
TEST(SingleVoter, leads_immediately_after_a_restart_unless_its_lease_was_relied_on) {
  auto [raft, now] = leader({.config = voters({n1})});
  EXPECT_EQ(raft.record().promise_max, 0s);
  Raft idle{count_start(raft.record()), {.nonce = {9}, .seed = 9}, now};
  EXPECT_TRUE(idle.step(now, Tick{}).announce.value().own_tenure);

  const Effects held = raft.step(now, Hold{10ms});
  EXPECT_EQ(held.persist.value().promise_max, 1s)
      << "expected the promise to be saved in the step that grants the hold";
  Raft relied_on{count_start(raft.record()), {.nonce = {9}, .seed = 9}, now};
  EXPECT_FALSE(relied_on.step(now, Tick{}).announce);
  EXPECT_GE(wait_until_it_asks(relied_on, now), now + 1s);
}

TEST(SingleVoter, persists_its_promise_when_its_workload_starts) {
  auto [raft, now] = leader({.config = voters({n1})});
  EXPECT_EQ(raft.step(now, WorkBegan{}).persist.value().promise_max, 1s);
}

// After the promise is lowered, the lease can still depend on rounds with the longer promise, so
// the node stays bound for the longer period.
TEST(SingleVoter, saves_a_promise_that_covers_its_hold_after_lowering_the_promise) {
  auto [raft, now] = leader({.config = voters({n1})});
  const Effects held = raft.step(now, Hold{900ms});
  ASSERT_EQ(held.held_until, now + 900ms);
  auto [other, then] = leader({.config = voters({n1})});
  static_cast<void>(other.step(then, ChangeRequest{ChangeSettings{.promise = 50ms}, Ticket{1}}));
  const Effects later = other.step(then + 1ms, Hold{900ms});
  EXPECT_GE(later.persist.value().promise_max, later.held_until.value() - (then + 1ms));
}

TEST(Leader, saves_a_promise_that_covers_a_lease_extended_by_a_late_acknowledgement) {
  Configuration config = voters(three);
  config.promise = 4s;
  auto [raft, now] = settled_leader({.config = config});
  const Instant sent_at = raft.leader()->heartbeat_at;
  const Effects long_round = raft.step(sent_at, Tick{});
  Effects effects =
      raft.step(sent_at + 1ms, ChangeRequest{ChangeSettings{.promise = 1s}, Ticket{1}});
  // From here on, only rounds with the short promise are acknowledged, until promise_max drops.
  Instant beat = raft.leader()->heartbeat_at;
  while (raft.record().promise_max > 1s) {
    effects = raft.step(beat, Tick{});
    static_cast<void>(acknowledge(raft, beat, n2, round_in(effects)));
    beat = raft.leader()->heartbeat_at;
  }
  static_cast<void>(acknowledge(raft, beat, n3, round_in(long_round)));
  EXPECT_GE(raft.record().promise_max, raft.lease_end().value() - beat);
}

TEST(SingleVoter, renews_its_lease_without_any_other_node) {
  auto [raft, now] = leader({.config = voters({n1})});
  const Instant end = raft.lease_end().value();
  static_cast<void>(raft.step(raft.leader()->heartbeat_at, Tick{}));
  EXPECT_EQ(raft.lease_end(), end + 100ms);
}

TEST(SingleVoter, needs_a_new_term_to_lead_again_after_a_long_pause) {
  auto [raft, now] = leader({.config = voters({n1})});
  const Term term = raft.record().term;
  Effects effects = raft.step(now + 1h, Tick{});
  EXPECT_TRUE(effects.withdraw);
  effects = raft.step(wait_until_it_asks(raft, now + 1h), Tick{});
  EXPECT_GT(raft.record().term, term);
}

}  // namespace
}  // namespace duckduckgoose::test
