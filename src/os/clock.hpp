#pragma once

#include <sys/timerfd.h>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// The time since the machine has booted, in microseconds, by the hardware alone. It goes on while
/// the machine is suspended. Programs that correct the wall clock change the speed of Linux' other
/// clocks: chrony by up to 8 %, and a lease is safe only if all clocks run within 1 %.
///
/// Source: clock_gettime(2), CLOCK_MONOTONIC_RAW; chrony.conf(5), maxslewrate.
[[nodiscard]] Instant now();

/// Converts a time of now() for timerfd_settime(2) with TFD_TIMER_ABSTIME on a CLOCK_BOOTTIME
/// timer, because no timer uses the clock of now(). The timer may expire early, after a day at the
/// latest, so the caller checks now() then. A time in the past makes the timer expire at once.
[[nodiscard]] itimerspec alarm_at(Instant at);

}  // namespace duckduckgoose::os
