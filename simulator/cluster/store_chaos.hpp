#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/prng.hpp"
#include "cluster/cluster_checker.hpp"
#include "cluster/sim_cluster.hpp"
#include "cluster/sim_store.hpp"
#include "core/chaos.hpp"

namespace duckduckgoose::sim {

/// One run of `duckduckgoose run --elector` on some machines with a store. Faults happen to the
/// store, to the runners and to their keepers. Then they stop, and the command must run for good
/// within one wait.
class StoreChaos {
 public:
  explicit StoreChaos(std::uint64_t seed);

  /// Appends all that happens to `text`, which must outlive the run.
  void log_to(std::string* text) { cluster_.log = text; }

  [[nodiscard]] ChaosResult run();

 private:
  void add_runner(std::size_t place);
  void start_all();
  void act();
  [[nodiscard]] std::size_t holder_or_any();
  void act_on_store(std::uint64_t action);
  void act_on(SimCluster::Runner& runner, std::uint64_t action);
  void ask_for_heir();
  void clear_sky(ChaosResult& result);
  void expect_peace();
  void expect_patience();
  void expect_nothing_left();
  void see(const fake::Program& program);
  [[nodiscard]] fake::Behaviour behaviour();
  [[nodiscard]] bool is_over() const { return checker_.violation().has_value(); }
  void violate(const std::string& promise, const std::string& what) {
    checker_.violate(promise, what, cluster_.world.now());
  }

  Prng prng_;
  Duration wait_;
  Duration request_time_;  ///< The timeout of a request: that of a script, or that of Kubernetes.
  ClusterChecker checker_;
  std::vector<SimCluster::Runner*> runners_;
  std::map<pid_t, fake::MachineIndex> commands_;  ///< The commands that run, and their machines.
  Token last_token_;
  std::string last_run_;  ///< The runner that had `last_token_`.
  std::size_t turns_ = 0;
  std::uint64_t faults_ = 0;
  bool is_calm_ = false;
  SimStore store_;
  SimCluster cluster_;  ///< The last member: when it ends, its runners use the others.
};

}  // namespace duckduckgoose::sim
