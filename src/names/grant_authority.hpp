#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "raft/raft.hpp"

namespace duckduckgoose::names {

/// Proof that the goose is currently allowed to grant names (services). See docs/protocol.md, rule
/// N1. Call authority_of() again for every response, because the lease can be lost at any moment.
struct GrantAuthority {
  /// When the goose's lease expires. Check it against the clock just before writing the response.
  Instant lease_end{};
  /// The promise (election timeout) in the goose's configuration, which a quorum has acknowledged.
  Duration promise{0};
  /// The version of that configuration, from which tokens are derived (docs/protocol.md, rule N7).
  std::uint64_t version = 0;
  /// The disabled services in that configuration (docs/protocol.md, rule N13). The view is valid
  /// until the core's next step.
  std::span<const DisabledName> disabled{};
  /// When the goose sent the newest heartbeat that a quorum has acknowledged.
  Instant confirmed_at{};
  std::span<const Member> voters{};     ///< The voters in that configuration, including the goose.
  std::span<const LinkedPeer> links{};  ///< The connected nodes, sorted by ID.
};

/// Returns this node's current authority to grant names. None: it is not the goose, or a quorum has
/// not acknowledged its configuration yet. Without that quorum, the next goose could have a shorter
/// promise and would not wait for this goose's grants to expire.
[[nodiscard]] std::optional<GrantAuthority> authority_of(const Raft& raft);

}  // namespace duckduckgoose::names
