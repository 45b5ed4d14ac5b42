#include "elector/library_granter.hpp"

#include <algorithm>

namespace duckduckgoose::elector {

namespace {

/// A program that is finishing its work after its lease sends `over` together with `blocks`.
bool is_idle(const names::RunnerRequest& request) {
  using enum names::ClaimState;
  return (request.is == waits || request.is == over) && !request.blocks;
}

bool is_waiting(const names::RunnerRequest& request) {
  return is_idle(request) && request.is == names::ClaimState::waits;
}

}  // namespace

void LibraryGranter::follow(const LeaseElector& elector, bool is_active) {
  if (lease_.token != elector.token()) lease_ = {.token = elector.token()};
  lease_.until = elector.until().value_or(lease_.until);
  lease_.is_superseded = lease_.is_superseded || elector.is_superseded();
  lease_.is_active = is_active && !lease_.is_superseded;
}

/// A program accepts only the response to its latest request. Once it has said that it is idle, no
/// earlier response can therefore make it start.
names::RunnerResponse LibraryGranter::on_request(Instant now, const names::RunnerHello& program,
                                                 const names::RunnerRequest& request) {
  note_request(now, program.run, request);
  names::RunnerResponse response{.number = request.number};
  const Duration lasts = std::clamp(lease_.until - program.delay - now, Duration{0}, hold_max_);
  // A program that is still waiting for this token has missed the grant, if there was one.
  const bool can_begin = is_waiting(request) && request.token != lease_.token && lease_.is_active &&
                         lasts == hold_max_;
  if (!is_open(now)) {
    if (!can_begin || !is_lease_unused()) return response;
    grant_ = {.program = program.run, .token = lease_.token};
  } else if (program.run != grant_.program) {
    return response;
  } else if (is_idle(request) && !can_begin) {
    confirm_stop(now);
    return response;
  } else if (lease_.is_superseded || request.blocks) {
    response.superseded = lease_.is_superseded;
    return response;
  }
  // A response without any time still carries `end`, but extends nothing.
  if (lasts > Duration{0}) {
    grant_.works_until = now + lasts;
    grant_.open_until = std::max(grant_.open_until, grant_.works_until + program.delay);
  }
  grant_.is_short = lasts < hold_max_;
  response.token = grant_.token;
  response.lasts = lasts;
  response.promise = hold_max_;
  response.cluster_id = ClusterId{grant_.token.value};  // so no token is rejected as too low
  response.end = !lease_.is_active;
  return response;
}

void LibraryGranter::on_disconnect(const ProgramId& program) { programs_.erase(program); }

void LibraryGranter::note_request(Instant now, const ProgramId& program,
                                  const names::RunnerRequest& request) {
  if (is_idle(request) && !is_waiting(request)) return on_disconnect(program);
  Program& it = programs_[program];
  it.asked_at = now;
  it.is_waiting = is_waiting(request);
}

/// A program that ends its turn for no reason of ours, and keeps waiting, might be unable to do the
/// work. Without a pause, this machine would win the lease again before any spare had seen it free.
void LibraryGranter::confirm_stop(Instant now) {
  grant_.open_until = now;
  grant_.is_stop_confirmed = true;
  const auto program = programs_.find(grant_.program);
  if (program != programs_.end() && lease_.is_active && !grant_.is_short)
    program->second.yields_until = now + yield_time;
}

/// A program that never confirms its stop has crashed or hung, and might do so in every turn on
/// this machine. After a short grant, the store is to blame instead.
Instant LibraryGranter::aside_until() const {
  const bool is_abandoned = grant_.token != Token{} && !grant_.is_stop_confirmed;
  return is_abandoned && !grant_.is_short ? grant_.open_until + yield_time : Instant{};
}

bool LibraryGranter::has_program(Instant now, bool is_waiting) const {
  return std::ranges::any_of(programs_, [&](const auto& it) {
    return it.second.is_waiting == is_waiting && now < it.second.asked_at + silence_max;
  });
}

bool LibraryGranter::wants_lease(Instant now) const {
  const auto yields = [now](const auto& it) { return now < it.second.yields_until; };
  return has_program(now, true) && now >= aside_until() && std::ranges::none_of(programs_, yields);
}

std::optional<ReleaseReason> LibraryGranter::why_release(Instant now) const {
  if (!lease_.is_active || is_open(now)) return std::nullopt;
  if (is_lease_unused())
    return wants_lease(now) ? std::nullopt : std::optional{ReleaseReason::command_ended};
  if (grant_.is_short) return ReleaseReason::lease_ran_low;
  return grant_.is_stop_confirmed ? ReleaseReason::command_ended : ReleaseReason::command_failed;
}

std::optional<Instant> LibraryGranter::deadline(Instant now) const {
  std::optional<Instant> next;
  const auto consider = [&](Instant at) {
    if (at > now) next = std::min(at, next.value_or(at));
  };
  consider(grant_.works_until);
  consider(grant_.open_until);
  consider(aside_until());
  for (const auto& [id, program] : programs_) {
    consider(program.asked_at + silence_max);
    consider(program.yields_until);
  }
  return next;
}

LibraryGranter::Activity LibraryGranter::activity(Instant now) const {
  if (is_open(now)) {
    if (!programs_.contains(grant_.program)) return Activity::lost;
    return lease_.is_active && now < grant_.works_until ? Activity::working : Activity::finishing;
  }
  // A program can still be finishing a turn that this machine's previous runner granted.
  if (has_program(now, false)) return Activity::finishing;
  return has_program(now, true) ? Activity::waiting : Activity::absent;
}

}  // namespace duckduckgoose::elector
