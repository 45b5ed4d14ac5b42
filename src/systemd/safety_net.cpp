#include "systemd/safety_net.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "config/text.hpp"
#include "os/clock.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/stop_budget.hpp"
#include "systemd/unit_driver.hpp"
#include "systemd/unit_guard.hpp"

namespace duckduckgoose::systemd {
namespace {

/// How long an ordinary unit is given to stop. This is short because the service is probably
/// running on another machine.
constexpr Duration grace = std::chrono::seconds{1};
constexpr Duration finding_time = std::chrono::minutes{10};

StopPlan plan_for(const std::string& name, const Unit& unit) {
  const Instant now = os::now();
  const StopBudget times{name};
  const auto [hurry, kill] =
      unit.is_oneshot ? times.deadlines_from(now) : StopBudget::Deadlines{now, now + grace};
  return {
      .method = unit.is_oneshot ? StopPlan::Method::graceful_oneshot : StopPlan::Method::graceful,
      .start_wait_max = times.start_wait_max(),
      .hurry_at = hurry,
      .kill_leftovers_at = kill,
      .kill_at = kill};
}

}  // namespace

runner::UnitProblems SafetyNet::check(std::span<const Unit> units,
                                      std::span<const UnitProperties> states, bool is_spare) {
  std::string trouble;
  for (std::size_t i = units.size(); i-- > 0;) {
    const Unit& unit = units[i];
    const UnitReport report = report_of(states[i]);
    const bool is_stopping = stops_.contains(unit.name);
    if (!is_stopping && !report.has_started()) continue;
    const bool is_held = !is_spare || is_held_by_a_runner(unit.id());
    if (is_held) stops_.erase(unit.name);
    if (!is_stopping && is_stray(report, has_drop_in(states[i]), is_held)) {
      begin_stop(unit, states[i]);
    }
    const auto stop = stops_.find(unit.name);
    if (stop == stops_.end()) continue;
    const StopStep step = step_stop(name_, unit, stop->second);
    if (stop->second.is_confirmed()) {
      stops_.erase(stop);
    } else if (stop->second.is_over()) {
      trouble = step.why_unconfirmed;
      stop->second = UnitStop{plan_for(name_, unit)};  // until an operator lifts the block
    }
  }
  if (!had_guard_ && std::ranges::all_of(states, has_guard)) report_until_ = {};
  if (trouble.empty() && (is_stopping() || os::now() < report_until_)) trouble = message_;
  return {.trouble = trouble, .stray_starts = stray_count_, .stray_message = message_};
}

void SafetyNet::begin_stop(const Unit& unit, const UnitProperties& state) {
  stops_.emplace(unit.name, plan_for(name_, unit));
  ++stray_count_;
  report_until_ = os::now() + finding_time;
  had_guard_ = has_guard(state);
  message_ = fmt::format(
      "{} started on this machine although service {} is not active here, so the runner is "
      "stopping it; {}",
      unit.name, name_,
      had_guard_ ? "see `journalctl -u " + config::shell_quote(unit.name) + "`"
                 : why_guard_is_inactive(state));
}

}  // namespace duckduckgoose::systemd
