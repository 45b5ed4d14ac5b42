#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "wire/names_status.hpp"

namespace duckduckgoose::cli {

/// One step of `duckduckgoose spread`, which evens out the names (services) among the machines: a
/// name moves from a machine with many names to one with fewer.
struct Move {
  std::string name;
  wire::WaitingNode from;
  wire::WaitingNode to;
  bool operator==(const Move&) const = default;
};
/// The moves that `spread` must not make.
struct BarredMoves {
  /// The names that `spread` has moved already. They are not moved again.
  std::set<std::string> moved{};
  /// Pairs of a name and a node that must not get that name. The runner on that node has another
  /// --priority than the runner that has the name, and `spread` respects that choice.
  std::set<std::pair<std::string, NodeId>> preferred{};
};
/// Chooses the next move of `spread`. The goal is that the numbers of names on the machines differ
/// by at most one. None: no allowed move makes the distribution more even.
[[nodiscard]] std::optional<Move> next_move(const std::vector<wire::SharedName>& names,
                                            const BarredMoves& barred);

/// A summary such as "a:4001 has 3 names, b:4001 has 2 names", with all machines that have a name
/// or wait for one.
[[nodiscard]] std::string shares_text(const std::vector<wire::SharedName>& names);

}  // namespace duckduckgoose::cli
