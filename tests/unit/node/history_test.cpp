#include "node/history/history.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include "folder.hpp"
#include "node/context/context.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

constexpr ClusterId cluster{7};
constexpr ClusterId recovered{8};

wire::PastTenure tenure(std::uint64_t term) {
  return {.goose = {.id = NodeId{1}, .address = "localhost:4001"},
          .term = Term{term},
          .token = Token{term},
          .cause = "it had to be",
          .cause_code = "handover"};
}

/// Tests how a node's history of tenures persists across restarts.
class SavedHistory : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directory(path); }

  /// Simulates one run of the node: loads the history, calls `what`, and shuts down.
  template <class Do>
  void run(Do what) {
    said.clear();
    Log log{{.sink = [this](std::string_view line) { said += line; }}};
    History history{loop, log, path};
    history.load();
    what(history);
    history.finish();
  }

  void write(const std::string& text) const { std::ofstream{path + "/history"} << text; }

  Folder directory;
  std::string path = directory.path("data");
  net::Loop loop;
  std::string said;
};

TEST_F(SavedHistory, is_restored_after_a_restart) {
  wire::PastTenure first;
  run([&first](History& it) {
    EXPECT_TRUE(it.record_start(cluster, tenure(1), true));
    it.record_end(net::Loop::now() + 3ms, true);
    it.set_next_reason("kernel update");
    EXPECT_TRUE(it.record_start(cluster, tenure(2), true));
    first = it.latest(cluster, 100).tenures.back();
  });
  EXPECT_GE(first.lasted_ms, 3U);
  EXPECT_EQ(first.until, first.from + std::chrono::milliseconds{*first.lasted_ms});
  EXPECT_EQ(first.about, std::nullopt);
  EXPECT_EQ(said, "") << "expected a new node to log nothing about its missing history file";
  run([&first](History& it) {
    EXPECT_FALSE(it.record_start(cluster, tenure(2), false))
        << "expected no new tenure, because the goose of term 2 is already in the saved history";
    const auto tenures = it.latest(cluster, 100).tenures;
    ASSERT_EQ(tenures.size(), 2U);
    EXPECT_EQ(tenures[0].because, "kernel update");
    EXPECT_EQ(tenures[1], first);
    EXPECT_EQ(it.latest(cluster, 1).tenures.size(), 1U);
  });
  EXPECT_FALSE(std::filesystem::exists(path + "/history.new"));
}

TEST_F(SavedHistory, estimates_the_end_of_a_tenure_that_was_open_at_shutdown) {
  run([](History& it) { it.record_start(cluster, tenure(1), true); });
  const auto before = wall_now();
  run([&](History& it) {
    const auto last = it.latest(cluster, 1).tenures.front();
    ASSERT_TRUE(last.until);
    EXPECT_LE(*last.until, before);
    EXPECT_GE(*last.until, before - 1min);
    EXPECT_TRUE(last.is_estimate("until") && last.is_estimate("lasted_ms"));
    it.record_start(cluster, tenure(1), false);
    EXPECT_FALSE(it.latest(cluster, 1).tenures.front().until)
        << "expected the tenure to be reopened, because the same goose is still leading";
  });
}

// The node was partitioned, so it learns of the next goose long after the election.
TEST_F(SavedHistory, marks_times_that_the_node_did_not_witness_as_estimates) {
  run([](History& it) { it.record_start(cluster, tenure(1), true); });
  run([](History& it) {
    it.record_start(cluster, tenure(1), false);
    it.record_end(net::Loop::now() - 4s, false);
    it.record_start(cluster, tenure(2), false);
    const auto tenures = it.latest(cluster, 100).tenures;
    for (const char* key : {"from", "gap_ms", "lasted_ms"}) {
      EXPECT_TRUE(tenures[0].is_estimate(key)) << key;
    }
    for (const char* key : {"until", "lasted_ms"}) EXPECT_TRUE(tenures[1].is_estimate(key)) << key;
    EXPECT_FALSE(tenures[1].is_estimate("from"));

    auto told = tenures[0];
    told.cause = "its host lost its power";
    told.gap_ms = 1200;
    told.about.reset();
    it.learn(told);
    const auto learnt = it.latest(cluster, 1).tenures.front();
    EXPECT_EQ(learnt.cause, told.cause);
    EXPECT_EQ(learnt.gap_ms, 1200U);
    EXPECT_FALSE(learnt.is_estimate("gap_ms"));
  });
}

TEST_F(SavedHistory, has_exact_times_for_a_failover_in_which_the_node_voted) {
  run([](History& it) {
    it.record_start(cluster, tenure(1), true);
    it.record_end(net::Loop::now(), false);
    it.record_start(cluster, tenure(2), true);
    for (const auto& tenure : it.latest(cluster, 100).tenures)
      EXPECT_EQ(tenure.about, std::nullopt);
  });
}

TEST_F(SavedHistory, carries_over_into_a_recovered_cluster) {
  run([](History& it) { it.record_start(cluster, tenure(1), true); });
  run([](History& it) {
    it.continue_in_next_cluster();
    EXPECT_EQ(it.latest(recovered, 100).tenures.size(), 1U)
        << "expected the old cluster's tenure to be listed before the new cluster has a goose";
    it.record_start(recovered, tenure(2), true);
  });
  run([](History& it) { EXPECT_EQ(it.latest(recovered, 100).tenures.size(), 2U); });
}

TEST_F(SavedHistory, keeps_at_most_100_tenures) {
  run([](History& it) {
    for (std::uint64_t term = 1; term <= 150; ++term) it.record_start(cluster, tenure(term), true);
    const auto tenures = it.latest(cluster, 1000).tenures;
    ASSERT_EQ(tenures.size(), History::tenures_max);
    EXPECT_EQ(tenures.front().term, Term{150});
  });
}

TEST_F(SavedHistory, starts_empty_if_the_file_is_unreadable) {
  for (const char* text : {"", "{\"cluster_id\":\"00", "ELF\x7f"}) {
    write(text);
    run([](History& it) { EXPECT_TRUE(it.latest(cluster, 100).tenures.empty()); });
    EXPECT_THAT(said, HasSubstr("cannot read the history in")) << text;
  }
  std::filesystem::remove(path + "/history");
  std::filesystem::create_directory(path + "/history");
  run([](History& it) { EXPECT_TRUE(it.record_start(cluster, tenure(1), true)); });
  EXPECT_THAT(said, HasSubstr("Is a directory"));
}

TEST_F(SavedHistory, starts_empty_in_a_different_cluster) {
  run([](History& it) { it.record_start(ClusterId{8}, tenure(1), true); });
  run([](History& it) {
    EXPECT_TRUE(it.latest(cluster, 100).tenures.empty());
    it.record_start(cluster, tenure(1), true);
    it.record_start(cluster, tenure(2), true);
    EXPECT_EQ(it.latest(cluster, 100).tenures.size(), 2U);
  });
  EXPECT_THAT(said, HasSubstr("belongs to a different cluster"));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
