#include "node/history/recent_writes.hpp"

#include <gtest/gtest.h>

#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

TEST(RecentWrites, are_forgotten_after_an_hour) {
  const Instant began{10h};
  RecentWrites writes;
  writes.add(began, began + 1s);
  EXPECT_EQ(writes.latency(began + 59min).sum(), 1s);
  EXPECT_EQ(writes.latency(began + 61min).sum(), 0s);
}

TEST(RecentWrites, count_a_stall_once_even_if_it_delays_two_files) {
  const Instant began{10h};
  RecentWrites early;
  RecentWrites late;
  early.add(began, began + 3s);
  late.add(began + 1s, began + 3s);
  early.merge(late);
  late.merge(early);
  EXPECT_EQ(early.latency(began + 1min).sum(), 3s);
  EXPECT_EQ(late.latency(began + 1min).sum(), 3s);
}

/// A single node whose disk changes its speed.
struct ChangingDisk : ::testing::Test {
  wire::Diagnostics diagnostics_after(Duration time, Duration sync_time) {
    cluster.world().faults.save_time = sync_time;
    cluster.run_for(time);
    const net::Response response = cluster.ask("a", "GET", "/status?figures");
    return wire::parse_status(response.body).value().diagnostics.value();
  }

  TestCluster cluster;
};

TEST_F(ChangingDisk, slow_start_is_forgotten_except_in_the_totals) {
  cluster.world().faults.save_time = 120ms;
  cluster.found({"a"}, 1);
  const wire::Diagnostics young = diagnostics_after(5s, 120ms);
  EXPECT_GE(young.recent_writes.slow, 2U);
  const wire::Diagnostics old = diagnostics_after(8min, 1ms);
  EXPECT_EQ(old.recent_writes, (wire::SlowEventCounts{.all = 8, .slow = 0}));
  EXPECT_EQ(old.saves, young.saves);
}

TEST_F(ChangingDisk, slowness_is_noticed_although_the_node_is_idle) {
  cluster.found({"a"}, 1);
  EXPECT_EQ(diagnostics_after(8min + 30s, 30ms).recent_writes.slow, 0U);
  const wire::Diagnostics slow = diagnostics_after(2min, 120ms);
  EXPECT_EQ(slow.recent_writes, (wire::SlowEventCounts{.all = 8, .slow = 2}));
  EXPECT_EQ(slow.saves.slow, 0U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
