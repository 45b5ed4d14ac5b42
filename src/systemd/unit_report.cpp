#include "systemd/unit_report.hpp"

#include <string>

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

}  // namespace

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
