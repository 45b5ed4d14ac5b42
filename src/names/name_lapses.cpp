#include <algorithm>

#include "names/name_allocator.hpp"

/// What follows from the latest turn of a name: the name returns to the node on which that turn
/// lapsed, and no older turn can be reclaimed (docs/protocol.md, rules N9, N17 and N18).
namespace duckduckgoose::names {

void NameAllocator::remember_turn(const std::string& name, std::optional<Token> token) {
  if (!token) return;
  if (last_turns_.size() > entries_.size() + 4 * names_max) {  // Removed names would accumulate.
    std::erase_if(last_turns_, [this](const auto& it) { return !entries_.contains(it.first); });
  }
  LastTurn& last = last_turns_[name];
  if (*token > last.token) last = {.token = *token, .before_election = last.before_election};
  if (*token < token_floor_) last.before_election = std::max(last.before_election, *token);
}

bool NameAllocator::has_later_turn(const std::string& name, Token token) const {
  const auto last = last_turns_.find(name);
  return last != last_turns_.end() && last->second.before_election > token;
}

/// A later turn begins only after this one has expired, so the node's clock must have stopped.
bool NameAllocator::is_superseded(const Claim& claim) const {
  return holds_name(claim.is) && claim.token && has_later_turn(claim.name, *claim.token);
}

/// Takes back a reclaim if the proof of a later turn arrives after it. The later holder can then
/// reclaim the name itself.
void NameAllocator::drop_if_superseded(Instant now, const std::string& name) {
  const Entry* const entry = entry_of(name);
  if (entry == nullptr || !entry->is_reclaimed || !has_later_turn(name, entry->token)) return;
  const auto node = nodes_.find(entry->holder ? entry->holder->id : *entry->stopping);
  if (node != nodes_.end()) {
    node->second.blocks[name] = {.until = now + grant_length(promise_) + entry->delay,
                                 .turn = entry->token};
  }
  entries_.erase(name);
  ++change_count_;
}

void NameAllocator::record_absence(Node& node, Duration gap) const {
  const auto had_name = [](const Claim& it) { return holds_name(it.is) || it.blocks || it.lapsed; };
  if (gap > harmless_gap(promise_) && std::ranges::any_of(node.list, had_name)) node.away = gap;
}

/// A node keeps reporting its lapse, because it might never learn that another node has had the
/// name since.
bool NameAllocator::is_latest_lapse(const Claim& claim) const {
  const auto last = last_turns_.find(claim.name);
  return last != last_turns_.end() && claim.lapsed == last->second.token && !last->second.must_move;
}

/// The node on which the name's latest turn lapsed. None: no node has reported that.
std::optional<NodeId> NameAllocator::find_lapse(const std::string& name) const {
  for (const auto& [id, node] : nodes_) {
    const Claim* const claim = find_claim(node, name);
    if (claim != nullptr && is_latest_lapse(*claim)) return id;
  }
  return std::nullopt;
}

/// True if this waiting node outranks every spare, including those that have not reconnected yet.
bool NameAllocator::is_returning(const Claim& claim) const {
  return is_latest_lapse(claim) && !claim.flaky && !claim.failed && !claim.last_resort &&
         !is_down(claim.link);
}

/// Like free_at(), but lets a lapsed name return as soon as all earlier grants have expired (N17).
/// The rest of the initial wait only gives the nodes time to report blocks and to compete for the
/// name, and a name without a takeover delay is never blocked.
Instant NameAllocator::grantable_at(Instant now, const std::string& name) {
  const Instant usual = free_at(now, name);
  if (now >= usual || !early_return_at_ || entries_.contains(name)) return usual;
  const bool might_be_stopping = std::ranges::any_of(nodes_, [&](const auto& it) {
    const Claim* const claim = find_claim(it.second, name);
    return it.second.blocks.contains(name) || (claim != nullptr && claim->delay > Duration{0});
  });
  const Node* const chosen = might_be_stopping ? nullptr : choose_holder(now, name);
  if (chosen == nullptr || !is_returning(*find_claim(*chosen, name))) return usual;
  return std::min(usual, *early_return_at_);
}

}  // namespace duckduckgoose::names
