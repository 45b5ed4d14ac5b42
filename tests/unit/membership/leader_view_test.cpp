#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "flock.hpp"
#include "test_cluster.hpp"

/// Reconciliation with real leaders: the core accepts the changes that reconcile() proposes, and
/// the leader stays in office.
namespace duckduckgoose::membership {
namespace {

using std::chrono_literals::operator""min;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using testing::ElementsAre;

TEST(LeaderView, exists_only_on_the_leader) {
  Flock flock;
  const NodeId second = flock.join();
  EXPECT_FALSE(leader_view_of(flock.core(second), flock.now()));
  EXPECT_TRUE(leader_view_of(*flock.leader(), flock.now()));
}

// Reconciliation runs after every step, so it must not examine each of a thousand ducks.
TEST(LeaderView, can_omit_observers_that_get_no_heartbeats) {
  Flock flock;
  for (int i = 0; i < 20; ++i) flock.join();
  flock.run(1s);
  const Raft& leader = *flock.leader();
  const auto peers = [&](ObserverFilter observers) {
    return leader_view_of(leader, flock.now(), {}, {}, observers)->peers;
  };
  EXPECT_EQ(peers(ObserverFilter::all).size(), 20U);
  const std::vector<PeerView> few = peers(ObserverFilter::promotable);
  EXPECT_EQ(few.size(), 4 + Raft::heartbeat_observers_max);
  EXPECT_EQ(std::ranges::count(few, true, &PeerView::is_voter), 4);
  EXPECT_EQ(std::ranges::count(few, true, &PeerView::has_acked), std::ssize(few));
}

TEST(LeaderView, does_not_exist_during_a_handover) {
  Flock flock;
  Raft leader = *flock.leader();
  (void)leader.step(flock.now(), WorkBegan{});
  (void)leader.step(flock.now(), StandAside{flock.now() + 1s});
  (void)leader.step(flock.now(), DrainRequest{ReleaseReason::stopped, {}, Ticket{1}});
  EXPECT_NE(leader.leader(), nullptr);
  EXPECT_FALSE(leader_view_of(leader, flock.now()));
}

TEST(LeaderView, reports_a_change_in_flight_until_a_new_leader_has_claimed_the_configuration) {
  Flock flock;
  flock.join();
  flock.join();
  flock.run(100ms);
  flock.kill(NodeId{1});
  for (int i = 0; i < 3000 && flock.leader() == nullptr; ++i) flock.run(1ms);
  ASSERT_NE(flock.leader(), nullptr);
  EXPECT_FALSE(flock.leader()->has_claimed_configuration());
  EXPECT_TRUE(leader_view_of(*flock.leader(), flock.now())->in_flight);
  flock.run(150ms);
  EXPECT_TRUE(flock.leader()->has_claimed_configuration());
  EXPECT_FALSE(leader_view_of(*flock.leader(), flock.now())->in_flight);
}

TEST(LeaderView, promotes_the_second_node_only_together_with_the_third) {
  Flock flock;
  flock.join();
  flock.run(1s);
  EXPECT_THAT(flock.voters(), ElementsAre(1));
  flock.join();
  flock.run(100ms);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 3));
  EXPECT_THAT(flock.reasons(), ElementsAre(ChangeReason::pair_is_there, ChangeReason::even_count));
  flock.join();
  flock.join();
  flock.run(100ms);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 3, 4, 5));
}

TEST(LeaderView, undoes_the_addition_of_a_voter_that_dies_immediately) {
  Flock flock;
  const auto tenure = flock.leader()->leadership().own_tenure;
  flock.join();
  flock.kill_on_change(ChangeReason::pair_is_there);
  flock.join();
  flock.run(5s);
  ASSERT_NE(flock.leader(), nullptr);
  EXPECT_EQ(flock.leader()->leadership().own_tenure, tenure);
  EXPECT_THAT(flock.voters(), ElementsAre(1));
  EXPECT_THAT(flock.reasons(),
              ElementsAre(ChangeReason::pair_is_there, ChangeReason::newcomer_is_silent));
}

TEST(LeaderView, undoes_a_removal_that_cannot_take_effect) {
  Flock flock;
  const auto tenure = flock.leader()->leadership().own_tenure;
  flock.join();
  flock.join();
  flock.run(100ms);
  flock.reasons();
  flock.freeze(NodeId{2});
  flock.remove(NodeId{3});
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2));
  flock.run(5s);
  ASSERT_NE(flock.leader(), nullptr);
  EXPECT_EQ(flock.leader()->leadership().own_tenure, tenure);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 3));
  EXPECT_THAT(flock.reasons(),
              ElementsAre(ChangeReason::removal_was_asked, ChangeReason::majority_is_silent));
}

TEST(LeaderView, shrinks_to_one_voter_when_one_of_three_is_removed) {
  Flock flock;
  const auto tenure = flock.leader()->leadership().own_tenure;
  flock.join();
  flock.join();
  flock.run(100ms);
  flock.remove(NodeId{3});
  EXPECT_THAT(flock.voters(), ElementsAre(1));
  EXPECT_THAT(flock.reasons(),
              ElementsAre(ChangeReason::pair_is_there, ChangeReason::even_count,
                          ChangeReason::removal_was_asked, ChangeReason::even_count));
  EXPECT_EQ(flock.leader()->leadership().own_tenure, tenure);
}

TEST(LeaderView, replaces_a_dead_voter_and_drops_two_that_have_no_replacement) {
  Flock flock;
  const auto tenure = flock.leader()->leadership().own_tenure;
  for (int i = 0; i < 5; ++i) flock.join();
  flock.run(1s);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 3, 4, 5));
  flock.kill(NodeId{3});
  flock.run(29s);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 3, 4, 5));
  flock.run(2s);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 4, 5, 6));
  flock.reasons();
  flock.kill(NodeId{4});
  flock.kill(NodeId{6});
  flock.run(119s);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 4, 5, 6));
  flock.run(2s);
  EXPECT_THAT(flock.voters(), ElementsAre(1, 2, 5));
  EXPECT_THAT(flock.reasons(),
              ElementsAre(ChangeReason::dead_are_many, ChangeReason::dead_leaves_even));
  flock.run(10min);
  EXPECT_EQ(flock.leader()->leadership().own_tenure, tenure);
  EXPECT_THAT(flock.reasons(), ElementsAre());
}

TEST(LeaderView, removes_the_only_voter_after_it_has_handed_over) {
  Flock flock;
  flock.join();
  flock.run(200ms);
  flock.remove(NodeId{1});
  flock.run(200ms);
  ASSERT_NE(flock.leader(), nullptr);
  EXPECT_EQ(flock.leader()->self().id, NodeId{2});
  EXPECT_THAT(flock.voters(), ElementsAre(2));
  EXPECT_EQ(flock.leader()->record().config.removed_by(NodeId{1}), RemovedBy::operator_);
  EXPECT_FALSE(flock.core(NodeId{1}).is_voter());
  EXPECT_THAT(flock.reasons(), ElementsAre(ChangeReason::removal_needs_a_successor,
                                           ChangeReason::removal_was_asked));
}

// Otherwise the previous leader could never succeed the current one.
TEST(LeaderView, marks_the_node_that_has_handed_over_for_only_two_promises) {
  Flock flock;
  flock.join();
  flock.run(200ms);
  flock.remove(NodeId{1});
  flock.run(200ms);
  ASSERT_NE(flock.leader(), nullptr);
  const Instant elected = flock.leader()->leader()->since;
  const auto is_marked_after = [&](Duration time) {
    const auto leader_view = leader_view_of(*flock.leader(), elected + time);
    return leader_view.value().peers.at(0).has_handed_over;
  };
  EXPECT_TRUE(is_marked_after(2 * promise_default - 1ms));
  EXPECT_FALSE(is_marked_after(2 * promise_default));
}

TEST(LeaderView, removes_the_leader_of_three_voters_after_it_has_handed_over) {
  Flock flock;
  for (int i = 0; i < 3; ++i) flock.join();
  flock.run(200ms);
  flock.reasons();
  flock.remove(NodeId{1});
  flock.run(200ms);
  ASSERT_NE(flock.leader(), nullptr);
  EXPECT_THAT(flock.voters(), ElementsAre(2, 3, 4));
  EXPECT_THAT(flock.reasons(),
              ElementsAre(ChangeReason::removal_was_asked, ChangeReason::even_count));
}

// The next leader might not know about the pending removals, and could hand over to a node that is
// to be removed.
TEST(LeaderView, removes_other_nodes_first_if_the_leader_is_also_to_be_removed) {
  const auto next = [](std::string_view voters, std::string_view observers,
                       const std::vector<std::uint64_t>& removals) {
    TestCluster made = cluster(voters, observers);
    made.leader_view.removals = ids(removals);
    const auto change = reconcile(made.config, made.leader_view);
    return change ? to_text(change->edit, Numbers{}) : std::string{};
  };
  EXPECT_EQ(next("1 2 3", "4 5", {1, 2}), "remove voter 2");
  EXPECT_EQ(next("1 2 3 4", "5", {1, 4}), "remove voter 4");
  EXPECT_EQ(next("1 2 3", "4 5", {1, 5}), "bar 5");
  EXPECT_EQ(next("1 2 3", "4 5", {1}), "");
}

TEST(LeaderView, hands_over_for_the_leaders_removal_only_if_no_change_is_in_flight) {
  const auto due = [](std::string_view voters, std::optional<InFlightChange> in_flight) {
    TestCluster made = cluster(voters, "");
    made.leader_view.removals = ids({1});
    made.leader_view.in_flight = std::move(in_flight);
    return handover_due(made.config, made.leader_view);
  };
  EXPECT_EQ(due("1 2 3", {}), NodeId{2});
  EXPECT_EQ(due("1 2 3", InFlightChange{}), std::nullopt);
  EXPECT_EQ(due("1 2o 3o", {}), std::nullopt);
}

// `duckduckgoose remove` fails immediately with these reasons.
TEST(LeaderView, reports_why_a_node_cannot_be_removed) {
  Flock flock;
  const auto why_not = [&](std::uint64_t number) {
    const Raft& leader = *flock.leader();
    return why_not_remove(leader.record().config, *leader_view_of(leader, flock.now()),
                          NodeId{number});
  };
  EXPECT_EQ(why_not(1), Outcome::last_leader);
  EXPECT_EQ(why_not(2), Outcome::unknown_node);
  flock.join();
  flock.run(200ms);
  EXPECT_EQ(why_not(1), std::nullopt);
  EXPECT_EQ(why_not(2), std::nullopt);
  flock.remove(NodeId{2});
  EXPECT_EQ(why_not(1), Outcome::last_leader);
  EXPECT_EQ(why_not(2), std::nullopt);
}

}  // namespace
}  // namespace duckduckgoose::membership
