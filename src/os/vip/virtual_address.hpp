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
  /// The prefix of the network to which the address brings a route: 24 in "10.0.0.5/24@eth0". None:
  /// it brings no route.
  std::optional<int> prefix{};
  bool is_guarded = false;  ///< An AddressGuard works for this address.
  bool operator==(const VirtualAddress&) const = default;
};

/// Reads "10.0.0.5@eth0" or "2001:db8::5/64@eth0". The error is the broken rule, and begins with
/// "is" or "has".
[[nodiscard]] std::expected<VirtualAddress, std::string> parse_virtual_address(
    std::string_view text);

[[nodiscard]] bool has_interface(const VirtualAddress& address);

/// Checks that this process may add the address, and that the machine does not have it for another
/// reason. Changes nothing. The error is a sentence.
[[nodiscard]] std::expected<void, std::string> check_virtual_address(const VirtualAddress& address);

/// Checks only that no other program has set the address on this machine. The error is a sentence.
[[nodiscard]] std::expected<void, std::string> check_that_none_else_has_set(
    const VirtualAddress& address);

/// The longest time for resetting the connections of an address that leaves this machine. The route
/// of an IPv6 address outlives the address by this time, because without the route the kernel could
/// not tell the clients.
inline constexpr std::chrono::seconds reset_time{5};

/// Adds the address and its route for `lifetime`. If they are there already, their lifetime begins
/// again. Error: the kernel refuses it, or the machine has the address for another reason.
[[nodiscard]] std::expected<void, std::string> keep_address(const VirtualAddress& address,
                                                            std::chrono::seconds lifetime);

/// True if this machine has the address, and keep_address() has set it. Also true if the kernel
/// does not answer.
[[nodiscard]] bool is_set(const VirtualAddress& address);

/// Closes the address: from now on this machine receives nothing for the address, and does not
/// answer neighbours that ask for it. So another machine may have it. The connections to the
/// address can still be reset. To be called only if is_set(), and followed by remove_address().
/// False: the kernel refuses it.
[[nodiscard]] bool close_address(const VirtualAddress& address);

/// Removes the address and its route, if keep_address() has set them. False: the address is still
/// there.
[[nodiscard]] bool remove_address(const VirtualAddress& address);

/// Tells the other machines of the network that this one has the address now. A machine that misses
/// this message asks by itself, after seconds or minutes.
void announce_address(const VirtualAddress& address);

/// Which machines can reach an address on its interface.
enum class Reach : std::uint8_t {
  network,    ///< The machines of its network reach the address. This always holds with a prefix.
  only_here,  ///< No other machine reaches it, because the interface is lo.
  /// No other machine reaches it, because the interface has no other address, and no route to a
  /// network.
  no_network,
  /// Hardly any machine reaches it, because the interface is in other networks only.
  other_network,
};
[[nodiscard]] Reach reach_of(const VirtualAddress& address);

}  // namespace duckduckgoose::os
