#include "supervise/supervisor/health_check.hpp"

#include <utility>

#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

std::string too_slow_text(Duration timeout) {
  return "it was too slow, and was killed after " + wire::format_duration(timeout) +
         " (DUCK_HEALTH_TIMEOUT)";
}

void HealthCheck::start(Step& step) {
  if (step.job->programs.health.empty()) return;
  step.set(state_, State::waiting);
  verdict_.reset();
  on_timer(step);
}

void HealthCheck::stop(Step& step) {
  step.set(state_, State::off);
  step.cancel(Timer::health);
}

/// A check that waits for a dead disk cannot be killed. No other machine could take the work then,
/// because this one has to wait until all its processes are dead. So the command goes on.
void HealthCheck::on_timer(Step& step) {
  if (state_.is(State::waiting)) {
    step.out.request = Request::start_check;
    next_at_ = step.in.now + interval;
    return step.wake_after(Timer::health, step.job->health_timeout);
  }
  if (state_.is(State::killed)) {
    failed_at_ = step.in.now;
    set_verdict(step, "it cannot be killed");
    step.warn("health", "the health command failed: it cannot be killed", "health command");
  }
  step.set(state_, State::killed);
  step.out.kill = keeper::ProgramKind::health;
  step.wake_after(Timer::health, interval);
}

void HealthCheck::on_exit(Step& step, int exit_code, RestartPolicy& policy) {
  if (state_.is(State::off)) return;
  const Instant now = step.in.now;
  const bool was_too_slow = state_.is(State::killed);
  step.set(state_, State::waiting);
  step.wake_at(Timer::health, next_at_);
  failed_at_ = exit_code == 0 ? std::nullopt : std::optional{now};
  if (policy.check_ended(now, exit_code == 0)) step.out.offer = GiveUpCause::unhealthy;
  if (exit_code == 0) {
    step.recovered = GiveUpCause::unhealthy;
    return set_verdict(step, "");
  }
  const std::string how =
      was_too_slow ? too_slow_text(step.job->health_timeout) : os::how_ended(exit_code);
  step.warn("health", "the health command failed: " + how + ", " + policy.failed_checks_text(now),
            "health command");
  set_verdict(step, how);
}

void HealthCheck::set_verdict(Step& step, const std::string& verdict) {
  if (std::exchange(verdict_, verdict) != verdict) step.out.status_changed = true;
}

}  // namespace duckduckgoose::supervise
