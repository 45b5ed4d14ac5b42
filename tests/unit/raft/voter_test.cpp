#include <gtest/gtest.h>

#include "scene.hpp"

/// How a voter responds to vote requests: thesis 3.4, 3.6, 3.8, 4.2.3, 9.6; rules 1, 2 and 3.
namespace duckduckgoose::test {
namespace {

// Thesis 3.4: a server votes for at most one candidate in a term, first come, first served.
TEST(Voter, gives_one_vote_per_term) {
  Raft voter = node();
  const Effects first = voter.step(at(5ms), request_vote({.id = n2, .term = Term{2}}));
  EXPECT_EQ(ballot_in(first), Ballot::granted);
  EXPECT_EQ(first.persist.value().voted_for, n2);
  // The promise to n2 has expired by then, but the vote still stands.
  const Effects second = voter.step(at(2s), request_vote({.id = n3, .term = Term{2}}));
  EXPECT_EQ(ballot_in(second), Ballot::vote_is_given);
  EXPECT_FALSE(second.persist);
}

// Thesis 3.4: a vote stands for the whole term. Following that term's leader does not clear it.
TEST(Voter, keeps_its_vote_when_it_follows_the_leader_of_the_same_term) {
  Raft voter = node({.term = Term{2}, .voted_for = n1});
  static_cast<void>(voter.step(at(1ms), heartbeat({.id = n2, .term = Term{2}})));
  EXPECT_EQ(voter.record().voted_for, n1);
  EXPECT_EQ(vote_of(voter, at(2s), {.id = n3, .term = Term{2}}), Ballot::vote_is_given);
}

// Thesis 3.8: the first reply might have been lost.
TEST(Voter, grants_a_repeated_request_from_the_same_candidate) {
  Raft voter = node();
  static_cast<void>(voter.step(at(5ms), request_vote({.id = n2, .term = Term{2}})));
  EXPECT_EQ(vote_of(voter, at(6ms), {.id = n2, .term = Term{2}}), Ballot::granted);
}

// Thesis 3.8: the term and the vote are saved together, in the step that sends the reply.
TEST(Voter, persists_its_term_and_vote_before_replying) {
  Raft voter = node();
  const Effects effects = voter.step(at(5ms), request_vote({.id = n2, .term = Term{5}}));
  EXPECT_EQ(effects.persist.value().term, Term{5});
  EXPECT_EQ(effects.persist.value().voted_for, n2);
  EXPECT_EQ(effects.persist.value().promise_max, 1s);
  EXPECT_EQ(reply_in<VoteReply>(effects).value().asked, Term{5});
}

// Thesis 3.8: a vote in the voter's current term changes only the vote, but must still be saved.
TEST(Voter, saves_a_vote_that_does_not_change_its_term) {
  Raft voter = node({.term = Term{5}, .promised = 1s});
  const Effects effects = voter.step(at(2s), request_vote({.id = n2, .term = Term{5}}));
  EXPECT_EQ(ballot_in(effects), Ballot::granted);
  EXPECT_EQ(effects.persist.value().voted_for, n2);
}

// Thesis 3.3: the reply tells the candidate about the newer term.
TEST(Voter, refuses_a_request_with_a_stale_term_and_replies_with_its_own_term) {
  Raft voter = node({.term = Term{7}});
  const Effects effects = voter.step(at(5ms), request_vote({.id = n2, .term = Term{6}}));
  EXPECT_EQ(ballot_in(effects), Ballot::term_is_old);
  EXPECT_EQ(effects.send.front().term, Term{7});
}

// Rule 7 (OPODIS 2021): a candidate's configuration must be at least as new as the voter's.
TEST(Voter, refuses_a_candidate_with_an_older_configuration_and_sends_its_own) {
  Raft voter = node({.config = voters(three, {Term{1}, 4})});
  const Effects effects = voter.step(at(5ms), request_vote({.id = n2, .term = Term{2}}));
  EXPECT_EQ(ballot_in(effects), Ballot::configuration_is_old);
  EXPECT_EQ(effects.send.front().config.value().stamp, (ConfigVersion{Term{1}, 4}));
}

TEST(Voter, compares_configurations_by_term_before_version) {
  Raft voter = node({.config = voters(three, {Term{2}, 3}), .term = Term{2}});
  const Sender older{.id = n2, .term = Term{3}, .config = voters(three, {Term{1}, 9})};
  EXPECT_EQ(vote_of(voter, at(5ms), older), Ballot::configuration_is_old);
}

// Thesis 4.2.3: while a voter is bound by a promise to a leader, a request with a higher term does
// not even raise the voter's term.
TEST(Voter, ignores_a_higher_term_during_a_promise_to_another_node) {
  Raft voter = node();
  static_cast<void>(voter.step(at(1ms), heartbeat({.id = n2})));
  const Effects effects = voter.step(at(999ms), request_vote({.id = n3, .term = Term{9}}));
  EXPECT_EQ(ballot_in(effects), Ballot::promised_to_another);
  EXPECT_EQ(voter.record().term, Term{1});
  EXPECT_FALSE(effects.persist);
  EXPECT_EQ(vote_of(voter, at(1001ms), {.id = n3, .term = Term{9}}), Ballot::granted);
}

// The promise takes precedence even if there is another reason to refuse the request.
TEST(Voter, ignores_a_higher_term_during_a_promise_even_if_the_senders_configuration_is_old) {
  Raft voter = node({.config = voters(three, {Term{1}, 4})});
  static_cast<void>(
      voter.step(at(1ms), heartbeat({.id = n2, .config = voters(three, {Term{1}, 4})})));
  const Effects effects = voter.step(at(2ms), request_pre_vote({.id = n3, .term = Term{9}}));
  EXPECT_EQ(ballot_in(effects), Ballot::promised_to_another);
  EXPECT_EQ(effects.send.front().config.value().stamp, (ConfigVersion{Term{1}, 4}))
      << "expected the refusal to carry the voter's newer configuration";
  EXPECT_EQ(voter.record().term, Term{1});
}

// The network can deliver a vote request twice. By the time the duplicate arrives, the candidate
// might be the leader, and the voter must not forget that.
TEST(Voter, grants_a_duplicate_request_from_its_leader_and_keeps_following_it) {
  Raft voter = node();
  static_cast<void>(voter.step(at(1ms), request_vote({.id = n2, .term = Term{2}})));
  static_cast<void>(voter.step(at(2ms), heartbeat({.id = n2, .term = Term{2}})));
  const Effects doubled = voter.step(at(3ms), request_vote({.id = n2, .term = Term{2}}));
  EXPECT_EQ(ballot_in(doubled), Ballot::granted);
  EXPECT_FALSE(doubled.announce);
}

// Rule 1: if a request is refused because of a promise, only its configuration is installed.
TEST(Voter, installs_the_configuration_of_a_request_that_it_refuses) {
  Raft voter = node();
  static_cast<void>(voter.step(at(1ms), heartbeat({.id = n2})));
  const Sender newer{.id = n3, .term = Term{1}, .config = voters(three, {Term{1}, 8})};
  const Effects effects = voter.step(
      at(2ms), Received{message(newer, VoteRequest{true, Term{2}, Round{1}, 1s, {}}, true)});
  EXPECT_EQ(ballot_in(effects), Ballot::promised_to_another);
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{1}, 8}));
}

TEST(Voter, refuses_a_candidate_outside_its_configuration) {
  Raft voter = node();
  EXPECT_EQ(vote_of(voter, at(5ms), {.id = n4, .term = Term{2}}), Ballot::candidate_is_no_voter);
  EXPECT_EQ(voter.record().term, Term{1})
      << "expected an unchanged term, because n4 is not in the configuration (rule 1)";
}

TEST(Voter, refuses_to_vote_for_a_witness) {
  Configuration config = voters({n1, n3});
  config.add(member(n2, false));
  Raft voter = node({.config = config});
  const Sender witness{.id = n2, .term = Term{2}, .config = config};
  EXPECT_EQ(vote_of(voter, at(5ms), witness), Ballot::candidate_may_not_lead);
}

TEST(Voter, refuses_to_vote_if_it_is_only_an_observer) {
  Raft observer = node({.self = n4});
  EXPECT_EQ(vote_of(observer, at(5ms), {.id = n2, .term = Term{2}, .to = n4}),
            Ballot::voter_is_no_voter);
}

// Thesis 9.6: a pre-vote does not affect the vote, the timer, the promise or the term.
TEST(Voter, does_not_change_state_when_it_grants_a_pre_vote) {
  Raft voter = node();
  const Effects effects = voter.step(at(2ms), request_pre_vote({.id = n2}));
  EXPECT_EQ(ballot_in(effects), Ballot::granted);
  EXPECT_EQ(reply_in<VoteReply>(effects).value().asked, Term{2});
  EXPECT_FALSE(effects.persist);
  EXPECT_EQ(voter.record().term, Term{1});
  EXPECT_FALSE(voter.barred_until());
  EXPECT_EQ(vote_of(voter, at(3ms), {.id = n3, .term = Term{2}}), Ballot::granted);
}

// Rule 1: the term that a pre-vote asks about is never adopted, but the sender's own term is.
TEST(Voter, adopts_the_term_of_the_sender_of_a_pre_vote_request) {
  Raft voter = node();
  const Effects effects = voter.step(at(2ms), request_pre_vote({.id = n2, .term = Term{6}}));
  EXPECT_EQ(effects.persist.value().term, Term{6});
  EXPECT_EQ(ballot_in(effects), Ballot::granted);
}

TEST(Voter, refuses_a_pre_vote_for_the_same_reasons_as_a_vote) {
  Raft voter = node({.config = voters(three, {Term{1}, 4}), .term = Term{3}, .voted_for = n3});
  const Sender fresh{.id = n2, .term = Term{2}, .config = voters(three, {Term{1}, 4})};
  EXPECT_EQ(ballot_in(voter.step(at(1ms), request_pre_vote(fresh))), Ballot::vote_is_given);
  const Sender old_config{.id = n2, .term = Term{3}};
  EXPECT_EQ(ballot_in(voter.step(at(2ms), request_pre_vote(old_config))),
            Ballot::configuration_is_old);
}

// Rule 3: a promise to a leader does not prevent a pre-vote for that leader.
TEST(Voter, grants_a_pre_vote_to_its_own_leader) {
  Raft voter = node();
  static_cast<void>(voter.step(at(1ms), heartbeat({.id = n2})));
  EXPECT_EQ(ballot_in(voter.step(at(2ms), request_pre_vote({.id = n2}))), Ballot::granted);
}

// Granting a vote is a promise to the candidate (rule 5: a vote is the first acknowledgement).
TEST(Voter, refuses_other_candidates_for_a_promise_period_after_voting) {
  Raft voter = node();
  static_cast<void>(voter.step(at(5ms), request_vote({.id = n2, .term = Term{2}})));
  EXPECT_EQ(vote_of(voter, at(1004ms), {.id = n3, .term = Term{3}}), Ballot::promised_to_another);
}

// Rule 9: a message must not raise the term by more than 2^32. The only exception is a fresh node's
// first configuration.
TEST(Voter, refuses_a_term_that_is_far_too_high) {
  Raft voter = node();
  const Effects far =
      voter.step(at(5ms), request_vote({.id = n2, .term = Term{1 + term_jump_max + 1}}));
  EXPECT_EQ(reply_in<Rejected>(far).value().refusal, Refusal::term_jump);
  EXPECT_EQ(vote_of(voter, at(6ms), {.id = n2, .term = Term{1 + term_jump_max}}), Ballot::granted);
}

// The limit on term jumps also applies to the term of a configuration attached to a message.
TEST(Voter, refuses_a_configuration_whose_term_is_far_too_high) {
  Raft voter = node();
  const auto refusal_of = [&](Term term) {
    const Sender sender{.id = n2, .config = voters(three, {term, 1})};
    const Event event = Received{message(sender, Heartbeat{Round{1}, 1s, {}}, true)};
    const auto rejected = reply_in<Rejected>(voter.step(at(5ms), event));
    return rejected ? std::optional{rejected->refusal} : std::nullopt;
  };
  EXPECT_EQ(refusal_of(Term{1 + term_jump_max + 1}), Refusal::term_jump);
  EXPECT_EQ(voter.record().term, Term{1});
  EXPECT_EQ(refusal_of(Term{1 + term_jump_max}), std::nullopt);
}

// A vote request carries its term twice. If the two differ, the voter must not record a vote in the
// wrong term.
TEST(Voter, ignores_a_request_whose_terms_contradict_each_other) {
  Raft voter = node();
  const Message forged =
      message({.id = n2, .term = Term{2}}, VoteRequest{false, Term{3}, Round{1}, 1s, {}});
  const Effects effects = voter.step(at(5ms), Received{forged});
  EXPECT_TRUE(effects.send.empty());
  EXPECT_FALSE(effects.persist);
}

}  // namespace
}  // namespace duckduckgoose::test
