#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// A node's address: a host name or IP address, and a port. An IPv6 host is stored without
/// brackets.
struct Address {
  std::string host{};
  std::uint16_t port = 0;
  auto operator<=>(const Address&) const = default;
};

/// The port on which a node listens by default.
inline constexpr std::uint16_t port_default = 4001;

/// True for a character allowed in a host or cluster name: a letter, a digit, '.', '_' or '-'.
[[nodiscard]] bool is_host_char(char c);

/// Parses "localhost:4001", "10.0.0.7:4001" or "[::1]:4001".
[[nodiscard]] std::expected<Address, WireError> parse_address(std::string_view text);

/// Parses a list such as DUCK_JOIN, "a:4001,b:4001,c:4001", and lowercases the hosts. The list can
/// have any form that split_list() accepts, with no duplicates and at most `addresses_max` entries.
[[nodiscard]] std::expected<std::vector<Address>, WireError> parse_addresses(std::string_view text);

/// Parses a port number from 1 to 65535.
[[nodiscard]] std::expected<std::uint16_t, WireError> parse_port(std::string_view text);

/// Lowercases the host. Nodes that bootstrap a cluster together compare their --join lists as text,
/// so "A:4001" and "a:4001" must compare equal.
[[nodiscard]] Address to_lower(Address address);

/// The inverse of parse_address().
[[nodiscard]] std::string to_text(const Address& address);

}  // namespace duckduckgoose::wire
