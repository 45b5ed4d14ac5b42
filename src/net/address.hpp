#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/address.hpp"

/// Classifies host names and IP addresses. Only resolve_host() resolves names.
namespace duckduckgoose::net {

/// True for a numeric IPv4 or IPv6 address, without brackets.
[[nodiscard]] bool is_ip_literal(std::string_view host);

/// The standard notation of an IP address, so that two can be compared as text. Empty: `host` is
/// not an IP address.
[[nodiscard]] std::string canonical_ip(std::string_view host);

/// True for an IP address that is unique only on its own link.
[[nodiscard]] bool is_link_local(std::string_view host);

/// True for a host name other than `localhost`, that is, one that has to be resolved.
[[nodiscard]] bool is_host_name(std::string_view host);

/// True for the wildcard address, 0.0.0.0 or ::, in any notation.
[[nodiscard]] bool is_wildcard(std::string_view host);

/// True for an address that only this machine can reach: `localhost` (RFC 6761), 127.0.0.0/8, ::1,
/// or one of these mapped into IPv6.
[[nodiscard]] bool is_loopback(std::string_view host);

/// True for an IP address that is currently assigned to this machine.
[[nodiscard]] bool is_local_ip(const std::string& host);

/// True if `host` is neither loopback nor an IP address of this machine. No lookup is done, so the
/// result is true for a host name even if it resolves to this machine.
[[nodiscard]] inline bool is_remote_host(const std::string& host) {
  return !is_loopback(host) && !is_local_ip(host);
}

/// Returns raw socket addresses for connect(2): one for an IP address, two for `localhost`, and
/// none for any other host name.
[[nodiscard]] std::vector<std::string> sockaddrs_of(const wire::Address& address);

/// Resolves a host through /etc/hosts, DNS, or whatever nsswitch.conf specifies. An IP address
/// resolves to itself. Blocks for at most `limit`. Empty: the name is unknown, or no name server
/// responded.
[[nodiscard]] std::vector<std::string> resolve_host(const std::string& host, Duration limit);

}  // namespace duckduckgoose::net
