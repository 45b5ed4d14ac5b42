#pragma once

#include <gmock/gmock.h>

#include <set>

#include "cluster/sim_store.hpp"
#include "fake/http.hpp"
#include "machine.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::runner::testing {

/// The service `web` on simulated machines, with an on-change hook. By default, the same check
/// serves as its health check and its readiness check. It starts on machine 0.
struct CheckedService {
  struct Options {
    std::uint64_t seed = 1;
    std::size_t machines = 2;
    bool has_store = false;
    Duration promise = 1s;
    std::function<void(Settings&)> adapt{};
  };
  using Machines = std::vector<std::size_t>;
  using States = std::vector<std::string>;

  explicit CheckedService(const Options& options) : cluster{options.seed} {
    cluster.world.programs.behaviour = [this](const fake::Program& it) {
      if (it.what.argv.back() != "web") return check_on(it.machine);
      starts.push_back(it.machine);
      command_pid = it.id;
      return command;
    };
    node::Settings voter = voter_settings();
    voter.promise = options.promise;
    for (int i = 0; i < 3; ++i) {
      const std::size_t place = cluster.add(voter);
      if (!options.has_store) cluster.start(place);
    }
    for (std::size_t machine = 0; machine < options.machines; ++machine) {
      start_runner(machine, options);
      EXPECT_TRUE(cluster.run_until([this] { return !starts.empty(); }, 1min));
      cluster.run_for(6s + cluster.world.prng.up_to(2s));
    }
    EXPECT_EQ(std::exchange(starts, {}), Machines{0});
    notifications.clear();
  }

  void start_runner(std::size_t machine, const Options& options) {
    sim::SimCluster::Runner& runner = cluster.add_runner(machine, "web");
    runner.on_line = [this](std::string_view line) { log += line; };
    Settings& settings = runner.settings;
    settings.workload->programs.health_check = "check";
    settings.ready = ReadySettings{"check", open_ready_channel(machine), 2s, 2s};
    settings.on_change = [this, machine](const std::vector<std::string>& variables) {
      notifications[machine].push_back(variables.at(1).substr(variables.at(1).find('=') + 1));
      causes[machine] += variables.at(2) + "\n";
      return true;
    };
    if (options.has_store) {
      settings.external_store = StoreSettings{
          .location = "the store",
          .machine = sim::name_of_place(machine),
          .ttl = 15s,
          .open = [this](net::Loop& loop, const auto&) { return store.open(loop, 1s); },
          .release_address = sim::SimKeeper::mailbox};
    }
    if (options.adapt) options.adapt(settings);
    runners.push_back(&runner);
    runner.start();
  }

  /// Plays the helper process that runs a machine's readiness checks.
  int open_ready_channel(std::size_t machine) {
    const int channel = 1'000'000 + static_cast<int>(machine);
    fake::World& world = cluster.world;
    world.lines[channel].on_packet = [this, &world, machine, channel](std::string_view request) {
      const fake::Behaviour check = check_on(machine);
      const std::string report = os::encode_request(os::parse_report(request).request_id,
                                                    {std::to_string(check.exit_code)});
      world.call_at(world.now() + *check.runs_for, 0, [&world, channel, report] {
        if (const auto& send = world.lines.at(channel).to_node) send(report);
      });
    };
    return channel;
  }

  [[nodiscard]] fake::Behaviour check_on(std::size_t machine) {
    return {.runs_for = cluster.world.prng.up_to(check_time_max),
            .exit_code = broken.contains(machine) ? 1 : 0};
  }

  /// Makes the checks fail on exactly these machines, and lets time pass.
  void run_with_broken(std::set<std::size_t> machines, Duration time) {
    broken = std::move(machines);
    cluster.run_for(time);
  }
  [[nodiscard]] bool moves_within(Duration time) {
    return cluster.run_until([this] { return !starts.empty(); }, time);
  }
  /// Sends an operator's request to the node on machine 0.
  static void post(const std::string& target) {
    fake::ask({.from = 0, .to = 0, .port = 4001, .method = net::Method::post, .target = target},
              20s, [](const auto& /*response*/) {});
  }

  std::set<std::size_t> broken;  ///< The machines on which the check fails.
  Duration check_time_max = 1ms;
  fake::Behaviour command;  ///< How the command behaves at its next start.
  pid_t command_pid = 0;
  Machines starts;  ///< The machine of each start of the command, except for the first.
  std::map<std::size_t, States> notifications;  ///< Each machine's values of DUCK_STATE.
  std::map<std::size_t, std::string> causes;    ///< Each machine's DUCK_CAUSE, one line per call.
  std::string log;                              ///< What all runners have logged.
  std::vector<sim::SimCluster::Runner*> runners;
  /// The runners close their connections to the store, so it has to outlive the cluster.
  std::optional<sim::SimStore> store_holder;
  sim::SimCluster cluster;
  sim::SimStore& store = store_holder.emplace(cluster.world, Prng{1});
};

}  // namespace duckduckgoose::runner::testing
