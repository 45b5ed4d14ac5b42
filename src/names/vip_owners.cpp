#include "names/vip_owners.hpp"

#include <algorithm>
#include <ranges>

#include "names/name_allocator.hpp"

namespace duckduckgoose::names {

void VipOwners::add(const NameAllocator& table, const Claim& claim) {
  if (users_.size() > users_max_) {  // Removed services would accumulate.
    std::erase_if(users_, [&table](const auto& it) {
      const std::string& name = it.first.second;
      return table.entry_of(name) == nullptr &&
             std::ranges::none_of(table.nodes() | std::views::values, [&](const auto& node) {
               return NameAllocator::find_claim(node, name) != nullptr;
             });
    });
    users_max_ = 2 * users_.size() + claimed_vips_max;
  }
  for (const std::string& vip : claim.vips) users_.try_emplace({vip, claim.name}, false);
}

void VipOwners::assign(const Claim& claim) {
  for (const std::string& vip : claim.vips) {
    for (auto it = users_.lower_bound({vip, {}}); it != users_.end() && it->first.first == vip;
         ++it)
      it->second = it->first.second == claim.name;
  }
}

/// The service that has or might still have the address. Failing that, the first of the enabled
/// services that are waiting for it: the one that had it last, or else the one with the latest
/// turn. A service that has only just stopped counts as waiting, because its runners might be
/// restarting. `name` is returned only if no other service has the address too.
std::string VipOwners::owner_of(const NameAllocator& table, Instant now, const std::string& vip,
                                const std::string& name) const {
  const auto lists_it = [&vip](const auto& it) { return std::ranges::binary_search(it.vips, vip); };
  std::string owner = name;
  std::optional<std::tuple<bool, bool, Token>> best;
  for (auto it = users_.lower_bound({vip, {}}); it != users_.end() && it->first.first == vip;
       ++it) {
    const std::string& user = it->first.second;
    const auto* const entry = table.entry_of(user);
    const bool is_recent = entry != nullptr && lists_it(*entry);
    const bool has_it = is_recent && (entry->holder || entry->stopping);
    if (has_it && user != name) return user;
    const auto waits_for_it = [&](const auto& node) {
      const Claim* const claim = table.waiting_claim(now, node, user, true);
      return claim != nullptr && lists_it(*claim);
    };
    const auto wants_it = [&] {
      return is_recent || std::ranges::any_of(table.nodes() | std::views::values, waits_for_it);
    };
    if (user != name && (table.is_disabled(user) || !wants_it())) continue;
    const std::tuple rank{has_it, it->second, table.last_token_of(user)};
    if (rank <= best) continue;
    best = rank;
    owner = user;
  }
  return owner;
}

std::optional<VipOwner> VipOwners::other_than(const NameAllocator& table, Instant now,
                                              const Claim& claim) const {
  for (const std::string& vip : claim.vips) {
    if (std::string owner = owner_of(table, now, vip, claim.name); owner != claim.name)
      return VipOwner{.vip = vip, .name = std::move(owner)};
  }
  return std::nullopt;
}

std::optional<VipOwner> VipOwners::in_the_way_of(const NameAllocator& table, Instant now,
                                                 const std::string& name) const {
  std::optional<VipOwner> owner;
  for (const auto& node : table.nodes() | std::views::values) {
    const Claim* const claim = table.waiting_claim(now, node, name, true);
    if (claim == nullptr) continue;
    owner = other_than(table, now, *claim);
    if (!owner) break;
  }
  return owner;
}

}  // namespace duckduckgoose::names
