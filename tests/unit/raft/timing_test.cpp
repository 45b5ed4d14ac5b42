#include <gtest/gtest.h>

#include "scene.hpp"

/// When a node requests votes: taking turns, yielding to a rival, and repeating a request.
namespace duckduckgoose::test {
namespace {

const Configuration five = voters({n1, n2, n3, n4, n5});

/// One of five connected voters, which last heard from its leader n5 at at(0ms).
struct Survivor {
  explicit Survivor(NodeId self, const Configuration& config = five)
      : raft{node({.self = self, .config = config})} {
    for (const Member& it : config.members) {
      if (it.id != self) step(LinkUp{life(it.id), 10, it.address, true});
    }
    step(heartbeat(in_sync_with(raft, n5)));
  }

  Effects step(const Event& event) {
    Effects effects = raft.step(now, event);
    wake_at = effects.wake_at.value();
    return effects;
  }
  Effects tick() {
    now = std::max(now, wake_at);
    return step(Tick{});
  }
  /// Advances to `end`, and returns how many times the node has asked the voters until then.
  int run_until(Instant end) {
    int requests = 0;
    while (wake_at <= end) requests += sent<VoteRequest>(tick()).empty() ? 0 : 1;
    now = end;
    return requests;
  }
  Instant wait_until_it_asks() { return now = test::wait_until_it_asks(raft, now); }
  Instant start_asking() {
    wait_until_it_asks();
    step(Tick{});
    return now;
  }
  std::optional<Ballot> is_asked_by(NodeId rival) {
    return ballot_in(step(request_pre_vote(in_sync_with(raft, rival))));
  }
  void is_granted_by(NodeId voter) { wake_at = answer_vote(raft, now, voter).wake_at.value(); }
  [[nodiscard]] Round round() const { return std::get<PreCandidate>(raft.role()).round; }

  Raft raft;
  Instant now = at(0ms);
  Instant wake_at;
};

TEST(Turns, follow_the_ids_if_the_host_ranks_nobody) {
  const auto wait_of = [](NodeId id) { return Survivor{id}.wait_until_it_asks() - at(1s); };
  EXPECT_LE(wait_of(n1), 25ms);
  EXPECT_GE(wait_of(n2), 60ms);
  EXPECT_LE(wait_of(n2), 90ms);
  for (const NodeId id : {n3, n4}) {
    EXPECT_GE(wait_of(id), 125ms);
    EXPECT_LE(wait_of(id), 150ms);
  }
}

TEST(Turns, skip_the_silent_leader) {
  Survivor it{n1};
  it.step(Preference{{n5, n1, n2, n3, n4}});
  it.step(heartbeat(in_sync_with(it.raft, n5), Round{2}));
  EXPECT_LE(it.wait_until_it_asks(), at(1025ms));
}

TEST(Yielding, never_brings_a_turn_forward) {
  Survivor it{n3};
  it.run_until(at(500ms));
  it.is_asked_by(n1);
  it.run_until(at(1010ms));
  EXPECT_EQ(it.is_asked_by(n1), Ballot::granted);
  EXPECT_GE(it.wake_at, at(1125ms));
}

TEST(Yielding, postpones_the_campaign_of_a_follower_that_grants_a_pre_vote) {
  for (const NodeId rival : {n1, n3}) {
    Survivor it{n2};
    it.run_until(at(1040ms));
    EXPECT_EQ(it.is_asked_by(rival), Ballot::granted);
    EXPECT_GE(it.wait_until_it_asks(), at(1200ms));
    EXPECT_LE(it.now, at(1240ms));
  }
}

TEST(Yielding, does_not_follow_a_refusal) {
  Survivor it{n1};
  it.run_until(at(990ms));
  EXPECT_EQ(it.is_asked_by(n2), Ballot::promised_to_another);
  EXPECT_LE(it.wait_until_it_asks(), at(1025ms));
}

TEST(Yielding, makes_the_lower_ranked_of_two_pre_candidates_abandon_its_round) {
  Survivor it{n2};
  const Instant asked_at = it.start_asking();
  EXPECT_EQ(it.is_asked_by(n3), Ballot::granted);
  EXPECT_TRUE(is<PreCandidate>(it.raft));
  EXPECT_EQ(it.is_asked_by(n1), Ballot::granted);
  EXPECT_TRUE(is<Follower>(it.raft));
  EXPECT_GE(it.wait_until_it_asks(), asked_at + 160ms);
}

TEST(Yielding, respects_the_ranking_of_the_host) {
  Survivor it{n2};
  it.step(Preference{{n3, n2, n1, n4, n5}});
  it.start_asking();
  it.is_asked_by(n1);
  EXPECT_TRUE(is<PreCandidate>(it.raft));
  it.is_asked_by(n3);
  EXPECT_TRUE(is<Follower>(it.raft));
}

TEST(Yielding, happens_only_once_for_a_rival_that_keeps_asking) {
  Survivor it{n2};
  it.run_until(at(1040ms));
  it.is_asked_by(n1);
  it.start_asking();
  for (int i = 0; i < 10; ++i) {
    it.run_until(it.now + 750ms);
    EXPECT_EQ(it.is_asked_by(n1), Ballot::granted);
    EXPECT_TRUE(is<PreCandidate>(it.raft));
  }
}

TEST(Yielding, happens_again_after_a_pause_or_in_a_new_term) {
  Survivor it{n2};
  it.start_asking();
  it.is_asked_by(n1);
  it.run_until(it.now + 1100ms);
  it.is_asked_by(n1);
  EXPECT_TRUE(is<Follower>(it.raft));
  it.start_asking();
  it.step(request_pre_vote({.id = n1, .term = Term{2}, .config = five, .to = n2}));
  EXPECT_GE(it.wake_at, it.now + 160ms);
}

TEST(Yielding, costs_no_time_if_the_rival_was_asking_while_the_leader_was_alive) {
  Survivor it{n2};
  it.run_until(at(500ms));
  EXPECT_EQ(it.is_asked_by(n1), Ballot::promised_to_another);
  const Instant asked_at = it.start_asking();
  EXPECT_EQ(it.is_asked_by(n1), Ballot::granted);
  EXPECT_EQ(it.wait_until_it_asks(), asked_at);
}

// Otherwise the witness would keep reporting a leader that is gone.
TEST(Yielding, does_not_delay_a_witness) {
  Configuration config = five;
  config.members[1].may_lead = false;
  Survivor it{n2, config};
  it.run_until(at(1s));
  const Instant before = it.wake_at;
  EXPECT_EQ(it.is_asked_by(n1), Ballot::granted);
  EXPECT_EQ(it.wake_at, before);
}

TEST(PreVote, is_repeated_in_the_same_round_without_a_save) {
  Survivor it{n1};
  const Instant asked_at = it.start_asking();
  const Round round = it.round();
  const Effects effects = it.tick();
  EXPECT_EQ(it.now, asked_at + 50ms);
  ASSERT_EQ(sent<VoteRequest>(effects).size(), 4U);
  EXPECT_EQ(sent<VoteRequest>(effects).front().round, round);
  EXPECT_TRUE(sent<VoteRequest>(effects).front().pre);
  EXPECT_FALSE(effects.persist);
}

TEST(PreVote, is_repeated_quickly_for_only_two_promises) {
  Survivor it{n1};
  const Instant asked_at = it.start_asking();
  EXPECT_EQ(it.run_until(asked_at + 2s), 40);
  const int in_a_minute = it.run_until(asked_at + 62s);
  EXPECT_GE(in_a_minute, 80);
  EXPECT_LE(in_a_minute, 120);
}

TEST(PreVote, is_not_repeated_quickly_while_a_higher_ranked_rival_is_asking) {
  Survivor it{n2};
  it.run_until(at(1040ms));
  it.is_asked_by(n1);
  const Instant asked_at = it.start_asking();
  EXPECT_GE(it.wake_at, asked_at + 500ms);
}

TEST(PreVote, is_repeated_quickly_despite_rivals_that_are_behind_refused_or_silent) {
  Survivor it{n3};
  it.run_until(at(1s));
  it.is_asked_by(n1);
  it.step(heartbeat(in_sync_with(it.raft, n5), Round{2}));
  it.run_until(at(1990ms));
  EXPECT_EQ(it.is_asked_by(n2), Ballot::promised_to_another);
  const Instant asked_at = it.start_asking();
  EXPECT_EQ(it.wake_at, asked_at + 50ms);

  Survivor first{n1};
  first.run_until(at(1s));
  EXPECT_EQ(first.is_asked_by(n2), Ballot::granted);
  const Instant first_asked_at = first.start_asking();
  EXPECT_EQ(first.wake_at, first_asked_at + 50ms);
}

TEST(PreVote, is_repeated_immediately_on_a_new_link_or_a_release) {
  const Release release{life(n5), Term{1}, ReleaseReason::lease_ran_low, std::nullopt};
  for (const Event& news :
       {Event{LinkUp{life(n2), 10, "", true}}, released(release, {.id = n5, .config = five})}) {
    Survivor it{n1};
    it.run_until(it.start_asking() + 2100ms);
    const Round round = it.round();
    it.step(news);
    EXPECT_EQ(it.run_until(it.now + 2ms), 1);
    EXPECT_EQ(it.round(), round) << "expected the replies that are in flight to remain valid";
  }
}

TEST(PreVote, counts_a_reply_for_two_promises) {
  for (const Duration delay : {1900ms, 2100ms}) {
    Survivor it{n1};
    const Instant asked_at = it.start_asking();
    const VoteReply reply{true, Term{2}, it.round(), Ballot::granted};
    it.step(Received{message(in_sync_with(it.raft, n2), reply)});
    it.run_until(asked_at + delay);
    it.step(Received{message(in_sync_with(it.raft, n3), reply)});
    EXPECT_EQ(is<Candidate>(it.raft), delay < 2s);
  }
}

struct Nominee : Survivor {
  Nominee() : Survivor{n1} {
    start_asking();
    is_granted_by(n2);
    is_granted_by(n3);
    sent_round = std::get<Candidate>(raft.role()).round;
  }
  void gets_vote_of(NodeId voter) {
    const VoteReply vote{false, Term{2}, sent_round.id, Ballot::granted};
    step(Received{message(in_sync_with(raft, voter), vote)});
  }

  SentRound sent_round{};
};

// Rule 5: a vote might answer the first request, so the lease must not count from a later one.
TEST(VoteRequest, is_repeated_without_extending_the_lease) {
  Nominee it;
  const Effects effects = it.tick();
  EXPECT_EQ(it.now, it.sent_round.sent_at + 50ms);
  ASSERT_EQ(sent<VoteRequest>(effects).size(), 4U);
  EXPECT_EQ(sent<VoteRequest>(effects).front().round, it.sent_round.id);
  EXPECT_FALSE(sent<VoteRequest>(effects).front().pre);
  EXPECT_FALSE(effects.persist);
  EXPECT_EQ(it.run_until(it.now + 100ms), 2);
  it.gets_vote_of(n2);
  it.gets_vote_of(n3);
  EXPECT_EQ(it.raft.lease_end(), it.sent_round.sent_at + minus_clock_drift(1s));
}

TEST(VoteRequest, asks_for_no_longer_promise_because_of_duplicate_votes) {
  Nominee it;
  it.gets_vote_of(n2);
  it.run_until(it.sent_round.sent_at + 800ms);
  it.gets_vote_of(n3);
  it.run_until(it.sent_round.sent_at + 1300ms);
  it.gets_vote_of(n2);
  it.gets_vote_of(n3);
  it.is_granted_by(n2);
  it.is_granted_by(n3);
  EXPECT_EQ(std::get<Candidate>(it.raft.role()).round.promise, 3 * 800ms);
}

}  // namespace
}  // namespace duckduckgoose::test
