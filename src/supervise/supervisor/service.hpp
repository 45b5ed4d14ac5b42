#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "supervise/supervisor/health_check.hpp"
#include "supervise/supervisor/late_crashes.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "supervise/supervisor/step.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::supervise {

/// The state of a workload, as shown to the user.
struct Condition {
  names::ServiceState state{};
  std::string why{};  ///< The reason for `state`, as a clause. Empty: none is needed.
  /// The state is `failing` only because of a health check that has retries left.
  bool is_tolerated = false;
};

/// The states of a Service. stop() moves to `stopping` if a command is running, and otherwise to
/// `inactive`.
struct ServiceStates {
  enum class State { inactive, start_hook, start_command, running, stopping };
  using enum State;
  static constexpr std::string_view machine = "service";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // The workload has not been started. start() skips the on-goose hook if there is none.
      {inactive, "inactive", {start_hook, start_command}},
      // The on-goose hook is due or running, until it succeeds.
      {start_hook, "start_hook", {start_command, inactive}},
      // The command is waiting to start, perhaps for a backoff. The state ends when the keeper is
      // told to start it.
      {start_command, "start_command", {running, inactive}},
      // The command and the health checks, if any, are running. The command is restarted if it
      // exits.
      {running, "running", {start_command, stopping, inactive}},
      // The keeper or the KeeperFallback is stopping the command.
      {stopping, "stopping", {inactive}},
  });
};

/// Starts the parts of a workload in order while this machine holds the lease, and restarts the
/// command when it exits. The parts are the virtual IPs, the on-goose hook, the command and the
/// health checks.
///
/// If the hook or the health checks fail, the state does not change and an offer is made. A hook
/// that was killed at its timeout counts as failed once it has exited. If a request for the
/// addresses, the hook or the command cannot be sent to the keeper, the state does not change and
/// the request is retried after 1 s.
///
/// The addresses are added first: in `start_hook`, or in `start_command` if the workload has no
/// hook. If an address cannot be added or is lost later, the state does not change and an offer is
/// made. The addresses are added again after retry().
///
/// An offer (Effects::offer) asks another machine to take over the work. If one accepts, the lease
/// is revoked and stop() is called. Otherwise retry() is called.
///
/// The command is not always restarted. With --on-exit `stop` or with --once, this process exits.
/// With --on-exit `handover`, in a crash loop or after repeated LateCrashes, an offer is made
/// first.
///
/// A warm command (--warm, also called a standby) can run in any state, and the state table treats
/// its workload as having no command. If a warm command dies, the state does not change and no
/// offer is made. Instead, an active service gives up the lease, and the command restarts after a
/// backoff.
class Service {
 public:
  using State = ServiceStates::State;

  explicit Service(const WorkloadSettings* workload);

  /// Starts the first part of the workload. Call it after telling the keeper that programs are
  /// about to start (Request::begin).
  void start(Step& step);
  /// Starts the part that is due. Call it when Timer::start expires.
  void start_next(Step& step);
  /// Schedules the next start after a backoff, unless all parts are already running. Call it when
  /// no other machine has accepted the offer.
  void retry(Step& step);
  /// Call it when another machine has accepted the offer.
  void on_moved(Instant now, GiveUpCause cause);
  /// Cancels all pending starts and the health checks. Call it when the keeper or the
  /// KeeperFallback begins stopping the programs.
  void stop(Step& step);
  /// Returns to `inactive`. Call it once all programs are dead and the addresses have been removed.
  void reset(Step& step);
  void on_addresses_removed(Step& step);

  void on_response(Step& step, Request request, bool ok);
  /// Handles the result of adding the addresses. `are_in_use`: another program has added one here.
  void on_addresses(Step& step, bool ok, bool are_in_use);
  void on_hook_timeout(Step& step) const;
  void on_hook_exit(Step& step, int exit_code);
  /// `is_turn_ending`: the keeper is stopping the work, which can include a warm command.
  void on_command_exit(Step& step, const keeper::ProgramExited& exit, bool is_turn_ending);
  void on_warm_command_lost(Step& step, os::RunResult result);
  void on_health_timer(Step& step) { health_.on_timer(step); }
  void on_check_exit(Step& step, const keeper::ProgramExited& exit) {
    note_wait(step);
    health_.on_exit(step, exit, policy_);
  }
  void on_check_dead(Step& step) { health_.on_dead(step); }
  /// Notes that the command's units have become active, and logs that a command whose restarts were
  /// throttled has become stable. Call it after every event.
  void note_progress(Step& step);

  [[nodiscard]] State state() const { return state_.get(); }
  [[nodiscard]] bool is_active() const { return !state_.is(State::inactive, State::stopping); }
  [[nodiscard]] bool is_command_running() const {
    return is_warm_ ? is_warm_running_ : has_command_ && state_.is(State::running, State::stopping);
  }
  /// True if this machine has the virtual IPs. Without --vip, true once the workload has been
  /// started.
  [[nodiscard]] bool has_addresses() const { return has_addresses_; }
  /// True if the command has been running long enough for earlier failures to be disregarded.
  [[nodiscard]] bool is_stable(Instant now) const {
    return is_command_running() && has_come_up_ &&
           policy_.uptime(now) >= RestartPolicy::stable_uptime;
  }
  /// When the service last entered State::running.
  [[nodiscard]] Instant running_since() const { return running_since_; }
  /// A clause that describes how the command keeps exiting. Empty: it has not exited prematurely
  /// twice in a row, or has since become stable.
  [[nodiscard]] std::string crash_loop_text(Instant now) const;
  /// True if the command is waiting for a restart after a failure, or keeps exiting.
  [[nodiscard]] bool is_restarting(Instant now) const;
  /// True if the last two runs of the command each failed within 2 minutes, and the current run has
  /// lasted neither 2 minutes nor twice as long as the previous run. This also detects crashes that
  /// are too far apart for crash_loop_text().
  [[nodiscard]] bool keeps_crashing(Instant now) const;
  /// A clause that reports the LateCrashes of the current turn. Empty: there is nothing to report.
  [[nodiscard]] std::string late_crash_text(Instant now) const;
  /// A clause on the last crash: "its command failed with exit code 1 after 20 s".
  [[nodiscard]] const std::string& last_crash_text() const { return last_crash_; }
  /// True if the recent failure with this cause was a start timeout, and a longer attempt is in
  /// progress or still to come.
  [[nodiscard]] bool might_be_slow_start(GiveUpCause cause, Instant now) const;
  /// Whether the workload is starting, running or failing. Meaningful only while is_active().
  [[nodiscard]] Condition condition(Instant now, const WorkloadSettings& workload) const;
  [[nodiscard]] const HealthCheck& health() const { return health_; }

  /// How often the command has started, and how often it has exited with each outcome.
  struct Counts {
    std::uint64_t starts = 0;
    wire::Tally exits{{"success", 0}, {"failure", 0}, {"stopped", 0}};
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  [[nodiscard]] Duration hook_timeout(const Step& step) const;
  void on_command_start(Step& step);
  void enter_running(Step& step);
  void note_wait(const Step& step);
  [[nodiscard]] os::RunResult result_of(const Step& step, int exit_code) const;
  void note_exit(Step& step, os::RunResult result, bool left_orphans);
  void restart_or_offer(Step& step, os::RunResult result);

  bool has_command_;
  bool is_warm_;
  StateMachine<ServiceStates> state_;
  Instant running_since_;
  bool has_addresses_ = false;
  bool is_warm_running_ = false;  ///< The warm command is running, regardless of `state_`.
  bool has_come_up_ = false;  ///< The command's units, if any, have been active since it started.
  RestartPolicy policy_;
  LateCrashes late_crashes_;
  HealthCheck health_;
  Counts counts_;
  /// The number of consecutive unexpected exits. Unlike the counts in `policy_`, this one is only
  /// for display.
  int bad_exits_ = 0;
  std::string last_exit_;          ///< A clause that describes the last such exit.
  std::string last_crash_;         ///< See last_crash_text().
  bool is_log_throttled_ = false;  ///< The command's latest start might not have been logged.
  int short_runs_ = 0;             ///< The consecutive failed runs for keeps_crashing(), at most 2.
  Duration last_uptime_{};         ///< How long the last run of the command lasted.
};

}  // namespace duckduckgoose::supervise
