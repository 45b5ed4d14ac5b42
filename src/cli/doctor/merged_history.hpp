#pragma once

#include <optional>
#include <vector>

#include "wire/history.hpp"

/// Merges the histories of several nodes. They can disagree, because their clocks differ and some
/// nodes were down or partitioned.
namespace duckduckgoose::cli {

/// The history that one node sent.
struct NodeHistory {
  NodeId node;
  wire::History history;
};

/// Combines the partial histories of one service into complete turns. A turn is the period during
/// which one machine holds the name. A node records only what happened while it was the goose. For
/// example, n1 saw the service move to machine b, and n2, the next goose, saw it leave b.
[[nodiscard]] NodeHistory merge_turns(const std::vector<NodeHistory>& seen);

/// Merges the periods during which services were disabled, newest first.
[[nodiscard]] std::vector<wire::DisabledPeriod> merge_disabled_periods(
    const std::vector<NodeHistory>& seen);

/// Merges the tenures from all nodes, newest first. `present` is the current goose's token, or none
/// if there is no goose.
///
/// Each value comes from a node that measured it: the length of a tenure from its goose, and the
/// time without a goose from the nodes that elected the next one. If none of those nodes responded,
/// the result is the other nodes' best estimate, and is marked as such.
[[nodiscard]] std::vector<wire::PastTenure> merge_tenures(const std::vector<NodeHistory>& seen,
                                                          std::optional<Token> present);

}  // namespace duckduckgoose::cli
