#pragma once

#include <cstdint>

namespace duckduckgoose::trust {

/// The role that a certificate grants its holder. may() defines each role's permissions.
enum class Role : std::uint8_t {
  anonymous,  ///< The caller presented no certificate.
  operator_,  ///< The caller can change the cluster, but is never a member.
  node,
};

/// The kinds of requests to a node that has a secret.
enum class Action : std::uint8_t {
  read,  ///< The request is read-only.
  /// The request changes nothing, but puts load on the leader. `/hold` and `?hold=` delay a
  /// handover, and `?confirm=` costs a round trip to a quorum (docs/api.md).
  hold,
  change,  ///< The request changes the cluster.
  leave,   ///< The request removes the receiving node from the cluster.
  peer,    ///< The request opens a peer connection.
};

/// True if `role` is allowed to perform `action`, per the table in docs/security.md.
/// `from_loopback` is true if the request arrived over loopback.
[[nodiscard]] bool may(Role role, bool from_loopback, Action action);

}  // namespace duckduckgoose::trust
