#include <gtest/gtest.h>

#include <map>

#include "machine.hpp"

/// Rules N14 and N15 with complete nodes and runners, in simulated time.
namespace duckduckgoose::runner::testing {
namespace {

/// Three nodes, each with a runner for a service that has a virtual IP. The service runs on the
/// goose's machine.
struct ServiceOnGoose {
  ServiceOnGoose(std::uint64_t seed, bool is_guarded) : cluster{seed} {
    cluster.on_program = [this](const fake::Program& it) {
      if (it.exit_code) return;
      started[it.machine] = cluster.world.now();
    };
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(voter_settings()));
    cluster.run_for(3s);
    goose = cluster.goose().value();
    for (const std::size_t machine : {goose, (goose + 1) % 3, (goose + 2) % 3}) {
      sim::SimCluster::Runner& runner = cluster.add_runner(machine, "web");
      runner.on_line = [](std::string_view /*line*/) {};
      runner.settings.workload->programs.addresses = {
          {.text = "10.0.9.9", .interface = "eth1", .is_guarded = is_guarded}};
      runner.start();
      cluster.run_for(machine == goose ? 4s : 1s);
    }
  }

  /// Cuts the power of the goose's machine, and returns how long the service is down.
  Duration downtime() {
    EXPECT_TRUE(started.contains(goose));
    started.clear();
    const Instant cut = cluster.world.now();
    cluster.cut_power(goose);
    EXPECT_TRUE(cluster.run_until([this] { return !started.empty(); }, 10s));
    return started.empty() ? Duration::max() : started.begin()->second - cut;
  }

  std::map<std::size_t, Instant> started;  ///< When the command last started on each machine.
  sim::SimCluster cluster;
  std::size_t goose = 0;
};

TEST(Failover, with_a_guarded_vip_takes_just_over_one_grant_period_when_the_goose_dies) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const Duration downtime = ServiceOnGoose{seed, true}.downtime();
    EXPECT_GT(downtime, 2s) << seed;
    EXPECT_LT(downtime, 2400ms) << seed;
  }
}

TEST(Failover, waits_for_an_unguarded_vip_to_expire_when_the_goose_dies) {
  EXPECT_GT((ServiceOnGoose{1, false}.downtime()), 4300ms);
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
