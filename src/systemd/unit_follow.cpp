#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "config/console.hpp"
#include "net/wall_clock.hpp"
#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"
#include "os/run_directory.hpp"
#include "os/run_result.hpp"
#include "runner/active_socket.hpp"
#include "systemd/daemon_status.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/stop_budget.hpp"
#include "systemd/stop_signals.hpp"
#include "systemd/turn_log.hpp"
#include "systemd/unit_commands.hpp"
#include "systemd/unit_driver.hpp"
#include "systemd/unit_group.hpp"
#include "systemd/unit_sandbox.hpp"
#include "systemd/upgrade_wait.hpp"

namespace duckduckgoose::systemd {
namespace {

using namespace std::chrono_literals;

/// Stopping a oneshot unit does not make any process exit, so only polling systemd can detect it.
constexpr Duration oneshot_poll_interval = 2s;

constexpr Duration upgrade_poll_interval = 250ms;

volatile std::sig_atomic_t has_sigterm = 0;

std::vector<StopPlan> plans_for(std::span<const Unit> units, const StopBudget& times) {
  std::vector<StopPlan> plans;
  for (const Unit& it : units) {
    plans.push_back(
        {.method = it.is_oneshot ? StopPlan::Method::graceful_oneshot : StopPlan::Method::graceful,
         .start_wait_max = times.start_wait_max()});
  }
  return plans;
}

bool has_lost_main_process(const PolledUnit& unit) {
  const auto process = static_cast<pid_t>(leading_number(property_of(unit.properties, "MainPID")));
  return unit.report.is_active() && process != 0 && !os::is_alive(process);
}

/// systemd does not record why a unit has stopped. A requested stop fails if it times out, or if
/// the program exits with 143 after SIGTERM, as Java does.
bool looks_stopped_on_request(const UnitProperties& unit) {
  const std::string result = property_of(unit, "Result");
  return result == "success" || result == "timeout" ||
         property_of(unit, "ExecStart").contains("status=143");
}

/// Drives a UnitGroup for follow_units(). If systemd hangs, the keeper kills the units.
///
/// Each poll of systemd spawns a process, so this polls with backoff while a unit is starting or
/// stopping. Once all are active, it polls only every 10 s, or when a unit's main process or all of
/// its processes have exited.
class UnitFollower {
 public:
  UnitFollower(std::string name, std::span<const Unit> units, std::shared_ptr<StopSignals> signals)
      : name_{std::move(name)},
        units_{units},
        signals_{std::move(signals)},
        times_{name_},
        group_{plans_for(units, times_), times_.stop_timeout()},
        daemons_(units.size()) {}

  int run() {
    // Thaw them all up front, because a unit might pull in a later one.
    for (const Unit& it : units_) {
      if (!it.is_oneshot) perform(CgroupAction::thaw, it);
    }
    TurnLog{name_}.begin();
    print_if_failed(os::RunDirectory{name_}.remove(os::RunDirectory::unit_failure));
    await_upgrade();
    for (bool can_continue = has_sigterm != 0 || apply(group_.begin()); can_continue;) {
      if (has_new_sigterm()) {
        backoff_ = unit_backoff_min;
        if (!apply(
                group_.leave(has_oneshot() ? times_.start_clock().next_unit_at : Instant::max())))
          break;
      }
      const bool has_answer = poll();
      if (has_answer) check_daemons();
      if (has_new_sigterm()) continue;  // the signal hits systemctl too
      if (!has_answer && !might_have_work()) return report_unresponsive_systemd();
      if (has_answer) can_continue = step();
      if (group_.has_ended()) return finish();
      if (can_continue) wait(has_answer ? next_pause() : unit_backoff_max);
    }
    return exit_code::try_again;
  }

 private:
  [[nodiscard]] bool has_new_sigterm() const { return has_sigterm != 0 && !group_.is_leaving(); }
  [[nodiscard]] bool has_oneshot() const { return std::ranges::any_of(units_, &Unit::is_oneshot); }

  /// See UpgradeWait. The wait also ends if the package starts the unit itself.
  void await_upgrade() {
    const UpgradeWait upgrade{name_};
    const auto stop = upgrade.take_stop();
    if (!stop || stop->unit >= units_.size()) return;
    const Instant end = stop->at + times_.upgrade_wait_max();
    const auto must_wait = [end] {
      return has_sigterm == 0 && os::now() < end && UpgradeWait::is_dpkg_running();
    };
    if (!must_wait()) return;
    upgrade.set_end(end);
    config::print_error("waiting for dpkg, which might be upgrading " + units_[stop->unit].name);
    while (must_wait() && (!poll() || polled_[stop->unit].report.has_ended()))
      wait(upgrade_poll_interval);
    upgrade.set_end(os::now());
  }

  /// True if a unit's work might be running, regardless of what systemd would report.
  [[nodiscard]] bool might_have_work() const { return has_oneshot() || !populated().empty(); }

  [[nodiscard]] std::vector<os::Cgroup> populated() const {
    std::vector<os::Cgroup> groups;
    for (const Unit& it : units_) groups.push_back(os::Cgroup::at(it.cgroup));
    std::erase_if(groups, [](const os::Cgroup& it) { return it.is_empty(); });
    return groups;
  }

  /// Fetches the state of all units. False: systemd is not responding.
  bool poll() {
    // Read the groups first, so that wait() notices a process that exits after the poll.
    populated_ = populated();
    auto polled = poll_units(name_, units_);
    if (!polled) return false;
    polled_ = *std::move(polled);
    signals_->on_poll(polled_);
    for (PolledUnit& it : polled_) {
      if (has_sigterm == 0 && it.report.is(UnitPhase::terminating, UnitPhase::cleaning_up))
        it.job = job_of(it.properties);
      it.report.is_restarting = it.job.starts_with("restart");
    }
    return true;
  }

  /// Scripts are asked as soon as their units are active, because a daemon can die right away.
  void check_daemons() {
    const DaemonStatus::Probes probes{is_daemon_running, needs_process, os::is_alive};
    for (std::size_t i = 0; i < units_.size() && has_sigterm == 0 && !group_.is_stopping(); ++i) {
      const PolledUnit& it = polled_[i];
      if (!daemons_[i].has_died(os::now(), it.properties, it.processes, probes)) continue;
      if (!group_.is_running()) continue;
      with_dead_daemon_ = i;
      backoff_ = unit_backoff_min;
      report_bad_transitions(group_.on_daemon_died().transitions);
    }
  }

  /// Tells the runner of a failure immediately, because the unit's other processes can take
  /// minutes to stop.
  void announce_failure() {
    if (group_.is_running()) failed_.close();
    if (failed_.is_open() || group_.is_leaving() || group_.has_ended()) return;
    for (std::size_t i = 0; i < units_.size(); ++i) {
      const bool has_failed =
          with_dead_daemon_ == i || has_failed_unasked(polled_[i].properties, polled_[i].job);
      if (!has_failed || !group_.was_start_queued(i)) continue;
      const os::RunDirectory directory{name_};
      print_if_failed(
          directory.write(os::RunDirectory::unit_failure, units_[i].name + " " + failure_of(i)));
      failed_ = runner::announce_active(directory.path(os::RunDirectory::failure_socket));
      return;
    }
  }

  bool step() {
    std::vector<UnitReport> reports(polled_.size());
    std::ranges::transform(polled_, reports.begin(), &PolledUnit::report);
    const bool was_stopping = group_.is_stopping();
    const GroupEffects effects = group_.step(os::now(), reports);
    has_run_ = has_run_ || group_.is_running();
    if (has_run_ && !was_stopping && (group_.is_stopping() || group_.has_ended()))
      note_outside_stop();
    if (effects.job != UnitJob::start) announce_failure();
    for (std::size_t i = 0; i < units_.size(); ++i) {
      if (!group_.awaits_leftovers(i) || !with_leftovers_.insert(i).second) continue;
      config::print_error("waiting for leftover processes in the control group of " +
                          units_[i].name + " to exit");
    }
    return apply(effects);
  }

  /// Whoever has stopped a unit probably relies on it staying stopped, for example during a backup.
  void note_outside_stop() const {
    const auto has_crashed = [](const PolledUnit& it) {
      return it.report.has_ended() && !looks_stopped_on_request(it.properties);
    };
    const auto ended = std::ranges::find_if(polled_, &UnitReport::has_ended, &PolledUnit::report);
    if (ended == polled_.end() || std::ranges::any_of(polled_, has_crashed)) return;
    UpgradeWait{name_}.record(
        {.unit = static_cast<std::size_t>(ended - polled_.begin()), .at = os::now()});
    if (UpgradeWait::is_dpkg_running()) return;  // A package has probably stopped the unit.
    const auto written = os::RunDirectory{name_}.write(
        os::RunDirectory::outside_stop,
        fmt::format("{0} was stopped by hand or exited at {1}, which restarts service {2}; to "
                    "keep it stopped, use `duckduckgoose disable {2}` instead of `systemctl stop`",
                    property_of(ended->properties, "Id"), wire::to_text(wall_now()), name_));
    if (!written) config::print_error(written.error());
  }

  /// False: systemd refused to stop an ordinary unit, so the keeper will kill it.
  bool apply(const GroupEffects& effects) {
    report_bad_transitions(effects.transitions);
    for (const auto& [unit, kill] : effects.kills) {
      config::print_error(units_[unit].name +
                          " did not stop in time; killing its leftover processes");
      perform(kill, units_[unit], polled_[unit]);
    }
    if (!group_.is_running()) {
      active_.close();
    } else if (!active_.is_open()) {
      active_ =
          runner::announce_active(os::RunDirectory{name_}.path(os::RunDirectory::active_socket));
    }
    if (effects.job == UnitJob::none) return true;
    if (!effects.transitions.empty() || effects.job == UnitJob::start) backoff_ = unit_backoff_min;
    if (effects.job != UnitJob::start) return request_stop(effects.job, effects.unit);
    if (perform(effects.job, units_[effects.unit]) != JobResult::queued)
      report_bad_transitions(group_.on_start_refused(effects.unit).transitions);
    return true;
  }

  /// A daemon-reload blocks systemd, so a request that times out is repeated until the keeper ends
  /// the stop. For a oneshot unit, the next poll decides that. False: systemd has refused the stop.
  bool request_stop(UnitJob job, std::size_t index) {
    const Unit& unit = units_[index];
    while (!signals_->replaces_stop_job(index)) {
      const JobResult result = perform(job, unit);
      if (result == JobResult::queued || unit.is_oneshot) return true;
      if (result == JobResult::refused || !might_have_work()) return false;
    }
    return true;
  }

  Duration poll_interval() {
    const Duration backoff = std::exchange(backoff_, std::min(2 * backoff_, unit_backoff_max));
    if (group_.is_stopping() && has_oneshot()) return std::min(backoff, oneshot_backoff_max);
    // wait() cannot watch a unit whose processes have left its group, or arrived after the poll.
    const bool is_watched = std::ranges::all_of(units_, [](const Unit& it) {
      return it.is_oneshot || !os::Cgroup::at(it.cgroup).is_empty();
    });
    if (!group_.is_running() || !is_watched || populated().size() != populated_.size())
      return backoff;
    return has_oneshot() ? oneshot_poll_interval : unit_poll_interval;
  }

  Duration next_pause() {
    Duration pause = poll_interval();
    for (const PolledUnit& it : polled_) pause = std::max(pause, it.min_pause);
    return pause;
  }

  /// Waits until `limit` has passed, SIGTERM arrives, or a unit appears to have stopped. A unit can
  /// leave processes running, so this also watches its main process.
  void wait(Duration limit) {
    for (const Instant end = os::now() + limit; !has_new_sigterm();) {
      const Duration left = end - os::now();
      if (left <= 0s) return;
      os::Cgroup::await_any_empty(populated_, std::min<Duration>(left + 1ms, 1s));
      if (std::ranges::any_of(populated_, &os::Cgroup::is_empty) ||
          std::ranges::any_of(polled_, has_lost_main_process)) {
        backoff_ = unit_backoff_min;
        return;
      }
    }
  }

  /// Why a stopped unit counts as failed. Empty: it did not fail.
  ///
  /// systemd reports success for a skipped start, and forgets the details when it unloads the unit.
  /// Only the guard can distinguish a skipped start from a unit that ran and exited between two
  /// polls.
  [[nodiscard]] std::string failure_of(std::size_t unit) const {
    if (with_dead_daemon_ == unit) return "lost its daemon, according to its `status` action";
    const UnitProperties& state = polled_[unit].properties;
    const UnitReport& report = polled_[unit].report;
    const bool has_stopped_cleanly = group_.is_leaving() && units_[unit].is_oneshot &&
                                     report.oneshot_state == OneshotState::stopped;
    if (!group_.was_start_queued(unit) || has_stopped_cleanly) return {};
    const std::string result = property_of(state, "Result");
    if (result != "success") return "failed with " + describe_result(state);
    const bool has_passed_all =
        is_guard_last(state) && TurnLog{name_}.has(TurnLog::start_permitted, units_[unit].id());
    if (group_.was_seen_started(unit) || has_passed_all || has_sigterm != 0) return {};
    // The directory might not have been mounted yet when the runner checked it.
    if (const std::string why = why_working_directory_blocks_guard(state); !why.empty())
      return "did not start: " + why;
    return "did not start: either a start condition was not met or a dependency failed";
  }

  /// Called once all units have stopped. Prints the ones that failed, and returns the exit code.
  [[nodiscard]] int finish() const {
    bool has_failed = group_.was_start_refused();
    // systemd also sends SIGTERM after a failed ExecStartPost=, which must count as a failure.
    bool is_only_sigterm = has_run_;
    for (std::size_t i = 0; i < units_.size(); ++i) {
      const std::string failure = failure_of(i);
      if (failure.empty()) continue;
      config::print_error(
          fmt::format("{0} {1}; see `systemctl status {0}`", units_[i].name, failure));
      print_if_failed(os::RunDirectory{name_}.write(os::RunDirectory::unit_failure,
                                                    units_[i].name + " " + failure));
      has_failed = true;
      is_only_sigterm = is_only_sigterm && has_failed_by_sigterm(polled_[i].properties);
    }
    TurnLog{name_}.end();
    if (!has_failed)
      print_if_failed(os::RunDirectory{name_}.remove(os::RunDirectory::unit_failure));
    if (!has_failed) return exit_code::success;
    return is_only_sigterm ? os::RunResult::of_signal(SIGTERM).code() : exit_code::try_again;
  }

  std::string name_;
  std::span<const Unit> units_;
  std::shared_ptr<StopSignals> signals_;
  StopBudget times_;
  UnitGroup group_;
  std::vector<DaemonStatus> daemons_;  ///< One for each unit.
  std::optional<std::size_t> with_dead_daemon_;
  std::vector<PolledUnit> polled_;
  std::vector<os::Cgroup> populated_;     ///< The groups that had processes at the last poll.
  std::set<std::size_t> with_leftovers_;  ///< The units whose leftovers have been reported.
  Descriptor active_;     ///< Open while all units are active. See runner::ActiveSocket.
  Descriptor failed_;     ///< Open once a unit has failed. See announce_failure().
  bool has_run_ = false;  ///< All units have been active.
  Duration backoff_ = unit_backoff_min;
};

}  // namespace

int follow_units(const std::string& name, std::span<const Unit> units) {
  auto signals = StopSignals::start(units);
  struct sigaction on_end{};
  on_end.sa_sigaction = [](int, siginfo_t* signal, void*) {
    StopSignals::on_sigterm(*signal);
    has_sigterm = 1;
  };
  on_end.sa_flags = SA_SIGINFO | SA_RESTART;  // poll(2) is still interrupted
  sigaction(SIGTERM, &on_end, nullptr);
  return UnitFollower{name, units, std::move(signals)}.run();
}

}  // namespace duckduckgoose::systemd
