#pragma once

#include <ctime>
#include <optional>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Has the kernel kill this process at a given time, even if it is stopped (by SIGSTOP or a
/// debugger). Does not work for PID 1 of a namespace. Source: timer_create(2).
class KillTimer {
 public:
  KillTimer();
  ~KillTimer();
  KillTimer(const KillTimer&) = delete;
  KillTimer& operator=(const KillTimer&) = delete;

  /// Sets the deadline, replacing any previous one. None: disarms the timer.
  void set(std::optional<Instant> at);

 private:
  std::optional<timer_t> timer_;  ///< None: timer_create(2) failed.
  std::optional<Instant> deadline_;
};

}  // namespace duckduckgoose::os
