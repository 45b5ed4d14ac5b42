#include "os/process/watchdog_process.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>

#include "os/clock.hpp"
#include "os/memory.hpp"
#include "os/process/command_line.hpp"
#include "os/process/processes.hpp"
#include "os/shared_memory.hpp"

namespace duckduckgoose::os {
namespace {

using std::chrono::milliseconds;

static_assert(std::atomic<Instant>::is_always_lock_free);

/// The timeout for each attempt to kill everything.
constexpr Duration sweep_timeout = std::chrono::seconds{1};
/// How often the watchdog looks for new processes.
constexpr Duration track_interval = milliseconds{100};
/// Only one in this many scans also searches the threads other than the main one. With hundreds of
/// threads, doing so every time would use 3% of a core.
constexpr int scans_per_thread_search = 10;

/// Closes the inherited descriptors. Otherwise a reader of the parent's output would not see EOF
/// until this process exits too.
void close_all() {
  closefrom(0);
  for (int number = 0; number <= STDERR_FILENO; ++number) open("/dev/null", O_RDWR);
}

/// Rereads the deadline on every wake-up, because the parent might have extended it. This keeps a
/// watchdog that was itself delayed from killing too early.
[[noreturn]] void run_watchdog(const Containment& containment,
                               const std::atomic<Instant>& deadline) {
  const Descriptor parent = open_process(containment.living_chooser());
  int scan = 0;
  while (containment.living_chooser() != 0 && now() < deadline.load()) {
    containment.track_processes(scan == 0);
    scan = (scan + 1) % scans_per_thread_search;
    const Duration left =
        std::clamp<Duration>(deadline.load() - now(), Duration{0}, track_interval);
    // poll(2)'s clock can run up to 8% slow (docs/internals/decisions.md, "One clock").
    await_exit(parent, static_cast<int>(std::chrono::ceil<milliseconds>(left * 9 / 10).count()));
  }
  while (!containment.kill_all_as_child(sweep_timeout)) {
  }
  if (containment.living_chooser() == 0) containment.remove();
  _exit(0);
}

}  // namespace

WatchdogProcess::WatchdogProcess(const Containment& containment, Instant deadline,
                                 std::span<char* const> main_args)
    : deadline_{make_shared_memory<std::atomic<Instant>>()} {
  if (!deadline_) return;
  postpone(deadline);
  id_ = fork();
  if (id_ > 0) process_ = open_process(id_);
  if (id_ != 0) return;
  // Signals that are meant for the parent must not reach this process, however they are aimed.
  setsid();
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  set_bare_title("ddg-standby", main_args);
  close_all();
  lock_used_memory();
  run_watchdog(containment, *deadline_);
}

WatchdogProcess::~WatchdogProcess() {
  if (process_.is_open()) kill_process(process_);
}

void WatchdogProcess::postpone(Instant deadline) const {
  if (deadline_) deadline_->store(deadline);
}

}  // namespace duckduckgoose::os
