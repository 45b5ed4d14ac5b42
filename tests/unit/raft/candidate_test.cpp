#include <gtest/gtest.h>

#include "scene.hpp"

/// Pre-votes, campaigns and their outcomes: thesis 3.4, 9.6; rules 3, 5 and 8.
namespace duckduckgoose::test {
namespace {

Raft linked_node() {
  Raft raft = node();
  for (const NodeId id : {n2, n3})
    static_cast<void>(raft.step(at(0ms), LinkUp{life(id), 1, "", true}));
  return raft;
}

struct Asking {
  Raft raft = linked_node();
  Instant now = wait_until_it_asks(raft, at(0ms));
};

struct Campaigning : Asking {
  Effects effects = answer_vote(raft, now, n2);
  Instant give_up_at = std::get<Candidate>(raft.role()).give_up_at;
};

// Thesis 9.6: a node asks whether it would win before it increments its term.
TEST(PreCandidate, requests_pre_votes_without_incrementing_its_term) {
  Raft raft = node();
  Effects effects = raft.step(at(0ms), Tick{});
  const Instant asks_at = effects.wake_at.value();
  effects = raft.step(asks_at, Tick{});
  const auto requests = sent<VoteRequest>(effects);
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_TRUE(requests[0].pre);
  EXPECT_EQ(requests[0].asked, Term{2});
  EXPECT_EQ(raft.record().term, Term{1});
  EXPECT_FALSE(effects.persist);
}

// Thesis 3.4: a candidate increments its term, votes for itself and saves both before it requests
// votes.
TEST(PreCandidate, campaigns_once_a_majority_would_vote_for_it) {
  Campaigning it;
  EXPECT_TRUE(is<Candidate>(it.raft));
  EXPECT_EQ(it.effects.persist.value().term, Term{2});
  EXPECT_EQ(it.effects.persist.value().voted_for, n1);
  EXPECT_EQ(it.effects.persist.value().promise_max, 1s)
      << "expected the candidate to save its promise to itself (rule 4)";
  EXPECT_EQ(sent<VoteRequest>(it.effects).size(), 2U);
  EXPECT_FALSE(sent<VoteRequest>(it.effects).front().pre);
}

TEST(PreCandidate, counts_only_replies_to_its_latest_pre_vote_request) {
  Asking it;
  const auto round = std::get<PreCandidate>(it.raft.role()).round;
  const VoteReply stale{true, Term{2}, Round{round.value - 1}, Ballot::granted};
  static_cast<void>(it.raft.step(it.now, Received{message({.id = n2}, stale)}));
  EXPECT_TRUE(is<PreCandidate>(it.raft));
  const VoteReply other_term{true, Term{3}, round, Ballot::granted};
  static_cast<void>(it.raft.step(it.now, Received{message({.id = n2}, other_term)}));
  EXPECT_TRUE(is<PreCandidate>(it.raft));
}

// Rule 7: a voter with a newer configuration refuses and includes that configuration in its reply.
TEST(PreCandidate, installs_a_newer_configuration_from_a_refusal_and_retries) {
  Asking it;
  const auto& asking = std::get<PreCandidate>(it.raft.role());
  const Sender newer{.id = n2, .config = voters(three, {Term{1}, 5})};
  const VoteReply refusal{true, asking.asked, asking.round, Ballot::configuration_is_old};
  const Effects effects = it.raft.step(it.now, Received{message(newer, refusal, true)});
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{1}, 5}));
  EXPECT_LE(effects.wake_at.value(), it.now + 2ms);
  EXPECT_LE(wait_until_it_asks(it.raft, it.now), it.now + 2ms);
}

TEST(PreCandidate, learns_of_a_higher_term_from_a_refusal) {
  Asking it;
  const auto& asking = std::get<PreCandidate>(it.raft.role());
  const VoteReply refusal{true, asking.asked, asking.round, Ballot::term_is_old};
  static_cast<void>(it.raft.step(it.now, Received{message({.id = n2, .term = Term{8}}, refusal)}));
  EXPECT_EQ(it.raft.record().term, Term{8});
  static_cast<void>(wait_until_it_asks(it.raft, it.now));
  EXPECT_EQ(std::get<PreCandidate>(it.raft.role()).asked, Term{9});
}

TEST(PreCandidate, becomes_a_follower_on_a_heartbeat) {
  Asking it;
  const Effects effects = it.raft.step(it.now, heartbeat({.id = n3}));
  EXPECT_EQ(effects.announce.value().leader, life(n3));
}

// Thesis 3.4: a candidate with a majority of the votes becomes the leader of the term.
TEST(Candidate, becomes_leader_with_a_majority_of_votes) {
  Campaigning it;
  const Effects effects = answer_vote(it.raft, it.now, n3);
  EXPECT_EQ(effects.announce.value().own_tenure.value().term, Term{2});
  EXPECT_EQ(effects.announce.value().own_tenure.value().token, Token{1'000'002});
  EXPECT_EQ(effects.announce.value().cause.electors, (std::vector{n1, n3}));
  EXPECT_EQ(sent<Heartbeat>(effects).size(), 2U);
}

// Rule 7: a new leader writes its own term into the configuration and saves it. It can announce its
// leadership before the save completes, because its lease depends only on the votes.
TEST(Candidate, writes_its_term_into_the_configuration_with_its_second_heartbeat) {
  Campaigning it;
  Effects effects = answer_vote(it.raft, it.now, n2);
  EXPECT_FALSE(effects.persist);
  ASSERT_EQ(sent<Heartbeat>(effects).size(), 2U);
  EXPECT_EQ(effects.send.front().stamp, (ConfigVersion{Term{1}, 1}));
  effects = it.raft.step(it.raft.leader()->heartbeat_at, Tick{});
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{2}, 2}));
  ASSERT_EQ(sent<Heartbeat>(effects).size(), 2U);
  EXPECT_EQ(effects.send.front().config.value().stamp, (ConfigVersion{Term{2}, 2}));
}

// A configuration with term 0 means that the cluster has never had a goose, and nodes are allowed
// to leave such a cluster. A new leader therefore replaces it immediately.
TEST(Candidate, writes_its_term_into_the_configuration_immediately_if_it_is_the_first_leader) {
  Configuration founded = voters({n1, n2, n3});
  founded.stamp.term = Term{};
  auto [raft, now] = campaigning_node({.config = founded});
  const Effects effects = answer_vote(raft, now, n2);
  ASSERT_TRUE(is<Leader>(raft));
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{raft.record().term, 2}));
}

// With two voters, n2 might leave after the first heartbeat. n1 can then drop n2 only if n2 has
// acknowledged a configuration from n1's term.
TEST(Candidate, writes_its_term_into_the_configuration_immediately_if_the_voter_count_is_even) {
  auto [raft, now] = campaigning_node({.config = voters({n1, n2})});
  Effects effects = answer_vote(raft, now, n2);
  ASSERT_TRUE(is<Leader>(raft));
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{2}, 2}));
  static_cast<void>(acknowledge(raft, now, n2, round_in(effects)));
  effects = raft.step(now, ChangeRequest{DropVoter{n2, {}}, Ticket{1}});
  EXPECT_EQ(outcome_in(effects), Outcome::in_force);
}

TEST(Candidate, counts_each_voter_only_once) {
  Raft raft = node({.config = voters({n1, n2, n3, n4, n5})});
  const Instant now = wait_until_it_asks(raft, at(0ms));
  static_cast<void>(answer_vote(raft, now, n2));
  static_cast<void>(answer_vote(raft, now, n2));
  EXPECT_TRUE(is<PreCandidate>(raft));
  static_cast<void>(answer_vote(raft, now, n3));
  static_cast<void>(answer_vote(raft, now, n2));
  static_cast<void>(answer_vote(raft, now, n2));
  EXPECT_TRUE(is<Candidate>(raft));
  static_cast<void>(answer_vote(raft, now, n4));
  EXPECT_TRUE(is<Leader>(raft));
}

TEST(Candidate, ignores_votes_from_observers) {
  Campaigning it;
  static_cast<void>(answer_vote(it.raft, it.now, n4));
  EXPECT_TRUE(is<Candidate>(it.raft));
}

TEST(Candidate, does_not_count_a_pre_vote_as_a_vote) {
  Campaigning it;
  const auto& candidate = std::get<Candidate>(it.raft.role());
  const VoteReply pre{true, Term{2}, candidate.round.id, Ballot::granted};
  static_cast<void>(it.raft.step(it.now, Received{message({.id = n2, .term = Term{2}}, pre)}));
  EXPECT_TRUE(is<Candidate>(it.raft));
}

TEST(Candidate, ignores_a_vote_from_an_earlier_round) {
  Campaigning it;
  const auto& candidate = std::get<Candidate>(it.raft.role());
  const VoteReply old{false, Term{2}, Round{candidate.round.id.value - 1}, Ballot::granted};
  static_cast<void>(it.raft.step(it.now, Received{message({.id = n2, .term = Term{2}}, old)}));
  EXPECT_TRUE(is<Candidate>(it.raft));
}

// Rule 5: votes that arrive after their promises have expired do not elect a leader.
TEST(Candidate, does_not_become_leader_on_expired_promises) {
  Campaigning it;
  const Effects effects = answer_vote(it.raft, it.now + minus_clock_drift(1s), n2);
  EXPECT_FALSE(it.raft.leader());
  EXPECT_TRUE(has_trace(effects, TraceKind::lost_election));
}

// Rule 8: a candidate that has lost releases its voters.
TEST(Candidate, releases_its_voters_after_losing_the_election) {
  Campaigning it;
  static_cast<void>(answer_vote(it.raft, it.now, n2, Ballot::vote_is_given));
  EXPECT_TRUE(is<Candidate>(it.raft));
  const Effects effects = answer_vote(it.raft, it.now, n3, Ballot::vote_is_given);
  EXPECT_TRUE(is<Follower>(it.raft));
  const auto releases = sent<Release>(effects);
  ASSERT_EQ(releases.size(), 2U);
  EXPECT_EQ(releases[0], (Release{life(n1), Term{2}, ReleaseReason::lost_election, std::nullopt}));
}

// A disconnected voter cannot reply, so waiting for it would only delay the next election.
TEST(Candidate, gives_up_immediately_if_the_connected_voters_cannot_elect_it) {
  Campaigning it;
  static_cast<void>(it.raft.step(it.now, LinkDown{n2}));
  const Effects effects = answer_vote(it.raft, it.now, n3, Ballot::vote_is_given);
  EXPECT_TRUE(has_trace(effects, TraceKind::lost_election));
}

TEST(PreCandidate, ignores_a_handover_request) {
  Asking it;
  static_cast<void>(it.raft.step(it.now, DrainRequest{.reason = ReleaseReason::stopped}));
  EXPECT_TRUE(is<PreCandidate>(it.raft));
}

TEST(PreCandidate, becomes_a_follower_when_it_stands_aside) {
  Asking it;
  static_cast<void>(it.raft.step(it.now, StandAside{it.now + 1s}));
  EXPECT_TRUE(is<Follower>(it.raft));
}

TEST(Candidate, abandons_the_election_if_no_voter_replies) {
  Campaigning it;
  const Effects effects = it.raft.step(it.give_up_at, Tick{});
  EXPECT_TRUE(has_trace(effects, TraceKind::lost_election));
  EXPECT_EQ(sent<Release>(effects).size(), 2U);
}

// Rule 5: a node that has abandoned a term can no longer lead in it, so a late vote is ignored.
TEST(Candidate, cannot_win_an_election_that_it_has_abandoned) {
  Campaigning it;
  const auto round = std::get<Candidate>(it.raft.role()).round.id;
  static_cast<void>(it.raft.step(it.give_up_at, Tick{}));
  const VoteReply late{false, Term{2}, round, Ballot::granted};
  static_cast<void>(
      it.raft.step(it.give_up_at, Received{message({.id = n2, .term = Term{2}}, late)}));
  EXPECT_FALSE(it.raft.leader());
}

// On slow disks, a short promise might never allow an election: if a save takes 20 ms, a vote takes
// 40 ms, which is more than half of a 50 ms promise.
TEST(Candidate, requests_a_longer_promise_after_votes_arrived_too_late) {
  Campaigning it;
  const auto give_up_in_vain = [&](Duration vote_takes) {
    const SentRound round = std::get<Candidate>(it.raft.role()).round;
    const Term term = it.raft.record().term;
    static_cast<void>(it.raft.step(std::get<Candidate>(it.raft.role()).give_up_at, Tick{}));
    const Instant comes_at = round.sent_at + vote_takes;
    const VoteReply late{false, term, round.id, Ballot::granted};
    static_cast<void>(it.raft.step(comes_at, Received{message({.id = n2, .term = term}, late)}));
    it.now = wait_until_it_asks(it.raft, comes_at);
    const Effects effects = answer_vote(it.raft, it.now, n2);
    return sent<VoteRequest>(effects).front().promise;
  };
  EXPECT_EQ(give_up_in_vain(900ms), 2700ms);
  EXPECT_EQ(give_up_in_vain(1min), 6s) << "expected the requested promise to be capped at 6 s";
}

// Thesis 3.4: a candidate that hears from the leader of its term follows it. It also releases its
// own voters.
TEST(Candidate, follows_the_leader_of_its_term) {
  Campaigning it;
  const Effects effects = it.raft.step(it.now, heartbeat({.id = n3, .term = Term{2}}));
  EXPECT_EQ(effects.announce.value().leader, life(n3));
  EXPECT_EQ(sent<Release>(effects).size(), 2U);
}

TEST(Candidate, steps_down_and_votes_for_a_candidate_with_a_higher_term) {
  Campaigning it;
  const Effects effects = it.raft.step(it.now, request_vote({.id = n3, .term = Term{3}}));
  EXPECT_EQ(ballot_in(effects), Ballot::granted);
  EXPECT_EQ(effects.persist.value().voted_for, n3);
}

TEST(Candidate, refuses_its_vote_to_other_candidates_of_its_term) {
  Campaigning it;
  EXPECT_EQ(vote_of(it.raft, it.now, {.id = n3, .term = Term{2}}), Ballot::vote_is_given);
}

// Thesis 3.4: a node votes once per term, even if the election is lost.
TEST(Candidate, keeps_its_vote_for_itself_after_losing_the_election) {
  Campaigning it;
  static_cast<void>(answer_vote(it.raft, it.now, n2, Ballot::vote_is_given));
  static_cast<void>(answer_vote(it.raft, it.now, n3, Ballot::vote_is_given));
  EXPECT_EQ(it.raft.record().voted_for, n1);
  EXPECT_EQ(vote_of(it.raft, it.now, {.id = n3, .term = Term{2}}), Ballot::vote_is_given);
}

// Rule 9: a node that has lost its disk is a new node, even at the same address.
TEST(Candidate, ignores_the_vote_of_a_new_node_at_a_voters_address) {
  Campaigning it;
  static_cast<void>(it.raft.step(it.now, LinkUp{life(n4), 1, member(n2).address, true}));
  static_cast<void>(answer_vote(it.raft, it.now, n4));
  EXPECT_TRUE(is<Candidate>(it.raft));
}

// The votes were cast under the configuration of the campaign, so a newer configuration ends the
// campaign.
TEST(Candidate, abandons_the_election_when_it_receives_a_newer_configuration) {
  Campaigning it;
  const Sender newer{.id = n2, .term = Term{2}, .config = voters({n1, n2, n3, n4}, {Term{1}, 5})};
  const Effects effects = it.raft.step(it.now, Received{message(newer, HeartbeatReply{}, true)});
  EXPECT_TRUE(has_trace(effects, TraceKind::lost_election));
  EXPECT_EQ(it.raft.record().config.stamp, (ConfigVersion{Term{1}, 5}));
}

// A single voter depends on no other node, so the pre-vote and the election take a single step.
TEST(Candidate, becomes_leader_immediately_as_the_only_voter) {
  Raft raft = node({.config = voters({n1})});
  const Effects effects = raft.step(at(0ms), Tick{});
  EXPECT_EQ(effects.announce.value().own_tenure.value().term, Term{2});
  EXPECT_EQ(effects.persist.value().promise_max, 0s)
      << "expected no saved promise, because nothing relies on the lease yet (rule 6)";
}

}  // namespace
}  // namespace duckduckgoose::test
