#pragma once

#include <string>
#include <vector>

#include "trust/access.hpp"
#include "trust/secret.hpp"

namespace duckduckgoose::trust {

/// Issues a certificate for other programs, such as curl. Returns PEM text (RFC 7468) containing a
/// new certificate for `role` (operator or node), its key, and the nodes' certificate authorities,
/// so one file works for both options of `curl --cert FILE --cacert FILE`. `names` are the host
/// names and IP addresses for which a server's certificate is valid.
[[nodiscard]] std::string issue_pem(const Secrets& secrets, Role role,
                                    const std::vector<std::string>& names);

}  // namespace duckduckgoose::trust
