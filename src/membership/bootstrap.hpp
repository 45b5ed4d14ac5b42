#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/event.hpp"
#include "raft/record.hpp"

namespace duckduckgoose::membership {

/// Why a node cannot start as it was told to.
enum class RefuseReason {
  options,   ///< The options contradict each other, or one breaks its rule.
  protocol,  ///< The nodes that this one asked speak another version.
  settings,  ///< The settings do not fit this node's data, or the cluster that it has found.
};

/// The node does not start. The sentence says what is wrong and what to do.
struct Refuse {
  RefuseReason reason = RefuseReason::settings;
  std::string message;
  bool operator==(const Refuse&) const = default;
};

/// The settings that decide whether a node founds or joins a cluster.
struct Start {
  std::optional<std::string> cluster = {};  ///< The cluster's name, if one was given.
  std::vector<std::string> join = {};       ///< The addresses of --join, each as host:port.
  /// The number of nodes that found the cluster together (--expect). `join` names all of them.
  std::optional<std::size_t> expect = {};
  /// Set if this node must not found a cluster alone, because it belongs to one that `join` should
  /// name. The text says what to do.
  std::optional<std::string> needs_cluster = {};
  Duration promise = promise_default;  ///< The promise of a cluster that this node helps to found.
  bool loopback_only = true;           ///< This node listens on loopback addresses only.
  /// With `duckduckgoose init` the node founds a cluster alone, whatever address it listens on.
  bool init = false;
  std::string data = {};           ///< The data directory, as messages name it.
  bool joins_other_host = false;   ///< `join` names a node on another host.
  bool known_on_loopback = false;  ///< The record's address of this node is a loopback address.
};

/// The record names a cluster, so the node goes on in it.
struct Resume {
  bool operator==(const Resume&) const = default;
};
/// The node founds a cluster of one: because of `init`, or because it listens on loopback only.
struct FoundAlone {
  std::string cluster;
  bool operator==(const FoundAlone&) const = default;
};
/// The settings that all nodes must have in common to found a cluster together.
struct BootstrapConfig {
  std::string cluster;
  /// The founders' addresses, host:port, ascending. One data directory stands behind each.
  std::vector<std::string> slots{};
  Duration promise = promise_default;
  Limits limits{};
  bool operator==(const BootstrapConfig&) const = default;
};

/// The decision to ask each of `targets`, again and again, until one is in a cluster that this node
/// can join, or until all founders of `bootstrap` are there.
struct AskTargets {
  std::string cluster;
  std::vector<std::string> targets;
  /// The settings for founding together. None: this node founds no cluster.
  std::optional<BootstrapConfig> bootstrap{};
  /// The cluster that this node has left because that cluster can never have a goose again. 0:
  /// none.
  ClusterId left{};
  bool operator==(const AskTargets&) const = default;
};
using Decision = std::variant<Resume, FoundAlone, AskTargets, Refuse>;

/// The name of a cluster whose founder was told no name.
inline constexpr std::string_view cluster_name_default = "default";

[[nodiscard]] Decision decide_start(const Record& record, const Start& start);

/// The event with which `record`'s node founds a cluster of one. It depends only on saved data and
/// the settings. So if a crash interrupts the founding, the next start founds the same cluster.
/// `token_base` is the node's `born`.
[[nodiscard]] Enrolled found_alone(const Record& record, std::string cluster, std::string address,
                                   Duration promise = promise_default, Limits limits = {});

/// One of several nodes that found a cluster together: its address in BootstrapConfig::slots, and
/// the node that answers there.
struct Founder {
  std::string slot;
  Record::Node node;
  bool operator==(const Founder&) const = default;
};

/// The event with which `founders` found a cluster together, one for each slot of `bootstrap`. It
/// depends on these arguments only. So all founders save the same configuration, and need no
/// coordinator. `token_base` is the newest `born`.
[[nodiscard]] Enrolled found_together(const BootstrapConfig& bootstrap,
                                      const std::vector<Founder>& founders);

/// True if `voter`, a member of the cluster `ours`, is gone from its address, because another id
/// has answered there, or the same id in another cluster. `met` is the node that answered, and
/// `theirs` is its cluster (0: none).
[[nodiscard]] bool is_gone(NodeId voter, ClusterId ours, NodeId met, ClusterId theirs);

/// True if the voter is gone, and the node that answers at its address is not in `ours` either. If
/// it is, `ours` lives on and has other voters now.
[[nodiscard]] bool is_lost(NodeId voter, ClusterId ours, NodeId met, ClusterId theirs);

/// True if the record's cluster can never have a leader any more. Then the node has to start over
/// under a new id. That is so if too many voters are `lost` before there was a first leader, or if
/// this node does not vote and all voters are lost. It is never so for a node that an operator has
/// removed.
[[nodiscard]] bool can_never_have_leader(const Record& record, const std::vector<NodeId>& lost);

/// The record of a node that goes on alone in a new cluster of the same name, because an operator
/// says that the majority of the old one is lost. All its tokens are higher than those that the old
/// cluster can have given. The node still waits for the end of its old promises (rule 6). `now` is
/// in Unix milliseconds.
[[nodiscard]] Record recovered(Record record, std::uint64_t now);

/// True if recovered() made this record, and its cluster has had no leader since.
[[nodiscard]] bool was_just_recovered(const Record& record);

/// False if recovered() surely did not take this node to its cluster.
[[nodiscard]] bool may_be_recovered(const Record& record);

}  // namespace duckduckgoose::membership
