#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The newest incarnation of a peer that this node has met, and the highest `saves` that it has
/// shown (rule 9).
struct Seen {
  Incarnation who{};
  std::uint64_t saves = 0;
  /// `saves` has this value if an old copy of the peer's data was met. No later start can show more
  /// saves, so all of them are refused.
  static constexpr std::uint64_t old_copy_was_met = std::numeric_limits<std::uint64_t>::max();
  bool operator==(const Seen&) const = default;
};

/// Everything that a node keeps on its disk, about a kilobyte. A message leaves the node only when
/// the record that it rests on has been saved (thesis 3.8).
struct Record {
  struct Node {
    NodeId id{};
    std::uint64_t born = 0;  ///< Unix milliseconds of the first start.
    bool may_lead = true;
    bool operator==(const Node&) const = default;
  };
  struct Cluster {
    std::string name = "default";
    ClusterId id{};  ///< 0 if the node is fresh: it is in no cluster yet.
    bool operator==(const Cluster&) const = default;
  };

  /// The number of saves so far. Peers recognise an old copy of the data by it (rule 9).
  std::uint64_t saves = 0;
  Node node;
  std::uint64_t starts = 0;  ///< The number of process starts so far.
  Cluster cluster;
  Term term{};
  std::optional<NodeId> voted_for{};
  Duration promise_max{0};  ///< No promise of this node binds for longer than this.
  Configuration config;
  /// The voters' newest incarnations, by which this node refuses clones and old copies (rule 9).
  /// The list is saved together with other changes, or alone in a quiet moment.
  std::vector<Seen> seen{};
  /// The address at which this node has reached itself, if it was not told its own address: it
  /// dialled all addresses of --join, and here its own id answered.
  std::optional<std::string> slot{};
  /// The addresses at which peers were last met. They are saved like `seen`.
  std::vector<std::string> addresses{};
  bool operator==(const Record&) const = default;

  [[nodiscard]] bool is_fresh() const { return cluster.id == ClusterId{}; }
};

/// The part of the record that must be on the disk before any message leaves. The stamp stands for
/// the whole configuration, because no two configurations have the same one.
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
