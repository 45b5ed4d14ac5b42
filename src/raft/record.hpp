#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The newest incarnation of a peer that this node has met, and the highest save counter
/// (Record::saves) that the peer has sent. This node detects clones and old copies of the peer's
/// data by them (docs/protocol.md, rule 9).
struct Seen {
  Incarnation who{};
  std::uint64_t saves = 0;
  /// A special value of `saves`. This node sets it when it has met a process that runs on an old
  /// copy of the peer's data. A restarted peer is accepted only with a higher counter, so this
  /// maximum makes this node refuse all later starts of the peer.
  static constexpr std::uint64_t old_copy_was_met = std::numeric_limits<std::uint64_t>::max();
  bool operator==(const Seen&) const = default;
};

/// The durable state of a node, about a kilobyte. The node sends a message only after it has saved
/// the state that the message depends on (Ongaro's thesis, 3.8).
struct Record {
  struct Node {
    NodeId id{};
    std::uint64_t born = 0;  ///< Unix milliseconds of the first start.
    bool may_lead = true;
    bool operator==(const Node&) const = default;
  };
  struct Cluster {
    std::string name = "default";
    /// The cluster's id. 0: the node is in no cluster yet, which the code calls "fresh".
    ClusterId id{};
    bool operator==(const Cluster&) const = default;
  };

  /// The number of saves so far. Peers recognise an old copy of the data by it (docs/protocol.md,
  /// rule 9).
  std::uint64_t saves = 0;
  Node node;
  std::uint64_t starts = 0;  ///< The number of process starts so far.
  Cluster cluster;
  Term term{};
  std::optional<NodeId> voted_for{};
  /// An upper bound for the length of this node's unexpired promises. After a restart the node
  /// gives no vote for this time, because it has forgotten the promises themselves.
  Duration promise_max{0};
  Configuration config;
  /// The newest incarnation of each voter, by which this node refuses clones and old copies of a
  /// voter's data (docs/protocol.md, rule 9). A change of this list needs no save at once: it is
  /// saved with the next other change, or when the node is idle.
  std::vector<Seen> seen{};
  /// This node's own address, if the node had to discover it: the node dialled all addresses of
  /// --join, and its own id answered at this one. None: the node has discovered no address.
  std::optional<std::string> slot{};
  /// The addresses at which peers were last reached, to be dialled after a restart. A change of
  /// this list is saved with the next other change, or when the node is idle.
  std::vector<std::string> addresses{};
  bool operator==(const Record&) const = default;

  [[nodiscard]] bool is_fresh() const { return cluster.id == ClusterId{}; }
};

/// The fields of the record that must be saved before any message is sent. `stamp`, the
/// configuration's version, stands for the whole configuration, because no two configurations have
/// the same version.
struct Vitals {
  std::uint64_t starts = 0;
  ClusterId cluster{};
  Term term{};
  std::optional<NodeId> voted_for{};
  Duration promise_max{0};
  ConfigVersion stamp{};
  bool operator==(const Vitals&) const = default;
};
[[nodiscard]] Vitals vitals_of(const Record& record);

/// The record that a process saves before it does anything else: `starts` and `saves` are one
/// higher.
[[nodiscard]] Record started_again(Record record);

}  // namespace duckduckgoose
