#pragma once

#include <string>

#include "base/types.hpp"
#include "cli/systemd/systemd.hpp"
#include "cli/systemd/unit.hpp"

namespace duckduckgoose::cli {

/// The job that stops a oneshot unit. systemd refuses it during a start. An ordinary stop would
/// kill that start and skip ExecStop=, so the work that the start had begun would keep running.
inline constexpr const char* oneshot_stop_job = "stop --job-mode=fail";

/// Stops the oneshot units of a service (see Unit::is_oneshot), and decides whether their work has
/// really stopped. systemd also reports such a unit as inactive if:
///
/// - ExecStop= has returned, but has left processes in the control group, as init scripts do;
/// - ExecStop= ran while ExecStart= was still creating work, which Type=simple allows;
/// - the unit was masked or its file removed, so that it no longer has an ExecStop=;
/// - somebody stopped the unit during a start or a reload, which skips ExecStop=.
class OneshotStop {
 public:
  /// Saves the runner's times for the commands that stop the units of `name`. The command line
  /// cannot carry them, because the binary might be replaced by an older one while the runner runs.
  static void record_times(const std::string& name, Duration takeover_delay, Duration stop_timeout);

  explicit OneshotStop(std::string name);

  /// The limits for processes that outlive the ExecStop= of their unit.
  struct Deadlines {
    /// They stop holding up the unit that is stopped next, which needs its share of the delay too.
    Instant next_unit;
    Instant kill;  ///< The end of the stop time.
  };
  /// Starts the stop time, unless another process has already done so.
  [[nodiscard]] Deadlines begin() const;

  /// True if a stop job would now run ExecStop= after the end of the start.
  [[nodiscard]] bool may_queue_stop(const UnitProperties& state) const;

  /// Updates the unit's OneshotMarker from the `state` that systemd has reported.
  void observe(const Unit& unit, const UnitProperties& state) const;

  /// Stops the unit, and kills the processes that are left in its control group at `kill_at`. Waits
  /// for a start or an ExecStop= until `give_up_at`. Returns why the work might still be running,
  /// with the fix, or an empty string if the work has stopped.
  [[nodiscard]] std::string complete(const Unit& unit, Instant kill_at,
                                     Instant give_up_at = Instant::max()) const;

  /// Publishes a result of complete() to the runner and the node: see os::failed_stop_of().
  void publish(const std::string& why_unconfirmed) const;

 private:
  std::string name_;
  Duration takeover_delay_{0};
  Duration stop_timeout_{0};  ///< The time limit of the on-duck hook, and so of `unit end`.
};

}  // namespace duckduckgoose::cli
