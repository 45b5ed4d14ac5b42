#include "systemd/unit_report.hpp"

#include <csignal>
#include <string>

#include "os/run_result.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

UnitPhase phase_of(const UnitProperties& unit) {
  using enum UnitPhase;
  const std::string state = property_of(unit, "ActiveState");
  const std::string step = property_of(unit, "SubState");
  if (state == "inactive") return inactive;
  if (state == "failed") return failed;
  if (state == "active") return active;
  if (state == "reloading" || state == "refreshing") return reloading;
  if (state == "maintenance" || step == "stop-post") return cleaning_up;
  if (state == "deactivating") return step == "stop" ? stopping : terminating;
  return step == "condition" || step.starts_with("auto-restart") ? checking : starting;
}

/// The main process's exit code or signal, if it explains the unit's Result. Otherwise 0: if
/// another of the unit's commands has failed, systemd has killed the main process or never started
/// it.
std::int64_t fatal_status_of(const UnitProperties& unit) {
  const std::string result = property_of(unit, "Result");
  const bool has_exited = leading_number(property_of(unit, "ExecMainCode")) == CLD_EXITED;
  const bool matches =
      has_exited ? result == "exit-code" : result == "signal" || result == "core-dump";
  return matches ? leading_number(property_of(unit, "ExecMainStatus")) : 0;
}

}  // namespace

std::string describe_result(const UnitProperties& unit) {
  const std::string result = property_of(unit, "Result");
  const std::int64_t status = fatal_status_of(unit);
  if (status == 0) return "result " + result;
  return (result == "exit-code" ? "exit code " : "signal ") + std::to_string(status);
}

bool has_failed_by_sigterm(const UnitProperties& unit) {
  const bool has_exited = property_of(unit, "Result") == "exit-code";
  const auto status = static_cast<int>(fatal_status_of(unit));
  return (has_exited ? os::RunResult{status} : os::RunResult::of_signal(status))
      .is(os::RunResult::Kind::terminated);
}

/// Until a queued start has begun, Result= is still that of the previous run.
bool has_failed_unasked(const UnitProperties& unit, std::string_view job) {
  using enum UnitPhase;
  const UnitReport report = report_of(unit);
  const std::string result = property_of(unit, "Result");
  const bool is_ending = report.is(stopping, terminating, cleaning_up);
  return (report.has_job ? is_ending && job == "start running" : is_ending || report.is(failed)) &&
         result != "success" && result != "exec-condition" && !has_failed_by_sigterm(unit);
}

UnitReport report_of(const UnitProperties& unit, Duration uptime) {
  const std::string cleanup = property_of(unit, "ExecStopPost");
  UnitReport report{.phase = phase_of(unit),
                    .has_job = unit.contains("Job"),
                    .has_stop_command = has_stop_command(unit),
                    .is_guarded = has_guard(unit),
                    .cleanup_was_killed = cleanup.contains("code=killed"),
                    .cleanup_was_missed = cleanup.contains("code=(null)")};
  const std::string type = property_of(unit, "Type");
  if ((type == "simple" || type == "exec" || type == "idle") &&
      property_of(unit, "MainPID") != "0") {
    const Duration since{leading_number(property_of(unit, "ActiveEnterTimestampMonotonic"))};
    report.start_elapsed = uptime - since;
  }
  return report;
}

OneshotState next_oneshot_state(const UnitReport& unit) {
  using enum UnitPhase;
  if (unit.oneshot_state != unit.prior_oneshot_state) return unit.oneshot_state;
  // A stop during a start or a reload skips ExecStop=.
  if (unit.has_started()) return unit.is(active) ? OneshotState::started : OneshotState::in_doubt;
  if (unit.oneshot_state == OneshotState::stopped) return unit.oneshot_state;
  if (unit.is(failed, stopping) || !unit.has_stop_command) return OneshotState::started;
  return unit.has_ended() && unit.oneshot_state == OneshotState::started ? OneshotState::stopped
                                                                         : unit.oneshot_state;
}

bool must_reset_failure(const UnitReport& unit) {
  return unit.is(UnitPhase::failed) && !unit.has_stop_command &&
         unit.oneshot_state != OneshotState::stopped;
}

bool is_stray(const UnitReport& unit, bool has_drop_in, bool is_held) {
  return unit.has_started() && has_drop_in && !is_held;
}

}  // namespace duckduckgoose::systemd
