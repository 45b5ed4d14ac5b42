#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "names/default_delays.hpp"
#include "raft/lease.hpp"

namespace duckduckgoose::sim {

/// How many more times each event can happen in a HolderWorld.
struct HolderTally {
  std::uint8_t time = 0;       ///< The number of time steps.
  std::uint8_t questions = 0;  ///< A node sends a request to the goose.
  std::uint8_t repeats = 0;    ///< A message is delivered, then duplicated later.
  std::uint8_t elections = 0;
  std::uint8_t crashes = 0;   ///< A node crashes while its commands keep running.
  std::uint8_t machines = 0;  ///< A machine dies, with its commands.
  std::uint8_t ends = 0;      ///< A command exits on its own or before its delay expires.
  std::uint8_t handovers = 0;
  std::uint8_t switches = 0;  ///< An operator disables or re-enables the first name.
  /// The goose renews its lease. Limited only in worlds with a witness.
  std::uint8_t renewals = 0;
  /// The witness loses its memory, as if it had restarted or been replaced by a new voter.
  std::uint8_t resets = 0;
  /// The witness acknowledges a heartbeat that does not reach a quorum.
  std::uint8_t strays = 0;
  std::uint8_t moves = 0;  ///< An operator moves the first name, with or without a target.
  std::uint8_t lists = 0;  ///< A node hears the goose's list of default delays.
  std::uint8_t edits = 0;  ///< A waiting runner of the second name gets the first name's address.
  bool operator==(const HolderTally&) const = default;
};

/// A few machines that compete for the same names, and the bounds of an exhaustive search over
/// them. Their clocks drift by the maximum allowed, in every combination. Elections are abstracted
/// away: each term has one goose, and the next one takes over once the voters are free.
struct HolderWorld {
  std::string_view name{};
  std::size_t machines = 2;
  std::size_t names = 1;
  HolderTally limits{};
  bool was_longer = false;     ///< The promise is halved.
  bool hears_the_old = false;  ///< A goose whose lease has expired can still read requests.
  /// The takeover delay in time steps. A command outlives its lease by this long, unless it exits
  /// earlier.
  std::uint8_t delay = 0;
  /// A runner stays silent while its command outlives the lease. Otherwise a block on the name
  /// could mask a bug.
  bool stops_silently = false;
  /// No machine is a good choice: the first is always a last resort, the others become one when
  /// their command exits, and all links are down (docs/protocol.md, rule N9).
  bool has_last_resorts = false;
  /// Each new goose gets a report from a witness: the one voter that is guaranteed to be in both
  /// the new goose's quorum and the previous goose's quorum. That voter has the fastest clock.
  /// False: no elector has anything to report.
  bool has_witness = false;
  /// Messages arrive as soon as they are sent. That makes grants last longest, and leaves room for
  /// more events of other kinds.
  bool is_prompt = false;
  /// The number of time steps per promise. With five, the limit on a grant falls exactly on a step.
  std::uint8_t steps_of_promise = 2;
  /// The machine that, as the goose, speaks only protocol version 1 and so never limits its grants.
  std::optional<std::uint8_t> older{};
  /// The machine whose virtual IP has no guard, and so lingers if the machine dies.
  std::optional<std::uint8_t> unguarded{};
  /// The unguarded machine's last request was for a guarded runner, which has just been replaced.
  bool loses_guard = false;
  bool comes_late = false;  ///< Initially n2 is leader, and n1 has not requested any name.
  /// Every waiting node claims that the latest turn lapsed on its machine, whether or not that is
  /// true (docs/protocol.md, rule N17).
  bool claims_lapses = false;
  bool claims_failures = false;  ///< Every waiting node reports `failed` (rule N9).
  /// A holder asks only when it is woken, and lets its node answer each request repeatedly.
  /// Requires a world with one name.
  bool repeats_answers = false;
  /// Each machine has two runners for its only name, like the workers of a web server. Both have
  /// had a turn long ago, and after a restart of their node they reconnect in any order.
  bool has_siblings = false;
  /// The default takeover delay in time steps. Only the last machine's runner has it, and every
  /// machine is a voter (docs/protocol.md, rule N19).
  std::uint8_t default_delay = 0;
  /// How many voters, from the last one, have confirmed that delay before the search begins.
  std::uint8_t confirmed = 0;
  /// Both names have the same virtual IP (rule N20). With `edits`, only an edited runner has it.
  bool shares_vip = false;

  [[nodiscard]] names::DelayTimes delay_times() const;
  /// The number of runners on each machine.
  [[nodiscard]] std::size_t runners() const { return has_siblings ? 2 : names; }
  /// The index of the name that a runner wants.
  [[nodiscard]] std::size_t name_of(std::size_t runner) const { return has_siblings ? 0 : runner; }
};
[[nodiscard]] const std::vector<HolderWorld>& holder_worlds();

/// Time usually advances in steps of half a promise on the fastest clock. After four steps, a grant
/// has expired on the fastest clock, and also on the slowest one if it was computed as N2 requires.
inline constexpr Duration holder_promise = std::chrono::milliseconds{1010};
inline constexpr Duration fast_step = holder_promise / 2;
inline constexpr Duration slow_step = fast_step * 99 / 101;
static_assert(4 * slow_step >= minus_clock_drift(2 * holder_promise));
static_assert(4 * slow_step < 2 * holder_promise, "who ignores the drift is found out");

}  // namespace duckduckgoose::sim
