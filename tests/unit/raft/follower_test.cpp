#include <gtest/gtest.h>

#include "scene.hpp"

/// How a follower answers heartbeats, and when it stops waiting for them: thesis 3.4, 4.2.3;
/// rule 4.
namespace duckduckgoose::test {
namespace {

// Thesis 3.4: a heartbeat of the present term makes a follower of its leader.
TEST(Follower, follows_and_acknowledges) {
  Raft follower = node();
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2}, Round{7}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value(), (HeartbeatReply{Round{7}, std::nullopt}));
  EXPECT_EQ(effects.announce.value().leader, life(n2));
}

// Rule 4: promise_max, the longest promise, is on the disk before the acknowledgement leaves.
TEST(Follower, saves_a_longer_promise_with_the_acknowledgement) {
  Raft follower = node();
  const Effects first = follower.step(at(1ms), heartbeat({.id = n2}, Round{1}, 1s));
  EXPECT_EQ(first.persist.value().promise_max, 1s);
  EXPECT_TRUE(reply_in<HeartbeatReply>(first));
  const Effects same = follower.step(at(2ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_FALSE(same.persist) << "nothing new to save";
  const Effects longer = follower.step(at(3ms), heartbeat({.id = n2}, Round{3}, 3s));
  EXPECT_EQ(longer.persist.value().promise_max, 3s);
}

// Rule 4: a later message never shortens a promise.
TEST(Follower, keeps_the_longer_promise) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), heartbeat({.id = n2}, Round{1}, 3s)));
  static_cast<void>(follower.step(at(100ms), heartbeat({.id = n2}, Round{2}, 1s)));
  const Effects inside = follower.step(at(2900ms), request_vote({.id = n3, .term = Term{2}}));
  EXPECT_EQ(ballot_in(inside), Ballot::promised_to_another);
  const Effects outside = follower.step(at(3000ms), request_vote({.id = n3, .term = Term{2}}));
  EXPECT_EQ(ballot_in(outside), Ballot::granted);
}

// Rule 6: promise_max is lowered, on the disk too, once every longer promise is over.
TEST(Follower, lowers_the_longest_promise_once_it_has_passed) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), heartbeat({.id = n2}, Round{1}, 3s)));
  const Effects inside = follower.step(at(1900ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_FALSE(inside.persist);
  const Effects outside = follower.step(at(2000ms), heartbeat({.id = n2}, Round{3}, 1s));
  EXPECT_EQ(outside.persist.value().promise_max, 1s);
}

// Thesis 3.3: a heartbeat of an older term is refused. The leader learns of the newer term by that.
TEST(Follower, refuses_a_heartbeat_of_an_old_term) {
  Raft follower = node({.term = Term{4}});
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2, .term = Term{3}}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value().refused, HeartbeatRefusal::term_is_old);
  EXPECT_EQ(effects.send.front().term, Term{4});
  EXPECT_FALSE(effects.announce);
}

TEST(Follower, takes_on_the_term_and_the_configuration_of_a_new_leader) {
  Raft follower = node();
  const Sender newer{.id = n2, .term = Term{4}, .config = voters(three, {Term{4}, 2})};
  const Effects effects =
      follower.step(at(1ms), Received{message(newer, Heartbeat{Round{1}, 1s, {}}, true)});
  EXPECT_EQ(effects.persist.value().term, Term{4});
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{4}, 2}));
  EXPECT_EQ(effects.send.front().stamp, (ConfigVersion{Term{4}, 2}))
      << "the acknowledgement names what it holds";
}

// Rule 1: if a message brings a newer configuration that names its sender, the sender may raise the
// term.
TEST(Follower, learns_of_a_leader_that_its_old_configuration_does_not_name) {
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

// Rule 7: an older configuration is never installed.
TEST(Follower, never_installs_an_older_configuration) {
  Raft follower = node({.config = voters(three, {Term{2}, 3}), .term = Term{2}});
  const Sender older{.id = n2, .term = Term{2}, .config = voters({n2, n4, n5}, {Term{1}, 9})};
  static_cast<void>(
      follower.step(at(1ms), Received{message(older, Heartbeat{Round{1}, 1s, {}}, true)}));
  EXPECT_EQ(follower.record().config.stamp, (ConfigVersion{Term{2}, 3}));
}

// Rule 1: a node that installs a configuration is at least in the configuration's term.
TEST(Follower, is_at_least_in_the_term_of_its_configuration) {
  Raft follower = node({.voted_for = n1});
  const Sender observer{.id = n5, .term = Term{1}, .config = voters(three, {Term{6}, 2})};
  const Effects effects = follower.step(at(1ms), Received{message(observer, Notice{}, true)});
  EXPECT_EQ(effects.persist.value().term, Term{6});
  EXPECT_EQ(effects.persist.value().voted_for, std::nullopt);
}

// Rule 4: a node that has promised something does not campaign before the promise is over.
TEST(Follower, does_not_campaign_inside_its_promise) {
  Raft follower = node();
  const Effects effects = follower.step(at(1ms), heartbeat({.id = n2}));
  EXPECT_GE(effects.wake_at.value(), at(1001ms));
  EXPECT_TRUE(follower.step(at(1000ms), Tick{}).send.empty());
  EXPECT_GE(wait_until_it_asks(follower, at(1000ms)), at(1001ms));
}

// The end of the link to the leader ends no promise. It only makes the random wait after the
// promise shorter (rule 8).
TEST(Follower, asks_early_when_the_link_to_the_leader_is_lost_but_not_inside_its_promise) {
  Raft follower = node();
  static_cast<void>(follower.step(at(0ms), LinkUp{life(n2), 10, "localhost:4002", true}));
  static_cast<void>(follower.step(at(1ms), heartbeat({.id = n2})));
  const Effects cut = follower.step(at(10ms), LinkDown{n2});
  EXPECT_GE(cut.wake_at.value(), at(1001ms));
  EXPECT_LE(cut.wake_at.value(), at(1051ms));
}

// This node gets no heartbeats, so it cannot know whether the leader is gone or only the link.
TEST(Follower, outside_its_configuration_keeps_its_leader_when_their_link_ends) {
  Raft observer = node({.self = n4});
  static_cast<void>(observer.step(at(0ms), LinkUp{life(n2), 10, "localhost:4002", true}));
  Message notice = message({.id = n2, .to = n4}, Notice{life(n2), {}}, true);
  static_cast<void>(observer.step(at(1ms), Received{std::move(notice)}));
  const Effects cut = observer.step(at(10ms), LinkDown{n2});
  EXPECT_EQ(cut.wake_at, at(2001ms)) << "two promises after the notice";
  EXPECT_EQ(observer.leadership().leader, life(n2));
}

// Thesis 3.4: timeouts are drawn anew for each try, so that two candidates do not collide for ever.
TEST(Follower, draws_its_timeout_anew_for_each_try) {
  Raft follower = node();
  Instant now = wait_until_it_asks(follower, at(0ms));
  std::vector<Duration> waits;
  for (int i = 0; i < 8; ++i) {
    const Instant next = follower.step(now, Tick{}).wake_at.value();
    waits.push_back(next - now);
    now = next;
  }
  std::ranges::sort(waits);
  EXPECT_GT(std::ranges::unique(waits).begin() - waits.begin(), 4);
}

/// The nodes to which a node without a leader, which may not campaign, has sent its configuration.
/// That node must have sent nothing else.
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
TEST(Follower, outside_its_configuration_never_campaigns) {
  Raft observer = node({.self = n4});
  const Effects late = observer.step(at(1h), Tick{});
  EXPECT_EQ(told_configuration(late, voters(three)), three);
  EXPECT_LE(late.wake_at, at(1h + 8s)) << "again within eight promises";
  EXPECT_TRUE(is<Follower>(observer));
}

// Thousands of observers may lose their leader at the same moment, while the voters have to elect
// the next one.
TEST(Follower, as_an_observer_waits_before_it_reports_that_its_leader_is_gone) {
  Raft observer = node({.self = n4});
  static_cast<void>(observer.step(at(1ms), heartbeat({.id = n2, .to = n4})));
  const Effects effects = observer.step(at(10s), Tick{});
  EXPECT_FALSE(effects.announce.value().leader);
  EXPECT_TRUE(effects.send.empty());
  const Effects later = observer.step(effects.wake_at.value(), Tick{});
  EXPECT_EQ(told_configuration(later, voters(three)), three);
}

// A node that could not do the goose's work does not campaign for a while. It still votes.
TEST(Follower, that_stands_aside_does_not_campaign_and_votes) {
  Raft follower = node();
  static_cast<void>(follower.step(at(1ms), heartbeat({.id = n2}, Round{1}, 1s)));
  static_cast<void>(follower.step(at(2ms), StandAside{at(10s)}));
  const Effects told = follower.step(at(3ms), heartbeat({.id = n2}, Round{2}, 1s));
  EXPECT_EQ(reply_in<HeartbeatReply>(told).value().aside, 1s) << "no longer than the promise";
  std::optional<Instant> wake = follower.step(at(4ms), Tick{}).wake_at;
  int asked = 0;
  while (wake && *wake < at(10s)) {
    const Effects effects = follower.step(*wake, Tick{});
    if (!sent<VoteRequest>(effects).empty()) ++asked;
    wake = effects.wake_at;
  }
  EXPECT_EQ(asked, 0);
  const auto vote = follower.step(at(9999ms), request_vote({.id = n3, .term = Term{2}}));
  EXPECT_EQ(ballot_in(vote), Ballot::granted);
}

TEST(Follower, that_stood_aside_campaigns_again_afterwards) {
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

// The host is in order again, so the node need not wait any longer. As there is no goose, it
// campaigns soon.
TEST(Follower, that_need_not_stand_aside_any_more_campaigns_at_once) {
  Raft follower = node();
  static_cast<void>(follower.step(at(1ms), StandAside{Instant::max()}));
  const Instant wake = follower.step(at(10s), Tick{}).wake_at.value();
  EXPECT_EQ(wake, at(11s)) << "it looks again after a promise";
  const Effects ended = follower.step(at(10100ms), StandAside{at(10100ms)});
  EXPECT_LE(ended.wake_at.value(), at(10102ms));
  EXPECT_FALSE(sent<VoteRequest>(follower.step(*ended.wake_at, Tick{})).empty());
}

TEST(Candidate, that_stands_aside_gives_up) {
  Raft follower = node();
  std::optional<Instant> wake = follower.step(at(2ms), Tick{}).wake_at;
  while (std::holds_alternative<Follower>(follower.role())) {
    wake = follower.step(*wake, Tick{}).wake_at;
  }
  static_cast<void>(follower.step(*wake, StandAside{*wake + 10s}));
  EXPECT_TRUE(std::holds_alternative<Follower>(follower.role()));
}

TEST(Follower, as_a_witness_never_campaigns_and_tells_the_configuration) {
  Configuration config = voters({n2, n3});
  config.add(member(n1, false));
  Raft witness = node({.config = config});
  static_cast<void>(witness.step(at(0ms), heartbeat({.id = n2, .config = config})));
  const Effects late = witness.step(at(10s), Tick{});
  EXPECT_FALSE(late.announce.value().leader) << "it still notices that the leader is gone";
  EXPECT_EQ(told_configuration(late, config), (std::vector{n2, n3}));
  EXPECT_EQ(late.wake_at, at(11s)) << "again after a promise";
}

// Observers acknowledge heartbeats, and so promise something. But no node asks for their votes.
TEST(Follower, as_an_observer_acknowledges_rounds) {
  Raft observer = node({.self = n4});
  const Effects effects = observer.step(at(1ms), heartbeat({.id = n2, .to = n4}));
  EXPECT_EQ(reply_in<HeartbeatReply>(effects).value().refused, std::nullopt);
  EXPECT_EQ(effects.persist.value().promise_max, 1s);
}

// Observers that get no heartbeats learn from notices, and promise nothing.
TEST(Follower, as_an_observer_learns_from_a_notice) {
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
