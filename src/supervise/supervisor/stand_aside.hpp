#pragma once

#include <chrono>
#include <string>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// The reason with which the lease is given back for this cause.
[[nodiscard]] ReleaseReason release_reason_of(GiveUpCause cause);

/// A failure of the work on this machine, which counts for a while.
struct RecentFailure {
  Instant until;
  GiveUpCause cause{};
  [[nodiscard]] std::string why() const;  ///< The cause in words: "its health command fails".
};

/// Remembers that this machine could not do the work, and tells the lease source until when this
/// machine wants no lease.
class StandAside {
 public:
  /// How long a machine stands aside when another one has taken the work that failed here.
  static constexpr Duration aside_time = std::chrono::minutes{1};
  /// How long a failure counts if no other machine has taken the work. This machine may need that
  /// much time to fail again.
  static constexpr Duration kept_time = std::chrono::minutes{2};

  void on_moved(Step& step, GiveUpCause cause);
  void on_kept(Step& step, GiveUpCause cause);
  /// This cause has gone away.
  void forget(GiveUpCause cause);
  /// Tells the lease source of a change. `is_blocked`: this machine cannot begin to work now.
  void update(Step& step, bool is_blocked);

  /// The failure because of which this machine stands aside. Null: it does not.
  [[nodiscard]] const RecentFailure* moved(Instant now) const {
    return now < moved_.until ? &moved_ : nullptr;
  }
  /// The failure in spite of which this machine has kept the work. Null: there was none lately.
  [[nodiscard]] const RecentFailure* kept(Instant now) const {
    return now < kept_.until ? &kept_ : nullptr;
  }

 private:
  RecentFailure moved_;
  RecentFailure kept_;
  Instant announced_;  ///< The last Effects::aside_until.
};

}  // namespace duckduckgoose::supervise
