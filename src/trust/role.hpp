#pragma once

#include <cstdint>

namespace duckduckgoose::trust {

/// The role that a certificate gives its holder. may() says what each role may do.
enum class Role : std::uint8_t {
  stranger,   ///< The caller has shown no certificate.
  operator_,  ///< The caller may change the cluster, and is never a member.
  node,
};

}  // namespace duckduckgoose::trust
