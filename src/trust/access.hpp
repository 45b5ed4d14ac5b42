#pragma once

#include <cstdint>

namespace duckduckgoose::trust {

/// The role that a certificate gives its holder. may() says what each role may do.
enum class Role : std::uint8_t {
  stranger,   ///< The caller has shown no certificate.
  operator_,  ///< The caller may change the cluster, and is never a member.
  node,
};

/// The kinds of requests to a node that has a secret.
enum class Action : std::uint8_t {
  read,  ///< The request shows something and changes nothing.
  /// The request changes nothing, but burdens the leader. `/hold` and `?hold=` delay a handover,
  /// and `?confirm=` costs a round of messages to a majority (docs/api.md).
  hold,
  change,  ///< The request changes the cluster.
  leave,   ///< The request removes the node that receives it from the cluster.
  peer,    ///< The request opens a link, which makes the caller a peer of the node.
};

/// True if `role` may do `action`, as in the table of docs/security.md. `from_here` is true if the
/// request came over loopback.
[[nodiscard]] bool may(Role role, bool from_here, Action action);

}  // namespace duckduckgoose::trust
