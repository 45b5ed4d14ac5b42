#pragma once

#include <sys/types.h>

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "systemd/unit.hpp"
#include "systemd/unit_report.hpp"
#include "systemd/unit_stop.hpp"

/// The I/O for UnitStop and UnitGroup: collects the reports that they need and performs their
/// effects.
namespace duckduckgoose::systemd {

/// One poll of a unit.
struct PolledUnit {
  UnitProperties properties;
  UnitReport report;
  /// The processes that were in the control group before the poll. A command that systemd started
  /// later is not listed, so it cannot be mistaken for a leftover process.
  std::vector<pid_t> processes;
  Duration min_pause{};  ///< See min_pause_after().
  std::string job{};     ///< The result of job_of(), for a unit that `unit follow` finds stopping.
};

/// True if the process belongs to the command that systemd is running for the unit, such as its
/// ExecStop=.
[[nodiscard]] bool is_part_of_command(pid_t process, const UnitProperties& unit);

/// The minimum wait before the next poll. systemd begins a queued job only when it is idle, so many
/// runners that polled without a break would keep their own starts and stops from beginning.
[[nodiscard]] Duration min_pause_after(const UnitReport& unit, Duration response_time);

/// Polls the units of the service `name`, and updates the records of its oneshot units. None:
/// systemd is not responding.
[[nodiscard]] std::optional<std::vector<PolledUnit>> poll_units(const std::string& name,
                                                                std::span<const Unit> units);

/// Queues the job, if there is one. Prints the reason if that fails.
JobResult perform(UnitJob job, const Unit& unit);
void perform(CgroupAction action, const Unit& unit, const PolledUnit& polled = {});
/// Prints any transition that its state table does not allow.
void report_bad_transitions(std::span<const Transition> transitions);

/// The result of step_stop().
struct StopStep {
  StopEffects effects;
  bool is_unresponsive = false;  ///< systemd is not responding.
  Duration min_pause{};          ///< See min_pause_after().
  /// Why the unit's work might still be running, with the fix. Empty: the stop is confirmed.
  std::string why_unconfirmed{};
};
/// Polls the unit, steps `stop`, and performs the effects.
[[nodiscard]] StopStep step_stop(const std::string& name, const Unit& unit, UnitStop& stop);

/// Prints that systemd is not responding, and returns the exit code for that.
[[nodiscard]] int report_unresponsive_systemd();

}  // namespace duckduckgoose::systemd
