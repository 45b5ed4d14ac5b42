#pragma once

#include <chrono>
#include <csignal>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "runner/name_lease_source.hpp"

namespace duckduckgoose::runner::testing {

using namespace std::chrono_literals;

/// `duckduckgoose run --name mail -- command` with its keeper on a fake machine. Both are the
/// code for users. The test plays the node of the machine, and decides how the programs behave.
/// Time passes only while the test waits, and each run is the same.
class Machine {
 public:
  /// `adapt` may add hooks, a health check and addresses.
  explicit Machine(const std::function<void(supervise::WorkloadSettings&)>& adapt = {});

  /// The node listens, or ends as kill -9 ends it.
  void start_node();
  void end_node();
  /// The node says this to all its runners. A call tells them to ask again.
  void say(const std::string& line) const;
  void call() const;
  /// The name is on this machine, under this token.
  void give(std::uint64_t token);
  /// What the node answers while the name is on this machine.
  names::RunnerResponse told{.lasts = 4s, .promise = 2s, .cluster_id = ClusterId{9}};
  std::optional<std::string> refused;  ///< Why the node gives no name to runners that come.
  bool answers = true;                 ///< False: the node hears the questions, and says nothing.

  /// As SIGTERM to the keeper.
  void stop() const { runner.keeper->take_signal(SIGTERM); }

  void run_for(Duration time) { world.run_until(world.now() + time); }
  /// Lets time pass until `holds` is true, and returns that time. It may take 100 s.
  Duration until(const auto& holds) {
    const Instant began = world.now();
    while (!holds()) {
      if (world.now() > began + 100s) throw std::runtime_error{"it never happens:\n" + log};
      run_for(1ms);
    }
    return world.now() - began;
  }
  /// The same, until the runner has said this: "runs 7".
  Duration until_said(const std::string& words) {
    return until([&] { return !said.empty() && said.back() == words; });
  }
  Duration until_runs() {
    return until([&] { return !programs.empty() && programs.back() == "command starts"; });
  }

  /// The questions of the runner, as "waits" or "runs 7". One that repeats the one before is left
  /// out.
  std::vector<std::string> said;
  int hellos = 0;                     ///< So many lines have begun.
  std::string trouble;                ///< The last report.
  std::vector<std::string> programs;  ///< "command starts", "on-duck ends"
  /// The variables DUCK_* of the program that has started last, without this prefix.
  std::map<std::string, std::string> variables;
  std::string log;

  /// How each program behaves. All but the command end at once, and well.
  std::map<std::string, fake::Behaviour> behaviours{{"command", {}}};
  sim::SimCluster cluster{1};
  fake::World& world = cluster.world;
  sim::SimCluster::Runner& runner = cluster.add_runner(world.add_machine("10.0.0.1"), "mail");

 private:
  void hear(net::LocalConnection& line, std::string_view text);
  [[nodiscard]] names::RunnerResponse answer_to(const names::RunnerRequest& ask) const;

  std::unique_ptr<net::Loop> node_loop_;
  std::unique_ptr<net::LocalServer> server_;
  std::vector<std::unique_ptr<net::LocalConnection>> lines_;
};

}  // namespace duckduckgoose::runner::testing
