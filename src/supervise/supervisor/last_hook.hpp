#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// How the on-duck hook has failed: "exit code 2". None: it has succeeded.
using HookFailure = std::optional<std::string>;
/// Turns the exit of the on-duck hook into a HookFailure. `killed_after` is the time limit of the
/// hook, if the hook was killed for exceeding it.
[[nodiscard]] HookFailure failure_of_hook(int exit_code, std::optional<Duration> killed_after);

/// The states of a LastHook.
struct LastHookStates {
  enum class State { done, due, interrupted };
  using enum State;
  static constexpr std::string_view machine = "last hook";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // There is nothing to undo, until require() is called.
      {done, "done", {due}},
      // The hook runs when the work ends, and again after a backoff until it succeeds.
      {due, "due", {done, interrupted}},
      // The hook runs again soon, if possible before the lease is gone.
      {interrupted, "interrupted", {done, due}},
  });
};

/// Tracks whether the on-duck hook, which undoes the work on this machine, has to run. The machine
/// takes no new lease until the hook has succeeded.
///
/// A run can be interrupted if the keeper was stalled. This process then ends the work in its
/// place, the keeper wakes up and does the same, and each may kill the hook that the other has
/// started. Such a run does not count as a failure of the hook.
class LastHook {
 public:
  static constexpr Duration backoff_min = std::chrono::milliseconds{100};
  static constexpr Duration backoff_max = std::chrono::seconds{30};

  /// Makes the on-duck hook due. To be called when the process starts and when the work starts,
  /// because this machine may have something to undo from then on.
  void require(Step& step);
  /// Notes that the keeper will run the hook when the work ends. That run counts as failed until
  /// the keeper reports its exit.
  void expect_run() { reported_ = "no exit status was received"; }
  /// The keeper reports the exit of the hook. `stops_standby`: if the hook has failed, the keeper
  /// ends the command of --warm.
  void on_exit(Step& step, const keeper::ProgramExited& exit, bool stops_standby);
  /// Records the result of a run of the hook, and moves to the next state (see LastHookStates).
  void on_result(Step& step, const HookFailure& failure, bool was_interrupted);

  [[nodiscard]] bool is_due() const { return !state_.is(State::done); }
  [[nodiscard]] bool is_interrupted() const { return state_.is(State::interrupted); }
  /// How the hook has failed, as the keeper has reported it. None: it has succeeded. From
  /// expect_run() until that report the value is "no exit status was received".
  [[nodiscard]] const HookFailure& reported() const { return reported_; }
  /// How the hook has failed last. None: the hook has not failed, or has succeeded since.
  [[nodiscard]] const HookFailure& failure() const { return failure_; }
  /// The failure of the hook that is shown to people. None: there is no failure. Usually the result
  /// is failure(). With --warm, a failed hook makes the keeper stop the command, and the machine
  /// may then take a lease again. That failure is still returned here, because the hook may have
  /// left other things undone.
  [[nodiscard]] const HookFailure& any_failure() const {
    return failure_ ? failure_ : warm_failure_;
  }

 private:
  using State = LastHookStates::State;

  StateMachine<LastHookStates> state_;
  Duration backoff_ = backoff_min;  ///< How long the next run waits after a failure.
  HookFailure reported_;
  HookFailure failure_;
  HookFailure warm_failure_;  ///< The failure for which the command of --warm was stopped.
};

}  // namespace duckduckgoose::supervise
