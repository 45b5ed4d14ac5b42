#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The reason for a Release (rule 8): why a node gives up its lease or its election, or that it is
/// dead.
enum class ReleaseReason {
  handover,
  stopped,
  removed,
  unhealthy,
  command_failed,
  command_ended,  ///< The command has ended, and its node ends with it, as it was told to.
  keeper_silent,  ///< If the node died now, no keeper would prove its death in time.
  keeper_dead,    ///< The node ends, because no keeper could prove its death any more.
  lease_ran_low,  ///< The lease ran out, or had so little left that the command had to end.
  lost_election,
  dead
};

/// Says that this incarnation holds no lease of `term` or an earlier term, and never will. So
/// voters may forget what they promised to it (rule 8).
struct Release {
  Incarnation incarnation{};
  Term term{};  ///< The last term that is released. A dead node releases all terms: see until().
  ReleaseReason reason = ReleaseReason::handover;
  /// The voter that campaigns at once. The other voters wait, and campaign one after the other.
  std::optional<NodeId> successor{};
  /// The proof of the death, if `reason` is dead. The node checks the proof before the Release gets
  /// to the core: the hash of these bytes must be the nonce of the incarnation.
  std::optional<DeathProof> proof{};
  bool operator==(const Release&) const = default;

  [[nodiscard]] bool is_dead() const { return reason == ReleaseReason::dead; }
  /// The last term that is released. A dead node has released every term.
  [[nodiscard]] Term until() const { return is_dead() ? Term{~std::uint64_t{0}} : term; }
};

/// Why there is a new leader, or none. Heartbeats and notices carry it, so that all nodes tell
/// people the same reason.
enum class CauseCode {
  none_yet,  ///< No leader was ever seen.
  founded,
  handover,         ///< `previous` has handed over; `release` says why.
  proof_of_death,   ///< The keeper of `previous` has seen it die.
  promise_ran_out,  ///< Nothing was heard from `previous` for `quiet`.
  lost_majority,    ///< `previous` heard only from `heard` of `of` voters.
  newer_term,       ///< A voter had a higher term, from an election that it lost.
};
/// A cause and its details. `code` says which of the other members are set.
struct Cause {
  CauseCode code = CauseCode::none_yet;
  std::optional<NodeId> previous{};  ///< The former leader.
  std::optional<ReleaseReason> release{};
  Duration quiet{0};
  std::uint32_t heard = 0;
  std::uint32_t of = 0;
  /// The voters that elected the new leader, with the leader itself.
  std::vector<NodeId> electors{};
  bool operator==(const Cause&) const = default;
};

/// A message from the leader to all voters and some observers, ten times in each promise. A node
/// that acknowledges it has promised to vote for no other node (rule 4).
struct Heartbeat {
  Round round{};
  Duration promise{0};
  Cause cause{};  ///< Why this tenure began.
  bool operator==(const Heartbeat&) const = default;
};

/// Why a heartbeat was not acknowledged.
enum class HeartbeatRefusal { term_is_old, incarnation_was_released };
/// The answer to a heartbeat. Without `refused` it is an acknowledgement, and so a promise
/// (rule 4).
struct HeartbeatReply {
  Round round{};
  std::optional<HeartbeatRefusal> refused{};
  /// The sender does not want to lead for this time (see StandAside), so the leader does not choose
  /// it as a successor. None: the sender could lead.
  std::optional<Duration> aside{};
  bool operator==(const HeartbeatReply&) const = default;
};

/// Asks for a vote in the term `asked`. With `pre` it only asks whether the vote would be granted
/// (thesis 9.6).
struct VoteRequest {
  bool pre = false;
  Term asked{};  ///< The term of the election: the sender's own, or with `pre` the next one.
  Round round{};
  Duration promise{0};
  std::optional<Release> release{};  ///< The last Release that the sender has accepted (rule 8).
  bool operator==(const VoteRequest&) const = default;
};

/// The answer to a vote request: granted, or the reason why not.
enum class Ballot {
  granted,
  candidate_is_no_voter,
  candidate_may_not_lead,
  voter_is_no_voter,
  term_is_old,
  configuration_is_old,
  incarnation_was_released,
  promised_to_another,
  /// The voter has forgotten its promises in a restart, and waits until they are over (rule 6 of
  /// docs/protocol.md).
  restarted,
  vote_is_given,
};
/// Answers a vote request. `pre`, `asked` and `round` are those of the request.
struct VoteReply {
  bool pre = false;
  Term asked{};
  Round round{};
  Ballot ballot = Ballot::granted;
  bool operator==(const VoteReply&) const = default;
};

/// Tells observers that get no heartbeats who leads, and under which configuration. They do not
/// acknowledge it, and promise nothing.
struct Notice {
  std::optional<Incarnation> leader{};
  Cause cause{};
  bool operator==(const Notice&) const = default;
};

/// Why a message was refused before any part of it was applied (rule 9).
enum class Refusal {
  other_cluster,
  other_node,
  old_incarnation,
  /// Another process has started from the same data: two copies run, or a backup was restored.
  clone,
  old_copy,  ///< The sender's data are older than data that it has shown before.
  term_jump,
};
/// Tells a sender that its message was refused, so that both nodes can tell people.
struct Rejected {
  Refusal refusal = Refusal::other_cluster;
  bool operator==(const Rejected&) const = default;
};

using Body =
    std::variant<Heartbeat, HeartbeatReply, VoteRequest, VoteReply, Release, Notice, Rejected>;

/// A message between two nodes. The receiver applies the parts in this order (rule 0 of
/// docs/protocol.md): Release, configuration, term, body.
struct Message {
  ClusterId cluster{};
  Incarnation from{};
  NodeId to{};  ///< The receiver. A Notice has NodeId{}, because it goes to all linked nodes.
  /// How often the sender had saved its record when it sent this message (rule 9).
  std::uint64_t saves = 0;
  Term term{};            ///< The sender's term.
  ConfigVersion stamp{};  ///< The stamp of the sender's configuration.
  /// The sender's configuration in full, if the receiver may lack it.
  std::optional<Configuration> config{};
  Body body;
  bool operator==(const Message&) const = default;
};

}  // namespace duckduckgoose
