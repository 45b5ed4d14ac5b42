#pragma once

#include <cstdint>
#include <optional>

#include "raft/raft.hpp"

namespace duckduckgoose::names {

/// The right of a goose to grant names (N1). Call authority_of() anew for every response, because a
/// lease may end at any moment.
struct GrantAuthority {
  /// The end of the goose's lease. Compare it with the clock just before the response is written.
  Instant lease_end{};
  Duration promise{0};  ///< The promise in the goose's configuration, which is in force.
  /// The version of that configuration. The tokens of names are made from it (N7).
  std::uint64_t version = 0;
};

/// The authority of this node now. None: this node is no goose, or its configuration is not in
/// force yet. In that case the next goose could have another promise, and wait for a shorter time
/// than the grants of this goose last.
[[nodiscard]] std::optional<GrantAuthority> authority_of(const Raft& raft);

}  // namespace duckduckgoose::names
