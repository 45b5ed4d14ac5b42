#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "runner/state_changes.hpp"

namespace duckduckgoose::runner {

/// Thins out the notifications of a service that stays broken (docs/monitoring.md).
///
/// Such a service moves from machine to machine, and each machine goes through the same round every
/// time: perhaps `running`, then `failed`, `stopped`, `unready` and `ready`. The first round is
/// reported in full. Later rounds yield only what is new in them, and an occasional `failed`.
class RepeatFilter {
 public:
  /// Returns the calls of the hook. `changes` is what a StateChangeFilter has made of `facts`.
  [[nodiscard]] std::vector<StateChange> step(Instant now, const StateFacts& facts,
                                              const std::vector<StateChange>& changes);
  /// When to call step() again, even if the facts stay the same.
  [[nodiscard]] std::optional<Instant> wake_at() const { return wake_at_; }

 private:
  /// A state that has lasted this long is reported.
  static constexpr Duration settle_time = std::chrono::minutes{5};
  /// The limits of the time between reminders. A reminder that is due waits for the next round, so
  /// the maximum leaves room for that within an hour.
  static constexpr Duration reminder_min = std::chrono::minutes{5};
  static constexpr Duration reminder_max = std::chrono::hours{1} - settle_time;
  static constexpr std::size_t known_max = 32;

  /// What has happened since the service last worked here, or this machine last settled as a spare.
  struct Series {
    std::vector<StateChange> known{};  ///< The changes that failures have caused.
    bool has_failed_round = false;     ///< The service has left this machine after a failure.
    bool has_false_start = false;      ///< The service has failed soon after `running`.
    Instant remind_at{};
    Duration reminder_interval = reminder_min;
  };

  void on_change(Instant now, const StateFacts& facts, const StateChange& change);
  [[nodiscard]] bool is_worth_reporting(Instant now, const StateFacts& facts,
                                        const StateChange& change) const;
  [[nodiscard]] bool is_known(const StateChange& change) const;
  void report(const StateChange& change);

  Series series_;
  StateChange current_;                    ///< The latest change, whether or not it was reported.
  HookState reported_ = HookState::ready;  ///< The state in the latest call of the hook.
  std::optional<Instant> wake_at_;         ///< When `current_` settles. None: it has settled.
  std::vector<StateChange> calls_;         ///< The result of the step in progress.
};

}  // namespace duckduckgoose::runner
