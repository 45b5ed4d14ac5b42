#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/prng.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::sim {

/// The maximum number of nodes in a searched world.
inline constexpr std::size_t searched_nodes_max = 5;

/// A search advances time in steps of this length. With a promise of 1 s, a lease outlasts one
/// step. After two steps, the lease, the promise and any random wait after the promise have all
/// expired.
inline constexpr Duration time_step = std::chrono::milliseconds{800};
static_assert(minus_clock_drift(promise_default) > time_step);
static_assert(promise_default + promise_default / 4 < 2 * time_step);

/// A permutation of the nodes: the node at place i is renamed to renaming[i]. Two states are
/// equivalent if such a permutation turns one into the other.
using Renaming = std::array<std::uint8_t, searched_nodes_max>;
inline constexpr Renaming own_names{0, 1, 2, 3, 4};

/// Mixes the bits of a number, so that sums of different numbers are unlikely to collide.
[[nodiscard]] inline std::uint64_t stirred(std::uint64_t number) { return Prng{number}.next(); }

/// Whether a fingerprint covers when a node without a leader campaigns or repeats its requests, and
/// when it heard from its rivals. Omitting these timers merges cores that can behave differently.
enum class ElectionTimers : std::uint8_t { omitted, included };

/// A hash of the state that determines how a core behaves from `now` on. It ignores human-readable
/// text, list order and differences in random waits below one time step.
[[nodiscard]] std::uint64_t fingerprint(const Raft& core, Instant now, const Renaming& names,
                                        ElectionTimers timers);

/// A hash that is equal for two messages with the same effect.
[[nodiscard]] std::uint64_t fingerprint(const Message& message, const Renaming& names);

}  // namespace duckduckgoose::sim
