#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/message.hpp"
#include "raft/text.hpp"

/// One-sentence explanations of why the goose changed, or why there is none.
namespace duckduckgoose::wire {

/// The machine-readable `cause_code` of docs/api.md, such as "promise_ran_out". For a handover, the
/// code can name the reason, such as "unhealthy".
[[nodiscard]] std::string_view code_of(const Cause& cause);

/// Explains why `goose` became the goose: "localhost:4002 was stopped by its operator and handed
/// over to localhost:4001". Without `goose`, it explains why the last goose lost its role.
///
/// `why_silent` is the reason why the previous goose stopped responding: "n1 refuses n3 (its
/// certificate ...)". Empty: the reason is unknown.
[[nodiscard]] std::string message_of(const Cause& cause, std::optional<NodeId> goose,
                                     const NodeNamer& names, std::string_view why_silent = {});

/// A node or address that is not responding, and the reason, such as "refused".
struct UnreachableNode {
  std::string name{};
  std::string why{};
};

/// This node has not joined a cluster yet. It is waiting for an existing cluster to respond, or for
/// the other nodes with which it will bootstrap a new one.
struct AwaitingBootstrap {
  /// Which nodes are missing and why, as the rest of a sentence that starts with "this node".
  /// Empty: no details are known yet.
  std::string message{};
};

/// This node is not connected to a quorum. If it is a voter, it counts itself as connected.
struct NoMajority {
  std::size_t voters = 0;
  std::vector<UnreachableNode> unreachable{};  ///< The voters that this node cannot reach.
  /// True if quorum might be lost permanently, because the voters have been unreachable for a long
  /// time or different nodes are responding at their addresses.
  bool may_be_permanent = false;
  /// True if new nodes appear to have replaced all voters, which would leave nothing to recover.
  bool may_all_be_replaced = false;
};

/// This node is not yet allowed to vote or campaign.
struct VoteEmbargo {
  Duration time_left{0};  ///< The time until this node can vote.
  /// How long ago this node restarted, if that is the reason for the wait. A restarted node does
  /// not vote until all its earlier promises have expired (docs/protocol.md, rule 6). None: the
  /// node is waiting because it has promised to vote only for `to`.
  std::optional<Duration> restarted_ago{};
  std::string to{};
};

/// This node has encountered a different cluster with the same name as its own. The two are never
/// merged.
struct ForeignCluster {
  std::string address{};  ///< The address of a node of the other cluster.
  std::string cluster{};  ///< The name that both clusters have.
  ClusterId their_id{};
  ClusterId own_id{};
};

/// The state file could not be saved, so this node is stopping.
struct DiskFailure {
  /// The system call that failed, its path and the error.
  std::string detail{};
};

/// This node could not do the goose's work, and is waiting for another node to take over.
struct StandAsidePeriod {
  Duration time_left{0};
  std::string why{};  ///< The reason, as a clause that follows "because".
};

/// This node's on-duck hook is failing and is being retried.
struct OnDuckFailure {
  std::string failure{};  ///< How the hook failed, such as "exit code 2".
};

/// This node cannot become the goose yet, because it is still cleaning up its host or waiting for
/// its keeper (its parent process).
struct CleanupPending {
  /// What the node is doing, as the rest of a sentence that starts with "this node".
  std::string detail{};
};

/// An election is possible: this node is connected to a quorum, and no promise prevents it from
/// voting. There will be a goose shortly, unless the connections have failed unnoticed or all nodes
/// decline to lead.
struct ElectionPending {
  Term term{};
  std::string previous_cause{};  ///< Why the last goose is gone. Empty: this node has not seen one.
};

/// This node takes too long to save a vote.
struct SlowDisk {
  Duration save_time{0};
  std::string directory{};
};

/// Why this node currently sees no goose. A Cause, in contrast, says why the last goose is gone.
using NoGooseReason =
    std::variant<AwaitingBootstrap, NoMajority, VoteEmbargo, ForeignCluster, DiskFailure,
                 StandAsidePeriod, OnDuckFailure, CleanupPending, ElectionPending, SlowDisk>;

/// The `cause_code` for this reason: "waiting_to_found", "no_majority", "promised",
/// "foreign_cluster", "disk_failed", "standing_aside", "hook_failed", "cleaning_up", "electing" or
/// "slow_disk".
[[nodiscard]] std::string_view code_of(const NoGooseReason& why);
[[nodiscard]] std::string message_of(const NoGooseReason& why);
/// Like message_of(), but without the list of unreachable voters.
[[nodiscard]] std::string summary_of(const NoGooseReason& why);
[[nodiscard]] bool is_about_this_node(const NoGooseReason& why);

}  // namespace duckduckgoose::wire
