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
  change_weather,
  wipe,         ///< One disk is lost.
  wipe_voters,  ///< The disks of all voters are lost at once, and with them the cluster.
  back_up,      ///< An operator copies the data of a node ...
  restore,      ///< ... and puts the old copy back.
  move,         ///< The machine gets another address.
  ask,
  confirm,
  hold,
  hand_over,
  remove,  ///< One node, or many at once.
  set_promise,
  set_limits,  ///< Silent voters are replaced after 1 s.
  // Only if the nodes have keepers:
  kill_keeper,
  kill_both,
  freeze_keeper,
  interrupt,  ///< Ctrl-C, twice: an operator does not want to wait.
};
inline constexpr std::size_t pond_actions = 25;
inline constexpr std::size_t pond_actions_without_keeper = 21;

/// What one node of a run is there for.
struct NodeDuty {
  std::optional<std::string> host{};  ///< It fails with this rack.
  int priority = 100;
  bool works = true;           ///< It has the programs of the goose. Otherwise it only watches.
  bool wants_no_vote = false;  ///< --observer
  bool guards_address = true;  ///< Its kernel takes the rules of an os::AddressGuard.
  int fast = 0;                ///< As fake::Machine::fast.
};

/// The choices that the seed makes before a run.
struct ClusterPlan {
  std::size_t nodes = 3;
  std::size_t founders = 3;          ///< They found the cluster together, and the others join. Odd.
  bool has_names = true;             ///< --join has names, not numeric addresses.
  bool has_bad_names = false;        ///< Name servers fail as the weather changes.
  bool is_rolled = false;            ///< At the end all founders are replaced, one after the other.
  bool is_founded_in_storm = false;  ///< The faults begin before there is a cluster.
  std::size_t mistaken = 0;          ///< So many nodes have another --promise at first.
  std::size_t foundings_in_vain = 0;  ///< So often most founders lose their disks at once.
  Duration promise{0};
  std::size_t actions = 0;
  Duration gap_max{0};  ///< Between two actions.
  fake::FaultProfile faults{};
  std::uint32_t late_packets = 0;  ///< In half of all weathers so many of a thousand are late.
  std::array<std::uint32_t, pond_actions> weights{};  ///< How often each action is taken. 0: never.
  bool has_keepers = false;
  bool has_programs = false;       ///< The goose runs a command and hooks. Only with keepers.
  bool has_vip = false;            ///< The goose has an address of its own. Only with programs.
  std::uint32_t bad_programs = 0;  ///< So many of a thousand fail or are slow.
  std::uint32_t late_keepers =
      0;                          ///< Before so many of a thousand turns a keeper waits for a core.
  std::vector<NodeDuty> parts{};  ///< One for each node.
};

[[nodiscard]] ClusterPlan make_pond_plan(Prng& prng);
/// Chooses the keepers and programs of a run. It has a Prng of its own, so seeds without keepers
/// play as if there were no keepers at all.
void add_keepers(ClusterPlan& plan, Prng prng);
void add_foundings_in_vain(ClusterPlan& plan, Prng prng);
void add_names(ClusterPlan& plan, Prng prng);
/// In some runs the nodes are not alike.
void add_parts(ClusterPlan& plan, Prng prng);
void add_guards(ClusterPlan& plan, Prng prng);
/// In half of the runs much more happens: ten times as many faults, packets that are late by more
/// than a promise, and clocks of different speed. Most bugs of the core need that.
void add_storm(ClusterPlan& plan, Prng prng);
[[nodiscard]] fake::FaultProfile make_pond_weather(Prng& prng, Duration promise);

}  // namespace duckduckgoose::sim
