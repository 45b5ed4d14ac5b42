#pragma once

#include <gmock/gmock.h>

#include "fake/http.hpp"
#include "machine.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::runner::testing {

/// Three voters and an observer, each with a runner for `web`, which has a virtual IP. Its command
/// takes 0.5 s to stop. The first holder has the lowest priority.
struct DisturbedCluster {
  enum class Holder { duck, goose, observer };
  struct Options {
    Holder role = Holder::duck;
    std::uint64_t seed = 1;
    Duration promise = 1s;
    std::function<void(supervise::WorkloadSettings&)> adapt{};
  };
  static constexpr std::size_t machines = 4;

  explicit DisturbedCluster(const Options& options) : cluster{options.seed} {
    watch();
    cluster.world.faults.save_time = 4ms;
    node::Settings settings = voter_settings();
    settings.promise = options.promise;
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
    settings.expect = {};
    settings.observer = true;
    cluster.start(cluster.add(settings));
    cluster.run_for(3 * options.promise + 7s);
    goose = cluster.goose().value();
    holder = options.role == Holder::observer ? 3
             : options.role == Holder::goose  ? goose
                                              : (goose + 1) % 3;
    for (std::size_t i = 0; i < machines; ++i) {
      const std::size_t machine = (holder + i) % machines;
      sim::SimCluster::Runner& runner = cluster.add_runner(machine, "web");
      runner.settings.priority = i == 0 ? 10 : machine == 3 ? 50 : 100;
      runner.settings.workload->programs.addresses = {
          {.text = "10.0.9.9", .interface = "eth1", .is_guarded = true}};
      if (options.adapt) options.adapt(*runner.settings.workload);
      runner.start();
      if (i == 0) active = &runner;
      cluster.run_for(1s + cluster.world.prng.up_to(options.promise));
    }
    EXPECT_TRUE(cluster.world.addresses.is_set(holder, "10.0.9.9"));
    first_token = token();
    starts.clear();
  }

  void watch() {
    cluster.world.programs.behaviour = [](const fake::Program& it) {
      if (it.what.argv.back().starts_with("on-")) return fake::Behaviour{.runs_for = 1ms};
      return fake::Behaviour{.stops_after = 500ms};
    };
    cluster.on_program = [this](const fake::Program& it) {
      for (const std::string& variable : it.what.environment) {
        if (variable.starts_with("DUCK_CAUSE=")) causes[it.what.argv.back()] = variable;
      }
      if (it.what.argv.back() != "web") return;
      copies += it.exit_code ? -1 : 1;
      has_overlapped = has_overlapped || copies > 1;
      was_killed = was_killed || it.exit_code == 128 + SIGKILL;
      if (!it.exit_code) starts.push_back(it.machine);
    };
  }

  void isolate(std::size_t machine) {
    for (std::size_t other = 0; other < machines; ++other) {
      if (other == machine) continue;
      cluster.world.cut(machine, other);
      cluster.world.cut(other, machine);
    }
  }
  void cut_holder(Duration time) {
    isolate(holder);
    cluster.run_for(time);
    cluster.world.heal_all();
  }
  void cut_all(Duration time) {
    for (std::size_t it = 0; it < machines; ++it) isolate(it);
    cut_holder(time);
  }
  /// A pause during which the holder's clock keeps running.
  void freeze_holder(Duration time) {
    cluster.freeze(holder);
    active->freeze();
    active->freeze_keeper();
    cut_holder(time);
    cluster.resume(holder);
    active->resume();
  }
  /// A pause that stops the holder's clock.
  void pause_holder(Duration time) { cluster.pause(holder, time); }

  /// The body of a node's response to a GET request.
  std::string get(std::size_t machine, const std::string& target) {
    std::optional<std::string> body;
    fake::ask({.from = machine,
               .to = machine,
               .port = 4001,
               .method = net::Method::get,
               .target = target},
              20s, [&](const std::optional<net::Response>& it) { body = it ? it->body : ""; });
    while (!body) cluster.world.run_once();
    return *body;
  }
  /// The token of the service's current turn.
  std::optional<Token> token() {
    return wire::parse_name_status("web", get(holder, "/names/web/status")).value().token;
  }

  std::size_t goose = 0;
  std::size_t holder = 0;                     ///< The first machine to run the service.
  sim::SimCluster::Runner* active = nullptr;  ///< That machine's runner.
  std::optional<Token> first_token;
  std::vector<std::size_t> starts;  ///< The machines on which the command has started since.
  std::map<std::string, std::string> causes;  ///< The last DUCK_CAUSE of each program.
  int copies = 0;
  bool has_overlapped = false;
  bool was_killed = false;
  sim::SimCluster cluster;
};

}  // namespace duckduckgoose::runner::testing
