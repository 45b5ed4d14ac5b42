#pragma once

#include <sys/timerfd.h>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Returns the time since boot, in microseconds, at the uncorrected speed of the hardware clock.
/// The time includes suspends of the machine. Linux' other clocks are not used, because time
/// daemons change their speed (chrony by up to 8 %). A lease is safe only if all clocks run within
/// 1 %.
///
/// Source: clock_gettime(2), CLOCK_MONOTONIC_RAW; chrony.conf(5), maxslewrate.
[[nodiscard]] Instant now();

/// Converts a time of now() into a value for timerfd_settime(2), with TFD_TIMER_ABSTIME on a
/// CLOCK_BOOTTIME timer. The conversion is needed because no kernel timer uses the clock of now().
/// The timer may expire before `at`, and never waits longer than a day. So the caller must check
/// now() when the timer expires. A time in the past makes the timer expire at once.
[[nodiscard]] itimerspec alarm_at(Instant at);

}  // namespace duckduckgoose::os
