#include "systemd/stop_signals.hpp"

#include <semaphore.h>

#include <algorithm>
#include <atomic>
#include <ranges>
#include <thread>

#include "os/clock.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/kill_notice.hpp"
#include "os/thread.hpp"

namespace duckduckgoose::systemd {
namespace {

// A signal handler writes these.
std::atomic<int> notice_value = 0;
std::atomic<bool> has_notice = false;
sem_t notice_arrived;

/// True if a stop job would do nothing but signal the unit. It could also run ExecStop=, and stop
/// the units that depend on this one.
bool needs_only_signal(const PolledUnit& unit) {
  return unit.report.is_active() && commands_of(unit.properties, "ExecStop").empty() &&
         list_items(unit.properties,
                    {"RequiredBy", "RequisiteOf", "ConsistsOf", "PropagatesStopTo"})
             .empty();
}

/// Source: systemd.kill(5).
bool is_covered_by_kill_mode(pid_t process, const UnitProperties& unit) {
  const std::string mode = property_of(unit, "KillMode");
  const bool is_main = process == leading_number(property_of(unit, "MainPID"));
  return mode == "control-group" || (is_main && mode != "none");
}

}  // namespace

std::shared_ptr<StopSignals> StopSignals::start(std::span<const Unit> units) {
  sem_init(&notice_arrived, 0, 0);
  auto signals = std::make_shared<StopSignals>(units);
  // Without the thread, replaces_stop_job() still sends the first signal.
  static_cast<void>(os::start_thread([signals] { signals->run(); }));
  return signals;
}

void StopSignals::on_sigterm(const siginfo_t& signal) {
  if (signal.si_code != SI_QUEUE) return;
  notice_value = signal.si_value.sival_int;
  has_notice = true;
  sem_post(&notice_arrived);
}

StopSignals::StopSignals(std::span<const Unit> units) {
  for (const Unit& it : units) targets_.push_back({.unit = it});
}

void StopSignals::on_poll(std::span<const PolledUnit> polled) {
  const std::scoped_lock lock{mutex_};
  for (std::size_t i = 0; i < polled.size(); ++i) targets_[i].polled = polled[i];
}

bool StopSignals::replaces_stop_job(std::size_t unit) {
  std::unique_lock lock{mutex_};
  read_notice();
  if (!halfway_at_) return false;
  Target& target = targets_[unit];
  if (needs_only_signal(target.polled)) send(target);
  if (!target.was_signalled) return false;
  // The caller is about to poll systemd, which would take CPU time from the stopping units.
  const auto cgroup = os::Cgroup::at(target.unit.cgroup);
  const Duration left = *halfway_at_ - os::now();
  lock.unlock();
  cgroup.await_empty(std::max(left, Duration{0}));
  return true;
}

void StopSignals::run() {
  while (sem_wait(&notice_arrived) != 0) {
  }
  std::unique_lock lock{mutex_};
  read_notice();
  const Duration left = *halfway_at_ - os::now();
  lock.unlock();
  std::this_thread::sleep_for(left);
  lock.lock();
  std::ranges::for_each(targets_ | std::views::reverse, send);
}

void StopSignals::read_notice() {
  if (halfway_at_ || !has_notice) return;
  const Instant now = os::now();
  halfway_at_ = now + os::time_until_kill(notice_value, now) / 2;
  for (Target& it : targets_) it.processes = os::Cgroup::at(it.unit.cgroup).all_processes();
  for (Target& it : targets_ | std::views::reverse) {
    if (it.polled.report.has_ended()) continue;
    if (needs_only_signal(it.polled)) send(it);
    break;
  }
}

void StopSignals::send(Target& target) {
  const UnitProperties& unit = target.polled.properties;
  const UnitReport& report = target.polled.report;
  const bool was_signalled_by_systemd = report.is(UnitPhase::terminating, UnitPhase::cleaning_up);
  if (target.unit.is_oneshot || target.was_signalled || was_signalled_by_systemd) return;
  const auto number = static_cast<int>(leading_number(property_of(unit, "KillSignal")));
  for (const pid_t it : os::Cgroup::at(target.unit.cgroup).all_processes()) {
    if (std::ranges::count(target.processes, it) == 0 || !is_covered_by_kill_mode(it, unit) ||
        (report.is(UnitPhase::stopping) && is_part_of_command(it, unit)))
      continue;
    kill(it, number);
    kill(it, SIGCONT);
    target.was_signalled = true;
  }
}

}  // namespace duckduckgoose::systemd
