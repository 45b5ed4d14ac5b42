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

/// The settings with which the nodes on the first three machines bootstrap a cluster together.
inline node::Settings voter_settings() {
  node::Settings settings;
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
  settings.expect = 3;
  return settings;
}

/// Runs `duckduckgoose run --name mail -- command` and its keeper on a fake machine, using the
/// production code. The test plays the local node and decides how the programs behave. Time
/// advances only while the test waits, so every run is deterministic.
class Machine {
 public:
  /// `adapt` can add hooks, a health check and virtual IPs.
  explicit Machine(const std::function<void(supervise::WorkloadSettings&)>& adapt = {});

  /// start_node() starts the node. end_node() stops it abruptly, as kill -9 would.
  void start_node();
  void end_node();
  /// say() sends a line to all of the node's runners. call() wakes them, so that they send a new
  /// request.
  void say(const std::string& line) const;
  void call() const;
  /// Answers the last request again, as a node does when the goose renews the grant.
  void repeat_answer() const;
  /// Grants the name to this machine under `token`.
  void give(std::uint64_t token);
  /// Tells the runner to give up the name, as in a handover.
  void revoke();
  /// The node's response while this machine holds the name.
  names::RunnerResponse told{.lasts = 4s, .promise = 2s, .cluster_id = ClusterId{9}};
  std::optional<std::string> refused;  ///< If set, the node refuses new runners for this reason.
  bool answers = true;                 ///< False: the node reads requests but does not respond.

  /// Sends SIGTERM to the keeper.
  void stop() const { runner.keeper->take_signal(SIGTERM); }

  void run_for(Duration time) { world.run_until(world.now() + time); }
  /// Advances time until `holds` returns true, and returns how long that took. Throws after 100 s.
  Duration until(const auto& holds) {
    const Instant began = world.now();
    while (!holds()) {
      if (world.now() > began + 100s) {
        throw std::runtime_error{"timed out after 100 s; runner log:\n" + log};
      }
      run_for(1ms);
    }
    return world.now() - began;
  }
  /// Like until(), but waits until the runner's latest request is `words`, such as "runs 7".
  Duration until_said(const std::string& words) {
    return until([&] { return !said.empty() && said.back() == words; });
  }
  Duration until_runs() {
    return until([&] { return !programs.empty() && programs.back() == "command starts"; });
  }

  /// The runner's requests, such as "waits" or "runs 7", without consecutive duplicates.
  std::vector<std::string> said;
  std::vector<names::Report> reports_before;  ///< The last report before each entry in `said`.
  names::RunnerRequest last_request;
  Instant asked_at;                   ///< When the node read `last_request`.
  int hellos = 0;                     ///< How often the runner has connected.
  std::string trouble;                ///< The problem in the runner's last report.
  names::Report report;               ///< The runner's last report.
  std::vector<std::string> programs;  ///< Starts and exits, such as "on-duck ends".
  /// The DUCK_* variables of the most recently started program, without the prefix.
  std::map<std::string, std::string> variables;
  std::string log;

  /// How each program behaves. By default, all except the command exit immediately with code 0.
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

/// Starts a turn and then a handover, during which the on-duck hook fails.
inline void leave_work_undone(Machine& it) {
  it.give(7);
  it.until_runs();
  it.behaviours["on-duck"] = {.runs_for = 1ms, .exit_code = 1};
  it.revoke();
  it.until([&] { return it.programs.back() == "on-duck ends"; });
}

}  // namespace duckduckgoose::runner::testing
