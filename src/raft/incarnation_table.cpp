#include "raft/incarnation_table.hpp"

#include <algorithm>

namespace duckduckgoose {

namespace {

auto of_node(NodeId id) {
  return [id](const auto& known) { return known.seen.who.id == id; };
}

}  // namespace

IncarnationTable::IncarnationTable(const std::vector<SeenPeer>& seen) {
  for (const SeenPeer& it : seen) entries_.push_back({it});
}

std::optional<Refusal> IncarnationTable::refusal_for(Incarnation who, std::uint64_t saves) const {
  const auto known = std::ranges::find_if(entries_, of_node(who.id));
  if (known == entries_.end()) return std::nullopt;
  const SeenPeer& seen = known->seen;
  if (seen.saves == SeenPeer::old_copy_seen && who != seen.who) return Refusal::old_copy;
  if (who.starts < seen.who.starts) return Refusal::old_incarnation;
  if (who.starts > seen.who.starts) {
    return saves > seen.saves ? std::nullopt : std::optional{Refusal::old_copy};
  }
  if (known->is_cloned || who.nonce != seen.who.nonce) return Refusal::clone;
  return std::nullopt;  // a lower `saves` from the same incarnation is just a late message
}

bool IncarnationTable::is_newest(Incarnation who) const {
  return std::ranges::any_of(entries_, [who](const Entry& it) { return it.seen.who == who; });
}

void IncarnationTable::update(Incarnation who, std::uint64_t saves) {
  const auto known = std::ranges::find_if(entries_, of_node(who.id));
  if (known == entries_.end()) {
    entries_.push_back({{who, saves}});
  } else if (known->seen.who == who) {
    known->seen.saves = std::max(known->seen.saves, saves);
  } else {
    *known = {{who, saves}};
  }
}

void IncarnationTable::on_refused(Incarnation who, Refusal why) {
  const auto known = std::ranges::find_if(entries_, of_node(who.id));
  if (known == entries_.end()) return;
  if (why == Refusal::clone) known->is_cloned = true;
  if (why == Refusal::old_copy) known->seen.saves = SeenPeer::old_copy_seen;
}

void IncarnationTable::forget(NodeId id) { std::erase_if(entries_, of_node(id)); }

std::vector<SeenPeer> IncarnationTable::voter_entries(const Configuration& config) const {
  std::vector<SeenPeer> members;
  for (const Entry& it : entries_) {
    if (config.has(it.seen.who.id)) members.push_back(it.seen);
  }
  return members;
}

}  // namespace duckduckgoose
