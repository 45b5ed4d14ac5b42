#pragma once

#include <chrono>
#include <string>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// Converts the cause of giving up into the reason that the release of the lease carries.
[[nodiscard]] ReleaseReason release_reason_of(GiveUpCause cause);

/// A failure of the work on this machine, which is remembered until the time `until`.
struct RecentFailure {
  Instant until;
  GiveUpCause cause{};
  [[nodiscard]] std::string why() const;  ///< The cause in words: "its health check failed".
};

/// Remembers that this machine could not do the work, and tells the lease source until when this
/// machine wants no lease.
class StandAside {
 public:
  /// How long this machine refuses a new lease after another machine has taken over the work that
  /// failed here.
  static constexpr Duration aside_time = std::chrono::minutes{1};
  /// How long a failure is remembered if no other machine has taken the work. The work may need
  /// that much time to fail again on this machine.
  static constexpr Duration kept_time = std::chrono::minutes{2};

  /// How long other machines come first after the work has moved away from this one for a failure.
  static constexpr Duration distrust_time = std::chrono::minutes{10};

  void on_moved(Step& step, GiveUpCause cause);
  void on_kept(Step& step, GiveUpCause cause);
  /// Forgets a remembered failure with this cause, because the cause has gone away.
  void forget(GiveUpCause cause);
  /// To be called when the work begins here again. A failure whose minute is over counts no more.
  void on_work(Instant now) {
    if (moved(now) == nullptr) moved_ = {};
  }
  /// Tells the lease source until when this machine wants no lease, if that time has changed.
  /// `is_blocked`: this machine cannot begin to work now.
  void update(Step& step, bool is_blocked);

  /// The recent failure that moved the work to another machine, and for which this machine refuses
  /// a lease. Null: there is no such failure.
  [[nodiscard]] const RecentFailure* moved(Instant now) const {
    return now < moved_.until ? &moved_ : nullptr;
  }
  /// The recent failure after which the work stayed here, because no other machine took it. Null:
  /// there is no such failure.
  [[nodiscard]] const RecentFailure* kept(Instant now) const {
    return now < kept_.until ? &kept_ : nullptr;
  }

  /// The last failure that moved the work away, with the time until which other machines come
  /// first.
  [[nodiscard]] RecentFailure distrust() const {
    return {moved_.until == Instant{} ? Instant{} : moved_.until - aside_time + distrust_time,
            moved_.cause};
  }
  /// True if the lease source was told that this machine wants no lease now.
  [[nodiscard]] bool refuses_lease(Instant now) const { return now < announced_; }

 private:
  RecentFailure moved_;
  RecentFailure kept_;
  /// The time before which this machine wants no lease, as the lease source was last told it.
  Instant announced_;
};

}  // namespace duckduckgoose::supervise
