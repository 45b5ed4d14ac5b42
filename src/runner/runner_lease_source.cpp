#include "runner/runner_lease_source.hpp"

namespace duckduckgoose::runner {

bool RunnerLeaseSource::try_begin_work() {
  if (has_lease()) set_unconfirmed_stop(true);
  return is_working_ = has_lease();
}

void RunnerLeaseSource::on_work_ended(bool ok) {
  is_working_ = false;
  if (ok) set_unconfirmed_stop(false);
  if (!has_lease()) return;
  const bool is_offer_taken = on_answer_ && has_successor();
  if (is_offer_taken) std::exchange(on_answer_, {})(true);
  if (!ok) {
    stop_has_failed_ = true;
    // If the machine was frozen past its lease, the watchdog thread has probably killed the hook.
    if (!release_reason_ && !has_successor() && net::Loop::now() >= *until()) {
      record_lapse();
      release_reason_ = ReleaseReason::lease_ran_low;
    }
    if (!release_reason_) release_reason_ = ReleaseReason::command_failed;
    stop_renewing();
    arm_timer();
    return listener_.on_change();
  }
  if (!is_offer_taken) return end_lease_if_over();
  // Deferred until the supervisor stands aside in its next step. Otherwise this runner would
  // request a new lease.
  end_timer_ = loop_.timer_at(net::Loop::now(), [this] { end_lease_if_over(); });
}

/// give_back() does nothing if the work is already stopping, but that stop has to hurry too.
void RunnerLeaseSource::supersede() {
  if (!has_lease() || is_superseded()) return;
  superseded_token_ = held_token();
  give_back(ReleaseReason::lease_ran_low, {});
  listener_.on_change();
}

void RunnerLeaseSource::stand_aside(Instant until) {
  aside_until_ = until;
  on_aside_changed();
}

void RunnerLeaseSource::set_ready(bool is_ready, bool is_unchecked) {
  if (is_ready == is_ready_ && is_unchecked == is_unchecked_) return;
  is_ready_ = is_ready;
  is_unchecked_ = is_unchecked;
  on_aside_changed();
}

void RunnerLeaseSource::end_lease_if_over() {
  if (!has_lease() || is_working_) return;
  const bool is_over = release_reason_ || has_successor() || net::Loop::now() >= *until();
  return is_over ? end_lease() : arm_timer();
}

}  // namespace duckduckgoose::runner
