#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/types.hpp"
#include "os/run_result.hpp"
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
  /// The cap on start_timeout(), unless --start-timeout is longer.
  static constexpr Duration start_timeout_max = std::chrono::seconds{90};

  /// `has_checks`: the workload has a health command. `start_timeout` is --start-timeout, or 0 if
  /// the workload starts no program that a check has to wait for. `checks_max` is --health-retries.
  RestartPolicy(bool has_checks, Duration start_timeout,
                int checks_max = WorkloadSettings::health_retries_default)
      : has_checks_{has_checks},
        failed_checks_max_{checks_max},
        timeout_min_{start_timeout},
        timeout_max_{timeout_min_ == Duration{0} ? timeout_min_
                                                 : std::max(timeout_min_, start_timeout_max)},
        start_timeout_{timeout_min_} {}

  /// Call this when this machine gets the work. Doubles start_timeout() if the previous start on
  /// this machine did not succeed.
  void on_turn_start() {
    begin_retry();
    starting_since_.reset();
  }

  void on_hook_start(Instant now) {
    starting_since_ = now;
    is_hook_pending_ = true;
  }
  void on_hook_success(Instant now) {
    is_hook_pending_ = false;
    if (!has_checks_) record_success(now);
  }
  void on_hook_failure(Instant now) {
    hook_gets_more_time_ = !is_starting(now) && start_timeout_ < timeout_max_;
  }
  /// True if the on-goose hook's last failure was a timeout, and its next run gets more time.
  [[nodiscard]] bool hook_gets_more_time() const { return hook_gets_more_time_; }

  /// Call this each time the command starts. A restart before the first successful check does not
  /// reset the start timeout, because a command that keeps exiting would then never move to another
  /// machine.
  void on_command_start(Instant now) {
    command_started_at_ = now;
    if (has_checks_ && !starting_since_) starting_since_ = now;
  }
  /// The command has only been waiting until `until`, so its uptime and its start timeout count
  /// from then.
  void on_command_wait(Instant until) {
    if (until <= command_started_at_) return;
    if (starting_since_) *starting_since_ += until - command_started_at_;
    command_started_at_ = until;
  }
  /// Records an exit of the command, and updates the backoff. Returns true if the command is in a
  /// crash loop, in which case another machine should take over.
  [[nodiscard]] bool on_command_exit(Instant now, os::RunResult result) {
    using enum os::RunResult::Kind;
    const bool is_failure =
        result.is(failed_start) || (!result.is(success) && uptime(now) < stable_uptime);
    backoff_ = is_failure && has_failed_ ? std::min(2 * backoff_, backoff_max) : backoff_min;
    has_failed_ = is_failure;
    failed_runs_ = is_failure ? failed_runs_ + 1 : 0;
    return failed_runs_ >= failures_max;
  }
  /// The delay before the next start.
  [[nodiscard]] Duration backoff() const { return backoff_; }

  /// Records the result of a health check. Returns true on reaching `failed_checks_max_`
  /// consecutive failures, at which point another machine should take over.
  [[nodiscard]] bool on_check_result(Instant now, bool ok) {
    if (ok) {
      checks_towards_failover_ = 0;
      record_success(now);
      return false;
    }
    const int most = is_starting(now) ? failed_checks_max_ - 1 : failed_checks_max_ + 1;
    checks_towards_failover_ = std::min(checks_towards_failover_ + 1, most);
    return checks_towards_failover_ == failed_checks_max_;
  }
  /// Describes the failure count, such as "failure 1 of 3 before failover".
  [[nodiscard]] std::string failed_checks_text() const {
    if (checks_towards_failover_ > failed_checks_max_) return "it keeps failing";
    return "failure " + std::to_string(checks_towards_failover_) + " of " +
           std::to_string(failed_checks_max_) + " before failover";
  }

  /// The current start timeout. It limits both the on-goose hook and the time until the first
  /// successful health check.
  [[nodiscard]] Duration start_timeout() const { return start_timeout_; }

  /// Resets the backoff and the failure count after another machine has taken over the work.
  void on_moved() {
    backoff_ = backoff_min;
    has_failed_ = false;
    failed_runs_ = 0;
  }
  /// Resets the failure counts but keeps the backoff. Call it when failing work stays here because
  /// no other machine can take it. A running command does not get a new start timeout, because that
  /// would delay the next offer to other machines. An on-goose hook that has not succeeded gets
  /// twice as long for its next run.
  void on_stayed() {
    failed_runs_ = 0;
    checks_towards_failover_ = 0;
    if (is_hook_pending_) begin_retry();
  }

  /// True while failed checks are tolerated: none has passed yet, and start_timeout() has not
  /// elapsed.
  [[nodiscard]] bool is_starting(Instant now) const {
    return starting_since_ && now - *starting_since_ < start_timeout_;
  }
  /// True if no check has succeeded since the start, and the work has not had the longest start
  /// timeout yet. If the work `is_here`, the current attempt continues past start_timeout(),
  /// because failed checks stop a command only when another machine takes over.
  [[nodiscard]] bool check_gets_more_time(Instant now, bool is_here) const {
    return starting_since_ && (is_here ? now - *starting_since_ : start_timeout_) < timeout_max_;
  }
  /// The time since the command last started.
  [[nodiscard]] Duration uptime(Instant now) const { return now - command_started_at_; }

 private:
  void begin_retry() {
    checks_towards_failover_ = 0;
    if (starting_since_) start_timeout_ = std::min(2 * start_timeout_, timeout_max_);
  }
  /// Records a successful start. The next start gets twice as long as this one took, clamped
  /// between `timeout_min_` and `timeout_max_`.
  void record_success(Instant now) {
    if (!starting_since_) return;
    const Duration took = now - *std::exchange(starting_since_, std::nullopt);
    start_timeout_ = std::clamp(2 * took, timeout_min_, timeout_max_);
  }

  bool has_checks_;        ///< The workload has a health command.
  int failed_checks_max_;  ///< This many consecutive failed checks trigger a failover.
  Duration timeout_min_;   ///< The lower limit of `start_timeout_`: --start-timeout.
  Duration timeout_max_;   ///< The upper limit of `start_timeout_`.
  Duration start_timeout_;
  /// When the current start began. None: it has succeeded, or the work has not begun.
  std::optional<Instant> starting_since_;
  bool is_hook_pending_ = false;  ///< The on-goose hook has not succeeded yet.
  bool hook_gets_more_time_ = false;
  Instant command_started_at_;  ///< When the command last started.
  /// Consecutive failed checks since the work came to this machine, or since on_stayed(). While
  /// the work is starting, this count stops just short of a failover.
  int checks_towards_failover_ = 0;
  Duration backoff_ = backoff_min;
  /// The command's last run failed within `stable_uptime` of starting.
  bool has_failed_ = false;
  /// Consecutive runs that failed within `stable_uptime`, since on_moved() or on_stayed().
  int failed_runs_ = 0;
};

}  // namespace duckduckgoose::supervise
