#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <string>

#include "net/dialer.hpp"
#include "net/link.hpp"
#include "net/stream.hpp"

/// Private to src/net: upgrades a connection to a link.
namespace duckduckgoose::net {

/// The size limit for accept_link()'s request, which Beast's WebSocket stream must be able to
/// buffer in one read.
inline constexpr std::size_t upgrade_bytes_max = 1536;

/// The maximum number of bytes that are read and discarded after the server has refused a request.
/// If the socket were closed with unread data, the kernel would send a TCP reset, and the client
/// could lose the error response.
inline constexpr std::size_t drain_bytes_max = 1024U * 1024U;

/// Accepts a WebSocket upgrade and passes the new link to `done`. `request` contains the raw
/// request and any bytes received after it. If the upgrade fails, `done` is not called.
void accept_link(Loop& loop, Stream stream, std::string remote, const std::string& request,
                 const LinkLimits& limits, std::function<void(Link)> done);

/// Sends a WebSocket upgrade request for /peer over `stream` to the node at the address `host`.
void dial_link(Loop& loop, Stream stream, std::string remote, const std::string& host,
               const LinkLimits& limits, DialAttempt::OnDone done);

}  // namespace duckduckgoose::net
