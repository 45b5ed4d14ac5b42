#pragma once

#include <sys/timerfd.h>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Returns the time since boot in microseconds, including time spent suspended, at the raw rate of
/// the hardware clock. Linux's other clocks are unsuitable because time daemons slew them (chrony
/// by up to 8%), and a lease is safe only if every clock's rate is accurate to 1%.
///
/// Source: clock_gettime(2), CLOCK_MONOTONIC_RAW; chrony.conf(5), maxslewrate.
[[nodiscard]] Instant now();

/// Converts a now() timestamp for timerfd_settime(2) with TFD_TIMER_ABSTIME on a CLOCK_BOOTTIME
/// timer, because no kernel timer uses the same clock as now(). The timer can fire before `at` and
/// never waits longer than a day, so the caller must recheck now() when it fires. A time in the
/// past fires immediately.
[[nodiscard]] itimerspec to_itimerspec(Instant at);

}  // namespace duckduckgoose::os
