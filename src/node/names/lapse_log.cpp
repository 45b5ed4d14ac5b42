#include "node/names/lapse_log.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/wall_clock.hpp"

namespace duckduckgoose::node {

namespace {

constexpr std::chrono::hours lapse_ttl{24};
constexpr std::size_t lapses_max = 64;  ///< They must fit into a relayed status.

/// A service rides out a gap of one and a half promises. If the gap includes an election, it grows
/// with the promise, and the rest of the lease has to cover four saves.
Duration promise_to_survive(Duration gap, Duration save_time) {
  return std::chrono::ceil<std::chrono::seconds>(std::max(gap * 2 / 3, 8 * save_time));
}

}  // namespace

/// A runner repeats its report until its next turn, even to a node that has restarted.
void LapseLog::on_request(const std::string& name, const names::RunnerRequest& request) {
  if (!request.lapsed || !request.token || *request.lapsed >= lapse_ttl) return;
  if (last_lapses_.size() > names::names_max) last_lapses_.clear();
  LastLapse& last = last_lapses_[name];
  if (std::exchange(last.token, *request.token) == request.token) return;
  last.at = net::Loop::now() - *request.lapsed;
  std::vector<wire::Lapse>& all = history_.lapses();
  if (std::ranges::count(all, last.token, &wire::Lapse::token) > 0) return;
  ++last.count;
  if (all.size() >= lapses_max) all.erase(all.begin());
  all.push_back({name, last.token,
                 wall_now() - std::chrono::floor<std::chrono::milliseconds>(*request.lapsed)});
  explain(all.back());
  history_.names_changed();
}

void LapseLog::on_response(const names::RenewResponse& response) {
  const Instant now = net::Loop::now();
  const Duration gap =
      std::max(response.away, now - std::exchange(last_response_at_, now).value_or(now));
  if (gap <= names::harmless_gap(engine_.config().promise)) return;
  last_gap_ = {gap, now};
  for (wire::Lapse& it : history_.lapses()) explain(it);
}

/// A turn usually lapses during the gap. If this machine's clock was stopped, the lease can also
/// run out afterwards.
void LapseLog::explain(wire::Lapse& lapse) const {
  const auto last = last_lapses_.find(lapse.name);
  if (!last_gap_ || last == last_lapses_.end() || last->second.token != lapse.token) return;
  const Duration since_gap = last->second.at - last_gap_->ended_at;
  if (since_gap < -last_gap_->length || since_gap > names::grant_length(engine_.config().promise))
    return;
  lapse.gap_ms = ms_of(last_gap_->length);
  const Duration needed = promise_to_survive(last_gap_->length, engine_.save_time());
  lapse.needed_promise_ms =
      needed <= names::promise_max_with_names ? std::optional{ms_of(needed)} : std::nullopt;
  history_.names_changed();
}

std::vector<wire::Lapse> LapseLog::recent() const {
  std::vector<wire::Lapse> lapses = history_.lapses();
  std::erase_if(lapses, [](const wire::Lapse& it) { return wall_now() - it.at >= lapse_ttl; });
  return lapses;
}

std::uint64_t LapseLog::count_of(const std::string& name) const {
  return last_lapses_.contains(name) ? last_lapses_.at(name).count : 0;
}

}  // namespace duckduckgoose::node
