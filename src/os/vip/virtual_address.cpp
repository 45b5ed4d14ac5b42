#include "os/vip/virtual_address.hpp"

#include <arpa/inet.h>
#include <linux/capability.h>
#include <linux/ethtool.h>
#include <linux/if_addr.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <iterator>
#include <system_error>
#include <vector>

#include "os/descriptor.hpp"
#include "os/vip/address_routes.hpp"
#include "os/vip/netlink.hpp"

namespace duckduckgoose::os {
namespace {

constexpr std::uint32_t for_ever = 0xffffffff;  ///< An infinite lifetime.

int bits_of(const VirtualAddress& address) { return static_cast<int>(address.bytes.size()) * 8; }

NetlinkRequest request(std::uint16_t type, std::uint16_t flags, const VirtualAddress& address) {
  NetlinkRequest made{type, static_cast<std::uint16_t>(NLM_F_ACK | flags),
                      ifaddrmsg{.ifa_family = static_cast<std::uint8_t>(address.family),
                                .ifa_prefixlen = static_cast<std::uint8_t>(bits_of(address)),
                                .ifa_flags = 0,
                                .ifa_scope = RT_SCOPE_UNIVERSE,
                                .ifa_index = if_nametoindex(address.interface.c_str())}};
  made.add(IFA_LOCAL, std::string_view{address.bytes});
  made.add(IFA_ADDRESS, std::string_view{address.bytes});
  return made;
}

AddressHere read_address(std::string_view content) {
  ifaddrmsg head{};
  std::memcpy(&head, content.data(), std::min(sizeof head, content.size()));
  std::string_view bytes = attribute(content, sizeof head, IFA_LOCAL);
  if (bytes.empty()) bytes = attribute(content, sizeof head, IFA_ADDRESS);
  ifa_cacheinfo times{.ifa_prefered = for_ever, .ifa_valid = for_ever, .cstamp = 0, .tstamp = 0};
  const std::string_view cache_info = attribute(content, sizeof head, IFA_CACHEINFO);
  if (cache_info.size() == sizeof times) std::memcpy(&times, cache_info.data(), sizeof times);
  const bool is_alone = std::size_t{head.ifa_prefixlen} == bytes.size() * 8;
  return {.bytes = std::string{bytes},
          .interface = head.ifa_index,
          .prefix = head.ifa_prefixlen,
          .is_ours = is_alone && times.ifa_valid != for_ever && times.ifa_prefered == 0,
          .may_be_source =
              head.ifa_scope == RT_SCOPE_UNIVERSE && (head.ifa_flags & IFA_F_SECONDARY) == 0,
          .created_at = times.cstamp};
}

/// True if the interface's own IPv4 address was added after the virtual IP. For a route without a
/// source address, the kernel picks the address in the gateway's subnet, or else the interface's
/// first address. If it picks the virtual IP, outgoing connections break when the virtual IP moves.
bool comes_before_own_one(const VirtualAddress& address, const AddressCache& cache) {
  if (address.family != AF_INET) return false;
  const unsigned interface = if_nametoindex(address.interface.c_str());
  bool was_found = false;
  for (const AddressHere& it : cache.list(AF_INET)) {
    if (it.interface != interface || !it.may_be_source) continue;
    if (!it.is_ours) return was_found;
    was_found = was_found || it.bytes == address.bytes;
  }
  return false;
}

std::unexpected<std::string> refusal(const VirtualAddress& address, const KernelResponse& answer) {
  const std::string text = answer.text.empty() ? "" : " (" + answer.text + ")";
  return std::unexpected("cannot add " + address.text + " to " + address.interface + ": " +
                         std::generic_category().message(answer.error) + text);
}

std::expected<void, std::string> add_or_replace(const VirtualAddress& address,
                                                std::chrono::seconds lifetime) {
  NetlinkRequest add = request(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, address);
  // A preferred lifetime of zero keeps the kernel from choosing an IPv6 address as the source for
  // outgoing connections. The address is usable immediately.
  add.add(IFA_CACHEINFO, ifa_cacheinfo{.ifa_prefered = 0,
                                       .ifa_valid = static_cast<std::uint32_t>(lifetime.count()),
                                       .cstamp = 0,
                                       .tstamp = 0});
  if (address.family == AF_INET6) {
    add.add(IFA_FLAGS, std::uint32_t{IFA_F_NODAD | IFA_F_NOPREFIXROUTE});
  }
  if (const KernelResponse answer = send_change(NETLINK_ROUTE, add); answer.error != 0) {
    return refusal(address, answer);
  }
  const KernelResponse route = renew_route(address, lifetime + reset_timeout);
  // An interface that is down accepts an address but not a route. The next renewal retries.
  const bool is_fine = route.error == 0 || route.error == EEXIST || route.error == ENETDOWN;
  if (!is_fine) return refusal(address, route);
  return {};
}

/// None: the address is missing, or the query failed.
std::optional<std::uint32_t> creation_time(const VirtualAddress& address) {
  const AddressCache cache;
  const unsigned interface = if_nametoindex(address.interface.c_str());
  for (const AddressHere& it : cache.list(address.family)) {
    if (it.bytes == address.bytes && it.interface == interface) return it.created_at;
  }
  return std::nullopt;
}

/// NetworkManager can remove the addresses of a dead link at any moment, and stops managing the
/// link if one is back some milliseconds later. The kernel has no request that only renews an
/// address, so this undoes a renewal that turns out to have added it.
std::expected<void, std::string> renew_unless_removed(const VirtualAddress& address,
                                                      std::chrono::seconds lifetime) {
  const auto created_at = creation_time(address);
  if (!created_at && !has_address(address)) return {};  // not just a failed query
  auto renewed = add_or_replace(address, lifetime);
  const bool was_added = created_at && creation_time(address).value_or(*created_at) != *created_at;
  if (was_added) static_cast<void>(remove_address(address));
  // The kernel rejects the route if the address has been removed in the meantime.
  if (!renewed && !has_address(address)) return {};
  return renewed;
}

bool has_capability(unsigned number) {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> data{};
  if (syscall(SYS_capget, &header, data.data()) != 0) return false;
  return (data.at(number / 32).effective >> (number % 32) & 1U) != 0;
}

/// The interface's flags, such as IFF_LOOPBACK. None: there is no such interface.
std::optional<int> flags_of_interface(const VirtualAddress& address) {
  const Descriptor any{socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq wanted{};
  std::ranges::copy(address.interface, wanted.ifr_name);
  if (ioctl(any.get(), SIOCGIFFLAGS, &wanted) != 0) return std::nullopt;
  return wanted.ifr_flags;
}

/// True for unspecified and multicast addresses, and for IPv4 addresses above the multicast range.
bool means_no_machine(const VirtualAddress& address) {
  const auto first = static_cast<unsigned char>(address.bytes.front());
  if (address.family == AF_INET) return first == 0 || first >= 224;
  return first == 0xff || address.bytes.find_first_not_of('\0') == std::string::npos;
}

/// True for a subnet's network and broadcast addresses, such as 10.0.0.0 and 10.0.0.255 in a /24.
bool means_whole_network(const VirtualAddress& address, int prefix) {
  if (address.family != AF_INET || prefix > 30) return false;
  std::uint32_t number = 0;
  std::memcpy(&number, address.bytes.data(), sizeof number);
  const std::uint32_t hosts = 0xffffffffU >> static_cast<unsigned>(prefix);
  const std::uint32_t host = ntohl(number) & hosts;
  return host == 0 || host == hosts;
}

/// The kernel accepts a network or broadcast address, but no client could reach the holder on it.
std::expected<void, std::string> check_that_a_machine_can_have(const VirtualAddress& address) {
  const AddressCache cache;
  std::vector<int> prefixes{address.prefix.value_or(bits_of(address))};
  const unsigned interface = if_nametoindex(address.interface.c_str());
  for (const AddressHere& it : cache.list(address.family)) {
    const bool is_of_network =
        it.interface == interface &&
        network_address(it.bytes, it.prefix) == network_address(address.bytes, it.prefix);
    if (is_of_network) prefixes.push_back(it.prefix);
  }
  for (const int prefix : prefixes) {
    if (!means_whole_network(address, prefix)) continue;
    return std::unexpected(
        "this is the network or broadcast address of its subnet; choose a host address");
  }
  return {};
}

/// Parses and strips the prefix length from "10.0.0.5/24". False: the length is invalid.
bool take_prefix(std::string& text, VirtualAddress& address) {
  const auto slash = text.find('/');
  if (slash == std::string::npos) return true;
  int prefix = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data() + slash + 1, end, prefix);
  if (error != std::errc{} || rest != end || prefix < 1) return false;
  address.prefix = prefix;
  text.resize(slash);
  return true;
}

}  // namespace

const AddressCache::Listing& AddressCache::read(int family) const {
  const auto [entry, is_new] = by_family_.try_emplace(family);
  Listing& listing = entry->second;
  if (!is_new) return listing;
  ifaddrmsg head{};
  head.ifa_family = static_cast<std::uint8_t>(family);
  const auto answer = query(NETLINK_ROUTE, NetlinkRequest{RTM_GETADDR, NLM_F_DUMP, head});
  listing.has_failed = !answer;
  if (answer) std::ranges::transform(*answer, std::back_inserter(listing.all), read_address);
  return listing;
}

std::expected<VirtualAddress, std::string> parse_virtual_address(std::string_view text) {
  const auto at = text.find('@');
  if (at == std::string_view::npos) {
    return std::unexpected(
        "is not a valid virtual IP: expected ADDRESS@INTERFACE, such as 10.0.0.5@eth0");
  }
  VirtualAddress address{.text = std::string{text.substr(0, at)},
                         .interface = std::string{text.substr(at + 1)}};
  if (address.interface.contains('/')) {
    return std::unexpected(
        "has the prefix length in the wrong place; put it after the address, as in "
        "10.0.0.5/24@eth0");
  }
  // `ip address` appends the parent interface, as in eth0@if5 or eth0.100@eth0. An @ is also valid
  // in an interface name, so try the full name first.
  if (if_nametoindex(address.interface.c_str()) == 0) {
    address.interface = address.interface.substr(0, address.interface.find('@'));
  }
  const bool has_good_prefix = take_prefix(address.text, address);
  if (address.text.starts_with('[') && address.text.ends_with(']')) {  // as in [fd00::5]:4001
    address.text = address.text.substr(1, address.text.size() - 2);
  }
  address.family = address.text.find(':') == std::string::npos ? AF_INET : AF_INET6;
  address.bytes.resize(address.family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr));
  if (!has_good_prefix || address.prefix.value_or(1) > bits_of(address)) {
    return std::unexpected(
        "has an invalid prefix length: expected a number of bits after the /, as in "
        "10.0.0.5/24@eth0");
  }
  if (inet_pton(address.family, address.text.c_str(), address.bytes.data()) != 1) {
    return std::unexpected(
        "has an invalid address before the @: expected an IP address such as 10.0.0.5 (host "
        "names and ports are not allowed)");
  }
  if (means_no_machine(address)) {
    return std::unexpected("needs a unicast address before the @: " + address.text +
                           " is a broadcast, multicast or reserved address");
  }
  if (address.interface.empty() || address.interface.size() >= IFNAMSIZ) {
    return std::unexpected("needs a valid interface name after the @, such as eth0");
  }
  return address;
}

bool is_link_down(const VirtualAddress& address) {
  const Descriptor any{socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq request{};
  address.interface.copy(request.ifr_name, IFNAMSIZ - 1);
  if (ioctl(any.get(), SIOCGIFFLAGS, &request) != 0) return errno == ENODEV;
  return (request.ifr_flags & IFF_RUNNING) == 0;
}

bool is_link_enabled(const VirtualAddress& address) {
  return (flags_of_interface(address).value_or(0) & IFF_UP) != 0;
}

bool has_virtual_carrier(const VirtualAddress& address) {
  const Descriptor any{socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ethtool_drvinfo info{};
  info.cmd = ETHTOOL_GDRVINFO;
  ifreq wanted{};
  std::ranges::copy(address.interface, wanted.ifr_name);
  wanted.ifr_data = reinterpret_cast<char*>(&info);
  if (ioctl(any.get(), SIOCETHTOOL, &wanted) != 0) return false;
  const std::string_view driver = info.driver;
  return driver == "bridge" || driver == "tun";
}

bool is_unconfigured(const VirtualAddress& address, const AddressCache& cache) {
  const unsigned interface = if_nametoindex(address.interface.c_str());
  return std::ranges::none_of(std::array{AF_INET, AF_INET6}, [&](int family) {
    return cache.has_failed(family) ||
           std::ranges::any_of(cache.list(family), [interface](const AddressHere& it) {
             return it.interface == interface && !it.is_ours;
           });
  });
}

bool lacks_arp(const VirtualAddress& address) {
  return (flags_of_interface(address).value_or(0) & (IFF_NOARP | IFF_POINTOPOINT)) != 0;
}

bool has_interface(const VirtualAddress& address) {
  return if_nametoindex(address.interface.c_str()) != 0;
}

std::expected<void, std::string> check_virtual_address(const VirtualAddress& address) {
  if (!has_capability(CAP_NET_ADMIN) || !has_capability(CAP_NET_RAW)) {
    return std::unexpected(
        "a virtual IP requires the capabilities CAP_NET_ADMIN and CAP_NET_RAW; under systemd, "
        "follow the instructions in /usr/share/doc/duckduckgoose/examples/vip.conf; in a "
        "container, use --user 0 --cap-add NET_ADMIN --cap-add NET_RAW; otherwise, run as root");
  }
  return check_address_is_free(address);
}

std::expected<void, std::string> check_address_is_free(const VirtualAddress& address) {
  if (auto can = check_that_a_machine_can_have(address); !can) return can;
  return check_no_local_conflict(address);
}

std::expected<void, std::string> check_no_local_conflict(const VirtualAddress& address,
                                                         const AddressCache& cache) {
  const unsigned interface = if_nametoindex(address.interface.c_str());
  for (const AddressHere& it : cache.list(address.family)) {
    const bool is_elsewhere = is_link_local(address) && it.interface != interface;
    if (it.bytes != address.bytes || it.is_ours || is_elsewhere) continue;
    return std::unexpected(
        address.text + "/" + std::to_string(it.prefix) +
        " is already configured on this machine, so it cannot be used as a virtual IP; choose an "
        "unused address, or remove this one (if keepalived added it, stop keepalived first)");
  }
  return {};
}

/// Checks ownership on every call, because the request would otherwise put an expiry on an address
/// that another program has configured permanently.
std::expected<void, std::string> renew_address(const VirtualAddress& address,
                                               std::chrono::seconds lifetime,
                                               const AddressCache& cache) {
  if (auto free = check_no_local_conflict(address, cache); !free) return free;
  const bool is_listed = !cache.has_failed(address.family) && has_address(address, cache);
  if (is_listed && is_link_down(address)) return renew_unless_removed(address, lifetime);
  // Re-adding the address moves it to the end of the interface's list.
  if (comes_before_own_one(address, cache)) {
    static_cast<void>(send_change(NETLINK_ROUTE, request(RTM_DELADDR, 0, address)));
  }
  return add_or_replace(address, lifetime);
}

bool has_address(const VirtualAddress& address, const AddressCache& cache) {
  if (cache.has_failed(address.family)) return true;
  const unsigned interface = if_nametoindex(address.interface.c_str());
  return std::ranges::any_of(cache.list(address.family), [&](const AddressHere& it) {
    return it.is_ours && it.bytes == address.bytes && it.interface == interface;
  });
}

bool is_own_address(const std::string& ip) {
  const auto address = parse_virtual_address(ip + "@lo");  // The interface does not matter.
  return address && !check_no_local_conflict(*address);
}

/// For IPv4, remove the local route, which stops ARP replies, but keep the address, because the
/// kernel needs it to reset connections. For IPv6, remove the address, because the kernel would
/// otherwise still answer NDP. IPv6 connections can be reset even after the address is gone.
bool close_address(const VirtualAddress& address) {
  const int error = address.family == AF_INET
                        ? remove_local_route(address).error
                        : send_change(NETLINK_ROUTE, request(RTM_DELADDR, 0, address)).error;
  return error == 0 || error == ESRCH || error == EADDRNOTAVAIL || error == ENODEV;
}

bool remove_address(const VirtualAddress& address, const AddressCache& cache) {
  if (has_address(address, cache)) {
    static_cast<void>(send_change(NETLINK_ROUTE, request(RTM_DELADDR, 0, address)));
    if (has_address(address)) return false;
  }
  if (address.family == AF_INET6) remove_route(address);
  return true;
}

namespace {

std::vector<AddressHere> own_addresses(const VirtualAddress& address, const AddressCache& cache) {
  const unsigned interface = if_nametoindex(address.interface.c_str());
  std::vector<AddressHere> own;
  for (const AddressHere& it : cache.list(address.family)) {
    if (it.interface != interface || it.is_ours) continue;
    if (!is_link_local({.family = address.family, .bytes = it.bytes})) own.push_back(it);
  }
  return own;
}

}  // namespace

bool has_own_address(const VirtualAddress& address, const AddressCache& cache) {
  return !own_addresses(address, cache).empty();
}

Reachability reachability(const VirtualAddress& address, const AddressCache& cache) {
  const auto flags = flags_of_interface(address);
  if (address.prefix || is_link_local(address) || !flags) return Reachability::network;
  if ((*flags & IFF_LOOPBACK) != 0) return Reachability::local_only;
  if (lacks_arp(address)) return Reachability::network;
  const std::vector<AddressHere> own = own_addresses(address, cache);
  for (const AddressHere& it : own) {
    if (network_address(it.bytes, it.prefix) == network_address(address.bytes, it.prefix)) {
      return Reachability::network;
    }
  }
  if (on_link_interface(address) == if_nametoindex(address.interface.c_str()))
    return Reachability::network;
  return own.empty() ? Reachability::no_network : Reachability::outside_subnet;
}

}  // namespace duckduckgoose::os
