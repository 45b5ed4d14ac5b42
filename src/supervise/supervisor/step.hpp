#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/state_machine.hpp"
#include "log/settings.hpp"
#include "supervise/supervisor/lease_source.hpp"
#include "supervise/supervisor/workload_settings.hpp"

/// The inputs and effects of one Supervisor step, shared by its state machines.
namespace duckduckgoose::supervise {

/// Log phrases that differ between a node and a runner (`run --name`). The examples are a node's.
struct LogVocabulary {
  std::string self;            ///< This process: "this node".
  std::string owner;           ///< The owner of the programs: "the goose".
  std::string acquire_phrase;  ///< The phrase for taking the lease: "become the goose".
  /// The phrase for refusing the lease after a failure: "this node stays a duck".
  std::string stand_aside_phrase;
  std::string no_successor_phrase;  ///< There is no successor: "no other node can be the goose".
  /// DUCK_CAUSE for the on-duck hook when it runs at process startup: "its node starts".
  std::string startup_cause;
  /// DUCK_CAUSE for the on-duck hook when the keeper stops the work on its own initiative: "its
  /// node could not stay the goose".
  std::string late_cause;
  /// What the log calls the on-duck hook. A command that uses the library (docs/library.md) needs a
  /// different name, because its hook is built in rather than configured by the user.
  std::string last_hook = "the on-duck hook";
  /// How an operator restarts the command.
  std::string restart_advice = "restart this node (`systemctl restart duckduckgoose`)";
};

/// The values that the driver refreshes before each step.
struct Inputs {
  Instant now;
  /// The current lease. None: this machine does not hold one.
  std::optional<LeaseSource::WorkLease> lease{};
  Duration promise{};  ///< See LeaseSource::promise().
  bool keeper_responds = false;
  bool keeper_is_silent = false;     ///< There is a keeper, but it is not responding.
  bool watchdog_has_killed = false;  ///< The watchdog thread has started killing all programs.
  std::string_view check_output{};   ///< The tail of the output of the last finished health check.
  /// A clause on how a unit failed in the command's last run. Empty: that is unknown.
  std::string_view unit_failure{};
  /// Until when the command waits or has waited for a package upgrade, before it starts its units.
  std::optional<Instant> wait_end{};
  bool waits_for_unit = false;  ///< The command has units, and not all of them are active.

  /// True if this machine holds a lease that has neither expired nor been revoked.
  [[nodiscard]] bool may_run() const { return lease && !lease->revocation && now < lease->until; }
};

/// The supervisor's timers. Each expiry is delivered as an event.
enum class Timer : std::uint8_t {
  start,          ///< Start the work, or its next program.
  start_timeout,  ///< The on-goose hook has timed out.
  health,         ///< The next health check is due, or the current one has timed out.
  /// Stop the command: the lease has been revoked, and Revocation::at has been reached.
  revocation,
  stop,          ///< Resend the stop order to the keeper.
  fallback,      ///< The keeper should have killed all programs by now.
  last_hook,     ///< Retry the on-duck hook.
  warm_restart,  ///< Restart the warm command.
};
inline constexpr std::size_t timer_count = 8;

/// Requests from the supervisor to its lease source or keeper. The driver responds to each with a
/// Supervisor::Response.
enum class Request : std::uint8_t {
  acquire,           ///< Asks the lease source to keep the lease until the work has ended.
  prepare_hook,      ///< Prepares to run the last hook alone, without asking the lease source.
  acquire_for_hook,  ///< Like `prepare_hook`, but also asks the lease source as `acquire` does.
  begin,             ///< Tells the keeper that programs are about to start: Effects::begin.
  // The remaining requests also go to the keeper.
  take_addresses,
  start_hook,
  start_command,
  start_check,
  start_warm_command,
};

/// True for the requests that precede Request::begin, and do not go to the keeper.
[[nodiscard]] constexpr bool precedes_begin(Request request) {
  using enum Request;
  return request == acquire || request == prepare_hook || request == acquire_for_hook;
}

/// Why this machine wants another one to take over the work.
enum class GiveUpCause : std::uint8_t {
  hook_failed,  ///< The on-goose hook failed.
  unhealthy,
  address_refused,
  address_in_use,  ///< Another program has added one of the virtual IPs to this machine.
  command_ended,   ///< The command succeeded, and --on-exit is `handover`.
  command_failed,  ///< The command failed, and --on-exit is `handover`.
  crash_loop,
  late_crashes,  ///< See LateCrashes.
  warm_crash,    ///< A warm command crashed while it was active. No offer is made for this.
};

/// The actions that the driver performs after a step, in the order in which they are declared.
struct Effects {
  struct LogEntry {
    LogLevel level{};
    std::string event{};
    /// Empty: the problem identified by `topic` has been resolved.
    std::string message{};
    /// The key under which a repeating entry is throttled (Log::repeat). Empty: no throttling.
    std::string topic{};
    std::optional<int> exit_code{};
  };
  /// When the keeper must kill the command, and the reason to give the last hook.
  struct Stop {
    Instant deadline;
    /// The reason passed to the on-duck hook. None: use the reason from Effects::begin.
    std::optional<ReleaseReason> why{};
    bool is_superseded = false;  ///< See keeper::EndWork::is_superseded.
  };
  /// Tells the process to shut down and exit with this code.
  struct Exit {
    int code = 0;
    ReleaseReason why{};
  };

  std::array<std::optional<Instant>, timer_count> wake_at{};  ///< Instant::max() cancels a timer.
  std::vector<LogEntry> log{};
  std::vector<Transition> transitions{};  ///< This step's state changes, for the log.

  // These effects are for the KeeperFallback.
  bool disarm_watchdog = false;
  /// Arms the watchdog thread to kill all programs at this time.
  std::optional<Instant> arm_watchdog{};
  /// Kills all programs. The driver reports completion with Supervisor::AllKilled.
  bool kill_all = false;
  /// Removes the containment, such as the cgroup, because the keeper and its programs are dead.
  bool remove_containment = false;
  /// Runs the on-duck hook with this reason. The driver reports Supervisor::HookExited.
  std::optional<ReleaseReason> run_hook{};

  /// This machine must not get a lease before this time. The lease source is told before
  /// `work_ended`, because it could otherwise grant the next lease immediately.
  std::optional<Instant> aside_until{};
  std::optional<Request> request{};
  std::optional<keeper::BeginWork> begin{};   ///< The payload of Request::begin, without variables.
  std::optional<keeper::ProgramKind> kill{};  ///< Tells the keeper to kill a timed-out program.
  /// Tells the lease source that all programs are dead. False: the cleanup might be incomplete.
  /// None: there is nothing to report.
  std::optional<bool> work_ended{};
  std::optional<Stop> stop{};  ///< Tells the keeper to stop the work.
  /// Gives up the lease for this reason, because this machine cannot keep it.
  std::optional<ReleaseReason> give_back{};
  /// Offers the lease to other machines. The result arrives as Supervisor::OfferAnswered.
  std::optional<GiveUpCause> offer{};
  LeaseSource::Takers takers = LeaseSource::Takers::any;  ///< Who can accept `offer`.
  bool status_changed = false;  ///< Something that `status` shows has changed.
  std::optional<Exit> exit{};
  bool reconcile = false;  ///< The driver must send a LeaseChanged event, with fresh Inputs.
};

/// A Supervisor step in progress: its inputs, and the effects collected so far.
struct Step {
  /// Null: this process has no workload, and only waits for the programs of an earlier run to die.
  const WorkloadSettings* workload = nullptr;
  const LogVocabulary& phrases;
  const Inputs& in;
  Effects out{};
  /// The kind of failure that this step has shown to be resolved, such as `unhealthy` after a
  /// successful health check.
  std::optional<GiveUpCause> resolved_cause{};

  /// Changes the state of one of the supervisor's state machines, and records the transition.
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
  /// Ends the throttling of these topics, so that their next lines are written immediately.
  void forget(std::initializer_list<const char*> topics) {
    for (const char* const topic : topics) info({}, {}, topic);
  }
};

}  // namespace duckduckgoose::supervise
