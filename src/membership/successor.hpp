#pragma once

#include <string>
#include <vector>

#include "raft/configuration.hpp"

/// Detects that a new node runs on the host of a voter whose data directory was lost. See "How a
/// cluster ends" in docs/membership.md.
namespace duckduckgoose::membership {

/// Returns the predecessor of a new node: the voter that ran at the same address before, and whose
/// data are lost. Null: there is no such voter. Until the leader replaces the predecessor, the
/// cluster tolerates one failure less.
///
/// `me` is the new node, which does not vote. `here` has the address of the new node, or all
/// possible addresses if the node does not know its own yet. `linked` lists the nodes that the new
/// node reaches. A linked voter is alive, so it is never returned.
///
/// A voter is not returned either if the new node is a witness (it never leads), and too few other
/// voters may lead. The leader never makes that replacement, so the new node would wait for ever.
[[nodiscard]] const Member* predecessor_of(const Member& me, const std::vector<std::string>& here,
                                           const Configuration& config,
                                           const std::vector<NodeId>& linked);

}  // namespace duckduckgoose::membership
