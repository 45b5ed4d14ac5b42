#pragma once

#include <cstdint>
#include <string>

#include "wire/status.hpp"

namespace duckduckgoose::cli {

/// How many nodes can fail before the cluster has no majority, before and after a node is removed.
struct FaultTolerance {
  std::uint64_t before = 0;
  std::uint64_t after = 0;
  bool operator==(const FaultTolerance&) const = default;
};

/// Estimates the effect of removing `gone`. `status` must be from the goose, because only the goose
/// knows all observers. The estimate follows two rules by which the goose chooses the voters
/// (docs/membership.md): their number is odd, and an observer takes the place of a removed voter.
/// membership::reconcile() has all rules, but needs the leader's view of each peer, which no status
/// has.
[[nodiscard]] FaultTolerance tolerance_without(const wire::Status& status, NodeId gone);

/// True if the cluster would survive no failure of a voter after `gone` is removed. False if `gone`
/// is the last node, because the goose refuses to remove the last node anyway.
[[nodiscard]] bool is_risky(const wire::Status& status, NodeId gone);

/// The warning for a user who asks for a removal that is_risky().
[[nodiscard]] std::string warning_of(const wire::Status& status, NodeId gone);

/// A sentence such as "The cluster now survives 1 failure (previously 2)."
[[nodiscard]] std::string to_text(const FaultTolerance& tolerance);

}  // namespace duckduckgoose::cli
