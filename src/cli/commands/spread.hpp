#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "wire/names_status.hpp"

namespace duckduckgoose::cli {

/// One step of `duckduckgoose spread`, which balances services across machines: a service moves
/// from a machine with many to one with fewer.
struct ServiceMove {
  std::string name;
  wire::WaitingNode from;
  wire::WaitingNode to;
  bool operator==(const ServiceMove&) const = default;
};
/// The moves that `spread` must not make.
struct ForbiddenMoves {
  /// The services that have already been moved. Each moves at most once.
  std::set<std::string> moved_services{};
  /// Pairs of a service and a node that must not get it. That node's runner has a different
  /// --priority from the active runner, and `spread` respects that choice.
  std::set<std::pair<std::string, NodeId>> excluded_targets{};
};
/// Chooses the next move, aiming for service counts that differ by at most one between machines.
/// None: no allowed move improves the balance.
[[nodiscard]] std::optional<ServiceMove> next_move(const std::vector<wire::ServiceStatus>& services,
                                                   const ForbiddenMoves& forbidden);

/// A summary such as "a:4001 has 3 services, b:4001 has 2 services", covering every machine that
/// holds or is waiting for a service.
[[nodiscard]] std::string distribution_text(const std::vector<wire::ServiceStatus>& services);

}  // namespace duckduckgoose::cli
