#include <algorithm>

#include "node/names/name_exchange.hpp"

/// The parts of NameExchange that only scheduled jobs use.
namespace duckduckgoose::node {

/// If the holder is responsive, its grant is renewed long before the remaining time drops below one
/// promise.
jobs::JobLease NameExchange::lease_on_job(const std::string& name) const {
  if (!allocator_) return {};
  const Instant now = net::Loop::now();
  const auto* const entry = allocator_->entry_of(name);
  if (entry == nullptr || !entry->holder)
    return {.is_certain = now >= allocator_->free_at(now, name)};
  return {.token = entry->token,
          .is_certain = !is_silent(entry->until - now, engine_.config().promise)};
}

/// The job shares this machine's clock, so the hold needs no margin for drift.
names::HoldResponse NameExchange::hold_for_job(const names::HoldRequest& request) {
  using enum names::ServiceState;
  if (!is_attached(request.name) || is_local_job(request.name)) return {.number = request.number};
  const Instant now = net::Loop::now();
  const names::NameAgent::Entry& entry = agent_.entries().at(request.name);
  const names::ServiceState state = runners_.report_of(entry.runners.front().id).state;
  const Token token = entry.token;
  const auto until = hold(request.name, std::min(request.wanted, engine_.config().promise));
  if (!until) return {.number = request.number, .superseded = entry.is_superseded};
  return {request.number, token, std::max(*until - now, Duration{0}),
          state == running || state == unknown};
}

}  // namespace duckduckgoose::node
