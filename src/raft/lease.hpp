#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <tuple>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The length of the lease that a leader derives from a promise (the period during which a voter
/// votes for no other node). The lease starts just before the leader sends its request. The result
/// allows for the leader's clock running 1 % slow and the voter's 1 % fast, plus a margin of 1 ms
/// (docs/protocol.md, rule 5).
[[nodiscard]] constexpr Duration minus_clock_drift(Duration promise) {
  constexpr Duration margin = std::chrono::milliseconds{1};
  return promise * 99 / 101 - margin;
}
static_assert(minus_clock_drift(std::chrono::milliseconds{1010}) == std::chrono::milliseconds{989});
static_assert(minus_clock_drift(promise_min) > Duration{0});

/// One broadcast of a heartbeat or vote request, which asks the voters for promises. A response
/// grants only the promise length that its request carried. For example, if a heartbeat asks for
/// 1 s and the cluster's promise is then raised to 10 s, the voters that acknowledge that heartbeat
/// are still bound for only 1 s.
struct SentRound {
  Round id;
  Instant sent_at;  ///< The time just before the round was sent.
  Duration promise;
};

/// The promises that a leader relies on: for each voter, the time until which it is guaranteed not
/// to vote for another node (docs/protocol.md, rule 5).
class Lease {
 public:
  /// Records a round that is about to be sent.
  void on_sent(SentRound round);

  /// Records that `voter` has acknowledged `round`, and returns that round's send time. None: the
  /// round is too old and has been discarded.
  std::optional<Instant> on_acknowledged(NodeId voter, Round round);

  void forget(NodeId voter);

  [[nodiscard]] std::optional<Instant> deadline_of(NodeId voter) const;

  /// When the lease expires: the time until which a majority of `config`'s voters have promised not
  /// to vote for another node. The leader's own promise is treated as unlimited, because it votes
  /// for no one else while it leads. If the leader is the only voter, the lease is measured from
  /// the last round that it sent.
  [[nodiscard]] Instant expires_at(const Configuration& config, NodeId leader) const;

  /// The length of the promise that the lease is based on. `end` must be the result of
  /// expires_at(). None: there is no majority of promises. After Configuration::promise changes,
  /// this returns the old length for as long as a promise of that length determines `end`.
  [[nodiscard]] std::optional<Duration> promise_ending_at(Instant end) const;

  /// The send time of the newest round that a majority of `config` has acknowledged. This node was
  /// certainly the leader at that time. If there is no such round, the result is far in the past.
  [[nodiscard]] Instant confirmed_at(const Configuration& config, NodeId leader) const;

  /// How many rounds are kept for matching acknowledgements that are still in flight.
  static constexpr std::size_t rounds_max = 64;

  /// The complete state, which the simulator compares to detect duplicate states.
  [[nodiscard]] auto state() const { return std::tie(rounds_, promises_); }

 private:
  struct VoterPromise {
    NodeId voter;
    Instant deadline;  ///< The voter is bound at least until this time, on the leader's clock.
    Duration promise;  ///< The promise length of the round that set `deadline`.
    Instant heard_at;  ///< The send time of the newest round that the voter has acknowledged.
  };
  std::deque<SentRound> rounds_;  ///< The most recently sent rounds, sorted by id.
  std::vector<VoterPromise> promises_;
};

}  // namespace duckduckgoose
