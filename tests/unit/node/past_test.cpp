#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test_cluster.hpp"
#include "wire/history.hpp"

/// Tests the history of tenures when the wall clock is stepped, or when a node missed an election.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

class Past : public ::testing::Test {
 protected:
  std::vector<wire::PastTenure> seen_by(const std::string& name) {
    const auto history = wire::parse_history(cluster.ask(name, "GET", "/history").body);
    return history ? history->tenures : std::vector<wire::PastTenure>{};
  }
  bool leads(const std::string& name) {
    return cluster.until([&] { return cluster.agree() && cluster.goose() == name; });
  }
  TestCluster cluster;
};

TEST_F(Past, tenure_duration_is_unaffected_by_a_wall_clock_step) {
  cluster.found({"a", "b", "c"}, 3);
  const auto before = seen_by("a").front();
  cluster.world().machine(0).set_ahead = 3h;
  cluster.run_for(5s);
  cluster.stop("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const auto tenure = seen_by("b").at(1);
  EXPECT_EQ(tenure.token, before.token);
  EXPECT_GE(tenure.lasted_ms, 5000U);
  EXPECT_LE(tenure.lasted_ms, *before.lasted_ms + 7000);
  EXPECT_GE(tenure.from - before.from, 3h - 1s)
      << "expected the tenure's start time to move forward with the 3 h clock step";
  EXPECT_EQ(tenure.until, tenure.from + std::chrono::milliseconds{*tenure.lasted_ms});
}

// "a" has only just restarted when "b" dies. Only the witness "c" saw "b" as the goose.
TEST_F(Past, newly_started_goose_learns_from_a_witness_why_the_previous_tenure_ended) {
  cluster.start("a");
  cluster.start("b", {"a"});
  auto witness = cluster.settings("c", {"a"});
  witness.witness = true;
  cluster.start_as("c", std::move(witness));
  ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.status("a").voters == 3U; }));
  const std::string dead = cluster.status("b").address;
  ASSERT_TRUE(cluster.until([&] {
    return cluster.ask("a", "POST", "/handover", R"({"to":")" + cluster.id("b") + R"("})").status ==
           200U;
  }));
  cluster.stop("a");
  cluster.run_for(5s);
  cluster.kill("b");
  cluster.restart("a");
  ASSERT_TRUE(leads("a"));
  const std::string why = "the previous goose, " + dead + ", did not respond";
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").cause.contains(why); }));
  const auto tenures = seen_by("a");
  EXPECT_THAT(tenures[0].cause, HasSubstr(why));
  EXPECT_FALSE(tenures[0].is_estimate("gap_ms"));
  EXPECT_GE(tenures[0].gap_ms, 800U);
  EXPECT_LE(tenures[0].gap_ms, 1500U);
  EXPECT_EQ(tenures[1].until, seen_by("c")[1].until)
      << "expected node a to learn the end of b's tenure, because it was down at the time";
  EXPECT_FALSE(seen_by("c")[1].is_estimate("lasted_ms"));

  cluster.restart("b");
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status("a").voters_connected == 3U; }));
  const std::string cause = cluster.status("c").cause;
  EXPECT_THAT(cause, HasSubstr(why));
  cluster.cut_off("c", true);
  ASSERT_TRUE(cluster.until([&] { return !cluster.status("c").goose; }));
  cluster.cut_off("c", false);
  ASSERT_TRUE(leads("a"));
  EXPECT_EQ(cluster.status("c").cause, cause)
      << "expected node c to report the same cause after the partition, under the same goose";
}

TEST_F(Past, partitioned_goose_learns_when_its_successor_was_elected) {
  cluster.found({"a", "b", "c"}, 3);
  cluster.cut_off("a", true);
  ASSERT_TRUE(cluster.until([&] {
    return cluster.status("b").goose != cluster.status("a").goose && cluster.status("b").goose &&
           !cluster.status("a").goose;
  }));
  cluster.run_for(5s);
  cluster.cut_off("a", false);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const auto by_old = seen_by("a");
  const auto by_new = seen_by(cluster.goose());
  EXPECT_FALSE(by_old[0].is_estimate("gap_ms") || by_old[0].is_estimate("from"));
  EXPECT_EQ(by_old[0].gap_ms, by_new[0].gap_ms);
  EXPECT_GT(by_old[0].lasted_ms, 4000U);
  EXPECT_FALSE(by_new[0].is_estimate("gap_ms"));
  EXPECT_LT(by_new[0].gap_ms, 1500U);
  EXPECT_EQ(by_old[1].about, std::nullopt)
      << "expected the old goose to have exact times for its own tenure";
}

}  // namespace
}  // namespace duckduckgoose::node::testing
