#pragma once

#include <cstdint>
#include <optional>

#include "raft/raft.hpp"

namespace duckduckgoose::names {

/// The right of a goose to answer questions about names (N1). Ask for it anew for every answer,
/// because a lease may end at any moment.
struct GrantAuthority {
  Instant lease_end{};        ///< Compare it with the clock just before the answer is written.
  Duration promise{0};        ///< Of the configuration, which is in force.
  std::uint64_t version = 0;  ///< The same.
};

/// None: this node is no goose, or not all of its configuration is in force. The next goose could
/// have another promise then, and wait for a shorter time than the grants of this one last.
[[nodiscard]] std::optional<GrantAuthority> authority_of(const Raft& raft);

}  // namespace duckduckgoose::names
