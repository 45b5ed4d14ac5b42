#include "names/runner_lease.hpp"

#include <algorithm>

#include "raft/lease.hpp"

namespace duckduckgoose::names {

namespace {

/// A runner renews after an eighth of its lease has elapsed, so it has nearly two promises left if
/// its node or the goose dies.
constexpr int questions_in_grant = 8;
constexpr Duration delay_min = std::chrono::milliseconds{10};

}  // namespace

void RunnerLease::set_state(ClaimState state) {
  claim_state_ = state;
  if (state == ClaimState::runs || state == ClaimState::leaves) return;
  until_.reset();
  delayed_until_.reset();
  request_at_.reset();
  must_end_ = false;
}

RunnerRequest RunnerLease::request(Instant now) {
  sent_at_ = now;
  const Duration left = until_ ? std::max(Duration{0}, *until_ - now) : Duration{0};
  if (has_unconfirmed_stop_ && left == Duration{0}) {
    return {.number = ++last_number_, .is = ClaimState::over, .blocks = true};
  }
  postpone_request(now);
  return {.number = ++last_number_,
          .is = claim_state_,
          .token = token_,
          .cluster_id = cluster_,
          .left = left};
}

void RunnerLease::postpone_request(Instant now) {
  if (until_) request_at_ = now + std::max(delay_min, (*until_ - now) / questions_in_grant);
}

void RunnerLease::on_response(const RunnerResponse& response) {
  if (response.number != last_number_ || !response.token) return;
  const Instant until = sent_at_ + minus_clock_drift(response.lasts);
  promise_ = response.promise;
  // Another cluster has its own tokens, which might be lower.
  const bool is_new = !token_ || response.cluster_id != cluster_ || *response.token > *token_;
  if (claim_state_ == ClaimState::waits && is_new) {
    claim_state_ = ClaimState::runs;
    token_ = response.token;
    cluster_ = response.cluster_id;
    until_ = until;
    request_at_ = sent_at_ + std::max(delay_min, response.lasts / questions_in_grant);
    is_late_ = response.late;
  }
  // Once the lease has expired, the runner has killed the command. A later response cannot revive
  // it.
  const bool goes_on = until_ && response.token == token_ && sent_at_ < *until_;
  if (!goes_on) return;
  until_ = std::max(*until_, until);
  if (response.delayed) delayed_until_ = std::max(delayed_until_.value_or(until), until);
  // The turn ends even if the node that was to take over disappears before the command has stopped.
  must_end_ = must_end_ || response.end;
}

}  // namespace duckduckgoose::names
