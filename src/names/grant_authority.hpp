#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "raft/raft.hpp"

namespace duckduckgoose::names {

/// The proof that the goose may grant names (services) to machines now (docs/protocol.md, rule N1).
/// Call authority_of() again for every response, because the goose's lease may end at any moment.
struct GrantAuthority {
  /// The end of the goose's lease. Compare it with the clock just before the response is written.
  Instant lease_end{};
  /// The promise (the failover time) in the goose's configuration, which a majority has
  /// acknowledged.
  Duration promise{0};
  /// The version of the goose's configuration. The tokens of names are computed from this version
  /// (docs/protocol.md, rule N7).
  std::uint64_t version = 0;
  /// The disabled services in that configuration (docs/protocol.md, rule N13). The view is valid
  /// until the core's next step.
  std::span<const DisabledName> disabled{};
  /// When the goose sent the newest heartbeat that a quorum has acknowledged.
  Instant confirmed{};
};

/// Returns this node's present right to grant names. None: this node is not the goose, or a
/// majority has not acknowledged its configuration yet. Without that majority the next goose could
/// have a shorter promise, and would not wait until the grants of this goose have expired.
[[nodiscard]] std::optional<GrantAuthority> authority_of(const Raft& raft);

}  // namespace duckduckgoose::names
