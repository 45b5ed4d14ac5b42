#include "raft/configuration.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace duckduckgoose {

const Member* Configuration::find(NodeId id) const {
  const auto it = std::ranges::lower_bound(members, id, {}, &Member::id);
  return it != members.end() && it->id == id ? &*it : nullptr;
}

bool Configuration::may_lead(NodeId id) const {
  const Member* const member = find(id);
  return member != nullptr && member->may_lead;
}

std::optional<RemovedBy> Configuration::removed_by(NodeId id) const {
  const auto it = std::ranges::find(removed, id, &RemovedNode::id);
  return it == removed.end() ? std::nullopt : std::optional{it->by};
}

const DisabledName* Configuration::find_disabled(std::string_view name) const {
  const auto it = std::ranges::find(disabled, name, &DisabledName::name);
  return it == disabled.end() ? nullptr : &*it;
}

void Configuration::add(Member member) {
  const auto it = std::ranges::lower_bound(members, member.id, {}, &Member::id);
  ensure(it == members.end() || it->id != member.id);
  members.insert(it, std::move(member));
}

void Configuration::drop(NodeId id) {
  std::erase_if(members, [id](const Member& it) { return it.id == id; });
}

void Configuration::mark_removed(NodeId id, RemovedBy by) {
  std::erase_if(removed, [id](const RemovedNode& it) { return it.id == id; });
  removed.push_back({id, by});
  if (removed.size() <= removed_max) return;
  // Evict the tombstones of nodes that the leader removed first, since those nodes would rejoin
  // anyway. A removal by an operator is meant to be permanent.
  const auto last = removed.end() - 1;
  const auto by_upkeep =
      std::ranges::find(removed.begin(), last, RemovedBy::upkeep, &RemovedNode::by);
  removed.erase(by_upkeep == last ? removed.begin() : by_upkeep);
}

}  // namespace duckduckgoose
