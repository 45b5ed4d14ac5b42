#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "base/prng.hpp"
#include "core/fault_profile.hpp"

namespace duckduckgoose::sim {

/// The actions that chaos may take in one run. Each seed leaves some of it out, because a run in
/// which everything goes wrong at once reaches few states.
enum class Action : std::uint8_t {
  start,
  kill,
  doom,
  stop,
  wipe,
  isolate,
  deafen,
  mute,
  cut_one_way,
  split,
  flap,
  heal,
  break_link,
  change_faults,
  add_voter,
  drop_voter,
  set_promise,
  undo,
  change_half_heard,
  hold,
  work,
  drain,
  confirm,
  repeat_release,
  foreign,
  back_up,
  restore,
  clone,
  stand_aside,
  remove,
  fail_host,
  cordon,
};
inline constexpr std::size_t actions = 32;

/// The choices that the seed makes before the run begins.
struct Plan {
  std::size_t voters = 3;
  std::size_t spares = 0;  ///< Places that start without data. The last one is for clones.
  bool has_witness = false;
  /// The number of hosts that the nodes are on. A host fails as a whole. Some nodes cannot do the
  /// work, and some want no vote. 0: all nodes are equally good.
  std::size_t hosts = 0;
  Duration promise{0};
  Duration shortest_promise{0};
  /// The cluster's promise changes between `shortest_promise` and this one.
  Duration longest_promise{0};
  bool upkeep = false;   ///< Leaders keep the voters right by membership::reconcile().
  bool keepers = false;  ///< Keepers tell the voters of some deaths.
  /// Each process has a keeper from its start, which kills it if it hangs.
  bool keepers_watch = false;
  DiskSpeed keeper_speed;
  std::uint64_t events = 0;  ///< The faults stop after so many events.
  Duration gap_max{0};       ///< The longest time between two actions.
  std::uint32_t sluggish = 0;
  DiskSpeed disk_speed;
  FaultProfile faults;
  Duration work_ends_within{0};
  std::array<std::uint32_t, actions> weights{};  ///< How often each action is taken; 0: never.

  [[nodiscard]] bool takes(Action action) const {
    return weights.at(std::to_underlying(action)) > 0;
  }
  /// True if the voters may be changed in other ways than by reconcile().
  [[nodiscard]] bool goes_behind_upkeep() const {
    return takes(Action::add_voter) || takes(Action::drop_voter) || takes(Action::undo) ||
           takes(Action::change_half_heard);
  }
};

[[nodiscard]] Plan make_plan(Prng& prng);
[[nodiscard]] FaultProfile make_faults(Prng& prng, Duration promise);

}  // namespace duckduckgoose::sim
