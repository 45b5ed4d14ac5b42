#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "raft/event.hpp"

namespace duckduckgoose::sim {

/// How many times each event can happen, or has happened, since the search started. Messages are
/// not counted: they can arrive in any order, late or never.
struct Tally {
  std::uint8_t time = 0;       ///< Time steps.
  std::uint8_t elections = 0;  ///< A node requests pre-votes.
  std::uint8_t restarts = 0;   ///< A process is killed and restarts from its record.
  std::uint8_t handovers = 0;
  std::uint8_t holds = 0;
  std::uint8_t edits = 0;  ///< The next edit in the world's list.
  bool operator==(const Tally&) const = default;
};

/// A few nodes, and the bounds of an exhaustive search over them.
struct SmallWorld {
  std::string_view name{};
  std::size_t nodes = 3;
  /// The first `voters` nodes are voters, and the rest are observers.
  std::size_t voters = 3;
  /// The events before the search starts. Initially, all nodes have a configuration under which
  /// there has been no leader. Each word is one event:
  ///
  ///     1      n1's timer fires: it requests pre-votes, sends a round or abandons its election
  ///     1>2    the oldest message from n1 to n2 arrives
  ///     1/2    the oldest message from n1 to n2 is lost
  ///     1!     n1 is asked to make the next edit
  ///     *      all messages and their responses arrive, until none is in flight
  ///     -      all messages in flight are lost
  ///     +      time advances by one step
  std::string_view prelude{};
  Tally limits{};
  /// The edits that a leader can be asked to make at any time, in this order.
  std::vector<Edit> edits{};
  bool keepers_tell = false;  ///< The keeper of a killed process proves its death.
  bool doubles = false;       ///< A message can be delivered any number of times.
  /// The search merges states that differ only in their election timers or by a permutation of the
  /// nodes, and tries independent moves in only one order. It then gets much further, but can miss
  /// states (docs/internals/testing.md).
  bool takes_shortcuts = true;
};

/// The worlds of `duckduckgoose-sim search`.
[[nodiscard]] const std::vector<SmallWorld>& small_worlds();
/// See SmallWorld::takes_shortcuts.
[[nodiscard]] const std::vector<SmallWorld>& worlds_without_shortcuts();

}  // namespace duckduckgoose::sim
