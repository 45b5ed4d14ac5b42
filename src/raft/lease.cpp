#include "raft/lease.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace duckduckgoose {

void Lease::on_sent(SentRound round) {
  if (rounds_.size() == rounds_max) rounds_.pop_front();
  rounds_.push_back(round);
}

std::optional<Instant> Lease::on_acknowledged(NodeId voter, Round round) {
  const auto sent = std::ranges::lower_bound(rounds_, round, {}, &SentRound::id);
  if (sent == rounds_.end() || sent->id != round) return std::nullopt;
  const Instant deadline = sent->sent_at + minus_clock_drift(sent->promise);
  const auto known = std::ranges::find(promises_, voter, &VoterPromise::voter);
  if (known == promises_.end()) {
    promises_.push_back({voter, deadline, sent->promise, sent->sent_at});
  } else {
    if (deadline > known->deadline) {
      known->deadline = deadline;
      known->promise = sent->promise;
    }
    known->heard_at = std::max(known->heard_at, sent->sent_at);
  }
  return sent->sent_at;
}

void Lease::forget(NodeId voter) {
  std::erase_if(promises_, [voter](const VoterPromise& it) { return it.voter == voter; });
}

std::optional<Instant> Lease::deadline_of(NodeId voter) const {
  const auto known = std::ranges::find(promises_, voter, &VoterPromise::voter);
  return known == promises_.end() ? std::nullopt : std::optional{known->deadline};
}

namespace {

/// The time until which a majority is bound, treating the leader as bound indefinitely: the
/// (majority - 1)-th latest of the other voters' times. Far in the past if too few have responded.
template <class Of>
Instant reached_by_majority(const Configuration& config, NodeId leader, Of of) {
  std::array<Instant, Configuration::members_max> others{};
  std::size_t count = 0;
  for (const Member& member : config.members) {
    if (member.id != leader) others.at(count++) = of(member.id).value_or(Instant{});
  }
  const auto end = others.begin() + static_cast<std::ptrdiff_t>(count);
  std::sort(others.begin(), end, std::greater{});
  const std::size_t needed = majority_of(config.members.size()) - 1;
  return needed <= count ? others.at(needed - 1) : Instant{};
}

}  // namespace

Instant Lease::expires_at(const Configuration& config, NodeId leader) const {
  if (config.has_single_voter()) return deadline_of(leader).value_or(Instant{});
  return reached_by_majority(config, leader, [this](NodeId id) { return deadline_of(id); });
}

std::optional<Duration> Lease::promise_ending_at(Instant end) const {
  const auto its = std::ranges::find(promises_, end, &VoterPromise::deadline);
  return its == promises_.end() ? std::nullopt : std::optional{its->promise};
}

Instant Lease::confirmed_at(const Configuration& config, NodeId leader) const {
  const auto heard_of = [this](NodeId id) -> std::optional<Instant> {
    const auto known = std::ranges::find(promises_, id, &VoterPromise::voter);
    return known == promises_.end() ? std::nullopt : std::optional{known->heard_at};
  };
  if (config.has_single_voter()) return heard_of(leader).value_or(Instant{});
  return reached_by_majority(config, leader, heard_of);
}

}  // namespace duckduckgoose
