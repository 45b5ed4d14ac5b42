#pragma once

#include <optional>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// Tracks the newest known process (Incarnation) and the save counter of each peer. The core uses
/// it to refuse messages from a peer's earlier process, or from a process that is running on a copy
/// or backup of a peer's data (docs/protocol.md, rule 9).
class IncarnationTable {
 public:
  explicit IncarnationTable(const std::vector<SeenPeer>& seen);

  /// Returns the reason to refuse messages from `who`. None: they are accepted.
  [[nodiscard]] std::optional<Refusal> refusal_for(Incarnation who, std::uint64_t saves) const;

  /// True if `who` is the newest known incarnation of its node.
  [[nodiscard]] bool is_newest(Incarnation who) const;

  /// Records the incarnation and the save counter (Record::saves) of a node that refusal_for() has
  /// accepted.
  void update(Incarnation who, std::uint64_t saves);

  /// Records that a message from `who` was refused. Two values of `why` also affect later messages.
  /// Suppose that `who` is a process of n2.
  ///
  /// Refusal::clone: two processes are running on copies of n2's data. Both are refused until n2
  /// restarts.
  ///
  /// Refusal::old_copy: a process is running on an old copy of n2's data. From then on, only the
  /// previously known incarnation of n2 is accepted. Otherwise the copy could be restarted until
  /// its save counter overtook the real n2's, and would then pass for n2. This refusal is
  /// persisted, so it survives a restart of this node.
  void on_refused(Incarnation who, Refusal why);

  /// Forgets a non-voter. This keeps the table small in a cluster with thousands of observers.
  void forget(NodeId id);

  /// The voters' entries, which are saved with the record.
  [[nodiscard]] std::vector<SeenPeer> voter_entries(const Configuration& config) const;

  /// The complete state, which the simulator compares to detect duplicate states.
  [[nodiscard]] const auto& state() const { return entries_; }

 private:
  struct Entry {
    SeenPeer seen;
    bool is_cloned =
        false;  ///< Two processes have been seen running on copies of this peer's data.
  };
  std::vector<Entry> entries_;
};

}  // namespace duckduckgoose
