#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <tuple>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// How long a leader may count on a promise of length `promise`, from the time at which it stamped
/// the round. The leader's clock may run 1 % slow and the voter's 1 % fast; 1 ms is a reserve
/// (rule 5).
[[nodiscard]] constexpr Duration minus_clock_drift(Duration promise) {
  constexpr Duration margin = std::chrono::milliseconds{1};
  return promise * 99 / 101 - margin;
}
static_assert(minus_clock_drift(std::chrono::milliseconds{1010}) == std::chrono::milliseconds{989});
static_assert(minus_clock_drift(promise_min) > Duration{0});

/// A message to all voters that asks for promises: a heartbeat or a vote request. An answer counts
/// with the promise that its round was sent with. Example: if the cluster's promise is raised from
/// 1 s to 10 s meanwhile, the voters that answer this round are still bound for 1 s only.
struct SentRound {
  Round id;
  Instant stamp;  ///< The time just before the round was sent.
  Duration promise;
};

/// The promises that a leader counts on: for each voter the latest time until which that voter
/// surely votes for no other node (rule 5).
class Lease {
 public:
  /// Notes a round that goes out now.
  void sent(SentRound round);

  /// Notes that `voter` has acknowledged `round`, and returns the stamp of that round. None if the
  /// round is forgotten: then it is too old to count.
  std::optional<Instant> acknowledged(NodeId voter, Round round);

  void forget(NodeId voter);

  [[nodiscard]] std::optional<Instant> deadline_of(NodeId voter) const;

  /// The time until which a majority of `config`'s voters is bound. The leader itself counts as
  /// bound for ever, because it votes for no other node while it leads. A single voter has no
  /// others, so its lease runs from its own last round.
  [[nodiscard]] Instant ends(const Configuration& config, NodeId leader) const;

  /// The length of the promise on which the lease rests. `end` is the result of ends(). None: no
  /// majority is bound. After a change of the cluster's promise, the lease rests on the old length
  /// for a while.
  [[nodiscard]] std::optional<Duration> promise_until(Instant end) const;

  /// The stamp of the newest round that a majority of `config` has acknowledged, or long ago if
  /// there is none. At that time this node surely led.
  [[nodiscard]] Instant confirmed(const Configuration& config, NodeId leader) const;

  /// How many rounds are kept, for acknowledgements that are still under way.
  static constexpr std::size_t rounds_max = 64;

  [[nodiscard]] auto state() const { return std::tie(rounds_, counted_); }  ///< See Raft::state().

 private:
  struct Counted {
    NodeId voter;
    Instant deadline;  ///< The voter is surely bound until this time, by the leader's clock.
    Duration promise;  ///< The promise of the round that gave `deadline`.
    Instant heard;     ///< The stamp of the newest round that the voter has acknowledged.
  };
  std::deque<SentRound> rounds_;  ///< The last rounds that were sent, ascending by id.
  std::vector<Counted> counted_;
};

}  // namespace duckduckgoose
