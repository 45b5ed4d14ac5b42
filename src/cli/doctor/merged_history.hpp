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

/// Combines the partial histories of one name into complete turns. A turn is the time for which one
/// machine has the name. A node records only what happened while it was the goose. For example, n1
/// has seen the name move to machine b, and n2, the next goose, has seen it leave b.
[[nodiscard]] SeenBy whole_turns(const std::vector<SeenBy>& seen);

/// Merges the periods during which services were disabled, the newest first.
[[nodiscard]] std::vector<wire::DisabledPeriod> merged_disabled(const std::vector<SeenBy>& seen);

/// Merges the tenures of all nodes, the newest first. `present` is the token of the present goose,
/// or none if there is no goose.
///
/// Each value comes from a node that has measured it. The length of a tenure comes from that
/// tenure's goose. The time without a goose comes from the nodes that have elected the next goose.
/// If none of those nodes has answered, the result has the best estimate of the other nodes, marked
/// as an estimate.
[[nodiscard]] std::vector<wire::PastTenure> merged(const std::vector<SeenBy>& seen,
                                                   std::optional<Token> present);

}  // namespace duckduckgoose::cli
