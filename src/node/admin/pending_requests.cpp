#include "node/admin/pending_requests.hpp"

#include <utility>
#include <vector>

namespace duckduckgoose::node {

void PendingRequests::wait(Change change) {
  if (auto now = change.outcome()) return change.on_result(std::move(*now));
  const std::uint64_t id = ++last_id_;
  const Instant since = net::Loop::now();
  const Instant end = since + change_timeout;
  auto& kept = changes_.emplace(id, std::move(change)).first->second;
  const auto answer = [this, id](Result result) {
    changes_.extract(id).mapped().on_result(std::move(result));
  };
  kept.timer = loop_.timer_at(since + kept.timeout, [this, id, end, answer] {
    Change& late = changes_.at(id);
    Result result = late.on_timeout();
    const bool goes_on = result.status == 202 && net::Loop::now() < end;
    if (!goes_on) return answer(std::move(result));
    late.timer = loop_.timer_at(end, [&late, answer] { answer(late.on_timeout()); });
  });
}

void PendingRequests::run_at(Instant at, std::move_only_function<void()> attempt) {
  const std::uint64_t id = ++last_id_;
  attempts_[id] = loop_.timer_at(at, [this, id, attempt = std::move(attempt)]() mutable {
    attempts_.erase(id);
    attempt();
  });
}

void PendingRequests::complete_finished() {
  complete_each([](const Change& it) { return it.outcome(); });
}

void PendingRequests::refuse_own_cordons(const Result& why) {
  complete_each(
      [&](const Change& it) { return it.is_own_cordon ? std::optional{why} : std::nullopt; });
}

/// The callbacks run after the iteration, because they can add new requests.
void PendingRequests::complete_each(
    const std::function<std::optional<Result>(const Change&)>& result_of) {
  std::vector<std::pair<OnResult, Result>> answered;
  for (auto next = changes_.begin(); next != changes_.end();) {
    const auto it = next++;
    auto result = result_of(it->second);
    if (result)
      answered.emplace_back(std::move(changes_.extract(it).mapped().on_result), *std::move(result));
  }
  for (auto& [on_result, result] : answered) on_result(std::move(result));
}

}  // namespace duckduckgoose::node
