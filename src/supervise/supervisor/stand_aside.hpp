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
  [[nodiscard]] std::string why() const;  ///< The cause in words: "its health check failed".
};

/// Remembers that the work failed on this machine, and tells the lease source how long to withhold
/// a new lease.
class StandAside {
 public:
  /// How long this machine refuses a new lease after another machine has taken over the work that
  /// failed here.
  static constexpr Duration aside_time = std::chrono::minutes{1};
  /// How long a failure is remembered if no other machine takes over. It can take this long for the
  /// work to fail here again.
  static constexpr Duration stayed_time = std::chrono::minutes{2};

  /// How long other machines are preferred after a failure has moved the work away from this one.
  static constexpr Duration distrust_time = std::chrono::minutes{10};

  void on_moved(Step& step, GiveUpCause cause);
  void on_stayed(Step& step, GiveUpCause cause);
  /// Forgets a remembered failure with this cause, because the cause has gone away.
  void forget(GiveUpCause cause);
  /// Call this when the work starts here again. Forgets a failure whose `aside_time` has elapsed.
  void on_work(Instant now) {
    if (moved(now) == nullptr) moved_ = {};
  }
  /// Tells the lease source when this machine will accept a lease again, if that time has changed.
  /// `is_blocked`: this machine currently cannot start the work.
  void update(Step& step, bool is_blocked);

  /// The recent failure that moved the work to another machine and makes this one refuse a lease.
  /// Null: there is none.
  [[nodiscard]] const RecentFailure* moved(Instant now) const {
    return now < moved_.until ? &moved_ : nullptr;
  }
  /// The recent failure after which the work stayed here because no other machine took it. Null:
  /// there is none.
  [[nodiscard]] const RecentFailure* stayed(Instant now) const {
    return now < stayed_.until ? &stayed_ : nullptr;
  }

  /// The last failure that moved the work away. Other machines are preferred until
  /// RecentFailure::until.
  [[nodiscard]] RecentFailure distrust() const {
    return {moved_.until == Instant{} ? Instant{} : moved_.until - aside_time + distrust_time,
            moved_.cause};
  }
  /// True if the lease source has been told that this machine currently refuses a lease.
  [[nodiscard]] bool refuses_lease(Instant now) const { return now < announced_; }

 private:
  RecentFailure moved_;
  RecentFailure stayed_;
  /// The last value of Effects::aside_until that was sent to the lease source.
  Instant announced_;
};

}  // namespace duckduckgoose::supervise
