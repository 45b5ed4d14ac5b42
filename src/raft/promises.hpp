#pragma once

#include <optional>
#include <vector>

#include <tuple>
#include "base/types.hpp"
#include "raft/message.hpp"

namespace duckduckgoose {

/// A promise that this node has made: before `until`, it votes only for `to` and does not campaign
/// (docs/protocol.md, rule 4). A leader also makes a promise to itself, which blocks all other
/// nodes in the same way.
struct Promise {
  Incarnation to;
  Term term;  ///< The highest term in which the promise was made.
  Instant until;
};

/// This node's unexpired promises: usually one, occasionally two or three.
///
/// A promise is made to one incarnation. A promise to n1 therefore blocks not only n2 and n3 but
/// also a second process with n1's data, since otherwise both processes might lead at the same
/// time. This does not delay n1 after a restart, because a restarted node must wait for a full
/// promise period anyway (docs/protocol.md, rule 6). A Release ends only the promises to the
/// incarnation that it names.
class Promises {
 public:
  /// Makes a promise or extends an existing one. A promise is never shortened.
  void give(Incarnation to, Term term, Instant until, Instant now);

  /// Drops only the promises made to `released` in `term` or earlier (docs/protocol.md, rule 8).
  /// Returns false if there were none.
  bool release(Incarnation released, Term term);

  /// True if a promise to an incarnation other than `candidate` is still in force.
  [[nodiscard]] bool bars(Incarnation candidate, Instant now) const;

  /// When this node becomes free to vote for `candidate`, which is when its last promise to any
  /// other incarnation expires. None: no such promise is in force.
  [[nodiscard]] std::optional<Instant> barred_until(Incarnation candidate, Instant now) const;

  /// The time left until the last promise expires.
  [[nodiscard]] Duration time_left(Instant now) const;

  /// The complete state, which the simulator compares to detect duplicate states.
  [[nodiscard]] const auto& state() const { return given_; }

 private:
  std::vector<Promise> given_;
};

/// The highest term that each incarnation has released (docs/protocol.md, rule 8). A heartbeat or
/// vote request in a released term must have been sent before the Release. It is refused because it
/// would renew a promise that has already ended.
class Releases {
 public:
  /// Records a Release. Returns false if an earlier Release already covers it.
  bool accept(const Release& release);

  /// True if `who` has released `term`, or a later incarnation of the same node has sent any
  /// Release.
  [[nodiscard]] bool covers(Incarnation who, Term term) const;

  /// The last Release that was accepted. Vote requests carry it to the other voters.
  [[nodiscard]] const std::optional<Release>& last() const { return last_; }

  /// The maximum number of nodes whose Release is remembered. The oldest entry is evicted first.
  static constexpr std::size_t entries_max = 64;

  /// The complete state, which the simulator compares to detect duplicate states.
  [[nodiscard]] auto state() const { return std::tie(entries_, last_); }

 private:
  struct Entry {
    Incarnation who;
    Term term;
  };
  std::vector<Entry> entries_;
  std::optional<Release> last_;
};

}  // namespace duckduckgoose
