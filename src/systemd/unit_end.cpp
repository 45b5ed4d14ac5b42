#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <ranges>
#include <thread>
#include <utility>
#include <vector>

#include "config/console.hpp"
#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/process/cgroup.hpp"
#include "os/run_directory.hpp"
#include "systemd/stop_budget.hpp"
#include "systemd/turn_log.hpp"
#include "systemd/unit_commands.hpp"
#include "systemd/unit_driver.hpp"
#include "systemd/unit_record.hpp"

namespace duckduckgoose::systemd {
namespace {

/// Publishes why a oneshot unit's work might still be running. Empty: it has stopped.
void publish(const std::string& name, const std::string& why_unconfirmed) {
  const os::RunDirectory directory{name};
  constexpr std::string_view file = os::RunDirectory::failed_stop;
  print_if_failed(why_unconfirmed.empty() ? directory.remove(file)
                                          : directory.write(file, why_unconfirmed));
}

/// Steps a UnitStop until it is over, and returns its last step.
StopStep stop_unit(const std::string& name, const Unit& unit, const StopPlan& plan) {
  UnitStop stop{plan};
  for (Duration backoff = unit_backoff_min;;) {
    StopStep step = step_stop(name, unit, stop);
    if (stop.is_over()) return step;
    // The keeper might kill this process before the stop is over.
    if (unit.is_oneshot && backoff == unit_backoff_min) publish(name, step.why_unconfirmed);
    if (step.effects.cgroup_action == CgroupAction::thaw) {
      os::Cgroup::at(unit.cgroup).await_empty(unit_backoff_max);
    }
    const Instant now = os::now();
    std::this_thread::sleep_for(stop.wake_at(now, std::max(backoff, step.min_pause)) - now);
    if (unit.is_oneshot) backoff = std::min(2 * backoff, oneshot_backoff_max);
  }
}

/// Stops the units in reverse order, and returns the exit code. `had_turn`: the runner had started
/// the units, and the guard now refuses all starts. `gives_up`: stop waiting when the time is up.
int stop_units(const std::string& name, std::span<const Unit> units, bool had_turn, bool gives_up) {
  const StopBudget times{name};
  const auto stopped_last = std::ranges::find_if(units, &Unit::is_oneshot);
  const auto deadlines =
      stopped_last == units.end() ? StopBudget::Deadlines{} : times.start_clock();
  std::string why_unconfirmed;
  int exit_code = exit_code::success;
  for (const Unit& it : units | std::views::reverse) {
    if (!it.is_oneshot) {
      const bool can_repeat = had_turn && !TurnLog{name}.has(TurnLog::cleanup_repeated, it.name);
      const StopPlan plan{.method = StopPlan::Method::kill, .can_repeat_cleanup = can_repeat};
      if (stop_unit(name, it, plan).is_unresponsive && exit_code == exit_code::success) {
        exit_code = report_unresponsive_systemd();
      }
      continue;
    }
    const StopPlan plan{
        .method = StopPlan::Method::graceful_oneshot,
        .start_wait_max = times.start_wait_max(),
        .hurry_at = deadlines.next_unit_at,
        .kill_leftovers_at = &it == &*stopped_last ? deadlines.kill_at : deadlines.next_unit_at,
        .kill_at = had_turn ? deadlines.kill_at : Instant::max(),
        .give_up_at = gives_up ? deadlines.kill_at : Instant::max()};
    if (std::string why = stop_unit(name, it, plan).why_unconfirmed; !why.empty()) {
      config::print_error(why);
      why_unconfirmed = std::move(why);
      exit_code = exit_code::no;
    }
  }
  publish(name, why_unconfirmed);
  return exit_code;
}

}  // namespace

int terminate_units(const std::string& name, std::span<const Unit> units) {
  const std::string started_file = os::RunDirectory{name}.path(os::RunDirectory::started_file);
  const Descriptor started{open(started_file.c_str(), O_RDONLY | O_CLOEXEC)};
  const bool had_turn = started.is_open() && flock(started.get(), LOCK_EX) == 0;
  // Kill them all first, because waiting for each one can take a long time.
  for (const Unit& it : units | std::views::reverse) {
    if (!it.is_oneshot) perform(CgroupAction::freeze, it);
  }
  const int exit_code = stop_units(name, units, had_turn, false);
  if (exit_code == exit_code::success) TurnLog{name}.end();
  return exit_code;
}

/// Kills the ordinary units first, because systemd might be slow. Gives up on oneshot units when
/// the stop time runs out, because systemd must start the next runner early enough for that runner
/// to block the service.
void terminate_abandoned_units(const std::string& name) {
  std::vector<Unit> oneshots;
  for (const Unit& it : recorded_units(name)) {
    if (it.is_oneshot) {
      oneshots.insert(oneshots.begin(), it);
    } else {
      perform(CgroupAction::freeze_and_kill, it);
    }
  }
  if (!oneshots.empty()) static_cast<void>(stop_units(name, oneshots, true, true));
}

}  // namespace duckduckgoose::systemd
