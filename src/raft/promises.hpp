#pragma once

#include <optional>
#include <vector>

#include <tuple>
#include "base/types.hpp"
#include "raft/message.hpp"

namespace duckduckgoose {

/// A promise that this node has given: before `until` it votes only for `to`, and does not campaign
/// (docs/protocol.md, rule 4). A leader also gives a promise to itself, which bars all other nodes
/// in the same way.
struct Promise {
  Incarnation to;
  Term term;  ///< The highest term in which the promise was given.
  Instant until;
};

/// The unexpired promises of this node: usually one, rarely two or three.
///
/// A promise is given to one incarnation. So a promise to n1 bars n2 and n3, and also a second
/// process with the data of n1, because both processes might lead at the same time. A restarted n1
/// loses nothing by this, because it must wait for the length of a promise anyway
/// (docs/protocol.md, rule 6). A Release ends only the promises to the incarnation that it names.
class Promises {
 public:
  /// Gives a promise, or prolongs an earlier one. A later message never shortens a promise.
  void give(Incarnation to, Term term, Instant until, Instant now);

  /// Drops the promises that were given to `released` in `term` or before, and no others
  /// (docs/protocol.md, rule 8). False if there was none.
  bool release(Incarnation released, Term term);

  /// True if a promise to another incarnation than `candidate` binds now.
  [[nodiscard]] bool bars(Incarnation candidate, Instant now) const;

  /// The time at which this node may vote for `candidate`: the end of its last promise to any other
  /// incarnation. None: no such promise binds now.
  [[nodiscard]] std::optional<Instant> barred_until(Incarnation candidate, Instant now) const;

  /// The remaining time of the promise that ends last.
  [[nodiscard]] Duration longest_left(Instant now) const;

  /// All state of this object. The simulator compares it to recognise equal states.
  [[nodiscard]] const auto& state() const { return given_; }

 private:
  std::vector<Promise> given_;
};

/// The highest term that each incarnation has released (docs/protocol.md, rule 8). A heartbeat or
/// vote request of that incarnation in such a term was sent before the Release. It is refused,
/// because it would renew a promise that has ended.
class Releases {
 public:
  /// Remembers a Release. False: an earlier Release has already covered this one.
  bool accept(const Release& release);

  /// True if `who` has released `term`, or if a later start of the same node has sent any Release.
  [[nodiscard]] bool covers(Incarnation who, Term term) const;

  /// The last Release that was accepted. Vote requests carry it to the other voters.
  [[nodiscard]] const std::optional<Release>& last() const { return last_; }

  /// The maximum number of nodes whose Release is remembered. Beyond this number the oldest entry
  /// is dropped.
  static constexpr std::size_t kept_max = 64;

  /// All state of this object. The simulator compares it to recognise equal states.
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
