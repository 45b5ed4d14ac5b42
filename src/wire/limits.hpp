#pragma once

#include <cstddef>
#include <cstdint>

/// All limits on external input. docs/protocol.md lists them for other implementations.
namespace duckduckgoose::wire {

/// The largest integer in JSON. It is below 2^53, so languages whose only number type is a double
/// read every integer exactly (RFC 8259, section 6).
inline constexpr std::uint64_t integer_max = (std::uint64_t{1} << 53U) - 1;

inline constexpr std::size_t depth_max = 32;  ///< The maximum nesting of objects and arrays.
inline constexpr std::size_t frame_bytes_max = std::size_t{256} * 1024;
/// The longest body of an HTTP request or response that one node forwards to another (Call and
/// Reply in frame.hpp).
inline constexpr std::size_t body_bytes_max = std::size_t{96} * 1024;

/// The longest HTTP response that a client accepts, such as /status or a page of /members.
inline constexpr std::size_t response_bytes_max = std::size_t{4} * 1024 * 1024;

inline constexpr std::size_t type_bytes_max = 64;
inline constexpr std::size_t cluster_name_bytes_max = 64;
inline constexpr std::size_t version_bytes_max = 64;
inline constexpr std::size_t feature_bytes_max = 64;
inline constexpr std::size_t features_max = 32;
/// The longest reason that an operator can give for a handover.
inline constexpr std::size_t reason_bytes_max = 200;
/// The longest host name, as text (RFC 1035, 2.3.4).
inline constexpr std::size_t host_bytes_max = 253;
inline constexpr std::size_t address_bytes_max = host_bytes_max + sizeof("[]:65535") - 1;
/// The maximum number of addresses in a list such as DUCK_JOIN.
inline constexpr std::size_t addresses_max = 64;
/// The longest HTTP request target (path and query). The limit applies to the HTTP server, and to a
/// request that one node forwards to another (Call in frame.hpp).
inline constexpr std::size_t target_bytes_max = std::size_t{8} * 1024;

static_assert(2 * body_bytes_max + 6 * target_bytes_max + 1024 <= frame_bytes_max,
              "JSON text inside a string grows to double its size at most, any text to six times");

}  // namespace duckduckgoose::wire
