#include "supervise/supervisor/last_hook.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace duckduckgoose::supervise {

HookFailure to_hook_failure(int exit_code, std::optional<Duration> killed_after) {
  if (exit_code == 0) return std::nullopt;
  return os::hook_failure_text(exit_code, killed_after);
}

void LastHook::require(Step& step) {
  if (state_.is(State::done) && step.workload != nullptr && step.workload->has_last_hook())
    step.set(state_, State::due);
}

void LastHook::on_exit(Step& step, const keeper::ProgramExited& exit, bool stops_standby) {
  reported_failure_ = to_hook_failure(exit.exit_code, exit.killed_after);
  if (!reported_failure_ || stops_standby) warm_failure_ = reported_failure_;
  if (!reported_failure_ || !stops_standby) return;
  step.warn("hook",
            step.phrases.last_hook + " failed (" + *reported_failure_ + "); stopping the command");
}

void LastHook::on_result(Step& step, const HookFailure& failure, bool was_interrupted) {
  if (state_.is(State::done)) return;
  step.out.status_changed = true;
  if (failure && was_interrupted) {
    step.set(state_, State::interrupted);
    return step.wake_after(Timer::last_hook, backoff_min);
  }
  failure_ = failure;
  step.set(state_, failure ? State::due : State::done);
  const LogVocabulary& phrases = step.phrases;
  if (failure) {
    step.warn("hook",
              fmt::format("{} failed ({}); {} will not {} until a retry succeeds",
                          phrases.last_hook, *failure, phrases.self, phrases.acquire_phrase),
              "on-duck");
    step.wake_after(Timer::last_hook, backoff_);
    backoff_ = std::min(2 * backoff_, backoff_max);
    return;
  }
  step.info("hook", phrases.last_hook + " succeeded");
  step.forget({"on-duck", "on-duck starts"});
  backoff_ = backoff_min;
}

}  // namespace duckduckgoose::supervise
