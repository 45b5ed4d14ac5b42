#include "supervise/supervisor/fallback.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::supervise {

namespace {

/// The number of event loop passes needed to read all pending input. One is not enough, because an
/// expired timer can be handled before a readable socket.
constexpr int passes_to_read_all = 2;

}  // namespace

void Fallback::follow_lease(Step& step, bool is_working) {
  if (!step.in.lease) return;
  lease_end_ = step.in.lease->until +
               (step.workload != nullptr ? step.workload->safe_takeover_delay() : Duration{0});
  if (step.workload != nullptr && step.workload->is_delay_default)
    lease_end_ = std::clamp(step.in.lease->delay_end, step.in.lease->until, lease_end_);
  if (!is_working || !may_command_be_alive()) return;
  const Instant at = keeper::KillDeadlines{lease_end_, step.in.promise}.watchdog_thread;
  if (std::exchange(watchdog_at_, at) != at) step.out.arm_watchdog = at;
}

bool Fallback::is_keeper_late(Step& step) {
  if (!state_.is(State::keeper)) return false;
  const Instant deadline = keeper::KillDeadlines{lease_end_, step.in.promise}.event_loop;
  if (step.in.now >= deadline || step.in.watchdog_has_killed) return true;
  loop_passes_left_ = passes_to_read_all;
  step.wake_at(Timer::fallback, deadline);
  return false;
}

bool Fallback::is_inbox_drained(Step& step) {
  if (loop_passes_left_ == 0) return true;
  --loop_passes_left_;
  step.wake_after(Timer::fallback, Duration{0});
  return false;
}

/// The hook is allowed to outlive the lease, so nothing must kill it when the lease expires. The
/// watchdog can fire until this step's effects are applied, and then kills the hook or keeps it
/// from starting. Disarming it would erase that fact, so it is postponed indefinitely instead.
void Fallback::on_keeper_hook(Step& step) {
  step.set(state_, State::keeper_hook);
  step.out.arm_watchdog = watchdog_at_ = Instant::max();
  step.cancel(Timer::fallback);
}

void Fallback::begin(Step& step, ReleaseReason why) {
  step.set(state_, State::killing);
  reason_ = why;
  step.out.kill_all = true;
}

void Fallback::run_hook(Step& step) {
  step.set(state_, State::own_hook);
  step.out.run_hook = reason_;
}

void Fallback::reset(Step& step) {
  step.set(state_, State::keeper);
  disarm_watchdog(step);
}

void Fallback::disarm_watchdog(Step& step) {
  step.out.disarm_watchdog = true;
  watchdog_at_.reset();
}

}  // namespace duckduckgoose::supervise
