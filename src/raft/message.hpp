#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The reason for a Release: why a node gives up its lease or its election, or that the node is
/// dead (docs/protocol.md, rule 8).
enum class ReleaseReason {
  handover,
  stopped,
  removed,
  unhealthy,
  command_failed,
  /// The user's command has exited, and the node is configured to exit with it.
  command_ended,
  /// The node's keeper (its parent process, which reports the node's death to the voters) does not
  /// respond.
  keeper_silent,
  /// The node's keeper (its parent process) has died, so the node exits.
  keeper_dead,
  /// The lease ran out, or was so near its end that the user's command had to be stopped.
  lease_ran_low,
  lost_election,
  dead
};

/// The message by which an incarnation gives up its leases of `term` and all earlier terms, for
/// good. Voters may then drop their promises to that incarnation, and elect a new leader at once
/// (docs/protocol.md, rule 8).
struct Release {
  Incarnation incarnation{};
  /// The last term that is released. Ignored if the node is dead, because a dead node releases all
  /// terms.
  Term term{};
  ReleaseReason reason = ReleaseReason::handover;
  /// The voter that should lead next, and so campaigns at once. The other voters wait, and campaign
  /// one after the other. None: no successor was chosen.
  std::optional<NodeId> successor{};
  /// The secret that the keeper of a dead node reveals to prove the death. Set only if `reason` is
  /// dead. The receiver checks the proof before its core gets the Release: the hash of these bytes
  /// must be Incarnation::nonce.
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
  handover,  ///< Cause::previous has handed over. Cause::release says why.
  /// Cause::previous has died, and its keeper (its parent process) has proved that.
  proof_of_death,
  promise_ran_out,  ///< The former leader was silent for the time Cause::quiet.
  /// The former leader heard from only Cause::heard of the Cause::of voters.
  lost_majority,
  newer_term,  ///< A voter had a higher term, from an election that it lost.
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

/// The leader's heartbeat to all voters and some observers. It is sent ten times per promise
/// length. A node that acknowledges it promises to vote for no other node for the time `promise`
/// (docs/protocol.md, rule 4).
struct Heartbeat {
  Round round{};
  Duration promise{0};
  Cause cause{};  ///< Why this tenure began.
  bool operator==(const Heartbeat&) const = default;
};

/// Why a heartbeat was not acknowledged.
enum class HeartbeatRefusal { term_is_old, incarnation_was_released };
/// The answer to a heartbeat. Without `refused` it is an acknowledgement, and so a promise
/// (docs/protocol.md, rule 4).
struct HeartbeatReply {
  Round round{};
  std::optional<HeartbeatRefusal> refused{};
  /// The remaining time for which the sender does not want to lead (see StandAside). The leader
  /// does not choose the sender as its successor meanwhile. None: the sender is willing to lead.
  std::optional<Duration> aside{};
  bool operator==(const HeartbeatReply&) const = default;
};

/// Asks for a vote in the term `asked`. With `pre` it only asks whether the vote would be granted
/// (Ongaro's thesis, 9.6).
struct VoteRequest {
  bool pre = false;
  Term asked{};  ///< The term of the election: the sender's own, or with `pre` the next one.
  Round round{};
  Duration promise{0};
  /// The last Release that the candidate has accepted. It frees a voter that missed the Release
  /// from its promise to the former leader (docs/protocol.md, rule 8).
  std::optional<Release> release{};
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
  /// The voter has restarted, and so has forgotten its promises. It gives no vote until they have
  /// surely expired (docs/protocol.md, rule 6).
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

/// Why a message was refused before any part of it was applied (docs/protocol.md, rule 9).
enum class Refusal {
  other_cluster,
  other_node,
  old_incarnation,
  /// Another process has started from the same data: two copies run, or a backup was restored.
  clone,
  /// The sender runs on an old copy of its data: it has restarted, but its save counter is no
  /// higher than before.
  old_copy,
  term_jump,
};
/// Tells a sender that its message was refused, so that both nodes can report the reason to users.
struct Rejected {
  Refusal refusal = Refusal::other_cluster;
  bool operator==(const Rejected&) const = default;
};

using Body =
    std::variant<Heartbeat, HeartbeatReply, VoteRequest, VoteReply, Release, Notice, Rejected>;

/// A message between two nodes. The receiver applies the parts in this order (docs/protocol.md,
/// rule 0): Release, configuration, term, body.
struct Message {
  ClusterId cluster{};
  Incarnation from{};
  NodeId to{};  ///< The receiver. A Notice has NodeId{}, because it goes to all linked nodes.
  /// The number of times that the sender has saved its record. The receiver detects an old copy of
  /// the sender's data by this counter (docs/protocol.md, rule 9).
  std::uint64_t saves = 0;
  Term term{};            ///< The sender's term.
  ConfigVersion stamp{};  ///< The version of the sender's configuration.
  /// The sender's configuration in full, if the receiver may lack it.
  std::optional<Configuration> config{};
  Body body;
  bool operator==(const Message&) const = default;
};

}  // namespace duckduckgoose
