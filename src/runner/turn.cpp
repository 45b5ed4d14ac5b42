#include "runner/turn.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::runner {

Turn::Effects Turn::on_lease(Instant now, const Lease& lease) {
  Effects out;
  if (!std::exchange(lease_, lease)) {
    if (restart_at_ <= now) restart_at_.reset();
    enter(State::granted, out);
  }
  if (!lease.has_successor || !is_active()) return out;
  if (options_.keeps_handover_reason) reason_ = offer_.value_or(ReleaseReason::handover);
  successor_deadline_.reset();
  stop_work_or_end(now, out);
  return out;
}

void Turn::await_successor(Instant until) {
  if (is_active() && !successor_deadline_) successor_deadline_ = until;
}

/// Work that is already stopping has to hurry too.
Turn::Effects Turn::supersede(Instant now) {
  if (!lease_ || std::exchange(is_superseded_, true)) return {};
  Effects out = give_back(now, ReleaseReason::lease_ran_low);
  out.has_changed = true;
  return out;
}

Turn::Effects Turn::begin_work() {
  Effects out;
  if (state_.is(State::granted)) enter(offer_ ? State::offering : State::working, out);
  if (state_.is(State::handed_over)) enter(State::stopping, out);
  if (state_.is(State::hook_failed)) enter(State::retrying_hook, out);
  return out;
}

Turn::Effects Turn::on_work_ended(Instant now, bool ok) {
  Effects out{.confirms_stop = ok};
  if (!lease_) return out;
  if (offer_ && lease_->has_successor) {
    offer_.reset();
    out.is_offer_taken = true;
  }
  const bool has_expired = now >= lease_->until;
  if (!ok) {
    // If the machine was frozen past its lease, the watchdog thread has probably killed the hook.
    if (is_active() && has_expired) {
      note_lapse(now, out);
      reason_ = ReleaseReason::lease_ran_low;
    }
    reason_ = reason_.value_or(ReleaseReason::command_failed);
    offer_.reset();
    successor_deadline_.reset();
    out.request = Request::stop_renewing;
    out.has_changed = true;
    enter(State::hook_failed, out);
  } else if (out.is_offer_taken) {
    enter(State::handed_over, out);
  } else if (is_active() && !has_expired) {
    enter(State::granted, out);
  } else {
    end(now, out);
  }
  return out;
}

Turn::Effects Turn::give_back(Instant now, ReleaseReason why) {
  Effects out;
  if (!is_active()) return out;
  if (why == ReleaseReason::lease_ran_low) note_lapse(now, out);
  revoke(now, why, out);
  return out;
}

Turn::Effects Turn::offer(Instant now, ReleaseReason why) {
  Effects out;
  if (!is_active()) return out;
  if (why == ReleaseReason::handover && options_.ends_with_command) {
    // The command exited successfully, and all its children are dead. If there is no spare, the
    // lease returns to this machine. The next beat tells the keeper that the turn has ended.
    out = {.confirms_stop = true, .is_offer_taken = true};
    restart_at_ = now + restart_delay;
    end(now, out);
  } else if (!offer_) {
    offer_ = why;
    out.request = Request::offer;
    if (is_working()) enter(State::offering, out);
  }
  return out;
}

Turn::Effects Turn::withdraw_offer(Instant now) {
  if (is_active()) successor_deadline_ = now;
  return {};
}

Turn::Effects Turn::stand_aside(Instant until) {
  aside_until_ = until;
  return {.request = Request::ask};
}

Turn::Effects Turn::set_readiness(Readiness readiness) {
  return {.request =
              std::exchange(readiness_, readiness) == readiness ? Request::none : Request::ask};
}

Turn::Effects Turn::permit(Token token) {
  permitted_ = token;
  return {.has_changed = true};
}

Turn::Effects Turn::limit_work(Instant until) {
  work_limit_ = until;
  return {.has_changed = true};
}

Turn::Effects Turn::stop(Instant now, ReleaseReason why) {
  Effects out{.request = Request::ask};
  is_exiting_ = true;
  if (lease_) {
    revoke(now, why, out);
  } else {
    enter(State::releasing, out);
  }
  return out;
}

Turn::Effects Turn::await_release(Instant now, Instant until) {
  Effects out;
  if (!state_.is(State::releasing)) return out;
  release_deadline_ = std::min(until, release_deadline_.value_or(until));
  if (now >= *release_deadline_) enter(State::released, out);
  return out;
}

std::optional<Instant> Turn::deadline() const {
  if (!lease_) return state_.is(State::releasing) ? release_deadline_ : std::nullopt;
  if (state_.is(State::handed_over)) return Instant{};
  const Instant at = std::min({is_working() ? Instant::max() : lease_->until,
                               successor_deadline_.value_or(Instant::max()),
                               restart_at_.value_or(Instant::max())});
  return at == Instant::max() ? std::nullopt : std::optional{at};
}

/// Handles only the earliest deadline. If another has passed too, deadline() returns it next.
Turn::Effects Turn::on_deadline(Instant now) {
  const std::optional<Instant> at = deadline();
  if (!at || now < *at) return {};
  Effects out;
  if (!lease_) {
    out.has_changed = true;
    enter(State::released, out);
  } else if (at == successor_deadline_) {
    successor_deadline_.reset();
    out.request = Request::keep;
    if (std::exchange(offer_, std::nullopt)) out.is_offer_taken = false;
    if (is_working()) enter(State::working, out);
  } else if (at == restart_at_ && (is_working() || now < lease_->until)) {
    restart_at_.reset();
    out.request = Request::keep;
    out.has_changed = true;
  } else {
    end(now, out);
  }
  return out;
}

std::optional<supervise::LeaseSource::WorkLease> Turn::lease(Instant now) const {
  if (!lease_ || now < restart_at_) return std::nullopt;
  if (options_.needs_permit && permitted_ != lease_->token) return std::nullopt;
  supervise::LeaseSource::WorkLease lease{.until = std::min(lease_->until, work_limit_),
                                          .token = lease_->token,
                                          .delay_end = lease_->delay_end};
  if (is_active()) return lease;
  const ReleaseReason why = reason_.value_or(offer_.value_or(ReleaseReason::handover));
  lease.revocation = {.why = why,
                      .is_for_failure = is_failing_ && !offer_ && why == ReleaseReason::handover};
  if (is_superseded_)
    lease.revocation = {.why = ReleaseReason::lease_ran_low, .is_superseded = true};
  return lease;
}

/// This machine cannot wait for a successor, so any offer is dropped.
void Turn::revoke(Instant now, ReleaseReason why, Effects& out) {
  reason_ = reason_.value_or(why);
  offer_.reset();
  successor_deadline_.reset();
  out.has_changed = true;
  if (!stop_has_failed()) stop_work_or_end(now, out);
}

void Turn::stop_work_or_end(Instant now, Effects& out) {
  if (is_working()) {
    enter(State::stopping, out);
  } else {
    end(now, out);
  }
}

/// All the turn's processes are dead, so another machine can take over immediately.
void Turn::end(Instant now, Effects& out) {
  // A machine that was frozen past the end of its lease has had no chance to give it back.
  if (now >= lease_->until && !reason_ && !lease_->has_successor) note_lapse(now, out);
  out.request = Request::release;
  if (!stop_has_failed()) out.why = reason_.value_or(ReleaseReason::lease_ran_low);
  out.has_changed = true;
  lease_.reset();
  reason_ = offer_ = std::nullopt;
  successor_deadline_.reset();
  is_superseded_ = false;
  enter(is_exiting_ ? State::releasing : State::waiting, out);
}

void Turn::note_lapse(Instant now, Effects& out) const {
  if (!is_failing_ && !offer_) out.lapsed_at = std::min(now, lease_->until);
}

void Turn::enter(State state, Effects& out) {
  using enum State;
  state_.set(state, out.transitions);
  const auto check = [&out](bool holds, std::string_view what) {
    check_invariant(holds, what, out.violations);
  };
  check(has_lease() != state_.is(waiting, releasing, released), "only a turn has a lease");
  check(!is_active() || !(reason_ || is_exiting_), "a lease that is being given up is revoked");
  check(!offer_ || state_.is(granted, offering, stopping), "an offer ends with the work");
  check(!state_.is(offering) || offer_, "a turn that is offering has an offer");
  check(is_exiting_ || !state_.is(releasing, released), "only a stopping runner exits");
}

}  // namespace duckduckgoose::runner
