#pragma once

#include <concepts>
#include <expected>
#include <optional>
#include <vector>

#include "raft/event.hpp"

namespace duckduckgoose {

/// One node's leadership in one term, from its election until it is deposed or steps down. A node
/// has at most one tenure per term and never resumes it.
struct Tenure {
  Incarnation who{};
  Term term{};
  Token token{};
  auto operator<=>(const Tenure&) const = default;
};

/// The current leader as this node sees it, and why it became the leader.
struct Leadership {
  std::optional<Tenure> own_tenure{};  ///< This node's tenure. None: it is not the leader.
  /// The leader's process. None: there is no known leader.
  std::optional<Incarnation> leader{};
  Term term{};  ///< The leader's term, or this node's own if there is no known leader.
  Cause cause{};
  bool operator==(const Leadership&) const = default;
};

/// The result of a ChangeRequest, ConfirmRequest or DrainRequest.
enum class Outcome {
  /// The request succeeded: a majority has acknowledged the change (ChangeRequest) or a new
  /// heartbeat (ConfirmRequest), or the leader has handed over (DrainRequest).
  in_force,
  not_leader,
  /// The node lost its leadership before the request completed. A requested change might still take
  /// effect.
  leadership_lost,
  change_in_flight,
  /// A majority has not yet acknowledged the current configuration (docs/protocol.md, rule 7a), or
  /// the successor named in a DrainRequest is not responding.
  voters_silent,
  /// The change would end the leader's lease, because too few voters of the new configuration have
  /// acknowledged a recent heartbeat (docs/protocol.md, rule 7b).
  lease_would_end,
  /// The request names an unsuitable node: a non-voter, a removed node, or a successor that is not
  /// allowed to lead.
  unknown_node,
  is_leader,  ///< The leader cannot drop itself: it has to hand over first.
  /// The request would remove or cordon the only voter that is allowed to lead. Only src/membership
  /// returns this outcome, never the core.
  last_leader,
  no_successor,
  draining,
  nothing_to_undo,
  too_many,  ///< Too many requests are pending (Raft::confirms_max).
  out_of_range,
};
/// The core's response to the request with the same `ticket`. Each request gets exactly one
/// response, unless the process exits first.
struct Answer {
  Ticket ticket{};
  Outcome outcome = Outcome::in_force;
  std::vector<NodeId> silent_voters{};  ///< The unresponsive voters that caused a refusal.
  bool operator==(const Answer&) const = default;
};

/// The kinds of event that the core traces. raft/text.hpp has a description of each.
enum class TraceKind {
  waits,          ///< This node became a follower with no known leader.
  follows,        ///< This node became a follower of Trace::other.
  pre_campaigns,  ///< This node became a pre-candidate.
  campaigns,      ///< This node became a candidate.
  leads,
  lease_expired,  ///< This node stepped down because its lease expired.
  deposed,        ///< This node stepped down because Trace::other has a higher term.
  drains,
  released,          ///< This node stepped down voluntarily and sent a Release.
  lost_election,     ///< This node lost an election.
  received_release,  ///< This node received a Release: Trace::other no longer holds a lease.
  config_installed,  ///< This node adopted a newer configuration.
  config_changed,    ///< This node, as the leader, changed the configuration.
  change_in_force,
  refused,      ///< This node refused a message from Trace::other. Trace::refusal says why.
  was_refused,  ///< Trace::other refused a message from this node. Trace::refusal says why.
};
/// One thing that happened during a step, for logs and traces. `kind` determines which other
/// members are set.
struct Trace {
  TraceKind kind = TraceKind::waits;
  Term term{};
  std::optional<NodeId> other{};
  std::optional<Refusal> refusal{};
  std::optional<ConfigVersion> stamp{};
  std::optional<Cause> cause{};
  bool operator==(const Trace&) const = default;
};

/// A node whose message or connection this node refused, and why.
struct RefusedNode {
  NodeId id{};
  Refusal why{};
  bool operator==(const RefusedNode&) const = default;
};

/// What the host must do after a step. The host is the code that drives the core: a node or the
/// simulator. perform() applies the effects in the right order.
struct Effects {
  /// This node's tenure, if it has just ended. Before anything else, the host must stop all work
  /// done under that tenure.
  std::optional<Tenure> withdraw{};
  /// The record to save. It must be on disk before the host sends or announces anything.
  std::optional<Record> persist{};
  /// The messages to send to voters and observers after the save. They can safely be lost,
  /// duplicated or delayed.
  std::vector<Message> send{};
  /// A Notice that names the leader, for all connected nodes that receive no heartbeats (see
  /// Raft::heartbeat_targets()). None: no Notice is due. The host encodes it only once, because
  /// there can be thousands of recipients.
  std::optional<Message> notice{};
  /// The response to a Hold event: this node sends no Release before this time. Equal to the step's
  /// `now` if the hold was refused. None: the event was not a Hold.
  std::optional<Instant> held_until{};
  std::vector<Answer> answers{};
  /// The new leader and term, set if either has changed. The host announces them after applying all
  /// other effects.
  std::optional<Leadership> announce{};
  std::optional<RefusedNode> refused{};  ///< The node whose LinkUp or message was refused.
  /// What happened in this step, for logs and metrics. No decision depends on it.
  std::vector<Trace> trace{};
  std::optional<Instant> wake_at{};  ///< When the next Tick is due. An early Tick is harmless.
};

/// The interface that perform() requires of its host. Only `persist` can fail.
template <class H>
concept EffectsHost =
    requires(H& host, const Tenure& tenure, const Record& record, const Effects& effects) {
      typename H::Error;
      { host.withdraw(tenure) } -> std::same_as<void>;
      { host.persist(record) } -> std::same_as<std::expected<void, typename H::Error>>;
      { host.send(effects) } -> std::same_as<void>;
      { host.announce(effects) } -> std::same_as<void>;
    };

/// Applies the effects of one step in the only safe order: withdraw, persist, send, announce. If
/// the save fails, nothing is sent and the caller stops the node. A node that sent an unsaved vote
/// could vote again in the same term after a restart (Ongaro's thesis, 3.8).
template <EffectsHost H>
[[nodiscard]] std::expected<void, typename H::Error> perform(const Effects& effects, H& host) {
  if (effects.withdraw) host.withdraw(*effects.withdraw);
  if (effects.persist) {
    if (auto saved = host.persist(*effects.persist); !saved) return saved;
  }
  host.send(effects);
  host.announce(effects);
  return {};
}

}  // namespace duckduckgoose
