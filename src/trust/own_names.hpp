#pragma once

#include <string>
#include <vector>

namespace duckduckgoose::trust {

/// The names for a local server's certificate: `localhost`, the host name, and the machine's IP
/// addresses. The list has at most 64 entries and can change over time.
[[nodiscard]] std::vector<std::string> own_names();

/// The local IP address of a connected socket, as text. Empty: the socket does not use IP.
[[nodiscard]] std::string local_address(int socket);

}  // namespace duckduckgoose::trust
