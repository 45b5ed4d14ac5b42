#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/prng.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::sim {

/// The most nodes of a world that is searched.
inline constexpr std::size_t searched_nodes_max = 5;

/// In a search time passes in steps of this length. With a promise of 1 s a lease lasts longer than
/// one step. After two steps the lease and the promise are over, and so is every random wait that
/// follows a promise.
inline constexpr Duration time_step = std::chrono::milliseconds{800};
static_assert(minus_clock_drift(promise_default) > time_step);
static_assert(promise_default + promise_default / 4 < 2 * time_step);

/// Exchanges nodes: the node at place i gets the name renaming[i]. Two states of a world are alike
/// if such an exchange turns one of them into the other.
using Renaming = std::array<std::uint8_t, searched_nodes_max>;
inline constexpr Renaming own_names{0, 1, 2, 3, 4};

/// Mixes the bits of a number, so that the sums of different numbers differ as well.
[[nodiscard]] inline std::uint64_t stirred(std::uint64_t number) { return Prng{number}.next(); }

/// A hash that is equal for two cores that behave alike from `now` on. It does not depend on texts
/// for people, on the order of lists, and on the length of a random wait below one step of time.
[[nodiscard]] std::uint64_t fingerprint(const Raft& core, Instant now, const Renaming& names);

/// The fingerprint of a message: two messages with the same effect have the same number.
[[nodiscard]] std::uint64_t fingerprint(const Message& message, const Renaming& names);

}  // namespace duckduckgoose::sim
