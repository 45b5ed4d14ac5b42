#include "systemd/unit_stop.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::systemd {

StopEffects UnitStop::begin() {
  StopEffects out;
  if (plan_.method != StopPlan::Method::graceful || !state_.is(State::pending)) return out;
  out.job = UnitJob::stop;
  state_.set(State::requested, out.transitions);
  return out;
}

StopEffects UnitStop::step(Instant now, const std::optional<UnitReport>& unit) {
  StopEffects out;
  if (!unit) {
    on_no_response(out);
  } else if (plan_.method == StopPlan::Method::kill) {
    kill(*unit, out);
  } else {
    request_stop(now, *unit, out);
  }
  return out;
}

Instant UnitStop::wake_at(Instant now, Duration pause) const {
  Instant next = now + pause;
  for (const Instant it :
       {plan_.hurry_at, plan_.kill_leftovers_at, plan_.kill_at, plan_.give_up_at}) {
    if (it > now) next = std::min(next, it);
  }
  return next;
}

void UnitStop::on_no_response(StopEffects& out) {
  if (!is_oneshot()) {
    out.cgroup_action = CgroupAction::freeze_and_kill;
  } else if (plan_.give_up_at != Instant::max()) {
    out.job = UnitJob::stop_unless_starting;  // A caller with a time limit will not try again.
  }
  state_.set(State::unconfirmed, out.transitions);
}

void UnitStop::request_stop(Instant now, const UnitReport& unit, StopEffects& out) {
  if (unit.has_ended() && !unit.has_processes) {
    const bool is_proven = !is_oneshot() || unit.oneshot_state == OneshotState::stopped;
    // If the record changed during the poll, this report might not match it, so wait for the next
    // one.
    if (unit.oneshot_state != unit.prior_oneshot_state) return;
    return state_.set(is_proven ? State::confirmed : State::unconfirmed, out.transitions);
  }
  out.cgroup_action = choose_kill_action(now, unit);
  out.job = choose_job(now, unit);
  if (now >= plan_.give_up_at) {
    if (out.job == UnitJob::none && !unit.has_ended()) out.job = UnitJob::stop_unless_starting;
    return state_.set(State::unconfirmed, out.transitions);
  }
  if (out.job != UnitJob::none) state_.set(State::requested, out.transitions);
}

/// Repeats the stop request while the unit is active, because a manual start replaces the stop job.
UnitJob UnitStop::choose_job(Instant now, const UnitReport& unit) const {
  if (unit.has_ended()) return UnitJob::none;
  if (!is_oneshot() && state_.is(State::pending)) return UnitJob::stop;
  const bool is_busy =
      is_oneshot() && (unit.is(UnitPhase::reloading) ||
                       unit.start_elapsed.value_or(Duration::max()) < plan_.start_wait_max);
  if (!unit.is_active() || is_busy) return UnitJob::none;
  const bool is_held_up = unit.has_job || state_.is(State::requested);
  if (is_held_up && now >= plan_.hurry_at) return UnitJob::stop_now;
  if (unit.has_job) return UnitJob::none;
  return is_oneshot() ? UnitJob::stop_unless_starting : UnitJob::stop;
}

CgroupAction UnitStop::choose_kill_action(Instant now, const UnitReport& unit) const {
  using enum UnitPhase;
  const bool is_late = now >= plan_.kill_leftovers_at;
  if (unit.has_leftovers() && is_late) return CgroupAction::kill;
  // Upholds= can keep a stopped unit so busy with refused starts that it never seems to end.
  const bool has_stopped = unit.is(cleaning_up, checking, inactive, failed) && unit.has_processes;
  const bool spares_command =
      (has_stopped && is_late) || (unit.is(stopping) && now >= plan_.kill_at);
  return spares_command ? CgroupAction::kill_leftovers : CgroupAction::none;
}

/// ExecStopPost= might not have completed: the keeper kills everything in the group, and systemd
/// 255 and later cannot start that command in a frozen group. A start that the guard refuses makes
/// systemd run it again. This is tried only once, because an ExecStopPost= that hangs would
/// otherwise never let the stop finish.
void UnitStop::kill(const UnitReport& unit, StopEffects& out) {
  if (state_.is(State::pending)) state_.set(State::killing, out.transitions);
  const bool was_thawed = state_.is(State::cleaning);
  cleanup_was_killed_ = cleanup_was_killed_ || unit.cleanup_was_killed;
  if (unit.has_ended() && !unit.has_processes) {
    // systemd forgets the exit codes of a unit that has stopped cleanly and is not referenced.
    const bool must_clean_up = cleanup_was_killed_ || (unit.cleanup_was_missed && !was_thawed);
    if (!must_clean_up || !unit.is_guarded || !std::exchange(plan_.can_repeat_cleanup, false))
      return state_.set(State::confirmed, out.transitions);
    out.cgroup_action = CgroupAction::thaw;
    out.job = UnitJob::refused_start;
    return state_.set(State::cleaning, out.transitions);
  }
  const bool cleans_up = was_thawed ? !unit.has_started() : unit.has_only_cleanup;
  state_.set(cleans_up ? State::cleaning : State::killing, out.transitions);
  if (cleans_up && !unit.has_ended()) {
    out.cgroup_action = CgroupAction::thaw;
    return;
  }
  out.cgroup_action = unit.has_processes ? CgroupAction::freeze_and_kill : CgroupAction::freeze;
  stuck_reports_ = unit.is_stuck_starting() ? stuck_reports_ + 1 : 0;
  if (stuck_reports_ == stuck_reports_max) out.job = UnitJob::stop;
}

}  // namespace duckduckgoose::systemd
