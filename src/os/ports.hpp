#pragma once

#include <cstdint>

namespace duckduckgoose::os {

/// True if the TCP port has a listening socket, and all such sockets belong to root or to this
/// user. Considers only our own network namespace. Source: proc(5), /proc/net/tcp.
[[nodiscard]] bool is_trusted_port(std::uint16_t port);

}  // namespace duckduckgoose::os
