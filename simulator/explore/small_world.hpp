#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "raft/event.hpp"

namespace duckduckgoose::sim {

/// How often each thing may happen after the start of a search, or has happened. Messages are not
/// counted: they may arrive in any order, late or never.
struct Tally {
  std::uint8_t time = 0;       ///< Steps of time.
  std::uint8_t elections = 0;  ///< A node asks for pre-votes.
  std::uint8_t restarts = 0;   ///< A process is killed, and starts again with its record.
  std::uint8_t handovers = 0;
  std::uint8_t holds = 0;
  std::uint8_t edits = 0;  ///< The next edit in the list of the world.
  bool operator==(const Tally&) const = default;
};

/// A few nodes, and the limits of a search through all that can happen to them.
struct SmallWorld {
  std::string_view name{};
  std::size_t nodes = 3;
  /// The number of voters, which are the first nodes. The other nodes are observers.
  std::size_t voters = 3;
  /// The events before the search starts. At first all nodes have a configuration under which no
  /// node has led. Each word is one event:
  ///
  ///     1      n1 does what it would do when its timer ends: it asks for pre-votes, sends a round,
  ///            or gives up its election
  ///     1>2    the oldest message from n1 to n2 arrives
  ///     1/2    the oldest message from n1 to n2 is lost
  ///     1!     n1 is asked for the next edit
  ///     *      all messages arrive, and so do the answers, until none is under way
  ///     -      all messages are lost that are under way
  ///     +      one step of time passes
  std::string_view prelude{};
  Tally limits{};
  /// The edits that a leader may be asked for at any time, in this order.
  std::vector<Edit> edits{};
  bool keepers_tell = false;  ///< The keeper of a killed process proves its death.
  bool doubles = false;       ///< A message may arrive any number of times.
};

/// The worlds of `duckduckgoose-sim search`.
[[nodiscard]] const std::vector<SmallWorld>& small_worlds();

}  // namespace duckduckgoose::sim
