#pragma once

#include <ctime>
#include <optional>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Makes the kernel kill this process at a given time, even if it is stopped then (SIGSTOP,
/// debuggers). Does not work for the first process of a PID namespace. Source: timer_create(2).
class KillTimer {
 public:
  KillTimer();
  ~KillTimer();
  KillTimer(const KillTimer&) = delete;
  KillTimer& operator=(const KillTimer&) = delete;

  /// Sets the time at which the kernel kills this process, in place of any earlier setting. None:
  /// the timer is off.
  void set(std::optional<Instant> at);

 private:
  std::optional<timer_t> timer_;  ///< The POSIX timer. None: timer_create(2) has failed.
  std::optional<Instant> at_;
};

}  // namespace duckduckgoose::os
