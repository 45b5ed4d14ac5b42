#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.hpp"
#include "cluster/cluster_checker.hpp"
#include "cluster/sim_cluster.hpp"
#include "cluster/sim_store.hpp"
#include "core/chaos.hpp"

namespace duckduckgoose::sim {

/// One run in which the work starts to fail on two machines out of three, each in its own way. It
/// must reach the healthy machine after at most one turn on each of the others, whatever their
/// priorities, and then stay there. The seed makes the work a service, a service with an external
/// store, or the goose's command.
class PlacementChaos {
 public:
  explicit PlacementChaos(std::uint64_t seed);

  /// Logs every event to `text`, which must outlive the run.
  void log_to(std::string* text) { cluster_.log = text; }

  [[nodiscard]] ChaosResult run();

 private:
  enum class Source : std::uint8_t { service, store, goose };
  enum class Fault : std::uint8_t { early_crash, late_crash, health_check, hook };

  [[nodiscard]] supervise::WorkloadSettings make_workload() const;
  void add_runner(std::size_t place);
  void expect_healthy_machine();
  [[nodiscard]] fake::Behaviour behaviour_of(const fake::Program& program);
  void see(const fake::Program& program);
  void crash_later(std::size_t place);

  Prng prng_;
  Source source_;
  bool is_warm_;
  ClusterChecker checker_;
  std::map<std::size_t, Fault> faults_;    ///< By machine. Empty until the work has settled.
  std::map<std::size_t, pid_t> commands_;  ///< The latest command of each machine.
  std::vector<std::size_t> turns_;         ///< The machines that have had the work, in order.
  std::size_t starts_ = 0;                 ///< How often an on-goose hook has started.
  SimStore store_;
  /// Declared last, because its runners use the other members on destruction.
  SimCluster cluster_;
};

}  // namespace duckduckgoose::sim
