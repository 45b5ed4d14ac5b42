#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::runner {

/// The state that a service's on-change hook receives in DUCK_STATE.
enum class HookState : std::uint8_t { running, failed, stopped, unready, ready };
[[nodiscard]] std::string_view enum_name(HookState state);

/// One call of a service's on-change hook.
struct StateChange {
  HookState state = HookState::ready;
  std::string cause;
  bool operator==(const StateChange&) const = default;
};

/// What StateChangeFilter needs to know about a runner. An empty string means that the cause does
/// not apply.
struct StateFacts {
  names::ServiceState state = names::ServiceState::waiting;
  std::string start_cause{};  ///< Why this machine has the service.
  std::string failure{};      ///< Why the service is failing here.
  std::string stop_cause{};   ///< Why the service is leaving this machine.
  std::string why_unready{};  ///< Why this machine could not take the service.
  std::string why_cut_off{};  ///< Why this machine cannot reach its node, a quorum or its store.
  bool awaits_cause = false;  ///< A more precise `start_cause` is expected soon.
  bool might_be_running = false;  ///< The service's last stop has not been confirmed.
  Instant stable_at{};  ///< When the service's latest start is old enough to count as a success.
  bool is_exiting = false;       ///< The runner is about to exit.
  bool has_failed_over = false;  ///< A failure has just moved the service off this machine.
};

/// Picks out the changes in a runner's state that are worth a notification. It skips transient
/// states such as `starting`, and reports nothing for a spare that has always been ready.
class StateChangeFilter {
 public:
  [[nodiscard]] std::vector<StateChange> step(Instant now, const StateFacts& facts);
  /// When to call step() again, even if the facts stay the same.
  [[nodiscard]] std::optional<Instant> wake_at() const { return wake_at_; }

 private:
  HookState state_ = HookState::ready;  ///< The state in the last change.
  /// The cause of the stop, which is no longer known once the lease has ended.
  std::string stop_cause_;
  std::optional<std::string> pending_cause_;  ///< The provisional cause of a delayed `running`.
  Instant pending_until_;
  std::optional<Instant> unready_at_;  ///< None: this machine is not cut off.
  std::optional<Instant> wake_at_;
};

}  // namespace duckduckgoose::runner
