#pragma once

#include <optional>
#include <tuple>
#include <vector>

#include "raft/message.hpp"

namespace duckduckgoose {

/// The highest term that each incarnation has released (rule 8). A heartbeat or vote request of
/// that incarnation in such a term was sent before the Release. It is refused, because it would
/// renew a promise that has ended.
class Releases {
 public:
  /// Remembers a Release. False if it says nothing new.
  bool accept(const Release& release);

  /// True if `who` has released `term`, or if a later start of the same node has sent any Release.
  [[nodiscard]] bool covers(Incarnation who, Term term) const;

  /// The last Release that was accepted. Vote requests carry it to the other voters.
  [[nodiscard]] const std::optional<Release>& last() const { return last_; }

  /// There is one entry for each node. If more nodes than this have released, the oldest entry is
  /// forgotten.
  static constexpr std::size_t kept_max = 64;

  [[nodiscard]] auto state() const { return std::tie(entries_, last_); }  ///< See Raft::state().

 private:
  struct Entry {
    Incarnation who;
    Term term;
  };
  std::vector<Entry> entries_;
  std::optional<Release> last_;
};

}  // namespace duckduckgoose
