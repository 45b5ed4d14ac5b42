#pragma once

#include <chrono>

#include "base/types.hpp"
#include "os/run_result.hpp"
#include "supervise/supervisor/restart_policy.hpp"

namespace duckduckgoose::supervise {

/// Counts the late crashes in one turn, and decides when they are reported and when the work is
/// offered to another machine. A late crash is a failure after a run that RestartPolicy considers
/// stable, but that was shorter than `long_run`.
///
/// The program works between such crashes, and their cause is often shared by all machines. They
/// therefore change neither the service's state nor its backoff, and move the work only rarely.
class LateCrashes {
 public:
  /// A run of this length shows that the program works.
  static constexpr Duration long_run = std::chrono::minutes{2};
  static constexpr int count_to_report = 2;
  /// With a store, a refused offer delays the restart by 5 s, so not every crash repeats it.
  static constexpr int count_per_offer = 3;
  /// For this long after a move away from this machine, the work goes only to a machine on which it
  /// has not failed, so that a shared outage settles.
  static constexpr Duration move_interval = std::chrono::minutes{10};

  void reset() { count_ = count_at_offer_ = 0; }

  /// Records an exit of the command after `uptime`. Returns true if the work should be offered to
  /// another machine. A failed start, an early crash and a restart do not affect the count.
  [[nodiscard]] bool on_exit(Duration uptime, os::RunResult result) {
    using enum os::RunResult::Kind;
    if (result.is(failed_start)) return false;
    if (result.is(success) || uptime >= long_run) {
      reset();
      return false;
    }
    if (uptime < RestartPolicy::stable_uptime || result.is(terminated)) return false;
    ++count_;
    if (count_ < count_at_offer_ + count_per_offer) return false;
    count_at_offer_ = count_;
    return true;
  }
  /// Call this when another machine has accepted the offer.
  void on_moved(Instant now) { next_move_at_ = now + move_interval; }

  /// True if a recent move limits the offers to machines on which the work has not failed.
  [[nodiscard]] bool has_moved_recently(Instant now) const { return now < next_move_at_; }

  /// True if the crashes should be reported. `uptime` is that of the current run, or 0 if the
  /// command is not running.
  [[nodiscard]] bool are_repeated(Duration uptime) const {
    return count_ >= count_to_report && uptime < long_run;
  }

 private:
  int count_ = 0;
  int count_at_offer_ = 0;  ///< The value of `count_` at the last offer.
  Instant next_move_at_;    ///< The end of `move_interval`, which outlasts the turn.
};

}  // namespace duckduckgoose::supervise
