#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/state_machine.hpp"
#include "log/settings.hpp"
#include "supervise/supervisor/job_settings.hpp"
#include "supervise/supervisor/lease_source.hpp"

/// The inputs and the effects of one step of the Supervisor, which its state machines share.
namespace duckduckgoose::supervise {

/// The phrases of the log that differ between a node and a runner (`run --name`). Each member's
/// comment quotes the phrase of a node.
struct LogVocabulary {
  std::string self;   ///< This process: "this node".
  std::string owner;  ///< The owner of the programs: "the goose".
  std::string begin;  ///< The phrase for taking the lease: "become the goose".
  /// The words for refusing the lease after a failure: "this node stays a duck".
  std::string stays_away;
  std::string nobody_else;  ///< The words if no successor exists: "no other node can be the goose".
  /// The reason that the on-duck hook gets in the variable DUCK_CAUSE when it runs at the start of
  /// the process: "its node starts".
  std::string has_started;
  /// The reason that the on-duck hook gets in the variable DUCK_CAUSE if the keeper ends the work
  /// on its own: "its node could not stay the goose".
  std::string was_late;
  /// The name of the on-duck hook in the log. The name differs for a command that uses the library
  /// (docs/library.md), because that hook is built in, and the user has set none.
  std::string last_hook = "the on-duck hook";
};

/// The facts that the driver reads anew before each step.
struct Inputs {
  Instant now;
  /// The present lease. None: this machine has no lease.
  std::optional<LeaseSource::WorkLease> lease{};
  Duration promise{};  ///< The failover time that applies to the lease: LeaseSource::promise().
  bool keeper_answers = false;
  bool keeper_is_silent = false;     ///< There is a keeper, and it does not answer.
  bool watchdog_has_killed = false;  ///< The watchdog thread has begun to kill all programs.
  std::string_view check_output{};  ///< The end of the output of the last health check that exited.

  /// This machine has a lease that is neither over nor revoked.
  [[nodiscard]] bool may_run() const { return lease && !lease->end && now < lease->until; }
};

/// The timers of a supervisor. A timer that has expired is an event.
enum class Timer : std::uint8_t {
  start,          ///< The work begins, or its next program starts.
  start_timeout,  ///< The on-goose hook has taken too long.
  health,         ///< The next health check is due, or the present one has taken too long.
  /// The command has to stop now: the lease is revoked, and Revocation::at has come.
  hold,
  stop,          ///< The keeper is told again that the work has to stop.
  fallback,      ///< The keeper should have killed all programs by now.
  last_hook,     ///< The on-duck hook runs again.
  warm_restart,  ///< The command of --warm starts again.
};
inline constexpr std::size_t timers = 8;

/// The requests of a supervisor to its lease source or its keeper. The driver answers each request
/// with a Supervisor::Response.
enum class Request : std::uint8_t {
  acquire,           ///< Asks the lease source to keep the lease until the work has ended.
  prepare_hook,      ///< Prepares a run of only the last hook. The lease source is not asked.
  acquire_for_hook,  ///< Like `prepare_hook`, but also asks the lease source as `acquire` does.
  begin,             ///< Tells the keeper that programs are about to start: Effects::begin.
  // The other requests go to the keeper, too.
  take_addresses,
  start_hook,
  start_command,
  start_check,
  start_warm_command,
};

/// True for the requests that precede Request::begin, and do not go to the keeper.
[[nodiscard]] constexpr bool prepares_begin(Request request) {
  using enum Request;
  return request == acquire || request == prepare_hook || request == acquire_for_hook;
}

/// The reason why this machine wants another one to take the work.
enum class GiveUpCause : std::uint8_t {
  hook_failed,  ///< The on-goose hook has failed.
  unhealthy,
  address_refused,
  address_in_use,  ///< Another program has set one of the addresses on this machine.
  command_ended,   ///< The command has succeeded, and --on-exit is `handover`.
  command_failed,  ///< The command has failed, and --on-exit is `handover`.
  crash_loop,
};

/// The work of the driver after a step. The driver does the work in the order of the members.
struct Effects {
  /// An entry of the log.
  struct LogEntry {
    LogLevel level{};
    std::string event{};
    /// The text of the entry. Empty: the problem that `topic` names is over.
    std::string message{};
    /// The key under which a repeating entry is throttled (Log::repeat). Empty: no throttling.
    std::string topic{};
    std::optional<int> exit_code{};
  };
  /// The time at which the keeper kills the command, and the reason for the last hook.
  struct Stop {
    Instant deadline;
    /// The reason that the on-duck hook gets. None: the hook gets the reason in Effects::begin.
    std::optional<ReleaseReason> why{};
  };
  /// The process is to stop, and to exit with this code.
  struct Exit {
    int code = 0;
    ReleaseReason why{};
  };

  std::array<std::optional<Instant>, timers> wake_at{};  ///< Instant::max() cancels a timer.
  std::vector<LogEntry> log{};
  std::vector<Transition> transitions{};  ///< The changes of state in this step, for the log.

  // These effects are for the KeeperFallback.
  bool disarm_watchdog = false;
  /// Arms the watchdog thread to kill all programs at this time.
  std::optional<Instant> arm_watchdog{};
  /// Kills all programs. The driver reports the end with Supervisor::AllKilled.
  bool kill_all = false;
  /// Removes the containment, such as the cgroup, because the keeper and its programs are dead.
  bool remove_containment = false;
  /// Runs the on-duck hook with this reason. The driver reports Supervisor::HookExited.
  std::optional<ReleaseReason> run_hook{};

  /// This machine must not get a lease before this time. The lease source hears of it before
  /// `work_ended`, because it could otherwise give the next lease at once.
  std::optional<Instant> aside_until{};
  std::optional<Request> request{};
  std::optional<keeper::BeginWork> begin{};   ///< The message of Request::begin, without variables.
  std::optional<keeper::ProgramKind> kill{};  ///< The keeper kills this program, which is too slow.
  /// Tells the lease source that all programs are dead. The value is false if the cleanup may be
  /// incomplete. None: there is nothing to tell.
  std::optional<bool> work_ended{};
  std::optional<Stop> stop{};  ///< The keeper has to end the work.
  /// Gives the lease back for this reason, because this machine cannot keep it.
  std::optional<ReleaseReason> give_back{};
  /// Offers the lease to other machines for this cause. The answer is Supervisor::OfferAnswered.
  std::optional<GiveUpCause> offer{};
  bool status_changed = false;  ///< The state that `status` shows of the Supervisor has changed.
  std::optional<Exit> exit{};
  bool reconcile = false;  ///< The driver must send a LeaseChanged event, with fresh Inputs.
};

/// One step of the Supervisor while it runs: the inputs, and the effects so far.
struct Step {
  /// The settings of the job. Null: this process has no job, and only waits until the programs of
  /// an earlier run are dead.
  const JobSettings* job = nullptr;
  const LogVocabulary& words;
  const Inputs& in;
  Effects out{};
  /// The kind of failure that this step has shown to be over: for example `unhealthy` after a
  /// successful health check. None: the step has shown no such thing.
  std::optional<GiveUpCause> recovered{};

  /// Changes the state of one of the supervisor's machines.
  void set(auto& machine, auto state) { machine.set(state, out.transitions); }
  void wake_at(Timer timer, Instant at) { out.wake_at.at(std::size_t(timer)) = at; }
  void wake_after(Timer timer, Duration delay) { wake_at(timer, in.now + delay); }
  void cancel(Timer timer) { wake_at(timer, Instant::max()); }
  void info(std::string event, std::string message, std::string topic = {}) {
    out.log.push_back({LogLevel::info, std::move(event), std::move(message), std::move(topic)});
  }
  void warn(std::string event, std::string message, std::string topic = {}) {
    out.log.push_back({LogLevel::warn, std::move(event), std::move(message), std::move(topic)});
  }
};

}  // namespace duckduckgoose::supervise
