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
      // Only a warm command can be running. A lease schedules the work, and a last hook that is due
      // or was interrupted runs alone. If the keeper dies, the warm command is stopped.
      {idle, "idle", {scheduled, opening_hook, reopening, stopping}},
      // The event loop is about to begin the work, unless the lease goes or the keeper dies first.
      {scheduled, "scheduled", {opening, idle, stopping}},
      // The lease source and then the keeper are being asked to begin the work. Either can refuse.
      {opening, "opening", {active, idle}},
      // The same, but only the last hook is to run.
      {opening_hook, "opening_hook", {stopping, idle}},
      // The same for an interrupted last hook, while the lease is still held.
      {reopening, "reopening", {stopping, idle}},
      // The Service runs until the lease is revoked, gone or low, or the keeper is lost.
      {active, "active", {stopping}},
      // All programs are stopping, and then the last hook runs. The keeper reports the end.
      {stopping, "stopping", {idle}},
  });
};

/// Decides when the job of this machine runs. The keeper starts the programs, and stops them in
/// time even without being told (docs/safety.md).
///
/// The supervisor does no I/O: each event produces one Effects. The "last hook" is the on-duck
/// hook, and a "warm command" (--warm) also runs without a lease. Four smaller state machines hold
/// all other state: Service, HealthCheck, LastHook and Fallback.
class Supervisor {
 public:
  /// The process has started. With `has_orphans`, programs of an earlier run may still live.
  struct Started {
    bool has_orphans = false;
  };
  struct OrphansReaped {};  ///< All programs of the earlier run are dead.
  struct LeaseChanged {};   ///< The lease or the state of the keeper may have changed.
  /// This process is about to block on a disk write, so the watchdog thread must first get the
  /// present end of the lease.
  struct AboutToSave {};
  struct ShuttingDown {};  ///< The process is about to stop, and takes no lease any more.
  /// The answer to Effects::request, which the supervisor gets before any other event.
  struct Response {
    Request request{};
    bool ok = false;  ///< The lease source agrees, or the keeper has got the message.
  };
  /// The keeper has tried to take the addresses.
  struct AddressResult {
    bool ok = false;
    bool are_in_use = false;  ///< Another program has set one of them on this machine.
  };
  /// An address of --vip that another program had set on this machine is free again.
  struct AddressesFree {};
  /// A check outside the work has shown that the cause of the failed health checks is gone.
  struct HealthyAgain {};
  /// The answer to Effects::offer.
  struct OfferAnswered {
    GiveUpCause cause{};
    bool is_taken = false;  ///< Another machine takes the work.
  };
  /// The keeper does not answer, is dead, or comes late. So this process ends the work itself.
  struct KeeperLost {
    ReleaseReason why{};
  };
  /// The KeeperFallback has killed all programs, and has closed the addresses.
  struct AllKilled {
    bool keeper_is_dead = false;
  };
  /// The KeeperFallback has run the last hook.
  struct HookExited {
    HookFailure failure{};
    bool was_interrupted = false;  ///< The keeper has killed the hook.
    bool keeper_is_dead = false;
  };
  using Event =
      std::variant<Timer, Started, OrphansReaped, LeaseChanged, AboutToSave, ShuttingDown, Response,
                   AddressResult, AddressesFree, HealthyAgain, OfferAnswered, KeeperLost, AllKilled,
                   HookExited, keeper::WorkStopping, keeper::LastHookBegan, keeper::WorkUnkillable,
                   keeper::WorkEnded, keeper::ProgramExited>;

  /// `job` outlives this object. With a null `job` the supervisor starts nothing, and only waits
  /// until the programs of an earlier run are dead.
  Supervisor(const JobSettings* job, LogVocabulary words)
      : job_{job}, words_{std::move(words)}, service_{job} {}

  [[nodiscard]] Effects step(const Inputs& inputs, const Event& event);

  /// True if this machine may take a lease: no program of an earlier run lives, the on-duck hook is
  /// not due, and the command of --warm runs, if there is one.
  [[nodiscard]] bool is_clean() const {
    return !has_orphans_ && !last_hook_.is_due() && (!is_warm() || service_.command_runs());
  }
  /// True with --warm: the command runs all the time, and the hooks tell it when this machine has
  /// the lease.
  [[nodiscard]] bool is_warm() const { return job_ != nullptr && job_->programs.warm; }
  /// False if the last health check or the last run of the on-duck hook has failed, if a program
  /// survives SIGKILL, or if the work has failed on this machine lately (StandAside). On an idle
  /// machine a failed check counts only for StandAside::aside_time.
  [[nodiscard]] bool is_healthy(Instant now) const;
  /// The state of the job for people. Meaningful only while this machine has the lease.
  [[nodiscard]] Condition condition(Instant now) const;
  /// A program is still alive, although it got SIGKILL keeper::kill_timeout ago.
  [[nodiscard]] bool is_unkillable() const { return is_unkillable_; }
  /// True while this process kills the programs or runs the on-duck hook in place of the keeper.
  /// The process must not exit meanwhile, or the cleanup would stay incomplete.
  [[nodiscard]] bool is_falling_back() const {
    return fallback_.runs_hook() ||
           (fallback_.state() == Fallback::State::killing && !is_unkillable_);
  }

  [[nodiscard]] const Service& service() const { return service_; }
  [[nodiscard]] const LastHook& last_hook() const { return last_hook_; }
  [[nodiscard]] const StandAside& aside() const { return aside_; }
  /// The token of the last lease that this machine gave up because its health check had failed.
  [[nodiscard]] std::optional<Token> unhealthy_token() const { return unhealthy_token_; }

  /// The supervisor repeats its order to stop the work at this interval, until the keeper confirms.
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
    step.recovered = GiveUpCause::address_in_use;
  }
  static void on(Step& step, const HealthyAgain& /*again*/) {
    step.recovered = GiveUpCause::unhealthy;
  }
  void on(Step& step, const OfferAnswered& answer);
  void on(Step& step, const KeeperLost& lost);
  void on(Step& step, const AllKilled& killed);
  void on(Step& step, const HookExited& hook);
  void on(Step& step, const keeper::WorkStopping& stopping);
  void on(Step& step, const keeper::LastHookBegan& began);
  void on(Step& step, const keeper::WorkUnkillable& /*lives*/) { set_unkillable(step, is_open()); }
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
  void send_stop(Step& step, const Effects::Stop& order);
  void watch_keeper(Step& step);
  void finish_fallback(Step& step, const HookExited& hook);
  void count_hook(Step& step, const HookFailure& failure, bool was_interrupted);
  void release_lease(Step& step, bool ok);
  void close(Step& step, bool ok);
  void warn_if_outlived(Step& step, Instant dead) const;
  void set_unkillable(Step& step, bool is_unkillable);
  /// True if the keeper has got keeper::BeginWork, and the end of that work is still awaited.
  [[nodiscard]] bool is_open() const { return state_.is(State::active, State::stopping); }

  const JobSettings* job_;
  LogVocabulary words_;
  StateMachine<SupervisorStates> state_;
  Service service_;
  LastHook last_hook_;
  Fallback fallback_;
  StandAside aside_;
  std::optional<Token> unhealthy_token_;

  /// True from the moment the lease source knows that a program may run here, until the last hook
  /// has ended. While it is true, no release is sent.
  bool holds_lease_ = false;
  bool has_orphans_ = false;    ///< Programs of an earlier run may still live.
  bool is_unkillable_ = false;  ///< A program has survived SIGKILL for keeper::kill_timeout.
  /// The event ShuttingDown has arrived, so this machine takes no new lease.
  bool is_shutting_down_ = false;
  bool has_exited_ = false;   ///< Effects::exit was given, so no work begins any more.
  bool is_first_run_ = true;  ///< Neither the work nor the last hook has begun in this process.
  /// The end of the lease at the last attempt to begin the work. If too little of the lease was
  /// left then, the next attempt waits until a renewal has moved the end. None: there was no
  /// attempt under the present lease.
  std::optional<Instant> short_lease_;
  Effects::Stop stop_;  ///< The last order to stop, which Timer::stop sends again.
};

}  // namespace duckduckgoose::supervise
