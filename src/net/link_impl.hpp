#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <string>

#include "net/dialer.hpp"
#include "net/link.hpp"
#include "net/stream.hpp"

/// Private to src/net: makes a link out of a connection.
namespace duckduckgoose::net {

/// The longest request that accept_link() takes, because a Beast WebSocket stream reads only this
/// much at once.
inline constexpr std::size_t upgrade_bytes_max = 1536;

/// How much is read and dropped after a refusal. Without this reading the kernel would send a
/// reset, which could overtake the answer.
inline constexpr std::size_t drain_bytes_max = 1024U * 1024U;

/// Answers the upgrade. `request` has its bytes and those that followed. If the upgrade fails,
/// `done` is not called.
void accept_link(Loop& loop, Stream stream, std::string remote, const std::string& request,
                 const LinkLimits& limits, std::function<void(Link)> done);

/// Asks the node at the address `host` for the upgrade at /peer.
void dial_link(Loop& loop, Stream stream, std::string remote, const std::string& host,
               const LinkLimits& limits, Dial::OnDone done);

}  // namespace duckduckgoose::net
