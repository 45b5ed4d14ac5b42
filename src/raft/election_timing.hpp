#pragma once

#include <algorithm>
#include <cstddef>

#include "base/types.hpp"

/// Timings that keep voters from campaigning at the same time and splitting the vote. They affect
/// only how soon a leader is elected: safety rests on votes and promises
/// (docs/internals/safety.md).
///
/// `jitter` is the random part of a node's election timeout, and `jitter_max` is its upper bound.
namespace duckduckgoose::election {

/// The random delay that separates voters that would otherwise campaign at the same moment. It is
/// shorter than one turn of turn_delay(), so it does not change the order of the turns.
[[nodiscard]] constexpr Duration tie_break_delay(Duration jitter) { return jitter / 10; }

/// How long a node leaves a rival to finish its election. The rival needs time for its pre-vote and
/// a save, but the wait is short because it delays the failover if the rival cannot win.
[[nodiscard]] constexpr Duration yield_time(Duration promise) { return promise / 6; }

/// How long a voter waits for those ahead of it in line, once its promise has expired. The first
/// does not wait, and the second waits for one turn. All others share the next turn, so that a
/// failover takes no longer in a large cluster.
[[nodiscard]] constexpr Duration turn_delay(std::ptrdiff_t voters_ahead, Duration jitter_max) {
  return std::min<std::ptrdiff_t>(voters_ahead, 2) * jitter_max / 4;
}

/// How soon a node repeats an urgent request for votes or pre-votes. Unless `shortest` applies,
/// this is less than one turn of turn_delay(), so that a node that asked just before the other
/// voters' promises expired can usually ask again before the next in line starts.
[[nodiscard]] constexpr Duration quick_retry_interval(Duration jitter_max, Duration shortest) {
  return std::max(shortest, jitter_max / 5);
}

/// How soon a node repeats any other request for pre-votes. The interval is long so that an outage
/// does not cause a flood of requests.
[[nodiscard]] constexpr Duration slow_retry_interval(Duration promise, Duration jitter) {
  return promise / 2 + jitter;
}

}  // namespace duckduckgoose::election
