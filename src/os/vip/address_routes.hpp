#pragma once

#include <chrono>
#include <string>

#include "os/vip/netlink.hpp"
#include "os/vip/virtual_address.hpp"

/// Where a virtual address is valid, and how packets come from there and go there.
namespace duckduckgoose::os {

/// Such an address (fe80::/10) is valid only on its interface. The machine may have the same one on
/// another interface, for another reason.
[[nodiscard]] bool is_link_local(const VirtualAddress& address);

/// ff02::1:ff00:0/104 and the last 24 bits of an IPv6 address: all nodes that may have it.
[[nodiscard]] std::string group_of(const VirtualAddress& address);

/// The first address of the network that has this prefix and the address `bytes`.
[[nodiscard]] std::string network_of(std::string bytes, int prefix);

/// Adds the route of address.prefix for `lifetime`, or renews it. With it the machine reaches its
/// neighbours on an interface that has no other address.
[[nodiscard]] KernelAnswer keep_route(const VirtualAddress& address, std::chrono::seconds lifetime);

/// Removes that route. The kernel removes the IPv4 one itself, with the address.
void remove_route(const VirtualAddress& address);

/// Removes the route that leads packets for the address to this machine. The kernel adds it
/// together with the address.
[[nodiscard]] KernelAnswer remove_local_route(const VirtualAddress& address);

/// The interface over which the machine reaches the neighbours of the address, by its number. 0: it
/// has no route to them, or only one through a router.
[[nodiscard]] unsigned interface_to_neighbours(const VirtualAddress& address);

}  // namespace duckduckgoose::os
