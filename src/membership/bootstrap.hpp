#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/event.hpp"
#include "raft/record.hpp"

namespace duckduckgoose::membership {

/// Why a node cannot start as configured.
enum class StartErrorKind {
  options,   ///< The options contradict each other, or one has an invalid value.
  protocol,  ///< The nodes that it contacted speak a different protocol version.
  settings,  ///< The settings conflict with this node's data or the discovered cluster.
};

/// The decision not to start. `message` says what is wrong and how to fix it.
struct StartError {
  StartErrorKind reason = StartErrorKind::settings;
  std::string message;
  bool operator==(const StartError&) const = default;
};

/// The settings that determine whether a node creates or joins a cluster.
struct StartSettings {
  std::optional<std::string> cluster = {};  ///< The cluster's name, if one was given.
  std::vector<std::string> join = {};       ///< The --join addresses, as host:port.
  /// The number of nodes that bootstrap the cluster together (--expect). `join` lists them all.
  std::optional<std::size_t> expect = {};
  /// Text for an error message that explains how to specify a cluster to join. Set only if the
  /// settings forbid this node to create a cluster on its own.
  std::optional<std::string> needs_cluster = {};
  /// The Configuration::promise (roughly the failover time) to use if this node creates a cluster.
  Duration promise = promise_default;
  bool loopback_only = true;  ///< This node listens on loopback addresses only.
  /// `duckduckgoose init`: create a single-node cluster, whatever the listening address.
  bool init = false;
  std::string data = {};          ///< The data directory, as shown in messages.
  bool joins_other_host = false;  ///< `join` names a node on another host.
  /// True if the saved configuration lists this node as a voter with a loopback address.
  bool is_saved_on_loopback = false;
};

/// The decision to stay in the cluster saved in the node's record.
struct ResumeDecision {
  bool operator==(const ResumeDecision&) const = default;
};
/// The decision to create a single-node cluster, because of `init` or because the node listens only
/// on loopback.
struct BootstrapAlone {
  std::string cluster;
  bool operator==(const BootstrapAlone&) const = default;
};
/// The settings that nodes must agree on to bootstrap a cluster together.
struct BootstrapConfig {
  std::string cluster;
  /// The founders' addresses ("slots"), as sorted host:port strings. Each slot must map to one data
  /// directory.
  std::vector<std::string> slots{};
  Duration promise = promise_default;
  Limits limits{};
  bool operator==(const BootstrapConfig&) const = default;
};

/// The decision to poll `targets` until one of them is in a cluster that this node can join, or all
/// the founders in `bootstrap` have responded.
struct PollTargets {
  std::string cluster;
  std::vector<std::string> targets;
  /// None: this node only joins an existing cluster and never bootstraps one.
  std::optional<BootstrapConfig> bootstrap{};
  /// The id of the cluster that this node left because it could never have a leader again. 0: none.
  ClusterId left_cluster{};
  bool operator==(const PollTargets&) const = default;
};
using StartDecision = std::variant<ResumeDecision, BootstrapAlone, PollTargets, StartError>;

inline constexpr std::string_view cluster_name_default = "default";

[[nodiscard]] StartDecision decide_start(const Record& record, const StartSettings& start);

/// Returns the event that creates a single-node cluster. It depends only on saved data and the
/// settings, so if a crash interrupts the bootstrap, the next start creates the same cluster. The
/// cluster's token_base is the time of the node's first start (Record::Node::born).
[[nodiscard]] EnrolEvent bootstrap_alone(const Record& record, std::string cluster,
                                         std::string address, Duration promise = promise_default,
                                         Limits limits = {});

/// One of the nodes that bootstrap a cluster together: its address in BootstrapConfig::slots, and
/// the node that responds there.
struct Founder {
  std::string slot;
  Record::Node node;
  bool operator==(const Founder&) const = default;
};

/// Returns the event that creates a cluster from `founders`, one for each address in
/// `bootstrap.slots`. It depends only on the arguments, so all founders save the same configuration
/// without a coordinator. The cluster's token_base is the latest Record::Node::born among the
/// founders.
[[nodiscard]] EnrolEvent bootstrap_together(const BootstrapConfig& bootstrap,
                                            const std::vector<Founder>& founders);

/// True if `voter`, a member of the cluster `ours`, is no longer at its address: a different id
/// responded there, or the same id in a different cluster. `responder` is that node, and
/// `theirs` is its cluster (0: none).
[[nodiscard]] bool is_gone(NodeId voter, ClusterId ours, NodeId responder, ClusterId theirs);

/// Like is_gone(), but false if `responder` is in the cluster `ours`, because in that
/// case the cluster might still be running with other voters.
[[nodiscard]] bool is_lost_to_outsider(NodeId voter, ClusterId ours, NodeId responder,
                                       ClusterId theirs);

/// True if the record's cluster can never have a leader again, so the node has to start over under
/// a new id. `lost` lists the voters whose addresses have been taken by nodes outside the cluster.
/// For a voter, this is true if the cluster has never had a leader and the remaining voters are not
/// a majority. For a non-voter, it is true if all voters are lost. It is always false for a node
/// that an operator has removed.
[[nodiscard]] bool can_never_have_leader(const Record& record, const std::vector<NodeId>& lost);

/// Returns the record for a new single-node cluster with the same name. An operator requests this
/// with `duckduckgoose recover` after quorum loss. The new cluster's tokens are higher than any
/// that the old cluster could have issued. The node still waits for its old promises to expire
/// (docs/protocol.md, rule 6). `now` is in Unix milliseconds.
[[nodiscard]] Record recovered_record(Record record, std::uint64_t now);

/// True if `duckduckgoose recover` created this record and the new cluster has not had a leader
/// yet.
[[nodiscard]] bool was_just_recovered(const Record& record);

/// True if the record's cluster might have been created by `duckduckgoose recover`. This is a
/// heuristic based on Configuration::token_base, with false positives but no false negatives.
[[nodiscard]] bool may_be_recovered(const Record& record);

}  // namespace duckduckgoose::membership
