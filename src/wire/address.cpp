#include "wire/address.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <charconv>

#include "wire/input.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

bool is_host_char(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

namespace {

/// Checks the RFC 4291 text form. A link-local address can have a zone suffix (RFC 4007).
bool is_v6(std::string_view host) {
  const auto mark = host.find('%');
  const std::string numeric{host.substr(0, mark)};
  in6_addr parsed{};
  if (numeric.find('\0') != std::string::npos ||
      inet_pton(AF_INET6, numeric.c_str(), &parsed) != 1) {
    return false;
  }
  if (mark == std::string_view::npos) return true;
  const std::string_view zone = host.substr(mark + 1);
  return !zone.empty() && zone.size() < host_bytes_max && std::ranges::all_of(zone, is_host_char);
}

std::unexpected<WireError> refused(std::string_view text, std::string_view rule) {
  return invalid("invalid address " + wire::quoted(text) + ": " + std::string{rule});
}

}  // namespace

std::expected<std::uint16_t, WireError> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, failure] = std::from_chars(text.data(), end, port);
  if (failure != std::errc{} || rest != end || port == 0 || text.starts_with('0')) {
    return invalid("invalid port " + wire::quoted(text) + ": expected a number from 1 to 65535");
  }
  return port;
}

std::expected<Address, WireError> parse_address(std::string_view text) {
  if (text.contains("://")) {
    return refused(text, "expected HOST:PORT without a scheme, such as localhost:4001");
  }
  if (text.contains(' ') && !text.starts_with('[')) {
    return refused(text, "expected HOST:PORT without spaces; separate addresses with commas");
  }
  const auto colon = text.rfind(':');
  const bool bracketed = text.starts_with('[');
  if (colon == std::string_view::npos || (bracketed && text.back() == ']')) {
    return refused(text, "missing port; expected HOST:PORT, such as localhost:4001");
  }
  if (colon + 1 == text.size()) {
    return refused(text, "expected a port directly after ':', as in localhost:4001");
  }
  std::string_view host = text.substr(0, colon);
  if (bracketed) {
    if (!host.ends_with(']')) return refused(text, "missing ']' before the port");
    host = host.substr(1, host.size() - 2);
    if (host.size() > host_bytes_max || !is_v6(host))
      return refused(text, "expected an IPv6 address between '[' and ']'");
  } else if (host.find(':') != std::string_view::npos) {
    return refused(text,
                   "too many colons; separate addresses with commas, and put an IPv6 address in "
                   "brackets, as in [::1]:4001");
  } else if (host.empty() || host.size() > host_bytes_max ||
             !std::ranges::all_of(host, is_host_char)) {
    return refused(text, "the host must be 1 to 253 letters, digits, '.', '_' or '-'");
  }
  // The error for the port would quote the password in "app:secret@db".
  if (text.contains('@')) return refused(text, "expected HOST:PORT, such as localhost:4001");
  const auto port = parse_port(text.substr(colon + 1));
  if (!port) return refused(text, port.error().reason);
  return Address{std::string{host}, *port};
}

std::expected<std::vector<Address>, WireError> parse_addresses(std::string_view text) {
  std::vector<Address> addresses;
  for (const std::string& item : split_list(text)) {
    auto address = parse_address(item);
    if (!address) return std::unexpected(address.error());
    *address = to_lower(*address);
    if (std::ranges::find(addresses, *address) != addresses.end()) {
      return invalid("address " + wire::quoted(item) + " is listed twice");
    }
    if (addresses.size() == addresses_max) {
      return invalid("too many addresses: the limit is " + std::to_string(addresses_max));
    }
    addresses.push_back(std::move(*address));
  }
  if (addresses.empty()) {
    return invalid("invalid address list " + wire::quoted(text) +
                   ": expected one or more addresses, such as a:4001,b:4001,c:4001");
  }
  return addresses;
}

Address to_lower(Address address) {
  // The zone in fe80::1%Eth0 is an interface name, which is case-sensitive.
  const std::size_t zone = std::min(address.host.find('%'), address.host.size());
  address.host = to_lower(address.host.substr(0, zone)) + address.host.substr(zone);
  return address;
}

std::string to_text(const Address& address) {
  const bool v6 = address.host.find(':') != std::string::npos;
  return (v6 ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

}  // namespace duckduckgoose::wire
