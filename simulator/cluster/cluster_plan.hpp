#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.hpp"
#include "fake/world.hpp"

namespace duckduckgoose::sim {

/// The faults and requests of one run. Each seed uses about half of them.
enum class ClusterAction : std::uint8_t {
  start,
  kill,
  cut_power,
  stop,
  freeze,
  isolate,
  cut_one_way,
  heal,
  change_faults,
  wipe,         ///< One disk is lost.
  wipe_voters,  ///< All voters lose their disks together, which destroys the cluster.
  back_up,      ///< An operator backs up a node's data.
  restore,      ///< An operator restores a node's data from the backup.
  move,         ///< The machine's address changes.
  ask,
  confirm,
  hold,
  hand_over,
  remove,  ///< An operator removes one node, or many together.
  set_promise,
  set_limits,  ///< Silent voters are replaced after 1 s.
  // Only if the nodes have keepers:
  kill_keeper,
  kill_both,
  freeze_keeper,
  interrupt,  ///< An impatient operator presses Ctrl-C twice.
};
inline constexpr std::size_t cluster_actions = 25;
inline constexpr std::size_t cluster_actions_without_keeper = 21;

/// The options and capabilities of one node in a run.
struct NodeDuty {
  std::optional<std::string> host{};  ///< The node's failure domain, such as a rack.
  int priority = 100;
  bool works = true;           ///< The node is configured with the goose's programs.
  bool wants_no_vote = false;  ///< The node runs with --observer.
  bool guards_address = true;  ///< The machine's kernel accepts os::AddressGuard's rules.
  bool is_behind_nat = false;  ///< Until the faults stop: see fake::World::behind_nat.
  int fast = 0;                ///< The clock's drift: see fake::Machine::fast.
};

/// The choices derived from the seed before the run starts.
struct ClusterPlan {
  std::size_t nodes = 3;
  /// The odd number of nodes that bootstrap the cluster together. The others join later.
  std::size_t founders = 3;
  bool has_names = true;             ///< --join lists host names, not numeric addresses.
  bool has_bad_names = false;        ///< Name servers fail whenever the fault profile changes.
  bool is_rolled = false;            ///< The run ends with a rolling replacement of all founders.
  bool is_founded_in_storm = false;  ///< The faults begin before there is a cluster.
  std::size_t mistaken = 0;          ///< The number of nodes that start with the wrong --promise.
  /// How many bootstrap attempts fail because most founders lose their disks.
  std::size_t foundings_in_vain = 0;
  Duration promise{0};
  std::size_t actions = 0;
  Duration gap_max{0};  ///< The longest time between two actions.
  fake::FaultProfile faults{};
  /// How many packets in 1000 are delayed. Applies to half of the fault profiles.
  std::uint32_t late_packets = 0;
  std::array<std::uint32_t, cluster_actions> weights{};  ///< Relative frequencies. 0: never.
  bool has_keepers = false;
  bool has_programs = false;       ///< The goose runs a command and hooks. Only with keepers.
  bool has_vip = false;            ///< The goose has a virtual IP. Only with programs.
  std::uint32_t bad_programs = 0;  ///< How many programs in 1000 fail or are slow.
  /// How many keeper wake-ups in 1000 have to wait for a CPU.
  std::uint32_t late_keepers = 0;
  std::vector<NodeDuty> parts{};  ///< One entry for each node.
};

[[nodiscard]] ClusterPlan make_cluster_plan(Prng& prng);
/// Chooses a run's keepers and programs. It uses a separate Prng, so that seeds without keepers are
/// unaffected by these choices.
void add_keepers(ClusterPlan& plan, Prng prng);
void add_foundings_in_vain(ClusterPlan& plan, Prng prng);
void add_names(ClusterPlan& plan, Prng prng);
/// Gives the nodes different duties, in some runs.
void add_parts(ClusterPlan& plan, Prng prng);
void add_guards(ClusterPlan& plan, Prng prng);
/// Puts some of the founders behind NAT, in some of the runs that have no other nodes.
void add_nat(ClusterPlan& plan, Prng prng);
/// Makes half of the runs much harder, with ten times as many faults, packets delayed by more than
/// a promise, and clock drift. Most bugs in the core show up only under these conditions.
void add_storm(ClusterPlan& plan, Prng prng);
[[nodiscard]] fake::FaultProfile make_cluster_faults(Prng& prng, Duration promise);

}  // namespace duckduckgoose::sim
