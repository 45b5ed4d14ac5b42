#include "names/name_allocator.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "base/prng.hpp"

namespace duckduckgoose::names {

namespace {

/// Spreads names over nodes that are alike in all else. It is the same number on each machine.
std::uint64_t lot(const std::string& name, NodeId id) {
  std::uint64_t sum = id.value;
  for (const char c : name) sum = Prng{sum ^ static_cast<unsigned char>(c)}.next();
  return sum;
}

}  // namespace

NameAllocator::NameAllocator(const Tenure& tenure, Duration promise, Instant now, bool is_first)
    : tenure_(tenure),
      promise_(promise),
      wait_until_(now + grant_of(promise)),
      is_first_(is_first) {}

void NameAllocator::on_request(Instant now, const Incarnation& from, const RenewRequest& question,
                               Transport way) {
  if (question.term != tenure_.term) return;
  if (nodes_.size() == nodes_max) {
    // Replaced nodes come back under new ids. One that was silent for so long has no name.
    const Instant oldest = now - 2 * grant_of(promise_max_with_names);
    std::erase_if(nodes_, [oldest](const auto& it) { return it.second.heard < oldest; });
  }
  const auto known = nodes_.find(from.id);
  if (known == nodes_.end() && nodes_.size() == nodes_max) return;
  const bool is_known = known != nodes_.end() && known->second.who == from;
  if (known != nodes_.end() && from.starts < known->second.who.starts) return;
  if (is_known && question.number < known->second.number) return;
  if (question.as && (!is_known || known->second.list_number != *question.as)) return;

  Node& node = nodes_[from.id];
  const bool was_away = !is_known || !is_awake(now, node);
  if (!question.as) {
    node.list = question.list;
    node.list_number = question.number;
  }
  node.who = from;
  node.number = question.number;
  node.heard = now;
  node.way = way;
  node.has_asked = true;
  node.hurries = node.hurries || way == Transport::own_frame;
  if (!question.as || was_away) may_give_ = true;
  read(now, node);
}

/// Compares what a node says with what this goose knows.
void NameAllocator::read(Instant now, Node& node) {
  for (const Claim& claim : node.list) {
    const auto known = entries_.find(claim.name);
    if (known == entries_.end()) {
      // The holder of an earlier tenure goes on (N4). After the wait its grant is over, and another
      // node may already have been given the name.
      const bool goes_on = has_name(claim.is) && claim.token && now < wait_until_;
      if (goes_on) {
        entries_[claim.name] = {.holder = node.who,
                                .token = *claim.token,
                                .until = now,
                                .since = now,
                                .frees_vip = claim.frees_vip};
        node.hurries = true;  // its grant may end before the next heartbeat
        ++changes_;
      }
      continue;
    }
    Entry& entry = known->second;
    const bool is_its = entry.holder && entry.holder->id == node.who.id;
    if (!is_its || claim.token != entry.token) continue;
    if (has_name(claim.is)) {
      entry.holder = node.who;  // the node has started again, and its command has gone on
      entry.frees_vip = claim.frees_vip;
    } else {
      // The node says that this very turn is over. No other word frees a name at once (N5).
      // A runner that died with its keeper says nothing, and its node says that the turn is over
      // when its time is over. What the turn has set up may still be there.
      const bool ran_out = entry.until - now < grant() / 2;
      entry = {.until = now + grant_of(promise_),
               .late = ran_out && !entry.frees_vip,
               .left = node.who.id,
               .heir = entry.heir};
      may_give_ = true;
      ++changes_;
    }
  }
}

/// Drops the entries whose time is over. Such a name is free, or becomes free with the wait. If
/// nothing is left on its machine, the next holder may know that.
void NameAllocator::forget(Instant now) {
  if (now < wait_until_) return;
  if (std::exchange(is_waiting_, false)) may_give_ = true;
  for (Entry& entry : entries_ | std::views::values) {
    if (entry.until > now || !entry.holder || !entry.frees_vip) continue;
    entry = {.until = now + grant_of(promise_), .heir = entry.heir};
    may_give_ = true;
  }
  const auto gone = std::erase_if(entries_, [&](const auto& it) { return it.second.until <= now; });
  if (gone > 0) may_give_ = true;
}

bool NameAllocator::may_answer(Instant now, const std::optional<GrantAuthority>& authority) {
  if (!authority || now >= authority->lease_end) return false;
  promise_ = authority->promise;
  if (shorter_ && *shorter_ >= promise_) shorter_.reset();
  if (authority->version != version_) {
    version_ = authority->version;
    tokens_made_ = 0;
  }
  return promise_ <= promise_max_with_names;
}

std::optional<RenewResponse> NameAllocator::answer(Instant now,
                                                   const std::optional<GrantAuthority>& authority,
                                                   const Incarnation& to) {
  const auto node = nodes_.find(to.id);
  if (node == nodes_.end() || node->second.who != to || !node->second.has_asked) return {};
  if (!may_answer(now, authority)) return {};
  forget(now);
  return answer(now, node->second);
}

RenewResponse NameAllocator::answer(Instant now, Node& node) {
  node.has_asked = false;
  node.hurries = false;
  RenewResponse answer{.number = node.number, .lasts = grant()};
  for (const Claim& claim : node.list) {
    const auto known = entries_.find(claim.name);
    if (known == entries_.end() || claim.is == ClaimState::over) continue;
    Entry& entry = known->second;
    // An earlier start of the node may have been given the name and have taken it. So this start
    // gets it only if it says itself that the command runs (N7).
    if (entry.holder != node.who || (has_name(claim.is) && claim.token != entry.token)) continue;
    entry.until = std::max(entry.until, now + answer.lasts);
    answer.yours.push_back({claim.name, entry.token, entry.late});
    if (entry.moves || gives_way(now, claim, node.who.id)) answer.end.push_back(claim.name);
  }
  return answer;
}

Duration NameAllocator::grant() const { return grant_of(shorter_.value_or(promise_)); }

NameAllocator::Effects NameAllocator::effects(Instant now,
                                              const std::optional<GrantAuthority>& authority) {
  Effects effects;
  if (!may_answer(now, authority)) {
    if (has_names()) effects.wake_at = now + promise_ / Raft::heartbeats_in_promise;
    return effects;
  }
  forget(now);
  if (may_give_) effects.renew_version = !give_away(now);
  for (auto& [id, node] : nodes_) {
    // An answer to a dead node would only make its grant longer.
    node.hurries = node.hurries && is_awake(now, node);
    if (node.hurries) effects.answers.push_back({node.who, answer(now, node)});
  }
  for (const auto& [name, entry] : entries_) {
    const Instant ends = std::max(entry.until, wait_until_);
    effects.wake_at = std::min(ends, effects.wake_at.value_or(ends));
  }
  if (has_names() && now < wait_until_) effects.wake_at = wait_until_;
  return effects;
}

bool NameAllocator::is_free(Instant now, const std::string& name) const {
  const auto known = entries_.find(name);
  return known == entries_.end() ? now >= wait_until_ : !known->second.holder;
}

/// True if the node was heard so lately that it surely lives. With heartbeats it asks ten times in
/// a promise. Otherwise it asks once in a promise while it only waits.
bool NameAllocator::is_awake(Instant now, const Node& node) const {
  const Duration silence_max = node.way == Transport::heartbeat ? promise_ / 4 : promise_ * 5 / 4;
  return now - node.heard <= silence_max;
}

/// The claim of a node that waits for this name, or null.
const Claim* NameAllocator::waiting_claim(Instant now, const Node& node,
                                          const std::string& name) const {
  const auto claim = std::ranges::lower_bound(node.list, name, {}, &Claim::name);
  const bool waits =
      claim != node.list.end() && claim->name == name && claim->is == ClaimState::waits;
  return waits && is_awake(now, node) ? &*claim : nullptr;
}

bool NameAllocator::another_waits(Instant now, const std::string& name, NodeId but) const {
  return std::ranges::any_of(nodes_, [&](const auto& it) {
    return it.first != but && waiting_claim(now, it.second, name);
  });
}

/// True if the holder has to give its name to a node that waits: because the holder offers the
/// name, or because the service fails on the holder and has not failed on the other node.
bool NameAllocator::gives_way(Instant now, const Claim& claim, NodeId holder) const {
  if (claim.is == ClaimState::leaves) return another_waits(now, claim.name, holder);
  if (claim.is != ClaimState::runs || !claim.failed) return false;
  return std::ranges::any_of(nodes_, [&](const auto& it) {
    const Claim* const other = waiting_claim(now, it.second, claim.name);
    return other != nullptr && !other->failed;
  });
}

std::ptrdiff_t NameAllocator::names_of(NodeId id) const {
  return std::ranges::count_if(
      entries_, [id](const auto& it) { return it.second.holder && it.second.holder->id == id; });
}

/// The node that gets a free name: the one that an operator wants, or else the highest priority,
/// then the fewest names, then a lot. A node that has just given the name up comes last, and
/// before it those on which the service has failed.
NameAllocator::Node* NameAllocator::choose(Instant now, const std::string& name) {
  const auto known = entries_.find(name);
  const Entry entry = known == entries_.end() ? Entry{} : known->second;
  using Place = std::tuple<bool, bool, bool, int, std::ptrdiff_t, std::uint64_t>;
  Node* best = nullptr;
  Place first;
  for (auto& [id, node] : nodes_) {
    const Claim* const claim = waiting_claim(now, node, name);
    if (claim == nullptr) continue;
    const Place place{entry.heir != id, entry.left == id, claim->failed,
                      -claim->priority, names_of(id),     lot(name, id)};
    if (best != nullptr && place >= first) continue;
    best = &node;
    first = place;
  }
  return best;
}

/// Gives each free name to a node that waits for it. False: the tokens are used up.
bool NameAllocator::give_away(Instant now) {
  std::set<std::string> wanted;
  for (const auto& [id, node] : nodes_) {
    for (const Claim& claim : node.list) {
      if (claim.is == ClaimState::waits && is_free(now, claim.name)) wanted.insert(claim.name);
    }
  }
  for (const std::string& name : wanted) {
    Node* const node = choose(now, name);
    if (node == nullptr) continue;
    if (tokens_made_ == turns_max) return false;
    ++tokens_made_;
    constexpr std::uint64_t places = turns_max + 1;
    const Token token{(tenure_.token.value + version_) * places + tokens_made_};
    const auto known = entries_.find(name);
    const bool late = known == entries_.end() || known->second.late;
    entries_[name] = {
        .holder = node->who, .token = token, .until = now, .since = now, .late = late};
    node->hurries = true;
    ++changes_;
  }
  may_give_ = false;
  return true;
}

NameAllocator::Moved NameAllocator::move(Instant now, const std::string& name,
                                         std::optional<NodeId> heir) {
  const auto known = entries_.find(name);
  if (known == entries_.end() || !known->second.holder) return Moved::not_held;
  Entry& entry = known->second;
  const NodeId holder = entry.holder->id;
  const auto node = heir ? nodes_.find(*heir) : nodes_.end();
  if (heir && (node == nodes_.end() || waiting_claim(now, node->second, name) == nullptr)) {
    return Moved::heir_does_not_wait;
  }
  if (!another_waits(now, name, holder)) return Moved::no_other_waits;
  entry.moves = true;
  entry.heir = heir;
  if (const auto at = nodes_.find(holder); at != nodes_.end()) at->second.hurries = true;
  return Moved::begun;
}

std::optional<Duration> NameAllocator::next_promise(Instant now, Duration wanted) {
  shorter_.reset();
  const bool may_have_names = has_names() || (now < wait_until_ && !is_first_);
  const bool has_grants = may_have_names && promise_ <= promise_max_with_names;
  if (!has_grants) return wanted;
  if (wanted > promise_max_with_names) return {};
  if (wanted >= promise_) return wanted;
  shorter_ = std::max<Duration>(wanted, promise_ / 2);
  const bool is_over = now >= wait_until_ && std::ranges::all_of(entries_, [&](const auto& it) {
                         return !it.second.holder || it.second.until <= now + grant();
                       });
  return is_over ? shorter_ : std::nullopt;
}

std::vector<NameAllocator::View> NameAllocator::view(Instant now) const {
  std::map<std::string, View> views;
  for (const auto& [name, entry] : entries_) {
    if (!entry.holder) continue;
    views[name] = {.name = name,
                   .holder = entry.holder->id,
                   .token = entry.token,
                   .since = entry.since,
                   .free_at = std::max(entry.until, wait_until_),
                   .leaves = entry.moves};
  }
  for (const auto& [id, node] : nodes_) {
    for (const Claim& claim : node.list) {
      const auto held = views.find(claim.name);
      if (has_name(claim.is) && held != views.end() && held->second.holder == id) {
        held->second.leaves = held->second.leaves || gives_way(now, claim, id);
        held->second.stop = claim.stop;
      }
      if (waiting_claim(now, node, claim.name) == nullptr) continue;
      View& view = views[claim.name];
      if (view.name.empty()) {
        view.name = claim.name;
        view.free_at = wait_until_;
      }
      view.waiting.push_back(id);
    }
  }
  std::vector<View> all;
  all.reserve(views.size());
  for (auto& [name, view] : views) {
    view.leaves = view.leaves && !view.waiting.empty();
    all.push_back(std::move(view));
  }
  return all;
}

}  // namespace duckduckgoose::names
