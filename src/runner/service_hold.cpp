#include "runner/service_hold.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace duckduckgoose::runner {
namespace {

/// How often a job without a lease asks whether the service has come to this machine.
constexpr Duration service_poll_interval = std::chrono::milliseconds{250};
constexpr int renewals_per_promise = 16;

}  // namespace

ServiceHold::ServiceHold(net::Loop& loop, LocalNodeConnection& node, RunnerLeaseSource& lease,
                         std::string service)
    : loop_{loop}, node_{node}, lease_{lease}, request_{.name = std::move(service)} {}

void ServiceHold::send_request() {
  ++request_.number;
  request_.wanted = job_token_ ? lease_.promise() : Duration{0};
  sent_at_ = net::Loop::now();
  request_timer_.cancel();
  node_.send(request_);
}

void ServiceHold::follow_lease() {
  if (std::exchange(job_token_, lease_.turn().token()) == job_token_) return;
  service_token_.reset();
  node_.set_fast_reconnect(job_token_.has_value());
  expiry_timer_.cancel();
  if (!job_token_) return;
  was_down_ = false;
  expire_at(net::Loop::now() + lease_.promise());
  send_request();
}

void ServiceHold::expire_at(Instant until) {
  expires_at_ = until;
  expiry_timer_ = loop_.timer_at(until, [this] { lease_.give_back(ReleaseReason::handover, {}); });
}

/// An expired hold is never renewed, because the service might have been elsewhere in the meantime.
/// The lease source is called last, because it calls back into this object.
void ServiceHold::on_response(const names::HoldResponse& response) {
  if (response.number != request_.number) return;
  const Instant now = net::Loop::now();
  const bool is_same_turn =
      response.token && response.token == service_token_.value_or(*response.token);
  last_confirmed_at_ = sent_at_;
  is_running_ = is_same_turn && response.running;
  was_down_ = was_down_ || (has_begun() && !is_running_);
  const Duration interval =
      job_token_ ? lease_.promise() / renewals_per_promise : service_poll_interval;
  request_timer_ = loop_.timer_at(now + interval, [this] { send_request(); });
  lease_.set_readiness(is_running_ ? Turn::Readiness::ready : Turn::Readiness::unready);
  if (!job_token_) return;
  if (!has_begun() && !is_running_) return lease_.give_back(ReleaseReason::handover, {});
  if (response.superseded) return lease_.supersede();
  if (!is_same_turn || now >= expires_at_) return;
  expire_at(has_begun() ? std::max(expires_at_, sent_at_ + response.lasts)
                        : sent_at_ + response.lasts);
  service_token_ = response.token;
  lease_.set_deadline(expires_at_);
}

}  // namespace duckduckgoose::runner
