#pragma once

#include <cstdint>
#include <string>

#include "wire/status.hpp"

namespace duckduckgoose::cli {

/// How many nodes can fail without the cluster losing quorum, before and after a removal.
struct FaultTolerance {
  std::uint64_t before = 0;
  std::uint64_t after = 0;
  bool operator==(const FaultTolerance&) const = default;
};

/// Estimates the effect of removing `gone`. `status` must come from the goose, because only the
/// goose knows all observers, and its `diagnostics` say whether any can be promoted. The estimate
/// applies two of the rules for choosing voters (docs/internals/membership.md): their number is
/// odd, and an observer replaces a removed voter. membership::reconcile() has the full rules, but
/// needs the leader's view of each peer, which a status does not include.
[[nodiscard]] FaultTolerance tolerance_without(const wire::Status& status, NodeId gone);

/// True if the cluster could not survive any voter failure once `gone` is removed. False if `gone`
/// is the last node, because the goose refuses to remove that anyway.
[[nodiscard]] bool is_removal_risky(const wire::Status& status, NodeId gone);

/// The warning to show before a removal for which is_removal_risky() is true.
[[nodiscard]] std::string removal_warning(const wire::Status& status, NodeId gone);

/// For example, "The cluster now survives 1 failure (previously it could survive 2)."
[[nodiscard]] std::string to_text(const FaultTolerance& tolerance);

}  // namespace duckduckgoose::cli
