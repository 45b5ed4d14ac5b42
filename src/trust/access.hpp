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
  read,    ///< Shows something and changes nothing.
  hold,    ///< Delays a release of the goose, or costs a majority a round of messages.
  change,  ///< Changes the cluster.
  leave,   ///< Removes the node that gets the request.
  peer,    ///< Makes the caller a peer, by a link to the node.
};

/// True if `role` may do `action`; docs/security.md has the same table. `from_here`: the request
/// came over loopback.
[[nodiscard]] bool may(Role role, bool from_here, Action action);

}  // namespace duckduckgoose::trust
