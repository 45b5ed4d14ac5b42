#include "membership/reconcile.hpp"

#include "cases.hpp"

namespace duckduckgoose::membership {
namespace {

constexpr const char* undo_for_newcomer = "undo the last change: newcomer_is_silent";
constexpr const char* undo_for_majority = "undo the last change: majority_is_silent";

std::string removal_on_request(int voter) {
  return "remove voter " + std::to_string(voter) + " by operator: removal_was_asked";
}

// Observers that have acknowledged a heartbeat of this term are promoted in pairs: one voter
// becomes three, and three become five.
TEST(Reconciliation, promotes_observers_in_pairs) {
  expect_changes({
      {"a single node", "1", "", ""},
      {"one observer", "1", "2", ""},
      {"two observers", "1", "2 3", "add voter 2: pair_is_there"},
      {"the second node of the pair", "1 2", "3", "add voter 3: number_is_even"},
      {"three voters, one observer", "1 2 3", "4", ""},
      {"three voters, two observers", "1 2 3", "4 5", "add voter 4: pair_is_there"},
      {"four voters, one observer", "1 2 3 4", "5", "add voter 5: number_is_even"},
      {"at the limit of 5", "1 2 3 4 5", "6 7", ""},
      {"limit 7", "1 2 3 4 5", "6 7", "add voter 6: pair_is_there", 7},
      {"limit 3", "1 2 3", "4 5", "", 3},
      {"limit 1", "1", "2 3", "", 1},
      {"limit 4 is rounded down to 3", "1 2 3", "4 5", "", 4},
      {"one of three voters is unresponsive", "1 2 3~5s", "4 5", "add voter 4: pair_is_there"},
      {"one of three voters is disconnected", "1 2 3u", "4 5", "add voter 4: pair_is_there"},
      {"two of three voters are unresponsive", "1 2~5s 3u", "4 5", ""},
  });
}

TEST(Reconciliation, promotes_only_responsive_observers) {
  expect_changes({
      {"one observer is unresponsive", "1", "2 3~400ms", ""},
      {"one observer is slow", "1", "2 3~200ms", ""},
      {"both observers respond in time", "1", "2~199ms 3~199ms", "add voter 2: pair_is_there"},
      {"one observer has acknowledged nothing in this term", "1", "2 3?", ""},
      {"one observer has no address", "1", "2 3@", ""},
      {"one observer is disconnected", "1", "2 3u", ""},
      {"two of four observers respond", "1", "2~9s 3 4?  5", "add voter 3: pair_is_there"},
  });
}

// A removed id never votes again, regardless of who removed it.
TEST(Reconciliation, never_promotes_a_removed_id) {
  expect_changes({
      {"one of two observers was removed", "1", "2 3", "", 5, {}, {3}},
      {"an observer was removed", "1", "2 3 4", "add voter 3: pair_is_there", 5, {}, {2}},
      {"an even number of voters", "1 2", "3", "demote voter 2: number_is_even", 5, {}, {3}},
      {"a voter is dead", "1 2 3~31s", "4", "", 5, {}, {4}},
      {"the leader needs a successor", "1", "2", "", 5, {1}, {2}},
      {"the observer is being removed", "1 2", "3", "demote voter 2: number_is_even", 5, {3}, {}},
  });
}

// With two voters, the leader promotes an observer or, if there is none, demotes the other voter.
// Likewise, four voters become five or three.
TEST(Reconciliation, never_settles_on_an_even_number_of_voters) {
  expect_changes({
      {"two voters, no observer", "1 2", "", "demote voter 2: number_is_even"},
      {"two voters, a slow observer", "1 2", "3~250ms", "demote voter 2: number_is_even"},
      {"four voters, no observer", "1 2 3 4", "", "demote voter 4: number_is_even"},
      {"four voters, one unresponsive", "1 2 3~340ms 4", "", "demote voter 3: voter_is_silent"},
      {"four voters, one unresponsive, and an observer", "1 2 3~340ms 4", "5",
       "add voter 5: number_is_even"},
      {"four voters, two unresponsive, so a promotion is too risky", "1 2 3~340ms 4~350ms", "5",
       "demote voter 4: voter_is_silent"},
      {"four voters, one dead", "1 2 3~31s 4", "", "remove voter 3 by upkeep: dead_leaves_even"},
      {"four voters, limit 3", "1 2 3 4", "5", "demote voter 4: number_is_even", 3},
      {"six voters, limit 5", "1 2 3 4 5 6", "7", "demote voter 6: number_is_even"},
      {"two voters, one unresponsive", "1 2~600ms", "", "demote voter 2: voter_is_silent"},
  });
}

// If a voter is not responding and another id appears at its address, the voter is replaced
// immediately.
TEST(Reconciliation, replaces_a_voter_whose_address_a_new_node_has_taken) {
  expect_changes({
      {"the voter is disconnected", "1 2 3!u", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"connected but unresponsive", "1 2 3!~334ms", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"the old voter has been removed", "1 2", "4@n3", "add voter 4: number_is_even"},
      {"the voter still responds", "1 2 3!", "4@n3", ""},
      {"the new node is at another address", "1 2 3!u", "4", ""},
      {"no other node has responded at the voter's address", "1 2 3u", "4@n3", ""},
      {"too few voters would respond", "1 2u 3!u", "4@n3", ""},
      {"the new node is a witness, and only one voter could lead", "1 2w 3!u", "4w@n3", ""},
      {"the new node can lead", "1 2w 3!u", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"the new node was removed", "1 2 3!u", "4@n3", "", 5, {}, {4}},
  });
}

// The second of two voters might die just after it was added, and the leader needs it for its
// lease. The leader therefore drops that voter, or undoes its addition, once it has not responded
// for a third of a promise.
TEST(Reconciliation, drops_an_unresponsive_second_voter_before_the_quorum_is_lost) {
  expect_changes({
      {"in force, still responsive", "1 2~332ms", "3~9s", "demote voter 2: number_is_even"},
      {"in force, unresponsive", "1 2~334ms", "", "demote voter 2: voter_is_silent"},
      {"in force, unresponsive, an observer", "1 2~334ms", "3", "demote voter 2: voter_is_silent"},
      {"in force, disconnected", "1 2u", "3", "demote voter 2: voter_is_silent"},
      {"in flight, disconnected", "1 2ou", "", undo_for_majority, 5, {}, {}, "1"},
      {"in flight, still responsive", "1 2o~332ms", "", "", 5, {}, {}, "1"},
      {"in flight, unresponsive", "1 2o~334ms", "", undo_for_newcomer, 5, {}, {}, "1"},
      {"in flight, down, two observers", "1 2o~334ms", "3 4", undo_for_newcomer, 5, {}, {}, "1"},
      {"in flight, 4th voter down", "1 2 3 4o~334ms", "5", undo_for_newcomer, 5, {}, {}, "1 2 3"},
  });
}

TEST(Reconciliation, does_not_start_a_second_change_while_one_is_in_flight) {
  expect_changes({
      {"an observer could be promoted", "1 2o", "3", "", 5, {}, {}, "1"},
      {"an operator requests a removal", "1 2 3o", "4 5", "", 5, {4}, {}, "1 2"},
      {"stalled removal, undo possible", "1 2o~334ms", "3", undo_for_majority, 5, {}, {}, "1 2 3"},
      {"stalled removal, removed voter is down", "1 2o~334ms", "3~5s", "", 5, {}, {}, "1 2 3"},
      {"an old voter is unresponsive", "1 2~2s 3 4o", "", "", 5, {}, {}, "1 2 3"},
      {"old and new voter down", "1 2~2s 3 4o~400ms", "", undo_for_newcomer, 5, {}, {}, "1 2 3"},
      {"the new voter has only just disconnected", "1 2 3ou", "", "", 5, {}, {}, "1 2"},
      {"too few old voters for an undo", "1 2~2s 3~1s 4o~400ms", "", "", 5, {}, {}, "1 2 3"},
  });
}

// Rule 7a: a majority must have acknowledged exactly the current configuration.
TEST(Reconciliation, changes_nothing_until_a_majority_has_the_current_configuration) {
  expect_changes({
      {"one of two voters is outdated", "1 2o", "3", ""},
      {"one of three voters is outdated", "1 2 3o", "4 5", "add voter 4: pair_is_there"},
      {"two of three voters are outdated", "1 2o 3o", "4 5", ""},
      {"three of five voters are outdated", "1 2 3o 4o 5o", "", "", 3},
      {"no voter has responded to the new leader yet", "1 2? 3?", "4 5", ""},
  });
}

// Rule 7b: the lease must remain valid under the next configuration.
TEST(Reconciliation, changes_nothing_if_too_few_voters_respond) {
  expect_changes({
      {"removing the responsive voter", "1 2 3~2s", "", "", 5, {2}},
      {"removing the unresponsive voter", "1 2 3~2s", "", removal_on_request(3), 5, {3}},
      {"three voters: one dead, one unresponsive", "1 2~400ms 3~31s", "4", ""},
      {"five voters: one dead, one unresponsive", "1 2 3 4~400ms 5~31s", "6",
       "remove voter 5 by upkeep: dead_is_replaced"},
      {"a pair is waiting, but there is no quorum", "1 2~400ms 3~400ms", "4 5", ""},
      {"too few of four voters respond to grow or shrink", "1 2~400ms 3~400ms 4~500ms", "5", ""},
      {"limit 3, two unresponsive", "1 2 3 4~400ms 5~500ms", "", "demote voter 5: limit_is_lower",
       3},
      {"limit 3, three unresponsive", "1 2 3~400ms 4~400ms 5~500ms", "", "", 3},
  });
}

// A voter that has been dead for replace_after is removed first, and then a live observer is added.
TEST(Reconciliation, replaces_a_dead_voter_with_an_observer) {
  expect_changes({
      {"dead for 29 s", "1 2 3~29s", "4", ""},
      {"dead for 30 s", "1 2 3~30s", "4", "remove voter 3 by upkeep: dead_is_replaced"},
      {"the dead voter has been removed", "1 2", "4", "add voter 4: number_is_even", 5, {}, {3}},
      {"there is no observer", "1 2 3~30s", "", ""},
      {"a pair of observers is waiting", "1 2 3~30s", "4 5",
       "remove voter 3 by upkeep: dead_is_replaced"},
      {"two dead voters, for 31 s and 32 s", "1 2 3~31s 4~32s 5", "6",
       "remove voter 4 by upkeep: dead_is_replaced"},
      {"the observer died before its promotion", "1 2", "4~400ms",
       "demote voter 2: number_is_even"},
      {"the voter has never responded to this leader", "1 2 3?u~30s", "4",
       "remove voter 3 by upkeep: dead_is_replaced"},
  });
}

// If no observer can replace them, dead voters are dropped two at a time after shrink_after. That
// keeps the number of voters odd. At least three voters always remain.
TEST(Reconciliation, drops_two_dead_voters_that_cannot_be_replaced) {
  expect_changes({
      {"three voters, one dead", "1 2 3~9min", "", ""},
      {"five voters, one dead", "1 2 3 4 5~9min", "", ""},
      {"five voters, one dead for only 119 s", "1 2 3 4~119s 5~9min", "", ""},
      {"five voters, two dead", "1 2 3 4~120s 5~9min", "",
       "remove voter 5 by upkeep: dead_are_many"},
      {"second step", "1 2 3 4~120s", "", "remove voter 4 by upkeep: dead_leaves_even", 5, {}, {5}},
      {"both dead voters have been dropped", "1 2 3", "", "", 5, {}, {4, 5}},
      {"seven voters, two dead", "1 2 3 4 5 6~3min 7~3min", "",
       "remove voter 6 by upkeep: dead_are_many", 7},
      {"two of three dead voters have been dropped", "1 2 3 4 5~3min", "", "", 7},
      {"four voters and an observer", "1 2 3 4", "5", "add voter 5: number_is_even"},
  });
}

// With three or more voters, automatic changes always leave at least two that are allowed to lead.
TEST(Reconciliation, keeps_at_least_two_voters_that_can_lead) {
  expect_changes({
      {"both observers are witnesses", "1", "2w 3w", ""},
      {"one of two observers is a witness", "1", "2w 3", "add voter 3: pair_is_there"},
      {"two voters can already lead", "1 2 3w", "4w 5w", "add voter 4: pair_is_there"},
      {"the observer is a second witness", "1 2w", "3w", "demote voter 2: number_is_even"},
      {"one of four voters is a witness", "1 2w 3 4", "", "demote voter 2: number_is_even"},
      {"only a witness could replace the dead non-witness", "1 2~31s 3w", "4w", ""},
      {"a non-witness is available", "1 2~31s 3w", "4w 5",
       "remove voter 2 by upkeep: dead_is_replaced"},
      {"the dead non-witness has been removed", "1 3w", "4w 5", "add voter 5: number_is_even"},
      {"a witness can replace the dead witness", "1 2 3w~31s", "4w",
       "remove voter 3 by upkeep: dead_is_replaced"},
      {"two of three non-witnesses are dead", "1 2~3min 3~3min 4w 5w", "", ""},
      {"a non-witness and a witness are dead", "1 2 3~3min 4w~3min 5w", "",
       "remove voter 3 by upkeep: dead_are_many"},
      {"two of three non-witnesses are dead, and a witness is waiting", "1 2~3min 3~3min 4w 5w",
       "6w", "remove voter 2 by upkeep: dead_is_replaced"},
      {"four voters, and one of the two non-witnesses is dead", "1 2~31s 3w 4w", "",
       "demote voter 4: number_is_even"},
  });
}

// When an operator removes a voter, another one is demoted or an observer is promoted, so that the
// number of voters stays odd.
TEST(Reconciliation, removes_nodes_at_an_operators_request) {
  expect_changes({
      {"one of 3 voters", "1 2 3", "", removal_on_request(3), 5, {3}},
      {"two voters left, no observer", "1 2", "", "demote voter 2: number_is_even", 5, {3}, {3}},
      {"two voters left, an observer", "1 2", "4", "add voter 4: number_is_even", 5, {3}, {3}},
      {"one of 2 voters", "1 2", "3", removal_on_request(2), 5, {2}},
      {"one of 4 voters", "1 2 3 4", "5", removal_on_request(3), 5, {3}},
      {"another voter is dead", "1 2 3 4~31s 5", "6", removal_on_request(3), 5, {3}},
      {"a dead voter", "1 2 3~31s", "4", removal_on_request(3), 5, {3}},
      {"an observer", "1", "2 3", "bar 2: removal_was_asked", 5, {2}},
      {"n2 was already removed", "1", "2 3 4", "bar 4: removal_was_asked", 5, {2, 4}, {2}},
      {"the quorum needs the voter", "1 2 3~2s", "4", "add voter 4: removal_needs_a_voter", 5, {2}},
      {"one of 4 voters, while another is down", "1 2 3~2s 4", "", removal_on_request(2), 5, {2}},
      {"the quorum needs the voter, at the limit", "1 2 3~2s", "4", "", 3, {2}},
      {"an unresponsive voter", "1 2 3 4~2s 5~2s", "6", removal_on_request(4), 7, {4}},
  });
}

// A leader never drops itself.
TEST(Reconciliation, lets_the_leader_hand_over_before_it_is_removed) {
  expect_changes({
      {"there is no other node", "1", "", "", 5, {1}},
      {"the only other node is a witness", "1", "2w", "", 5, {1}},
      {"an observer can lead", "1", "2", "add voter 2: removal_needs_a_successor", 5, {1}},
      {"an observer can lead, limit 1", "1", "2", "add voter 2: removal_needs_a_successor", 1, {1}},
      {"the observer stands aside", "1", "2a", "", 5, {1}},
      {"the observer has just handed over", "1", "2g", "", 5, {1}},
      {"only the second is willing", "1", "2a 3", "add voter 3: removal_needs_a_successor", 5, {1}},
      {"the handover to the new voter is pending", "1 2", "3", "", 5, {1}},
      {"the successor is unresponsive", "1 2~334ms", "", "demote voter 2: voter_is_silent", 5, {1}},
      {"four voters, handover pending", "1 2 3 4", "5", "", 5, {1}},
      {"four voters, one down", "1 2 3~400ms 4", "", "demote voter 3: voter_is_silent", 5, {1}},
      {"three voters, handover pending", "1 2 3", "4 5", "", 5, {1}},
      {"the other voters are witnesses",
       "1 2w 3w",
       "4",
       "add voter 4: removal_needs_a_successor",
       3,
       {1}},
      {"the quorum needs the leader",
       "1 2 3~2s",
       "4",
       "add voter 4: removal_needs_a_voter",
       5,
       {1}},
      {"the quorum needs the leader, no observer", "1 2 3~2s", "", "", 5, {1}},
      {"the only possible successor is unresponsive",
       "1 2~2s 3w",
       "4 5",
       "add voter 4: removal_needs_a_voter",
       5,
       {1}},
  });
}

TEST(Reconciliation, demotes_voters_when_the_limit_is_lowered) {
  expect_changes({
      {"all voters rank equally", "1 2 3 4 5", "", "demote voter 5: limit_is_lower", 3},
      {"one is unresponsive", "1 2 3~400ms 4 5", "", "demote voter 3: limit_is_lower", 3},
      {"one is a witness", "1 2w 3 4 5", "", "demote voter 2: limit_is_lower", 3},
      {"limit 1", "1 2 3", "", "demote voter 3: limit_is_lower", 1},
      {"a limit of 0 counts as 1", "1 2 3", "", "demote voter 3: limit_is_lower", 0},
  });
}

TEST(Reconciliation, records_a_voters_new_address) {
  expect_changes({
      {"a voter has moved", "1 2@b9 3", "", "2 is now at b9: address_is_new"},
      {"no voter has moved", "1 2 3", "", ""},
      {"an observer has moved", "1 2 3", "4@b9", ""},
      {"the moved voter is disconnected", "1 2u@b9 3", "", ""},
      {"a promotion is also due", "1 2@b9 3", "4 5", "add voter 4: pair_is_there"},
      {"the address belongs to another voter", "1 2@n3 3", "", ""},
      {"two voters have swapped addresses", "1 2@n3 3@n2", "", "2 is now at n3: address_is_new"},
      {"the address belongs to a dead voter", "1 2@n3 3~31s", "", "2 is now at n3: address_is_new"},
  });
}

TEST(Reconciliation, does_not_promote_a_node_with_the_address_of_a_responsive_voter) {
  expect_changes({
      {"the address of a responsive follower", "1 2 3", "4@n2 5", ""},
      {"the address of the leader", "1 2 3", "4@n1 5", ""},
      {"the address of a dead voter", "1 2~31s 3", "4@n2",
       "remove voter 2 by upkeep: dead_is_replaced"},
  });
}

// The promise can be longer than replace_after. A voter that might still be bound by its promise
// does not count as dead.
TEST(Reconciliation, does_not_treat_a_voter_as_dead_within_a_promise_period) {
  TestCluster made = cluster("1 2 3~31s", "4");
  made.config.promise = std::chrono::seconds{60};
  EXPECT_EQ(next_change(made), "");
  made = cluster("1 2 3~60s", "4");
  made.config.promise = std::chrono::seconds{60};
  EXPECT_EQ(next_change(made), "remove voter 3 by upkeep: dead_is_replaced");
}

TEST(Reconciliation, proposes_nothing_if_a_stalled_change_cannot_be_undone) {
  TestCluster made = cluster("1 2o~400ms", "");
  made.leader_view.in_flight = InFlightChange{std::nullopt};
  EXPECT_EQ(next_change(made), "");
}

TEST(Reconciliation, explains_each_change_in_a_readable_message) {
  const auto line = [](const Case& it) {
    const TestCluster made = cluster_of(it);
    return to_text(reconcile(made.config, made.leader_view).value(), made.config, made.leader_view,
                   Numbers{});
  };
  EXPECT_EQ(
      line({"", "1", "2 3", ""}),
      "promoting 2 to voter: two more nodes are available, so the cluster is growing to 3 voters");
  EXPECT_EQ(line({"", "1 2", "3", ""}),
            "promoting 3 to voter: the number of voters should be odd (2 voters cannot survive a "
            "failure)");
  EXPECT_EQ(line({"", "1 2 3 4", "", ""}),
            "demoting 4 to observer: the number of voters should be odd (4 voters cannot survive "
            "more failures than 3 can)");
  EXPECT_EQ(line({"", "1 2 3~31s", "4", ""}),
            "removing 3: unreachable for 31s, and another node can take its place");
  EXPECT_EQ(
      line({"", "1 2o~334ms", "", "", 5, {}, {}, "1"}),
      "reverting the last change to the voters: the new voter 2 has been unreachable for 334ms");
  EXPECT_EQ(line({"", "1 2o~334ms", "3", "", 5, {}, {}, "1 2 3"}),
            "reverting the last change to the voters: only 1 of 2 voters are responding");
  EXPECT_EQ(line({"", "1 2 3 4 5", "", "", 3}),
            "demoting 5 to observer: there are 5 voters, but the limit is 3");
  EXPECT_EQ(line({"", "1 2@b9 3", "", ""}),
            "changing the address of n2 to b9: the node is now responding at the new address");
}

}  // namespace
}  // namespace duckduckgoose::membership
