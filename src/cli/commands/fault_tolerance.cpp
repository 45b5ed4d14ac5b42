#include "cli/commands/fault_tolerance.hpp"

#include <algorithm>

#include "cli/client/status_text.hpp"

namespace duckduckgoose::cli {
namespace {

/// If the status does not say which observers could be promoted, any of them is assumed to do.
bool has_promotable_observer(const wire::Status& status) {
  const auto promotable =
      status.diagnostics ? status.diagnostics->promotable_observers : std::nullopt;
  return promotable.value_or(status.observers.value_or(0)) > 0;
}

}  // namespace

FaultTolerance tolerance_without(const wire::Status& status, NodeId gone) {
  const std::uint64_t before = status.tolerates.value_or(0);
  const wire::MemberStatus* const member = status.find(gone);
  std::uint64_t voters = status.voters.value_or(0);
  if (member == nullptr || !member->voter || voters == 0) return {before, before};
  std::uint64_t connected = status.voters_connected.value_or(0) - (member->connected ? 1 : 0);
  for (const wire::MemberStatus& it : status.members) {
    if (it.slow && it.id != gone && connected > 0) --connected;
  }
  --voters;
  const bool is_even = voters % 2 == 0;
  if (is_even && has_promotable_observer(status)) {
    ++voters;
    ++connected;
  } else if (is_even && voters > 0) {
    --voters;  // the goose drops an unreachable voter first, if there is one
    connected = std::min(connected, voters);
  }
  const std::uint64_t majority = majority_of(voters);
  return {before, connected > majority ? connected - majority : 0};
}

bool is_removal_risky(const wire::Status& status, NodeId gone) {
  const wire::MemberStatus* const member = status.find(gone);
  const bool is_last = status.voters.value_or(0) == 1 && status.observers.value_or(0) == 0;
  const bool is_voter = member != nullptr && member->voter;
  return is_voter && !is_last && tolerance_without(status, gone).after == 0;
}

std::string removal_warning(const wire::Status& status, NodeId gone) {
  const wire::MemberStatus* const member = status.find(gone);
  const std::string name = member == nullptr ? "this node" : member->address;
  const std::uint64_t before = tolerance_without(status, gone).before;
  const std::string without = before == 0 ? "cannot survive any failure, with or without " + name
                                          : "can currently survive " + failures_text(before) +
                                                ". Without " + name + " it cannot survive any";
  return "Cluster \"" + status.cluster + "\" " + without +
         ": losing one more host might bring the cluster down.";
}

std::string to_text(const FaultTolerance& tolerance) {
  const auto [before, after] = tolerance;
  const std::string now =
      after == 0 ? "cannot survive any failure" : "survives " + failures_text(after);
  if (before == after) return "The cluster still " + now + ".";
  return "The cluster now " + now + " (previously it could survive " + std::to_string(before) +
         ").";
}

}  // namespace duckduckgoose::cli
