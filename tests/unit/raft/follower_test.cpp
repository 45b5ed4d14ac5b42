#include <gtest/gtest.h>

#include "scene.hpp"

/// How a follower responds to heartbeats, and when it times out: thesis 3.4, 4.2.3; rule 4.
namespace duckduckgoose::test {
namespace {

// Thesis 3.4: a node follows the sender of a heartbeat in its current term.
TEST(Follower, acknowledges_a_heartbeat_and_follows_its_sender) {
  Raft follower = node();
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2}, Round{7}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value(), (HeartbeatReply{Round{7}, std::nullopt}));
  EXPECT_EQ(effects.announce.value().leader, life(n2));
}

// Rule 4: promise_max, the longest promise, is on disk before the acknowledgement is sent.
TEST(Follower, persists_a_longer_promise_before_acknowledging) {
  Raft follower = node();
  const Effects first = follower.step(at(1ms), heartbeat({.id = n2}, Round{1}, 1s));
  EXPECT_EQ(first.persist.value().promise_max, 1s);
  EXPECT_TRUE(reply_in<HeartbeatReply>(first));
  const Effects same = follower.step(at(2ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_FALSE(same.persist)
      << "expected no save, because the promise has the same length as before";
  const Effects longer = follower.step(at(3ms), heartbeat({.id = n2}, Round{3}, 3s));
  EXPECT_EQ(longer.persist.value().promise_max, 3s);
}

// Rule 4: a later message never shortens a promise.
TEST(Follower, does_not_let_a_later_heartbeat_shorten_its_promise) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), heartbeat({.id = n2}, Round{1}, 3s)));
  static_cast<void>(follower.step(at(100ms), heartbeat({.id = n2}, Round{2}, 1s)));
  EXPECT_EQ(vote_of(follower, at(2900ms), {.id = n3, .term = Term{2}}),
            Ballot::promised_to_another);
  EXPECT_EQ(vote_of(follower, at(3000ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

// Rule 6: the saved promise_max is lowered only when it still covers every outstanding promise.
TEST(Follower, lowers_promise_max_only_once_a_new_short_promise_covers_the_old_long_one) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), heartbeat({.id = n2}, Round{1}, 3s)));
  const Effects inside = follower.step(at(1900ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_FALSE(inside.persist);
  const Effects outside = follower.step(at(2000ms), heartbeat({.id = n2}, Round{3}, 1s));
  EXPECT_EQ(outside.persist.value().promise_max, 1s);
}

// Thesis 3.3: the refusal tells the stale leader about the newer term.
TEST(Follower, refuses_a_heartbeat_with_a_stale_term) {
  Raft follower = node({.term = Term{4}});
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2, .term = Term{3}}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value().refused, HeartbeatRefusal::term_is_old);
  EXPECT_EQ(effects.send.front().term, Term{4});
  EXPECT_FALSE(effects.announce);
}

TEST(Follower, adopts_the_term_and_configuration_of_a_new_leader) {
  Raft follower = node();
  const Sender newer{.id = n2, .term = Term{4}, .config = voters(three, {Term{4}, 2})};
  const Effects effects =
      follower.step(at(1ms), Received{message(newer, Heartbeat{Round{1}, 1s, {}}, true)});
  EXPECT_EQ(effects.persist.value().term, Term{4});
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{4}, 2}));
  EXPECT_EQ(effects.send.front().stamp, (ConfigVersion{Term{4}, 2}))
      << "expected the acknowledgement to carry the version of the new configuration";
}

// Rule 1: a sender can raise the term if its message carries a newer configuration that lists the
// sender.
TEST(Follower, follows_an_unknown_leader_that_sends_a_newer_configuration_listing_itself) {
  Raft follower = node();
  const Sender stranger{.id = n4, .term = Term{3}, .config = voters({n1, n2, n4}, {Term{3}, 5})};
  const Effects effects =
      follower.step(at(1ms), Received{message(stranger, Heartbeat{Round{1}, 1s, {}}, true)});
  EXPECT_EQ(effects.announce.value().leader, life(n4));
  EXPECT_EQ(follower.record().term, Term{3});
}

TEST(Follower, ignores_a_leader_outside_its_configuration) {
  Raft follower = node();
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n4, .term = Term{3}}));
  EXPECT_TRUE(effects.send.empty());
  EXPECT_EQ(follower.record().term, Term{1});
}

// Rule 7: configurations are ordered by term first, so a higher version alone is not newer.
TEST(Follower, never_installs_an_older_configuration) {
  Raft follower = node({.config = voters(three, {Term{2}, 3}), .term = Term{2}});
  const Sender older{.id = n2, .term = Term{2}, .config = voters({n2, n4, n5}, {Term{1}, 9})};
  static_cast<void>(
      follower.step(at(1ms), Received{message(older, Heartbeat{Round{1}, 1s, {}}, true)}));
  EXPECT_EQ(follower.record().config.stamp, (ConfigVersion{Term{2}, 3}));
}

// Rule 1: a node's term is never lower than the term of its configuration.
TEST(Follower, raises_its_term_to_that_of_the_configuration_it_installs) {
  Raft follower = node({.voted_for = n1});
  const Sender observer{.id = n5, .term = Term{1}, .config = voters(three, {Term{6}, 2})};
  const Effects effects = follower.step(at(1ms), Received{message(observer, Notice{}, true)});
  EXPECT_EQ(effects.persist.value().term, Term{6});
  EXPECT_EQ(effects.persist.value().voted_for, std::nullopt);
}

// Rule 4: acknowledging a heartbeat is a promise not to help elect another leader for a while.
TEST(Follower, does_not_campaign_before_its_promise_expires) {
  Raft follower = node();
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2}));
  EXPECT_GE(effects.wake_at.value(), at(1001ms));
  EXPECT_TRUE(follower.step(at(1000ms), Tick{}).send.empty());
  EXPECT_GE(wait_until_it_asks(follower, at(1000ms)), at(1001ms));
}

// Losing the connection to the leader does not end a promise (rule 8).
TEST(Follower, campaigns_soon_after_its_promise_expires_if_the_leader_has_disconnected) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), LinkUp{life(n2), 10, "localhost:4002", true}));
  static_cast<void>(follower.step(at(1ms), heartbeat({.id = n2})));
  const Effects cut = follower.step(at(10ms), LinkDown{n2});
  EXPECT_GE(cut.wake_at.value(), at(1001ms));
  EXPECT_LE(cut.wake_at.value(), at(1051ms));
}

// This observer gets no heartbeats, so it cannot tell whether the leader or only the connection has
// failed.
TEST(Follower, that_is_an_observer_does_not_forget_the_leader_when_the_connection_drops) {
  Raft observer = node({.self = n4});
  static_cast<void>(observer.step(at(0ms), LinkUp{life(n2), 10, "localhost:4002", true}));
  Message notice = message({.id = n2, .to = n4}, Notice{life(n2), {}}, true);
  static_cast<void>(observer.step(at(1ms), Received{std::move(notice)}));
  const Effects cut = observer.step(at(10ms), LinkDown{n2});
  EXPECT_EQ(cut.wake_at, at(2001ms))
      << "expected the observer to time out two promise periods after the notice";
  EXPECT_EQ(observer.leadership().leader, life(n2));
}

// Thesis 3.4: randomised timeouts keep two candidates from colliding indefinitely.
TEST(Follower, picks_a_new_random_timeout_for_each_attempt) {
  Raft follower = node();
  static_cast<void>(wait_until_it_asks(follower, at(0ms)));
  std::vector<Duration> waits;
  for (int i = 0; i < 8; ++i) {
    const Instant now = std::get<PreCandidate>(follower.role()).stale_at;
    waits.push_back(follower.step(now, Tick{}).wake_at.value() - now);
  }
  std::ranges::sort(waits);
  EXPECT_GT(std::ranges::unique(waits).begin() - waits.begin(), 4);
}

/// The recipients of the configuration that a node sends when it has no leader and is not allowed
/// to campaign. Also checks that the node has sent nothing else.
std::vector<NodeId> told_configuration(const Effects& effects, const Configuration& config) {
  std::vector<NodeId> told;
  for (const Message& it : effects.send) {
    told.push_back(it.to);
    EXPECT_FALSE(std::get<Notice>(it.body).leader);
    EXPECT_EQ(it.config, config);
  }
  return told;
}

// Rule 9: a node that is not in its newest configuration never campaigns.
TEST(Follower, that_is_an_observer_never_campaigns) {
  Raft observer = node({.self = n4});
  const Effects late = observer.step(at(1h), Tick{});
  EXPECT_EQ(told_configuration(late, voters(three)), three);
  EXPECT_LE(late.wake_at, at(1h + 8s))
      << "expected the observer to contact the voters again within eight promise periods";
  EXPECT_TRUE(is<Follower>(observer));
}

// Thousands of observers might lose their leader at once, just when the voters have to elect the
// next one.
TEST(Follower, that_is_an_observer_delays_contacting_the_voters_after_losing_its_leader) {
  Raft observer = node({.self = n4});
  static_cast<void>(observer.step(at(1ms), heartbeat({.id = n2, .to = n4})));
  const Effects effects = observer.step(at(10s), Tick{});
  EXPECT_FALSE(effects.announce.value().leader);
  EXPECT_TRUE(effects.send.empty());
  const Effects later = observer.step(effects.wake_at.value(), Tick{});
  EXPECT_EQ(told_configuration(later, voters(three)), three);
}

// A node stands aside for a while if it could not run the goose's workload.
TEST(Follower, votes_but_does_not_campaign_while_it_stands_aside) {
  Raft follower = node();
  static_cast<void>(follower.step(at(1ms), heartbeat({.id = n2}, Round{1}, 1s)));
  static_cast<void>(follower.step(at(2ms), StandAside{at(10s)}));
  const Effects told = follower.step(at(3ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_EQ(reply_in<HeartbeatReply>(told).value().aside, 1s)
      << "expected the reported stand-aside time to be capped at one promise period";
  std::optional<Instant> wake = follower.step(at(4ms), Tick{}).wake_at;
  int asked = 0;
  while (wake && *wake < at(10s)) {
    const Effects effects = follower.step(*wake, Tick{});
    if (!sent<VoteRequest>(effects).empty()) ++asked;
    wake = effects.wake_at;
  }
  EXPECT_EQ(asked, 0);
  EXPECT_EQ(vote_of(follower, at(9999ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

TEST(Follower, campaigns_again_once_its_stand_aside_period_ends) {
  Raft follower = node();
  static_cast<void>(follower.step(at(1ms), StandAside{at(10s)}));
  std::optional<Instant> wake = follower.step(at(2ms), Tick{}).wake_at;
  bool has_asked = false;
  while (wake && *wake < at(20s) && !has_asked) {
    const Effects effects = follower.step(*wake, Tick{});
    has_asked = !sent<VoteRequest>(effects).empty();
    EXPECT_TRUE(!has_asked || *wake >= at(10s));
    wake = effects.wake_at;
  }
  EXPECT_TRUE(has_asked);
}

// The host has recovered and there is no goose, so the node has no reason to keep waiting.
TEST(Follower, campaigns_immediately_if_it_stops_standing_aside_early) {
  Raft follower = node();
  static_cast<void>(follower.step(at(1ms), StandAside{Instant::max()}));
  const Instant wake = follower.step(at(10s), Tick{}).wake_at.value();
  EXPECT_EQ(wake, at(11s)) << "expected the node to wake up again after one promise period";
  const Effects ended = follower.step(at(10100ms), StandAside{at(10100ms)});
  EXPECT_LE(ended.wake_at.value(), at(10102ms));
  EXPECT_FALSE(sent<VoteRequest>(follower.step(*ended.wake_at, Tick{})).empty());
}

TEST(Candidate, abandons_its_campaign_when_it_stands_aside) {
  Raft follower = node();
  std::optional<Instant> wake = follower.step(at(2ms), Tick{}).wake_at;
  while (std::holds_alternative<Follower>(follower.role())) {
    wake = follower.step(*wake, Tick{}).wake_at;
  }
  static_cast<void>(follower.step(*wake, StandAside{*wake + 10s}));
  EXPECT_TRUE(std::holds_alternative<Follower>(follower.role()));
}

TEST(Follower, that_is_a_witness_sends_its_configuration_instead_of_campaigning) {
  Configuration config = voters({n2, n3});
  config.add(member(n1, false));
  Raft witness = node({.config = config});
  static_cast<void>(witness.step(at(0ms), heartbeat({.id = n2, .config = config})));
  const Effects late = witness.step(at(10s), Tick{});
  EXPECT_FALSE(late.announce.value().leader)
      << "expected the witness to announce that there is no leader, because the heartbeats stopped";
  EXPECT_EQ(told_configuration(late, config), (std::vector{n2, n3}));
  EXPECT_EQ(late.wake_at, at(11s))
      << "expected the witness to contact the voters again after one promise period";
}

// An observer's acknowledgement is a promise too, although nobody requests its vote.
TEST(Follower, that_is_an_observer_acknowledges_heartbeats) {
  Raft observer = node({.self = n4});
  const Effects effects = observer.step(at(1ms), heartbeat({.id = n2, .to = n4}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value().refused, std::nullopt);
  EXPECT_EQ(effects.persist.value().promise_max, 1s);
}

// Observers that get no heartbeats rely on notices, and make no promises.
TEST(Follower, that_is_an_observer_learns_who_the_leader_is_from_a_notice) {
  Raft observer = node({.self = n4});
  const Sender goose{.id = n2, .to = NodeId{}};
  const Effects effects = observer.step(at(1ms), Received{message(goose, Notice{life(n2), {}})});
  EXPECT_EQ(effects.announce.value().leader, life(n2));
  EXPECT_TRUE(effects.send.empty());
  EXPECT_FALSE(effects.persist);
  const Effects gone = observer.step(at(2ms), Received{message(goose, Notice{})});
  EXPECT_EQ(gone.announce.value().leader, std::nullopt);
}

}  // namespace
}  // namespace duckduckgoose::test
