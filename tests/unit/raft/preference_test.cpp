#include <gtest/gtest.h>

#include "scene.hpp"

/// How the core uses its host's ranking of the nodes, and how it treats nodes that are not allowed
/// to lead or do not want to vote.
namespace duckduckgoose::test {
namespace {

Raft linked_to(Raft raft, const std::vector<NodeId>& ids) {
  for (const NodeId id : ids) {
    static_cast<void>(raft.step(at(0ms), LinkUp{life(id), 10, member(id).address, true}));
  }
  return raft;
}

/// n1, which has followed n3 since at(0ms) and is connected to n2 and n3.
Raft follower_of_n3() {
  Raft raft = linked_to(node(), {n2, n3});
  static_cast<void>(raft.step(at(0ms), heartbeat({.id = n3})));
  return raft;
}

TEST(Preference, decides_the_successor_in_a_handover) {
  auto [raft, now] = settled_leader();
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  static_cast<void>(acknowledge(raft, now + 101ms, n2, round_in(round)));
  static_cast<void>(raft.step(now + 102ms, Preference{{n1, n3, n2}}));
  const Effects effects = raft.step(now + 102ms, DrainRequest{});
  EXPECT_EQ(sent<Release>(effects).front().successor, n3)
      << "expected the preferred voter n3 as successor, even though n2 responded more recently";
}

TEST(Preference, decides_who_campaigns_first_after_a_reported_crash) {
  const Release death{life(n3), {}, ReleaseReason::dead, std::nullopt};
  Raft raft = follower_of_n3();
  EXPECT_TRUE(has_trace(raft.step(at(1ms), released(death, {.id = n3})), TraceKind::campaigns));
  raft = follower_of_n3();
  static_cast<void>(raft.step(at(0ms), Preference{{n2, n1, n3}}));
  const Effects effects = raft.step(at(1ms), released(death, {.id = n3}));
  EXPECT_FALSE(has_trace(effects, TraceKind::campaigns));
  EXPECT_EQ(effects.wake_at, at(51ms))
      << "expected n1 to wait a twentieth of the promise period, so that n2 can campaign first";
}

// If n3's machine loses power, nothing can prove that n3 is dead.
TEST(Preference, decides_who_campaigns_first_after_a_timeout) {
  for (const bool is_noticed : {false, true}) {
    for (const bool is_first : {true, false}) {
      Raft raft = follower_of_n3();
      static_cast<void>(
          raft.step(at(1ms), Preference{is_first ? std::vector{n1, n2} : std::vector{n2, n1}}));
      Instant heard = at(100ms);
      static_cast<void>(raft.step(heard, heartbeat({.id = n3}, Round{2})));
      if (is_noticed) static_cast<void>(raft.step(at(200ms), LinkDown{n3}));
      const Instant asks = wait_until_it_asks(raft, at(200ms));
      EXPECT_GE(asks, heard + 1s);
      EXPECT_EQ(asks < heard + 1050ms, is_first);
    }
  }
}

// The preferred voter died earlier and is disconnected, so no node waits for it.
TEST(Preference, for_a_dead_voter_does_not_delay_the_election) {
  Raft raft = follower_of_n3();
  static_cast<void>(raft.step(at(1ms), Preference{{n2, n1, n3}}));
  static_cast<void>(raft.step(at(2ms), LinkDown{n2}));
  static_cast<void>(raft.step(at(100ms), heartbeat({.id = n3}, Round{2})));
  EXPECT_LT(wait_until_it_asks(raft, at(200ms)), at(1150ms));
}

TEST(Preference, decides_which_observers_get_heartbeats) {
  auto [raft, now] = settled_leader();
  std::vector<NodeId> expected{n2, n3};
  for (std::uint64_t number = 10; number < 30; ++number) {
    static_cast<void>(raft.step(now, LinkUp{life(NodeId{number}), 10, "", true}));
    if (number < 18) expected.push_back(NodeId{number});
  }
  EXPECT_EQ(raft.heartbeat_targets(), expected)
      << "expected the voters and the eight observers with the lowest ids";
  static_cast<void>(raft.step(now, Preference{{NodeId{29}, NodeId{28}, NodeId{99}, n2}}));
  expected.resize(expected.size() - 2);
  expected.insert(expected.end(), {NodeId{28}, NodeId{29}});
  EXPECT_EQ(raft.heartbeat_targets(), expected)
      << "expected n28 and n29 to replace n16 and n17; n99 is also preferred, but is not connected";
}

TEST(Observer, in_observer_only_mode_follows_the_leader_without_acknowledging) {
  const Past past{.self = n4};
  Raft raft{count_start(record_of(past)), {.nonce = nonce_of(n4), .observer_only = true}, at(0ms)};
  const Effects effects = raft.step(at(1ms), heartbeat({.id = n2, .to = n4}));
  EXPECT_TRUE(effects.send.empty());
  EXPECT_EQ(raft.leadership().leader, life(n2));
}

// Otherwise restarting a voter as an observer would cost the cluster a vote.
TEST(Voter, in_observer_only_mode_acknowledges_heartbeats_until_it_is_demoted) {
  Raft raft{count_start(record_of({})), {.nonce = nonce_of(n1), .observer_only = true}, at(0ms)};
  EXPECT_TRUE(reply_in<HeartbeatReply>(raft.step(at(1ms), heartbeat({.id = n2}))));
}

// A restarted voter must not campaign until its earlier promises have expired. If the leader handed
// over to it, another node would become the leader.
TEST(Voter, reports_after_a_restart_that_it_cannot_lead_until_its_old_promises_expire) {
  Raft raft = node({.promised = 400ms});
  const auto aside = [&](Duration since) {
    return reply_in<HeartbeatReply>(raft.step(at(since), heartbeat({.id = n2}))).value().aside;
  };
  EXPECT_EQ(aside(100ms), 300ms);
  EXPECT_EQ(aside(400ms), std::nullopt);
}

TEST(Change, that_bars_a_voter_from_leading_does_not_remove_its_vote) {
  auto [raft, now] = settled_leader();
  const Effects effects = raft.step(now, ChangeRequest{SetMayLead{n2, false}, Ticket{3}});
  const Configuration& config = effects.persist.value().config;
  EXPECT_TRUE(config.has(n2));
  EXPECT_FALSE(config.may_lead(n2));
  EXPECT_EQ(outcome_in(acknowledge(raft, now, n3, round_in(effects))), Outcome::in_force);
  EXPECT_EQ(outcome_in(raft.step(now, DrainRequest{.successor = n2})), Outcome::unknown_node);
  const Effects again = raft.step(now, ChangeRequest{SetMayLead{n2, true}, Ticket{4}});
  EXPECT_TRUE(again.persist.value().config.may_lead(n2));
}

TEST(Change, cannot_bar_the_current_leader_from_leading) {
  auto [raft, now] = settled_leader();
  const auto ask = [&](NodeId id, bool may_lead) {
    return outcome_in(raft.step(now, ChangeRequest{SetMayLead{id, may_lead}, Ticket{3}}));
  };
  EXPECT_EQ(ask(n1, false), Outcome::is_leader);
  EXPECT_EQ(ask(n1, true), Outcome::in_force)
      << "expected immediate success, because n1 is already allowed to lead";
  EXPECT_EQ(ask(n4, false), Outcome::unknown_node);
}

}  // namespace
}  // namespace duckduckgoose::test
