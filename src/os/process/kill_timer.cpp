#include "os/process/kill_timer.hpp"

#include <csignal>
#include <utility>

#include "os/clock.hpp"

namespace duckduckgoose::os {

KillTimer::KillTimer() {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  timer_t made{};
  if (timer_create(CLOCK_BOOTTIME, &event, &made) == 0) timer_ = made;
}

KillTimer::~KillTimer() {
  if (timer_) timer_delete(*timer_);
}

void KillTimer::set(std::optional<Instant> at) {
  if (!timer_ || std::exchange(deadline_, at) == at) return;
  const itimerspec when = at ? to_itimerspec(*at) : itimerspec{};
  timer_settime(*timer_, TIMER_ABSTIME, &when, nullptr);
}

}  // namespace duckduckgoose::os
