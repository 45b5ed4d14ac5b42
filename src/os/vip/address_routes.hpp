#pragma once

#include <chrono>
#include <string>

#include "os/vip/netlink.hpp"
#include "os/vip/virtual_address.hpp"

/// Where a virtual address is valid, and how packets come from there and go there.
namespace duckduckgoose::os {

/// True for a link-local address (fe80::/10), which is valid only on its interface. The machine may
/// have the same address on another interface, for another reason.
[[nodiscard]] bool is_link_local(const VirtualAddress& address);

/// The solicited-node multicast group of an IPv6 address: ff02::1:ff00:0/104 and the last 24 bits
/// of the address. It reaches all machines that may have the address.
[[nodiscard]] std::string group_of(const VirtualAddress& address);

/// The first address of the network that has this prefix and the address `bytes`.
[[nodiscard]] std::string network_of(std::string bytes, int prefix);

/// Adds the route of address.prefix for `lifetime`, or renews it. With it the machine reaches its
/// neighbours on an interface that has no other address.
[[nodiscard]] KernelAnswer keep_route(const VirtualAddress& address, std::chrono::seconds lifetime);

/// Removes the route of keep_route(). The kernel removes an IPv4 route itself, with the address.
void remove_route(const VirtualAddress& address);

/// Removes the route that leads packets for the address to this machine. The kernel adds it
/// together with the address.
[[nodiscard]] KernelAnswer remove_local_route(const VirtualAddress& address);

/// The interface over which the machine reaches the neighbours of the address, by its number. 0: it
/// has no route to them, or only one through a router.
[[nodiscard]] unsigned interface_to_neighbours(const VirtualAddress& address);

}  // namespace duckduckgoose::os
