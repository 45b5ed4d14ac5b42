#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "raft/lease.hpp"

namespace duckduckgoose::sim {

/// How often each thing may still happen in a world of holders.
struct HolderTally {
  std::uint8_t time = 0;       ///< The number of time steps.
  std::uint8_t questions = 0;  ///< A node asks the goose.
  std::uint8_t repeats = 0;    ///< A message arrives, and comes again later.
  std::uint8_t elections = 0;
  std::uint8_t crashes = 0;   ///< A node crashes, and its commands go on.
  std::uint8_t machines = 0;  ///< A machine dies, with its commands.
  std::uint8_t ends = 0;      ///< A command ends by itself, or stops before its delay is over.
  std::uint8_t handovers = 0;
  std::uint8_t switches = 0;  ///< An operator disables the first name, or enables it again.
  /// The goose renews its lease. This is a limit only in worlds with a witness.
  std::uint8_t renewals = 0;
  /// The witness loses its memory, as if it had restarted or been replaced by a new voter.
  std::uint8_t resets = 0;
  /// The witness acknowledges a heartbeat that does not reach a quorum.
  std::uint8_t strays = 0;
  bool operator==(const HolderTally&) const = default;
};

/// A few machines that want the same names, and the limits of a search through all that can happen
/// to them. Their clocks are as wrong as the rules allow, in each combination. The election itself
/// is given: there is one goose in a term, and the next one comes when the voters are free.
struct HolderWorld {
  std::string_view name{};
  std::size_t machines = 2;
  std::size_t names = 1;
  HolderTally limits{};
  bool was_longer = false;     ///< The promise gets shorter by half.
  bool hears_the_old = false;  ///< A goose whose lease is over may still read questions.
  /// The takeover delay in steps of time. A command then outlives its lease for so long, unless it
  /// ends before.
  std::uint8_t delay = 0;
  /// A runner says nothing while its command outlives the lease, so no block covers up a fault.
  bool stops_silently = false;
  /// No machine is a good choice: the first one is always a last resort, the others become one when
  /// their command has ended, and all links are down (docs/protocol.md, rule N9).
  bool has_last_resorts = false;
  /// Each new goose gets the report of a witness: the one voter that its quorum is sure to share
  /// with the previous goose's. That voter has the fastest clock. False: no elector can tell.
  bool has_witness = false;
  /// Messages arrive as soon as they are sent. That makes grants last longest, and leaves room for
  /// more events of other kinds.
  bool is_prompt = false;
  /// The steps of time in a promise. With five, the limit on a grant falls exactly on a step.
  std::uint8_t steps_of_promise = 2;
  /// The machine that runs protocol version 1, as a node and as the goose.
  std::optional<std::uint8_t> older{};
  /// The machine whose virtual IP has no guard, and so lingers if the machine dies.
  std::optional<std::uint8_t> unguarded{};
  /// That machine's last request was for a guarded runner, which has just been replaced.
  bool loses_guard = false;
  bool comes_late = false;  ///< At the start n2 leads, and n1 has not asked for any name.
};
[[nodiscard]] const std::vector<HolderWorld>& holder_worlds();

/// Time usually passes in steps of half a promise, by the fastest clock. After four of them a grant
/// is over by the fastest clock, and by the slowest one a grant is over that was counted as N2
/// demands.
inline constexpr Duration holder_promise = std::chrono::milliseconds{1010};
inline constexpr Duration fast_step = holder_promise / 2;
inline constexpr Duration slow_step = fast_step * 99 / 101;
static_assert(4 * slow_step >= minus_clock_drift(2 * holder_promise));
static_assert(4 * slow_step < 2 * holder_promise, "who ignores the drift is found out");

}  // namespace duckduckgoose::sim
