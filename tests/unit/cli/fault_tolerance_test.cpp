#include "cli/commands/fault_tolerance.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::cli {
namespace {

constexpr std::uint64_t silent = 9;  ///< The ID of the unreachable voter, if there is one.

/// A goose's status with this many voters and observers, optionally with one voter unreachable.
wire::Status status_with(std::uint64_t voters, std::uint64_t observers, bool is_one_silent) {
  wire::Status status;
  for (std::uint64_t i = 1; i <= voters; ++i) {
    const bool is_silent = is_one_silent && i == voters;
    status.members.push_back(
        {.id = NodeId{is_silent ? silent : i}, .voter = true, .connected = !is_silent});
  }
  for (std::uint64_t i = 1; i <= observers; ++i) {
    status.members.push_back({.id = NodeId{100 + i}, .connected = true});
  }
  const std::uint64_t connected = voters - (is_one_silent ? 1 : 0);
  const std::uint64_t majority = majority_of(voters);
  status.voters = voters;
  status.voters_connected = connected;
  status.observers = observers;
  status.tolerates = connected > majority ? connected - majority : 0;
  return status;
}

struct Case {
  const char* what;
  std::uint64_t voters;
  std::uint64_t observers;
  std::uint64_t gone;
  FaultTolerance expected;
  bool is_removal_risky = false;
  bool is_one_silent = false;
};

// The prediction must match how the goose chooses voters (docs/internals/membership.md): their
// number is odd, and observers fill vacancies.
TEST(FaultTolerance, is_predicted_for_the_removal_of_a_node) {
  for (const Case& it : {
           Case{"five without one are three", 5, 0, 2, {2, 1}},
           Case{"an observer takes its place", 5, 1, 2, {2, 2}},
           Case{"three without one are one", 3, 0, 2, {1, 0}, true},
           Case{"not with an observer", 3, 1, 2, {1, 1}},
           Case{"of three with a silent one a live one", 3, 0, 2, {0, 0}, true, true},
           Case{"of three with a silent one that one", 3, 0, silent, {0, 0}, true, true},
           Case{"of five with a silent one that one", 5, 0, silent, {1, 1}, false, true},
           Case{"the only voter hands over to an observer", 1, 1, 1, {0, 0}, true},
           Case{"the last node, which stays", 1, 0, 1, {0, 0}},
           Case{"an observer of one voter", 1, 1, 101, {0, 0}},
           Case{"an observer of three", 3, 1, 101, {1, 1}},
           Case{"a node that was removed before", 3, 0, 77, {1, 1}},
       }) {
    const wire::Status status = status_with(it.voters, it.observers, it.is_one_silent);
    EXPECT_EQ(tolerance_without(status, NodeId{it.gone}), it.expected) << it.what;
    EXPECT_EQ(is_removal_risky(status, NodeId{it.gone}), it.is_removal_risky) << it.what;
  }
}

TEST(FaultTolerance, after_a_removal_does_not_count_on_a_slow_voter) {
  wire::Status status = status_with(3, 1, false);
  status.tolerates = 0;
  status.members[0].slow = true;
  EXPECT_EQ(tolerance_without(status, status.members[1].id).after, 0U);
  EXPECT_EQ(tolerance_without(status, status.members[0].id).after, 1U);
}

TEST(FaultTolerance, after_a_removal_counts_only_on_an_observer_that_can_be_promoted) {
  wire::Status status = status_with(3, 1, true);
  status.diagnostics = wire::Diagnostics{.promotable_observers = 0};
  EXPECT_EQ(tolerance_without(status, NodeId{silent}).after, 0U);
  EXPECT_TRUE(is_removal_risky(status, NodeId{silent}));
  status.diagnostics->promotable_observers = 1;
  EXPECT_EQ(tolerance_without(status, NodeId{silent}).after, 1U);
}

TEST(FaultTolerance, change_is_described_in_one_sentence) {
  EXPECT_EQ(to_text({2, 1}), "The cluster now survives 1 failure (previously it could survive 2).");
  EXPECT_EQ(to_text({1, 0}),
            "The cluster now cannot survive any failure (previously it could survive 1).");
  EXPECT_EQ(to_text({1, 1}), "The cluster still survives 1 failure.");
  EXPECT_EQ(to_text({0, 0}), "The cluster still cannot survive any failure.");
}

}  // namespace
}  // namespace duckduckgoose::cli
