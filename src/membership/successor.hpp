#pragma once

#include <string>
#include <vector>

#include "raft/configuration.hpp"

/// Detects that a new node runs on the host of a voter whose data directory was lost. See "How a
/// cluster ends" in docs/internals/membership.md.
namespace duckduckgoose::membership {

/// Returns a new node's predecessor: the voter that previously ran at the same address and has lost
/// its data. Null: there is none. Until the leader replaces the predecessor, the cluster tolerates
/// one fewer failure.
///
/// `me` is the new node, which is not a voter. `here` holds its address, or all its possible
/// addresses if it does not know yet which one is its own. `linked` lists the nodes that it is
/// connected to. A connected voter is alive, so it is never returned.
///
/// The result is also null if the new node is a witness and too few other voters are allowed to
/// lead. The leader would never make that replacement, so the new node would wait indefinitely.
[[nodiscard]] const Member* predecessor_of(const Member& me, const std::vector<std::string>& here,
                                           const Configuration& config,
                                           const std::vector<NodeId>& linked);

}  // namespace duckduckgoose::membership
