#include "runner/state_changes.hpp"

#include <utility>

namespace duckduckgoose::runner {

/// How long a spare must be cut off to be `unready`. Restarts and elections take less.
constexpr Duration cut_off_time = std::chrono::seconds{10};
constexpr Duration cause_time = std::chrono::seconds{2};  ///< How long `running` can be delayed.

std::vector<StateChange> StateChanges::step(Instant now, const StateFacts& facts) {
  std::vector<StateChange> changes;
  const auto enter = [&](std::string_view state, const std::string& cause) {
    if (std::exchange(state_, state) != state) changes.push_back({state, cause});
  };
  unready_at_ = unready_at_.value_or(now + cut_off_time);
  if (facts.cut_off.empty()) unready_at_.reset();
  wake_at_ = unready_at_ > now ? unready_at_ : std::nullopt;
  const bool runs = facts.state == names::ServiceState::running && facts.failure.empty();
  if (runs && state_ != "running" && state_ != "failed") {
    if (!std::exchange(held_, facts.start)) held_until_ = now + cause_time;
    if (facts.awaits_start && now < held_until_) {
      wake_at_ = held_until_;
      return changes;
    }
  }
  if (const auto start = std::exchange(held_, std::nullopt)) enter("running", *start);
  if (names::is_active(facts.state) ||
      (facts.might_run && (state_ == "running" || state_ == "failed"))) {
    if (!facts.stop.empty()) stop_ = facts.stop;
    if (!facts.failure.empty()) enter("failed", facts.failure);
    if (runs) enter("running", "the service has recovered");
    return changes;
  }
  const std::string stop = std::exchange(stop_, {});
  if (state_ == "running" || state_ == "failed") {
    enter("stopped", stop.empty() ? "this machine has lost its lease" : stop);
  }
  if (!facts.unready.empty()) {
    enter("unready", facts.unready);
  } else if (unready_at_) {
    if (now >= *unready_at_) enter("unready", facts.cut_off);
  } else if (state_ == "unready" && facts.state == names::ServiceState::waiting) {
    enter("ready", "this machine can take over again");
  }
  return changes;
}

}  // namespace duckduckgoose::runner
