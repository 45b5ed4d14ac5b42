#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// How the on-duck hook failed, such as "exit code 2". None: it succeeded.
using HookFailure = std::optional<std::string>;
/// Converts the on-duck hook's exit status to a HookFailure. `killed_after` is the hook's timeout,
/// if it was killed for exceeding it.
[[nodiscard]] HookFailure to_hook_failure(int exit_code, std::optional<Duration> killed_after);

/// The states of a LastHook.
struct LastHookStates {
  enum class State { done, due, interrupted };
  using enum State;
  static constexpr std::string_view machine = "last hook";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // There is nothing to undo until require() is called.
      {done, "done", {due}},
      // The hook runs when the work stops, and is retried with backoff until it succeeds.
      {due, "due", {done, interrupted}},
      // The hook is retried shortly, before the lease expires if possible.
      {interrupted, "interrupted", {done, due}},
  });
};

/// Tracks whether the on-duck hook, which undoes the work on this machine, needs to run. The
/// machine does not take a new lease until the hook has succeeded.
///
/// A run of the hook can be interrupted if the keeper stalls. This process then stops the work
/// itself, the keeper wakes up and does the same, and each might kill the hook that the other
/// started. An interrupted run does not count as a failure of the hook.
class LastHook {
 public:
  static constexpr Duration backoff_min = std::chrono::milliseconds{100};
  static constexpr Duration backoff_max = std::chrono::seconds{30};

  /// Marks the on-duck hook as due. Call it when the process starts and when the work starts,
  /// because from then on this machine might have something to undo.
  void require(Step& step);
  /// Records that the keeper will run the hook when the work stops. That run is treated as failed
  /// until the keeper reports its exit.
  void expect_run() { reported_failure_ = "no exit status was received"; }
  /// Handles the keeper's report that the hook has exited. `stops_standby`: the keeper stops the
  /// warm command if the hook failed.
  void on_exit(Step& step, const keeper::ProgramExited& exit, bool stops_standby);
  /// Records the result of one run and moves to the next state (see LastHookStates).
  void on_result(Step& step, const HookFailure& failure, bool was_interrupted);

  [[nodiscard]] bool is_due() const { return !state_.is(State::done); }
  [[nodiscard]] bool is_interrupted() const { return state_.is(State::interrupted); }
  /// The failure that the keeper reported. None: the hook succeeded. Between expect_run() and the
  /// report, the value is "no exit status was received".
  [[nodiscard]] const HookFailure& reported_failure() const { return reported_failure_; }
  /// The hook's most recent failure. None: it has never failed, or has succeeded since.
  [[nodiscard]] const HookFailure& failure() const { return failure_; }
  /// The failure to show to the user, which is usually failure(). With --warm, a failed hook makes
  /// the keeper stop the command, after which the machine can take a lease again. That failure is
  /// still returned here, because the hook might have left other cleanup unfinished.
  [[nodiscard]] const HookFailure& displayed_failure() const {
    return failure_ ? failure_ : warm_failure_;
  }

 private:
  using State = LastHookStates::State;

  StateMachine<LastHookStates> state_;
  Duration backoff_ = backoff_min;  ///< The delay before the next retry.
  HookFailure reported_failure_;
  HookFailure failure_;
  HookFailure warm_failure_;  ///< The failure that caused the warm command to be stopped.
};

}  // namespace duckduckgoose::supervise
