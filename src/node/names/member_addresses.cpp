#include "node/names/member_addresses.hpp"

#include <algorithm>
#include <ranges>

#include "net/address.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::node {

/// Neither source is enough on its own. A node can be seen at a virtual IP or at the address of its
/// NAT router, and a node behind NAT declares an address from another network.
void MemberAddresses::add(NodeId who, std::vector<std::string> hosts) {
  forget(who);
  const auto peer = peers_.find(who);
  if (!peer) return;
  if (const auto advertised = wire::parse_address(peer->hello.address))
    hosts.push_back(advertised->host);
  for (const std::string& host : hosts) {
    const std::string ip = net::canonical_ip(host);
    if (std::ranges::count(peer->hello.features, std::string{own_address_feature} + ip) > 0)
      owners_.emplace(ip, who);
  }
}

void MemberAddresses::forget(NodeId who) {
  std::erase_if(owners_, [who](const auto& it) { return it.second == who; });
}

bool MemberAddresses::is_seen_directly(NodeId who) const {
  return std::ranges::count(owners_ | std::views::values, who) > 0;
}

std::string MemberAddresses::why_refused(const std::vector<std::string>& vips) const {
  for (const std::string& vip : vips) {
    for (auto [it, end] = owners_.equal_range(net::canonical_ip(vip)); it != end; ++it) {
      const auto owner = peers_.find(it->second);
      if (!owner || !owner->is_responsive(engine_.config().promise, net::Loop::now())) continue;
      return "cannot use " + vip + " as a virtual IP: it is the address of cluster member " +
             owner->hello.address + "; set DUCK_VIP to an unused address";
    }
  }
  return {};
}

}  // namespace duckduckgoose::node
