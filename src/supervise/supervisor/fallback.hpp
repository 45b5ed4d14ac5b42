#pragma once

#include <optional>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// The states of a Fallback. Unless this process is running the hook, begin() moves to `killing`,
/// and the state returns to `keeper` once the keeper has finished stopping the work.
struct FallbackStates {
  enum class State { keeper, keeper_hook, killing, own_hook, own_hook_last, waiting };
  using enum State;
  static constexpr std::string_view machine = "fallback";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // The keeper is responsible for killing the programs in time, backed by the watchdog thread.
      {keeper, "keeper", {keeper_hook, killing}},
      // The keeper is running the last hook.
      {keeper_hook, "keeper_hook", {keeper, killing}},
      // This process is killing all programs. It then runs the last hook, if that is due.
      {killing, "killing", {own_hook, waiting, keeper}},
      // This process is running the last hook.
      {own_hook, "own_hook", {own_hook_last, waiting}},
      // Like `own_hook`, but the keeper has already finished its part.
      {own_hook_last, "own_hook_last", {waiting}},
      // The keeper has yet to finish its part.
      {waiting, "waiting", {keeper, killing}},
  });
};

/// Tracks which process stops the work (the command and its hooks). Normally that is the keeper. If
/// the keeper is late, unresponsive or dead, this process stops the work itself. The command must
/// be dead before the lease expires, but the last hook (--on-duck) can take longer.
class Fallback {
 public:
  using State = FallbackStates::State;

  /// Records when the lease expires. If `is_working` (programs might be running), also moves the
  /// watchdog thread's deadline to just before that time.
  void follow_lease(Step& step, bool is_working);
  /// Returns true if the keeper's deadline to kill all programs has passed. Otherwise sets
  /// Timer::fallback and returns false.
  [[nodiscard]] bool is_keeper_late(Step& step);
  /// Delays the fallback until the event loop has read the keeper's pending messages. Call it when
  /// Timer::fallback expires. Returns false if it has rearmed the timer for another loop pass.
  [[nodiscard]] bool is_inbox_drained(Step& step);

  void on_keeper_hook(Step& step);
  /// Takes over from the keeper and kills all programs.
  void begin(Step& step, ReleaseReason why);
  void run_hook(Step& step);
  void on_keeper_done(Step& step) { step.set(state_, State::own_hook_last); }
  /// Records that this process has finished its part of the fallback.
  void finish(Step& step) { step.set(state_, State::waiting); }
  void reset(Step& step);
  void disarm_watchdog(Step& step);

  [[nodiscard]] State state() const { return state_.get(); }
  [[nodiscard]] bool is_running_hook() const {
    return state_.is(State::own_hook, State::own_hook_last);
  }
  /// True until the command is known to have exited.
  [[nodiscard]] bool may_command_be_alive() const {
    return state_.is(State::keeper, State::killing);
  }
  [[nodiscard]] ReleaseReason reason() const { return reason_; }
  /// The expiry time of the current or most recent lease, plus the workload's takeover delay.
  [[nodiscard]] Instant lease_end() const { return lease_end_; }

 private:
  StateMachine<FallbackStates> state_;
  ReleaseReason reason_{};  ///< Why this process took over, as passed to begin().
  Instant lease_end_;
  std::optional<Instant> watchdog_at_;  ///< When the watchdog thread fires. None: it is disarmed.
  /// Event loop passes to wait before this process kills the command itself. If this process was
  /// stalled, the keeper's report might still be unread.
  int loop_passes_left_ = 0;
};

}  // namespace duckduckgoose::supervise
