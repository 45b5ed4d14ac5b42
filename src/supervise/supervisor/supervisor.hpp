#pragma once

#include <chrono>
#include <optional>
#include <variant>

#include "supervise/supervisor/fallback.hpp"
#include "supervise/supervisor/last_hook.hpp"
#include "supervise/supervisor/service.hpp"
#include "supervise/supervisor/stand_aside.hpp"
#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// The states of the "work": all programs that run under one lease.
struct SupervisorStates {
  enum class State { idle, scheduled, opening, opening_hook, reopening, active, stopping };
  using enum State;
  static constexpr std::string_view machine = "supervisor";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // Only a warm command can be running. Getting a lease schedules the work. A last hook that is
      // due or was interrupted runs on its own. If the keeper dies, the warm command is stopped.
      {idle, "idle", {scheduled, opening_hook, reopening, stopping}},
      // The work is about to begin, unless the lease is lost or the keeper dies first.
      {scheduled, "scheduled", {opening, idle, stopping}},
      // The lease source and then the keeper are being asked to begin the work. Either can refuse.
      {opening, "opening", {active, idle}},
      // Like `opening`, but only the last hook will run.
      {opening_hook, "opening_hook", {stopping, idle}},
      // Like `opening_hook`, but for an interrupted last hook, while the lease is still held.
      {reopening, "reopening", {stopping, idle}},
      // The Service runs until the lease is revoked, lost or nearly expired, or the keeper is lost.
      {active, "active", {stopping}},
      // All programs are stopping, and then the last hook runs. The keeper reports completion.
      {stopping, "stopping", {idle}},
  });
};

/// Decides when this machine's workload runs. The keeper starts the programs, and stops them in
/// time even without being told to (docs/internals/safety.md).
///
/// The supervisor does no I/O: each event produces one Effects. The "last hook" is the on-duck
/// hook, and a "warm command" (--warm) also runs without a lease. Four smaller state machines hold
/// all other state: Service, HealthCheck, LastHook and Fallback.
class Supervisor {
 public:
  /// The process has started. `has_orphans`: programs from an earlier run might still be alive.
  struct Started {
    bool has_orphans = false;
  };
  struct OrphansReaped {};  ///< All programs from the earlier run are dead.
  struct LeaseChanged {};   ///< The lease or the keeper's state might have changed.
  /// This process is about to block on a disk write, so the watchdog thread needs the lease's
  /// current expiry time first.
  struct AboutToSave {};
  struct ShuttingDown {};  ///< The process is shutting down and must not take another lease.
  /// The response to Effects::request. It is delivered before any other event.
  struct Response {
    Request request{};
    bool ok = false;  ///< The lease source agreed, or the message reached the keeper.
  };
  /// The result of the keeper's attempt to add the virtual IPs.
  struct AddressResult {
    bool ok = false;
    bool are_in_use = false;  ///< Another program has added one of them to this machine.
  };
  /// A virtual IP that another program had added to this machine is free again.
  struct AddressesFree {};
  /// A check outside the work has shown that whatever made the health checks fail is resolved.
  struct HealthyAgain {};
  /// The response to Effects::offer.
  struct OfferAnswered {
    GiveUpCause cause{};
    bool is_taken = false;  ///< Another machine is taking over the work.
  };
  /// The keeper is unresponsive, dead or late, so this process must stop the work itself.
  struct KeeperLost {
    ReleaseReason why{};
  };
  /// The KeeperFallback has killed all programs and blocked traffic to the virtual IPs.
  struct AllKilled {
    bool keeper_is_dead = false;
  };
  /// The KeeperFallback has run the last hook.
  struct HookExited {
    HookFailure failure{};
    bool was_interrupted = false;  ///< The keeper killed the hook.
    bool keeper_is_dead = false;
  };
  using Event =
      std::variant<Timer, Started, OrphansReaped, LeaseChanged, AboutToSave, ShuttingDown, Response,
                   AddressResult, AddressesFree, HealthyAgain, OfferAnswered, KeeperLost, AllKilled,
                   HookExited, keeper::WorkStopping, keeper::LastHookBegan, keeper::WorkUnkillable,
                   keeper::WorkEnded, keeper::ProgramExited>;

  /// `workload` must outlive this object. If it is null, the supervisor starts nothing and only
  /// waits for the programs of an earlier run to die.
  Supervisor(const WorkloadSettings* workload, LogVocabulary phrases)
      : workload_{workload}, phrases_{std::move(phrases)}, service_{workload} {}

  [[nodiscard]] Effects step(const Inputs& inputs, const Event& event);

  /// True if this machine can take a lease: no program from an earlier run is alive, the on-duck
  /// hook is not due, and the warm command, if any, is running.
  [[nodiscard]] bool is_clean() const {
    return !has_orphans_ && !last_hook_.is_due() && (!is_warm() || service_.is_command_running());
  }
  /// True with --warm: the command runs all the time, and the hooks tell it when this machine has
  /// the lease.
  [[nodiscard]] bool is_warm() const {
    return workload_ != nullptr && workload_->programs.warm_stop_timeout;
  }
  /// False if the last health check or the last run of the on-duck hook failed, if a program has
  /// survived SIGKILL, if the command keeps crashing (LateCrashes), or if the work failed on this
  /// machine recently (StandAside). On an idle machine, a failed check expires after
  /// StandAside::stand_aside_time.
  [[nodiscard]] bool is_healthy(Instant now) const;
  /// The workload's state, as shown to the user. Meaningful only while this machine holds the
  /// lease.
  [[nodiscard]] Condition condition(Instant now) const;
  /// True if a program has survived SIGKILL for keeper::kill_timeout.
  [[nodiscard]] bool is_unkillable() const { return is_unkillable_; }
  /// A clause on what has survived SIGKILL, and so keeps the work from stopping. Empty: nothing
  /// has.
  [[nodiscard]] std::string why_stuck() const;
  /// True while this process is killing the programs or running the on-duck hook on the keeper's
  /// behalf. Exiting during that time would leave the cleanup incomplete.
  [[nodiscard]] bool is_falling_back() const {
    return fallback_.is_running_hook() ||
           (fallback_.state() == Fallback::State::killing && !is_unkillable_);
  }

  [[nodiscard]] const Service& service() const { return service_; }
  [[nodiscard]] const LastHook& last_hook() const { return last_hook_; }
  [[nodiscard]] const StandAside& stand_aside() const { return stand_aside_; }
  /// The token of the last lease that this machine gave up because its health check failed.
  [[nodiscard]] std::optional<Token> unhealthy_token() const { return unhealthy_token_; }

  /// How often the stop order is resent until the keeper confirms it.
  static constexpr Duration resend_interval = std::chrono::milliseconds{20};

 private:
  using State = SupervisorStates::State;

  void on(Step& step, Timer timer);
  void on(Step& step, const Started& started);
  void on(Step& step, const OrphansReaped& reaped);
  void on(Step& step, const LeaseChanged& changed);
  void on(Step& step, const AboutToSave& /*save*/) { fallback_.follow_lease(step, holds_lease_); }
  void on(Step& /*step*/, const ShuttingDown& /*stop*/) { is_shutting_down_ = true; }
  void on(Step& step, const Response& response);
  void on(Step& step, const AddressResult& it) {
    service_.on_addresses(step, it.ok, it.are_in_use);
  }
  static void on(Step& step, const AddressesFree& /*free*/) {
    step.resolved_cause = GiveUpCause::address_in_use;
  }
  static void on(Step& step, const HealthyAgain& /*again*/) {
    step.resolved_cause = GiveUpCause::unhealthy;
  }
  void on(Step& step, const OfferAnswered& answer);
  void on(Step& step, const KeeperLost& lost);
  void on(Step& step, const AllKilled& killed);
  void on(Step& step, const HookExited& hook);
  void on(Step& step, const keeper::WorkStopping& stopping);
  void on(Step& step, const keeper::LastHookBegan& began);
  void on(Step& step, const keeper::WorkUnkillable& /*lives*/) {
    set_unkillable(step, has_open_work());
  }
  void on(Step& step, const keeper::WorkEnded& ended);
  void on(Step& step, const keeper::ProgramExited& exit);

  [[nodiscard]] bool is_lease_long_enough(Step& step);
  void open(Step& step);
  void on_acquired(Step& step, bool ok);
  void on_begun(Step& step);
  void abort_opening(Step& step);
  void start_warm_command(Step& step) const;
  void try_last_hook(Step& step);
  [[nodiscard]] bool open_for_hook(Step& step);

  void stop(Step& step);
  void stop_superseded(Step& step, ReleaseReason why);
  void send_stop(Step& step, const Effects::Stop& order);
  void watch_keeper(Step& step);
  void finish_fallback(Step& step, const HookExited& hook);
  void record_hook_result(Step& step, const HookFailure& failure, bool was_interrupted);
  void release_lease(Step& step, bool ok);
  void close(Step& step, bool ok);
  void warn_if_outlived(Step& step, Instant dead) const;
  void set_unkillable(Step& step, bool is_unkillable);
  /// True from sending keeper::BeginWork until that work is reported to have ended.
  [[nodiscard]] bool has_open_work() const { return state_.is(State::active, State::stopping); }

  const WorkloadSettings* workload_;
  LogVocabulary phrases_;
  StateMachine<SupervisorStates> state_;
  Service service_;
  LastHook last_hook_;
  Fallback fallback_;
  StandAside stand_aside_;
  std::optional<Token> unhealthy_token_;

  /// True from the moment the lease source knows that a program might run here, until the last hook
  /// has finished. No release is sent during that time.
  bool holds_lease_ = false;
  bool has_orphans_ = false;    ///< Programs from an earlier run might still be alive.
  bool is_unkillable_ = false;  ///< A program has survived SIGKILL for keeper::kill_timeout.
  bool is_shutting_down_ = false;
  bool has_exited_ = false;   ///< Effects::exit has been issued, so no more work starts.
  bool is_first_run_ = true;  ///< Neither the work nor the last hook has begun in this process.
  /// The lease's expiry time at the last attempt to start the work. If too little time was left,
  /// the next attempt waits for a renewal. None: there has been no attempt under the current lease.
  std::optional<Instant> tried_lease_end_;
  Effects::Stop stop_order_;  ///< The last stop order, which Timer::stop resends.
};

}  // namespace duckduckgoose::supervise
