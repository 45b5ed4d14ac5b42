#include <gtest/gtest.h>

#include "scene.hpp"

/// How a Release ends promises early, and when it must not: rule 8.
namespace duckduckgoose::test {
namespace {

Release of(NodeId id, Term term, ReleaseReason reason = ReleaseReason::handover) {
  return {life(id), term, reason, std::nullopt};
}

/// n1, which has followed n2 in term 1 since at(0ms).
struct Following {
  Raft raft = node();
  Effects heard = raft.step(at(0ms), heartbeat({.id = n2}));
};

TEST(Release, frees_the_voter_from_its_promise) {
  Following it;
  const Effects effects = it.raft.step(at(10ms), released(of(n2, Term{1}), {.id = n2}));
  EXPECT_EQ(effects.announce.value().leader, std::nullopt);
  EXPECT_EQ(effects.announce.value().cause.code, CauseCode::handover);
  EXPECT_EQ(vote_of(it.raft, at(10ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

TEST(Release, lets_the_named_successor_request_pre_votes_immediately) {
  Following it;
  Release release = of(n2, Term{1});
  release.successor = n1;
  const Effects effects = it.raft.step(at(10ms), released(release, {.id = n2}));
  ASSERT_EQ(sent<VoteRequest>(effects).size(), 2U);
  EXPECT_EQ(sent<VoteRequest>(effects).front().release, release);
  EXPECT_TRUE(sent<VoteRequest>(effects).front().pre)
      << "expected a pre-vote request, because n1 is not connected to a majority";
}

// Thesis 3.10: a successor can skip the pre-vote.
TEST(Release, lets_the_successor_skip_the_pre_vote_if_it_is_connected_to_a_majority) {
  for (const ReleaseReason reason : {ReleaseReason::dead, ReleaseReason::handover}) {
    Following it;
    static_cast<void>(it.raft.step(at(1ms), LinkUp{life(n3), 10, "", true}));
    Release release = of(n2, Term{1}, reason);
    if (!release.is_dead()) release.successor = n1;
    const Effects effects = it.raft.step(at(10ms), released(release, {.id = n2}));
    EXPECT_EQ(effects.persist.value().voted_for, n1);
    ASSERT_EQ(sent<VoteRequest>(effects).size(), 2U);
    EXPECT_FALSE(sent<VoteRequest>(effects).front().pre);
    EXPECT_EQ(sent<VoteRequest>(effects).front().release, release);
  }
}

// The keeper's death notice can arrive before the voters notice the closed connection, so a dead
// node that still appears connected must not count.
TEST(Release, does_not_count_the_dead_leader_towards_the_majority_for_skipping_the_pre_vote) {
  for (const ReleaseReason reason : {ReleaseReason::dead, ReleaseReason::handover}) {
    Following it;
    static_cast<void>(it.raft.step(at(1ms), LinkUp{life(n2), 10, "", true}));
    Release release = of(n2, Term{1}, reason);
    if (!release.is_dead()) release.successor = n1;
    const Effects effects = it.raft.step(at(10ms), released(release, {.id = n2}));
    ASSERT_EQ(sent<VoteRequest>(effects).size(), 2U);
    EXPECT_EQ(sent<VoteRequest>(effects).front().pre, reason == ReleaseReason::dead);
  }
}

// n2 has lost an election or its lease, so it is unknown whether n1 could get a majority.
TEST(Release, after_a_lost_election_or_lease_does_not_let_a_voter_skip_the_pre_vote) {
  for (const ReleaseReason reason : {ReleaseReason::lost_election, ReleaseReason::lease_ran_low}) {
    Following it;
    static_cast<void>(it.raft.step(at(1ms), LinkUp{life(n3), 10, "", true}));
    const Effects effects = it.raft.step(at(10ms), released(of(n2, Term{2}, reason), {.id = n2}));
    EXPECT_FALSE(effects.persist);
    EXPECT_EQ(effects.wake_at.value(), at(10ms))
        << "expected n1 to wake up immediately to request pre-votes";
  }
}

// n1 is still following n2 when it learns that n2 is no longer a voter. n2's death must then not
// raise n1's term.
TEST(Release, of_a_leader_outside_the_configuration_does_not_let_a_voter_skip_the_pre_vote) {
  Following it;
  static_cast<void>(it.raft.step(at(1ms), LinkUp{life(n3), 10, "", true}));
  const Sender other{.id = n3, .config = voters({n1, n3}, {Term{1}, 2})};
  static_cast<void>(it.raft.step(at(2ms), Received{message(other, HeartbeatReply{}, true)}));
  const Release release = of(n2, Term{1}, ReleaseReason::dead);
  static_cast<void>(it.raft.step(at(10ms), released(release, {.id = n2})));
  EXPECT_EQ(it.raft.record().term, Term{1});
}

// n3 is already requesting votes. If n1 campaigned too, they would split the vote.
TEST(Release, attached_to_a_vote_request_does_not_start_a_campaign) {
  Following it;
  static_cast<void>(it.raft.step(at(1ms), LinkUp{life(n3), 10, "", true}));
  const VoteRequest request{true, Term{2}, Round{1}, 1s, of(n2, Term{1})};
  const Effects effects = it.raft.step(at(10ms), Received{message({.id = n3}, request)});
  EXPECT_EQ(ballot_in(effects), Ballot::granted);
  EXPECT_FALSE(effects.persist);
}

// All voters learn of the leader's death at the same moment, so they campaign in a fixed order to
// avoid a split vote.
TEST(Release, lets_connected_voters_with_lower_ids_campaign_first) {
  for (const bool is_named : {false, true}) {
    Raft raft = node({.self = n3});
    static_cast<void>(raft.step(at(0ms), heartbeat({.id = n2, .to = n3})));
    for (const NodeId id : {n1, n2}) {  // n2 is the dead leader, so it does not count
      static_cast<void>(raft.step(at(1ms), LinkUp{life(id), 10, "", true}));
    }
    Release release = of(n2, Term{1}, ReleaseReason::dead);
    if (is_named) release.successor = n3;
    const Effects effects = raft.step(at(10ms), released(release, {.id = n1, .to = n3}));
    EXPECT_EQ(sent<VoteRequest>(effects).size(), is_named ? 2U : 0U);
    if (is_named) continue;
    EXPECT_EQ(effects.wake_at.value(), at(60ms))
        << "expected n3 to wait a twentieth of the promise period, so that n1 can campaign first";
  }
}

// A leader that sends a Release has cleaned up, for example by removing its virtual IP. If the
// promises merely expire, there is no such guarantee.
TEST(Release, proves_a_clean_leader_change_only_if_no_other_term_came_in_between) {
  for (const Term between : {Term{1}, Term{2}}) {
    Following it;
    static_cast<void>(it.raft.step(at(10ms), released(of(n2, Term{1}), {.id = n2})));
    if (between != Term{1}) {
      static_cast<void>(it.raft.step(at(11ms), request_vote({.id = n3, .term = between})));
    }
    const Instant asked = wait_until_it_asks(it.raft, at(20ms));
    static_cast<void>(answer_vote(it.raft, asked, n3));
    static_cast<void>(answer_vote(it.raft, asked, n3));
    ASSERT_TRUE(is<Leader>(it.raft));
    const bool knows_all = it.raft.unclean_change_at() < asked;
    EXPECT_EQ(knows_all, between == Term{1});
  }
}

// n2 was elected because the promises to n3 had expired, and releases its lease immediately. It is
// still unknown whether n3 has cleaned up.
TEST(Release, does_not_prove_that_earlier_leaders_have_cleaned_up) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), heartbeat({.id = n3, .term = Term{3}})));
  static_cast<void>(it.raft.step(at(1100ms), heartbeat({.id = n2, .term = Term{4}})));
  static_cast<void>(it.raft.step(at(1101ms), released(of(n2, Term{4}), {.id = n2})));
  EXPECT_EQ(it.raft.unclean_change_at(), at(1100ms));
}

TEST(Release, is_not_needed_for_the_first_election_to_count_as_a_clean_leader_change) {
  const Elected first = leader({.config = voters(three, {}), .term = {}});
  EXPECT_EQ(first.raft.unclean_change_at(), Instant{});
  const Elected second = leader();
  EXPECT_EQ(second.raft.unclean_change_at(), second.now)
      << "expected an unclean leader change, because the leader of term 1 sent no Release";
}

TEST(Release, of_a_dead_incarnation_ends_promises_regardless_of_their_term) {
  Following it;
  const Effects effects =
      it.raft.step(at(10ms), released(of(n2, Term{0}, ReleaseReason::dead), {.id = n3}));
  EXPECT_EQ(effects.announce.value().cause.code, CauseCode::proof_of_death);
  EXPECT_EQ(vote_of(it.raft, at(10ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

// A promise ends only when it expires or when that exact incarnation is released.
TEST(Release, of_another_incarnation_does_not_end_a_promise) {
  Following it;
  Release earlier = of(n2, Term{9}, ReleaseReason::dead);
  earlier.incarnation.starts = 0;
  static_cast<void>(it.raft.step(at(10ms), released(earlier, {.id = n3})));
  Release other_bits = of(n2, Term{9}, ReleaseReason::dead);
  other_bits.incarnation.nonce.back() = 1;
  static_cast<void>(it.raft.step(at(11ms), released(other_bits, {.id = n3})));
  static_cast<void>(
      it.raft.step(at(12ms), released(of(n3, Term{9}, ReleaseReason::dead), {.id = n3})));
  EXPECT_EQ(vote_of(it.raft, at(13ms), {.id = n3, .term = Term{2}, .starts = 2, .saves = 20}),
            Ballot::promised_to_another);
}

TEST(Release, for_an_earlier_term_does_not_end_a_promise_made_in_a_later_term) {
  Raft raft = node();
  const Sender goose{.id = n2, .term = Term{3}};
  static_cast<void>(raft.step(at(0ms), heartbeat(goose)));
  const Effects effects = raft.step(at(1ms), released(of(n2, Term{2}), goose));
  EXPECT_FALSE(effects.announce);
  EXPECT_EQ(vote_of(raft, at(2ms), {.id = n3, .term = Term{4}}), Ballot::promised_to_another);
}

// n1 made a promise to n2 in term 1 and renewed it in term 3. A delayed Release for term 1 must not
// end the renewed promise, because n2's lease might depend on it.
TEST(Release, for_an_earlier_term_does_not_end_a_renewed_promise) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), heartbeat({.id = n2, .term = Term{3}}, Round{2})));
  static_cast<void>(it.raft.step(at(11ms), released(of(n2, Term{1}), {.id = n2})));
  EXPECT_EQ(vote_of(it.raft, at(12ms), {.id = n3, .term = Term{4}}), Ballot::promised_to_another);
}

// A heartbeat that was sent before the Release must not renew the promise.
TEST(Release, invalidates_delayed_heartbeats_of_its_term) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), released(of(n2, Term{1}), {.id = n2})));
  const Effects late = it.raft.step(at(11ms), heartbeat({.id = n2}, Round{2}));
  EXPECT_EQ(reply_in<HeartbeatReply>(late).value().refused,
            HeartbeatRefusal::incarnation_was_released);
  EXPECT_EQ(vote_of(it.raft, at(12ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

TEST(Release, invalidates_delayed_vote_requests_of_its_term) {
  Following it;
  static_cast<void>(
      it.raft.step(at(10ms), released(of(n2, Term{2}, ReleaseReason::lost_election), {.id = n2})));
  EXPECT_EQ(vote_of(it.raft, at(11ms), {.id = n2, .term = Term{2}}),
            Ballot::incarnation_was_released);
  EXPECT_EQ(ballot_in(it.raft.step(at(12ms), request_pre_vote({.id = n2, .term = Term{1}}))),
            Ballot::incarnation_was_released);
}

// The same incarnation can lead again in a later term.
TEST(Release, does_not_affect_later_terms_of_the_same_incarnation) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), released(of(n2, Term{1}), {.id = n2})));
  EXPECT_EQ(vote_of(it.raft, at(11ms), {.id = n2, .term = Term{2}}), Ballot::granted);
  const Effects again = it.raft.step(at(12ms), heartbeat({.id = n2, .term = Term{2}}, Round{9}));
  EXPECT_EQ(reply_in<HeartbeatReply>(again).value().refused, std::nullopt);
}

TEST(Release, applies_to_the_incarnation_it_names_and_not_to_its_sender) {
  Following it;
  const Effects effects = it.raft.step(at(10ms), request_pre_vote({.id = n3}, of(n2, Term{1})));
  EXPECT_EQ(ballot_in(effects), Ballot::granted)
      << "expected the pre-vote to be granted, because the attached Release applies first (rule 0)";
  static_cast<void>(it.raft.step(at(11ms), request_vote({.id = n3, .term = Term{2}})));
  EXPECT_EQ(vote_of(it.raft, at(12ms), {.id = n2, .term = Term{3}}), Ballot::promised_to_another)
      << "expected n1 to keep its promise to n3, because n3 only forwarded n2's Release";
}

// n2 has restarted, and messages from its new incarnation can arrive before the Release of the old
// one.
TEST(Release, of_an_earlier_incarnation_applies_even_after_a_newer_incarnation_was_seen) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), request_pre_vote({.id = n2, .starts = 2, .saves = 20})));
  const Release next_life{life(n2, 2), Term{2}, ReleaseReason::lost_election, std::nullopt};
  static_cast<void>(
      it.raft.step(at(11ms), released(next_life, {.id = n2, .starts = 2, .saves = 20})));
  static_cast<void>(
      it.raft.step(at(12ms), released(of(n2, Term{0}, ReleaseReason::dead), {.id = n2})));
  EXPECT_EQ(vote_of(it.raft, at(13ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

// n2 reconnects before n1 learns of its death.
TEST(Release, of_a_dead_leader_is_accepted_even_if_it_has_already_restarted) {
  Following it;
  static_cast<void>(it.raft.step(at(10ms), LinkUp{life(n2, 2), 20, "", true}));
  const Release death = of(n2, Term{0}, ReleaseReason::dead);
  const Effects effects = it.raft.step(at(11ms), released(death, {.id = n2}));
  EXPECT_EQ(effects.announce.value().cause.code, CauseCode::proof_of_death);
}

// Otherwise any node could silence n2 indefinitely by releasing a future incarnation.
TEST(Release, of_an_unknown_incarnation_is_ignored) {
  for (const ReleaseReason reason : {ReleaseReason::dead, ReleaseReason::handover}) {
    Following it;
    Release later = of(n2, Term{9}, reason);
    later.incarnation.starts = 9;
    const Effects effects = it.raft.step(at(10ms), released(later, {.id = n3}));
    EXPECT_TRUE(effects.send.empty());
    EXPECT_FALSE(effects.announce);
    const Effects next = it.raft.step(at(11ms), heartbeat({.id = n2}, Round{2}));
    EXPECT_EQ(reply_in<HeartbeatReply>(next).value().refused, std::nullopt);
  }
}

TEST(Release, does_not_raise_the_term) {
  Following it;
  const Effects effects =
      it.raft.step(at(10ms), released(of(n2, Term{1}), {.id = n3, .term = Term{6}}));
  EXPECT_EQ(it.raft.record().term, Term{1});
  EXPECT_FALSE(effects.persist);
}

TEST(Release, of_a_losing_candidate_does_not_affect_the_followers_of_a_leader) {
  Following it;
  const Effects effects =
      it.raft.step(at(10ms), released(of(n3, Term{2}, ReleaseReason::lost_election), {.id = n3}));
  EXPECT_GE(effects.wake_at.value(), at(1s));
  EXPECT_FALSE(effects.announce);
}

TEST(Release, that_names_its_receiver_is_ignored) {
  auto [raft, now] = settled_leader();
  const Release rumour{raft.self(), Term{9}, ReleaseReason::dead, std::nullopt};
  static_cast<void>(raft.step(now, released(rumour, {.id = n2, .term = raft.record().term})));
  EXPECT_TRUE(raft.leader());
}

// A Release of a later incarnation proves that the earlier ones have ended, even if this node has
// only heard about them from others.
TEST(Releases, of_a_newer_incarnation_cover_the_older_ones) {
  Releases releases;
  EXPECT_TRUE(releases.accept({life(n2, 3), Term{5}, ReleaseReason::handover, std::nullopt}));
  EXPECT_TRUE(releases.covers(life(n2, 2), Term{9}));
  EXPECT_FALSE(releases.covers(life(n2, 4), Term{1}));
  EXPECT_FALSE(releases.accept({life(n2, 2), Term{9}, ReleaseReason::dead, std::nullopt}));
}

TEST(Releases, are_limited_in_number_and_evict_the_oldest) {
  Releases releases;
  for (std::uint64_t i = 1; i <= Releases::entries_max + 1; ++i) {
    EXPECT_TRUE(releases.accept(of(NodeId{i}, Term{3})));
  }
  EXPECT_FALSE(releases.covers(life(NodeId{1}), Term{3}));
  EXPECT_TRUE(releases.covers(life(NodeId{2}), Term{3}));
}

}  // namespace
}  // namespace duckduckgoose::test
