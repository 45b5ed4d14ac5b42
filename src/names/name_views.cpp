#include <algorithm>
#include <set>
#include <utility>

#include "names/name_allocator.hpp"

/// Describes a goose's table of names for an operator. Nothing here affects a grant.
namespace duckduckgoose::names {
namespace {

std::vector<NameAllocator::View> views_of(const NameAllocator& table, Instant now,
                                          const std::set<std::string>& only) {
  using View = NameAllocator::View;
  std::map<std::string, View> views;
  std::set<std::string> with_explicit_delay;
  const auto is_wanted = [&only](const std::string& it) {
    return only.empty() || only.contains(it);
  };
  for (const auto& [name, entry] : table.entries()) {
    if (!is_wanted(name)) continue;
    if (entry.stopping) views[name] = {.token = entry.token, .stopping = entry.stopping};
    if (!entry.holder) continue;
    views[name] = {.holder = entry.holder->id,
                   .token = entry.token,
                   .since = entry.since,
                   .is_inherited = entry.is_reclaimed,
                   .free_at = std::max(entry.until, table.initial_wait_end()),
                   .is_moving = entry.must_move,
                   .lapsed_on = entry.lapsed_on};
  }
  for (const auto& [id, node] : table.nodes()) {
    for (const Claim& claim : node.list) {
      if (!is_wanted(claim.name)) continue;
      const auto held = views.find(claim.name);
      if (holds_name(claim.is) && held != views.end() && held->second.holder == id) {
        held->second.is_moving = held->second.is_moving || table.must_yield(now, claim, id);
        held->second.stop = claim.stop;
        held->second.holder_lacks_delay = claim.delay == Duration{0};
        if (claim.delay > Duration{0} && !claim.default_delay)
          with_explicit_delay.insert(claim.name);
        if (is_down(claim.link)) held->second.links_down.push_back(id);
      }
      if (claim.blocks && table.is_responsive(now, node)) views[claim.name].blocker = id;
      if (table.waiting_claim(now, node, claim.name, true) == nullptr) continue;
      View& view = views[claim.name];
      if (view.holder && table.vip_owners().other_than(table, now, claim)) continue;
      (claim.last_resort ? view.last_resorts : view.waiting).push_back(id);
      if (is_down(claim.link)) view.links_down.push_back(id);
    }
  }
  std::vector<View> all;
  all.reserve(views.size());
  for (auto& [name, view] : views) {
    view.name = name;
    view.delay = table.delay_of(now, name);
    view.is_delay_default = view.delay == delay_default && table.has_default_delay(name) &&
                            !with_explicit_delay.contains(name);
    view.holder_lacks_delay = view.holder_lacks_delay && view.is_delay_default;
    if (!view.holder) view.free_at = table.free_at(now, name);
    if (!view.holder) view.vip_owner = table.vip_owners().in_the_way_of(table, now, name);
    if (!view.holder && view.waiting.empty()) view.waiting = view.last_resorts;
    view.is_moving = view.is_moving && !view.waiting.empty();
    all.push_back(std::move(view));
  }
  return all;
}

}  // namespace

std::vector<NameAllocator::View> NameAllocator::view(Instant now,
                                                     const std::set<std::string>& only) const {
  return views_of(*this, now, only);
}

}  // namespace duckduckgoose::names
