#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::names {

/// A waiting node's claim to a free name (docs/protocol.md, rule N9). The lowest rank wins, and an
/// earlier member outweighs all later ones.
struct Rank {
  bool is_last_resort = false;
  bool is_not_requested = false;  ///< No operator has asked for this node.
  bool is_link_down = false;
  bool is_newcomer = false;  ///< The node did not hold the name when it was disabled or lapsed.
  bool has_just_given_up = false;
  bool has_failed = false;
  /// HolderOrder::recency_of() if the work has failed on this node, and otherwise 0.
  std::ptrdiff_t recency = 0;
  int negated_priority = 0;
  std::ptrdiff_t held_names = 0;
  std::uint64_t lot = 0;
  auto operator<=>(const Rank&) const = default;
};

/// The nodes to which a goose has given a name, each once, with the latest last. The nodes cannot
/// report this themselves, because a node forgets the token of a program that is slow to return.
struct HolderOrder {
  std::vector<NodeId> ids{};

  /// Also forgets the nodes that `known` no longer contains.
  void add(NodeId holder, const auto& known) {
    std::erase_if(ids, [&](NodeId it) { return it == holder || !known.contains(it); });
    ids.push_back(holder);
  }
  /// The later the node's last turn, the higher. 0: it has had none.
  [[nodiscard]] std::ptrdiff_t recency_of(NodeId id) const {
    const auto found = std::ranges::find(ids, id);
    return found == ids.end() ? 0 : 1 + (found - ids.begin());
  }
};

}  // namespace duckduckgoose::names
