#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/types.hpp"
#include "supervise/keeper_core/vip_timing.hpp"

namespace duckduckgoose::keeper {

/// Decides when to renew the virtual IPs: at regular intervals while enough of the lease is left,
/// and once more just before too little is left.
class RenewalSchedule {
 public:
  /// `are_guarded`: nftables rules block the addresses in time (see vip_timing.hpp).
  explicit RenewalSchedule(bool are_guarded) : are_guarded_{are_guarded} {}

  struct Renewal {
    bool is_last = false;  ///< No other renewal follows, unless the lease is extended.
    /// The previous renewal was skipped, so the addresses might have been closed.
    bool was_overdue = false;
  };
  /// Returns the renewal to make now, and schedules the next. `left` is what remains of the lease.
  /// `is_first`: the addresses have yet to be added. None: no renewal is due, or too little of the
  /// lease is left.
  [[nodiscard]] std::optional<Renewal> take_due(Instant now, Duration left, Duration promise,
                                                bool is_first) {
    const Duration until_last = left - lease_at_last_renewal(promise, are_guarded_);
    const bool is_last = now >= last_at_ && until_last <= Duration{0};
    last_at_ = until_last > Duration{0} ? now + until_last : Instant::max();
    const bool is_due = is_first || now >= regular_at_ || is_last || is_overdue_;
    if (!is_due) return std::nullopt;
    regular_at_ = now + address_open_interval(promise);
    const bool was_overdue =
        std::exchange(is_overdue_, left < lease_needed_to_renew(promise, are_guarded_));
    if (is_overdue_) return std::nullopt;
    return Renewal{.is_last = is_last, .was_overdue = was_overdue};
  }

  /// Makes the next regular renewal due immediately.
  void make_due() { regular_at_ = {}; }

  /// When to wake up for a renewal, given that the next lifetime needs one at `lifetime_due_at`.
  [[nodiscard]] Instant next_at(Instant lifetime_due_at) const {
    return std::min(std::max(lifetime_due_at, regular_at_), last_at_);
  }

 private:
  bool are_guarded_;
  Instant regular_at_;  ///< No regular renewal happens before this time.
  /// When to make the final renewal before the lease expires, unless the lease is extended.
  /// Instant::max(): none is scheduled.
  Instant last_at_ = Instant::max();
  bool is_overdue_ = false;  ///< A renewal was skipped because too little of the lease was left.
};

}  // namespace duckduckgoose::keeper
