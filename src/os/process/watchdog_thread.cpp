#include "os/process/watchdog_thread.hpp"

#include <poll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "os/clock.hpp"
#include "os/thread.hpp"

namespace duckduckgoose::os {
namespace {

/// How long to spend killing processes before checking whether that is still necessary. Each
/// attempt makes at least one full sweep.
constexpr Duration attempt = std::chrono::milliseconds{5};
constexpr unsigned backoff_factor_max = 10;

}  // namespace

WatchdogThread::WatchdogThread(const Containment& containment)
    : containment_{containment},
      alarm_{timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC)},
      chooser_{open_process(containment.living_chooser())} {
  if (!alarm_.is_open()) return;
  if (auto thread = make_thread([this](const std::stop_token& stop) { watch(stop); })) {
    thread_ = *std::move(thread);
  } else {
    alarm_.close();
  }
}

WatchdogThread::~WatchdogThread() {
  thread_.request_stop();
  const std::scoped_lock lock{mutex_};
  set_alarm(Instant{});
}

void WatchdogThread::arm(Instant deadline) {
  const std::scoped_lock lock{mutex_};
  if (!has_killed_) set_deadline(std::min(deadline, deadline_max_));
}

bool WatchdogThread::kill() {
  std::unique_lock lock{mutex_};
  if (!has_killed_) set_deadline(now());
  has_killed_ = true;
  if (!thread_.joinable()) kill_while_unlocked(lock);
  return are_all_dead_;
}

void WatchdogThread::disarm() {
  std::unique_lock lock{mutex_};
  deadline_.reset();
  has_killed_ = false;
  idle_condition_.wait(lock, [this] { return !is_killing_; });
  are_all_dead_ = false;
  failed_attempts_ = 0;
}

bool WatchdogThread::has_killed() const {
  const std::scoped_lock lock{mutex_};
  return has_killed_;
}

void WatchdogThread::watch(const std::stop_token& stop) {
  pollfd alarm{.fd = alarm_.get(), .events = POLLIN, .revents = 0};
  while (!stop.stop_requested()) {
    if (await_exit(chooser_, -1, {&alarm, 1})) {
      chooser_.close();  // do not report it again
      on_chooser_death();
    }
    std::uint64_t rings = 0;
    if (read(alarm_.get(), &rings, sizeof rings) > 0) kill_if_due();
  }
}

void WatchdogThread::on_chooser_death() {
  const std::scoped_lock lock{mutex_};
  deadline_max_ = now() + timeout;
  if (deadline_) set_deadline(std::min(*deadline_, deadline_max_));
}

void WatchdogThread::kill_if_due() {
  std::unique_lock lock{mutex_};
  if (!deadline_) return;
  if (now() < *deadline_) return set_alarm(*deadline_);  // the timer can fire slightly early
  has_killed_ = true;
  kill_while_unlocked(lock);
}

void WatchdogThread::kill_while_unlocked(std::unique_lock<std::mutex>& lock) {
  deadline_.reset();
  is_killing_ = true;
  lock.unlock();
  const bool are_dead = containment_.kill_all_as_child(attempt);
  lock.lock();
  is_killing_ = false;
  failed_attempts_ = are_dead ? 0 : failed_attempts_ + 1;
  are_all_dead_ = are_dead && has_killed_;
  // This thread has priority over the processes, which need the CPU in order to exit.
  if (!are_dead && has_killed_)
    set_deadline(now() + std::min<unsigned>(failed_attempts_, backoff_factor_max) * attempt);
  idle_condition_.notify_all();
}

void WatchdogThread::set_deadline(Instant at) {
  deadline_ = at;
  set_alarm(at);
}

void WatchdogThread::set_alarm(Instant at) const {
  const itimerspec when = to_itimerspec(at);
  timerfd_settime(alarm_.get(), TFD_TIMER_ABSTIME, &when, nullptr);
}

}  // namespace duckduckgoose::os
