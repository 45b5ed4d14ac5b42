#pragma once

#include <concepts>
#include <expected>
#include <optional>
#include <vector>

#include "raft/event.hpp"

namespace duckduckgoose {

/// The time for which one node leads in one term, from its election to its loss or handover. A node
/// has at most one tenure in a term, and never resumes it.
struct Tenure {
  Incarnation who{};
  Term term{};
  Token token{};
  auto operator<=>(const Tenure&) const = default;
};

/// The leader that this node knows, and the reason why it leads.
struct Leadership {
  std::optional<Tenure> mine{};  ///< The tenure of this node. None: this node does not lead.
  /// The process that leads. None: this node knows no leader.
  std::optional<Incarnation> leader{};
  Term term{};  ///< The leader's term, or this node's own term if it knows no leader.
  Cause cause{};
  bool operator==(const Leadership&) const = default;
};

/// The result of a ChangeRequest, Confirm or Drain.
enum class Outcome {
  /// The request succeeded: a majority has acknowledged the change (ChangeRequest) or a new
  /// heartbeat (Confirm), or the leader has handed over (Drain).
  in_force,
  not_leader,
  /// The leader lost its leadership before the request completed. A requested change may or may not
  /// still take effect.
  lost,
  change_in_flight,
  /// No majority has acknowledged the present configuration yet (docs/protocol.md, rule 7a), or the
  /// successor named in a Drain does not answer.
  voters_silent,
  /// The change would end the leader's lease, because too few voters of the new configuration have
  /// acknowledged a recent heartbeat (docs/protocol.md, rule 7b).
  lease_would_end,
  /// The request names an unsuitable node: one that is no voter, one that was removed, or a
  /// successor that may not lead.
  unknown_node,
  is_leader,  ///< The leader cannot drop itself: it has to hand over first.
  /// The request would remove the only voter that may lead, or forbid that voter to lead. Only
  /// src/membership gives this outcome, never the core.
  last_leader,
  no_successor,
  draining,
  nothing_to_undo,
  too_many,  ///< The limit of pending requests is reached (Raft::questions_max).
  out_of_range,
};
/// The core's answer to the request with the same `ticket`. Each request is answered once, or never
/// if the process ends first.
struct Answer {
  Ticket ticket{};
  Outcome outcome = Outcome::in_force;
  std::vector<NodeId> silent{};  ///< The voters whose silence is the reason for a refusal.
  bool operator==(const Answer&) const = default;
};

/// The kind of an event in the life of the core. raft/text.hpp has a line of text for each.
enum class TraceKind {
  waits,      ///< This node became a follower that knows no leader.
  follows,    ///< This node became a follower of Trace::other.
  asks,       ///< This node became a pre-candidate.
  campaigns,  ///< This node became a candidate.
  leads,
  lapsed,   ///< This node stopped leading, because its lease ended.
  deposed,  ///< This node stopped leading, because Trace::other has a higher term.
  drains,
  released,       ///< This node stopped leading on purpose, and sent a Release.
  lost,           ///< This node lost an election.
  heard_release,  ///< This node received a Release: Trace::other holds no lease any more.
  installed,      ///< This node adopted a newer configuration.
  changed,        ///< This node, as the leader, changed the configuration.
  change_in_force,
  refused,      ///< This node refused a message of Trace::other. Trace::refusal says why.
  was_refused,  ///< Trace::other refused a message of this node. Trace::refusal says why.
};
/// One thing that a step did, for logs and traces. `kind` says which of the other members are set.
struct Trace {
  TraceKind kind = TraceKind::waits;
  Term term{};
  std::optional<NodeId> other{};
  std::optional<Refusal> refusal{};
  std::optional<ConfigVersion> stamp{};
  std::optional<Cause> cause{};
  bool operator==(const Trace&) const = default;
};

/// The node whose message or link this node has refused, and why.
struct RefusedNode {
  NodeId id{};
  Refusal why{};
  bool operator==(const RefusedNode&) const = default;
};

/// The work that the host has to do after a step. The host is the code that drives the core: a node
/// or the simulator. perform() does the work in the right order.
struct Effects {
  /// The tenure of this node that has just ended. The host first stops everything that acts for
  /// that tenure.
  std::optional<Tenure> withdraw{};
  /// The record to save. It must be on the disk before the host sends or announces anything.
  std::optional<Record> persist{};
  /// The messages to send to voters and observers, after the save. Any message may be lost,
  /// duplicated or delayed.
  std::vector<Message> send{};
  /// The Notice that says who leads, for all linked nodes that get no heartbeats (see
  /// Raft::rounds_to()). None: no Notice is due. The host encodes the Notice only once, because
  /// there may be thousands of such nodes.
  std::optional<Message> notice{};
  /// The end of the hold that a Hold event has asked for: this node sends no Release before that
  /// time. The step's `now`: the hold was refused. None: the event was no Hold.
  std::optional<Instant> held{};
  std::vector<Answer> answers{};
  /// The new leader and term, set if either has changed. The host announces them last.
  std::optional<Leadership> announce{};
  std::optional<RefusedNode> refused{};  ///< The node whose LinkUp or message was refused.
  /// The events of this step, for logs and metrics. No decision depends on them.
  std::vector<Trace> trace{};
  std::optional<Instant> wake_at{};  ///< When the next Tick is due. An earlier Tick does no harm.
};

/// The functions that perform() needs of its host. Only `persist` may fail.
template <class H>
concept Host =
    requires(H& host, const Tenure& tenure, const Record& record, const Effects& effects) {
      typename H::Error;
      { host.withdraw(tenure) } -> std::same_as<void>;
      { host.persist(record) } -> std::same_as<std::expected<void, typename H::Error>>;
      { host.send(effects) } -> std::same_as<void>;
      { host.announce(effects) } -> std::same_as<void>;
    };

/// Carries out the effects of one step in the only safe order: withdraw, persist, send, announce.
/// If the disk refuses, nothing is sent: if an unsaved vote left the node, the node could vote
/// again in the same term after a restart (Ongaro's thesis, 3.8). The caller then stops the node.
template <Host H>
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
