#include "membership/spread.hpp"

#include <gtest/gtest.h>

#include "cases.hpp"

/// Voter selection when whole hosts can fail and some nodes cannot run the workload.
namespace duckduckgoose::membership {
namespace {

/// "a a b~" means two voters on host a, and an unresponsive one on host b.
std::vector<Vote> votes(std::string_view text) {
  std::vector<Vote> made;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '~') made.back().is_responsive = false;
    if (text[i] != '~' && text[i] != ' ') made.push_back({.host = text.substr(i, 1)});
  }
  return made;
}

TEST(Hosts, can_fail_as_long_as_a_majority_of_voters_remains) {
  const auto may_fail = [](std::string_view text) { return tolerated_hosts(votes(text)); };
  EXPECT_EQ(may_fail(""), 0U);
  EXPECT_EQ(may_fail("a"), 0U);
  EXPECT_EQ(may_fail("a b c"), 1U);
  EXPECT_EQ(may_fail("a a b"), 0U);
  EXPECT_EQ(may_fail("a b c d e"), 2U);
  EXPECT_EQ(may_fail("a a b c d"), 1U);
  EXPECT_EQ(may_fail("a a b b c"), 1U);
  EXPECT_EQ(may_fail("a a a b c"), 0U);
  EXPECT_EQ(may_fail("a b c d~ e"), 1U);
  EXPECT_EQ(may_fail("a a b c d~"), 0U)
      << "expected 0, because only two of five voters would respond without host a";
  EXPECT_EQ(may_fail("a b~ c~"), 0U);
}

TEST(Hosts, are_reported_as_critical_if_their_failure_would_cost_the_quorum) {
  const auto fatal = [](std::string_view text) { return fatal_host(votes(text), false); };
  EXPECT_EQ(fatal("a a a b c"), (CriticalHost{"a", 3, 5, 3}));
  EXPECT_EQ(fatal("a a b c d~"), (CriticalHost{"a", 2, 5, 3}));
  EXPECT_EQ(fatal("a a b c d"), std::nullopt);
  EXPECT_EQ(fatal("a a a"), std::nullopt)
      << "expected no critical host, because all nodes are on one host";
  EXPECT_EQ(fatal_host(votes("a a a"), true), (CriticalHost{"a", 3, 3}));
  EXPECT_EQ(fatal("a b c~"), std::nullopt)
      << "expected no critical host, because no host has more than one voter";
  EXPECT_EQ(fatal_host(votes("a"), true), std::nullopt);
}

TEST(Hosts, must_number_at_least_three_for_fewer_voters_to_survive_any_host_failure) {
  const auto better_voters = [](std::string_view text) {
    return fatal_host(votes(text), false)->better_voters;
  };
  EXPECT_EQ(better_voters("a a a b c"), 3U);
  EXPECT_EQ(better_voters("a a a a b b c"), 5U);
  EXPECT_EQ(better_voters("a a b"), 0U);
  EXPECT_EQ(better_voters("a a a b b"), 0U)
      << "expected 0, because no number of voters on two hosts survives the failure of either host";
}

TEST(Worth, ranks_spread_across_hosts_above_the_ability_to_run_the_workload) {
  const auto score = [](std::string_view text, int penalty) {
    Score made = score_of(votes(text));
    made.penalty = penalty;
    return made;
  };
  EXPECT_LT(score("a a b", 3), score("a a a", 0));
  EXPECT_LT(score("a a b c d", 3), score("a a b b c", 0));
  EXPECT_LT(score("a b c", 0), score("a b c", 1));
  EXPECT_EQ(score("a b c", 1), score("c d e", 1));
}

// One host could end up with a majority if, for example, it runs three nodes without a workload and
// another host takes too long to reboot.
TEST(Reconciliation, avoids_giving_one_host_a_majority_of_the_voters) {
  expect_changes({
      {"a pair on the host of a voter", "1/a 2/b 3/c", "4/c 5/c", ""},
      {"a pair on two hosts", "1/a 2/b 3/c", "4/c 5/d", "add voter 5: pair_is_there"},
      {"the second node of the pair", "1/a 2/b 3/c 5/d", "4/c", "add voter 4: number_is_even"},
      {"replacing the dead voter would give host d a majority", "1/a 2/b 3/c~31s 4/d 5/d", "6/d",
       "remove voter 3 by upkeep: host_is_fatal"},
      {"four voters, and a fifth would give host d a majority", "1/a 2/b 4/d 5/d", "6/d",
       "demote voter 5: number_is_even"},
      {"three voters, and a pair on host d", "1/a 2/b 4/d", "5/d 6/d", ""},
      {"host c is back", "1/a 2/b 4/d", "5/d 6/d 7/c", "add voter 7: pair_is_there"},
      {"all voters are on host a", "1/a 2/a 3/a", "4/b 5/c", "add voter 4: vote_moves"},
      {"two voters are still on host a", "1/a 2/a 4/b", "3/a 5/c", "add voter 5: vote_moves"},
      {"three voters, and a pair on host a", "1/a 4/b 5/c", "2/a 3/a", ""},
      {"five existing voters, three on host a", "1/a 2/a 3/a 4/b 5/c", "", ""},
      {"the limit is lowered to three", "1/a 2/a 3/a 4/b 5/c", "", "demote voter 3: limit_is_lower",
       3},
      {"four voters, limit 3", "1/a 2/a 4/b 5/c", "3/a", "demote voter 2: number_is_even", 3},
      {"observers on three other hosts", "1/a 2/a 3/a", "4/b 5/c 6/d", "add voter 4: vote_moves"},
      {"a dead voter, and only two hosts are left", "1/a 2/b 3/c~31s", "4/a",
       "remove voter 3 by upkeep: dead_is_replaced"},
      {"two voters, and only two hosts", "1/a 2/b", "4/a", "add voter 4: number_is_even"},
      {"no replacement, dead for 119 s", "1/a 2/b 3/c~119s 4/d 5/d", "", ""},
      {"no replacement, dead for 120 s", "1/a 2/b 3/c~120s 4/d 5/d", "",
       "remove voter 3 by upkeep: host_is_fatal"},
  });
}

// If the leader wrongly guesses that nodes share a host, the voters might be spread less evenly,
// but there must never be fewer of them.
TEST(Reconciliation, promotes_nodes_even_if_all_are_on_one_host) {
  expect_changes({
      {"one voter and a pair", "1/a", "2/a 3/a", "add voter 2: pair_is_there"},
      {"two voters and an observer", "1/a 2/a", "3/a", "add voter 3: number_is_even"},
      {"three voters and a pair", "1/a 2/a 3/a", "4/a 5/a", "add voter 4: pair_is_there"},
      {"a dead voter and an observer", "1/a 2/a 3/a~31s", "4/a",
       "remove voter 3 by upkeep: dead_is_replaced"},
  });
}

TEST(Reconciliation, swaps_a_voter_for_a_node_on_another_host) {
  expect_changes({
      {"two voters on one host", "1/a 2/a 3/b", "4/c", "add voter 4: vote_moves"},
      {"the second step of the swap", "1/a 2/a 3/b 4/c", "", "demote voter 2: number_is_even"},
      {"at the limit", "1/a 2/b 3/c 4/c 5/c", "6/d", "add voter 6: vote_moves"},
      {"the second step at the limit", "1/a 2/b 3/c 4/c 5/c 6/d", "7/c",
       "demote voter 5: number_is_even"},
      {"each voter already has its own host", "1/a 2/b 3/c", "4/d", ""},
      {"a swap would only move the majority to host b", "1/a 2/a 3/b", "4/b", ""},
      {"the observer is on the leader's host", "1/a 2/b 3/c", "4/a", ""},
      {"a voter is unresponsive", "1/a 2/a 3/b~400ms", "4/c", ""},
      {"a voter has never connected, so its host is a guess", "1/a 2/a 3/bk", "4/c", ""},
      {"a swap would leave only one voter that can lead", "1/a 2/a 3/bw", "4/cw", ""},
  });
}

TEST(Reconciliation, swaps_a_voter_for_a_node_that_can_run_the_workload) {
  expect_changes({
      {"a capable observer is available", "1 2 3-", "4", "add voter 4: vote_moves"},
      {"the second step of the swap", "1 2 3- 4", "", "demote voter 3: number_is_even"},
      {"the observer cannot run the workload either", "1 2 3-", "4-", ""},
      {"only the observer cannot run the workload", "1 2 3", "4-", ""},
      {"a swap would put two voters on one host", "1/a 2/b 3/c-", "4/a", ""},
      {"the observer is on the voter's host", "1/a 2/b 3/c-", "4/c", "add voter 4: vote_moves"},
      {"a voter runs with --observer", "1 2 3v", "4-", "add voter 4: vote_moves"},
      {"the observer runs with --observer", "1 2 3-", "4v", ""},
      {"two of four observers are capable", "1", "2- 3- 4 5", "add voter 4: pair_is_there"},
      {"a voter is a witness", "1 2 3w", "4", ""},
  });
}

// A two-node cluster has one voter. If that voter cannot run the workload, the other node has to
// lead. The same applies to a capable node on the leader's host, which is not normally promoted
// because that host would have two voters.
TEST(Reconciliation, promotes_a_successor_if_no_voter_can_run_the_workload) {
  expect_changes({
      {"the observer is capable", "1-", "2", "add voter 2: work_needs_a_successor"},
      {"the handover to the new voter is pending", "1- 2", "", ""},
      {"the observer is not capable either", "1-", "2-", ""},
      {"the observer stands aside", "1-", "2a", ""},
      {"the observer has just handed over", "1-", "2g", ""},
      {"the leader is capable", "1", "2", ""},
      {"the observer is on the leader's host", "1/a- 2/b- 3/c-", "4/a",
       "add voter 4: work_needs_a_successor"},
      {"the new voter has not acknowledged its promotion", "1/a- 2/b- 3/c- 4/ao", "", ""},
      {"after the handover, host a has two voters", "2/b- 3/c- 4/a- 1/a", "",
       "demote voter 4: number_is_even"},
      {"a voter is unresponsive", "1/a- 2/b- 3/c-~400ms", "4/a", ""},
      {"another voter is capable", "1/a- 2/b 3/c-", "4/a", ""},
      {"the capable voter stands aside", "1/a- 2/ba 3/c-", "4/b", ""},
      {"the capable voter is a witness", "1/a- 2/bw 3/c-", "4/a",
       "add voter 4: work_needs_a_successor"},
  });
}

TEST(HandoverDue, picks_a_responsive_successor_that_can_run_the_workload_and_stay_leader) {
  const auto due = [](std::string_view voters, const std::vector<std::uint64_t>& removals = {}) {
    TestCluster made = cluster(voters, "");
    made.leader_view.removals = ids(removals);
    return handover_due(made.config, made.leader_view).value_or(NodeId{}).value;
  };
  EXPECT_EQ(due("1 2 3"), 0U);
  EXPECT_EQ(due("1- 2- 3"), 3U);
  EXPECT_EQ(due("1- 2- 3-"), 0U) << "expected no handover, because no voter can run the workload";
  EXPECT_EQ(due("1- 2 3w"), 2U);
  EXPECT_EQ(due("1- 2a 3"), 3U);
  EXPECT_EQ(due("1- 2g 3"), 3U);
  EXPECT_EQ(due("1- 2g 3-"), 0U)
      << "expected no handover, because n2 has just handed over and n3 cannot run the workload";
  EXPECT_EQ(due("1 2g 3~400ms", {1}), 0U)
      << "expected no handover, because n2 has just handed over and n3 is not responding";
  EXPECT_EQ(due("1- 2a 3a"), 0U);
  EXPECT_EQ(due("1- 2~400ms 3-"), 0U);
  EXPECT_EQ(due("1- 2o 3"), 3U);
  EXPECT_EQ(due("1- 2 3-", {2}), 0U)
      << "expected no handover, because only n2 can run the workload and it is being removed";
  EXPECT_EQ(due("1 2- 3", {1}), 3U);
  EXPECT_EQ(due("1 2 3", {1, 2}), 3U) << "expected n3, because n2 is also being removed";
  EXPECT_EQ(due("1 2 3 4~400ms 5~400ms", {1, 2, 3}), 0U)
      << "expected no handover, because every responsive voter is being removed";
  EXPECT_EQ(due("1 2 3~400ms", {1}), 0U)
      << "expected no handover, because n2 could not remove n1 while n3 is not responding";
}

TEST(HandoverDue, is_not_triggered_by_priority) {
  TestCluster made = cluster("1 2 3", "");
  made.leader_view.peers.front().priority = priority_max;
  EXPECT_EQ(handover_due(made.config, made.leader_view), std::nullopt);
  made.leader_view.removals = ids({1});
  EXPECT_EQ(handover_due(made.config, made.leader_view), NodeId{2});
}

TEST(Cordon, is_refused_for_the_last_voter_that_can_lead) {
  const Configuration config = cluster("1 2 3w", "").config;
  EXPECT_EQ(why_not_cordon(config, NodeId{1}), std::nullopt);
  EXPECT_EQ(why_not_cordon(config, NodeId{4}), Outcome::unknown_node);
  EXPECT_EQ(why_not_cordon(cluster("1 2w 3w", "").config, NodeId{1}), Outcome::last_leader);
}

// n5 is not allowed to lead, but it is not a witness: its hello says that it can lead.
TEST(Cordon, does_not_make_a_voter_the_first_to_be_demoted) {
  TestCluster made = cluster("1 2w 3 5", "");
  std::ranges::find(made.config.members, NodeId{5}, &Member::id)->may_lead = false;
  EXPECT_EQ(next_change(made), "demote voter 2: number_is_even");
}

TEST(Reconciliation, explains_changes_made_for_hosts_or_the_workload) {
  const auto line = [](std::string_view voters, std::string_view observers) {
    const TestCluster made = cluster(voters, observers);
    return to_text(reconcile(made.config, made.leader_view).value(), made.config, made.leader_view,
                   Numbers{});
  };
  EXPECT_EQ(line("1/a 2/a 3/b", "4/c"),
            "promoting 4 to voter: it replaces 2 to spread the voters more evenly across failure "
            "domains");
  EXPECT_EQ(line("1 2 3-", "4"),
            "promoting 4 to voter: it replaces 3, which cannot run the workload");
  EXPECT_EQ(line("1/a 2/b 3/c~2min 4/d 5/d", ""),
            "removing 3: unreachable for 120s, and keeping it as a voter would reduce the number "
            "of host failures that the cluster can survive");
}

}  // namespace
}  // namespace duckduckgoose::membership
