#pragma once

#include <optional>
#include <vector>

#include "wire/history.hpp"

/// Merges the histories of several nodes into one. The nodes may disagree: their clocks differ, and
/// some of them were off or cut off.
namespace duckduckgoose::cli {

/// The history that one node has sent.
struct SeenBy {
  NodeId node;
  wire::History history;
};

/// Joins the parts of each turn of a name. A turn is the time for which one machine has the name. A
/// node knows only what happened while it was the goose: n1 has seen the name come to machine b,
/// and n2, the next goose, has seen it leave.
[[nodiscard]] SeenBy whole_turns(const std::vector<SeenBy>& seen);

/// Merges the tenures of all nodes, the newest first. `present` is the token of the present goose,
/// or none if there is no goose.
///
/// Each value comes from a node that knows it: the length of a tenure from its goose, and the time
/// without a goose from the nodes that have elected the next one. If none of these has answered,
/// the best guess of the others is taken, and is marked as one.
[[nodiscard]] std::vector<wire::PastTenure> merged(const std::vector<SeenBy>& seen,
                                                   std::optional<Token> present);

}  // namespace duckduckgoose::cli
