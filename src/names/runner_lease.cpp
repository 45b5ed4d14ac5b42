#include "names/runner_lease.hpp"

#include <algorithm>

#include "raft/lease.hpp"

namespace duckduckgoose::names {

namespace {

/// A runner asks again when an eighth of its time is over. So it has most of two promises left when
/// its node or its goose dies.
constexpr int questions_in_grant = 8;
constexpr Duration delay_min = std::chrono::milliseconds{10};

}  // namespace

void RunnerLease::is(ClaimState is) {
  is_ = is;
  if (is == ClaimState::runs || is == ClaimState::leaves) return;
  until_.reset();
  ask_at_.reset();
  must_end_ = false;
}

RunnerRequest RunnerLease::ask(Instant now) {
  asked_at_ = now;
  const Duration left = until_ ? std::max(Duration{0}, *until_ - now) : Duration{0};
  if (until_) ask_at_ = now + std::max(delay_min, left / questions_in_grant);
  return {.number = ++count_, .is = is_, .token = token_, .cluster_id = cluster_, .left = left};
}

void RunnerLease::read(const RunnerResponse& told) {
  if (told.number != count_ || !told.token) return;
  const Instant until = asked_at_ + minus_clock_drift(told.lasts);
  promise_ = told.promise;
  // Another cluster has tokens of its own, which may be lower.
  const bool is_new = !token_ || told.cluster_id != cluster_ || *told.token > *token_;
  if (is_ == ClaimState::waits && is_new) {
    is_ = ClaimState::runs;
    token_ = told.token;
    cluster_ = told.cluster_id;
    until_ = until;
    ask_at_ = asked_at_ + std::max(delay_min, told.lasts / questions_in_grant);
    is_late_ = told.late;
  }
  // When its time was over, the runner has killed the command. A later answer revives nothing.
  const bool goes_on = until_ && told.token == token_ && asked_at_ < *until_;
  if (!goes_on) return;
  until_ = std::max(*until_, until);
  // The other node may be gone before the command has ended. The turn ends all the same.
  must_end_ = must_end_ || told.end;
}

}  // namespace duckduckgoose::names
