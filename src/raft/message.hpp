#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose {

/// The reason for a Release. Either the node is giving up its lease or its candidacy, or it has
/// died (docs/protocol.md, rule 8).
enum class ReleaseReason {
  handover,
  stopped,
  removed,
  unhealthy,
  command_failed,
  /// The user's command has exited, and the node is configured to exit with it.
  command_ended,
  /// The node's keeper (its parent process, which reports the node's death to the voters) is not
  /// responding.
  keeper_silent,
  /// The node's keeper has died, so the node is exiting.
  keeper_dead,
  /// The lease expired, or came so close to expiring that the user's command had to be stopped.
  lease_ran_low,
  lost_election,
  dead
};

/// Permanently gives up an incarnation's leases for `term` and all earlier terms. Voters can then
/// drop their promises to that incarnation and elect a new leader immediately (docs/protocol.md,
/// rule 8).
struct Release {
  Incarnation incarnation{};
  /// The highest released term. Ignored if the node is dead, because a dead node releases all
  /// terms.
  Term term{};
  ReleaseReason reason = ReleaseReason::handover;
  /// The voter that should lead next. It campaigns immediately, while the others wait and then
  /// campaign one at a time. None: no successor was chosen.
  std::optional<NodeId> successor{};
  /// The secret that a keeper reveals to prove that its node is dead. Set only if `reason` is
  /// `dead`. Before passing the Release to its core, the receiver checks that these bytes hash to
  /// Incarnation::nonce.
  std::optional<DeathProof> proof{};
  bool operator==(const Release&) const = default;

  [[nodiscard]] bool is_dead() const { return reason == ReleaseReason::dead; }
  /// The highest released term. A dead node has released every term.
  [[nodiscard]] Term highest_term() const { return is_dead() ? Term{~std::uint64_t{0}} : term; }
};

/// Why there is a new leader, or no leader. Heartbeats and notices carry the cause so that all
/// nodes report the same one.
enum class CauseCode {
  none_yet,  ///< There has never been a known leader.
  founded,
  handover,  ///< Cause::previous has handed over. Cause::release says why.
  /// Cause::previous has died, as proved by its keeper (its parent process).
  proof_of_death,
  promise_ran_out,  ///< The previous leader was unreachable for Cause::quiet.
  /// The previous leader heard from only Cause::heard out of Cause::of voters.
  lost_majority,
  newer_term,  ///< A voter had a higher term, left over from an election that it lost.
};
/// A cause and its details. `code` determines which other members are set.
struct Cause {
  CauseCode code = CauseCode::none_yet;
  std::optional<NodeId> previous{};  ///< The previous leader.
  std::optional<ReleaseReason> release{};
  Duration quiet{0};
  std::uint32_t heard = 0;
  std::uint32_t of = 0;
  /// The voters that elected the new leader, including the leader itself.
  std::vector<NodeId> electors{};
  bool operator==(const Cause&) const = default;
};

/// The leader's heartbeat, sent to all voters and some observers ten times per promise period. By
/// acknowledging it, a node promises not to vote for any other node for the length of `promise`
/// (docs/protocol.md, rule 4).
struct Heartbeat {
  Round round{};
  Duration promise{0};
  Cause cause{};  ///< Why this tenure began.
  bool operator==(const Heartbeat&) const = default;
};

/// Why a heartbeat was not acknowledged.
enum class HeartbeatRefusal { term_is_old, incarnation_was_released };
/// The response to a heartbeat. Unless `refused` is set, it is an acknowledgement and therefore a
/// promise (docs/protocol.md, rule 4).
struct HeartbeatReply {
  Round round{};
  std::optional<HeartbeatRefusal> refused{};
  /// How much longer the sender is unwilling to lead (see StandAside). Until then, the leader does
  /// not choose it as a successor. None: the sender is willing to lead.
  std::optional<Duration> aside{};
  bool operator==(const HeartbeatReply&) const = default;
};

/// Requests a vote in the term `asked`. With `pre`, it is a pre-vote, which only asks whether the
/// vote would be granted (Ongaro's thesis, 9.6).
struct VoteRequest {
  bool pre = false;
  /// The election's term: the sender's current term, or the next one for a pre-vote.
  Term asked{};
  Round round{};
  Duration promise{0};
  /// The last Release that the candidate accepted. If a voter missed that Release, this copy frees
  /// it from its promise to the previous leader (docs/protocol.md, rule 8).
  std::optional<Release> release{};
  bool operator==(const VoteRequest&) const = default;
};

/// The result of a vote request: granted, or the reason for refusing.
enum class Ballot {
  granted,
  candidate_is_no_voter,
  candidate_may_not_lead,
  voter_is_no_voter,
  term_is_old,
  configuration_is_old,
  incarnation_was_released,
  promised_to_another,
  /// The voter has restarted and forgotten its promises, so it does not vote until all of them are
  /// certain to have expired (docs/protocol.md, rule 6).
  restarted,
  vote_is_given,
};
/// The response to a vote request. `pre`, `asked` and `round` are copied from the request.
struct VoteReply {
  bool pre = false;
  Term asked{};
  Round round{};
  Ballot ballot = Ballot::granted;
  bool operator==(const VoteReply&) const = default;
};

/// Announces the leader and the configuration to observers that receive no heartbeats. They do not
/// acknowledge it and make no promise.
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
  /// Another process started from the same data: two copies are running, or a backup was restored.
  clone,
  /// The sender is running on an old copy of its data: it has restarted, but its save counter has
  /// not increased.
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
  NodeId to{};  ///< The receiver. NodeId{} for a Notice that is broadcast to all connected nodes.
  /// How many times the sender has saved its record. The receiver uses this counter to detect an
  /// old copy of the sender's data (docs/protocol.md, rule 9).
  std::uint64_t saves = 0;
  Term term{};            ///< The sender's term.
  ConfigVersion stamp{};  ///< The version of the sender's configuration.
  /// The sender's full configuration, included if the receiver might not have it.
  std::optional<Configuration> config{};
  Body body;
  bool operator==(const Message&) const = default;
};

}  // namespace duckduckgoose
