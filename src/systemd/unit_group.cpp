#include "systemd/unit_group.hpp"

#include <algorithm>

namespace duckduckgoose::systemd {
namespace {

void take(const StopEffects& stop, std::size_t unit, GroupEffects& out) {
  out.job = stop.job;
  out.unit = unit;
  out.transitions.insert(out.transitions.end(), stop.transitions.begin(), stop.transitions.end());
}

}  // namespace

UnitGroup::UnitGroup(std::span<const StopPlan> plans, std::optional<Duration> stop_timeout)
    : stop_timeout_{stop_timeout} {
  for (const StopPlan& it : plans) {
    units_.push_back(
        {.stop = UnitStop{it}, .is_oneshot = it.method == StopPlan::Method::graceful_oneshot});
  }
}

GroupEffects UnitGroup::begin() {
  GroupEffects out;
  start(0, out);
  return out;
}

GroupEffects UnitGroup::step(Instant now, std::span<const UnitReport> reports) {
  GroupEffects out;
  for (std::size_t i = 0; i < units_.size(); ++i) {
    if (observe(now, units_[i], reports[i])) state_.set(State::stopping, out.transitions);
    if (!is_overdue(now, units_[i], reports[i])) continue;
    const bool spares_command = reports[i].is(UnitPhase::cleaning_up);
    out.kills.emplace_back(i, spares_command ? CgroupAction::kill_leftovers : CgroupAction::kill);
  }
  if (!is_stopping()) {
    start_next(reports, out);
  } else if (std::ranges::none_of(units_, &Member::might_be_running)) {
    state_.set(State::ended, out.transitions);
  } else {
    stop_next(now, reports, out);
  }
  return out;
}

GroupEffects UnitGroup::leave(Instant next_unit_at) {
  GroupEffects out;
  is_leaving_ = true;
  next_unit_at_ = next_unit_at;
  state_.set(State::stopping, out.transitions);
  for (Member& it : units_) it.stop.set_hurry_at(next_unit_at);
  for (std::size_t i = units_.size(); i-- > 0;) {
    if (!units_[i].might_be_running) continue;
    take(units_[i].stop.begin(), i, out);
    break;
  }
  return out;
}

GroupEffects UnitGroup::on_start_refused(std::size_t unit) {
  GroupEffects out;
  units_[unit].was_start_queued = false;
  was_start_refused_ = true;
  state_.set(State::stopping, out.transitions);
  return out;
}

GroupEffects UnitGroup::on_daemon_died() {
  GroupEffects out;
  state_.set(State::stopping, out.transitions);
  return out;
}

/// If the service stays on this machine, its restart does not wait for leftover processes.
bool UnitGroup::observe(Instant now, Member& unit, const UnitReport& report) const {
  unit.has_leftovers = unit.is_oneshot && is_leaving_ && report.has_leftovers();
  unit.might_be_running = !report.has_ended() || unit.has_leftovers;
  unit.was_started = unit.was_started || report.has_started();
  const bool is_stuck = !unit.is_oneshot && report.is_stuck_starting();
  unit.stuck_since = is_stuck ? std::optional{unit.stuck_since.value_or(now)} : std::nullopt;
  if (unit.stuck_since && now > *unit.stuck_since + stuck_time_max) return true;
  return unit.was_start_queued && report.has_ended();
}

/// Limits how long systemd can wait for a unit's processes. Without a limit, a unit with
/// TimeoutStopSec=infinity whose start has failed or whose main process has exited could keep the
/// service on this machine indefinitely without running it. A restart is exempt, because the
/// operator who requested it expects the unit's own timeout to apply.
bool UnitGroup::is_overdue(Instant now, Member& unit, const UnitReport& report) const {
  // With KillMode=none, systemd waits for the main process after ExecStopPost= instead.
  const bool is_ending = report.is(UnitPhase::terminating, UnitPhase::cleaning_up);
  const bool is_waiting =
      !is_leaving_ && is_ending && report.has_processes && !report.is_restarting;
  const Instant since = unit.terminating_since.value_or(now);
  const bool is_late = is_waiting && stop_timeout_ && now >= since + *stop_timeout_;
  unit.terminating_since = is_waiting && !is_late ? std::optional{since} : std::nullopt;
  return is_late;
}

void UnitGroup::start(std::size_t unit, GroupEffects& out) {
  units_[unit].was_start_queued = units_[unit].might_be_running = true;
  out.job = UnitJob::start;
  out.unit = unit;
}

void UnitGroup::start_next(std::span<const UnitReport> reports, GroupEffects& out) {
  std::size_t next = 0;
  while (next < units_.size() && units_[next].was_start_queued && reports[next].is_active()) ++next;
  state_.set(next == units_.size() ? State::running : State::starting, out.transitions);
  if (next < units_.size() && !units_[next].was_start_queued) start(next, out);
}

void UnitGroup::stop_next(Instant now, std::span<const UnitReport> reports, GroupEffects& out) {
  for (std::size_t i = units_.size(); i-- > 0;) {
    Member& unit = units_[i];
    const bool holds_up = unit.might_be_running && !(unit.has_leftovers && now >= next_unit_at_);
    if (holds_up) return take(unit.stop.step(now, reports[i]), i, out);
  }
}

}  // namespace duckduckgoose::systemd
