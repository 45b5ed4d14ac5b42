#pragma once

#include <sys/types.h>

#include <csignal>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "systemd/unit.hpp"
#include "systemd/unit_driver.hpp"

namespace duckduckgoose::systemd {

/// Sends the units their KillSignal= in systemd's place, after the keeper's kill notice
/// (os/process/kill_notice.hpp). In a partition, all services on a machine stop at once, and
/// systemd would not get to them in time.
///
/// A unit that needs nothing from systemd but the signal gets it when its turn comes. Every other
/// unit gets it after half of the time, unless systemd has sent it by then. A thread does this,
/// because the caller might be waiting for systemd.
class StopSignals {
 public:
  /// Call this at most once in a process.
  [[nodiscard]] static std::shared_ptr<StopSignals> start(std::span<const Unit> units);
  /// Call this from the handler for SIGTERM.
  static void on_sigterm(const siginfo_t& signal);

  explicit StopSignals(std::span<const Unit> units);

  void on_poll(std::span<const PolledUnit> polled);
  /// Call this when it is the unit's turn to stop. Returns true if it has had its signal from us.
  /// systemd must then not be asked, because many programs take a second signal for "quit now".
  [[nodiscard]] bool replaces_stop_job(std::size_t unit);

 private:
  struct Target {
    Unit unit;
    PolledUnit polled{};
    /// The unit's processes when the notice arrived, which excludes any later ExecStop=.
    std::vector<pid_t> processes{};
    bool was_signalled = false;
  };

  void run();
  void read_notice();
  static void send(Target& target);

  std::mutex mutex_;  ///< Guards the members below.
  std::vector<Target> targets_;
  std::optional<Instant> halfway_at_;  ///< None: there has been no notice.
};

}  // namespace duckduckgoose::systemd
