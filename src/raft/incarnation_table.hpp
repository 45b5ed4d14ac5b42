#pragma once

#include <optional>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// The nodes that this node has met, each with its newest incarnation and its number of saves. So
/// the core can refuse messages of an earlier start, of a clone, and of an old copy of the data
/// (rule 9).
class IncarnationTable {
 public:
  explicit IncarnationTable(const std::vector<Seen>& seen);

  /// Returns the reason to refuse the messages of `who`. None: they may be read.
  [[nodiscard]] std::optional<Refusal> judge(Incarnation who, std::uint64_t saves) const;

  /// True if `who` is the newest incarnation that this node has met of that node.
  [[nodiscard]] bool has_met(Incarnation who) const;

  /// Notes the incarnation and the saves of a node that judge() has let through.
  void met(Incarnation who, std::uint64_t saves);

  /// Notes that `who` was refused, because some refusals bar more than this one message. If two
  /// processes run on copies of n2's data, neither is heard until a newer start of n2 comes. If an
  /// old copy of n2's data was met, only the incarnation that was met before it is heard from then
  /// on. Otherwise the copy could be restarted until it shows more saves than the real n2, and
  /// would pass for it. This is saved, so it also holds after a restart of this node.
  void refused(Incarnation who, Refusal why);

  /// Forgets a node that does not vote. There may be thousands of them.
  void forget(NodeId id);

  /// The entries of the voters, which are saved along with the record.
  [[nodiscard]] std::vector<Seen> of_members(const Configuration& config) const;

  [[nodiscard]] const auto& state() const { return known_; }  ///< See Raft::state().

 private:
  struct Known {
    Seen seen;
    bool cloned = false;  ///< Two processes were met that started from copies of this node's data.
  };
  std::vector<Known> known_;
};

}  // namespace duckduckgoose
