#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// An address that moves between machines, and the interface that gets it. The functions below need
/// CAP_NET_ADMIN and CAP_NET_RAW.
struct VirtualAddress {
  std::string text{};       ///< The address as text: "10.0.0.5".
  std::string interface{};  ///< The name of the interface: "eth0".
  int family = 0;           ///< AF_INET or AF_INET6.
  std::string bytes{};      ///< The address as 4 or 16 bytes in network order.
  /// The prefix length: 24 in "10.0.0.5/24@eth0". A route to that network is added together with
  /// the address. None: no route is added.
  std::optional<int> prefix{};
  /// True if an AddressGuard (firewall rules that follow the lease) works for this address.
  bool is_guarded = false;
  bool operator==(const VirtualAddress&) const = default;
};

/// Parses "10.0.0.5@eth0" or "2001:db8::5/64@eth0". The error says what is wrong with the text. It
/// is a sentence without its subject, and begins with "is" or "has".
[[nodiscard]] std::expected<VirtualAddress, std::string> parse_virtual_address(
    std::string_view text);

[[nodiscard]] bool has_interface(const VirtualAddress& address);
/// True if the interface of the address is missing or down, or has no carrier. False if the kernel
/// does not say.
[[nodiscard]] bool is_link_down(const VirtualAddress& address);

/// Checks that this process may add the address, and that no other program has set the address on
/// this machine. The call changes nothing. The error is a sentence for the user.
[[nodiscard]] std::expected<void, std::string> check_virtual_address(const VirtualAddress& address);

/// Like check_virtual_address(), but does not check the capabilities of this process.
[[nodiscard]] std::expected<void, std::string> check_address_is_free(const VirtualAddress& address);

/// Checks only that no other program has set the address on this machine. The error is a sentence.
[[nodiscard]] std::expected<void, std::string> check_that_none_else_has_set(
    const VirtualAddress& address);

/// The timeout for resetting the TCP connections of an address that leaves this machine. The route
/// of an IPv6 address outlives the address by this time, because without the route the kernel could
/// not send the resets to the clients.
inline constexpr std::chrono::seconds reset_time{5};

/// Adds the address and its route, which both expire after `lifetime`. If they exist already, their
/// lifetime restarts. The call fails if the kernel refuses, or if another program has set the
/// address on this machine.
[[nodiscard]] std::expected<void, std::string> keep_address(const VirtualAddress& address,
                                                            std::chrono::seconds lifetime);

/// True if this machine has the address, and keep_address() has set it. Also true if the kernel
/// does not answer.
[[nodiscard]] bool is_set(const VirtualAddress& address);

/// Makes this machine stop receiving packets for the address, and stop answering ARP or NDP for it.
/// So another machine may take the address. The connections to the address can still be reset. Call
/// this only if is_set() is true, and call remove_address() later. Returns false if the kernel
/// refuses.
[[nodiscard]] bool close_address(const VirtualAddress& address);

/// Removes the address and its route, if keep_address() has set them. False: the address is still
/// there.
[[nodiscard]] bool remove_address(const VirtualAddress& address);

/// Tells the other machines of the network that this one has the address now. A machine that misses
/// this message asks by itself, after seconds or minutes.
void announce_address(const VirtualAddress& address);

/// Which machines can reach an address on its interface.
enum class Reach : std::uint8_t {
  /// The machines of the address's network reach the address. An address with a prefix always has
  /// this reach.
  network,
  only_here,  ///< No other machine reaches the address, because it is on the loopback interface.
  /// No other machine reaches the address, because its interface has no other address, and no route
  /// to a network.
  no_network,
  /// Hardly any machine reaches the address, because it lies outside all networks of its interface.
  other_network,
};
[[nodiscard]] Reach reach_of(const VirtualAddress& address);

}  // namespace duckduckgoose::os
