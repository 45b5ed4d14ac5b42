#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/message.hpp"
#include "raft/text.hpp"

/// Why the goose changed, and why there is none: one sentence each, with names and numbers.
namespace duckduckgoose::wire {

/// The cause as one word for programs, such as "promise_ran_out": the `cause_code` of docs/api.md.
/// For a handover the word may name the reason, such as "unhealthy".
[[nodiscard]] std::string_view code_of(const Cause& cause);

/// A sentence that says why `goose` became the goose: "localhost:4002 was stopped by its operator
/// and handed over to localhost:4001". Without `goose` the sentence says why the last goose lost
/// its role.
///
/// `why_silent` says why nothing was heard from the former goose: "n1 refuses n3 (its certificate
/// ...)". Empty: the reason is unknown.
[[nodiscard]] std::string message_of(const Cause& cause, std::optional<NodeId> goose,
                                     const Names& names, std::string_view why_silent = {});

/// A node or address that does not answer, and why: "refused", "no answer for 5 s".
struct Unreachable {
  std::string name{};
  std::string why{};
};

/// This node is in no cluster yet. It waits for an existing cluster to answer, or for the other
/// nodes with which it is to create a new cluster.
struct WaitingToFound {
  /// The rest of a sentence that begins with "this node", and says which nodes are missing and why.
  /// Empty: no details are known yet.
  std::string message{};
};

/// This node is connected to fewer than a majority of the voters. If this node is a voter, it
/// counts as connected.
struct NoMajority {
  std::size_t voters = 0;
  std::vector<Unreachable> unreachable{};  ///< The voters that this node does not reach.
  /// True: the majority may never come back, because the voters have been silent for a long time,
  /// or other nodes answer at their addresses.
  bool may_be_for_ever = false;
};

/// This node may not vote or campaign yet.
struct Promised {
  Duration left{0};  ///< The time until this node may vote.
  /// How long ago this node restarted, if the restart is the reason for the wait. A restarted node
  /// does not vote until all its earlier promises have expired (docs/protocol.md, rule 6). None:
  /// the node waits because it has promised to vote only for the node `to`.
  std::optional<Duration> restarted_ago{};
  std::string to{};
};

/// This node has met another cluster that has the same name as its own cluster. The two clusters
/// are never merged.
struct ForeignCluster {
  std::string address{};  ///< The address of a node of the other cluster.
  std::string cluster{};  ///< The name that both clusters have.
  ClusterId theirs{};
  ClusterId mine{};
};

/// The record could not be saved, so this node stops.
struct DiskFailed {
  /// The system call that failed, its path and the error.
  std::string what{};
};

/// This node could not do the goose's work, and waits for another node to become the goose.
struct StandingAside {
  Duration left{0};
  std::string why{};  ///< The reason, such as "its command fails again and again".
};

/// The on-duck hook of this node fails, and is tried again and again.
struct HookFailed {
  std::string how{};  ///< How the hook has failed, such as "exit code 2".
};

/// This node may not become the goose yet, because it still cleans up its host, or waits for its
/// keeper (its parent process).
struct CleaningUp {
  /// The activity, such as "runs its on-duck hook before it may become the goose".
  std::string what{};
};

/// An election is possible: this node is connected to a majority, and no promise keeps it from
/// voting. So there will be a goose in a moment, unless the connections are dead and nobody has
/// noticed yet, or all nodes decline to be the goose.
struct Electing {
  Term term{};
  std::string since_then{};  ///< Why the last goose is gone. Empty: this node has known no goose.
};

/// Why this node knows no goose now. A Cause, in contrast, says why the last goose is gone.
using NoGoose = std::variant<WaitingToFound, NoMajority, Promised, ForeignCluster, DiskFailed,
                             StandingAside, HookFailed, CleaningUp, Electing>;

/// The `cause_code` for this reason: "waiting_to_found", "no_majority", "promised",
/// "foreign_cluster", "disk_failed", "standing_aside", "hook_failed", "cleaning_up" or "electing".
[[nodiscard]] std::string_view code_of(const NoGoose& why);
[[nodiscard]] std::string message_of(const NoGoose& why);
/// Like message_of(), but without the list of the voters that are unreachable.
[[nodiscard]] std::string summary_of(const NoGoose& why);
[[nodiscard]] bool is_about_this_node(const NoGoose& why);

}  // namespace duckduckgoose::wire
