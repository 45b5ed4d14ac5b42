#pragma once

#include <chrono>
#include <string>

#include "os/vip/netlink.hpp"
#include "os/vip/virtual_address.hpp"

/// The routes, networks and multicast groups that belong to a virtual address.
namespace duckduckgoose::os {

/// True for a link-local address (fe80::/10), which is valid only on its interface. Another
/// interface of the machine may have an equal address that is unrelated.
[[nodiscard]] bool is_link_local(const VirtualAddress& address);

/// Returns the solicited-node multicast group of an IPv6 address: ff02::1:ff00:0/104 and the last
/// 24 bits of the address. A packet to this group reaches all machines that may have the address.
[[nodiscard]] std::string group_of(const VirtualAddress& address);

/// Returns the network address of `bytes`: all bits after the first `prefix` bits are zero.
[[nodiscard]] std::string network_of(std::string bytes, int prefix);

/// Adds or renews the route to the network that `address.prefix` names. The route expires after
/// `lifetime`. The route lets the machine reach its neighbours over an interface that has no other
/// address.
[[nodiscard]] KernelAnswer keep_route(const VirtualAddress& address, std::chrono::seconds lifetime);

/// Removes the route of keep_route(). The kernel removes an IPv4 route itself, with the address.
void remove_route(const VirtualAddress& address);

/// Removes the local route, which delivers packets for the address to this machine. The kernel adds
/// the local route together with the address.
[[nodiscard]] KernelAnswer remove_local_route(const VirtualAddress& address);

/// Returns the index of the interface over which this machine directly reaches the network of the
/// address. 0: the machine has no route to that network, or only a route through a router.
[[nodiscard]] unsigned interface_to_neighbours(const VirtualAddress& address);

}  // namespace duckduckgoose::os
