#include "cluster/change_checker.hpp"

#include <algorithm>

#include "wire/ids.hpp"

namespace duckduckgoose::sim {

void ChangeChecker::founded(const std::vector<Duration>& promises, Instant now) {
  for (Request& it : requests_) {
    if (!it.in_force) continue;
    it.is_of_founder = true;  // the old cluster might or might not survive
    it.in_force = it.change.promise ? std::optional{now} : std::nullopt;
  }
  for (const Duration promise : promises) {
    requests_.push_back(
        {.change = {.promise = std::chrono::duration_cast<std::chrono::milliseconds>(promise)},
         .asked = now,
         .in_force = now,
         .is_of_founder = true});
  }
}

ChangeChecker::RequestId ChangeChecker::asked(const Change& change, Instant now) {
  requests_.push_back({.change = change, .asked = now});
  return requests_.size() - 1;
}

void ChangeChecker::answered(RequestId request, unsigned http_status, Instant now) {
  constexpr unsigned in_force = 200;
  constexpr unsigned first_refusal = 400;
  if (http_status == in_force) requests_.at(request).in_force = now;
  requests_.at(request).is_refused = http_status >= first_refusal;
}

/// False if the request was refused, or another request has changed the promise since.
bool ChangeChecker::may_be_in_force(const Request& request) const {
  const auto replaces = [&request](const Request& later) {
    return later.change.promise && !later.is_of_founder && later.in_force && request.in_force &&
           later.asked >= *request.in_force;
  };
  return !request.is_refused && std::ranges::none_of(requests_, replaces);
}

/// In a cluster with names, the promise is shortened by repeated halving. If the goose is lost
/// meanwhile, the promise stays at an intermediate value and the response says that the outcome is
/// unknown.
bool ChangeChecker::is_half_way(std::int64_t promise_ms, const Request& request) const {
  if (!request.change.promise || request.in_force || request.is_refused) return false;
  return std::ranges::any_of(requests_, [&](const Request& from) {
    if (!from.change.promise) return false;
    std::int64_t step = from.change.promise->count() / 2;
    while (step > promise_ms) step /= 2;
    return step == promise_ms && step > request.change.promise->count();
  });
}

void ChangeChecker::look(const wire::Status& goose, const std::vector<wire::Status>& all,
                         Instant now) {
  const auto promise_ms = static_cast<std::int64_t>(goose.promise_ms.value_or(0));
  const auto explains_promise = [&](const Request& it) {
    const bool is_its = it.change.promise && it.change.promise->count() == promise_ms;
    return (is_its && may_be_in_force(it)) || is_half_way(promise_ms, it);
  };
  if (std::ranges::none_of(requests_, explains_promise)) {
    checker_.violate("true answers",
                     "the promise is " + std::to_string(goose.promise_ms.value_or(0)) +
                         " ms, and no answer to an operator explains that",
                     now);
  }
  for (const Request& it : requests_) {
    if (!it.change.removed || !it.in_force) continue;
    const auto member =
        std::ranges::find(goose.members, *it.change.removed, &wire::MemberStatus::id);
    if (member == goose.members.end()) continue;
    checker_.violate("true answers",
                     wire::short_id(*it.change.removed) + " was removed, and is a member", now);
  }
  for (const wire::Status& node : all) {
    const auto removes = [&node](const Request& it) {
      return it.change.removed == node.id && !it.is_refused;
    };
    if (node.role != wire::NodeRole::removed || std::ranges::any_of(requests_, removes)) continue;
    checker_.violate("true answers", node.address + " was removed, and no request explains that",
                     now);
  }
}

}  // namespace duckduckgoose::sim
