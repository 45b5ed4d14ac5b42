#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "test_cluster.hpp"

/// Tests which warnings a node logs, and how often it repeats them.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;

/// The lines of a log that contain all these words.
std::vector<std::string> lines_with(const std::string& log, const std::vector<std::string>& words) {
  std::vector<std::string> lines;
  std::istringstream all{log};
  for (std::string line; std::getline(all, line);) {
    const auto has = [&line](const std::string& word) { return line.contains(word); };
    if (std::ranges::all_of(words, has)) lines.push_back(line);
  }
  return lines;
}

TEST(Reporter, warns_about_an_unreachable_voter) {
  ThreeNodeCluster cluster;
  const std::string lost = cluster.status("c").address;
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] {
    return !lines_with(cluster.log("a"), {"event=voters", "1 of 3 voters is unreachable: " + lost})
                .empty();
  }));
}

TEST(Reporter, repeats_the_no_goose_warning_at_growing_intervals) {
  ThreeNodeCluster cluster;
  cluster.kill("b");
  cluster.kill("c");
  std::vector<std::string> warnings;
  ASSERT_TRUE(cluster.until([&] {
    warnings = lines_with(cluster.log("a"), {"event=no_goose", "no goose for "});
    return warnings.size() == 3;
  }));
  EXPECT_THAT(warnings,
              Each(AllOf(HasSubstr("level=warn"), HasSubstr("2 of 3 voters are unreachable"),
                         Not(HasSubstr("recover")))));
  const auto seconds = [](const std::string& line) {
    return std::stod(line.substr(line.find("no goose for ") + 13));
  };
  const double first_pause = seconds(warnings[1]) - seconds(warnings[0]);
  const double second_pause = seconds(warnings[2]) - seconds(warnings[1]);
  EXPECT_GT(second_pause, 1.5 * first_pause);
}

// The cluster would have dropped a single voter that was unreachable for this long. It cannot drop
// a majority, so the operator has to act.
TEST(Reporter, suggests_the_recover_command_after_a_long_loss_of_quorum) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"shrink_after_ms":1000})").status, 200U);
  cluster.kill("b");
  cluster.kill("c");
  const std::string way_out = "`duckduckgoose recover`";
  EXPECT_TRUE(cluster.until([&] { return cluster.status("a").cause.contains(way_out); }));
  EXPECT_TRUE(cluster.until(
      [&] { return !lines_with(cluster.log("a"), {"event=no_goose", way_out}).empty(); }));
}

TEST(Reporter, does_not_warn_about_a_missing_goose_in_a_healthy_cluster) {
  ThreeNodeCluster cluster;
  const std::size_t before = cluster.log("a").size();
  cluster.run_for(2500ms);
  EXPECT_EQ(cluster.log("a").substr(before).find("event=no_goose"), std::string::npos);
}

// The restored data directory has a lower start count than the peers have already seen, so they
// reject the node and close every link immediately.
TEST(Reporter, reports_an_outdated_copy_of_a_data_directory_without_flooding_the_log) {
  ThreeNodeCluster cluster;
  cluster.stop("c");
  cluster.disk().copy_directory("/c", "/backup");
  for (int i = 0; i < 3; ++i) {
    cluster.restart("c");
    ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
    cluster.stop("c");
  }
  const std::size_t before = cluster.log("a").size();
  cluster.start_as("old", cluster.settings("backup"));
  const std::string why = "the rejected node's data directory is an old copy";
  ASSERT_TRUE(cluster.until([&] { return cluster.log("old").contains(why); }));
  cluster.run_for(4s);
  // For each of the two peers: two lines immediately, then one each after 1, 2 and 4 s.
  EXPECT_LE(lines_with(cluster.log("old"), {"event=link"}).size(), 10U);
  EXPECT_LE(lines_with(cluster.log("a").substr(before), {"event=link"}).size(), 5U);
}

TEST(Reporter, status_shows_when_an_unreachable_voter_was_last_heard_from) {
  ThreeNodeCluster cluster;
  const NodeId lost = cluster["a"].id();
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const auto members = cluster.status("b").members;
  const auto a = std::ranges::find(members, lost, &wire::MemberStatus::id);
  ASSERT_NE(a, members.end());
  EXPECT_FALSE(a->connected);
  EXPECT_TRUE(a->heard_ms)
      << "expected a last-heard time for node a, because it was the goose until it was killed";
}

}  // namespace
}  // namespace duckduckgoose::node::testing
