#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "base/prng.hpp"
#include "checked_service.hpp"
#include "machine.hpp"

/// Rule N9 with complete nodes and runners on simulated machines.
namespace duckduckgoose::runner::testing {
namespace {

/// A cluster of three nodes. Machines 0 and 1 each have a runner for a service with a virtual IP
/// and a health check. The service starts on machine 0, and must never run on both.
struct SpareAndActive {
  using Places = std::vector<std::size_t>;

  explicit SpareAndActive(std::uint64_t seed = 1) : cluster{seed} {
    cluster.world.programs.behaviour = [this](const fake::Program& it) {
      if (it.what.argv.back() == "web") return fake::Behaviour{};
      return fake::Behaviour{.runs_for = 1ms, .exit_code = broken.contains(it.machine) ? 1 : 0};
    };
    cluster.on_program = [this](const fake::Program& it) {
      if (it.what.argv.back() != "web") return;
      if (it.exit_code) return static_cast<void>(running.erase(it.machine));
      EXPECT_TRUE(running.empty())
          << "expected no other copy of the service to be running when it starts on machine "
          << it.machine;
      running.insert(it.machine);
      starts.push_back(it.machine);
    };
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(voter_settings()));
    for (const std::size_t machine : {0U, 1U}) {
      sim::SimCluster::Runner& runner = cluster.add_runner(machine, "web");
      runner.on_line = [](std::string_view /*line*/) {};
      runner.settings.workload->programs.health_check = "health";
      runner.settings.workload->programs.addresses = {
          {.text = "10.0.9.9", .interface = "eth1", .is_guarded = true}};
      runner.start();
      cluster.run_for(10s);
    }
    EXPECT_EQ(starts, Places{0});
  }

  [[nodiscard]] bool runs_on(std::size_t machine, Duration within) {
    return cluster.run_until([&] { return running.contains(machine); }, within);
  }

  std::set<std::size_t> broken;   ///< The machines whose health check fails.
  std::set<std::size_t> running;  ///< The machines on which the command is running.
  Places starts;                  ///< The machine of each start of the command.
  sim::SimCluster cluster;
  std::set<std::size_t>& links_down = cluster.world.addresses.links_down;
};

TEST(Placement, moves_a_service_whose_link_has_been_down_for_6_s) {
  SpareAndActive it;
  it.links_down = {0};
  EXPECT_FALSE(it.runs_on(1, 6s));
  EXPECT_TRUE(it.runs_on(1, 3s));
  it.links_down = {};
  EXPECT_FALSE(it.runs_on(0, 30s)) << "expected no failback to machine 0 after its link came back";
}

TEST(Placement, does_not_move_a_service_when_a_switch_reboot_takes_all_links_down) {
  SpareAndActive it;
  it.links_down = {0, 1};
  it.cluster.run_for(30s);
  it.links_down = {0};
  it.cluster.run_for(3500ms);
  it.links_down = {};
  it.cluster.run_for(20s);
  EXPECT_EQ(it.starts, SpareAndActive::Places{0});
}

TEST(Placement, returns_a_service_early_to_a_machine_where_it_failed_if_no_other_is_left) {
  SpareAndActive it;
  it.broken = {0};
  ASSERT_TRUE(it.runs_on(1, 10s));
  it.broken = {};
  it.cluster.cut_power(1);
  EXPECT_TRUE(it.runs_on(0, 6s));
}

TEST(Placement, does_not_bounce_a_service_that_is_broken_everywhere) {
  SpareAndActive it;
  it.broken = {0, 1};
  it.cluster.run_for(55s);
  EXPECT_EQ(it.starts, (SpareAndActive::Places{0, 1}));
}

TEST(Placement, settles_on_a_machine_with_a_working_link_after_random_faults) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SpareAndActive it{seed};
    Prng prng{seed};
    for (int round = 0; round < 12; ++round) {
      std::set<std::size_t>& faulty = prng.below(3) == 0 ? it.broken : it.links_down;
      const std::size_t machine = prng.below(2);
      if (!faulty.insert(machine).second) faulty.erase(machine);
      if (const auto goose = it.cluster.goose(); goose && prng.below(4) == 0) {
        it.cluster.kill(*goose);
        it.cluster.run_for(prng.up_to(3s));
        it.cluster.start(*goose);
      }
      it.cluster.run_for(prng.up_to(12s));
    }
    const std::size_t plugged_in = prng.below(2);
    it.broken = {};
    it.links_down = {1 - plugged_in};
    EXPECT_TRUE(it.runs_on(plugged_in, 80s))
        << "expected the service to run on machine " << plugged_in << ", seed " << seed;
  }
}

/// With a store, the holder asks for an unfailed spare first, and for any spare 5 s later.
TEST(UnfailedSpare, that_responds_leaves_no_request_behind_to_end_the_old_holders_next_turn) {
  CheckedService it{{.machines = 2, .has_store = true}};
  const auto runs_on = [&it](std::size_t machine) {
    return it.cluster.run_until([&] { return !it.starts.empty() && it.starts.back() == machine; },
                                2min);
  };
  it.command = {.runs_for = 11s, .exit_code = 1};
  it.cluster.world.programs.signal(it.command_pid, SIGKILL);
  ASSERT_TRUE(runs_on(1));
  it.start_runner(2, {.has_store = true});
  ASSERT_TRUE(runs_on(2));
  it.command = {};
  it.runners.at(0)->keeper->take_signal(SIGTERM);
  it.cluster.run_for(20s);
  it.runners.at(2)->keeper->take_signal(SIGTERM);
  ASSERT_TRUE(runs_on(1));
  it.starts.clear();
  it.start_runner(0, {.has_store = true});
  EXPECT_FALSE(it.moves_within(1min));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
