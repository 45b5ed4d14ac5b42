#include <gtest/gtest.h>

#include "scene.hpp"

/// Configuration changes: rule 7; logless dynamic reconfiguration, OPODIS 2021.
namespace duckduckgoose::test {
namespace {

std::optional<Outcome> ask(Raft& raft, Instant now, Edit edit) {
  return outcome_in(raft.step(now, ChangeRequest{std::move(edit), Ticket{1}}));
}

/// A leader whose heartbeat all voters and the observer n4 have acknowledged.
Elected leader_with_observer() {
  Elected it = settled_leader();
  static_cast<void>(it.raft.step(it.now, LinkUp{life(n4), 10, "localhost:4004", true}));
  it.now = run_round(it.raft, {n2, n3, n4});
  return it;
}

TEST(Change, takes_effect_once_a_majority_of_the_new_voters_has_acknowledged_it) {
  auto [raft, now] = leader_with_observer();
  const Effects effects = raft.step(now, ChangeRequest{AddVoter{member(n4)}, Ticket{3}});
  EXPECT_EQ(effects.persist.value().config.stamp, (ConfigVersion{Term{2}, 3}));
  EXPECT_TRUE(effects.persist.value().config.has(n4));
  EXPECT_EQ(sent<Heartbeat>(effects).size(), 3U);
  EXPECT_TRUE(effects.answers.empty());
  EXPECT_TRUE(acknowledge(raft, now, n2, round_in(effects)).answers.empty())
      << "expected no response yet, because two of four voters are not a majority";
  const Effects in_force = acknowledge(raft, now, n4, round_in(effects));
  EXPECT_EQ(in_force.answers, (std::vector{Answer{Ticket{3}, Outcome::in_force, {}}}));
}

TEST(Change, is_sent_with_heartbeats_until_it_is_acknowledged) {
  auto [raft, now] = settled_leader();
  const auto carries = [](const Effects& effects, NodeId to) {
    return std::ranges::any_of(effects.send,
                               [to](const Message& it) { return it.to == to && it.config; });
  };
  Effects effects = raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{3}});
  static_cast<void>(acknowledge(raft, now, n2, round_in(effects)));
  effects = raft.step(raft.leader()->heartbeat_at, Tick{});
  EXPECT_FALSE(carries(effects, n2));
  EXPECT_TRUE(carries(effects, n3));
}

// Rule 7a: the configuration does not change until a majority has acknowledged the current one. The
// response lists the voters that have not.
TEST(Change, is_refused_until_a_majority_has_the_current_configuration) {
  auto [raft, now] = leader();
  now = raft.leader()->heartbeat_at;
  static_cast<void>(raft.step(now, Tick{}));
  const Effects effects = raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{3}});
  EXPECT_EQ(effects.answers, (std::vector{Answer{Ticket{3}, Outcome::voters_silent, {n2, n3}}}))
      << "expected a refusal, because n2 and n3 have not acknowledged the new term's configuration";
}

// Rule 7: it is not enough that a majority has acknowledged the configuration of an earlier term.
TEST(Change, is_refused_until_the_new_leaders_term_is_committed_to_the_configuration) {
  auto [raft, now] = campaigning_node();
  const Effects first = answer_vote(raft, now, n2);
  for (const NodeId id : {n2, n3}) static_cast<void>(acknowledge(raft, now, id, round_in(first)));
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 2s}), Outcome::change_in_flight);

  // With a one-minute promise, the next heartbeat would otherwise take six seconds.
  EXPECT_LT(raft.leader()->heartbeat_at, now + 20ms);
  const Instant then = now + 20ms;
  EXPECT_EQ(ask(raft, then, ChangeSettings{.promise = 2s}), Outcome::change_in_flight);
  EXPECT_TRUE(raft.has_claimed_configuration());
}

// n2 has acknowledged the earlier term's configuration, and the new one differs only in its term
// and version, so n2 can take over without acknowledging the new one.
TEST(Change, that_only_updates_the_term_does_not_delay_a_handover) {
  auto [raft, now] = campaigning_node();
  const Effects first = answer_vote(raft, now, n2);
  static_cast<void>(acknowledge(raft, now, n2, round_in(first)));
  now = raft.leader()->heartbeat_at;
  static_cast<void>(raft.step(now, Tick{}));
  const Effects effects = raft.step(now, DrainRequest{ReleaseReason::handover, n2, Ticket{3}});
  EXPECT_EQ(effects.answers, (std::vector{Answer{Ticket{3}, Outcome::in_force, {}}}));
}

TEST(Change, is_refused_while_another_change_is_in_flight) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{3}}));
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 3s}), Outcome::change_in_flight);
}

// Rule 7b: the leader's lease must also be valid under the new configuration.
TEST(Change, is_refused_if_it_would_cost_the_leader_its_lease) {
  auto [alone, now] = leader({.config = voters({n1})});
  EXPECT_EQ(ask(alone, now, AddVoter{member(n2)}), Outcome::lease_would_end)
      << "expected a refusal, because the lease would depend on n2, which has acknowledged nothing";
  EXPECT_TRUE(alone.leader());
}

TEST(Change, that_adds_a_voter_counts_its_earlier_acknowledgements_towards_the_lease) {
  auto [alone, now] = leader({.config = voters({n1})});
  static_cast<void>(alone.step(now, LinkUp{life(n2), 10, "localhost:4002", true}));
  now = run_round(alone, {n2});
  const Effects changed = alone.step(now, ChangeRequest{AddVoter{member(n2)}, Ticket{1}});
  EXPECT_EQ(alone.lease_end(), now + minus_clock_drift(1s));
  EXPECT_EQ(changed.persist.value().promise_max, 1s)
      << "expected the leader to save its promise to itself, because there is now a second voter";
}

// n1 grants a 9 s hold and then lowers the promise to 1 s. n2 can join only once its promise covers
// the rest of the hold. Otherwise a later majority could elect another leader during the hold.
TEST(Change, of_voters_is_refused_during_a_hold_granted_under_a_longer_promise) {
  Configuration config = voters({n1});
  config.promise = 10s;
  auto [alone, now] = leader({.config = config});
  ASSERT_EQ(alone.step(now, Hold{9s}).held_until, now + 9s);
  static_cast<void>(alone.step(now, ChangeRequest{ChangeSettings{.promise = 1s}, Ticket{1}}));
  static_cast<void>(alone.step(now, LinkUp{life(n2), 10, "localhost:4002", true}));
  const auto join = [&] {
    const Instant at_time = run_round(alone, {n2});
    return ask(alone, at_time, AddVoter{member(n2)});
  };
  EXPECT_EQ(join(), Outcome::lease_would_end);
  Instant beat = alone.leader()->heartbeat_at;
  while (std::max(now + 9s, alone.lease_end().value()) > beat + minus_clock_drift(1s)) {
    static_cast<void>(alone.step(beat, Tick{}));
    beat = alone.leader()->heartbeat_at;
  }
  EXPECT_EQ(join(), std::nullopt)
      << "expected the change to be accepted and pending, because n2's promise now covers the hold";
}

/// n1 was elected with a 10 s promise, has granted a 9 s hold, and has lowered the promise to 1 s.
Elected leader_inside_a_longer_hold() {
  Configuration config = voters({n1, n2, n3, n4});
  config.promise = 10s;
  Elected it = settled_leader({.config = config});
  EXPECT_EQ(it.raft.step(it.now, Hold{9s}).held_until, it.now + 9s);
  const Effects lowered =
      it.raft.step(it.now, ChangeRequest{ChangeSettings{.promise = 1s}, Ticket{1}});
  for (const NodeId id : {n2, n3, n4}) {
    static_cast<void>(acknowledge(it.raft, it.now, id, round_in(lowered)));
  }
  return it;
}

// n1 is deposed and re-elected during its own hold. The votes of its new term promise only 1 s, but
// the hold is still in effect.
TEST(Change, of_voters_is_refused_during_a_hold_from_an_earlier_tenure) {
  auto [raft, now] = leader_inside_a_longer_hold();
  const Instant held = raft.held_until();
  static_cast<void>(raft.step(now, term_refusal(raft, n4, Term{5})));
  now = wait_until_it_asks(raft, now);
  for (int ballots = 0; ballots < 4; ++ballots) {
    static_cast<void>(answer_vote(raft, now, ballots % 2 == 0 ? n2 : n3));
    if (raft.leader()) break;
  }
  const auto drop = [&] {
    now = run_round(raft, {n2, n3});
    return ask(raft, now, DropVoter{n4, std::nullopt});
  };
  EXPECT_EQ(drop(), Outcome::lease_would_end);
  while (now + minus_clock_drift(1s) < held) EXPECT_EQ(drop(), Outcome::lease_would_end);
  while (raft.record().config.has(n4) && now < held + 1s) static_cast<void>(drop());
  EXPECT_FALSE(raft.record().config.has(n4));
}

TEST(Change, is_refused_by_a_follower) {
  Raft follower = node();
  EXPECT_EQ(ask(follower, at(1ms), ChangeSettings{.promise = 2s}), Outcome::not_leader);
}

TEST(Change, is_refused_while_the_leader_is_draining) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, WorkBegan{}));
  static_cast<void>(raft.step(now, DrainRequest{}));
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 2s}), Outcome::draining);
}

TEST(Change, that_changes_nothing_succeeds_immediately) {
  auto [raft, now] = settled_leader();
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 1s}), Outcome::in_force);
  EXPECT_EQ(ask(raft, now, AddVoter{member(n2)}), Outcome::in_force);
}

// Service tokens are derived from the version, so a leader might need a new version without any
// other change.
TEST(Change, can_increment_the_version_without_changing_anything_else) {
  auto [raft, now] = settled_leader();
  const Configuration before = raft.record().config;
  const Effects effects = raft.step(now, ChangeRequest{RenewVersion{}, Ticket{3}});
  EXPECT_TRUE(effects.answers.empty());
  EXPECT_FALSE(raft.configuration_is_in_force());
  const Effects settled = acknowledge(raft, now, n2, round_in(effects));
  EXPECT_EQ(settled.answers, (std::vector{Answer{Ticket{3}, Outcome::in_force, {}}}));
  EXPECT_TRUE(raft.configuration_is_in_force());
  Configuration after = raft.record().config;
  EXPECT_EQ(after.stamp.version, before.stamp.version + 1);
  after.stamp = before.stamp;
  EXPECT_EQ(after, before);
}

TEST(Change, that_is_invalid_is_refused_with_a_reason) {
  auto [raft, now] = settled_leader();
  EXPECT_EQ(ask(raft, now, DropVoter{n1, RemovedBy::operator_}), Outcome::is_leader);
  EXPECT_EQ(ask(raft, now, DropVoter{n5, std::nullopt}), Outcome::unknown_node);
  EXPECT_EQ(ask(raft, now, SetAddress{n5, "localhost:1"}), Outcome::unknown_node);
  EXPECT_EQ(ask(raft, now, BarNode{n2}), Outcome::out_of_range);
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 49ms}), Outcome::out_of_range);
  EXPECT_EQ(ask(raft, now, ChangeSettings{.promise = 61s}), Outcome::out_of_range);
  EXPECT_EQ(ask(raft, now, ChangeSettings{.limits = Limits{.voters = 4}}), Outcome::out_of_range);
  EXPECT_EQ(ask(raft, now, Undo{}), Outcome::nothing_to_undo);
}

// Rule 7: a change adds or drops only one voter, so that the majorities before and after it always
// overlap.
TEST(Change, adds_one_voter_at_a_time) {
  auto [raft, now] = leader_with_observer();
  static_cast<void>(raft.step(now, LinkUp{life(n5), 10, "localhost:4005", true}));
  const Effects effects = raft.step(now, ChangeRequest{AddVoter{member(n4)}, Ticket{3}});
  EXPECT_EQ(raft.record().config.members.size(), 4U);
  EXPECT_EQ(ask(raft, now, AddVoter{member(n5)}), Outcome::change_in_flight);
  EXPECT_FALSE(raft.record().config.has(n5))
      << "expected n5 to wait, because a majority has not acknowledged the addition of n4";
  for (const NodeId voter : {n2, n3, n4}) {
    static_cast<void>(acknowledge(raft, now, voter, round_in(effects)));
  }
  static_cast<void>(raft.step(now, ChangeRequest{AddVoter{member(n5)}, Ticket{4}}));
  EXPECT_TRUE(raft.record().config.has(n5));
}

// The removal is recorded so that the node's id can never become a voter again.
TEST(Change, records_the_removed_node_and_who_removed_it) {
  auto [raft, now] = settled_leader();
  const Effects effects =
      raft.step(now, ChangeRequest{DropVoter{n3, RemovedBy::operator_}, Ticket{1}});
  EXPECT_EQ(effects.persist.value().config.removed_by(n3), RemovedBy::operator_);
  static_cast<void>(acknowledge(raft, now, n2, round_in(effects)));
  EXPECT_EQ(ask(raft, now, AddVoter{member(n3)}), Outcome::unknown_node);
}

TEST(Change, that_bars_an_observer_notifies_the_observer_and_stops_sending_it_heartbeats) {
  auto [raft, now] = leader_with_observer();
  const Effects effects = raft.step(now, ChangeRequest{BarNode{n4}, Ticket{1}});
  EXPECT_EQ(effects.persist.value().config.removed_by(n4), RemovedBy::operator_);
  EXPECT_EQ(sent<Heartbeat>(effects).size(), 2U)
      << "expected heartbeats only for n2 and n3, because n4 is barred";
  ASSERT_TRUE(effects.notice) << "expected a notice that tells n4 that it is barred";
  EXPECT_TRUE(effects.notice.value().config.value().removed_by(n4));
}

TEST(Configuration, remembers_the_last_sixty_four_removed_ids) {
  Configuration config;
  for (std::uint64_t i = 0; i <= Configuration::removed_max; ++i)
    config.mark_removed(NodeId{i}, RemovedBy::upkeep);
  EXPECT_EQ(config.removed.size(), Configuration::removed_max);
  EXPECT_FALSE(config.removed_by(NodeId{0}));
  EXPECT_TRUE(config.removed_by(NodeId{1}));
}

// Rule 7: a leader can undo its own last change until a majority has acknowledged it.
TEST(Undo, restores_the_previous_members_under_the_next_version) {
  auto [raft, now] = leader_with_observer();
  static_cast<void>(raft.step(now, ChangeRequest{AddVoter{member(n4)}, Ticket{3}}));
  const Effects effects = raft.step(now, ChangeRequest{Undo{}, Ticket{4}});
  EXPECT_EQ(effects.answers, (std::vector{Answer{Ticket{3}, Outcome::leadership_lost, {}}}));
  EXPECT_EQ(raft.record().config.stamp, (ConfigVersion{Term{2}, 4}));
  EXPECT_FALSE(raft.record().config.has(n4));
  EXPECT_EQ(ask(raft, now, Undo{}), Outcome::nothing_to_undo)
      << "expected a refusal, because an undo cannot itself be undone";
}

TEST(Undo, is_refused_once_the_change_has_taken_effect) {
  auto [raft, now] = settled_leader();
  const Effects effects = raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{1}});
  static_cast<void>(acknowledge(raft, now, n2, round_in(effects)));
  EXPECT_EQ(ask(raft, now, Undo{}), Outcome::nothing_to_undo);
}

// Rule 5: a round that was sent under the old promise extends the lease by the old promise.
TEST(Settings, do_not_change_the_promise_of_heartbeats_that_were_already_sent) {
  auto [raft, now] = settled_leader();
  const Instant beat = raft.leader()->heartbeat_at;
  const Effects old_round = raft.step(beat, Tick{});
  static_cast<void>(
      raft.step(beat + 1ms, ChangeRequest{ChangeSettings{.promise = 10s}, Ticket{1}}));
  const Sender voter{.id = n2, .term = Term{2}, .config = voters(three, {Term{2}, 2})};
  static_cast<void>(raft.step(
      beat + 2ms, Received{message(voter, HeartbeatReply{round_in(old_round), std::nullopt})}));
  EXPECT_EQ(raft.lease_end(), beat + minus_clock_drift(1s));
}

// Rule 7: any node other than the leader installs a newer configuration, whoever sends it.
TEST(Configuration, is_installed_from_any_node_if_it_is_newer) {
  Raft observer = node({.self = n4});
  const Sender other{.id = n5, .config = voters({n1, n2, n4}, {Term{1}, 2}), .to = n4};
  static_cast<void>(observer.step(at(1ms), Received{message(other, HeartbeatReply{}, true)}));
  EXPECT_TRUE(observer.is_voter());
}

TEST(Leader, ignores_a_newer_configuration_from_a_follower_in_the_same_term) {
  auto [raft, now] = settled_leader();
  const Sender other{.id = n2, .term = Term{2}, .config = voters({n2, n3}, {Term{2}, 99})};
  static_cast<void>(
      raft.step(now, Received{message(other, HeartbeatReply{Round{1}, std::nullopt}, true)}));
  EXPECT_TRUE(raft.leader());
  EXPECT_TRUE(raft.record().config.has(n1));
}

TEST(Leader, installs_a_newer_configuration_that_deposes_it) {
  auto [raft, now] = settled_leader();
  const Sender other{.id = n4, .term = Term{3}, .config = voters({n2, n3, n4}, {Term{3}, 9})};
  const Effects effects =
      raft.step(now, Received{message(other, HeartbeatReply{Round{1}, std::nullopt}, true)});
  EXPECT_TRUE(effects.withdraw);
  EXPECT_FALSE(raft.is_voter());
  EXPECT_FALSE(raft.may_campaign());
}

TEST(Configuration, forgets_automatic_removals_before_those_by_an_operator) {
  Configuration config;
  config.mark_removed(n1, RemovedBy::operator_);
  config.mark_removed(n2, RemovedBy::upkeep);
  for (std::uint64_t i = 0; i < Configuration::removed_max - 1; ++i) {
    config.mark_removed(NodeId{1000 + i}, RemovedBy::operator_);
  }
  EXPECT_TRUE(config.removed_by(n1));
  EXPECT_FALSE(config.removed_by(n2));
}

// The list of removed nodes is bounded, so later removals can push this node out of it.
TEST(Node, removed_by_an_operator_stays_removed_even_if_the_cluster_forgets_it) {
  Configuration removed = voters({n2, n3}, {Term{1}, 5});
  removed.mark_removed(n1, RemovedBy::operator_);
  Past past;
  past.config = removed;
  Raft raft = node(past);
  Configuration next = voters({n2, n3}, {Term{1}, 99});
  for (std::uint64_t i = 0; i < Configuration::removed_max; ++i) {
    next.mark_removed(NodeId{1000 + i}, RemovedBy::operator_);
  }
  const Sender leader{.id = n2, .term = Term{1}, .config = next};
  static_cast<void>(
      raft.step(at(1ms), Received{message(leader, Notice{std::nullopt, Cause{}}, true)}));
  EXPECT_EQ(raft.record().config.removed_by(n1), RemovedBy::operator_);
}

TEST(Enrolled, node_adopts_the_cluster_id_and_term_however_high_the_term_is) {
  Record fresh;
  fresh.node = {n4, 1, true};
  Raft raft{count_start(fresh), {.nonce = {4}, .seed = 4}, at(0ms)};
  EXPECT_FALSE(raft.step(at(0ms), Tick{}).wake_at);
  const Term far{5 * term_jump_max};
  const Effects effects =
      raft.step(at(1ms), EnrolEvent{{"pond", cluster}, voters(three, {far, 3})});
  EXPECT_EQ(effects.persist.value().cluster.id, cluster);
  EXPECT_EQ(effects.persist.value().term, far);
}

TEST(Enrolled, node_becomes_leader_immediately_as_the_only_voter) {
  Record fresh;
  fresh.node = {n1, 1, true};
  Raft raft{count_start(fresh), {.nonce = {4}, .seed = 4}, at(0ms)};
  const Effects effects =
      raft.step(at(1ms), EnrolEvent{{"pond", cluster}, voters({n1}, {Term{0}, 1})});
  EXPECT_LE(effects.wake_at.value(), at(1ms));
  EXPECT_EQ(raft.step(at(1ms), Tick{}).announce.value().cause.code, CauseCode::founded);
}

// A node is given a cause at startup if, for example, an operator has just recovered the cluster.
TEST(Node, announces_its_leadership_with_the_cause_that_it_was_given_at_startup) {
  const Cause cause{.code = CauseCode::founded, .previous = n1};
  Raft raft{count_start(record_of({.config = voters({n1})})),
            {.nonce = {4}, .seed = 4, .cause = cause},
            at(0ms)};
  EXPECT_EQ(raft.leadership().cause, cause);
  EXPECT_EQ(raft.step(at(1ms), Tick{}).announce.value().cause.previous, n1);
}

// A voter that has been down since the bootstrap returns to a cluster that has had many leaders.
TEST(Node, does_not_attribute_its_election_to_a_bootstrap_if_there_were_earlier_leaders) {
  Raft raft{count_start(record_of({.config = voters({n1}, {Term{7}, 2})})),
            {.nonce = {4}, .seed = 4, .cause = {.code = CauseCode::founded}},
            at(0ms)};
  EXPECT_EQ(raft.step(at(1ms), Tick{}).announce.value().cause.code, CauseCode::promise_ran_out);
}

TEST(Observers, beyond_the_first_eight_get_notices_instead_of_heartbeats) {
  auto [raft, now] = settled_leader();
  for (std::uint64_t i = 10; i < 30; ++i) {
    const Effects linked = raft.step(now, LinkUp{life(NodeId{i}), 10, "localhost:1", true});
    EXPECT_EQ(sent<Notice>(linked).size(), 1U)
        << "expected one notice that tells the newly connected observer who the leader is";
  }
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  EXPECT_EQ(sent<Heartbeat>(round).size(), 2U + Raft::heartbeat_observers_max);
  const Effects changed =
      raft.step(raft.leader()->heartbeat_at, ChangeRequest{ChangeSettings{.promise = 2s}, {}});
  EXPECT_TRUE(changed.notice)
      << "expected an immediate notice of the change for the observers that get no heartbeats";
}

// n2 acknowledges the change, and then its reply to an earlier heartbeat arrives.
TEST(Leader, does_not_let_a_late_acknowledgement_override_a_newer_one) {
  auto [raft, now] = settled_leader();
  const Sender before{.id = n2, .term = Term{2}, .config = raft.record().config};
  const Round old_round = round_in(raft.step(raft.leader()->heartbeat_at, Tick{}));
  now = raft.leader()->last_round_at;
  const Effects changed = raft.step(now, ChangeRequest{ChangeSettings{.promise = 2s}, Ticket{1}});
  EXPECT_EQ(outcome_in(acknowledge(raft, now, n2, round_in(changed))), Outcome::in_force);
  static_cast<void>(
      raft.step(now, Received{message(before, HeartbeatReply{old_round, std::nullopt})}));
  EXPECT_EQ(raft.leader()->find(n2)->acked_stamp, raft.record().config.stamp);
}

TEST(Leader, tracks_what_each_node_has_acknowledged) {
  auto [raft, now] = leader_with_observer();
  EXPECT_EQ(raft.leader()->find(n4)->acked_stamp, raft.record().config.stamp);
  EXPECT_EQ(raft.leader()->find(n4)->heard_at, now);
  EXPECT_EQ(raft.leader()->find(n5), nullptr);
  EXPECT_EQ(raft.links().front().who, life(n4));
}

}  // namespace
}  // namespace duckduckgoose::test
