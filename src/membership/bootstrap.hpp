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
  options,   ///< The options contradict each other, or one has an invalid value.
  protocol,  ///< The nodes that this node has contacted speak another protocol version.
  settings,  ///< The settings do not fit this node's data, or the cluster that it has found.
};

/// The decision that the node must not start. `message` says what is wrong and what to do.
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
  /// Advice for the user on how to name a cluster to join, for an error message. Set only if the
  /// settings forbid this node to found a cluster alone.
  std::optional<std::string> needs_cluster = {};
  /// The Configuration::promise (about the failover time) of a cluster that this node founds.
  Duration promise = promise_default;
  bool loopback_only = true;  ///< This node listens on loopback addresses only.
  /// With `duckduckgoose init` the node founds a cluster alone, whatever address it listens on.
  bool init = false;
  std::string data = {};          ///< The data directory, as messages name it.
  bool joins_other_host = false;  ///< `join` names a node on another host.
  /// True if the saved configuration lists this node as a voter with a loopback address.
  bool known_on_loopback = false;
};

/// The decision to continue in the cluster that the node's record names.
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
  /// The addresses of the founding nodes, as host:port, ascending. The code calls each address a
  /// slot. Each slot must lead to one data directory.
  std::vector<std::string> slots{};
  Duration promise = promise_default;
  Limits limits{};
  bool operator==(const BootstrapConfig&) const = default;
};

/// The decision to poll all `targets` until one of them is in a cluster that this node can join, or
/// until all founding nodes of `bootstrap` have answered.
struct AskTargets {
  std::string cluster;
  std::vector<std::string> targets;
  /// The settings for founding together. None: this node founds no cluster.
  std::optional<BootstrapConfig> bootstrap{};
  /// The id of a cluster that this node has left, because that cluster can never have a leader
  /// again. 0: this node has left no cluster.
  ClusterId left{};
  bool operator==(const AskTargets&) const = default;
};
using Decision = std::variant<Resume, FoundAlone, AskTargets, Refuse>;

/// The cluster's name if the user gives none.
inline constexpr std::string_view cluster_name_default = "default";

[[nodiscard]] Decision decide_start(const Record& record, const Start& start);

/// Returns the event with which the node of `record` founds a cluster of one. The event depends
/// only on saved data and the settings. So if a crash interrupts the founding, the next start
/// founds the same cluster. The cluster's token_base is the time of the node's first start
/// (Record::Node::born).
[[nodiscard]] Enrolled found_alone(const Record& record, std::string cluster, std::string address,
                                   Duration promise = promise_default, Limits limits = {});

/// One of several nodes that found a cluster together: its address in BootstrapConfig::slots, and
/// the node that answers there.
struct Founder {
  std::string slot;
  Record::Node node;
  bool operator==(const Founder&) const = default;
};

/// Returns the event with which `founders` found a cluster together. There is one founder for each
/// address in `bootstrap.slots`. The event depends only on the arguments, so all founders save the
/// same configuration without a coordinator. The cluster's token_base is the latest first start of
/// a founder (Record::Node::born).
[[nodiscard]] Enrolled found_together(const BootstrapConfig& bootstrap,
                                      const std::vector<Founder>& founders);

/// True if `voter`, a member of the cluster `ours`, is gone from its address, because another id
/// has answered there, or the same id in another cluster. `met` is the node that answered, and
/// `theirs` is its cluster (0: none).
[[nodiscard]] bool is_gone(NodeId voter, ClusterId ours, NodeId met, ClusterId theirs);

/// True if `voter` is gone from its address (see is_gone()), and the node `met` that answers there
/// is not in the cluster `ours`. If `met` is in that cluster, the result is false, because the
/// cluster may live on with other voters.
[[nodiscard]] bool is_lost(NodeId voter, ClusterId ours, NodeId met, ClusterId theirs);

/// True if the record's cluster can never have a leader again, so that the node has to start over
/// under a new id. `lost` lists the voters at whose addresses a node from outside the cluster
/// answers. There are two cases. This node votes, the cluster has never had a leader, and the
/// voters that are not lost are no majority. Or this node does not vote, and all voters are lost.
/// Always false for a node that an operator has removed.
[[nodiscard]] bool can_never_have_leader(const Record& record, const std::vector<NodeId>& lost);

/// Returns the record with which the node continues alone, in a new cluster of the same name. An
/// operator asks for this with `duckduckgoose recover` when the old cluster has lost its majority.
/// All tokens of the new cluster are higher than any that the old cluster can have issued. The node
/// still waits until its old promises have expired (docs/protocol.md, rule 6). `now` is in Unix
/// milliseconds.
[[nodiscard]] Record recovered(Record record, std::uint64_t now);

/// True if `duckduckgoose recover` made this record, and the new cluster has had no leader yet.
[[nodiscard]] bool was_just_recovered(const Record& record);

/// True if the record's cluster may have been created by `duckduckgoose recover`. The function
/// guesses from Configuration::token_base: false is certain, and true is not.
[[nodiscard]] bool may_be_recovered(const Record& record);

}  // namespace duckduckgoose::membership
