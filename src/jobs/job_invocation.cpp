#include "jobs/job_invocation.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::jobs {

namespace {

using std::chrono::milliseconds;

constexpr Duration retry_delay = milliseconds{100};
/// A waiting invocation gets the lease as soon as it is free, so polling only has to notice that
/// the run is in progress, or that it has finished while this machine is cordoned.
constexpr Duration poll_interval_max = milliseconds{1000};
/// The node responds within this time, even if the goose is not responding.
constexpr Duration response_timeout = milliseconds{7000};

}  // namespace

JobInvocation::JobInvocation(std::string name, Duration period, std::uint64_t id, Instant now,
                             Kind kind)
    : request_{.name = std::move(name),
               .invocation = id,
               .period = period,
               .now = kind == Kind::now},
      kind_{kind},
      began_at_{now},
      send_at_{now},
      seen_running_at_{now},
      wait_deadline_{now + (request_.now ? now_timeout : period)} {}

JobInvocation::Effects JobInvocation::on_connected(Instant now) {
  send_at_ = now;
  return advance(now);
}

JobInvocation::Effects JobInvocation::on_response(Instant now, const JobResponse& response) {
  using enum JobVerdict;
  if (response.number != request_.number || state_.is(State::running, State::ended))
    return advance(now);
  const bool could_create_run = std::exchange(request_.clock, response.clock) != Duration{0};
  send_at_ = response.verdict == stale ? now : now + retry_delay;
  if (state_.is(State::saving)) {
    if (response.verdict == finished) end(response.why.empty() ? finished : unconfirmed);
    if (response.verdict == refused) end(unconfirmed);  // Too few voters support jobs now.
    return advance(now);
  }
  if (request_.now && attempt_ == 0 && response.verdict == running) {
    end(running);
    return advance(now);
  }
  // If --now has joined an existing run, it returns as this machine's next invocation, for which
  // J2 starts a new run (J11).
  const bool has_joined = response.run != 0 && (!could_create_run || response.verdict != waiting);
  if (request_.now && state_.is(State::joining) && has_joined) {
    request_.invocation ^= 1U;
    if (!could_create_run) send_at_ = now;
    return advance(now);
  }
  if (response.run != 0) request_.run = response.run;
  switch (response.verdict) {
    case unconfirmed:
    case stale:
      break;
    case running:
      seen_running_at_ = now;
      [[fallthrough]];
    case waiting:
      on_due(now, response);
      break;
    case start:
      if (!state_.is(State::starting)) break;
      state_.set(State::running, effects_.transitions);
      attempt_ = response.attempt;
      changed_at_ = now;
      effects_.permit = request_.token;
      break;
    default:
      end(response.verdict);
  }
  return advance(now);
}

/// The head start always leaves a quarter of the window for this machine's own attempt.
void JobInvocation::on_due(Instant now, const JobResponse& response) {
  const Duration window = join_window(request_.period);
  if (state_.is(State::joining)) {
    const bool yields = response.yields && kind_ == Kind::scheduled;
    compete_at_ =
        yields ? std::min(now + head_start_of(request_.period), began_at_ + window * 3 / 4) : now;
  }
  effects_.give_back = state_.is(State::starting);  // The node is cordoned.
  state_.set(State::waiting, effects_.transitions);
  request_.token.reset();
  send_at_ = now + std::min(poll_interval_max, window / 4);
}

JobInvocation::Effects JobInvocation::on_lease(Instant now, std::optional<Token> token) {
  const bool has_changed = std::exchange(lease_, token) != token;
  if (!has_changed || !state_.is(State::waiting, State::starting, State::running))
    return advance(now);
  if (state_.is(State::running)) {
    effects_.was_interrupted = true;
    seen_running_at_ = now;
    wait_deadline_ = std::max(wait_deadline_, now + wait_limit());
    state_.set(State::waiting, effects_.transitions);
  }
  state_.set(token ? State::starting : State::waiting, effects_.transitions);
  request_.token = token;
  send_at_ = now;
  return advance(now);
}

JobInvocation::Effects JobInvocation::on_exit(Instant now, std::uint8_t exit_code) {
  if (!state_.is(State::running)) return advance(now);
  state_.set(State::saving, effects_.transitions);
  request_.exit_code = exit_code;
  request_.lasted = now - std::exchange(changed_at_, now);
  send_at_ = now;
  return advance(now);
}

/// When the current wait ends (J7). Keeping the lease while the result is unsaved prevents another
/// machine from repeating the run. An invocation that holds the lease is about to start, so it does
/// not give up when one period has elapsed.
Instant JobInvocation::deadline() const {
  const Duration window = join_window(request_.period);
  if (state_.is(State::saving))
    return changed_at_ + (lease_ == request_.token ? std::max(window, save_timeout) : save_timeout);
  const Instant unconfirmed_at = seen_running_at_ + wait_limit();
  return state_.is(State::starting) ? unconfirmed_at : std::min(unconfirmed_at, wait_deadline_);
}

void JobInvocation::end(JobVerdict outcome) {
  state_.set(State::ended, effects_.transitions);
  effects_.outcome = outcome;
}

JobInvocation::Effects JobInvocation::advance(Instant now) {
  if (!state_.is(State::running, State::ended) && now >= deadline()) {
    const bool is_seen = state_.is(State::waiting) && now < seen_running_at_ + wait_limit();
    end(is_seen ? JobVerdict::running : JobVerdict::unconfirmed);
  }
  if (state_.is(State::running, State::ended)) return std::exchange(effects_, {});
  if (now >= send_at_) {
    ++request_.number;
    request_.age = now - began_at_;
    effects_.send = request_;
    send_at_ = now + response_timeout;
  }
  effects_.must_compete = now >= compete_at_.value_or(Instant::max());
  if (effects_.must_compete) compete_at_.reset();
  effects_.wake_at = std::min({send_at_, deadline(), compete_at_.value_or(Instant::max())});
  return std::exchange(effects_, {});
}

}  // namespace duckduckgoose::jobs
