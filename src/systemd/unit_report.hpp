#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "systemd/unit_properties.hpp"

/// A snapshot of a unit. The logic in unit_stop.hpp and unit_group.hpp sees nothing else of
/// systemd, the control groups or the files in /run.
namespace duckduckgoose::systemd {

/// systemd's ActiveState and SubState, reduced to the differences that matter here.
enum class UnitPhase : std::uint8_t {
  inactive,
  failed,
  checking,  ///< The start has not yet passed ExecCondition=, where the guard runs.
  starting,
  active,
  reloading,
  stopping,     ///< ExecStop= is running.
  terminating,  ///< systemd has signalled the remaining processes and is waiting for them.
  cleaning_up,  ///< ExecStopPost= is running.
};

/// Our own record of a oneshot unit's work, which OneshotMarker stores.
enum class OneshotState : std::uint8_t {
  stopped,
  /// The work might be running. If the unit is inactive, an operator has lifted the block, because
  /// the recorder leaves a unit failed after any stop that it cannot prove.
  started,
  /// The work might be running even if the unit is inactive.
  in_doubt,
};

/// The result of one poll of a unit.
struct UnitReport {
  UnitPhase phase = UnitPhase::inactive;
  bool has_job = false;
  /// The job is a restart that is waiting for the unit to stop. Only `unit follow` finds this out.
  bool is_restarting = false;
  bool has_processes = false;    ///< The control group had a process before or after the poll.
  bool has_stop_command = true;  ///< False if the unit has no ExecStop= of its own, or is masked.
  bool is_guarded = true;        ///< The guard is in effect, so systemd runs it before each start.
  /// How long ExecStart= has been running, if systemd already reports the unit as active.
  std::optional<Duration> start_elapsed{};
  bool has_only_cleanup = false;    ///< ExecStopPost= is the only process in the control group.
  bool cleanup_was_killed = false;  ///< An ExecStopPost= command was killed.
  bool cleanup_was_missed = false;  ///< An ExecStopPost= command has no exit status.
  /// The record before and after the poll. The two differ if the guard or the recorder ran during
  /// the poll, in which case `phase` might be older than `oneshot_state`.
  OneshotState prior_oneshot_state = OneshotState::stopped;
  OneshotState oneshot_state = OneshotState::stopped;

  [[nodiscard]] bool is(auto... phases) const { return ((phase == phases) || ...); }
  /// True if the unit is not running and no job will start it.
  [[nodiscard]] bool has_ended() const {
    return is(UnitPhase::inactive, UnitPhase::failed) && !has_job;
  }
  /// True if the start is complete and no stop has begun since.
  [[nodiscard]] bool is_active() const { return is(UnitPhase::active, UnitPhase::reloading); }
  /// True if a start has passed its conditions and no stop has begun since.
  [[nodiscard]] bool has_started() const { return is(UnitPhase::starting) || is_active(); }
  /// True if ExecStop= is over, and the stop is waiting only for leftover processes.
  [[nodiscard]] bool has_leftovers() const {
    return has_processes && (is(UnitPhase::terminating) || has_ended());
  }
  /// True if the unit is starting without a process. If the processes of a start were killed,
  /// systemd might wait indefinitely: PostgreSQL's unit has no start timeout.
  [[nodiscard]] bool is_stuck_starting() const {
    return is(UnitPhase::checking, UnitPhase::starting) && !has_processes;
  }
};

/// The part of a report that comes from `systemctl show`. `uptime` is CLOCK_MONOTONIC, the clock of
/// systemd's timestamps.
[[nodiscard]] UnitReport report_of(const UnitProperties& unit, Duration uptime = {});

/// How a unit has failed: "exit code 1", "result oom-kill".
[[nodiscard]] std::string describe_result(const UnitProperties& unit);

/// True if the unit has failed only in that SIGTERM ended its main process. A JVM then exits with
/// 143.
[[nodiscard]] bool has_failed_by_sigterm(const UnitProperties& unit);

/// True if the unit has failed, and not by SIGTERM or in a stop or restart that someone has
/// requested. Its processes might still be running. `job` is the result of job_of().
[[nodiscard]] bool has_failed_unasked(const UnitProperties& unit, std::string_view job);

/// The record that a oneshot unit must have after this report. The guard and the recorder normally
/// update the record, but not when a block is lifted or the unit has lost our drop-in.
[[nodiscard]] OneshotState next_oneshot_state(const UnitReport& unit);

/// True if `systemctl reset-failed` must be run. A unit without a stop command stays blocked even
/// after the reset, and restoring that command must be enough to lift the block.
[[nodiscard]] bool must_reset_failure(const UnitReport& unit);

/// True if the unit is running on a machine that must not run it. `is_held`: a runner on this
/// machine holds a service that includes the unit, or is still stopping that service.
[[nodiscard]] bool is_stray(const UnitReport& unit, bool has_drop_in, bool is_held);

}  // namespace duckduckgoose::systemd
