#pragma once

#include <string>
#include <vector>

namespace duckduckgoose::trust {

/// The names for the certificate of a server on this machine: `localhost`, the machine's host name,
/// and its IP addresses. The list has at most 64 entries, and may change while the machine runs.
[[nodiscard]] std::vector<std::string> own_names();

/// The local IP address of a connected socket, as text. Empty: the socket does not use IP.
[[nodiscard]] std::string own_address(int socket);

}  // namespace duckduckgoose::trust
