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
  Term term{};  ///< The leader's term; without a leader this node's own.
  Cause cause{};
  bool operator==(const Leadership&) const = default;
};

/// The result of a ChangeRequest, Confirm or Drain.
enum class Outcome {
  /// A majority has the change, or has confirmed the leader; or the leader has handed over.
  in_force,
  not_leader,
  lost,  ///< The tenure ended first: the change may still come into force, or may not.
  change_in_flight,
  /// Too few voters have acknowledged the configuration (rule 7a), or the successor is silent.
  voters_silent,
  /// Too few voters of the next configuration have acknowledged a recent heartbeat (rule 7b).
  lease_would_end,
  unknown_node,  ///< No voter has this id, the node was removed, or a successor may not lead.
  is_leader,     ///< The leader cannot drop itself: it has to hand over first.
  /// The node is the only voter that may lead. src/membership refuses this before the core is
  /// asked.
  last_leader,
  no_successor,
  draining,
  nothing_to_undo,
  too_many,  ///< More requests wait for an answer than the core keeps.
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
  waits,      ///< Became a follower that knows no leader.
  follows,    ///< Became a follower of `other`.
  asks,       ///< Became a pre-candidate.
  campaigns,  ///< Became a candidate.
  leads,
  lapsed,   ///< Stopped leading, because its lease ended.
  deposed,  ///< Stopped leading, because `other` has a higher term.
  drains,
  released,       ///< Stopped leading on purpose, and sent a Release.
  lost,           ///< Lost an election.
  heard_release,  ///< Read a Release: `other` holds no lease any more.
  installed,      ///< Took over a newer configuration.
  changed,        ///< Changed the configuration, as the leader.
  change_in_force,
  refused,      ///< Refused a message of `other`, because of `refusal`.
  was_refused,  ///< `other` refused a message of this node, because of `refusal`.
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
  /// First: this tenure is over, and all that acts for the leader must stop.
  std::optional<Tenure> withdraw{};
  /// Second: this record must be on the disk before anything below is done.
  std::optional<Record> persist{};
  /// Third: the messages to voters and observers. Any of them may get lost, arrive twice, or late.
  std::vector<Message> send{};
  /// One notice for all linked nodes that get no heartbeats (see Raft::rounds_to()). The host
  /// encodes it only once, because there may be thousands of such nodes.
  std::optional<Message> notice{};
  /// The answer to Hold: no Release leaves before this time. `now` means that there is no hold.
  std::optional<Instant> held{};
  std::vector<Answer> answers{};
  std::optional<Leadership> announce{};  ///< Last: the leader or the term has changed.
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
/// again in the same term after a restart (thesis 3.8). The caller then stops the node.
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
