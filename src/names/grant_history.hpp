#pragma once

#include <map>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include "base/types.hpp"

namespace duckduckgoose::names {

/// A voter's evidence of when the grants of earlier geese expire (docs/protocol.md, rule N14). A
/// grant outlasts its goose's lease by at most grant_overhang(promise), and every lease depends on
/// the promises of a quorum. Any later quorum includes one of those voters, so the electors of a
/// new goose can bound all earlier grants without having seen any of them.
class GrantHistory {
 public:
  /// Records a heartbeat that this node has acknowledged. The resulting promise binds this node
  /// until `promised_until`. A heartbeat in protocol version 1 counts as `cautious` (rule N15).
  /// `is_outdated`: this node already has a newer configuration than the heartbeat.
  void on_heartbeat(Term term, Round round, bool cautious, Instant promised_until,
                    bool is_outdated = false);
  /// Records that this node is the goose at `now`, and so is part of every quorum that it counts.
  void on_leading(Instant now, Duration promise, Term term, bool cautious, Instant lease_end);
  /// Records a vote. Call grants_left() first, because no earlier grant depends on this vote.
  void on_vote(Instant promised_until);

  /// The time until every grant backed by this node's promises has expired. None: this node cannot
  /// tell, because it has just started or its goose was cautious.
  [[nodiscard]] std::optional<Duration> grants_left(Instant now, Duration promise) const;

  /// Records the `grants_left` of a vote that this node has received as a candidate in `term`.
  /// Ignores the report if the voter is repeating its vote, because the report then covers the
  /// promise of that very vote.
  void on_elector(Instant now, Term term, NodeId voter, std::optional<Duration> left);
  /// The time by which all grants of earlier geese have expired. Call it when `electors` have just
  /// elected the node `self` in `term`. None: one of the electors cannot tell.
  [[nodiscard]] std::optional<Instant> grants_end(Instant now, Duration promise, Term term,
                                                  std::span<const NodeId> electors,
                                                  NodeId self) const;

  /// All members that determine the result of grants_left().
  [[nodiscard]] auto state() const {
    return std::tie(newest_heartbeat_, is_cautious_, promised_until_);
  }

 private:
  std::pair<Term, Round> newest_heartbeat_;  ///< The newest heartbeat so far.
  bool is_cautious_ = true;                  ///< That heartbeat's flag, or true if there was none.
  Instant promised_until_;  ///< The end of the last promise, even if it was released early.
  Term election_term_;      ///< The term in which `reported_ends_` were made.
  std::map<NodeId, std::optional<Instant>> reported_ends_;  ///< When the grants expire, by voter.
};

}  // namespace duckduckgoose::names
