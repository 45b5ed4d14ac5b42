#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// The address at which a node listens: a host, as a name or a numeric address, and a port. An IPv6
/// host is stored without brackets.
struct Address {
  std::string host{};
  std::uint16_t port = 0;
  auto operator<=>(const Address&) const = default;
};

/// The port on which a node listens by default.
inline constexpr std::uint16_t port_default = 4001;

/// True for a character that may stand in the name of a host or cluster: a letter, a digit, '.',
/// '_' or '-'.
[[nodiscard]] bool is_host_char(char c);

/// Reads "localhost:4001", "10.0.0.7:4001" or "[::1]:4001".
[[nodiscard]] std::expected<Address, WireError> parse_address(std::string_view text);

/// Reads a list as in DUCK_JOIN, "a:4001,b:4001,c:4001", and puts the hosts into lower case. The
/// list may have any form that items_in() takes, but no address twice, and at most `addresses_max`
/// addresses.
[[nodiscard]] std::expected<std::vector<Address>, WireError> parse_addresses(std::string_view text);

/// Reads a port that others can connect to: 1 to 65535.
[[nodiscard]] std::expected<std::uint16_t, WireError> parse_port(std::string_view text);

/// Puts the host into lower case. Nodes that create a cluster together compare their --join lists
/// as text, so "A:4001" and "a:4001" must become equal.
[[nodiscard]] Address to_lower(Address address);

/// Writes the form that parse_address() reads.
[[nodiscard]] std::string to_text(const Address& address);

}  // namespace duckduckgoose::wire
