#include "names/delay_confirmations.hpp"

#include <algorithm>

namespace duckduckgoose::names {

void void_old_confirmations(const GrantAuthority& authority,
                            std::map<NodeId, NameAllocator::Node>& nodes) {
  for (const Member& voter : authority.voters) {
    const auto node = nodes.find(voter.id);
    const auto link = std::ranges::lower_bound(authority.links, voter.id, {},
                                               [](const LinkedPeer& it) { return it.who.id; });
    if (node == nodes.end() || link == authority.links.end() || link->who.id != voter.id) continue;
    if (link->who.starts > node->second.who.starts) node->second.has_restarted = true;
  }
}

bool is_delay_confirmed(const GrantAuthority& authority,
                        const std::map<NodeId, NameAllocator::Node>& nodes,
                        const DelayLister& lister, const std::string& name) {
  return std::ranges::all_of(authority.voters, [&](const Member& voter) {
    const auto node = nodes.find(voter.id);
    if (node == nodes.end() || node->second.has_restarted) return false;
    const Claim* const claim = NameAllocator::find_claim(node->second, name);
    return claim != nullptr && lister.is_confirmed_by(*claim);
  });
}

}  // namespace duckduckgoose::names
