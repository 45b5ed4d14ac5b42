#pragma once

#include <cstdint>
#include <optional>

#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// Tracks which process ends the work (the command and its hooks). Normally the keeper does that.
/// If the keeper is late, silent or dead, this process "takes over", and ends the work itself. The
/// command must be dead before the lease ends. The last hook (--on-duck) may take longer.
///
/// | state            | means                          | event               | next state       |
/// |------------------|--------------------------------|---------------------|------------------|
/// | keeper           | the keeper kills in time, or   | its hook begins     | keeper_hook      |
/// |                  | else the watchdog thread does  | ... watchdog fired  | keeper_hook_late |
/// | keeper_hook      | the keeper runs the last hook  |                     |                  |
/// | keeper_hook_late | the watchdog may have hit it   |                     |                  |
/// | killing          | this process kills all         | run_hook()          | own_hook         |
/// |                  |                                | finish(): no hook   | waiting          |
/// | own_hook         | this process runs the hook     | the keeper is done  | own_hook_last    |
/// |                  |                                | finish()            | waiting          |
/// | own_hook_last    | only this hook is left         | finish()            | waiting          |
/// | waiting          | the keeper has to end its part |                     |                  |
///
/// begin() leads to `killing`, but not while this process runs the hook. When the keeper is done
/// and this process runs no hook, reset() leads back to `keeper`.
class Takeover {
 public:
  enum class State : std::uint8_t {
    keeper,
    keeper_hook,
    keeper_hook_late,
    killing,
    own_hook,
    own_hook_last,
    waiting
  };

  /// Notes the present end of the lease. If `is_at_work` (programs may be running), the deadline at
  /// which the watchdog thread kills the programs moves to just before that end.
  void follow_lease(Step& step, bool is_at_work);
  /// Returns true if the keeper's deadline to kill all programs has passed. Otherwise sets
  /// Timer::takeover and returns false.
  [[nodiscard]] bool is_keeper_late(Step& step);
  /// Delays a takeover until the event loop has read the waiting messages of the keeper. To be
  /// called when Timer::takeover expires. True: the messages are read. False: the timer is set
  /// again, for one more pass of the loop.
  [[nodiscard]] bool has_read_all(Step& step);

  void on_keeper_hook(Step& step);
  /// This process takes over, and kills all programs.
  void begin(Step& step, ReleaseReason why);
  void run_hook(Step& step);
  void on_keeper_done() { state_ = State::own_hook_last; }
  /// This process has done its part of the takeover.
  void finish() { state_ = State::waiting; }
  void reset(Step& step);
  void disarm_watchdog(Step& step);

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] bool runs_hook() const {
    return state_ == State::own_hook || state_ == State::own_hook_last;
  }
  /// The command has not ended yet, or its end is not known yet.
  [[nodiscard]] bool command_may_live() const {
    return state_ == State::keeper || state_ == State::killing;
  }
  [[nodiscard]] ReleaseReason reason() const { return reason_; }
  /// The end of the present lease, or of the last one, with the overtime of the job.
  [[nodiscard]] Instant lease_end() const { return lease_end_; }

 private:
  State state_ = State::keeper;
  ReleaseReason reason_{};  ///< Why this process has taken over: the argument of the last begin().
  Instant lease_end_;
  std::optional<Instant> watchdog_at_;  ///< When the watchdog thread kills. None: it is disarmed.
  /// Passes of the event loop to wait before this process kills the command itself. If this process
  /// was stalled, the keeper's report may still be unread.
  int passes_to_wait_ = 0;
};

}  // namespace duckduckgoose::supervise
