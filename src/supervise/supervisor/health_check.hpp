#pragma once

#include <optional>
#include <string>

#include "supervise/supervisor/check.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "supervise/supervisor/step.hpp"

namespace duckduckgoose::supervise {

/// The states of a HealthCheck. stop() moves from any state to `off`.
struct HealthCheckStates {
  enum class State { off, waiting, running, killed };
  using enum State;
  static constexpr std::string_view machine = "health check";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // The command is not running.
      {off, "off", {waiting}},
      // Waiting until the next check is due.
      {waiting, "waiting", {running, off}},
      // A check is running, until it exits or times out.
      {running, "running", {waiting, killed, off}},
      // The check has been sent SIGKILL, which is repeated until it exits.
      {killed, "killed", {waiting, off}},
  });
};

/// Runs the health command repeatedly while the command is running.
class HealthCheck {
 public:
  /// Does nothing if the workload has no health command.
  void start(Step& step);
  void stop(Step& step);
  void on_timer(Step& step);
  /// Handles the response to Request::start_check. `ok` is true if the request reached the keeper.
  void on_start(Step& step, bool ok) { step.set(state_, ok ? State::running : State::waiting); }
  void on_exit(Step& step, const keeper::ProgramExited& exit, RestartPolicy& policy);
  /// Records that the check's process is dead. The keeper does not report the exit of a check that
  /// it kills along with the other programs.
  void on_dead(Step& step);

  /// True from when a check has survived SIGKILL until it is dead, even after stop().
  [[nodiscard]] bool is_stuck() const { return is_stuck_; }
  /// When the most recent check failed. None: it passed, or no check has run.
  [[nodiscard]] std::optional<Instant> failed_at() const { return failed_at_; }
  /// The result of the most recent check since start(), such as "exit code 7". Empty: it passed.
  /// None: no check has finished yet.
  [[nodiscard]] const std::optional<std::string>& verdict() const { return verdict_; }
  [[nodiscard]] bool is_passing() const { return verdict_ == ""; }
  /// True if the check has failed `retries` times in a row, or cannot be killed.
  [[nodiscard]] bool keeps_failing(int retries) const {
    return is_stuck_ || schedule_.failure_streak() >= retries;
  }
  /// The last output line of the most recent check, if it failed and checks are still running.
  [[nodiscard]] const std::string& last_line() const { return last_line_; }

 private:
  using State = HealthCheckStates::State;

  void set_verdict(Step& step, const std::string& verdict, const std::string& line);

  StateMachine<HealthCheckStates> state_;
  CheckSchedule schedule_;
  std::optional<Instant> failed_at_;
  std::optional<std::string> verdict_;
  std::string last_line_;
  bool is_stuck_ = false;
};

}  // namespace duckduckgoose::supervise
