#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/types.hpp"
#include "supervise/supervisor/workload_settings.hpp"

namespace duckduckgoose::supervise {

/// Counts failures of the work on this machine and decides when to fail over. Failed health checks
/// are tolerated for a while after a start, because a program needs time to become ready. Otherwise
/// a slow program would be killed on each machine in turn and never run anywhere.
///
/// The first start is limited by --start-timeout. If that start fails and the work returns to this
/// machine, the next start gets twice as long. This way a broken machine wastes little time, and a
/// slow program still starts eventually.
///
/// A command that exits on its own is restarted after 1 s. The delay doubles with each further
/// early failure, up to 30 s.
class RestartPolicy {
 public:
  /// This many consecutive failures, each within `stable_uptime` of the start, trigger a failover.
  static constexpr int failures_max = 3;
  /// The shortest run that counts as stable. A failure before then counts towards a crash loop.
  static constexpr Duration stable_uptime = std::chrono::seconds{10};
  static constexpr Duration backoff_min = std::chrono::seconds{1};
  static constexpr Duration backoff_max = std::chrono::seconds{30};
  /// The cap on start_time(), unless --start-timeout is longer.
  static constexpr Duration start_time_max = std::chrono::seconds{90};

  /// `has_checks`: the workload has a health command. `start_timeout` is --start-timeout, or 0 if
  /// the workload starts no program that a check has to wait for. `checks_max` is --health-retries.
  RestartPolicy(bool has_checks, Duration start_timeout,
                int checks_max = WorkloadSettings::health_retries_default)
      : has_checks_{has_checks},
        checks_max_{checks_max},
        timeout_min_{start_timeout},
        timeout_max_{timeout_min_ == Duration{0} ? timeout_min_
                                                 : std::max(timeout_min_, start_time_max)},
        start_time_{timeout_min_} {}

  /// Call this when this machine gets the work. Doubles start_time() if the previous start on this
  /// machine did not succeed.
  void turn_begins() {
    begin_retry();
    starting_since_.reset();
  }

  void hook_starts(Instant now) {
    starting_since_ = now;
    is_hook_pending_ = true;
  }
  void hook_succeeded(Instant now) {
    is_hook_pending_ = false;
    if (!has_checks_) succeeded(now);
  }
  void hook_failed(Instant now) {
    hook_gets_more_time_ = !is_starting(now) && start_time_ < timeout_max_;
  }
  /// True if the on-goose hook's last failure was a timeout, and its next run gets more time.
  [[nodiscard]] bool hook_gets_more_time() const { return hook_gets_more_time_; }

  /// Call this each time the command starts. A restart before the first successful check does not
  /// reset the start timeout, because a command that keeps exiting would then never move to another
  /// machine.
  void command_starts(Instant now) {
    command_since_ = now;
    if (has_checks_ && !starting_since_) starting_since_ = now;
  }
  /// Records an exit of the command, and updates the backoff. Returns true if the command is in a
  /// crash loop, in which case another machine should take over.
  [[nodiscard]] bool command_ended(Instant now, int exit_code) {
    const bool is_failure = exit_code != 0 && now - command_since_ < stable_uptime;
    backoff_ = is_failure && has_failed_ ? std::min(2 * backoff_, backoff_max) : backoff_min;
    has_failed_ = is_failure;
    failures_ = is_failure ? failures_ + 1 : 0;
    return failures_ >= failures_max;
  }
  /// The delay before the next start.
  [[nodiscard]] Duration backoff() const { return backoff_; }

  /// Records the result of a health check. Returns true on reaching `checks_max_` consecutive
  /// failures, at which point another machine should take over.
  [[nodiscard]] bool check_ended(Instant now, bool ok) {
    if (ok) {
      failed_checks_ = 0;
      succeeded(now);
      return false;
    }
    const int most = is_starting(now) ? checks_max_ - 1 : checks_max_ + 1;
    failed_checks_ = std::min(failed_checks_ + 1, most);
    return failed_checks_ == checks_max_;
  }
  /// Describes the failure count, such as "failure 1 of 3 before failover".
  [[nodiscard]] std::string failed_checks_text() const {
    if (failed_checks_ > checks_max_) return "it keeps failing";
    return "failure " + std::to_string(failed_checks_) + " of " + std::to_string(checks_max_) +
           " before failover";
  }

  /// The current start timeout. It limits both the on-goose hook and the time until the first
  /// successful health check.
  [[nodiscard]] Duration start_time() const { return start_time_; }

  /// Resets the backoff and the failure count after another machine has taken over the work.
  void moved() {
    backoff_ = backoff_min;
    has_failed_ = false;
    failures_ = 0;
  }
  /// Resets the failure counts but keeps the backoff. Call it when failing work stays here because
  /// no other machine can take it. A running command does not get a new start timeout, because that
  /// would delay the next offer to other machines. An on-goose hook that has not succeeded gets
  /// twice as long for its next run.
  void on_stayed() {
    failures_ = 0;
    failed_checks_ = 0;
    if (is_hook_pending_) begin_retry();
  }

  /// True while failed checks are tolerated: none has passed yet, and start_time() has not elapsed.
  [[nodiscard]] bool is_starting(Instant now) const {
    return starting_since_ && now - *starting_since_ < start_time_;
  }
  /// True if no check has succeeded since the start, and the work has not had the longest start
  /// timeout yet. If the work `is_here`, the current attempt continues past start_time(), because
  /// failed checks stop a command only when another machine takes over.
  [[nodiscard]] bool check_gets_more_time(Instant now, bool is_here) const {
    return starting_since_ && (is_here ? now - *starting_since_ : start_time_) < timeout_max_;
  }
  /// The time since the command last started.
  [[nodiscard]] Duration uptime(Instant now) const { return now - command_since_; }

 private:
  void begin_retry() {
    failed_checks_ = 0;
    if (starting_since_) start_time_ = std::min(2 * start_time_, timeout_max_);
  }
  /// Records a successful start. The next start gets twice as long as this one took, clamped
  /// between `timeout_min_` and `timeout_max_`.
  void succeeded(Instant now) {
    if (!starting_since_) return;
    const Duration took = now - *std::exchange(starting_since_, std::nullopt);
    start_time_ = std::clamp(2 * took, timeout_min_, timeout_max_);
  }

  bool has_checks_;       ///< The workload has a health command.
  int checks_max_;        ///< This many consecutive failed checks trigger a failover.
  Duration timeout_min_;  ///< The lower limit of `start_time_`: --start-timeout.
  Duration timeout_max_;  ///< The upper limit of `start_time_`.
  Duration start_time_;
  /// When the current start began. None: it has succeeded, or the work has not begun.
  std::optional<Instant> starting_since_;
  bool is_hook_pending_ = false;  ///< The on-goose hook has not succeeded yet.
  bool hook_gets_more_time_ = false;
  Instant command_since_;  ///< When the command last started.
  /// Consecutive failed checks since the work came to this machine, or since on_stayed().
  int failed_checks_ = 0;
  Duration backoff_ = backoff_min;
  /// The command's last run failed within `stable_uptime` of starting.
  bool has_failed_ = false;
  /// Consecutive runs that failed within `stable_uptime`, since moved() or on_stayed().
  int failures_ = 0;
};

}  // namespace duckduckgoose::supervise
