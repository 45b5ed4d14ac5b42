#include "names/vip_owners.hpp"

#include <algorithm>
#include <ranges>

#include "names/name_allocator.hpp"

namespace duckduckgoose::names {
namespace {

bool has_vip(const NameAllocator::Entry* entry, const std::string& vip) {
  return entry != nullptr && (entry->holder || entry->stopping) &&
         std::ranges::binary_search(entry->vips, vip);
}

}  // namespace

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

/// The items of `users_` for one address.
auto VipOwners::users_of(const std::string& vip) const {
  return std::ranges::subrange{users_.lower_bound({vip, {}}), users_.lower_bound({vip + '\0', {}})};
}

/// Another service than `name` that has, or might still have, one of the addresses.
std::optional<VipOwner> VipOwners::other_holder(const NameAllocator& table, const std::string& name,
                                                const Vips& vips) const {
  for (const std::string& vip : vips) {
    for (const auto& [vip_and_user, had_it_last] : users_of(vip)) {
      const std::string& user = vip_and_user.second;
      if (user != name && has_vip(table.entry_of(user), vip))
        return VipOwner{.vip = vip, .name = user};
    }
  }
  return std::nullopt;
}

/// All waiting services are in one order. If each address had its own, two services that need the
/// same two addresses could each keep one, and neither would start.
VipOwners::Rank VipOwners::rank_of(const NameAllocator& table, const std::string& name,
                                   const Vips& vips) const {
  const auto had_it_last = [&](const std::string& vip) {
    const auto user = users_.find({vip, name});
    return user != users_.end() && user->second;
  };
  return {std::ranges::all_of(vips, had_it_last), std::ranges::any_of(vips, had_it_last),
          table.last_token_of(name)};
}

/// True if `rival` is waiting for the address, could start, and goes first. A service that has only
/// just stopped counts as waiting, because its runners might be restarting.
bool VipOwners::goes_first(const NameAllocator& table, Instant now, const VipOwner& rival,
                           const Claim& claim) const {
  if (rival.name == claim.name || table.is_disabled(rival.name)) return false;
  const Rank own_rank = rank_of(table, claim.name, claim.vips);
  const auto wins_with = [&](const Vips& vips) {
    if (!std::ranges::binary_search(vips, rival.vip) || other_holder(table, rival.name, vips))
      return false;
    const Rank rank = rank_of(table, rival.name, vips);
    return rank == own_rank ? rival.name < claim.name : rank > own_rank;
  };
  const auto* const entry = table.entry_of(rival.name);
  if (entry != nullptr && wins_with(entry->vips)) return true;
  return std::ranges::any_of(table.nodes() | std::views::values, [&](const auto& node) {
    const Claim* const waiting = table.waiting_claim(now, node, rival.name, true);
    return waiting != nullptr && wins_with(waiting->vips);
  });
}

std::optional<VipOwner> VipOwners::other_than(const NameAllocator& table, Instant now,
                                              const Claim& claim) const {
  if (auto holder = other_holder(table, claim.name, claim.vips)) return holder;
  for (const std::string& vip : claim.vips) {
    for (const auto& [vip_and_user, had_it_last] : users_of(vip)) {
      VipOwner rival{.vip = vip, .name = vip_and_user.second};
      if (goes_first(table, now, rival, claim)) return rival;
    }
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
