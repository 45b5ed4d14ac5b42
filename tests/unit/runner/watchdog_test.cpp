#include "disturbed_cluster.hpp"

/// A runner and its keeper watch each other, but wake up less often than a goose and its keeper.
namespace duckduckgoose::runner::testing {
namespace {

/// A service in a cluster that has been idle for `delay` longer than usual.
struct IdleService : DisturbedCluster {
  explicit IdleService(Duration delay) : DisturbedCluster{{}} { cluster.run_for(delay); }

  /// The time until the command has started on another machine.
  Duration failover_time() {
    const Instant began = cluster.world.now();
    EXPECT_TRUE(cluster.run_until([this] { return !starts.empty(); }, 10s));
    EXPECT_FALSE(has_overlapped);
    return cluster.world.now() - began;
  }
};

TEST(Watchdog, moves_the_service_of_a_frozen_runner_after_half_a_promise) {
  for (Duration delay{0}; delay < 250ms; delay += 50ms) {
    IdleService it{delay};
    it.active->freeze();
    const Duration time = it.failover_time();
    EXPECT_GT(time, 375ms);
    EXPECT_LT(time, 520ms);
  }
}

TEST(Watchdog, moves_the_service_of_a_frozen_keeper_well_within_the_lease) {
  for (Duration delay{0}; delay < 250ms; delay += 50ms) {
    IdleService it{delay};
    it.active->freeze_keeper();
    EXPECT_LT(it.failover_time(), 720ms);
  }
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
