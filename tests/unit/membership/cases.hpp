#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "test_cluster.hpp"

/// Tables of cases for reconcile().
namespace duckduckgoose::membership {

/// One row of a table: the voters and observers (in the notation of test_cluster.hpp), and the
/// expected change with its reason. "" means that no change is expected.
struct Case {
  const char* what;
  const char* voters;
  const char* observers;
  std::string expected;
  int limit = 5;
  std::vector<std::uint64_t> removals = {};  ///< The nodes that an operator wants to remove.
  std::vector<std::uint64_t> removed = {};
  const char* former_voters =
      nullptr;  ///< The voters before the change in flight, if there is one.
};

inline TestCluster cluster_of(const Case& line) {
  TestCluster made = cluster(line.voters, line.observers);
  made.config.limits.voters = line.limit;
  for (const NodeId id : ids(line.removed)) made.config.mark_removed(id, RemovedBy::upkeep);
  made.leader_view.removals = ids(line.removals);
  if (line.former_voters != nullptr) {
    made.leader_view.in_flight = InFlightChange{cluster(line.former_voters, "").config.members};
  }
  return made;
}

inline std::string next_change(const TestCluster& made) {
  const auto upkeep = reconcile(made.config, made.leader_view);
  if (!upkeep) return "";
  std::string by;
  if (const auto* drop = std::get_if<DropVoter>(&upkeep->edit); drop != nullptr && drop->removed) {
    by = *drop->removed == RemovedBy::upkeep ? " by upkeep" : " by operator";
  }
  return to_text(upkeep->edit, Numbers{}) + by + ": " + std::string{to_text(upkeep->why)};
}

inline void expect_changes(std::initializer_list<Case> table) {
  for (const Case& line : table) {
    EXPECT_EQ(next_change(cluster_of(line)), line.expected)
        << "case: " << line.what << " (voters: " << line.voters << "; observers: " << line.observers
        << ")";
  }
}

}  // namespace duckduckgoose::membership
