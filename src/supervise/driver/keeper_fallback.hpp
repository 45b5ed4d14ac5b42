#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "os/process/watchdog_thread.hpp"
#include "os/vip/vip_release.hpp"
#include "supervise/supervisor/supervisor.hpp"

namespace duckduckgoose::supervise {

/// Stops this machine's work when the keeper is unresponsive, dead or late. It kills all processes,
/// blocks traffic to the virtual IPs, and runs the on-duck hook as a child of this process. None of
/// this blocks the event loop, so the lease continues to be renewed.
class KeeperFallback {
 public:
  /// `workload` must outlive this object. `on_event` receives the results as Supervisor events.
  KeeperFallback(net::Loop& loop, Log& log, const WorkloadSettings& workload, std::string owner,
                 std::function<void(const Supervisor::Event&)> on_event);

  /// Makes the watchdog thread kill all processes at `at`, even if the loop is blocked on the disk.
  void arm(Instant at) { watchdog_.arm(at); }
  /// Disarms the watchdog thread, and stops kill() from retrying.
  void disarm();
  /// True if the watchdog thread has fired since the last disarm().
  [[nodiscard]] bool has_killed() const { return watchdog_.has_killed(); }

  /// Kills all processes and blocks traffic to the virtual IPs, retrying until it succeeds, and
  /// then reports Supervisor::AllKilled. The lease is not released until then, so other machines
  /// have to wait.
  void kill();
  /// Runs the on-duck hook with these variables, and then reports Supervisor::HookExited.
  void run_hook(const std::vector<std::string>& variables);

  /// Immediately completes any pending removal of the virtual IPs. Call it before the keeper adds
  /// them again, or this process would remove them afterwards.
  void finish_vip_release() {
    if (vip_release_.is_in_progress()) static_cast<void>(vip_release_.finish());
  }

  /// True while connections to the virtual IPs have yet to be reset. This process must not exit
  /// during that time.
  [[nodiscard]] bool is_releasing_vips() const { return vip_release_.is_in_progress(); }

  /// The delay between SIGKILL and the first check for survivors. It is short because most
  /// processes die immediately.
  static constexpr Duration first_poll_delay = std::chrono::milliseconds{1};

 private:
  void close_addresses();
  void watch_hook(Instant limit);
  void clean_up_after_hook(std::optional<int> ended, Instant limit);
  void on_hook_exit(const HookFailure& failure, bool was_interrupted = false);

  net::Loop& loop_;
  Log& log_;
  const WorkloadSettings& workload_;
  std::string owner_phrase_;  ///< See LogVocabulary::owner.
  std::function<void(const Supervisor::Event&)> on_event_;
  os::WatchdogThread watchdog_;
  os::VipRelease vip_release_;
  std::optional<Instant> killing_since_;  ///< When kill() first found a surviving process.
  pid_t hook_pid_ = 0;        ///< The PID of the last hook. 0: this process is not running one.
  net::Timer timer_;          ///< Polls the killed processes, or the hook.
  net::Timer release_timer_;  ///< Drives `vip_release_`.
};

}  // namespace duckduckgoose::supervise
