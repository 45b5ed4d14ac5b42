#include <algorithm>
#include <tuple>

#include "base/prng.hpp"
#include "names/name_allocator.hpp"

/// Which node gets a free name, and when a held name moves (docs/protocol.md, rule N9).
namespace duckduckgoose::names {

namespace {

/// A tie-breaker that spreads names across otherwise equal nodes. It is the same on every machine.
std::uint64_t lot(const std::string& name, NodeId id) {
  std::uint64_t sum = id.value;
  for (const char c : name) sum = Prng{sum ^ static_cast<unsigned char>(c)}.next();
  return sum;
}

}  // namespace

/// The node's claim if it is waiting for this name, or null. A last-resort node does not count as a
/// spare: if a held name could move to such a node, a service that is broken everywhere would
/// bounce between its machines.
const Claim* NameAllocator::waiting_claim(Instant now, const Node& node, const std::string& name,
                                          bool or_last_resort) const {
  const Claim* const claim = find_claim(node, name);
  const bool waits =
      claim != nullptr && claim->is == ClaimState::waits && (or_last_resort || !claim->last_resort);
  const bool is_ready = waits && (!claim->unchecked || is_latest_lapse(*claim));
  return is_ready && is_responsive(now, node) ? claim : nullptr;
}

bool NameAllocator::has_other_waiter(Instant now, const std::string& name, NodeId except,
                                     CarrierState worst) const {
  return std::ranges::any_of(nodes_, [&](const auto& it) {
    const Claim* const claim = waiting_claim(now, it.second, name);
    return it.first != except && claim != nullptr && claim->link <= worst;
  });
}

/// True if the holder must yield its name to a waiting node: because it is offering the name,
/// because its link is down and the other node's is up, or because the service is failing on the
/// holder and has not failed on the other node. A blocked name does not move, because no other node
/// could get it. A new holder gets time to bring its link up, for example in its on-goose hook.
bool NameAllocator::must_yield(Instant now, const Claim& claim, NodeId holder) const {
  const bool offers = claim.is == ClaimState::leaves;
  const bool fails = claim.is == ClaimState::runs && claim.failed;
  const bool is_unplugged = holds_name(claim.is) && claim.link == CarrierState::down &&
                            now >= entries_.at(claim.name).since + link_settle_time;
  if ((!offers && !fails && !is_unplugged) || now < blocked_until(claim.name)) return false;
  const CarrierState worst = claim.cordoned ? worst_target_link(claim.link) : CarrierState::down;
  if (offers) return has_other_waiter(now, claim.name, holder, worst);
  if (is_unplugged && has_other_waiter(now, claim.name, holder, CarrierState::up)) return true;
  return fails && std::ranges::any_of(nodes_, [&](const auto& it) {
           const Claim* const other = waiting_claim(now, it.second, claim.name);
           return other != nullptr && !other->failed;
         });
}

std::ptrdiff_t NameAllocator::held_name_count(NodeId id) const {
  return std::ranges::count_if(
      entries_, [id](const auto& it) { return it.second.holder && it.second.holder->id == id; });
}

/// Remembers where each disabled name was running, and clears any state left by an earlier move.
void NameAllocator::update_last_holders() {
  if (last_holders_.size() > names_max) {  // Removed services are never granted again.
    std::erase_if(last_holders_, [this](const auto& it) { return !is_disabled(it.first); });
  }
  for (const std::string& name : disabled_) {
    const auto known = entries_.find(name);
    if (known == entries_.end()) continue;
    Entry& entry = known->second;
    const auto last = entry.holder     ? entry.holder->id
                      : entry.stopping ? entry.stopping
                                       : entry.given_up_by;
    if (last) last_holders_[name] = *last;
    entry.given_up_by.reset();
    entry.successor.reset();
    entry.must_move = false;
  }
}

std::optional<NodeId> NameAllocator::last_holder_of(const std::string& name) const {
  const auto last = last_holders_.find(name);
  return last == last_holders_.end() ? std::nullopt : std::optional{last->second};
}

/// Picks the node that gets a free name: the operator's choice, or the node that held the name when
/// it was disabled or lapsed. Otherwise nodes are ranked by highest priority, then fewest names,
/// then lot(). At the bottom of the ranking, from worst to best, are last resorts, nodes whose link
/// is down, the node that has just given up the name, and nodes where the service has failed.
NameAllocator::Node* NameAllocator::choose_holder(Instant now, const std::string& name) {
  const auto known = entries_.find(name);
  const Entry entry = known == entries_.end() ? Entry{} : known->second;
  const std::optional<NodeId> last_holder = last_holder_of(name);
  using Place = std::tuple<bool, bool, bool, bool, bool, bool, int, std::ptrdiff_t, std::uint64_t>;
  Node* best = nullptr;
  Place first;
  for (auto& [id, node] : nodes_) {
    const Claim* const claim = waiting_claim(now, node, name, true);
    if (claim == nullptr) continue;
    const bool had_it = last_holder == id || is_returning(*claim);
    const Place place{claim->last_resort,
                      entry.successor != id,
                      is_down(claim->link),
                      !had_it,
                      entry.given_up_by == id,
                      claim->failed,
                      -claim->priority,
                      held_name_count(id),
                      lot(name, id)};
    if (best != nullptr && place >= first) continue;
    best = &node;
    first = place;
  }
  return best;
}

NameAllocator::MoveResult NameAllocator::move(Instant now, const std::string& name,
                                              std::optional<NodeId> successor) {
  const auto known = entries_.find(name);
  if (known == entries_.end() || !known->second.holder) return MoveResult::not_held;
  Entry& entry = known->second;
  const NodeId holder = entry.holder->id;
  const auto node = successor ? nodes_.find(*successor) : nodes_.end();
  if (successor && (node == nodes_.end() || waiting_claim(now, node->second, name) == nullptr)) {
    return MoveResult::successor_not_waiting;
  }
  if (!has_other_waiter(now, name, holder)) return MoveResult::none_waiting;
  if (now < blocked_until(name)) return MoveResult::blocked;
  const auto at = nodes_.find(holder);
  const Claim* const held = at == nodes_.end() ? nullptr : find_claim(at->second, name);
  const CarrierState worst =
      successor || held == nullptr ? CarrierState::down : worst_target_link(held->link);
  if (!has_other_waiter(now, name, holder, worst)) return MoveResult::links_down;
  entry.must_move = true;
  last_turns_[name].token = entry.token;
  last_turns_[name].must_move = true;
  entry.successor = successor;
  if (at != nodes_.end()) at->second.is_urgent = true;
  return MoveResult::started;
}

}  // namespace duckduckgoose::names
