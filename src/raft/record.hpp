#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// A peer's newest known incarnation, and the highest save counter (Record::saves) that it has
/// sent. Both values are used to detect clones and old copies of the peer's data (docs/protocol.md,
/// rule 9).
struct SeenPeer {
  Incarnation who{};
  std::uint64_t saves = 0;
  /// A sentinel for `saves`, set after seeing a process that runs on an old copy of the peer's
  /// data. A restarted peer is accepted only with a higher counter, so this value locks out all
  /// later incarnations of the peer.
  static constexpr std::uint64_t old_copy_seen = std::numeric_limits<std::uint64_t>::max();
  bool operator==(const SeenPeer&) const = default;
};

/// The durable state of a node, about a kilobyte. The node sends a message only after it has saved
/// the state that the message depends on (Ongaro's thesis, 3.8).
struct Record {
  struct Node {
    NodeId id{};
    std::uint64_t born = 0;  ///< When the node first started, in Unix milliseconds.
    bool may_lead = true;
    bool operator==(const Node&) const = default;
  };
  struct Cluster {
    std::string name = "default";
    /// 0: the node is not in a cluster yet (it is "fresh").
    ClusterId id{};
    bool operator==(const Cluster&) const = default;
  };

  /// The number of saves so far. Peers use it to detect an old copy of the data (docs/protocol.md,
  /// rule 9).
  std::uint64_t saves = 0;
  Node node;
  std::uint64_t starts = 0;  ///< The number of process starts so far.
  Cluster cluster;
  Term term{};
  std::optional<NodeId> voted_for{};
  /// An upper bound on the length of this node's unexpired promises. The promises themselves are
  /// not saved, so after a restart the node refuses to vote for this long.
  Duration promise_max{0};
  Configuration config;
  /// The newest incarnation of each voter, used to refuse clones and old copies of a voter's data
  /// (docs/protocol.md, rule 9). Changes are saved lazily: with the next save, or when the node is
  /// idle.
  std::vector<SeenPeer> seen{};
  /// This node's own address, if it had to discover it by dialling every --join address until it
  /// reached itself. None: no address was discovered.
  std::optional<std::string> slot{};
  /// The addresses at which peers were last reached, for dialling after a restart. Changes are
  /// saved lazily: with the next save, or when the node is idle.
  std::vector<std::string> addresses{};
  bool operator==(const Record&) const = default;

  [[nodiscard]] bool is_fresh() const { return cluster.id == ClusterId{}; }
};

/// The fields of the record that must be saved before any message is sent. `stamp` stands in for
/// the whole configuration, because no two configurations have the same version.
struct CriticalFields {
  std::uint64_t starts = 0;
  ClusterId cluster{};
  Term term{};
  std::optional<NodeId> voted_for{};
  Duration promise_max{0};
  ConfigVersion stamp{};
  bool operator==(const CriticalFields&) const = default;
};
[[nodiscard]] CriticalFields critical_fields_of(const Record& record);

/// Increments `starts` and `saves`. A process must save the result before doing anything else.
[[nodiscard]] Record count_start(Record record);

}  // namespace duckduckgoose
