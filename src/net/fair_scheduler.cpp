#include "net/fair_scheduler.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "net/loop.hpp"

namespace duckduckgoose::net {

void FairScheduler::add(Priority priority, Step step) {
  queues_.at(std::to_underlying(priority)).push_back(std::move(step));
  if (!std::exchange(is_scheduled_, true)) boost::asio::post(io_, [this] { run_queued(); });
}

/// The highest rank that has work queued. None: all queues are empty.
std::optional<FairScheduler::Priority> FairScheduler::next_priority() const {
  const auto steps = std::ranges::find_if(queues_, [](const auto& it) { return !it.empty(); });
  if (steps == queues_.end()) return std::nullopt;
  return static_cast<Priority>(steps - queues_.begin());
}

void FairScheduler::run_one(Priority priority) {
  std::deque<Step>& steps = queues_.at(std::to_underlying(priority));
  Step step = std::move(steps.front());
  steps.pop_front();
  step();
}

void FairScheduler::run_queued() {
  const Instant end = Loop::now() + time_budget;
  bool has_run_request = false;
  do {
    const auto priority = next_priority();
    if (!priority) {
      is_scheduled_ = false;
      return;
    }
    has_run_request = has_run_request || *priority == Priority::request;
    run_one(*priority);
  } while (Loop::now() < end);
  // A burst of a thousand handshakes can last for seconds, and must not starve health checks.
  const bool request_waits = !queues_.at(std::to_underlying(Priority::request)).empty();
  if (!has_run_request && request_waits) run_one(Priority::request);
  boost::asio::post(io_, [this] { run_queued(); });  // runs after everything that is already ready
}

}  // namespace duckduckgoose::net
