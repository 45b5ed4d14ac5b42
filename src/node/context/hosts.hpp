#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "node/context/context.hpp"

/// The hosts and addresses that lead to this node.
namespace duckduckgoose::node {

/// An address that leads each machine to itself: "localhost:4001".
[[nodiscard]] bool is_loopback_address(const std::string& address);

/// The hosts at which callers reach this node: those of the machine, those of the node's address
/// and of --advertise, and those of DUCK_ALLOWED_HOSTS.
[[nodiscard]] std::vector<std::string> hosts_of(const Context& context);

/// The hosts that the Host field of a request may name (net/browser_rules.hpp): `hosts`, and those
/// of --join. A node finds its own address in --join by dialling all of them. On Debian /etc/hosts
/// leads the machine's own name to 127.0.1.1, and on loopback a node refuses requests with an
/// unknown host. So without the hosts of --join the node would refuse itself.
[[nodiscard]] std::vector<std::string> hosts_for_browsers(std::vector<std::string> hosts,
                                                          const Settings& settings);

/// True: `node` is the id of this node, or an address at which other machines reach it.
[[nodiscard]] bool is_meant(std::string_view node, const Context& context, NodeId id,
                            const std::vector<std::string>& hosts);

}  // namespace duckduckgoose::node
