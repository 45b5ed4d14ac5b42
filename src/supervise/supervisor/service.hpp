#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "supervise/supervisor/health_check.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "supervise/supervisor/step.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::supervise {

/// The state of a job as people are told it.
struct Condition {
  names::ServiceState state{};
  std::string why{};  ///< The reason for `state`, as a clause. Empty: none is needed.
};

/// The states of a Service. stop() leads to `stopping` if a command is running, and otherwise to
/// `inactive`.
struct ServiceStates {
  enum class State { inactive, start_hook, start_command, running, stopping };
  using enum State;
  static constexpr std::string_view machine = "service";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // The job has not been started. start() skips the on-goose hook if there is none.
      {inactive, "inactive", {start_hook, start_command}},
      // The on-goose hook is due or running, until it succeeds.
      {start_hook, "start_hook", {start_command, inactive}},
      // The command is due, perhaps after a backoff, until the keeper is told to start it.
      {start_command, "start_command", {running, inactive}},
      // The command and the health checks are running, if the job has them. An exit restarts it.
      {running, "running", {start_command, stopping, inactive}},
      // The keeper or the KeeperFallback is stopping the command.
      {stopping, "stopping", {inactive}},
  });
};

/// Starts the parts of a job in order while this machine has the lease, and restarts the command
/// when it exits. The parts are the addresses of --vip, the on-goose hook, the command, and the
/// health checks.
///
/// If the hook or the health checks fail, the state stays, and an offer follows. A hook that was
/// killed at its timeout counts as failed once it has exited. If the request for the addresses, the
/// hook or the command cannot be sent to the keeper, the state stays, and the request is repeated
/// after 1 s.
///
/// The addresses are taken first: in `start_hook`, or in `start_command` if the job has no hook. If
/// an address cannot be taken, or is lost later, the state stays, and an offer follows. After
/// retry() the addresses are taken again.
///
/// An offer (Effects::offer) asks for another machine to take the work. If a machine takes it, the
/// lease is revoked, and stop() follows. Otherwise retry() follows.
///
/// The command does not always start again. With --on-exit `stop`, or with --once, this process
/// exits. With --on-exit `handover`, or in a crash loop, an offer comes first.
///
/// A command of --warm (a standby) may run in all states, and the table treats its job like a job
/// without a command. If a warm command dies, the state does not change, and no offer is made.
/// Instead an active service gives the lease back, and the command starts again after a backoff.
class Service {
 public:
  using State = ServiceStates::State;

  explicit Service(const JobSettings* job);

  /// Starts the first part of the job. To be called after the keeper was told that programs are
  /// about to start (Request::begin).
  void start(Step& step);
  /// Starts the part that is due. To be called when Timer::start expires.
  void start_next(Step& step);
  /// Schedules the next start after a backoff, unless all parts run already. To be called when no
  /// other machine has accepted the offer to take the work.
  void retry(Step& step);
  /// Cancels all pending starts and the health checks. To be called when the keeper or the
  /// KeeperFallback begins to end the programs.
  void stop(Step& step);
  /// Returns to `inactive`. To be called when all programs are dead and the addresses are removed.
  void reset(Step& step);
  void on_addresses_removed(Step& step);

  void on_response(Step& step, Request request, bool ok);
  /// The keeper has tried to take the addresses. `are_in_use`: another program has set one here.
  void on_addresses(Step& step, bool ok, bool are_in_use);
  void on_hook_timeout(Step& step) const;
  void on_hook_exit(Step& step, int exit_code);
  void on_command_exit(Step& step, const keeper::ProgramExited& exit);
  /// The command of --warm is dead.
  void on_warm_command_lost(Step& step, int exit_code);
  void on_health_timer(Step& step) { health_.on_timer(step); }
  void on_check_exit(Step& step, int exit_code) { health_.on_exit(step, exit_code, policy_); }

  [[nodiscard]] State state() const { return state_.get(); }
  [[nodiscard]] bool is_active() const { return !state_.is(State::inactive, State::stopping); }
  [[nodiscard]] bool command_runs() const {
    return is_warm_ ? warm_command_runs_
                    : has_command_ && state_.is(State::running, State::stopping);
  }
  /// True if this machine has the addresses of --vip. Without --vip, true while the job is started.
  [[nodiscard]] bool has_addresses() const { return has_addresses_; }
  /// True if the command has run for so long that its earlier failures are over.
  [[nodiscard]] bool is_stable(Instant now) const {
    return command_runs() && policy_.uptime(now) >= RestartPolicy::soon;
  }
  /// How the command keeps ending, as a clause. Empty: the command has not ended too early twice in
  /// a row, or is stable now.
  [[nodiscard]] std::string crash_loop(Instant now) const;
  /// True if the last two runs of the command each failed within 2 minutes, and the current run has
  /// not yet lasted twice as long as the last one, or 2 minutes. This also detects crashes that are
  /// too far apart for crash_loop().
  [[nodiscard]] bool keeps_crashing(Instant now) const;
  /// True if the recent failure with this cause was a start timeout, and a longer attempt is in
  /// progress or still to come.
  [[nodiscard]] bool might_be_slow_start(GiveUpCause cause, Instant now) const;
  /// Says whether the job starts, runs or fails. Meaningful only while is_active().
  [[nodiscard]] Condition condition(Instant now, const JobSettings& job) const;
  [[nodiscard]] const HealthCheck& health() const { return health_; }
  [[nodiscard]] RestartPolicy& restart_policy() { return policy_; }

  /// How often the command has started, and how it has ended.
  struct Counts {
    std::uint64_t starts = 0;
    wire::Tally exits{{"success", 0}, {"failure", 0}, {"stopped", 0}};
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  [[nodiscard]] Duration hook_timeout(const Step& step) const;
  void on_command_start(Step& step);
  void note_exit(Step& step, const keeper::ProgramExited& exit);
  void restart_or_offer(Step& step, int exit_code);

  bool has_command_;
  bool is_warm_;
  StateMachine<ServiceStates> state_;
  bool has_addresses_ = false;
  bool warm_command_runs_ = false;  ///< The command of --warm runs, whatever `state_` is.
  RestartPolicy policy_;
  HealthCheck health_;
  Counts counts_;
  /// How many runs of the command in a row have ended although they should have gone on. Unlike the
  /// counts of `policy_`, this one decides nothing, and is only shown.
  int bad_exits_ = 0;
  std::string last_exit_;   ///< How the last of these runs has ended, as a clause.
  int short_runs_ = 0;      ///< The consecutive failed runs for keeps_crashing(), at most 2.
  Duration last_uptime_{};  ///< How long the last run of the command lasted.
};

}  // namespace duckduckgoose::supervise
