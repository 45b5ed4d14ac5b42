#include "net/address.hpp"

#include <boost/asio/ip/address.hpp>
#include <optional>

#include "wire/input.hpp"

namespace duckduckgoose::net {
namespace {

namespace ip = boost::asio::ip;

/// Parses an IP address, and unwraps an IPv4-mapped one. None: `host` is not an IP address.
std::optional<ip::address> address_in(std::string_view host) {
  // make_address() would stop at a NUL byte, and would accept an interface name after '%'.
  if (host.contains('\0') || host.contains('%')) return std::nullopt;
  boost::system::error_code error;
  const ip::address found = ip::make_address(host, error);
  if (error) return std::nullopt;
  const bool is_mapped = found.is_v6() && found.to_v6().is_v4_mapped();
  return is_mapped ? ip::make_address_v4(ip::v4_mapped, found.to_v6()) : found;
}

}  // namespace

bool is_ip_literal(std::string_view host) { return address_in(host).has_value(); }

std::string canonical_ip(std::string_view host) {
  const auto address = address_in(host);
  return address ? address->to_string() : std::string{};
}

bool is_host_name(std::string_view host) {
  return !wire::iequals(host, "localhost") && !is_ip_literal(host);
}

bool is_wildcard(std::string_view host) {
  const auto address = address_in(host);
  return address && address->is_unspecified();
}

bool is_link_local(std::string_view host) {
  const auto address = address_in(host);
  if (!address) return false;
  return address->is_v6() ? address->to_v6().is_link_local()
                          : address->to_string().starts_with("169.254.");
}

bool is_loopback(std::string_view host) {
  const auto address = address_in(host);
  return address ? address->is_loopback() : wire::iequals(host, "localhost");
}

}  // namespace duckduckgoose::net
