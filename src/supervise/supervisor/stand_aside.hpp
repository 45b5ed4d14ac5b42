#pragma once

#include <chrono>
#include <string>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// Maps the cause of giving up to the reason that is sent when the lease is released.
[[nodiscard]] ReleaseReason release_reason_of(GiveUpCause cause);

/// A failure of the work on this machine, remembered until `until`.
struct RecentFailure {
  Instant until;
  GiveUpCause cause{};
  std::string last_crash{};  ///< Service::last_crash_text(), for late and warm crashes.
  [[nodiscard]] std::string why() const;  ///< The cause in words: "its health check failed".
};

/// Remembers that the work failed on this machine, and tells the lease source how long to withhold
/// a new lease.
class StandAside {
 public:
  /// How long this machine refuses a new lease after another machine has taken over the work that
  /// failed here.
  static constexpr Duration stand_aside_time = std::chrono::minutes{1};
  /// How long a failure is remembered if no other machine takes over. It can take this long for the
  /// work to fail here again.
  static constexpr Duration failure_memory_time = std::chrono::minutes{2};

  /// How long other machines are preferred after a failure has moved the work away from this one.
  static constexpr Duration demotion_time = std::chrono::minutes{10};

  /// `last_crash`: see RecentFailure::last_crash.
  void on_moved(Step& step, GiveUpCause cause, std::string last_crash);
  /// An active warm command has crashed. The machine stays a spare, but others are preferred.
  void on_warm_crash(const Step& step, std::string last_crash);
  /// `is_restarting`: the command keeps exiting and being restarted, whatever the cause.
  void on_stayed(Step& step, GiveUpCause cause, bool is_restarting);
  /// Forgets a remembered failure with this cause, because the cause has gone away.
  void forget(GiveUpCause cause);
  /// Call this when the work starts here again. Forgets a failure whose `stand_aside_time` has
  /// elapsed.
  void on_work_start(Instant now) {
    if (recent_failover(now) == nullptr) last_failover_ = {};
  }
  /// Tells the lease source when this machine will accept a lease again, if that time has changed.
  /// `is_blocked`: this machine currently cannot start the work.
  void update(Step& step, bool is_blocked);

  /// The recent failure that moved the work to another machine and makes this one refuse a lease.
  /// Null: there is none.
  [[nodiscard]] const RecentFailure* recent_failover(Instant now) const {
    return now < last_failover_.until ? &last_failover_ : nullptr;
  }
  /// The recent failure after which the work stayed here because no other machine took it. Null:
  /// there is none.
  [[nodiscard]] const RecentFailure* recent_retry(Instant now) const {
    return now < last_retry_.until ? &last_retry_ : nullptr;
  }

  /// The last failure that moved the work away. Other machines are preferred until
  /// RecentFailure::until.
  [[nodiscard]] RecentFailure demotion() const;
  /// True if the lease source has been told that this machine currently refuses a lease.
  [[nodiscard]] bool refuses_lease(Instant now) const { return now < announced_until_; }

 private:
  RecentFailure last_failover_;
  RecentFailure last_retry_;
  /// The last value of Effects::aside_until that was sent to the lease source.
  Instant announced_until_;
};

}  // namespace duckduckgoose::supervise
