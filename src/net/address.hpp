#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/address.hpp"

/// Classifies host names and IP addresses. Only numbers_of() does a name lookup.
namespace duckduckgoose::net {

/// True for a numeric IPv4 or IPv6 address, without brackets.
[[nodiscard]] bool is_ip_literal(std::string_view host);

/// True for a host name other than `localhost`. Only a lookup tells where such a host is.
[[nodiscard]] bool is_name(std::string_view host);

/// True for the address of all interfaces: 0.0.0.0 or ::, in any spelling.
[[nodiscard]] bool is_everywhere(std::string_view host);

/// True for an address that only this machine can reach: `localhost` (RFC 6761), 127.0.0.0/8, ::1,
/// or one of these mapped into IPv6.
[[nodiscard]] bool is_loopback(std::string_view host);

/// True for a numeric address that this machine has now.
[[nodiscard]] bool is_here(const std::string& host);

/// True if `host` is neither loopback nor an IP address of this machine. No lookup is done, so a
/// host name counts as elsewhere even if it resolves to this machine.
[[nodiscard]] inline bool is_elsewhere(const std::string& host) {
  return !is_loopback(host) && !is_here(host);
}

/// Returns the socket addresses for connect(2), each as raw bytes. An IP address gives one,
/// `localhost` gives two, and any other host name gives none.
[[nodiscard]] std::vector<std::string> sockaddrs_of(const wire::Address& address);

/// The numeric addresses of a host, as this machine knows it: from /etc/hosts, DNS, or whatever
/// nsswitch.conf says. A numeric host is its own address. Blocks for `limit` at most. Empty: the
/// name is not known, or no name server has answered.
[[nodiscard]] std::vector<std::string> numbers_of(const std::string& host, Duration limit);

}  // namespace duckduckgoose::net
