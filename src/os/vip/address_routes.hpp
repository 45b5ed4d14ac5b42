#pragma once

#include <chrono>
#include <string>

#include "os/vip/netlink.hpp"
#include "os/vip/virtual_address.hpp"

/// Routes, subnets and multicast groups associated with a virtual IP.
namespace duckduckgoose::os {

/// True for a link-local address (fe80::/10), which is valid only on its own interface. The same
/// address on another interface is unrelated.
[[nodiscard]] bool is_link_local(const VirtualAddress& address);

/// Returns the solicited-node multicast group of an IPv6 address: ff02::1:ff00:0/104 plus its last
/// 24 bits. A packet to this group reaches every machine that might have the address.
[[nodiscard]] std::string multicast_group(const VirtualAddress& address);

/// Returns the network address of `bytes`: all bits after the first `prefix` bits are zero.
[[nodiscard]] std::string network_address(std::string bytes, int prefix);

/// Adds or renews the route to the subnet given by `address.prefix`, expiring after `lifetime`. It
/// lets the machine reach its neighbours over an interface that has no other address.
[[nodiscard]] KernelResponse renew_route(const VirtualAddress& address,
                                         std::chrono::seconds lifetime);

/// Undoes renew_route(). For IPv4, the kernel removes the route along with the address anyway.
void remove_route(const VirtualAddress& address);

/// Removes the local route, which the kernel adds with the address to deliver its packets here.
[[nodiscard]] KernelResponse remove_local_route(const VirtualAddress& address);

/// Returns the index of the interface on which the address's subnet is directly reachable. 0: there
/// is no route to it, or only one through a gateway.
[[nodiscard]] unsigned on_link_interface(const VirtualAddress& address);

}  // namespace duckduckgoose::os
