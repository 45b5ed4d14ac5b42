#include "runner/state_changes.hpp"

#include <utility>

namespace duckduckgoose::runner {

/// How long a spare must be cut off to be `unready`. Restarts and elections take less.
constexpr Duration cut_off_time = std::chrono::seconds{10};
constexpr Duration cause_time = std::chrono::seconds{2};  ///< How long `running` can be delayed.

std::string_view enum_name(HookState state) {
  switch (state) {
    case HookState::running:
      return "running";
    case HookState::failed:
      return "failed";
    case HookState::stopped:
      return "stopped";
    case HookState::unready:
      return "unready";
    case HookState::ready:
      return "ready";
  }
  std::unreachable();
}

std::vector<StateChange> StateChangeFilter::step(Instant now, const StateFacts& facts) {
  using enum HookState;
  std::vector<StateChange> changes;
  const auto enter = [&](HookState state, const std::string& cause) {
    if (std::exchange(state_, state) != state) changes.push_back({state, cause});
  };
  unready_at_ = unready_at_.value_or(now + cut_off_time);
  if (facts.why_cut_off.empty()) unready_at_.reset();
  wake_at_ = unready_at_ > now ? unready_at_ : std::nullopt;
  const bool runs = facts.state == names::ServiceState::running && facts.failure.empty();
  if (runs && state_ != running && state_ != failed) {
    if (!std::exchange(pending_cause_, facts.start_cause)) pending_until_ = now + cause_time;
    if (facts.awaits_cause && now < pending_until_) {
      wake_at_ = pending_until_;
      return changes;
    }
  }
  if (const auto start = std::exchange(pending_cause_, std::nullopt)) enter(running, *start);
  if (names::is_active(facts.state) ||
      (facts.might_be_running && (state_ == running || state_ == failed))) {
    // Once another machine has accepted a failed service, the rest of the stop looks like a
    // handover.
    const bool keeps_cause = state_ == failed && !stop_cause_.empty();
    if (!facts.stop_cause.empty() && !keeps_cause) stop_cause_ = facts.stop_cause;
    if (!facts.failure.empty()) enter(failed, facts.failure);
    if (runs) {
      enter(running, now < facts.stable_at ? "the service has started after a failure"
                                           : "the service has recovered");
    }
    return changes;
  }
  std::string stop = std::exchange(stop_cause_, {});
  if (stop.empty()) stop = facts.stop_cause;
  if (state_ == running || state_ == failed) {
    enter(stopped, stop.empty() ? "this machine has lost its lease" : stop);
  }
  if (!facts.why_unready.empty()) {
    enter(unready, facts.why_unready);
  } else if (unready_at_) {
    if (now >= *unready_at_) enter(unready, facts.why_cut_off);
  } else if (state_ == unready && facts.state == names::ServiceState::waiting) {
    enter(ready, "this machine can take over again");
  }
  return changes;
}

}  // namespace duckduckgoose::runner
