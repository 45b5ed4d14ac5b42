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
#include "cluster/store_clients.hpp"
#include "core/chaos.hpp"

namespace duckduckgoose::sim {

/// One run of `duckduckgoose run --elector` on a few machines with a store. Faults are injected
/// into the store, the runners and their keepers. Once the faults stop, the command must start
/// within one wait (--lease) and keep running.
///
/// With every third seed, applications ask their runners for holds, and no turn must begin during
/// another machine's hold. Most of those runs use sidecars, which have a hook but no command.
class StoreChaos {
 public:
  explicit StoreChaos(std::uint64_t seed);

  /// Logs every event to `text`, which must outlive the run.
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
  void see_record(const std::string& text);
  void see(const fake::Program& program);
  [[nodiscard]] fake::Behaviour behaviour();
  [[nodiscard]] std::size_t working_count() const {
    return has_sidecars_ ? clients_->working_count() : commands_.size();
  }
  [[nodiscard]] bool is_over() const { return checker_.violation().has_value(); }
  void violate(const std::string& promise, const std::string& what) {
    checker_.violate(promise, what, cluster_.world.now());
  }

  Prng prng_;
  Duration wait_;
  Duration request_time_;  ///< The request timeout, either for a script or for Kubernetes.
  bool has_sidecars_;
  ClusterChecker checker_;
  std::vector<SimCluster::Runner*> runners_;
  std::map<pid_t, fake::MachineIndex> commands_;  ///< The running commands and their machines.
  Token last_token_;
  std::string last_run_;                 ///< The runner that had `last_token_`.
  fake::MachineIndex last_machine_ = 0;  ///< The machine of `last_run_`.
  Token stored_token_;                   ///< The token in the last valid record.
  Instant token_restored_at_;            ///< When a record without a holder last raised it.
  std::size_t turns_ = 0;
  std::uint64_t faults_ = 0;
  bool is_calm_ = false;
  SimStore store_;
  std::optional<StoreClients> clients_;  ///< None: nobody asks for holds.
  /// Declared last, because its runners use the other members on destruction.
  SimCluster cluster_;
};

}  // namespace duckduckgoose::sim
