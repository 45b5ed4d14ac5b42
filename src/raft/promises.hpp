#pragma once

#include <optional>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose {

/// A promise of this node: until `until` it votes only for `to`, and does not campaign (rule 4). A
/// leader's promise to itself is like any other one: it bars all other nodes.
struct Promise {
  Incarnation to;
  Term term;  ///< The highest term in which the promise was given.
  Instant until;
};

/// The promises that bind this node now: usually one, rarely two or three. A promise to n1 bars n2
/// and n3, and also another process with the data of n1, because both might lead at the same time.
/// That costs nothing if n1 has restarted, because it may not vote for a promise then (rule 6). A
/// Release ends only the promises to the incarnation that it names.
class Promises {
 public:
  /// Gives a promise, or prolongs an earlier one. A later message never shortens a promise.
  void give(Incarnation to, Term term, Instant until, Instant now);

  /// Drops the promises that were given to `released` in `term` or before, and no others (rule 8).
  /// False if there was none.
  bool release(Incarnation released, Term term);

  /// True if a promise to another incarnation than `candidate` binds now.
  [[nodiscard]] bool bars(Incarnation candidate, Instant now) const;

  /// When the last promise to another incarnation than `candidate` ends; none if no such promise
  /// binds now.
  [[nodiscard]] std::optional<Instant> barred_until(Incarnation candidate, Instant now) const;

  /// The time for which the longest promise still binds.
  [[nodiscard]] Duration longest_left(Instant now) const;

  [[nodiscard]] const auto& state() const { return given_; }  ///< See Raft::state().

 private:
  std::vector<Promise> given_;
};

}  // namespace duckduckgoose
