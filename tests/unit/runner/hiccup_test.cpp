#include <fmt/format.h>

#include "disturbed_cluster.hpp"

/// A disturbance within the tolerance in docs/benchmarks.md interrupts nothing.
namespace duckduckgoose::runner::testing {
namespace {

using Role = DisturbedCluster::Holder;
using Disturbance = void (DisturbedCluster::*)(Duration);

struct Tolerance {
  Duration promise;
  Duration of_command;
  Duration of_vip;
  Duration fsync;
};
constexpr std::array tolerances{Tolerance{1s, 1400ms, 1600ms, 100ms},
                                Tolerance{3s, 4200ms, 5s, 300ms}, Tolerance{5s, 7s, 8500ms, 600ms}};
constexpr std::uint64_t hiccup_seeds = 2;

void remove_command(supervise::WorkloadSettings& workload) { workload.programs.command.clear(); }

/// Odd seeds test a service with a command, and even seeds one with only a virtual IP.
void expect_no_interruption(Disturbance disturb) {
  for (const Tolerance& limit : tolerances) {
    for (const Role role : {Role::duck, Role::goose, Role::observer}) {
      for (std::uint64_t seed = 1; seed <= hiccup_seeds; ++seed) {
        const bool has_command = seed % 2 == 1;
        DisturbedCluster it{{role, seed, limit.promise, has_command ? nullptr : remove_command}};
        (it.*disturb)(has_command ? limit.of_command : limit.of_vip);
        it.cluster.run_for(3 * limit.promise);
        EXPECT_TRUE(it.token() == it.first_token && it.starts.empty())
            << "expected the same token and no restart; restarts: " << it.starts.size()
            << fmt::format(" (promise {} s, role {}, seed {})", limit.promise / 1s,
                           std::to_underlying(role), seed);
      }
    }
  }
}

TEST(Hiccup, in_the_network_of_the_holder_interrupts_nothing) {
  expect_no_interruption(&DisturbedCluster::cut_holder);
}

TEST(Hiccup, of_the_switch_interrupts_nothing) {
  expect_no_interruption(&DisturbedCluster::cut_all);
}

TEST(Hiccup, that_freezes_the_holder_interrupts_nothing) {
  expect_no_interruption(&DisturbedCluster::freeze_holder);
}

TEST(Hiccup, that_stops_the_clock_of_the_holder_interrupts_nothing) {
  expect_no_interruption(&DisturbedCluster::pause_holder);
}

TEST(Hiccup, of_the_goose_is_ridden_out_even_if_the_disks_are_slow) {
  std::vector<std::uint64_t> interrupted;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const Tolerance& limit = tolerances.at(seed < tolerances.size() ? seed : 0);
    DisturbedCluster it{{.seed = seed, .promise = limit.promise}};
    it.cluster.world.faults.save_time = limit.fsync;
    it.cluster.pause(it.goose, 3 * limit.promise);
    if (it.token() != it.first_token) interrupted.push_back(seed);
  }
  EXPECT_THAT(interrupted, ::testing::IsEmpty());
}

TEST(Hiccup, is_ridden_out_for_less_time_with_an_explicit_grace_period_or_a_hook) {
  for (const bool has_hook : {true, false}) {
    DisturbedCluster it{{.adapt = [has_hook](supervise::WorkloadSettings& workload) {
      remove_command(workload);
      if (has_hook) workload.programs.on_duck = "on-duck";
      if (!has_hook) workload.grace = 250ms;
    }}};
    it.cut_holder(1700ms);
    it.cluster.run_for(3s);
    EXPECT_GT(it.token(), it.first_token);
  }
}

TEST(StalledLink, is_replaced_without_a_storm_of_dials) {
  DisturbedCluster it{{.role = Role::observer}};
  it.cut_all(1200ms);
  for (std::size_t voter = 0; voter < 3; ++voter) it.cluster.world.cut(voter, (voter + 1) % 3);
  const std::uint64_t before = it.cluster.world.tally.connections;
  it.cluster.run_for(300ms);
  EXPECT_GE(it.cluster.world.tally.connections - before, 3U) << "expected a new link to each voter";
  it.cluster.run_for(700ms);
  EXPECT_LE(it.cluster.world.tally.connections - before, 6U);
}

TEST(DistantHolder, keeps_its_links_and_its_service) {
  DisturbedCluster it{{.role = Role::observer}};
  fake::FaultProfile& network = it.cluster.world.faults;
  network.delay_min = network.delay_max = 120ms;
  it.cluster.run_for(5s);
  network.delay_min = network.delay_max = 240ms;
  const std::uint64_t before = it.cluster.world.tally.connections;
  it.cluster.run_for(6s);  // At 30 s, each voter routinely dials its own address.
  EXPECT_EQ(it.cluster.world.tally.connections, before);
  EXPECT_EQ(it.token(), it.first_token);
}

TEST(IsolatedNode, dials_only_ten_times_a_second_once_its_leases_have_expired) {
  DisturbedCluster it{{}};
  it.isolate(it.holder);
  it.cluster.run_for(60s);
  const std::uint64_t before = it.cluster.world.tally.lost;
  it.cluster.run_for(10s);
  EXPECT_NEAR(double(it.cluster.world.tally.lost - before), 2 * 100, 50);
}

TEST(SlowDisk, is_named_if_it_prevents_every_election) {
  DisturbedCluster it{{}};
  it.cluster.world.faults.save_time = 2s;
  it.isolate(it.goose);
  it.cluster.run_for(20s);
  EXPECT_THAT(it.get(it.holder, "/status"),
              ::testing::HasSubstr("disk is too slow for an election"));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
