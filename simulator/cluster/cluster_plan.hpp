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
  wipe_voters,  ///< The disks of all voters are lost at once, and with them the cluster.
  back_up,      ///< An operator copies the data of a node.
  restore,      ///< An operator puts the old copy of a node's data back.
  move,         ///< The machine gets another address.
  ask,
  confirm,
  hold,
  hand_over,
  remove,  ///< An operator removes one node, or many at once.
  set_promise,
  set_limits,  ///< Silent voters are replaced after 1 s.
  // Only if the nodes have keepers:
  kill_keeper,
  kill_both,
  freeze_keeper,
  interrupt,  ///< Ctrl-C, twice: an operator does not want to wait.
};
inline constexpr std::size_t cluster_actions = 25;
inline constexpr std::size_t cluster_actions_without_keeper = 21;

/// The options and abilities of one node in a run.
struct NodeDuty {
  std::optional<std::string> host{};  ///< The node's failure domain, such as a rack.
  int priority = 100;
  bool works = true;  ///< The node has the programs of the goose. Otherwise it has no work.
  bool wants_no_vote = false;  ///< The node runs with --observer.
  bool guards_address = true;  ///< The machine's kernel takes the rules of an os::AddressGuard.
  int fast = 0;                ///< The speed of the machine's clock: see fake::Machine::fast.
};

/// The choices that the seed makes before a run.
struct ClusterPlan {
  std::size_t nodes = 3;
  /// The odd number of nodes that found the cluster together. The others join.
  std::size_t founders = 3;
  bool has_names = true;             ///< --join has names, not numeric addresses.
  bool has_bad_names = false;        ///< Name servers fail whenever the fault profile changes.
  bool is_rolled = false;            ///< At the end all founders are replaced, one after the other.
  bool is_founded_in_storm = false;  ///< The faults begin before there is a cluster.
  std::size_t mistaken = 0;          ///< The number of nodes that have another --promise at first.
  std::size_t foundings_in_vain = 0;  ///< How often most founders lose their disks at once.
  Duration promise{0};
  std::size_t actions = 0;
  Duration gap_max{0};  ///< The longest time between two actions.
  fake::FaultProfile faults{};
  /// The thousandths of packets that are late, in half of all fault profiles.
  std::uint32_t late_packets = 0;
  std::array<std::uint32_t, cluster_actions>
      weights{};  ///< How often each action is taken. 0: never.
  bool has_keepers = false;
  bool has_programs = false;       ///< The goose runs a command and hooks. Only with keepers.
  bool has_vip = false;            ///< The goose has an address of its own. Only with programs.
  std::uint32_t bad_programs = 0;  ///< The thousandths of programs that fail or are slow.
  /// The thousandths of a keeper's wake-ups before which it waits for a CPU.
  std::uint32_t late_keepers = 0;
  std::vector<NodeDuty> parts{};  ///< One entry for each node.
};

[[nodiscard]] ClusterPlan make_cluster_plan(Prng& prng);
/// Chooses the keepers and programs of a run. It has a Prng of its own, so seeds without keepers
/// play as if there were no keepers at all.
void add_keepers(ClusterPlan& plan, Prng prng);
void add_foundings_in_vain(ClusterPlan& plan, Prng prng);
void add_names(ClusterPlan& plan, Prng prng);
/// Gives the nodes different duties, in some runs.
void add_parts(ClusterPlan& plan, Prng prng);
void add_guards(ClusterPlan& plan, Prng prng);
/// Makes half of the runs much harder: ten times as many faults, packets that are late by more than
/// a promise, and clocks of different speed. Most bugs of the core need that.
void add_storm(ClusterPlan& plan, Prng prng);
[[nodiscard]] fake::FaultProfile make_cluster_faults(Prng& prng, Duration promise);

}  // namespace duckduckgoose::sim
