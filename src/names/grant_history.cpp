#include "names/grant_history.hpp"

#include <algorithm>

#include "names/messages.hpp"

namespace duckduckgoose::names {

/// A heartbeat that is not cautious also guarantees that every earlier grant expires within two
/// promises from now. This covers the period that a restarted voter knows nothing about.
///
/// The reply to an outdated heartbeat acknowledges a configuration whose heartbeats this node might
/// have missed. The goose can then change the voters again, dropping every voter that it has
/// warned.
void GrantHistory::on_heartbeat(Term term, Round round, bool cautious, Instant promised_until,
                                bool is_outdated) {
  promised_until_ = std::max(promised_until_, promised_until);
  if (std::pair{term, round} >= newest_heartbeat_) {
    newest_heartbeat_ = {term, round};
    is_cautious_ = cautious;
  }
  if (is_outdated) is_cautious_ = true;
}

/// The time is measured from now, not from the last heartbeat round: if the `cautious` flag has
/// only just been cleared, an unlimited grant might be more recent than that round.
void GrantHistory::on_leading(Instant now, Duration promise, Term term, bool cautious,
                              Instant lease_end) {
  on_heartbeat(term, Round{}, cautious, std::max(lease_end, now + promise));
}

void GrantHistory::on_vote(Instant promised_until) {
  promised_until_ = std::max(promised_until_, promised_until);
}

std::optional<Duration> GrantHistory::grants_left(Instant now, Duration promise) const {
  if (is_cautious_) return std::nullopt;
  return std::max(Duration{0}, promised_until_ + grant_overhang(promise) - now);
}

void GrantHistory::on_elector(Instant now, Term term, NodeId voter, std::optional<Duration> left) {
  if (std::exchange(election_term_, term) != term) reported_ends_.clear();
  // No new goose waits longer than this, and the limit keeps the sum from overflowing.
  constexpr Duration longest = grant_length(promise_max);
  const auto end = left ? std::optional{now + std::min(*left, longest)} : std::nullopt;
  reported_ends_.try_emplace(voter, end);
}

std::optional<Instant> GrantHistory::grants_end(Instant now, Duration promise, Term term,
                                                std::span<const NodeId> electors,
                                                NodeId self) const {
  const auto own = grants_left(now, promise);
  if (!own) return std::nullopt;
  Instant end = now + *own;
  for (const NodeId voter : electors) {
    if (voter == self) continue;
    const auto report = reported_ends_.find(voter);
    if (term != election_term_ || report == reported_ends_.end() || !report->second)
      return std::nullopt;
    end = std::max(end, *report->second);
  }
  return end;
}

}  // namespace duckduckgoose::names
