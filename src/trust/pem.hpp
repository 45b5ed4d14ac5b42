#pragma once

#include <string>
#include <vector>

#include "trust/access.hpp"
#include "trust/secret.hpp"

namespace duckduckgoose::trust {

/// A certificate for other programs, such as curl: a new one for `role` (operator or node), its
/// key, and the authorities of the nodes, in PEM (RFC 7468). One file with all of it can be used
/// for each option of `curl --cert FILE --cacert FILE`. `names` are those of a server.
[[nodiscard]] std::string print_certificate(const Secrets& secrets, Role role,
                                            const std::vector<std::string>& names);

}  // namespace duckduckgoose::trust
