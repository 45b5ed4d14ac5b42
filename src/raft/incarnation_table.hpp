#pragma once

#include <optional>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// A table of the nodes that this node has met. For each node the table has the newest process
/// (Incarnation), and how often that node has saved its durable state. With the table the core
/// refuses messages from an earlier process of a node, and from a process that runs on a copy or a
/// backup of a node's data (docs/protocol.md, rule 9).
class IncarnationTable {
 public:
  explicit IncarnationTable(const std::vector<Seen>& seen);

  /// Returns the reason to refuse the messages of `who`. None: they may be read.
  [[nodiscard]] std::optional<Refusal> judge(Incarnation who, std::uint64_t saves) const;

  /// True if `who` is the newest incarnation that this node has met of that node.
  [[nodiscard]] bool has_met(Incarnation who) const;

  /// Records the incarnation and the save counter (Record::saves) of a node that judge() has
  /// accepted.
  void met(Incarnation who, std::uint64_t saves);

  /// Records that a message of `who` was refused. Two values of `why` also affect later messages.
  /// In the examples, `who` is a process of the node n2.
  ///
  /// Refusal::clone: two processes run on copies of n2's data. Both are refused until n2 starts
  /// again.
  ///
  /// Refusal::old_copy: a process runs on an old copy of n2's data. From now on only the
  /// incarnation of n2 that was known before is accepted. Otherwise the copy could be restarted
  /// until its save counter exceeds that of the real n2, and would pass for n2. This refusal is
  /// saved, so it survives a restart of this node.
  void refused(Incarnation who, Refusal why);

  /// Forgets a node that does not vote. The table would grow otherwise, because a cluster may have
  /// thousands of observers.
  void forget(NodeId id);

  /// The entries of the voters, which are saved along with the record.
  [[nodiscard]] std::vector<Seen> of_members(const Configuration& config) const;

  /// All state of this object. The simulator compares it to recognise equal states.
  [[nodiscard]] const auto& state() const { return known_; }

 private:
  struct Known {
    Seen seen;
    bool cloned = false;  ///< Two processes were met that started from copies of this node's data.
  };
  std::vector<Known> known_;
};

}  // namespace duckduckgoose
