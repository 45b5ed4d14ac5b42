#include "supervise/supervisor/health_check.hpp"

#include <chrono>
#include <utility>

#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

namespace {

/// How long a check gets to exit after SIGKILL, before the signal is repeated.
constexpr Duration kill_interval = std::chrono::seconds{2};

}  // namespace

void HealthCheck::start(Step& step) {
  if (step.workload->programs.health_check.empty()) return;
  step.set(state_, State::waiting);
  verdict_.reset();
  schedule_.reset(step.in.now, step.workload->health_interval);
  on_timer(step);
}

void HealthCheck::stop(Step& step) {
  step.set(state_, State::off);
  step.cancel(Timer::health);
  last_line_.clear();
}

/// A check that is blocked on a dead disk cannot be killed. The command is left running in that
/// case, because no other machine can take over until all processes on this one are dead.
void HealthCheck::on_timer(Step& step) {
  if (state_.is(State::waiting)) {
    step.out.request = Request::start_check;
    schedule_.on_attempt_start(step.in.now);
    return step.wake_after(Timer::health, step.workload->health_timeout);
  }
  if (state_.is(State::killed)) {
    failed_at_ = step.in.now;
    is_stuck_ = true;
    set_verdict(step, "it timed out and cannot be killed", "");
    step.warn("health", "the health check timed out and cannot be killed", "health command");
  }
  step.set(state_, State::killed);
  step.out.kill = keeper::ProgramKind::health;
  step.wake_after(Timer::health, kill_interval);
}

void HealthCheck::on_dead(Step& step) {
  if (std::exchange(is_stuck_, false)) step.out.status_changed = true;
}

/// A check that connects to the virtual IP fails while a dead link withholds the address. The goose
/// moves the service if a spare's link works, and any other move would achieve nothing.
void HealthCheck::on_exit(Step& step, const keeper::ProgramExited& exit, RestartPolicy& policy) {
  const int exit_code = exit.exit_code;
  on_dead(step);
  if (state_.is(State::off)) return;
  const Instant now = step.in.now;
  const bool was_too_slow = state_.is(State::killed) && exit_code != 0;
  step.set(state_, State::waiting);
  const std::string how = check_verdict(step.workload->programs.health_check,
                                        was_too_slow ? std::nullopt : std::optional{exit_code},
                                        step.in.check_output, step.workload->health_timeout);
  const bool ok = how.empty();
  step.wake_at(Timer::health, schedule_.on_attempt_end(now, ok));
  failed_at_ = ok ? std::nullopt : std::optional{now};
  const bool counts = ok || (!schedule_.is_extra() && !exit.was_unplugged);
  if (counts && policy.on_check_result(now, ok)) step.out.offer = GiveUpCause::unhealthy;
  if (ok) {
    step.resolved_cause = GiveUpCause::unhealthy;
    return set_verdict(step, "", "");
  }
  set_verdict(step, how, last_line_of(step.in.check_output));
  if (schedule_.failure_streak() == step.workload->health_retries) step.out.status_changed = true;
  if (!counts) return;
  // Most programs fail their first few checks, so those failures are not logged as warnings.
  if (policy.is_starting(now)) {
    return step.info("health",
                     "the health check has not passed yet: " + how +
                         "; there is no failover during the first " +
                         wire::format_duration(policy.start_timeout()) +
                         " after startup (--start-timeout)" + output_suffix(last_line_),
                     "health at start");
  }
  step.warn("health",
            "the health check failed: " + how + "; " + policy.failed_checks_text() +
                output_suffix(last_line_),
            "health command");
}

void HealthCheck::set_verdict(Step& step, const std::string& verdict, const std::string& line) {
  if (verdict_ != verdict || last_line_ != line) step.out.status_changed = true;
  verdict_ = verdict;
  last_line_ = line;
}

}  // namespace duckduckgoose::supervise
