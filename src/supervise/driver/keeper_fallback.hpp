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

/// Ends the work of this machine in place of a keeper that does not answer, is dead, or comes late:
/// it kills all processes, closes the addresses, and runs the on-duck hook as a child of this
/// process. The loop waits for none of that, so the lease is renewed meanwhile.
class KeeperFallback {
 public:
  /// `job` outlives this object. `on_event` gets the results, as events for the Supervisor.
  KeeperFallback(net::Loop& loop, Log& log, const JobSettings& job, std::string owner,
                 std::function<void(const Supervisor::Event&)> on_event);

  /// The watchdog thread kills all processes at `at`, also while this process waits for its disk.
  void arm(Instant at) { watchdog_.arm(at); }
  /// Disarms the watchdog thread, and ends the tries of kill().
  void disarm();
  /// The watchdog thread has begun to kill since disarm() was last called.
  [[nodiscard]] bool has_killed() const { return watchdog_.has_killed(); }

  /// Kills all processes and closes the addresses, and tries again until that is done. Then
  /// Supervisor::AllKilled follows. The lease is not given back before that, so all other machines
  /// wait.
  void kill();
  /// Runs the on-duck hook with these variables. Supervisor::HookExited follows.
  void run_hook(const std::vector<std::string>& variables);

  /// Completes a pending removal of the addresses of --vip at once. To be called before the keeper
  /// adds the addresses again, because this process would otherwise remove them afterwards.
  void leave_addresses() {
    if (vip_release_.is_going_on()) static_cast<void>(vip_release_.finish());
  }

  /// True while connections to the addresses of --vip still have to be reset. This process must not
  /// exit meanwhile.
  [[nodiscard]] bool releases_addresses() const { return vip_release_.is_going_on(); }

  /// The delay between SIGKILL and the first check whether the processes are dead. The delay is
  /// short, because most processes die at once.
  static constexpr Duration first_poll_delay = std::chrono::milliseconds{1};

 private:
  void close_addresses();
  void watch_hook(Instant limit);
  void hook_ended(const HookFailure& failure, bool was_interrupted = false);

  net::Loop& loop_;
  Log& log_;
  const JobSettings& job_;
  std::string owner_;  ///< The owner of the programs in the log: LogVocabulary::owner.
  std::function<void(const Supervisor::Event&)> on_event_;
  os::WatchdogThread watchdog_;
  os::VipRelease vip_release_;
  std::optional<Instant> kills_since_;  ///< When kill() first found a living process.
  pid_t hook_ = 0;            ///< The process of the last hook. 0: this process runs none.
  net::Timer timer_;          ///< Polls the killed processes, or the hook.
  net::Timer leaving_timer_;  ///< Drives `vip_release_`.
};

}  // namespace duckduckgoose::supervise
