#include "membership/reconcile.hpp"

#include "cases.hpp"

namespace duckduckgoose::membership {
namespace {

// Observers that have acknowledged a heartbeat of this term are promoted in pairs: one voter
// becomes three, and three become five.
TEST(Reconciliation, promotes_observers_in_pairs) {
  expect_changes({
      {"alone", "1", "", ""},
      {"one observer is no pair", "1", "2", ""},
      {"two are", "1", "2 3", "add voter 2: pair_is_there"},
      {"back to back", "1 2", "3", "add voter 3: number_is_even"},
      {"three and one", "1 2 3", "4", ""},
      {"three and two", "1 2 3", "4 5", "add voter 4: pair_is_there"},
      {"four and one", "1 2 3 4", "5", "add voter 5: number_is_even"},
      {"five are enough", "1 2 3 4 5", "6 7", ""},
      {"seven wanted", "1 2 3 4 5", "6 7", "add voter 6: pair_is_there", 7},
      {"three wanted", "1 2 3", "4 5", "", 3},
      {"one wanted", "1", "2 3", "", 1},
      {"an even limit is the odd one below", "1 2 3", "4 5", "", 4},
      {"one of three voters is silent", "1 2 3~5s", "4 5", "add voter 4: pair_is_there"},
      {"one of three voters has no link", "1 2 3u", "4 5", "add voter 4: pair_is_there"},
      {"two of three voters do not answer", "1 2~5s 3u", "4 5", ""},
  });
}

TEST(Reconciliation, promotes_only_responsive_observers) {
  expect_changes({
      {"one is silent", "1", "2 3~400ms", ""},
      {"one was slow", "1", "2 3~200ms", ""},
      {"both are prompt", "1", "2~199ms 3~199ms", "add voter 2: pair_is_there"},
      {"nothing acknowledged in this term", "1", "2 3?", ""},
      {"one has no address at which others reach it", "1", "2 3@", ""},
      {"no link", "1", "2 3u", ""},
      {"the first two that answer", "1", "2~9s 3 4?  5", "add voter 3: pair_is_there"},
  });
}

// A removed id never votes again, regardless of who removed it.
TEST(Reconciliation, never_promotes_a_removed_id) {
  expect_changes({
      {"one of two is removed", "1", "2 3", "", 5, {}, {3}},
      {"another observer is promoted", "1", "2 3 4", "add voter 3: pair_is_there", 5, {}, {2}},
      {"also if the number is even", "1 2", "3", "demote voter 2: number_is_even", 5, {}, {3}},
      {"also if a voter is dead", "1 2 3~31s", "4", "", 5, {}, {4}},
      {"also if the leader needs a successor", "1", "2", "", 5, {1}, {2}},
      {"an operator has asked for its removal",
       "1 2",
       "3",
       "demote voter 2: number_is_even",
       5,
       {3},
       {}},
  });
}

// With two voters, the leader promotes an observer or, if there is none, demotes the other voter.
// Likewise, four voters become five or three.
TEST(Reconciliation, never_settles_on_an_even_number_of_voters) {
  expect_changes({
      {"two, alone", "1 2", "", "demote voter 2: number_is_even"},
      {"two, an observer that is slow", "1 2", "3~250ms", "demote voter 2: number_is_even"},
      {"four, alone", "1 2 3 4", "", "demote voter 4: number_is_even"},
      {"four, one silent", "1 2 3~340ms 4", "", "demote voter 3: voter_is_silent"},
      {"four, one silent, an observer", "1 2 3~340ms 4", "5", "add voter 5: number_is_even"},
      {"four, two silent: a new voter might not answer either", "1 2 3~340ms 4~350ms", "5",
       "demote voter 4: voter_is_silent"},
      {"four, one dead", "1 2 3~31s 4", "", "remove voter 3 by upkeep: dead_leaves_even"},
      {"four, three wanted", "1 2 3 4", "5", "demote voter 4: number_is_even", 3},
      {"six", "1 2 3 4 5 6", "7", "demote voter 6: number_is_even"},
      {"the leader itself stays", "1 2~600ms", "", "demote voter 2: voter_is_silent"},
  });
}

// If a voter is not responding and another id appears at its address, the voter is replaced
// immediately.
TEST(Reconciliation, replaces_a_voter_whose_address_a_new_node_has_taken) {
  expect_changes({
      {"at once", "1 2 3!u", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"silent, though linked", "1 2 3!~334ms", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"then the new node is added", "1 2", "4@n3", "add voter 4: number_is_even"},
      {"not while it answers", "1 2 3!", "4@n3", ""},
      {"the new node is at another address", "1 2 3!u", "4", ""},
      {"no other node was met at its address", "1 2 3u", "4@n3", ""},
      {"too few voters would answer", "1 2u 3!u", "4@n3", ""},
      {"the new node is a witness, and only one voter could lead", "1 2w 3!u", "4w@n3", ""},
      {"the new node may lead", "1 2w 3!u", "4@n3", "remove voter 3 by upkeep: lost_disk"},
      {"the new node was removed", "1 2 3!u", "4@n3", "", 5, {}, {4}},
  });
}

// The second of two voters might die just after it was added, and the leader needs it for its
// lease. The leader therefore drops that voter, or undoes its addition, once it has not responded
// for a third of a promise.
TEST(Reconciliation, drops_an_unresponsive_second_voter_before_the_quorum_is_lost) {
  expect_changes({
      {"in force, answered a moment ago", "1 2~332ms", "3~9s", "demote voter 2: number_is_even"},
      {"in force, silent", "1 2~334ms", "", "demote voter 2: voter_is_silent"},
      {"in force, silent, beside an observer", "1 2~334ms", "3", "demote voter 2: voter_is_silent"},
      {"in force, its link is lost", "1 2u", "3", "demote voter 2: voter_is_silent"},
      {"in flight, its link is lost",
       "1 2ou",
       "",
       "undo the last change: majority_is_silent",
       5,
       {},
       {},
       "1"},
      {"in flight, answers", "1 2o~332ms", "", "", 5, {}, {}, "1"},
      {"in flight, silent",
       "1 2o~334ms",
       "",
       "undo the last change: newcomer_is_silent",
       5,
       {},
       {},
       "1"},
      {"in flight, silent, beside observers",
       "1 2o~334ms",
       "3 4",
       "undo the last change: newcomer_is_silent",
       5,
       {},
       {},
       "1"},
      {"in flight, the fourth voter is silent",
       "1 2 3 4o~334ms",
       "5",
       "undo the last change: newcomer_is_silent",
       5,
       {},
       {},
       "1 2 3"},
  });
}

TEST(Reconciliation, does_not_start_a_second_change_while_one_is_in_flight) {
  expect_changes({
      {"no second change", "1 2o", "3", "", 5, {}, {}, "1"},
      {"not even for an operator", "1 2 3o", "4 5", "", 5, {4}, {}, "1 2"},
      {"a removal cannot come into force, and the removed voter still answers",
       "1 2o~334ms",
       "3",
       "undo the last change: majority_is_silent",
       5,
       {},
       {},
       "1 2 3"},
      {"... or is silent: an undo would not help", "1 2o~334ms", "3~5s", "", 5, {}, {}, "1 2 3"},
      {"another voter than the new one is silent", "1 2~2s 3 4o", "", "", 5, {}, {}, "1 2 3"},
      {"... and the new one",
       "1 2~2s 3 4o~400ms",
       "",
       "undo the last change: newcomer_is_silent",
       5,
       {},
       {},
       "1 2 3"},
      {"a newcomer that loses its link may be back at once", "1 2 3ou", "", "", 5, {}, {}, "1 2"},
      {"... and too few are left", "1 2~2s 3~1s 4o~400ms", "", "", 5, {}, {}, "1 2 3"},
  });
}

// Rule 7a: a majority must have acknowledged exactly the current configuration.
TEST(Reconciliation, changes_nothing_until_a_majority_has_the_current_configuration) {
  expect_changes({
      {"one of two voters lacks it", "1 2o", "3", ""},
      {"one of three", "1 2 3o", "4 5", "add voter 4: pair_is_there"},
      {"two of three", "1 2o 3o", "4 5", ""},
      {"three of five", "1 2 3o 4o 5o", "", "", 3},
      {"a new leader has heard no voter yet", "1 2? 3?", "4 5", ""},
  });
}

// Rule 7b: the lease must remain valid under the next configuration.
TEST(Reconciliation, changes_nothing_if_too_few_voters_respond) {
  expect_changes({
      {"removal of the voter that answers", "1 2 3~2s", "", "", 5, {2}},
      {"removal of the voter that does not",
       "1 2 3~2s",
       "",
       "remove voter 3 by operator: removal_was_asked",
       5,
       {3}},
      {"a dead one of three, another silent", "1 2~400ms 3~31s", "4", ""},
      {"a dead one of five, another silent", "1 2 3 4~400ms 5~31s", "6",
       "remove voter 5 by upkeep: dead_is_replaced"},
      {"no pair while too few answer", "1 2~400ms 3~400ms", "4 5", ""},
      {"four, and too few answer for five and for three", "1 2~400ms 3~400ms 4~500ms", "5", ""},
      {"a lower limit, two silent", "1 2 3 4~400ms 5~500ms", "", "demote voter 5: limit_is_lower",
       3},
      {"a lower limit, three silent", "1 2 3~400ms 4~400ms 5~500ms", "", "", 3},
  });
}

// A voter that has been dead for replace_after is removed first, and then a live observer is added.
TEST(Reconciliation, replaces_a_dead_voter_with_an_observer) {
  expect_changes({
      {"not yet", "1 2 3~29s", "4", ""},
      {"now", "1 2 3~30s", "4", "remove voter 3 by upkeep: dead_is_replaced"},
      {"then", "1 2", "4", "add voter 4: number_is_even", 5, {}, {3}},
      {"there is no observer", "1 2 3~30s", "", ""},
      {"before a pair is promoted", "1 2 3~30s", "4 5",
       "remove voter 3 by upkeep: dead_is_replaced"},
      {"the longest dead first", "1 2 3~31s 4~32s 5", "6",
       "remove voter 4 by upkeep: dead_is_replaced"},
      {"the observer has died: two voters must not stay", "1 2", "4~400ms",
       "demote voter 2: number_is_even"},
      {"never answered this leader", "1 2 3?u~30s", "4",
       "remove voter 3 by upkeep: dead_is_replaced"},
  });
}

// If no observer can replace them, dead voters are dropped two at a time after shrink_after. That
// keeps the number of voters odd. At least three voters always remain.
TEST(Reconciliation, drops_two_dead_voters_that_cannot_be_replaced) {
  expect_changes({
      {"three: there are never fewer", "1 2 3~9min", "", ""},
      {"five, one dead", "1 2 3 4 5~9min", "", ""},
      {"five, two dead, not yet", "1 2 3 4~119s 5~9min", "", ""},
      {"five, two dead", "1 2 3 4~120s 5~9min", "", "remove voter 5 by upkeep: dead_are_many"},
      {"then", "1 2 3 4~120s", "", "remove voter 4 by upkeep: dead_leaves_even", 5, {}, {5}},
      {"then", "1 2 3", "", "", 5, {}, {4, 5}},
      {"seven, two dead", "1 2 3 4 5 6~3min 7~3min", "", "remove voter 6 by upkeep: dead_are_many",
       7},
      {"seven, three dead: the third stays", "1 2 3 4 5~3min", "", "", 7},
      {"four voters and an observer: five again", "1 2 3 4", "5", "add voter 5: number_is_even"},
  });
}

// With three or more voters, automatic changes always leave at least two that are allowed to lead.
TEST(Reconciliation, keeps_at_least_two_voters_that_can_lead) {
  expect_changes({
      {"two witnesses and one leader cannot fail over", "1", "2w 3w", ""},
      {"one witness is fine: the other goes first", "1", "2w 3", "add voter 3: pair_is_there"},
      {"two witnesses beside two leaders", "1 2 3w", "4w 5w", "add voter 4: pair_is_there"},
      {"one witness, and one too many", "1 2w", "3w", "demote voter 2: number_is_even"},
      {"the witness of four goes", "1 2w 3 4", "", "demote voter 2: number_is_even"},
      {"a dead leader is not replaced by a witness", "1 2~31s 3w", "4w", ""},
      {"but by a leader", "1 2~31s 3w", "4w 5", "remove voter 2 by upkeep: dead_is_replaced"},
      {"a leader takes the place", "1 3w", "4w 5", "add voter 5: number_is_even"},
      {"a dead witness is replaced by a witness", "1 2 3w~31s", "4w",
       "remove voter 3 by upkeep: dead_is_replaced"},
      {"two dead leaders of three stay", "1 2~3min 3~3min 4w 5w", "", ""},
      {"a dead leader and a dead witness", "1 2 3~3min 4w~3min 5w", "",
       "remove voter 3 by upkeep: dead_are_many"},
      {"of three that may lead one may be replaced by a witness", "1 2~3min 3~3min 4w 5w", "6w",
       "remove voter 2 by upkeep: dead_is_replaced"},
      {"four, a dead leader that is one of two: a witness goes", "1 2~31s 3w 4w", "",
       "demote voter 4: number_is_even"},
  });
}

// When an operator removes a voter, another one is demoted or an observer is promoted, so that the
// number of voters stays odd.
TEST(Reconciliation, removes_nodes_at_an_operators_request) {
  expect_changes({
      {"a voter of three", "1 2 3", "", "remove voter 3 by operator: removal_was_asked", 5, {3}},
      {"then another is demoted", "1 2", "", "demote voter 2: number_is_even", 5, {3}, {3}},
      {"... or promoted", "1 2", "4", "add voter 4: number_is_even", 5, {3}, {3}},
      {"one of two", "1 2", "3", "remove voter 2 by operator: removal_was_asked", 5, {2}},
      {"one of four: then the number is odd",
       "1 2 3 4",
       "5",
       "remove voter 3 by operator: removal_was_asked",
       5,
       {3}},
      {"a dead voter is replaced later",
       "1 2 3 4~31s 5",
       "6",
       "remove voter 3 by operator: removal_was_asked",
       5,
       {3}},
      {"a dead one", "1 2 3~31s", "4", "remove voter 3 by operator: removal_was_asked", 5, {3}},
      {"an observer", "1", "2 3", "bar 2: removal_was_asked", 5, {2}},
      {"a removed node is skipped", "1", "2 3 4", "bar 4: removal_was_asked", 5, {2, 4}, {2}},
      {"the voter is needed: an observer is added first",
       "1 2 3~2s",
       "4",
       "add voter 4: removal_needs_a_voter",
       5,
       {2}},
      {"one of four", "1 2 3~2s 4", "", "remove voter 2 by operator: removal_was_asked", 5, {2}},
      {"the voter is needed, and the limit allows no more", "1 2 3~2s", "4", "", 3, {2}},
      {"a silent voter is not needed",
       "1 2 3 4~2s 5~2s",
       "6",
       "remove voter 4 by operator: removal_was_asked",
       7,
       {4}},
  });
}

// A leader never drops itself.
TEST(Reconciliation, lets_the_leader_hand_over_before_it_is_removed) {
  expect_changes({
      {"nobody could follow", "1", "", "", 5, {1}},
      {"a witness could not", "1", "2w", "", 5, {1}},
      {"an observer may", "1", "2", "add voter 2: removal_needs_a_successor", 5, {1}},
      {"also if the limit is one voter",
       "1",
       "2",
       "add voter 2: removal_needs_a_successor",
       1,
       {1}},
      {"then it hands over, and two voters stay until then", "1 2", "3", "", 5, {1}},
      {"unless the successor falls silent",
       "1 2~334ms",
       "",
       "demote voter 2: voter_is_silent",
       5,
       {1}},
      {"four: it hands over", "1 2 3 4", "5", "", 5, {1}},
      {"four, one silent: that one is demoted first",
       "1 2 3~400ms 4",
       "",
       "demote voter 3: voter_is_silent",
       5,
       {1}},
      {"three: it hands over", "1 2 3", "4 5", "", 5, {1}},
      {"two witnesses cannot follow",
       "1 2w 3w",
       "4",
       "add voter 4: removal_needs_a_successor",
       3,
       {1}},
      {"too few others answer to remove it: an observer is added first",
       "1 2 3~2s",
       "4",
       "add voter 4: removal_needs_a_voter",
       5,
       {1}},
      {"and if there is none, it stays", "1 2 3~2s", "", "", 5, {1}},
      {"no voter that could follow answers",
       "1 2~2s 3w",
       "4 5",
       "add voter 4: removal_needs_a_voter",
       5,
       {1}},
  });
}

TEST(Reconciliation, demotes_voters_when_the_limit_is_lowered) {
  expect_changes({
      {"the highest id", "1 2 3 4 5", "", "demote voter 5: limit_is_lower", 3},
      {"the silent first", "1 2 3~400ms 4 5", "", "demote voter 3: limit_is_lower", 3},
      {"the witness first", "1 2w 3 4 5", "", "demote voter 2: limit_is_lower", 3},
      {"down to one", "1 2 3", "", "demote voter 3: limit_is_lower", 1},
      {"a limit of 0 counts as 1", "1 2 3", "", "demote voter 3: limit_is_lower", 0},
  });
}

TEST(Reconciliation, records_a_voters_new_address) {
  expect_changes({
      {"met elsewhere", "1 2@b9 3", "", "2 is now at b9: address_is_new"},
      {"known", "1 2 3", "", ""},
      {"only of voters", "1 2 3", "4@b9", ""},
      {"only over a link", "1 2u@b9 3", "", ""},
      {"after everything else", "1 2@b9 3", "4 5", "add voter 4: pair_is_there"},
      {"but never that of another voter", "1 2@n3 3", "", ""},
      {"unless that one has moved as well", "1 2@n3 3@n2", "", "2 is now at n3: address_is_new"},
      {"or is dead", "1 2@n3 3~31s", "", "2 is now at n3: address_is_new"},
  });
}

TEST(Reconciliation, does_not_promote_a_node_with_the_address_of_a_responsive_voter) {
  expect_changes({
      {"it answers", "1 2 3", "4@n2 5", ""},
      {"so does the leader", "1 2 3", "4@n1 5", ""},
      {"it is dead", "1 2~31s 3", "4@n2", "remove voter 2 by upkeep: dead_is_replaced"},
  });
}

// The promise can be longer than replace_after. A voter that might still be bound by its promise
// does not count as dead.
TEST(Reconciliation, does_not_treat_a_voter_as_dead_within_a_promise_period) {
  TestCluster made = cluster("1 2 3~31s", "4");
  made.config.promise = std::chrono::seconds{60};
  EXPECT_EQ(change_word(reconcile(made.config, made.leader_view)), "");
  made = cluster("1 2 3~60s", "4");
  made.config.promise = std::chrono::seconds{60};
  EXPECT_EQ(change_word(reconcile(made.config, made.leader_view)),
            "remove voter 3 by upkeep: dead_is_replaced");
}

TEST(Reconciliation, proposes_nothing_if_a_stalled_change_cannot_be_undone) {
  TestCluster made = cluster("1 2o~400ms", "");
  made.leader_view.in_flight = InFlightChange{std::nullopt};
  EXPECT_EQ(change_word(reconcile(made.config, made.leader_view)), "");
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
}

}  // namespace
}  // namespace duckduckgoose::membership
