#pragma once

#include <string>
#include <vector>

#include "raft/configuration.hpp"

/// Detects that a new node runs on the host of a voter whose data directory was lost. See "How a
/// cluster ends" in docs/membership.md.
namespace duckduckgoose::membership {

/// Returns the voter that ran on this host before, and whose data are lost. That voter still counts
/// towards the majority, so the cluster tolerates one failure less. Null: there is no such voter.
///
/// `me` is the new node, which does not vote. `here` lists the addresses of this host; if the new
/// node does not know its address yet, it lists all candidates. `linked` lists the nodes that the
/// new node reaches. A linked voter is alive, so it is never returned, even if it has the same
/// address as the new node.
///
/// A voter that the leader would not replace by the new node is not returned either. Otherwise the
/// new node would wait for the replacement for ever.
[[nodiscard]] const Member* predecessor_of(const Member& me, const std::vector<std::string>& here,
                                           const Configuration& config,
                                           const std::vector<NodeId>& linked);

}  // namespace duckduckgoose::membership
