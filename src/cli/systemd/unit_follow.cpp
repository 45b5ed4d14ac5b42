#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/systemd/oneshot_stop.hpp"
#include "cli/systemd/turn_log.hpp"
#include "cli/systemd/unit_commands.hpp"
#include "cli/systemd/unit_guard.hpp"
#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/process/processes.hpp"
#include "runner/active_socket.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration unit_poll_interval = 10s;
/// No process ends when somebody stops a oneshot unit, so only a question to systemd shows that.
constexpr Duration oneshot_poll_interval = 2s;

volatile std::sig_atomic_t has_sigterm = 0;

/// A unit, and what the last answer of systemd has said about it.
struct FollowedUnit {
  Unit unit;
  os::Cgroup group;
  UnitProperties state{};
  bool has_start_job = false;            ///< This process has asked systemd to start the unit.
  bool has_stop_job = false;             ///< This process has asked systemd to stop the unit.
  bool was_seen_started = false;         ///< has_started() has been true for the unit.
  bool has_leftovers = false;            ///< Processes of a oneshot unit have outlived its stop.
  bool may_run = false;                  ///< False: the unit has ended, or was not started.
  std::optional<Instant> stuck_since{};  ///< Since when is_stuck_starting() is true.

  [[nodiscard]] bool has_lost_main_process() const {
    const std::string id = is_active(state) ? value_of(state, "MainPID") : "";
    pid_t process = 0;
    std::from_chars(id.data(), id.data() + id.size(), process);
    return process != 0 && !os::is_alive(process);
  }
};

/// The state of follow_units(). If systemd hangs, the keeper kills the units.
///
/// Each question to systemd costs a process. So this asks with a backoff while a unit starts or
/// stops. When all are active it asks only every 10 s, or when the main process or all processes of
/// a unit have ended.
class UnitFollower {
 public:
  UnitFollower(std::string name, std::span<const Unit> units)
      : name_{std::move(name)}, unit_names_{names_of(units)}, oneshots_{name_} {
    for (const Unit& it : units) units_.push_back({.unit = it, .group = os::Cgroup::at(it.group)});
  }

  int run() {
    // All at once, because a unit may pull in a later one.
    for (const FollowedUnit& it : units_) {
      if (!it.unit.is_oneshot) it.group.thaw();
    }
    std::ofstream{started_file_of(name_)}.close();
    if (!start(units_.front())) return exit_code::try_again;
    for (;;) {
      if (has_new_sigterm() && !on_sigterm()) break;
      const bool has_answer = poll();
      if (has_answer && std::ranges::none_of(units_, &FollowedUnit::may_run)) return finish();
      if (has_new_sigterm()) continue;  // the signal hits systemctl too
      if (!has_answer && !may_have_work()) return report_silent_systemd();
      if (has_answer && !is_stopping_) start_next();
      if (is_stopping_ && !stop_next()) break;
      wait(has_answer ? poll_interval() : unit_backoff_max);
    }
    return exit_code::try_again;
  }

 private:
  [[nodiscard]] bool has_new_sigterm() const { return has_sigterm != 0 && !is_leaving_; }

  /// The stop begins without another poll, because a partition might leave only 0.125 s for it. A
  /// oneshot unit has a takeover delay, and might have been restarted since the last poll.
  bool on_sigterm() {
    is_leaving_ = is_stopping_ = true;
    backoff_ = unit_backoff_min;
    if (has_oneshot()) next_unit_at_ = oneshots_.begin().next_unit;
    for (FollowedUnit& it : units_) {
      if (it.unit.is_oneshot) it.state.clear();
    }
    return stop_next();
  }

  [[nodiscard]] bool has_oneshot() const {
    return std::ranges::any_of(units_, [](const auto& it) { return it.unit.is_oneshot; });
  }

  /// True if a unit may have work now, whatever systemd would say.
  [[nodiscard]] bool may_have_work() const {
    return std::ranges::any_of(
        units_, [](const auto& it) { return it.unit.is_oneshot || !it.group.is_empty(); });
  }

  bool start(FollowedUnit& it) {
    it.state.clear();
    it.has_start_job = queue_job("start", it.unit.name);
    it.may_run = true;
    backoff_ = unit_backoff_min;
    return it.has_start_job;
  }

  /// Starts the first unit that is not active, unless that unit was started already.
  void start_next() {
    const auto next = std::ranges::find_if(
        units_, [](const auto& it) { return !it.has_start_job || !is_active(it.state); });
    if (next == units_.end()) {
      if (!active_.is_open()) active_ = runner::announce_active(active_socket_of(name_));
      return;
    }
    active_.close();
    if (!next->has_start_job && !start(*next)) is_stopping_ = has_failed_job_ = true;
  }

  /// Stops the last unit that may run. False: systemd has not taken the job.
  bool stop_next() {
    active_.close();
    const auto last = std::find_if(units_.rbegin(), units_.rend(), [this](const FollowedUnit& it) {
      return it.may_run && !(it.has_leftovers && has_ended(it.state) && os::now() >= next_unit_at_);
    });
    if (last == units_.rend()) return true;
    // A start that somebody asks for replaces the stop job. Then the unit is active again.
    const bool is_oneshot = last->unit.is_oneshot;
    const bool is_idle = is_active(last->state) && !last->state.contains("Job");
    const bool is_due =
        is_oneshot ? oneshots_.may_queue_stop(last->state) : is_idle || !last->has_stop_job;
    if (!is_due) return true;
    if (!std::exchange(last->has_stop_job, true)) backoff_ = unit_backoff_min;
    last->state.clear();
    return queue_job(is_oneshot ? oneshot_stop_job : "stop", last->unit.name) || is_oneshot;
  }

  /// Asks systemd for the state of all units. False: systemd does not answer.
  bool poll() {
    // Before the question, so that wait() does not miss a process that ends after the answer.
    populated_.clear();
    for (const FollowedUnit& it : units_) {
      if (!it.group.is_empty()) populated_.push_back(it.group);
    }
    auto states = ask_systemd_for_all(unit_names_);
    if (!states) return false;
    for (std::size_t i = 0; i < units_.size(); ++i) update(units_[i], std::move((*states)[i]));
    return true;
  }

  void update(FollowedUnit& it, UnitProperties state) {
    it.state = std::move(state);
    it.may_run = !has_ended(it.state);
    it.was_seen_started = it.was_seen_started || has_started(it.state);
    if (it.has_start_job && !it.may_run) is_stopping_ = true;
    if (it.unit.is_oneshot) return update_oneshot(it);
    if (!is_stuck_starting(it.state, it.group)) return it.stuck_since.reset();
    if (!it.stuck_since) it.stuck_since = os::now();
    if (os::now() > *it.stuck_since + unit_backoff_max) is_stopping_ = true;
  }

  /// Processes that outlive ExecStop= have until the keeper kills this command. `unit end` then
  /// kills them. If the service stays on this machine, its restart does not wait for them.
  void update_oneshot(FollowedUnit& it) {
    oneshots_.observe(it.unit, it.state);
    if (it.may_run || !is_leaving_ || it.group.is_empty()) return;
    it.may_run = true;
    if (std::exchange(it.has_leftovers, true)) return;
    print_error("waiting for leftover processes in the control group of " + it.unit.name +
                " to exit");
  }

  Duration poll_interval() {
    // A unit whose processes have left its control group can end unseen.
    const bool is_watched = std::ranges::all_of(units_, [](const FollowedUnit& it) {
      return it.has_start_job && is_active(it.state) &&
             (it.unit.is_oneshot || !it.group.is_empty());
    });
    const Duration backoff = std::exchange(backoff_, std::min(2 * backoff_, unit_backoff_max));
    const bool is_settled = is_watched && !is_stopping_ && !populated_changed();
    if (is_stopping_ && has_oneshot()) return std::min(backoff, oneshot_backoff_max);
    if (!is_settled) return backoff;
    return has_oneshot() ? oneshot_poll_interval : unit_poll_interval;
  }

  /// True if a unit has got its first process since the last question. wait() does not watch it.
  [[nodiscard]] bool populated_changed() const {
    const auto has_process = [](const FollowedUnit& it) { return !it.group.is_empty(); };
    return std::cmp_not_equal(std::ranges::count_if(units_, has_process), populated_.size());
  }

  /// Waits until `limit` has passed, SIGTERM comes, or a unit seems to have ended. A unit may leave
  /// processes behind that go on, so its main process counts too.
  void wait(Duration limit) {
    for (const Instant end = os::now() + limit; !has_new_sigterm();) {
      const Duration left = end - os::now();
      if (left <= 0s) return;
      os::Cgroup::await_end_of_any(populated_, std::min<Duration>(left + 1ms, 1s));
      if (std::ranges::any_of(populated_, &os::Cgroup::is_empty) ||
          std::ranges::any_of(units_, &FollowedUnit::has_lost_main_process)) {
        backoff_ = unit_backoff_min;
        return;
      }
    }
  }

  /// Why a unit that has ended counts as failed. Empty: it does not.
  ///
  /// systemd reports success for a start that it has skipped, and forgets the rest when it unloads
  /// the unit. Only the guard can tell that from a unit that ran and exited between two polls.
  [[nodiscard]] std::string failure_of(const FollowedUnit& it) const {
    if (!it.has_start_job) return {};
    const std::string result = value_of(it.state, "Result");
    if (result != "success") return "failed with result " + result;
    const std::string conditions = "\n" + value_of(it.state, "ExecCondition");
    const bool has_passed_all = conditions.substr(conditions.rfind('\n')).contains(guard_mark) &&
                                TurnLog{name_}.has(TurnLog::permitted, it.unit.id());
    if (it.was_seen_started || has_passed_all || has_sigterm != 0) return {};
    return "did not start: either a start condition was not met or a dependency failed";
  }

  /// All units have ended. Prints which of them have failed, and returns the exit code.
  [[nodiscard]] int finish() const {
    bool has_failed = has_failed_job_;
    for (const FollowedUnit& it : units_) {
      const std::string failure = failure_of(it);
      if (failure.empty()) continue;
      print_error(fmt::format("{0} {1}; see `systemctl status {0}`", it.unit.name, failure));
      has_failed = true;
    }
    unlink(started_file_of(name_).c_str());
    return has_failed ? exit_code::try_again : exit_code::success;
  }

  std::string name_;
  std::vector<std::string> unit_names_;
  OneshotStop oneshots_;
  std::vector<FollowedUnit> units_;
  std::vector<os::Cgroup> populated_;  ///< The groups that had a process at the last question.
  Descriptor active_;     ///< Open while all units are active. See runner::ActiveSocket.
  Instant next_unit_at_;  ///< See OneshotStop::Deadlines::next_unit. Set at SIGTERM.
  Duration backoff_ = unit_backoff_min;
  bool is_stopping_ = false;  ///< SIGTERM has come, or a unit has ended or cannot start.
  bool is_leaving_ = false;  ///< SIGTERM has come, so another machine might start the service next.
  bool has_failed_job_ = false;  ///< systemd has refused to start a unit.
};

}  // namespace

int follow_units(const std::string& name, std::span<const Unit> units) {
  struct sigaction on_end{};
  on_end.sa_handler = [](int) { has_sigterm = 1; };
  on_end.sa_flags = SA_RESTART;  // poll(2) returns all the same
  sigaction(SIGTERM, &on_end, nullptr);
  return UnitFollower{name, units}.run();
}

}  // namespace duckduckgoose::cli
