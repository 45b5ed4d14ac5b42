#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <tuple>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The length of the lease that a leader gets from a promise of this length. (A promise is the time
/// for which a voter votes for no other node.) The lease begins just before the leader sends its
/// request. The result allows for a leader's clock that is 1 % slow and a voter's clock that is 1 %
/// fast, and has a margin of 1 ms (docs/protocol.md, rule 5).
[[nodiscard]] constexpr Duration minus_clock_drift(Duration promise) {
  constexpr Duration margin = std::chrono::milliseconds{1};
  return promise * 99 / 101 - margin;
}
static_assert(minus_clock_drift(std::chrono::milliseconds{1010}) == std::chrono::milliseconds{989});
static_assert(minus_clock_drift(promise_min) > Duration{0});

/// One broadcast of a heartbeat or vote request, which asks the voters for promises. A response
/// counts with the promise length that its request carried. Example: a heartbeat asks for 1 s, and
/// then the cluster's promise is raised to 10 s. The voters that acknowledge that heartbeat are
/// still bound for only 1 s.
struct SentRound {
  Round id;
  Instant stamp;  ///< The time just before the round was sent.
  Duration promise;
};

/// The promises that a leader counts on: for each voter the latest time until which that voter
/// surely votes for no other node (docs/protocol.md, rule 5).
class Lease {
 public:
  /// Notes a round that goes out now.
  void sent(SentRound round);

  /// Records that `voter` has acknowledged `round`, and returns the time at which that round was
  /// sent. None: the round is no longer stored, so it is too old to count.
  std::optional<Instant> acknowledged(NodeId voter, Round round);

  void forget(NodeId voter);

  [[nodiscard]] std::optional<Instant> deadline_of(NodeId voter) const;

  /// The end of the lease: the time until which a majority of `config`'s voters has promised to
  /// vote for no other node. The leader's own promise counts as endless, because it votes for no
  /// other node while it leads. If the leader is the only voter, the lease runs from its own last
  /// round.
  [[nodiscard]] Instant ends(const Configuration& config, NodeId leader) const;

  /// The length of the promise on which the lease rests. `end` must be the result of ends(). None:
  /// no majority has promised. After a change of Configuration::promise the result may still be the
  /// old length, as long as a promise of that length determines `end`.
  [[nodiscard]] std::optional<Duration> promise_until(Instant end) const;

  /// The send time of the newest round that a majority of `config` has acknowledged. This node
  /// surely led at that time. Without such a round the result is far in the past.
  [[nodiscard]] Instant confirmed(const Configuration& config, NodeId leader) const;

  /// How many rounds are kept, for acknowledgements that are still under way.
  static constexpr std::size_t rounds_max = 64;

  /// All state of this object. The simulator compares it to recognise equal states.
  [[nodiscard]] auto state() const { return std::tie(rounds_, counted_); }

 private:
  struct Counted {
    NodeId voter;
    Instant deadline;  ///< The voter is surely bound until this time, by the leader's clock.
    Duration promise;  ///< The promise of the round that gave `deadline`.
    Instant heard;     ///< The send time of the newest round that the voter has acknowledged.
  };
  std::deque<SentRound> rounds_;  ///< The last rounds that were sent, ascending by id.
  std::vector<Counted> counted_;
};

}  // namespace duckduckgoose
