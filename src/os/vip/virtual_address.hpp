#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// A virtual IP and the interface to add it to. The functions below need CAP_NET_ADMIN and
/// CAP_NET_RAW.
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

/// An address configured on this machine.
struct AddressHere {
  std::string bytes;
  unsigned interface = 0;
  int prefix = 0;
  /// True if the address has the combination of settings that only renew_address() uses: a host
  /// prefix, and a finite lifetime with a preferred lifetime of zero.
  bool is_ours = false;
  /// IPv4 only: true if the kernel can pick this as a source address, regardless of its lifetime.
  bool may_be_source = false;
  /// When the address was added, in the kernel's units of 10 ms. Renewals do not change this.
  std::uint32_t created_at = 0;
};

/// Lets one pass over many virtual IPs list this machine's addresses only once. The list is never
/// updated, so each pass needs a new cache.
class AddressCache {
 public:
  /// This machine's addresses in `family`. Empty if the query failed.
  [[nodiscard]] const std::vector<AddressHere>& list(int family) const { return read(family).all; }
  [[nodiscard]] bool has_failed(int family) const { return read(family).has_failed; }

 private:
  struct Listing {
    std::vector<AddressHere> all;
    bool has_failed = false;
  };
  [[nodiscard]] const Listing& read(int family) const;

  mutable std::map<int, Listing> by_family_;
};

/// Parses "10.0.0.5@eth0" or "2001:db8::5/64@eth0". The error is a phrase such as "is ..." or "has
/// ...", to which the caller prepends a subject.
[[nodiscard]] std::expected<VirtualAddress, std::string> parse_virtual_address(
    std::string_view text);

[[nodiscard]] bool has_interface(const VirtualAddress& address);
/// True if the interface is missing, is down or has no carrier. False if its state is unknown.
[[nodiscard]] bool is_link_down(const VirtualAddress& address);
/// True if the interface exists and is administratively up, with or without carrier.
[[nodiscard]] bool is_link_enabled(const VirtualAddress& address);
/// True for a bridge or a tap device, whose carrier depends on what runs on this machine.
[[nodiscard]] bool has_virtual_carrier(const VirtualAddress& address);
/// True if the interface has no address of either family except virtual IPs, not even a link-local
/// one. False if the query fails.
[[nodiscard]] bool is_unconfigured(const VirtualAddress& address, const AddressCache& cache);
/// True if the interface has an address of the same family that is neither link-local nor a virtual
/// IP.
[[nodiscard]] bool has_own_address(const VirtualAddress& address, const AddressCache& cache);
/// True if the interface has no address resolution, as with WireGuard and other tunnels. Whether
/// the address is reachable then depends only on the other machines' routes.
[[nodiscard]] bool lacks_arp(const VirtualAddress& address);

/// Checks that this process is allowed to add the address, and that no other program has configured
/// it on this machine. Changes nothing. The error is a message for the user.
[[nodiscard]] std::expected<void, std::string> check_virtual_address(const VirtualAddress& address);

/// Like check_virtual_address(), but does not check the capabilities of this process.
[[nodiscard]] std::expected<void, std::string> check_address_is_free(const VirtualAddress& address);

/// Checks only that no other program has configured the address on this machine.
[[nodiscard]] std::expected<void, std::string> check_no_local_conflict(
    const VirtualAddress& address, const AddressCache& cache = {});

/// The timeout for resetting a released address's TCP connections. An IPv6 address's route outlives
/// the address by this long, because the kernel needs the route to send the resets.
inline constexpr std::chrono::seconds reset_timeout{5};

/// Adds or renews the address and its route, both expiring after `lifetime`. Fails if the kernel
/// rejects the request, or if another program has configured the address on this machine. If the
/// link is down, an address that has been removed since `cache` listed it is not restored.
[[nodiscard]] std::expected<void, std::string> renew_address(const VirtualAddress& address,
                                                             std::chrono::seconds lifetime,
                                                             const AddressCache& cache = {});

/// True if this machine has the address and renew_address() added it. Also true if the query fails.
[[nodiscard]] bool has_address(const VirtualAddress& address, const AddressCache& cache = {});

/// True if this machine has the IP address `ip`, and renew_address() did not add it. Needs no
/// capability.
[[nodiscard]] bool is_own_address(const std::string& ip);

/// Stops receiving packets and answering ARP or NDP for the address, so that another machine can
/// take it over. Its connections can still be reset. Call this only if has_address(), and follow it
/// with remove_address(). Returns false on failure.
[[nodiscard]] bool close_address(const VirtualAddress& address);

/// Removes the address and its route if renew_address() added them. False: the address is still
/// present.
[[nodiscard]] bool remove_address(const VirtualAddress& address, const AddressCache& cache = {});

/// Tells the neighbours that this machine now has the address. A neighbour that misses the
/// announcement resolves the address again on its own, seconds or minutes later.
void announce_address(const VirtualAddress& address);

/// Which machines can reach an address on its interface.
enum class Reachability : std::uint8_t {
  /// Reachable from its subnet. This always applies to an address with a prefix.
  network,
  local_only,  ///< Reachable only locally, because it is on the loopback interface.
  /// Unreachable from other machines: its interface has no other address and no route to a network.
  no_network,
  /// Unreachable from most machines, because it is outside all of its interface's subnets.
  outside_subnet,
};
[[nodiscard]] Reachability reachability(const VirtualAddress& address,
                                        const AddressCache& cache = {});

}  // namespace duckduckgoose::os
